#include "popd/maildrop.h"

#include <assert.h>

#include "lib/base/banned.h"

#define LOOK_AT_CLOCK 256u /* messages between clock checks */

/* Finds duplicate GUIDs.  `seen` is a hash table keyed by a GUID's first bytes, which are random; it is freed after the
 * scan.  Only the message numbers of the duplicates are kept. */
struct maildrop_duplicates {
	struct mailbox_cursor next;
	struct seen_guid {
		uint64_t key; /* 0: free */
		uint32_t times;
	} *seen;
	size_t room; /* a power of two */
	struct duplicate {
		uint32_t number; /* message number */
		uint32_t time;   /* 2: the second occurrence of its GUID */
	} *at;
	size_t n;
	bool complete;
};

void maildrop_open(struct maildrop *d, struct mailbox *mailbox)
{
	*d = (struct maildrop){ .mailbox = mailbox };
	if (!mailbox)
		return;
	d->messages = mailbox_info(mailbox)->messages;
	d->octets = mailbox_info(mailbox)->octets;
}

void maildrop_close(struct maildrop *d)
{
	mailbox_unref(&d->mailbox);
	mem_free(d->marks);
	if (d->duplicates) {
		mem_free(d->duplicates->seen);
		mem_free(d->duplicates->at);
		mem_free(d->duplicates);
	}
	*d = (struct maildrop){ 0 };
}

/* Marks. ----------------------------------------------------------------------------------------------------------- */

bool maildrop_is_marked(const struct maildrop *d, uint32_t number)
{
	return d->marks && d->marks[number / 8] & 1u << number % 8;
}

void maildrop_mark(struct maildrop *d, uint32_t number, uint64_t octets)
{
	assert(number <= d->messages && !maildrop_is_marked(d, number));
	if (!d->marks)
		d->marks = mem_zalloc(d->messages / 8 + 1);
	d->marks[number / 8] |= (uint8_t)(1u << number % 8);
	d->marked++;
	d->marked_octets += octets;
}

void maildrop_unmark_all(struct maildrop *d)
{
	mem_free(d->marks);
	d->marks = NULL;
	d->marked = 0;
	d->marked_octets = 0;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

enum fail maildrop_message(const struct maildrop *d, struct source *s, uint32_t number, struct message *out,
			   struct failure *why)
{
	struct mailbox_cursor c;
	enum fail f;

	if (number == 0 || number > d->messages)
		return fail_with(why, FAIL_NOTFOUND, "no such message: there are %u", d->messages);
	if (maildrop_is_marked(d, number))
		return fail_with(why, FAIL_NOTFOUND, "message %u is deleted", number);
	f = mailbox_seek_seq(d->mailbox, s, number, &c, why);
	return f == FAIL_NONE ? mailbox_next(&c, s, out, NULL, why) : f;
}

enum fail maildrop_walk(const struct maildrop *d, struct source *s, struct mailbox_cursor *out, struct failure *why)
{
	return mailbox_seek_uid_seq(d->mailbox, s, 1, out, why);
}

/* Unique IDs. ------------------------------------------------------------------------------------------------------ */

/* Records the GUID, and returns how often it has occurred so far. */
static uint32_t note_guid(struct maildrop_duplicates *t, const struct guid *guid)
{
	uint64_t key;
	size_t i;

	memcpy(&key, guid->at, sizeof(key));
	key |= key == 0;
	for (i = key & (t->room - 1); t->seen[i].key != 0 && t->seen[i].key != key;)
		i = (i + 1) & (t->room - 1);
	t->seen[i].key = key;
	return ++t->seen[i].times;
}

static void note_duplicate(struct maildrop_duplicates *t, uint32_t number, uint32_t time)
{
	if ((t->n & (t->n - 1)) == 0)
		t->at = mem_grow(t->at, t->n ? 2 * t->n : 1, sizeof(t->at[0]));
	t->at[t->n++] = (struct duplicate){ number, time };
}

static struct maildrop_duplicates *duplicates_create(uint32_t messages)
{
	struct maildrop_duplicates *t = mem_zalloc(sizeof(*t));

	t->room = 16;
	while (t->room < (size_t)messages * 2)
		t->room *= 2;
	t->seen = mem_array(t->room, sizeof(t->seen[0]));
	return t;
}

enum fail maildrop_find_duplicates(struct maildrop *d, struct source *s, struct failure *why)
{
	struct maildrop_duplicates *t = d->duplicates;
	struct message m;
	uint32_t number;
	enum fail f = FAIL_NONE;

	if ((t && t->complete) || d->messages == 0)
		return FAIL_NONE;
	if (!t) {
		struct mailbox_cursor first;

		f = maildrop_walk(d, s, &first, why);
		if (f != FAIL_NONE)
			return f;
		d->duplicates = t = duplicates_create(d->messages);
		t->next = first;
	}
	while ((f = mailbox_next(&t->next, s, &m, &number, why)) == FAIL_NONE) {
		uint32_t time = note_guid(t, &m.guid);

		if (time > 1)
			note_duplicate(t, number, time);
		if (number % LOOK_AT_CLOCK == 0 && source_is_late(s))
			return fail_with(why, FAIL_AGAIN, "more to come");
	}
	if (f != FAIL_NOTFOUND)
		return f;
	t->complete = true;
	mem_free(t->seen);
	t->seen = NULL;
	return FAIL_NONE;
}

void maildrop_put_id(const struct maildrop *d, uint32_t number, const struct message *m, struct buf *out)
{
	const struct maildrop_duplicates *t = d->duplicates;
	size_t from = 0, to = t->n;

	assert(t->complete);
	while (from < to) { /* binary search for the lower bound */
		size_t middle = from + (to - from) / 2;

		if (t->at[middle].number < number)
			from = middle + 1;
		else
			to = middle;
	}
	guid_put(out, &m->guid);
	if (from < t->n && t->at[from].number == number)
		buf_printf(out, "-%u", t->at[from].time);
}
