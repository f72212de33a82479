uses = ['lib/base', 'lib/age', 'lib/net', 'lib/auth', 'objstore', 'mailbox', 'replicate', 'replicate/cluster', 'filter/score',
  'queue', 'conf', 'services/system']
public = ['client_record.h', 'key_frame.h', 'migration_password.h', 'passkey_use.h', 'password_policy.h', 'seal_account.h',
  'seal_change.h', 'seal_locked.h', 'seal_upkeep.h', 'session_registry.h', 'two_factor.h', 'web_secrets.h']

credentials_service = static_library('credentials_service',
  'client_record.c',
  'key_frame.c',
  'migration_password.c',
  'passkey_use.c',
  'password_policy.c',
  'seal_account.c',
  'seal_change.c',
  'seal_locked.c',
  'seal_upkeep.c',
  'session_registry.c',
  'two_factor.c',
  'web_secrets.c',
  kwargs: module, dependencies: [threads, crypto, jansson])
