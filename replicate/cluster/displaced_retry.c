/* replicate/cluster/displaced_retry.c - replaces unreadable messages by their retries (displaced_retry.h).
 *
 * The retry is added beside each entry of the unreadable message, and only then is that message removed.  The new guid
 * follows from the old one and the content, so nodes that do this at once, or again after a crash, add it once. */
#include "replicate/cluster/displaced_retry.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/attachments.h"
#include "mailbox/every_message.h"
#include "mailbox/pending.h"
#include "mailbox/presence.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/table.h"
#include "mailbox/thin/orphans.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

struct absent_message {
	struct guid guid; /* first, for sorting */
	struct oid blob;
	struct op_arrival retry; /* its content and stored form; `size` is 0 if none was found */
};

struct retry_search {
	struct node_host *host;
	struct view user;
	struct home *home;
	struct source source;
	struct oid retained; /* pinned */
	struct absent_message *at;
	size_t n, capacity;
	displaced_record_repair *repair;
	size_t n_restored;
};

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

static enum fail note_absent(void *search, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct retry_search *s = search;

	(void)mailbox;
	(void)why;
	if (seal_form_is_stored(&s->source, m))
		return FAIL_NONE;
	ARRAY_RESERVE(s->at, s->n, s->capacity, 16);
	s->at[s->n++] = (struct absent_message){ .guid = m->guid, .blob = m->blob };
	return FAIL_NONE;
}

static int by_guid(const void *a, const void *b)
{
	return memcmp(a, b, GUID_LEN);
}

static enum fail offer_retry(void *search, const struct message *m, struct failure *why)
{
	const struct retry_search *s = search;
	const struct presence_probe probe = { .store = s->source.store };
	struct absent_message *a = bsearch(&m->guid, s->at, s->n, sizeof(*a), by_guid);
	enum presence presence;
	enum fail f;

	if (!a || a->retry.size > 0 || oid_equal(&a->blob, &m->blob))
		return FAIL_NONE;
	f = presence_verify(&probe, m, &presence, why);
	if (f == FAIL_NONE && presence == PRESENCE_HERE)
		a->retry = (struct op_arrival){ .blob = m->blob, .size = m->size, .parts = m->parts, .key = m->key };
	return f;
}

/* Reduces the list to the messages that have a retry. */
static enum fail find_retries(struct retry_search *s, struct failure *why)
{
	const struct every_message retained = { s->source.store, s->host->rng, offer_retry, s };
	size_t n = 0;
	enum fail f = seal_each_message(s->home, NULL, &s->source, note_absent, s, why);

	if (f != FAIL_NONE || s->n == 0)
		return f;
	qsort(s->at, s->n, sizeof(s->at[0]), by_guid);
	f = every_message_walk_roots(&retained, &s->retained, why);
	for (size_t i = 0; i < s->n; i++)
		if (s->at[i].retry.size > 0)
			s->at[n++] = s->at[i];
	s->n = n;
	return f;
}

static struct guid guid_of_retry(const struct guid *first, const struct oid *content)
{
	uint8_t text[GUID_LEN + OID_LEN];

	memcpy(text, first->at, GUID_LEN);
	memcpy(text + GUID_LEN, content->at, OID_LEN);
	return guid_of_text(view_of(text, sizeof(text)));
}

/* The retry gets the date and the flags of the entry `m`. */
static struct op *create_import(const struct retry_search *s, const struct guid *mailbox, const struct message *m,
				struct op_arrival retry)
{
	struct keyword names[KEYWORDS_MESSAGE_MAX];
	struct view keywords[KEYWORDS_MESSAGE_MAX], rest = m->keywords;
	struct op *op = op_create(OP_IMPORT);

	for (unsigned i = 0; i < KEYWORDS_MESSAGE_MAX && keyword_next(&rest, &names[i]); i++)
		keywords[retry.n_keywords++] = view_of(names[i].at, names[i].len);
	retry.keywords = keywords;
	retry.date = m->date;
	retry.flags = m->flags;
	op->mailbox = *mailbox;
	op->note = VIEW("in place of an unreadable copy");
	op->lists = arena_alloc(&op->arena, sizeof(op->lists[0]));
	op->lists[op->n_lists++] = s->retained;
	op_add_arrival(op, &retry);
	return op;
}

static enum fail add_retry(void *search, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct retry_search *s = search;
	struct absent_message *a = s->at;
	struct message added;
	struct mailbox *box;
	bool is_added = false;
	unsigned unused;
	enum fail f;

	while (a < s->at + s->n && !oid_equal(&a->blob, &m->blob))
		a++;
	if (a == s->at + s->n || m->deleted.clock > 0)
		return FAIL_NONE;
	a->retry.guid = guid_of_retry(&m->guid, &a->retry.blob);
	f = home_find_id(s->home, &s->source, mailbox, &box, why);
	if (f == FAIL_NOTFOUND) /* the mailbox is deleted */
		return FAIL_NONE;
	if (f == FAIL_NONE)
		f = mailbox_find_recent(box, &s->source, &a->retry.guid, &added, &is_added, why);
	if (f != FAIL_NONE || is_added)
		return f;
	return s->host->change_home(s->host, s->user, create_import(s, mailbox, m, a->retry), &unused, why);
}

