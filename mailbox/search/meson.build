uses = ['lib/base', 'lib/age', 'lib/regex', 'objstore', 'mailbox', 'mailbox/mime', 'mailbox/mime/summary_check.h',
  'mailbox/mime/text_reader.h']
public = ['extract.h', 'index.h', 'pattern.h', 'query.h', 'syntax.h']

search = static_library('search',
  'catalog.c',
  'checkpoint.c',
  'extract.c',
  'feed.c',
  'feed_draft.c',
  'feed_user.c',
  'index.c',
  'lookup.c',
  'ngrams.c',
  'pacer.c',
  'pattern.c',
  'postings.c',
  'query.c',
  'segment_cipher.c',
  'segment_merge.c',
  'segment_read.c',
  'segment_write.c',
  'syntax.c',
  kwargs: module, link_with: regex, dependencies: [threads, glib, xxhash])
