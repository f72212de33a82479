uses = ['lib/base', 'lib/net', 'lib/mailauth', 'lib/dnscheck', 'lib/dnspublish', 'objstore', 'mailbox', 'replicate',
  'replicate/cluster', 'filter/score', 'queue', 'conf', 'services/system']
public = ['dkim_keys.h', 'dns_challenge.h', 'dns_check.h', 'dns_leads.h', 'dns_publish.h', 'dns_table.h',
  'dns_upkeep.h', 'host_roles.h', 'mta_sts.h', 'our_domain.h', 'preset.h']

dns_service = static_library('dns_service',
  'dkim_keys.c',
  'dns_challenge.c',
  'dns_check.c',
  'dns_failover.c',
  'dns_leads.c',
  'dns_publish.c',
  'dns_table.c',
  'dns_upkeep.c',
  'host_roles.c',
  'mta_sts.c',
  'our_domain.c',
  'preset.c',
  kwargs: module, dependencies: [threads, jansson])
