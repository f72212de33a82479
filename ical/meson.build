uses = ['lib/base', 'objstore/oid.h', 'mime/encode.h', 'mime/isolation.h', 'mime/mime.h',
  'mime/param.h', 'mime/parse_task.h', 'mime/scan.h', 'mime/text.h',
  'mime/transfer.h', 'mime/base64.h']
public = ['fields.h', 'files.h', 'itip.h', 'join.h', 'lines.h', 'merge.h', 'occurrences.h', 'resource.h', 'times.h',
  'version.h', 'zones.h']

ical = static_library('calendar_data',
  'fields.c',
  'files.c',
  'itip_apply.c',
  'itip_mail.c',
  'itip_send.c',
  'join.c',
  'lines.c',
  'lines_write.c',
  'merge.c',
  'occurrences.c',
  'recurrence.c',
  'resource.c',
  'times.c',
  'vcard21.c',
  'version.c',
  'zones.c',
  kwargs: module, dependencies: [threads, glib, libical, icu, xxhash])
