uses = ['lib/base', 'lib/age', 'lib/net', 'objstore', 'mailbox', 'mime', 'msgtrace', 'replicate', 'replicate/cluster']
public = ['erased_mail.h', 'erasure_query.h', 'form_batch.h', 'purge_pieces.h', 'purging.h', 'remnants.h',
  'seal_substitute.h', 'sealing.h']

erasure = static_library('erasure',
  'erased_level.c',
  'erased_mail.c',
  'erasure_query.c',
  'form_batch.c',
  'purge_check.c',
  'purge_pieces.c',
  'purging.c',
  'remnants.c',
  'seal_convert.c',
  'seal_erase.c',
  'seal_substitute.c',
  'sealing.c',
  kwargs: module, dependencies: [threads, crypto, jansson])
