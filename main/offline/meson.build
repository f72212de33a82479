uses = ['lib/base', 'lib/age', 'lib/confine', 'lib/net', 'lib/auth', 'lib/dnscheck', 'lib/dnspublish', 'objstore', 'mailbox', 'mime',
  'merge', 'replicate', 'replicate/cluster', 'replicate/erasure', 'filter/score', 'sendmail', 'conf', 'backup',
  'import/sources', 'import/host', 'import', 'services/system', 'services/dns', 'services/bucket', 'groupware', 'admin']
public = ['backup_prune.h', 'import.h', 'init.h', 'init_from.h', 'self_signed.h', 'setup.h', 'stopped.h', 'thin_conf.h']

offline = static_library('offline',
  'hostname.c',
  'backup_prune.c',
  'host_reader.c',
  'import.c',
  'import_collections.c',
  'import_host.c',
  'import_host_node.c',
  'import_host_report.c',
  'import_host_user.c',
  'init.c',
  'init_from.c',
  'laptop.c',
  'self_signed.c',
  'setup.c',
  'stopped.c',
  'thin_conf.c',
  'subprocess.c',
  kwargs: module, dependencies: [threads, crypt, crypto, jansson, libarchive, glib])
