uses = ['lib/base', 'mime/field.h', 'mime/mime.h', 'mime/text.h']
public = ['features.h', 'model.h']

bayes = static_library('bayes',
  'features.c',
  'markup.c',
  'model.c',
  kwargs: module)
