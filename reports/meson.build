uses = ['lib/base', 'lib/net/dns.h', 'lib/mailauth', 'lib/xml/expat_names.h', 'objstore', 'mailbox', 'mime']
public = ['dmarc_xml.h', 'mail.h', 'pack.h', 'report.h', 'rua.h', 'stored.h', 'tls_json.h']

reports = static_library('reports',
  'dmarc_xml_read.c',
  'dmarc_xml_write.c',
  'mail.c',
  'pack.c',
  'report.c',
  'rua.c',
  'stored.c',
  'tls_json_read.c',
  'tls_json_write.c',
  kwargs: module, dependencies: [expat, jansson, libarchive, zlib])
