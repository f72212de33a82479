#include "jmapd/email_index.h"

#include <stdlib.h>

#include "jmapd/email_diff.h"
#include "jmapd/email_order.h"
#include "jmapd/email_rows.h"
#include "mime/isolation.h"

#include "lib/base/banned.h"

struct cache_address mail_copy_cache_address(const struct mail_copy *c, const struct seal_keys *keys)
{
	return cache_address_of(&(struct message){ .blob = c->blob, .parts = c->stored, .key = c->key }, keys);
}

/* States. ---------------------------------------------------------------------------------------------------------- */

/* Returns the index of the slot with this id, or m->n_boxes. */
static unsigned find_slot(const struct email_index *m, const struct guid *id)
{
	unsigned low = 0, high = m->n_boxes;

	while (low < high) {
		const unsigned middle = low + (high - low) / 2;
		const int by_id = memcmp(m->boxes[m->by_id[middle]].id.at, id->at, GUID_LEN);

		if (by_id == 0)
			return m->by_id[middle];
		if (by_id < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return m->n_boxes;
}

const struct email_index_mailbox *email_index_find_mailbox(const struct email_index *m, const struct guid *id)
{
	const unsigned slot = find_slot(m, id);

	return slot < m->n_boxes && m->boxes[slot].mailbox ? &m->boxes[slot] : NULL;
}

const struct email_index_mailbox *email_index_find_named(const struct email_index *m, struct view name)
{
	struct mailbox *found;

	/* No source is needed: find_boxes has read every mailbox. */
	return home_find(m->home, NULL, name, &found, NULL) == FAIL_NONE
		       ? email_index_find_mailbox(m, &mailbox_info(found)->id)
		       : NULL;
}

static int slot_order(const void *one, const void *other, void *boxes)
{
	const struct email_index_mailbox *all = boxes;

	return memcmp(all[*(const unsigned *)one].id.at, all[*(const unsigned *)other].id.at, GUID_LEN);
}

/* Takes over `boxes`, whose first slots have the ids of m->boxes. */
static void set_boxes(struct email_index *m, struct email_index_mailbox *boxes, unsigned n)
{
	if (n > m->n_boxes) {
		m->by_id = mem_grow(m->by_id, n, sizeof(m->by_id[0]));
		for (unsigned i = m->n_boxes; i < n; i++)
			m->by_id[i] = i;
		qsort_r(m->by_id, n, sizeof(m->by_id[0]), slot_order, boxes);
	}
	mem_free(m->boxes);
	m->boxes = boxes;
	m->n_boxes = n;
}

/* Lists the mailboxes of `h`, each at its previous index.  A deleted mailbox keeps its slot, with `mailbox` NULL. */
static enum fail find_boxes(const struct email_index *m, struct home *h, struct source *s,
			    struct email_index_mailbox **out, unsigned *n, struct failure *why)
{
	struct email_index_mailbox *boxes = mem_array(m->n_boxes + home_mailboxes(h, ONLY_MAIL) + 1, sizeof(boxes[0]));

	*n = m->n_boxes;
	for (unsigned i = 0; i < m->n_boxes; i++) {
		boxes[i] = m->boxes[i];
		boxes[i].mailbox = NULL;
	}
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *mailbox;
		enum fail f = home_mailbox(h, s, i, &mailbox, why);
		unsigned at;

		if (f != FAIL_NONE) {
			mem_free(boxes);
			return f;
		}
		at = find_slot(m, &mailbox_info(mailbox)->id);
		if (at == m->n_boxes)
			at = (*n)++;
		boxes[at].id = mailbox_info(mailbox)->id;
		boxes[at].mailbox = mailbox;
	}
	*out = boxes;
	return FAIL_NONE;
}

void email_index_thread_of(const struct email_index *m, const struct mail_copy *c, uint8_t out[THREAD_ID_LEN])
{
	struct ordering ordering;
	struct buf octets;

	if (thread_table_find(&m->thread_table, m->orderings.source->keys, thread_table_key(&c->blob), out))
		return;
	buf_init(&octets, ORDERING_LEN_MAX);
	m->orderings.read(m->orderings.ctx, c, &octets);
	if (ordering_open(buf_view(&octets), &ordering) == FAIL_NONE)
		memcpy(out, ordering.thread.at, THREAD_ID_LEN);
	else
		memcpy(out, c->blob.at, THREAD_ID_LEN); /* a thread of its own */
	buf_finish(&octets);
}

/* Sets the thread ids of the added copies, which must be sorted by blob. */
static void find_threads(struct email_index *m, struct copy_list *came)
{
	for (size_t i = 0; i < came->n; i++) {
		struct mail_copy *c = &came->at[i];
		const struct mail_copy *same;
		size_t n;

		if (i > 0 && oid_equal(&came->at[i - 1].blob, &c->blob))
			memcpy(c->thread, came->at[i - 1].thread, THREAD_ID_LEN);
		else if ((same = email_index_find(m, &c->blob, &n)))
			memcpy(c->thread, same->thread, THREAD_ID_LEN);
		else
			email_index_thread_of(m, c, c->thread);
	}
}

static void set_thread(struct email_index *m, struct mail_copy *c, const uint8_t thread[THREAD_ID_LEN])
{
	if (memcmp(c->thread, thread, THREAD_ID_LEN) == 0)
		return;
	memcpy(c->thread, thread, THREAD_ID_LEN);
	mem_free((void *)m->by_thread);
	m->by_thread = NULL;
	m->has_counted = false;
}

bool mail_copy_lacks_thread(const struct mail_copy *c)
{
	return memcmp(c->thread, c->blob.at, THREAD_ID_LEN) == 0;
}

void email_index_learn_thread(struct email_index *m, const struct oid *blob, struct view message)
{
	size_t n = 0;
	const struct mail_copy *copies = email_index_find(m, blob, &n);
	struct ordering ordering;
	struct buf bytes;

	buf_init(&bytes, ORDERING_LEN_MAX);
	ordering_build(message, &bytes);
	if (parse_check(NULL) == FAIL_NONE && ordering_open(buf_view(&bytes), &ordering) == FAIL_NONE)
		for (size_t i = 0; i < n; i++)
			set_thread(m, &m->rows[&copies[i] - m->rows], ordering.thread.at);
	buf_finish(&bytes);
}

/* A merge can bring the thread id of an Email that this node has threaded differently. */
static void follow_thread_table(struct email_index *m)
{
	for (size_t i = 0; i < m->n; i++) {
		struct mail_copy *c = &m->rows[m->by_blob[i] - m->rows];
		uint8_t thread[THREAD_ID_LEN];

		if (thread_table_find(&m->thread_table, m->orderings.source->keys, thread_table_key(&c->blob), thread))
			set_thread(m, c, thread);
	}
}

static enum fail update_thread_table(struct email_index *m, const struct home *h, struct source *s, struct failure *why)
{
	struct thread_table table = { 0 };
	enum fail f;

	if (thread_table_is_of(&m->thread_table, h))
		return FAIL_NONE;
	f = thread_table_read_all(&table, h, s, why);
	thread_table_finish(f == FAIL_NONE ? &m->thread_table : &table);
	if (f != FAIL_NONE)
		return f;
	m->thread_table = table;
	follow_thread_table(m);
	return FAIL_NONE;
}

static enum fail update_snoozes(struct email_index *m, const struct home *h, struct source *s, struct failure *why)
{
	struct snoozes read;
	enum fail f;

	if (snoozes_are_of(&m->snoozes, h))
		return FAIL_NONE;
	f = snoozes_read(h, s, &read, why);
	if (f != FAIL_NONE)
		return f;
	snoozes_finish(&m->snoozes);
	m->snoozes = read;
	return FAIL_NONE;
}

enum fail email_index_update(struct email_index *m, struct home *h, struct source *s, struct failure *why)
{
	struct email_diff d = { .with_forms = true };
	struct email_index_mailbox *boxes = NULL;
	enum fail f;
	unsigned n;

	if (m->home && oid_equal(home_commit(m->home), home_commit(h))) {
		home_unref(&h);
		return FAIL_NONE;
	}
	f = find_boxes(m, h, s, &boxes, &n, why);
	for (unsigned i = 0; f == FAIL_NONE && i < n; i++) {
		struct mailbox *was = i < m->n_boxes ? m->boxes[i].mailbox : NULL;

		if (was || boxes[i].mailbox)
			f = email_diff_add_mailbox(&d, i, was, boxes[i].mailbox, s, why);
	}
	if (f == FAIL_NONE)
		f = update_thread_table(m, h, s, why);
	if (f == FAIL_NONE)
		f = update_snoozes(m, h, s, why);
	if (f == FAIL_NONE) {
		email_diff_sort(&d);
		find_threads(m, &d.came);
		set_boxes(m, boxes, n);
		email_rows_apply(m, &d);
		if (m->home)
			home_unref(&m->home);
		m->home = h;
	} else {
		mem_free(boxes);
		home_unref(&h);
	}
	email_diff_finish(&d);
	return f;
}

struct email_index *email_index_create(const struct mail_orderings *o)
{
	struct email_index *m = mem_zalloc(sizeof(*m));

	m->orderings = *o;
	return m;
}

struct email_index *email_index_clone(const struct email_index *m)
{
	struct email_index *copy = email_index_create(&m->orderings);
	struct email_index_mailbox *boxes = mem_array(m->n_boxes + 1, sizeof(m->boxes[0]));

	copy->home = home_ref(m->home);
	thread_table_copy(&copy->thread_table, &m->thread_table);
	snoozes_copy(&copy->snoozes, &m->snoozes);
	memcpy(boxes, m->boxes, m->n_boxes * sizeof(m->boxes[0]));
	set_boxes(copy, boxes, m->n_boxes);
	email_rows_copy(copy, m);
	return copy;
}

void email_index_destroy(struct email_index **at)
{
	struct email_index *m = *at;

	*at = NULL;
	if (!m)
		return;
	if (m->home)
		home_unref(&m->home);
	thread_table_finish(&m->thread_table);
	snoozes_finish(&m->snoozes);
	mem_free(m->boxes);
	mem_free(m->by_id);
	mem_free(m->rows);
	mem_free((void *)m->by_blob);
	mem_free((void *)m->by_thread);
	mem_free((void *)m->by_date);
	mem_free(m);
}

/* Emails. ---------------------------------------------------------------------------------------------------------- */

static size_t count_same(const struct email_index *m, size_t from)
{
	size_t n = 1;

	while (from + n < m->n_rows && oid_equal(&m->rows[from + n].blob, &m->rows[from].blob))
		n++;
	return n;
}

const struct mail_copy *email_index_find(const struct email_index *m, const struct oid *blob, size_t *n)
{
	const size_t at = email_order_find(m->by_blob, m->n, &(struct mail_copy){ .blob = *blob }, email_order_by_blob);

	return at < m->n && oid_equal(&m->by_blob[at]->blob, blob) ? email_index_copies_of(m, m->by_blob[at], n) : NULL;
}

void email_index_build_by_date(struct email_index *m)
{
	if (!m->by_date)
		m->by_date = email_order_create(m, email_order_by_date);
}

void email_index_sort_by_date(const struct mail_copy **copies, size_t n)
{
	qsort((void *)copies, n, sizeof(copies[0]), email_order_by_date);
}

const struct mail_copy *email_index_copies_of(const struct email_index *m, const struct mail_copy *copy, size_t *n)
{
	while (copy > m->rows && oid_equal(&copy[-1].blob, &copy->blob))
		copy--;
	*n = count_same(m, (size_t)(copy - m->rows));
	return copy;
}

enum fail email_index_message(const struct email_index *m, const struct mail_copy *c, struct source *s,
			      struct message *out, struct failure *why)
{
	return mailbox_message(m->boxes[c->box].mailbox, s, c->uid, out, why);
}

/* Threads. --------------------------------------------------------------------------------------------------------- */

void email_index_build_threads(struct email_index *m)
{
	if (m->has_counted)
		return;
	m->has_counted = true;
	if (!m->by_thread)
		m->by_thread = email_order_create(m, email_order_by_thread);
	email_rows_count_threads(m);
}

const struct mail_copy *const *email_index_find_thread(struct email_index *m, struct view thread, size_t *n)
{
	size_t first;

	email_index_build_threads(m);
	*n = email_rows_find_thread(m, thread.at, &first);
	return *n > 0 ? &m->by_thread[first] : NULL;
}
