uses = ['lib/base', 'lib/confine', 'lib/net/dns.h', 'lib/mailauth', 'mime/charset.h', 'mime/mime.h',
  'mime/field.h', 'mime/isolation.h', 'mime/parse_task.h', 'objstore/oid.h',
  'search/extract.h', 'reports/mail.h', 'reports/report.h', 'filter/bayes/features.h']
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
