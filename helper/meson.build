uses = ['lib/base', 'lib/confine', 'lib/net/dns.h', 'lib/mailauth', 'mailbox/mime/charset.h', 'mailbox/mime/mime.h',
  'mailbox/mime/field.h', 'mailbox/mime/isolation.h', 'mailbox/mime/parse_task.h', 'objstore/oid.h',
  'mailbox/search/extract.h', 'reports/mail.h', 'reports/report.h', 'filter/bayes/features.h']
public = ['parsing.h', 'pool.h', 'spawner.h', 'tasks.h', 'verify.h']

helper = static_library('helper',
  'channel.c',
  'dns_replay.c',
  'failures.c',
  'parsing.c',
  'pool.c',
  'process.c',
  'spawner.c',
  'tasks.c',
  'verify.c',
  'verify_packet.c',
  kwargs: module, dependencies: [threads])
