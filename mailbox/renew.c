/* mailbox/renew.c - a new UIDVALIDITY, or UIDs that nobody has seen, for each mailbox of a home. */
#include "mailbox/renew.h"

#include "lib/base/limits.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

static enum fail renew_mailbox(struct home *next, unsigned i, struct source *s, const struct renewal *by,
			       struct change *c, struct failure *why)
{
	struct mailbox *was, *m;
	enum fail f = home_mailbox(next, s, i, &was, why);

	if (f != FAIL_NONE)
		return f;
	m = mailbox_copy(was);
	if (by->skips && m->info.uidnext <= UID_LAST - RENEW_SKIPPED) {
		m->info.uidnext += RENEW_SKIPPED;
		f = mailbox_edit(m, NULL, 0, s, c, why); /* the tree covers them */
	} else {
		m->info.uidvalidity = home_next_uidvalidity(next, by->time, (struct stamp){ next->clock, by->lane });
	}
	m->info.highestmodseq = next->modseq;
	if (f == FAIL_NONE) {
		mailbox_write(m, c);
		home_put_mailbox(next, m);
	}
	mailbox_unref(&m);
	return f;
}

static void write_commit(const struct home *h, struct home *next, const struct renewal *by, struct change *c)
{
	struct buf subject, trailers;

	buf_init(&subject, COMMIT_LEN_MAX);
	buf_init(&trailers, COMMIT_LEN_MAX);
	buf_printf(&subject, "renew %u mailboxes", home_mailboxes(next, WITH_COLLECTIONS));
	buf_puts(&trailers, "Op: renew\nStamp: ");
	put_stamp_text(&trailers, (struct stamp){ next->clock, by->lane });
	buf_putc(&trailers, '\n');
	home_write_commit(next, &h->commit, 1, by->user, by->node, by->time, buf_view(&subject), buf_view(&trailers),
			  c);
	buf_finish(&subject);
	buf_finish(&trailers);
}

enum fail home_renew(struct home *h, struct source *s, const struct renewal *by, struct home **next, struct change *c,
		     struct failure *why)
{
	uint64_t step = by->skips ? RENEW_SKIPPED : 1;
	struct home *made;
	enum fail f = FAIL_NONE;

	if (h->clock > CLOCK_MAX - step)
		return fail_with(why, FAIL_REFUSED, "the account's change counter is exhausted");
	made = home_copy(h);
	made->clock += step - 1;
	(void)home_advance(made, by->lane, &by->run);
	for (unsigned i = 0; i < home_mailboxes(made, WITH_COLLECTIONS) && f == FAIL_NONE; i++)
		f = renew_mailbox(made, i, s, by, c, why);
	if (by->skips && !home_is_shared(made)) /* else any MODSEQ up to ours would count as one of this past (home_covers) */
		home_set_line(made, "shared", view_of("", 0), view_of("", 0), (struct stamp){ made->clock, by->lane });
	if (f == FAIL_NONE)
		f = home_write(made, c, why);
	if (f == FAIL_NONE) {
		write_commit(h, made, by, c);
		*next = home_ref(made);
	}
	home_unref(&made);
	return f;
}
