merge_needs = [tests_share, merge, mime, mailbox, age, objstore, base]

# Random histories: promises checked (histories), and the model held against the real code (merge_model.py).  For more
# seeds: histories FIRST LAST; merge_model.py ORACLE FIRST LAST.
histories = executable('histories', 'clients.c', 'forms.c', 'histories.c', 'private.c', 'world.c', '../unit/seal_help.c',
  c_args: shown['all'], link_with: merge_needs, dependencies: [threads, crypto])
process_test_tools += histories # tests/runner/seeds.py

oracle = executable('oracle', 'oracle.c', '../unit/seal_help.c',
  c_args: shown['all'], link_with: merge_needs, dependencies: [threads, crypto])
test('model', find_program('merge_model.py'), args: [oracle, '0', '250'], suite: 'merge', timeout: 300)
