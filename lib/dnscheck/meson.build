uses = ['lib/base', 'lib/mailauth/dkim.h', 'lib/mailauth/dmarc_record.h', 'lib/mailauth/iprev.h', 'lib/mailauth/spf.h',
  'lib/mailauth/verdict.h', 'lib/net/dns.h']
public = ['address.h', 'lead.h', 'spf.h', 'zone.h', 'zone_file.h']

dnscheck = static_library('dnscheck',
  'address.c',
  'check_client_host.c',
  'check_dmarc.c',
  'check_hosts.c',
  'check_services.c',
  'check_sources.c',
  'check_stale.c',
  'check_text.c',
  'check_typos.c',
  'lead.c',
  'spf.c',
  'zone.c',
  'zone_file.c',
  kwargs: module)
