uses = ['lib/base', 'lib/confine', 'lib/age', 'lib/net', 'lib/auth', 'lib/acme', 'lib/oidc', 'lib/mailauth', 'objstore',
  'mailbox', 'mime', 'search', 'msgtrace', 'reports', 'merge', 'replicate', 'replicate/cluster',
  'replicate/erasure', 'filter/managesieve', 'filter/bayes/features.h', 'filter/score', 'helper/parsing.h', 'helper/pool.h', 'helper/spawner.h',
  'smtpd', 'sendmail', 'imapd', 'popd', 'httpd', 'queue', 'queue/outbound', 'jmapd', 'conf', 'backup', 'import',
  'services/system', 'services/credentials', 'services/ldap', 'services/bucket', 'ical', 'groupware', 'admin', 'node', 'node/domain_reports',
  'node/delivery', 'node/push', 'node/http', 'migrate', 'main/offline']
public = ['backup_services.h']

# All but main.c, so that tests can link it.
mainlib = static_library('mainlib',
  'backup_services.c',
  'cli.c',
  'cli_local.c',
  'cli_seal.c',
  'confinement.c',
  'conn.c',
  'conn_http.c',
  'conn_imap.c',
  'conn_limit.c',
  'conn_login.c',
  'conn_memory.c',
  'conn_old_server.c',
  'conn_pass.c',
  'conn_pass_wire.c',
  'conn_pop.c',
  'conn_proxy.c',
  'conn_relay.c',
  'conn_shared.c',
  'conn_sieve.c',
  'conn_smtp.c',
  'conn_take_over.c',
  'conn_user.c',
  'loop.c',
  'node.c',
  'node_cluster.c',
  'sendmail.c',
  'service.c',
  'subsystems.c',
  'serving_control.c',
  'serving_erasure.c',
  'serving_host.c',
  'serving_sender.c',
  'settings.c',
  kwargs: module, dependencies: [threads, crypto, ev, jansson])

program_parts = [mainlib, offline, migrate, http, push, delivery, node_reports, node, conf, admin, davd, import_engine, groupware, bucket_service, dns_service, ldap_service, credentials_service, system_service, backup, outbound, erasure, cluster, import_connection, import_host, import_sources, webpush, webauthn, oidc, age, acme, imapd, popd,
  managesieve, httpd, jmapd, sendmail, smtpd, replicate, auth, queue, dnspublish, dnscheck, helper, bayes, external_filters, score, reports, mailauth, search, sieve, ical, mime, net, merge,
  msgtrace, mailbox, objstore, xml, confine, base]
program_needs = [threads, crypto, ssl, argon2, jansson, nghttp2, ev, idn2, unbound, curl, git2, xxhash, deflate, zlib,
  libarchive, expat, glib, ldns, lmdb, sqlite, lz4, psl, cjose, seccomp, libical, icu]
quick_crypto = not get_option('fuzzing') ? [] : declare_dependency(sources: '../tests/support/quick_crypto.c',
  link_args: '-Wl,--wrap=PKCS5_PBKDF2_HMAC', dependencies: dependency('nettle'))
posthorn = executable('posthorn', 'main.c', kwargs: module, link_with: program_parts, dependencies: [program_needs, quick_crypto],
  install: true)

install_man('../docs/man/posthorn.1', '../docs/man/posthorn.conf.5', '../docs/man/posthorn-sendmail.8')
