uses = ['lib/base', 'lib/age', 'objstore', 'mailbox']
public = ['merge.h']

merge = static_library('merge',
  'deleted.c',
  'directory_join.c',
  'flags.c',
  'home_absorbed.c',
  'home_join.c',
  'home_mailboxes.c',
  'home_names.c',
  'lines.c',
  'messages.c',
  'records.c',
  'tables.c',
  'traces.c',
  kwargs: module)
