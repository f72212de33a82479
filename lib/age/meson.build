uses = ['lib/base']
public = ['age.h', 'cipher.h']

age = static_library('age',
  'age.c',
  'cipher.c',
  'key_text.c',
  kwargs: module, dependencies: [crypto])
