uses = ['lib/base', 'lib/net', 'objstore', 'mailbox', 'msgtrace', 'replicate', 'replicate/cluster', 'queue']
public = ['bulk_quota.h', 'cluster_table.h', 'control_talk.h', 'node_host.h', 'node_report.h', 'stats.h',
  'webhook_events.h']

system_service = static_library('system_service',
  'bulk_quota.c',
  'cluster_table.c',
  'control_talk.c',
  'node_host.c',
  'node_report.c',
  'stats.c',
  'webhook_events.c',
  kwargs: module, dependencies: [threads, jansson])
