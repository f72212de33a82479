uses = ['lib/base', 'lib/net', 'lib/xml', 'objstore', 'mailbox', 'mime', 'ical', 'msgtrace', 'replicate',
  'replicate/cluster', 'httpd/exchange.h', 'services/system', 'groupware']
public = ['davd.h']

davd = static_library('davd',
  'call.c',
  'cards.c',
  'content.c',
  'directory_book.c',
  'expand.c',
  'export.c',
  'filter.c',
  'members.c',
  'multistatus.c',
  'outbox.c',
  'post.c',
  'principals.c',
  'properties.c',
  'propfind.c',
  'proppatch.c',
  'report.c',
  'target.c',
  'text_match.c',
  kwargs: module, dependencies: [xxhash])
