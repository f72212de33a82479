uses = ['lib/base', 'lib/net', 'lib/auth', 'lib/mailauth', 'msgtrace', 'objstore', 'mailbox', 'mime', 'search', 'merge', 'reports',
  'replicate', 'replicate/cluster', 'filter/score', 'smtpd', 'imapd', 'popd', 'httpd', 'queue', 'queue/outbound', 'conf', 'node',
  'helper', 'filter/bayes/features.h']
public = ['receive.h', 'reporting.h']

node_reports = static_library('node_reports',
  'counts.c',
  'origin.c',
  'receive.c',
  'reporting.c',
  'schedule.c',
  'send.c',
  'system_table.c',
  kwargs: module, dependencies: [threads, ev])
