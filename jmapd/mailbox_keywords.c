/* jmapd/mailbox_keywords.c - Mailbox/keywords (an extension of ours): the keywords that the account's mailboxes have
 * ever held, as in IMAP's FLAGS response.  Standard JMAP reveals them only by fetching every Email. */
#include "jmapd/method.h"

#include "lib/base/banned.h"

/* Adds the space-separated keywords to `set`, in lower case (RFC 8621 4.1.1). */
static void add_keywords(json_t *set, struct view keywords)
{
	struct buf folded;

	buf_init(&folded, SIZE_MAX);
	for (size_t i = 0; i < keywords.len; i++)
		buf_putc(&folded, ascii_lower(keywords.at[i]));
	for (struct view rest = buf_view(&folded); rest.len > 0;) {
		const struct view keyword = view_cut(&rest, ' ');

		(void)json_object_setn_new(set, (const char *)keyword.at, keyword.len, json_true());
	}
	buf_finish(&folded);
}

void mailbox_keywords(struct call *c)
{
	json_t *set;

	if (!call_mails(c))
		return;
	set = json_object();
	for (unsigned i = 0; i < c->mails->n_boxes; i++)
		if (c->mails->boxes[i].mailbox)
			add_keywords(set, mailbox_info(c->mails->boxes[i].mailbox)->keywords);
	(void)json_object_set_new(c->out, "keywords", set);
}
