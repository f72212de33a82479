#include "jmapd/email_changes.h"

#include <stdlib.h>

#include "jmapd/email_diff.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

static void note_change(struct mail_changes *c, const struct email_index *m, const struct mail_copy *of, size_t came,
			size_t went)
{
	size_t now = 0;
	const struct mail_copy *there = email_index_find(m, &of->blob, &now);

	if (now == 0 && now + went == came)
		return; /* the Email exists in neither state */
	ARRAY_RESERVE(c->at, c->n, c->room, 64);
	c->at[c->n] = (struct mail_change){ .blob = of->blob, .was = now + went > came, .is = now > 0 };
	for (size_t i = 0; i < now; i++)
		if (there[i].modseq > c->at[c->n].modseq)
			c->at[c->n].modseq = there[i].modseq;
	if (there)
		memcpy(c->at[c->n].thread, there->thread, THREAD_ID_LEN);
	else
		email_index_thread_of(m, of, c->at[c->n].thread);
	c->n++;
}

static size_t take_same(const struct copy_list *l, size_t *at, const struct oid *blob)
{
	size_t n = 0;

	for (; *at < l->n && oid_equal(&l->at[*at].blob, blob); (*at)++)
		n++;
	return n;
}

static int by_modseq(const void *one, const void *other)
{
	const struct mail_change *a = one, *b = other;

	if (a->modseq != b->modseq)
		return a->modseq < b->modseq ? -1 : 1;
	return memcmp(a->blob.at, b->blob.at, OID_LEN);
}

static void note_changes(struct mail_changes *c, const struct email_index *m, struct email_diff *d)
{
	size_t came = 0, went = 0;

	email_diff_sort(d);
	while (came < d->came.n || went < d->went.n) {
		const bool came_is_next =
			went == d->went.n ||
			(came < d->came.n && memcmp(d->came.at[came].blob.at, d->went.at[went].blob.at, OID_LEN) < 0);
		const struct mail_copy *of = came_is_next ? &d->came.at[came] : &d->went.at[went];
		const size_t n_came = take_same(&d->came, &came, &of->blob),
			     n_went = take_same(&d->went, &went, &of->blob);

		note_change(c, m, of, n_came, n_went);
	}
	if (c->n)
		qsort(c->at, c->n, sizeof(c->at[0]), by_modseq);
}

/* Counts an Email as changed if it has a time in `some` that `others` lacks. */
static void compare_snoozes(struct email_diff *d, const struct email_index *m, const struct snoozes *some,
			    const struct snoozes *others)
{
	for (const struct snooze *line = some->at; line && line < some->at + some->n; line++) {
		const struct snooze *other = snoozes_find(others, &line->message, line->kind);
		const struct mail_copy *copy;
		size_t n;

		if (line != snoozes_find(some, &line->message, line->kind) || (other && other->until == line->until) ||
		    !(copy = email_index_find(m, &line->message, &n)))
			continue;
		copy_list_add(&d->came, copy);
		copy_list_add(&d->went, copy);
	}
}

static enum fail note_snoozes(struct email_diff *d, const struct email_index *m, const struct home *was,
			      struct source *s, struct failure *why)
{
	struct snoozes old;
	enum fail f;

	if (snoozes_are_of(&m->snoozes, was))
		return FAIL_NONE;
	f = snoozes_read(was, s, &old, why);
	if (f != FAIL_NONE)
		return f;
	compare_snoozes(d, m, &old, &m->snoozes);
	compare_snoozes(d, m, &m->snoozes, &old);
	snoozes_finish(&old);
	return FAIL_NONE;
}

enum fail email_index_changes(const struct email_index *m, struct home *was, struct source *s, struct mail_changes *out,
			      struct failure *why)
{
	struct email_diff d = { 0 };
	enum fail f = FAIL_NONE;

	*out = (struct mail_changes){ 0 };
	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(was, ONLY_MAIL); i++) {
		struct mailbox *old;
		const struct email_index_mailbox *new;

		f = home_mailbox(was, s, i, &old, why);
		if (f != FAIL_NONE)
			break;
		new = email_index_find_mailbox(m, &mailbox_info(old)->id);
		f = email_diff_add_mailbox(&d, i, old, new ? new->mailbox : NULL, s, why);
	}
	for (unsigned i = 0; f == FAIL_NONE && i < m->n_boxes; i++) {
		struct mailbox *old;

		if (!m->boxes[i].mailbox)
			continue;
		f = home_find_id(was, s, &m->boxes[i].id, &old, why);
		if (f == FAIL_NOTFOUND)
			f = email_diff_add_mailbox(&d, i, NULL, m->boxes[i].mailbox, s, why);
	}
	if (f == FAIL_NONE)
		f = note_snoozes(&d, m, was, s, why);
	if (f == FAIL_NONE)
		note_changes(out, m, &d);
	email_diff_finish(&d);
	return f;
}

void mail_changes_finish(struct mail_changes *c)
{
	mem_free(c->at);
	*c = (struct mail_changes){ 0 };
}
