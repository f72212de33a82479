/* jmapd/email_rows.c - a small change gives its Emails new rows at the end of the array, and leaves the others where
 * they are.  After a large change, or once the array is full, all rows are rewritten in order. */
#include "jmapd/email_rows.h"

#include <stdlib.h>

#include "jmapd/email_order.h"

#include "lib/base/banned.h"

#define FEW_CHANGES 64u /* copies; ours */
#define SPARE_SHARE 16u /* this part of the rows is added as room */

/* Counts wrap around, so SUBTRACT is added. */
#define ADD      1u
#define SUBTRACT UINT32_MAX

/* Counts. ---------------------------------------------------------------------------------------------------------- */

static bool is_unread(const struct mail_copy *c)
{
	return !(c->flags & (FLAG_SEEN | FLAG_DRAFT));
}

static void count_emails(struct email_index *m, const struct mail_copy *rows, size_t n, uint32_t step)
{
	for (size_t i = 0; i < n; i++) {
		if (i > 0 && rows[i - 1].box == rows[i].box && oid_equal(&rows[i - 1].blob, &rows[i].blob))
			continue; /* twice in one mailbox */
		m->boxes[rows[i].box].emails += step;
		m->boxes[rows[i].box].unread += is_unread(&rows[i]) * step;
	}
}

static size_t thread_len(const struct email_index *m, const uint8_t thread[THREAD_ID_LEN], size_t first)
{
	size_t n = 0;

	while (first + n < m->n && memcmp(m->by_thread[first + n]->thread, thread, THREAD_ID_LEN) == 0)
		n++;
	return n;
}

size_t email_rows_find_thread(const struct email_index *m, const uint8_t thread[THREAD_ID_LEN], size_t *first)
{
	struct mail_copy least = { .date = INT64_MIN };

	memcpy(least.thread, thread, THREAD_ID_LEN);
	*first = email_order_find(m->by_thread, m->n, &least, email_order_by_thread);
	return thread_len(m, thread, *first);
}

static void count_thread(struct email_index *m, const struct mail_copy *const *copies, size_t n, uint32_t step)
{
	bool unread = false;

	for (size_t i = 0; i < n; i++) {
		unread |= is_unread(copies[i]);
		m->boxes[copies[i]->box].is_counted = false;
	}
	for (size_t i = 0; i < n; i++) {
		struct email_index_mailbox *box = &m->boxes[copies[i]->box];

		if (box->is_counted)
			continue;
		box->is_counted = true;
		box->threads += step;
		box->unread_threads += unread * step;
	}
}

void email_rows_count_threads(struct email_index *m)
{
	for (unsigned i = 0; i < m->n_boxes; i++)
		m->boxes[i].threads = m->boxes[i].unread_threads = 0;
	for (size_t i = 0, n; i < m->n; i += n) {
		n = thread_len(m, m->by_thread[i]->thread, i);
		count_thread(m, &m->by_thread[i], n, ADD);
	}
}

static void count_thread_of(struct email_index *m, const struct mail_copy *c, uint32_t step)
{
	size_t first, n;

	if (!m->has_counted)
		return;
	n = email_rows_find_thread(m, c->thread, &first);
	count_thread(m, &m->by_thread[first], n, step);
}

/* All rows. -------------------------------------------------------------------------------------------------------- */

static void mark_first(struct mail_copy *copies, size_t n)
{
	size_t first = 0;

	for (size_t i = 0; i < n; i++) {
		copies[i].is_first = i == 0 || !oid_equal(&copies[i].blob, &copies[i - 1].blob);
		if (!copies[i].is_first && copies[i].date < copies[first].date) {
			copies[first].is_first = false;
			copies[i].is_first = true;
		}
		first = copies[i].is_first ? i : first;
	}
}

static void take_new(struct mail_copy *all, size_t *n, const struct mail_copy *copy, struct email_order_shift *shift)
{
	shift->came[shift->n_came++] = (uint32_t)*n;
	all[(*n)++] = *copy;
}

static size_t room_for(size_t n)
{
	return n + n / SPARE_SHARE + FEW_CHANGES;
}

/* Takes over `n` sorted rows. */
static void set_rows(struct email_index *m, struct mail_copy *rows, size_t n, size_t room)
{
	mem_free(m->rows);
	mem_free((void *)m->by_blob);
	m->rows = rows;
	m->n = m->n_rows = n;
	m->room = room;
	m->by_blob = mem_array(room, sizeof(m->by_blob[0]));
	for (size_t i = 0; i < n; i++)
		m->by_blob[i] = &rows[i];
	m->has_counted = false;
}

