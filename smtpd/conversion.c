#include "smtpd/conversion.h"

#include "mime/convert.h"
#include "smtpd/complete.h"

#include "lib/base/banned.h"

#define GROWTH 3u /* at worst: quoted-printable */

/* The result, and one working copy. */
size_t smtp_conversion_memory(const struct smtp_conversion *c)
{
	const size_t result = GROWTH * c->message.len;

	if (!mime_needs_conversion(c->message, MIME_8BIT))
		return 0;
	return c->message.len + (result < c->converted.max ? result : c->converted.max);
}

void smtp_conversion_run(struct smtp_conversion *c)
{
	const enum fail f = smtp_complete_convert(c->message, &c->converted, &c->why);

	if (f == FAIL_LATER)
		c->outcome = SMTP_CONVERSION_NO_HELPER;
	else
		c->outcome = f == FAIL_NONE ? SMTP_CONVERSION_DONE : SMTP_CONVERSION_FAILED;
}
