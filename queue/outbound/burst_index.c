#include "queue/outbound/burst_index.h"

#include <pthread.h>

#include "lib/base/banned.h"

#define LISTINGS_MAX 32u
#define ROWS_MAX     50000u /* 600 kB; a larger listing is started again once half of it lies before the range */
#define FAILURES_MAX 20u    /* unreadable messages that one search tries, such as sealed ones without a key */

/* A key is the start of a hash, so different messages may share one. */
struct burst_row {
	uint32_t uid, blob_key, id_key; /* id_key 0: not read yet */
};

/* The messages with UIDs from `first_uid` to before `end_uid`, in no order.  Some may have been expunged since. */
struct burst_listing {
	struct oid user; /* a hash */
	struct guid mailbox;
	uint32_t uidvalidity, first_uid, end_uid;
	struct burst_row *rows;
	size_t n, room;
};

/* A search takes its listing out, so that it needs no lock while it reads. */
struct burst_index {
	pthread_mutex_t lock;
	struct burst_listing at[LISTINGS_MAX]; /* the least recently used first */
	size_t n;
};

struct burst_index *burst_index_create(void)
{
	struct burst_index *index = mem_zalloc(sizeof(*index));

	pthread_mutex_init(&index->lock, NULL);
	return index;
}

void burst_index_destroy(struct burst_index **index)
{
	if (!*index)
		return;
	for (size_t i = 0; i < (*index)->n; i++)
		mem_free((*index)->at[i].rows);
	pthread_mutex_destroy(&(*index)->lock);
	mem_free(*index);
	*index = NULL;
}

static struct burst_listing remove_listing(struct burst_index *index, size_t i)
{
	const struct burst_listing l = index->at[i];

	for (index->n--; i < index->n; i++)
		index->at[i] = index->at[i + 1];
	return l;
}

static struct burst_listing take_listing(struct burst_index *index, const struct burst_query *q)
{
	const struct mailbox_info *info = mailbox_info(q->mailbox);
	struct burst_listing l = { object_id(OBJECT_BLOB, q->user), info->id, info->uidvalidity };

	pthread_mutex_lock(&index->lock);
	for (size_t i = index->n; i-- > 0;)
		if (oid_equal(&index->at[i].user, &l.user) && guid_equal(&index->at[i].mailbox, &l.mailbox) &&
		    index->at[i].uidvalidity == l.uidvalidity) {
			l = remove_listing(index, i);
			break;
		}
	pthread_mutex_unlock(&index->lock);
	return l;
}

static void return_listing(struct burst_index *index, const struct burst_listing *l)
{
	pthread_mutex_lock(&index->lock);
	if (index->n == LISTINGS_MAX)
		mem_free(remove_listing(index, 0).rows);
	index->at[index->n++] = *l;
	pthread_mutex_unlock(&index->lock);
}

/* Never 0. */
static uint32_t key_of(const struct oid *hash)
{
	uint32_t key;

	memcpy(&key, hash->at, sizeof(key));
	return key | 1u;
}

/* False: a part of the range could not be listed. */
static bool add_rows(struct burst_listing *l, const struct burst_query *q, uint32_t first_uid, uint32_t end_uid)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(q->mailbox, first_uid, &c);
	while ((f = mailbox_next(&c, q->source, &msg, NULL, NULL)) == FAIL_NONE && msg.uid < end_uid) {
		if (l->n == l->room) {
			l->room = l->room ? 2 * l->room : 256;
			l->rows = mem_grow(l->rows, l->room, sizeof(l->rows[0]));
		}
		l->rows[l->n++] = (struct burst_row){ msg.uid, key_of(&msg.blob), 0 };
	}
	return f == FAIL_NONE || f == FAIL_NOTFOUND;
}

static bool is_outdated(const struct burst_listing *l, const struct burst_query *q)
{
	return q->first_uid >= l->end_uid || q->end_uid < l->first_uid ||
	       (l->n > ROWS_MAX && q->first_uid > l->first_uid + (l->end_uid - l->first_uid) / 2);
}

static void cover_range(struct burst_listing *l, const struct burst_query *q)
{
	bool is_whole = true;

	if (is_outdated(l, q)) {
		l->first_uid = l->end_uid = q->first_uid;
		l->n = 0;
	}
	if (q->first_uid < l->first_uid) {
		is_whole &= add_rows(l, q, q->first_uid, l->first_uid);
		l->first_uid = q->first_uid;
	}
	if (q->end_uid > l->end_uid) {
		is_whole &= add_rows(l, q, l->end_uid, q->end_uid);
		l->end_uid = q->end_uid;
	}
	if (!is_whole)
		l->end_uid = 0; /* outdated for the next search */
}

/* False: try again later. */
static bool read_row(const struct burst_query *q, struct burst_row *row)
{
	struct oid hash = { { 0 } };
	struct message msg;
	const enum fail f = mailbox_message(q->mailbox, q->source, row->uid, &msg, NULL);

	if (f != FAIL_NOTFOUND && (f != FAIL_NONE || !q->read_id(q->ctx, &msg, &hash)))
		return false;
	row->id_key = oid_is_none(&hash) ? row->blob_key : key_of(&hash);
	return true;
}

static bool search_rows(struct burst_listing *l, const struct burst_query *q)
{
	const uint32_t one = key_of(&q->wanted[0]), other = key_of(&q->wanted[1]);
	unsigned failures = 0;

	for (size_t i = 0; i < l->n; i++) {
		struct burst_row *row = &l->rows[i];
		struct message msg;

		if (row->uid >= q->end_uid)
			continue; /* it may be newer than the caller's state */
		if (row->id_key == 0 && q->read_id && failures < FAILURES_MAX && !read_row(q, row))
			failures++;
		if ((row->id_key == one || row->blob_key == one || row->id_key == other || row->blob_key == other) &&
		    mailbox_message(q->mailbox, q->source, row->uid, &msg, NULL) == FAIL_NONE &&
		    q->matches(q->ctx, &msg))
			return true;
	}
	return false;
}

bool burst_index_find(struct burst_index *index, const struct burst_query *q)
{
	struct burst_listing l = take_listing(index, q);
	bool is_found;

	cover_range(&l, q);
	is_found = search_rows(&l, q);
	return_listing(index, &l);
	return is_found;
}
