uses = ['lib/base', 'lib/net', 'lib/auth', 'lib/webpush', 'objstore', 'mailbox', 'mime', 'search', 'merge',
  'replicate', 'replicate/cluster', 'filter/score', 'smtpd', 'imapd', 'popd', 'httpd', 'queue', 'jmapd', 'conf',
  'services/system', 'services/credentials', 'node']
public = ['push.h', 'store.h']

push = static_library('push',
  'announce.c',
  'courier.c',
  'push.c',
  'request.c',
  'store.c',
  'subscription.c',
  kwargs: module, dependencies: [threads, crypto, jansson, ev])
