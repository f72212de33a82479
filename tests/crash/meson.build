crash = executable('crash', 'crash.c',
  c_args: shown['all'], link_with: [tests_share, objstore, base], dependencies: threads)

crash_thin = executable('crash_thin', 'crash_thin.c', '../unit/promise_help.c',
  c_args: shown['all'], link_with: [tests_share, objstore, base], dependencies: threads)

crash_cold = executable('crash_cold', 'crash_cold.c', '../unit/promise_help.c',
  c_args: shown['all'], link_with: [tests_share, objstore, base], dependencies: threads)
test('crash_cold_failed_header', crash_cold, args: ['635', '635'], suite: 'crash')

process_test_tools += [crash, crash_thin, crash_cold] # tests/runner/seeds.py
