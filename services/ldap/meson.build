uses = ['lib/base', 'lib/confine', 'lib/age', 'lib/net', 'lib/auth', 'objstore', 'mailbox', 'replicate', 'replicate/cluster',
  'filter/score', 'conf', 'services/system']
public = ['plan.h', 'service.h']

ldap_service = static_library('ldap_service',
  'client.c',
  'entries.c',
  'plan.c',
  'plan_aliases.c',
  'plan_users.c',
  'service.c',
  'transport.c',
  'verify.c',
  kwargs: module, dependencies: [threads, crypto, jansson, glib, ldap])
