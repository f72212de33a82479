#include "old_states.h"

#include <assert.h>

#include "mailbox/state.h"
#include "objstore/format.h"

#include "lib/base/banned.h"

static void drop_deleted_mail(struct home *h, struct source *s, unsigned index, struct change *c)
{
	struct mailbox *m;
	const enum fail f = home_mailbox(h, s, index, &m, NULL);

	assert(f == FAIL_NONE);
	m = mailbox_copy(m);
	mailbox_unref(&m->deleted);
	m->deleted_tree = (struct oid){ 0 };
	m->info.deleted_mail = (struct mailbox_deleted){ 0 };
	mailbox_write(m, c);
	home_put_mailbox(h, m);
	mailbox_unref(&m);
}

void old_state_make(struct home **h, struct source *s, unsigned format, struct change *c)
{
	struct home *old = home_copy(*h);
	struct buf trailers;
	enum fail f;

	for (unsigned n = format + 1; n <= FORMAT_MAX; n++)
		home_set_line(old, "format", view_of(&"0123456789"[n], n > 2), VIEW_NONE, (struct stamp){ 0 });
	for (unsigned i = 0; format == 1 && i < home_mailboxes(old, ONLY_MAIL); i++)
		drop_deleted_mail(old, s, i, c);
	home_take_runs(old, NULL);
	f = home_write(old, c, NULL);
	assert(f == FAIL_NONE);
	buf_init(&trailers, COMMIT_LEN_MAX);
	buf_printf(&trailers, "%s: %llu.%u\n", old->joined ? "Join" : "Stamp", (unsigned long long)old->clock,
		   modseq_tag(old->modseq) - !old->joined);
	home_write_commit(old, NULL, 0, VIEW("old"), VIEW("old"), old->time, VIEW("old"), buf_view(&trailers), c);
	buf_finish(&trailers);
	home_unref(h);
	*h = old;
}
