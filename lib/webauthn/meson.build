uses = ['lib/base']
public = ['challenge.h', 'webauthn.h']

webauthn = static_library('webauthn',
  'challenge.c',
  'webauthn.c',
  kwargs: module, dependencies: [crypto, jansson, psl])