void email_rows_copy(struct email_index *to, const struct email_index *from)
{
	struct mail_copy *rows = mem_array(room_for(from->n), sizeof(rows[0]));

	for (size_t i = 0; i < from->n; i++)
		rows[i] = *from->by_blob[i];
	set_rows(to, rows, from->n, room_for(from->n));
}

static void rewrite_all(struct email_index *m, const struct email_diff *d)
{
	const size_t room = room_for(m->n + d->came.n);
	struct mail_copy *all = mem_array(room, sizeof(all[0]));
	struct email_order_shift shift = { .was = m->rows,
					   .is = all,
					   .n_was = m->n,
					   .room = room,
					   .to = mem_array(m->n_rows + 1, sizeof(uint32_t)),
					   .came = mem_array(d->came.n + 1, sizeof(uint32_t)) };
	size_t n = 0, came = 0, went = 0;

	for (size_t i = 0; i < m->n; i++) {
		const struct mail_copy *row = m->by_blob[i];

		while (went < d->went.n && mail_copy_compare(&d->went.at[went], row) < 0)
			went++;
		shift.to[row - m->rows] = EMAIL_ORDER_REMOVED;
		if (went < d->went.n && mail_copy_compare(&d->went.at[went], row) == 0)
			continue;
		while (came < d->came.n && mail_copy_compare(&d->came.at[came], row) < 0)
			take_new(all, &n, &d->came.at[came++], &shift);
		shift.to[row - m->rows] = (uint32_t)n;
		all[n++] = *row;
	}
	while (came < d->came.n)
		take_new(all, &n, &d->came.at[came++], &shift);
	mark_first(all, n);
	email_order_update(&m->by_thread, &shift, email_order_by_thread);
	email_order_update(&m->by_date, &shift, email_order_by_date);
	mem_free(shift.to);
	mem_free(shift.came);
	set_rows(m, all, n, room);
	for (unsigned i = 0; i < m->n_boxes; i++)
		m->boxes[i].emails = m->boxes[i].unread = 0;
	count_emails(m, all, n, ADD);
}

/* One Email. ------------------------------------------------------------------------------------------------------- */

/* Writes the Email's other rows to the end of the array, with `c` if it `comes`. */
static void rewrite_email(struct email_index *m, const struct mail_copy *c, bool comes)
{
	size_t n_old = 0, n = 0;
	const struct mail_copy *old = email_index_find(m, &c->blob, &n_old);
	const struct mail_copy threaded = old ? *old : *c;
	struct mail_copy *rows = &m->rows[m->n_rows];

	count_thread_of(m, &threaded, SUBTRACT);
	for (size_t i = 0; old && i < n_old; i++) {
		if (mail_copy_compare(&old[i], c) != 0)
			rows[n++] = old[i];
		email_order_remove(m, &old[i]);
	}
	if (old) {
		count_emails(m, old, n_old, SUBTRACT);
		memset(&m->rows[old - m->rows], 0, n_old * sizeof(old[0]));
	}
	if (comes)
		rows[n++] = *c;
	qsort(rows, n, sizeof(rows[0]), mail_copy_compare);
	mark_first(rows, n);
	m->n_rows += n;
	for (size_t i = 0; i < n; i++)
		email_order_insert(m, &rows[i]);
	count_emails(m, rows, n, ADD);
	count_thread_of(m, &threaded, ADD);
}

/* Returns an upper bound on the rows that rewrite_email writes for a sorted list. */
static size_t rows_needed(const struct email_index *m, const struct copy_list *l)
{
	size_t sum = 0, added = 0;

	for (size_t i = 0; i < l->n && sum <= FEW_CHANGES; i++) {
		size_t n = 0;

		(void)email_index_find(m, &l->at[i].blob, &n);
		added = i > 0 && oid_equal(&l->at[i - 1].blob, &l->at[i].blob) ? added + 1 : 1;
		sum += n + added;
	}
	return sum;
}

void email_rows_apply(struct email_index *m, const struct email_diff *d)
{
	const size_t needed = rows_needed(m, &d->went) + rows_needed(m, &d->came);

	if (needed > FEW_CHANGES || m->n_rows + needed >= m->room) {
		rewrite_all(m, d);
		return;
	}
	for (size_t i = 0; i < d->went.n; i++)
		rewrite_email(m, &d->went.at[i], false);
	for (size_t i = 0; i < d->came.n; i++)
		rewrite_email(m, &d->came.at[i], true);
}
