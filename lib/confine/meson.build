uses = ['lib/base']
public = ['broker.h', 'confine.h', 'descriptor.h']

confine = static_library('confine',
  'broker.c',
  'descriptor.c',
  'landlock.c',
  'seccomp.c',
  kwargs: module, dependencies: [seccomp])