/* Removes the messages whose retry was added.  One that is only deleted mail stays, as its retry stays retained. */
static enum fail remove_replaced(struct retry_search *s, struct failure *why)
{
	struct orphans replaced = { .at = mem_array(s->n, sizeof(replaced.at[0])) };
	enum fail f = FAIL_NONE;
	unsigned unused;

	for (size_t i = 0; i < s->n && replaced.n < ORPHANS_MAX; i++)
		if (!guid_is_none(&s->at[i].retry.guid))
			replaced.at[replaced.n++] = (struct orphan){ .blob = s->at[i].blob };
	if (replaced.n > 0)
		f = s->host->change_home(s->host, s->user, orphans_removal(&replaced), &unused, why);
	if (f == FAIL_NONE)
		s->n_restored += replaced.n;
	mem_free(replaced.at);
	return f;
}

static enum fail restore_messages(struct retry_search *s, struct failure *why)
{
	enum fail f = find_retries(s, why);

	if (f == FAIL_NONE && s->n > 0)
		f = seal_each_message(s->home, NULL, &s->source, add_retry, s, why);
	if (f == FAIL_NONE && s->n > 0)
		f = remove_replaced(s, why);
	mem_free(s->at);
	return f;
}

/* Records. --------------------------------------------------------------------------------------------------------- */

/* True if the record now has another attachment than `retained`, and that has not arrived. */
static bool is_displaced(struct retry_search *s, const struct record_attachment *retained)
{
	struct table_attachment winner;
	struct record *r = NULL;
	struct message m;

	if (home_read_record(s->home, &s->source, retained->table, retained->name, &r, NULL) != FAIL_NONE)
		return false;
	winner = table_attachment_read(record_value(r, "blob"));
	record_unref(&r);
	if (oid_is_none(&winner.id) || oid_equal(&winner.stored, &retained->message.blob))
		return false;
	m = (struct message){ .blob = winner.id };
	if (!oid_equal(&winner.stored, &winner.id))
		m.parts = winner.stored;
	return !seal_form_is_stored(&s->source, &m);
}

static enum fail offer_attachment(void *search, const struct record_attachment *a, struct failure *why)
{
	struct retry_search *s = search;
	const struct presence_probe probe = { .store = s->source.store };
	struct record *retry = NULL;
	enum presence presence;
	struct buf text;
	enum fail f;

	if (!is_displaced(s, a))
		return FAIL_NONE;
	f = presence_verify(&probe, &a->message, &presence, why);
	if (f != FAIL_NONE || presence != PRESENCE_HERE)
		return f;
	buf_init(&text, RECORD_LEN_MAX);
	f = objstore_read(probe.store, &a->record, NULL, &text, why);
	if (f == FAIL_NONE)
		retry = record_read(a->name, buf_view(&text));
	buf_finish(&text);
	if (!retry)
		return f;
	f = s->repair(s->host, s->user, a->table, retry, why);
	record_unref(&retry);
	s->n_restored += f == FAIL_NONE;
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

static enum fail restore_attachments(struct retry_search *s, struct failure *why)
{
	const struct attachment_walk walk = { &s->source, s->home, offer_attachment, s };
	struct tree_entry root;
	struct buf list;
	bool bad = false;
	enum fail f;

	buf_init(&list, OBJECT_LEN_MAX);
	f = objstore_read(s->source.store, &s->retained, NULL, &list, why);
	for (struct view rest = buf_view(&list); f == FAIL_NONE && tree_next(&rest, &root, &bad);)
		f = attachment_walk_run(&walk, &root.id, why);
	buf_finish(&list);
	return f;
}

/* ------------------------------------------------------------------------------------------------------------------ */

enum fail displaced_retry_restore(struct node_host *host, struct view user, struct home *h,
				  displaced_record_repair *repair, size_t *n, struct failure *why)
{
	struct retry_search s = { host, user, h, .retained = partial_retained(host->store, user), .repair = repair };
	enum fail f;

	*n = 0;
	if (oid_is_none(&s.retained))
		return FAIL_NONE;
	objstore_pin(host->store, &s.retained, PIN_IMPORT);
	source_blocking(&s.source, host->store);
	f = restore_messages(&s, why);
	if (f == FAIL_NONE)
		f = restore_attachments(&s, why);
	objstore_unpin(host->store, &s.retained, PIN_IMPORT);
	*n = s.n_restored;
	return f;
}
