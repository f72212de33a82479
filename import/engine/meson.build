uses = ['lib/base', 'lib/age', 'lib/net', 'lib/auth', 'objstore', 'mailbox', 'mime', 'ical', 'msgtrace', 'replicate',
  'replicate/cluster', 'replicate/erasure', 'import/sources', 'import', 'services/system', 'groupware']
public = ['account.h', 'client.h', 'collections_protocol.h', 'collections_sender.h', 'collections_store.h', 'handover.h',
  'protocol.h', 'receiver.h', 'record.h', 'sender.h', 'upload.h']

import_engine = static_library('import_engine',
  'account.c',
  'changes.c',
  'collections_sender.c',
  'collections_store.c',
  'folders.c',
  'handover.c',
  'heal.c',
  'origin.c',
  'protocol.c',
  'receiver.c',
  'record.c',
  'resume.c',
  'sender.c',
  'upload.c',
  kwargs: module, dependencies: [threads, jansson, glib])
