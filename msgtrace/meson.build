uses = ['lib/base', 'objstore', 'mailbox', 'mime', 'mime/address.h', 'mime/words.h']
public = ['entry.h', 'erase.h', 'msgtrace.h', 'query.h']

msgtrace = static_library('msgtrace',
  'copy.c',
  'entry.c',
  'erase.c',
  'file.c',
  'msgtrace.c',
  'query.c',
  'signature.c',
  'stream.c',
  kwargs: module, dependencies: [threads, xxhash, sqlite])
