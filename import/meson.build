uses = ['lib/base', 'lib/net', 'lib/net/curl_handle.h', 'lib/auth', 'objstore', 'mailbox', 'ical', 'backup/target.h',
  'import/sources']
public = ['collections/cpanel.h', 'collections/dav.h', 'collections/files.h', 'collections/sink.h', 'imap_connection.h',
  'lists/people.h', 'lists/user_columns.h', 'lists/user_list.h', 'oauth.h', 'observer.h', 'report.h']

import_connection = static_library('import_connection',
  'collections/cpanel.c',
  'collections/dav.c',
  'collections/dav_client.c',
  'collections/files.c',
  'collections/multistatus.c',
  'collections/sink.c',
  'imap_connection.c',
  'lists/people.c',
  'lists/user_columns.c',
  'lists/user_list.c',
  'oauth.c',
  'report.c',
  kwargs: module, dependencies: [threads, crypto, curl, expat, jansson, glib])
