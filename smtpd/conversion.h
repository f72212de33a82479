/* smtpd/conversion.h - converts a submitted message that SMTP could not carry on (mime/convert.h).
 *
 * The session checks small messages itself.  It passes the others, and all that need conversion, to its host, which may
 * use any thread. */
#ifndef SMTPD_CONVERSION_H
#define SMTPD_CONVERSION_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define SMTP_CONVERSION_INLINE_MAX (64u << 10) /* bytes; ours: a few milliseconds */

struct smtp_conversion {
	struct view message;
	enum {
		SMTP_CONVERSION_NOT_NEEDED,
		SMTP_CONVERSION_DONE,      /* see `converted` */
		SMTP_CONVERSION_FAILED,    /* see `why` */
		SMTP_CONVERSION_NO_HELPER, /* temporary */
		SMTP_CONVERSION_NO_MEMORY, /* set by the host */
	} outcome;
	struct buf converted;
	struct failure why;
};

/* Scans the message, and returns the bytes of memory that converting it may take.  0: it needs no conversion. */
size_t smtp_conversion_memory(const struct smtp_conversion *c);
/* Converts a message that needs it, and sets the outcome. */
void smtp_conversion_run(struct smtp_conversion *c);

#endif
