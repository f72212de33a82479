uses = ['lib/base', 'lib/net', 'lib/auth', 'lib/acme', 'objstore', 'mailbox', 'mailbox/mime', 'mailbox/search',
  'merge', 'replicate', 'replicate/cluster', 'filter/score', 'smtpd', 'imapd', 'popd', 'httpd', 'queue', 'jmapd',
  'admin/import/sources', 'admin', 'node/conf', 'node', 'node/delivery', 'queue/outbound/change.h',
  'lib/mailauth/auth_record.h']
public = ['api.h', 'jmap_accounts.h', 'jmap_events.h', 'pages.h']

# The web interface (web/) is compiled in.
page_bytes = custom_target('page_bytes.c', output: 'page_bytes.c', depfile: 'page_bytes.d',
  command: [find_program('../../web/embed'), meson.project_source_root() / 'web' / 'built', '@OUTPUT@', '@DEPFILE@'])

http = static_library('http',
  page_bytes,
  'api.c',
  'autoconfig.c',
  'autoconfig_formats.c',
  'base_url.c',
  'cors.c',
  'credentials.c',
  'failover.c',
  'jmap_accounts.c',
  'jmap_events.c',
  'jmap_fetch.c',
  'jmap_post.c',
  'page_autoconfig.c',
  'page_challenge.c',
  'page_commands.c',
  'page_files.c',
  'page_health.c',
  'page_jmap.c',
  'page_login.c',
  'page_mail_transfer.c',
  'page_metrics.c',
  'pages.c',
  'spool.c',
  'stream.c',
  'transfer.c',
  'web_user.c',
  'xml.c',
  kwargs: module, dependencies: [threads, crypto, jansson, ev])
