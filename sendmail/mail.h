/* sendmail/mail.h - a message that a local program has submitted, and its form in a file (docs/internals/format.md,
 * "The maildrop").  Nothing here blocks. */
#ifndef SENDMAIL_MAIL_H
#define SENDMAIL_MAIL_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/limits.h"
#include "lib/base/mem.h"

#define DROP_FULL_NAME_MAX 200u                                                /* bytes; ours */
#define DROP_ENVELOPE_MAX  ((SMTP_RECIPIENTS_MAX + 10) * (SMTP_PATH_MAX + 10)) /* bytes */

/* Addresses have the form of struct smtp_path, and may lack a domain. */
struct drop_mail {
	bool has_sender;
	struct view sender;             /* empty: the null path */
	struct view full_name;          /* for a From field that is missing; or empty */
	struct view notify, ret, envid; /* as in RFC 3461; or empty */
	struct view *to;
	size_t n;
	struct view message; /* with any line endings */
	struct arena arena;
};

void drop_mail_init(struct drop_mail *m);
void drop_mail_finish(struct drop_mail *m);

/* These copy one address, with or without <>.  FAIL_REFUSED: it is invalid.  FAIL_FULL: too many recipients. */
enum fail drop_set_sender(struct drop_mail *m, struct view path, struct failure *why);
enum fail drop_add_recipient(struct drop_mail *m, struct view path, struct failure *why);

/* FAIL_REFUSED if the full name or a DSN parameter is invalid. */
enum fail drop_check_parameters(const struct drop_mail *m, struct failure *why);

/* Appends what precedes the message in the file `name`. */
void drop_put_envelope(const struct drop_mail *m, const char *name, struct buf *out);
/* Parses the file `name` into the empty `m`, which borrows from `file`.  FAIL_CORRUPT: it has another form. */
enum fail drop_parse(struct view file, const char *name, struct drop_mail *m, struct failure *why);

#endif
