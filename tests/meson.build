# The release flags under clang, which the other tests are not built with: there some banned calls are macros.
test('banned-calls-fortified', find_program('clang-22', native: true), suite: 'unit',
  args: ['-x', 'c', '-std=c23', '-D_GNU_SOURCE', '-O2', '-D_FORTIFY_SOURCE=3', '-Werror', '-fsyntax-only',
    meson.project_source_root() / 'lib/base/banned.h'])
# What several programs of the tests are linked with; it is built once.
tests_share = static_library('tests_share', 'crash/disk_sim.c', 'merge/memory.c', 'merge/old_states.c', 'merge/tables.c',
  'unit/peers_help.c', 'unit/store_help.c', c_args: shown['all'], dependencies: [cmocka, threads])
process_test_tools = []
subdir('unit')
subdir('merge')
transcripts = declare_dependency(include_directories: '.', link_with: static_library('transcript', 'transcript.c',
  implicit_include_directories: false, c_args: [shown['all'], '-I' + meson.current_source_dir()]))
subdir('smtp')
subdir('imap')
subdir('pop')
subdir('http')
subdir('fuzz')
subdir('crash')
subdir('program')
subdir('cluster')
subdir('sim')
alias_target('process-test-programs', posthorn, process_test_tools)
