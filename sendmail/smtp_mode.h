/* sendmail/smtp_mode.h - `sendmail -bs`: SMTP on standard input and output.
 *
 * Unlike a session of smtpd/, it accepts lines that end in LF and addresses without a domain, and changes no header. */
#ifndef SENDMAIL_SMTP_MODE_H
#define SENDMAIL_SMTP_MODE_H

#include <stdio.h>

#include "sendmail/mail.h"

struct smtp_mode {
	FILE *in, *out;
	const char *hostname;
	/* Stores a message, and returns an exit code of <sysexits.h>; sets `why` unless that is EX_OK. */
	int (*submit)(const void *ctx, const struct drop_mail *m, struct failure *why);
	const void *ctx;
};

/* Serves one session.  Blocks.  FAIL_LATER: the input ended within a message, which is not sent. */
enum fail smtp_mode_serve(const struct smtp_mode *mode, struct failure *why);

#endif
