uses = ['lib/base']
public = ['expat_names.h', 'xml.h']

xml = static_library('xml',
  'read.c',
  'write.c',
  kwargs: module, dependencies: [expat])
