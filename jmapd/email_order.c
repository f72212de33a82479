#include "jmapd/email_order.h"

#include <assert.h>
#include <stdlib.h>

#include "jmapd/email_diff.h"

#include "lib/base/banned.h"

/* Orders oldest first.  Within one second and one mailbox, the lower UID arrived first. */
static int by_age(const struct mail_copy *a, const struct mail_copy *b)
{
	if (a->date != b->date)
		return a->date < b->date ? -1 : 1;
	return a->uid != b->uid ? (a->uid < b->uid ? -1 : 1) : mail_copy_compare(a, b);
}

int email_order_by_thread(const void *one, const void *other)
{
	const struct mail_copy *a = *(const struct mail_copy *const *)one, *b = *(const struct mail_copy *const *)other;
	const int by_id = memcmp(a->thread, b->thread, THREAD_ID_LEN);

	return by_id != 0 ? by_id : by_age(a, b);
}

int email_order_by_date(const void *one, const void *other)
{
	return by_age(*(const struct mail_copy *const *)other, *(const struct mail_copy *const *)one);
}

int email_order_by_blob(const void *one, const void *other)
{
	return mail_copy_compare(*(const struct mail_copy *const *)one, *(const struct mail_copy *const *)other);
}

const struct mail_copy **email_order_create(const struct email_index *m, email_order_compare *compare)
{
	const struct mail_copy **at = mem_array(m->room + 1, sizeof(at[0]));

	for (size_t i = 0; i < m->n; i++)
		at[i] = m->by_blob[i];
	qsort((void *)at, m->n, sizeof(at[0]), compare);
	return at;
}

size_t email_order_find(const struct mail_copy *const *order, size_t n, const struct mail_copy *c,
			email_order_compare *compare)
{
	size_t low = 0, high = n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare(&order[middle], &c) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void insert_into(const struct mail_copy **order, size_t n, const struct mail_copy *row,
			email_order_compare *compare)
{
	size_t at;

	if (!order)
		return;
	at = email_order_find(order, n, row, compare);
	memmove((void *)&order[at + 1], (void *)&order[at], (n - at) * sizeof(order[0]));
	order[at] = row;
}

static void remove_from(const struct mail_copy **order, size_t n, const struct mail_copy *row,
			email_order_compare *compare)
{
	size_t at;

	if (!order)
		return;
	at = email_order_find(order, n, row, compare);
	assert(at < n && order[at] == row);
	memmove((void *)&order[at], (void *)&order[at + 1], (n - at - 1) * sizeof(order[0]));
}

void email_order_insert(struct email_index *m, const struct mail_copy *row)
{
	insert_into(m->by_blob, m->n, row, email_order_by_blob);
	insert_into(m->by_thread, m->n, row, email_order_by_thread);
	insert_into(m->by_date, m->n, row, email_order_by_date);
	m->n++;
}

void email_order_remove(struct email_index *m, const struct mail_copy *row)
{
	remove_from(m->by_blob, m->n, row, email_order_by_blob);
	remove_from(m->by_thread, m->n, row, email_order_by_thread);
	remove_from(m->by_date, m->n, row, email_order_by_date);
	m->n--;
}

void email_order_update(const struct mail_copy ***at, const struct email_order_shift *s, email_order_compare *compare)
{
	const struct mail_copy **was = *at, **is, **came;
	size_t n = 0, next = 0;

	if (!was)
		return;
	is = mem_array(s->room, sizeof(is[0]));
	came = mem_array(s->n_came + 1, sizeof(came[0]));
	for (size_t i = 0; i < s->n_came; i++)
		came[i] = &s->is[s->came[i]];
	qsort((void *)came, s->n_came, sizeof(came[0]), compare);
	for (size_t i = 0; i < s->n_was; i++) {
		const uint32_t to = s->to[was[i] - s->was];
		const struct mail_copy *old;

		if (to == EMAIL_ORDER_REMOVED)
			continue;
		old = &s->is[to];
		while (next < s->n_came && compare(&came[next], &old) < 0)
			is[n++] = came[next++];
		is[n++] = old;
	}
	while (next < s->n_came)
		is[n++] = came[next++];
	mem_free((void *)came);
	mem_free((void *)was);
	*at = is;
}
