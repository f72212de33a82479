uses = ['lib/base', 'lib/net', 'lib/net/curl_handle.h', 'objstore', 'mailbox', 'ical', 'import/sources']
public = ['collections/cpanel.h', 'collections/dav.h', 'collections/files.h', 'collections/sink.h', 'imap_connection.h',
  'observer.h']

import_connection = static_library('import_connection',
  'collections/cpanel.c',
  'collections/dav.c',
  'collections/dav_client.c',
  'collections/files.c',
  'collections/multistatus.c',
  'collections/sink.c',
  'imap_connection.c',
  kwargs: module, dependencies: [threads, curl, expat, glib])
