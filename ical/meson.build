uses = ['lib/base', 'objstore/oid.h', 'mailbox/mime/encode.h', 'mailbox/mime/isolation.h', 'mailbox/mime/mime.h',
  'mailbox/mime/param.h', 'mailbox/mime/parse_task.h', 'mailbox/mime/scan.h', 'mailbox/mime/text.h',
  'mailbox/mime/transfer.h', 'mailbox/mime/base64.h']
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
