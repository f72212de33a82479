/* smtpd/originator.h - the rule for From, Sender, Resent-From and Resent-Sender in mail from a login, a device or
 * `sendmail` (RFC 5322 3.6.2 and 3.6.6, RFC 6409 8; docs/reference/sending.md).
 *
 * (O1) A field that names one mailbox carelessly is repaired: no address, a machine address, an unquoted name.
 * (O2) The *agent* is a permitted address in one of the last three fields.  It replaces a forbidden From, whose
 *      author remains in the display name and in Reply-To.
 * (O3) Any of those three that is forbidden or unreadable gets the prefix X-Original-, which mail clients do not show.
 *      Without an agent, a forbidden address in a local domain refuses the message instead. */
#ifndef SMTPD_ORIGINATOR_H
#define SMTPD_ORIGINATOR_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

enum originator_right { ORIGINATOR_PERMITTED, ORIGINATOR_FORBIDDEN_LOCAL, ORIGINATOR_FORBIDDEN_REMOTE };

struct originator_policy {
	struct view own; /* the address for a field that has none */
	/* Returns the address that replaces a machine address such as `root`; any other as it is. */
	struct view (*complete)(void *ctx, struct view address);
	enum originator_right (*right)(void *ctx, struct view address);
	void *ctx;
	struct arena *arena;
};

/* Appends the rewritten message, or nothing if it needs no change.  A From that the rule cannot help stays, so the
 * caller must check the authors afterwards (authors.h).  FAIL_REFUSED: (O3); sets *forbidden, and not `why`.
 * FAIL_CORRUPT: there are too many such fields. */
enum fail originator_rewrite(const struct originator_policy *p, struct view message, struct buf *out,
			     struct view *forbidden, struct failure *why);

/* Appends a header field with one mailbox.  The display name may be empty. */
void originator_put_field(struct view field, struct view name, struct view address, struct buf *out);

/* Returns the local part of an address in the form of struct smtp_path: all of it, if it has no domain. */
struct view originator_local_part(struct view address);
/* True for what cannot be a mail domain on the Internet: `web1`, `nas.lan`, an address literal, or nothing. */
bool originator_host_is_private(struct view name);

#endif
