uses = ['lib/base', 'objstore', 'mailbox', 'lib/net/dns.h', 'lib/net/tls_demand.h']
public = ['answer.h', 'bounce.h', 'entry.h', 'entry_presence.h', 'mx.h', 'notice_header.h', 'provider.h', 'reason.h', 'route.h',
  'route_health.h', 'schedule.h', 'sender_route.h', 'signing.h', 'steps.h', 'sts.h', 'transient.h', 'webhook.h']

queue = static_library('queue',
  'answer.c',
  'bounce.c',
  'entry.c',
  'entry_presence.c',
  'mx.c',
  'notice_header.c',
  'provider.c',
  'reason.c',
  'route.c',
  'route_health.c',
  'schedule.c',
  'sender_route.c',
  'signing.c',
  'steps.c',
  'sts.c',
  'transient.c',
  'webhook.c',
  kwargs: module)
