uses = ['lib/base', 'lib/net', 'objstore', 'mailbox', 'msgtrace', 'replicate', 'replicate/cluster', 'queue']
public = ['cluster_table.h', 'control_talk.h', 'node_host.h', 'node_report.h', 'quota_check.h', 'stats.h',
  'webhook_events.h']

system_service = static_library('system_service',
  'cluster_table.c',
  'control_talk.c',
  'node_host.c',
  'node_report.c',
  'quota_check.c',
  'stats.c',
  'webhook_events.c',
  kwargs: module, dependencies: [threads, jansson])
