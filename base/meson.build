version_c = custom_target(output: 'version.c', command: [files('describe'), '@OUTPUT@'], build_always_stale: true)
base = static_library('base', version_c, 'buf.c', 'called.c', 'clock.c', 'clock_trust.c', 'domain.c', 'fail.c', 'jobs.c', 'log.c', 'mem.c', 'near.c', 'network.c', 'periodic.c', 'rng.c', 'privilege.c', 'tags.c', 'text.c', 'units.c', 'view.c',
  implicit_include_directories: false, c_args: shown['base'], dependencies: [threads])
