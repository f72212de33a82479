# The load generator that bench/run drives.
executable('load', 'client.c', 'load.c', 'message.c', 'rows_inbound.c', 'rows_read.c', 'rows_relay.c',
  'rows_tls.c', 'rows_write.c', 'samples.c', 'sink.c', 'stream.c',
  implicit_include_directories: false, c_args: shown['bench'],
  link_with: base, dependencies: [threads, ssl, crypto, zlib], build_by_default: false)

# What the machine gives to a server that does no work.
executable('least', 'least.c',
  implicit_include_directories: false, c_args: shown['bench'],
  dependencies: threads, build_by_default: false)

# These are built by default, so that ./test notices when one no longer links.
executable('bench-store', 'store.c', 'spent.c',
  implicit_include_directories: false, c_args: [shown['all'], shown['bench']],
  link_with: [objstore, base], dependencies: threads)

executable('bench-join', 'join.c',
  implicit_include_directories: false, c_args: shown['all'],
  link_with: [merge, mailbox, age, objstore, base], dependencies: [threads, crypto])

executable('bench-op', 'op.c', 'spent.c',
  implicit_include_directories: false, c_args: [shown['all'], shown['bench']],
  link_with: [mailbox, age, objstore, base], dependencies: threads)

executable('bench-fill', 'fill.c',
  implicit_include_directories: false, c_args: shown['all'],
  link_with: [mailbox, age, objstore, base], dependencies: threads)

executable('bench-index', 'index.c',
  implicit_include_directories: false, c_args: shown['all'],
  link_with: [search, mime, mailbox, age, objstore, base], dependencies: [threads, glib, lmdb, xxhash, crypto])

executable('bench-spam', 'spam.c',
  implicit_include_directories: false, c_args: shown['all'],
  link_with: [bayes, mime, mailbox, age, objstore, base], dependencies: [threads, glib, lmdb, xxhash, crypto, ev])

executable('bench-trace', 'trace_query.c',
  implicit_include_directories: false, c_args: shown['all'],
  link_with: [msgtrace, mime, mailbox, age, objstore, base], dependencies: program_needs)
