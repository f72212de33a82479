uses = ['lib/base', 'lib/acme/acme.h', 'lib/acme/key.h']
public = ['webpush.h']

webpush = static_library('webpush',
  'encrypt.c',
  'p256.c',
  'vapid.c',
  kwargs: module, dependencies: [crypto, jansson])
