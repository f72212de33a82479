/* smtpd/handover.h - moves a submission session to the node that has the sender's queue.
 *
 * That happens at MAIL, because only then is the owner of a device's mail known.  The session leaves the MAIL command
 * in its input, and a session on the other node continues from there. */
#ifndef SMTPD_HANDOVER_H
#define SMTPD_HANDOVER_H

#include "smtpd/smtpd.h"

struct smtp_handover {
	struct view user;   /* the account of the login or device, also for mail from a shared mailbox */
	const char *client; /* the name from EHLO or HELO */
	bool is_logged_in;  /* as `user`; otherwise the client is a device */
	bool extended, secure;
};

enum smtp_place {
	SMTP_HERE,
	SMTP_ELSEWHERE, /* the session waits until it is destroyed, or for smtp_session_handover_failed */
	SMTP_NOWHERE,   /* it ends with 421 */
};

/* Decides where a MAIL command is run.  `state` is valid during the call. */
typedef enum smtp_place smtp_placer(struct smtp_host *h, const struct smtp_handover *state);

/* Without a placer, a session runs all transactions itself. */
void smtp_session_set_placer(struct smtp_session *s, smtp_placer *placer);
/* Ends the session with 421; step it again. */
void smtp_session_handover_failed(struct smtp_session *s, struct buf *out);
/* Makes a new session continue one of another node.  It offers no STARTTLS. */
void smtp_session_take_over(struct smtp_session *s, const struct smtp_handover *state);

#endif
