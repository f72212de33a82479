/* mailbox/forms.c - follows a message to its newest stored form (forms.h). */
#include "mailbox/forms.h"

#include "mailbox/parts.h"
#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

enum fail message_follow_form(struct message *m, const struct guid *mailbox, struct home *newest, struct source *s,
			      struct failure *why)
{
	struct mailbox *box;
	struct message now;
	enum fail f;

	if (!home_was_ever_sealed(newest) && (m->size < PARTS_BODY_MIN || !oid_is_none(&m->parts)))
		return FAIL_NONE;
	f = home_find_id(newest, s, mailbox, &box, why);
	if (f == FAIL_NONE)
		f = mailbox_message(box, s, m->uid, &now, why);
	if (f == FAIL_NONE && oid_equal(&now.blob, &m->blob))
		message_take_form(m, &now);
	return f == FAIL_AGAIN ? f : FAIL_NONE;
}
