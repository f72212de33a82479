uses = ['lib/base', 'lib/auth', 'objstore', 'mime', 'mime/address.h', 'mime/field_encode.h']
public = ['address.h', 'authors.h', 'conversion.h', 'originator.h', 'parameters.h', 'handover.h', 'verify.h', 'smtpd.h', 'submit.h']

smtpd = static_library('smtpd',
  'address.c',
  'auth.c',
  'authors.c',
  'body.c',
  'burl.c',
  'commands.c',
  'complete.c',
  'conversion.c',
  'handover.c',
  'originator.c',
  'parameters.c',
  'refusal.c',
  'reply.c',
  'sender.c',
  'session.c',
  'submit.c',
  'trace.c',
  'transaction.c',
  kwargs: module)
