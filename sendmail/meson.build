uses = ['lib/base', 'objstore', 'mailbox', 'mime', 'mime/address.h',
  'smtpd/address.h', 'smtpd/authors.h', 'smtpd/complete.h', 'smtpd/originator.h', 'smtpd/trace.h']
public = ['account.h', 'cleanup.h', 'identity.h', 'input.h', 'mail.h', 'options.h', 'smtp_mode.h', 'spool.h', 'trigger.h']

sendmail = static_library('sendmail',
  'account.c',
  'cleanup.c',
  'identity.c',
  'input.c',
  'mail.c',
  'options.c',
  'smtp_mode.c',
  'spool.c',
  'trigger.c',
  kwargs: module)
