uses = ['lib/base', 'lib/net/curl_handle.h', 'mime/field.h']
public = ['edit.h', 'filter.h', 'milter.h', 'rspamd.h']

external_filters = static_library('external_filters',
  'answer.c',
  'edit.c',
  'milter.c',
  'milter_socket.c',
  'post.c',
  'rspamd.c',
  kwargs: module, dependencies: [curl, jansson])
