uses = ['lib/base', 'lib/age', 'lib/net', 'objstore', 'mailbox', 'merge', 'replicate', 'replicate/cluster']
public = ['migrate.h']

migrate = static_library('migrate',
  'credentials.c',
  'mailbox_names.c',
  'migrate.c',
  kwargs: module, dependencies: [threads, crypto, jansson])
