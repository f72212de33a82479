#include "queue/outbound/sent_copy.h"

#include <pthread.h>

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/newest.h"
#include "mailbox/op.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/table.h"
#include "mailbox/users/sent_policy.h"
#include "mime/date.h"
#include "mime/mime.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/burst_index.h"
#include "queue/outbound/outbox_index.h"
#include "queue/outbound/scheduled_form.h"

#include "lib/base/banned.h"

#define LOOKED_AT  50u  /* the newest messages in Sent */
#define RECENT_MAX 200u /* recent messages in a mailbox; more are a burst, which is searched by an index */
#define SENT_SALT  1u
#define SENT_TABLE VIEW(".sent")
#define LATE_MAX   1000u /* new messages in Sent that one scan compares; more are an import */
#define IDS_KEPT   4096u
#define ID_MAX     (4 * 998u) /* bytes of a decoded Message-ID */

#define CLOCK_SKEW_S 86400 /* between nodes; ours */

struct copy_id {
	struct oid hash;    /* of the Message-ID; none: the message has no such field */
	struct oid subject; /* a hash of Subject and Resent-Date, which tell apart messages that share a Message-ID */
	int64_t date_s;     /* INT64_MIN: it has no Date */
	uint32_t size;
	bool is_delivered; /* it came as inbound mail, such as a Bcc to oneself */
};

struct copy_ids {
	struct burst_index *bursts;
	pthread_mutex_t lock;
	struct {
		struct oid blob;
		struct copy_id id;
	} at[IDS_KEPT]; /* direct-mapped by the blob's id; a newer entry evicts an older one */
};

struct copy_ids *copy_ids_create(void)
{
	struct copy_ids *ids = mem_zalloc(sizeof(*ids));

	ids->bursts = burst_index_create();
	pthread_mutex_init(&ids->lock, NULL);
	return ids;
}

void copy_ids_destroy(struct copy_ids **ids)
{
	burst_index_destroy(&(*ids)->bursts);
	pthread_mutex_destroy(&(*ids)->lock);
	mem_free(*ids);
	*ids = NULL;
}

static size_t place_of(const struct oid *blob)
{
	return ((size_t)blob->at[0] << 8 | blob->at[1]) % IDS_KEPT;
}

static bool find_id(struct copy_ids *ids, const struct oid *blob, struct copy_id *id)
{
	size_t i = place_of(blob);
	bool found;

	pthread_mutex_lock(&ids->lock);
	found = oid_equal(&ids->at[i].blob, blob);
	if (found)
		*id = ids->at[i].id;
	pthread_mutex_unlock(&ids->lock);
	return found;
}

static void keep_id(struct copy_ids *ids, const struct oid *blob, const struct copy_id *id)
{
	size_t i = place_of(blob);

	pthread_mutex_lock(&ids->lock);
	ids->at[i].blob = *blob;
	ids->at[i].id = *id;
	pthread_mutex_unlock(&ids->lock);
}

static struct oid hash_subject(struct view message)
{
	struct buf text;
	struct oid hash;

	buf_init(&text, SIZE_MAX);
	mime_subject(message, ID_MAX / 4, &text);
	mime_field(message, VIEW("Resent-Date:"), ID_MAX / 4, &text);
	hash = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	return hash;
}

static enum fail read_id(struct copy_ids *ids, struct source *s, const struct oid *stored, struct copy_id *id,
			 struct failure *why)
{
	struct buf octets, text;
	enum fail f;

	if (find_id(ids, stored, id))
		return FAIL_NONE;
	buf_init(&octets, OBJECT_LEN_MAX);
	buf_init(&text, ID_MAX);
	f = content_read(s, stored, &octets, why);
	if (f == FAIL_NONE) {
		mime_field(buf_view(&octets), VIEW("Message-ID:"), ID_MAX / 4, &text);
		id->size = (uint32_t)octets.len;
		id->is_delivered = view_starts(buf_view(&octets), VIEW("Return-Path:"));
		id->hash = text.len > 0 ? object_id(OBJECT_BLOB, buf_view(&text)) : (struct oid){ { 0 } };
		buf_clear(&text);
		mime_field(buf_view(&octets), VIEW("Date:"), ID_MAX / 4, &text);
		id->date_s = date_instant(buf_view(&text));
		id->subject = hash_subject(buf_view(&octets));
		keep_id(ids, stored, id);
	}
	buf_finish(&octets);
	buf_finish(&text);
	return f;
}

/* Sets *out to NULL if the user has no Sent mailbox. */
static enum fail find_sent(struct home *h, struct source *s, struct mailbox **out, struct failure *why)
{
	const enum fail f = home_find_use(h, s, SPECIAL_SENT, out, why);

	if (f != FAIL_NONE)
		*out = NULL;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* The search for a copy of a queued message. */
struct copy_search {
	struct copy_ids *ids;
	struct view user;
	struct source *source;
	const struct queue_entry *entry;
	int64_t now_s;
	struct copy_id id;
	uint32_t our_uid;     /* of the node's copy in Sent; 0: none is filed yet */
	enum special_use use; /* of the mailbox that is being searched */
	bool is_for_ours;     /* the node's unmodified copy is wanted, and not the client's */
	bool is_found;
	struct message match; /* if `is_found` */
};

static int64_t arrival_of(const struct message *msg)
{
	return msg->saved ? msg->saved : msg->date;
}

static bool is_recent(const struct message *msg, const struct queue_entry *e)
{
	return arrival_of(msg) >= e->created - COPY_WAIT_S;
}

/* UIDs ascend with the time of arrival, so bisection finds the first message since then without loading the mailbox.
 * A time in the future comes from a clock that has been corrected since. */
static uint32_t first_uid_since(const struct copy_search *q, struct mailbox *m, int64_t since_s)
{
	uint32_t low = 1, high = mailbox_info(m)->uidnext;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;
		struct mailbox_cursor c;
		struct message msg;

		mailbox_seek_uid(m, middle, &c);
		if (mailbox_next(&c, q->source, &msg, NULL, NULL) != FAIL_NONE ||
		    (arrival_of(&msg) >= since_s && arrival_of(&msg) <= q->now_s + CLOCK_SKEW_S))
			high = middle;
		else
			low = msg.uid + 1;
	}
	return low;
}

/* Clients also move the draft or the Outbox entry to Trash, and some drafts have no \Draft flag. */
static bool may_be_discarded_draft(const struct message *msg, const struct queue_entry *e)
{
	return msg->date < e->created || oid_equal(&msg->blob, &e->blob) || oid_equal(&msg->blob, &e->draft);
}

static bool is_copy(const struct copy_search *q, const struct message *msg)
{
	const bool is_in_sent = q->use == SPECIAL_SENT;
	const struct queue_entry *e = q->entry;
	struct copy_id id;

	if (is_in_sent ? msg->uid == q->our_uid : (msg->flags & FLAG_DRAFT) != 0)
		return false;
	if ((msg->flags & FLAG_DELETED) && (q->our_uid > 0 || !is_in_sent))
		return false;
	if (q->use == SPECIAL_TRASH && may_be_discarded_draft(msg, e))
		return false;
	if (!is_in_sent && oid_equal(&msg->blob, &e->copy))
		return false; /* the user has copied the node's, and wants both */
	if (oid_equal(&msg->blob, &e->blob) || oid_equal(&msg->blob, &e->draft))
		return true;
	return is_recent(msg, e) && !oid_is_none(&q->id.hash) &&
	       read_id(q->ids, q->source, message_stored(msg), &id, NULL) == FAIL_NONE &&
	       oid_equal(&id.hash, &q->id.hash) && (is_in_sent || !id.is_delivered);
}

static bool is_ours(const struct message *msg, const struct queue_entry *e)
{
	return oid_equal(&msg->blob, &e->copy) && msg->flags == FLAG_SEEN && !msg->keywords.len;
}

static bool try_message(void *search, const struct message *msg)
{
	struct copy_search *q = search;

	q->is_found = q->is_for_ours ? is_ours(msg, q->entry) : is_copy(q, msg);
	q->match = *msg;
	return q->is_found;
}

/* FAIL_NOTFOUND: the end of the mailbox was reached. */
static enum fail search_from(struct copy_search *q, struct mailbox_cursor *c, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct message msg;

	for (unsigned i = 0; i < RECENT_MAX && f == FAIL_NONE && !q->is_found; i++)
		if ((f = mailbox_next(c, q->source, &msg, NULL, why)) == FAIL_NONE)
			(void)try_message(q, &msg);
	return f;
}

/* Old mail that is being imported or moved is not read. */
static bool read_id_in_burst(void *search, const struct message *msg, struct oid *hash)
{
	const struct copy_search *q = search;
	struct copy_id id = { 0 };

	if (msg->date >= arrival_of(msg) - CLOCK_SKEW_S &&
	    read_id(q->ids, q->source, message_stored(msg), &id, NULL) != FAIL_NONE)
		return false;
	*hash = id.hash;
	return true;
}

/* A damaged mailbox counts as having no copy. */
static void search_recent(struct copy_search *q, struct mailbox *m)
{
	const struct queue_entry *e = q->entry;
	struct burst_query burst = { .user = q->user,
				     .mailbox = m,
				     .source = q->source,
				     .first_uid = first_uid_since(q, m, e->created - COPY_WAIT_S),
				     .wanted = { q->is_for_ours ? e->copy : e->blob, q->id.hash },
				     .read_id = q->is_for_ours ? NULL : read_id_in_burst,
				     .matches = try_message,
				     .ctx = q };
	struct mailbox_cursor c;

	q->use = mailbox_info(m)->special_use;
	mailbox_seek_uid(m, burst.first_uid, &c);
	if (search_from(q, &c, NULL) != FAIL_NONE || q->is_found)
		return;
	burst.end_uid = first_uid_since(q, m, e->created + 2 * (int64_t)COPY_LATE_S);
	q->is_found = burst_index_find(q->ids->bursts, &burst);
}

/* The copy of a scheduled message is among the newest, and not among those that followed its submission. */
static enum fail search_sent(struct copy_search *q, struct mailbox *sent, struct failure *why)
{
	struct mailbox_cursor c;
	enum fail f = mailbox_seek_newest(sent, q->source, LOOKED_AT, &c, why);

	q->use = SPECIAL_SENT;
	if (f == FAIL_NONE)
		f = search_from(q, &c, why);
	if (f != FAIL_NOTFOUND)
		return f;
	search_recent(q, sent);
	return FAIL_NONE;
}

/* A match in the others is probably the draft, and will not last. */
static bool keeps_copies(const struct mailbox_info *info)
{
	return info->special_use != SPECIAL_DRAFTS && !view_equal(info->name, OUTBOX);
}

static enum fail search_account(struct copy_search *q, struct home *h, struct mailbox *sent, struct failure *why)
{
	const enum fail f = search_sent(q, sent, why);

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL) && f == FAIL_NONE && !q->is_found; i++) {
		struct mailbox *m;

		if (home_mailbox(h, q->source, i, &m, NULL) == FAIL_NONE && m != sent && keeps_copies(mailbox_info(m)))
			search_recent(q, m);
	}
	return f;
}

static struct guid seed_of(const struct oid *message, uint8_t salt)
{
	struct guid seed;

	memcpy(seed.at, message->at, GUID_LEN);
	seed.at[0] ^= salt;
	return seed;
}

/* Returns the INTERNALDATE of the node's copy in Sent. */
static int64_t received_at(struct node_host *host, const struct queue_entry *e)
{
	return e->release ? scheduled_form_date(e, clock_unix_s(host->clock)) : e->created;
}

/* Takes the reference to `message`. */
static enum fail append(struct node_host *host, struct view user, struct view mailbox, struct blob *message,
			int64_t date_s, uint8_t salt, struct failure *why)
{
	struct op *op = op_create(OP_APPEND);
	unsigned came;

	op->name = arena_copy(&op->arena, mailbox);
	op->seed = seed_of(&message->id, salt);
	op_add_message(op, message, date_s, FLAG_SEEN, NULL, 0);
	return host->change_home(host, user, op, &came, why);
}

enum fail sent_copy_append(const struct sender_node *node, struct view user, struct view mailbox,
			   const struct queue_entry *e, uint8_t salt, struct failure *why)
{
	/* Webmail pairs it with the copy in Sent by this time.  A client has stored its own at submission. */
	const int64_t date_s = oid_is_none(&e->copy) ? e->created : received_at(node->host, e);
	struct blob *message = NULL;
	struct buf octets;
	enum fail f;

	buf_init(&octets, OBJECT_LEN_MAX);
	f = account_io_read_message(node->host, &e->stored, &octets, why);
	if (f == FAIL_NONE)
		message = blob_create(buf_view(&octets));
	buf_finish(&octets);
	return message ? append(node->host, user, mailbox, message, date_s, salt, why) : f;
}

/* The table has one record, and only its existence matters. */
static enum fail note_has_copies(const struct sender_node *node, struct view user, struct failure *why)
{
	const enum fail f =
		account_io_change(node, user, SENT_TABLE, VIEW("copies"), VIEW("!filed\n+filed yes\n"), VIEW_NONE, why);

	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

bool sent_copy_was_filed(const struct home *h)
{
	struct oid tree;

	return home_table_id(h, SENT_TABLE, &tree);
}

/* *copy is the blob of the copy. */
static enum fail append_to_sent(struct node_host *host, struct view user, struct view sent, const struct queue_entry *e,
				struct oid *copy, struct failure *why)
{
	const int64_t date_s = scheduled_form_date(e, clock_unix_s(host->clock));
	struct blob *message = NULL;
	struct buf octets;
	enum fail f;

	buf_init(&octets, OBJECT_LEN_MAX);
	f = account_io_read_message(host, &e->stored, &octets, why);
	if (f == FAIL_NONE && date_s) {
		scheduled_form_set_date(&octets, date_s);
		scheduled_form_restore_bcc(&octets, e);
	}
	if (f == FAIL_NONE) {
		message = blob_create(buf_view(&octets));
		*copy = message->id;
	}
	buf_finish(&octets);
	return message ? append(host, user, sent, message, received_at(host, e), SENT_SALT, why) : f;
}

enum fail sent_copy_remove(const struct sender_node *node, struct view user, struct view mailbox, uint32_t uid,
			   uint64_t modseq, struct failure *why)
{
	static const enum op_kind kinds[] = { OP_FLAGS, OP_EXPUNGE };
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < 2 && f == FAIL_NONE; i++) {
		struct op *op = op_create(kinds[i]);
		unsigned came;

		op->name = arena_copy(&op->arena, mailbox);
		op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
		op->uids[0] = (struct uid_range){ uid, uid };
		op->n_uids = 1;
		op->flag_mode = FLAGS_ADD;
		op->flags = FLAG_DELETED;
		op->if_unchanged = modseq > 0 && kinds[i] == OP_FLAGS;
		op->unchanged_since = modseq;
		f = node->host->change_home(node->host, user, op, &came, why);
	}
	return f;
}

/* `filed`: the blob of the copy that this node has filed, or NULL. */
static enum fail note_filed(const struct sender_node *node, struct view user, const struct record *r,
			    const struct queue_entry *e, const struct oid *filed, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '+', "filed", filed ? view_str(oid_hex(filed).s) : VIEW("yes"));
	if (queue_entry_is_complete(e) && e->until)
		queue_put_remove_blob(r, &edits);
	f = account_io_change_entry(node, user, e->id, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

/* The Message-ID of a sealed copy can be compared while its owner has a session on this node, as a client that has just
 * stored one does.  Otherwise both copies stay. */
static void lend_keys(const struct sender_node *node, struct view user, struct source *s)
{
	s->keys = node->host->find_keys ? node->host->find_keys(node->host, user) : NULL;
}

/* A JMAP client shows Sent, and may keep no copy of its own when it schedules a message. */
static enum sent_policy policy_for(const struct directory *d, struct view user, const struct queue_entry *e)
{
	const enum sent_policy policy = sent_policy_of(d, user);

	return e->jmap.len > 0 && (policy == SENT_POLICY_DEFAULT || e->release) ? SENT_POLICY_ON : policy;
}

static bool is_wanted(struct node_host *host, struct view user, struct home *h, const struct copy_search *q)
{
	struct directory *d = host->directory(host);
	const enum sent_policy policy = policy_for(d, user, q->entry);
	const char *objection = NULL;
	struct log_line line;

	if (policy == SENT_POLICY_DEFAULT)
		objection = sent_policy_objection(d, user, h, q->source, q->id.size, q->now_s);
	directory_unref(&d);
	if (!objection)
		return policy != SENT_POLICY_OFF;
	log_begin(&line, LOG_INFO, "sent-copy-omitted");
	log_view(&line, "user", user);
	log_view(&line, "id", q->entry->id);
	log_text(&line, "reason", objection);
	log_end(&line);
	return false;
}

enum fail sent_copy_file(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
			 struct source *s, const struct record *r, const struct queue_entry *e, struct failure *why)
{
	struct copy_search q = { ids, user, s, e, clock_unix_s(node->host->clock) };
	struct mailbox *sent = NULL;
	enum fail f = queue_is_canceled(e) ? FAIL_NONE : find_sent(h, s, &sent, why);
	struct oid copy;
	bool files;

	lend_keys(node, user, s);
	if (f == FAIL_NONE && sent)
		f = read_id(ids, s, &e->stored, &q.id, why);
	if (f == FAIL_NONE && sent)
		f = search_account(&q, h, sent, why);
	seal_keys_unref(&s->keys);
	files = f == FAIL_NONE && sent && !q.is_found && is_wanted(node->host, user, h, &q);
	if (files && !sent_copy_was_filed(h))
		f = note_has_copies(node, user, why);
	if (files && f == FAIL_NONE)
		f = append_to_sent(node->host, user, mailbox_info(sent)->name, e, &copy, why);
	return f == FAIL_NONE ? note_filed(node, user, r, e, files ? &copy : NULL, why) : f;
}

/* Resubmissions. --------------------------------------------------------------------------------------------------- */

/* The caller releases *h, which `sent` belongs to, whatever the result. */
static enum fail load_sent(struct node_host *host, struct view user, struct home **h, struct mailbox **sent,
			   struct failure *why)
{
	struct source s;
	enum fail f = account_io_load(host, user, &s, h, why);

	if (f == FAIL_NONE)
		f = find_sent(*h, &s, sent, why);
	return f == FAIL_NONE && !*sent ? fail_with(why, FAIL_NOTFOUND, "the user has no Sent mailbox") : f;
}

enum fail sent_copy_locate(struct node_host *host, struct view user, const struct queue_entry *e, struct guid *mailbox,
			   struct guid *guid, struct failure *why)
{
	const struct guid seed = seed_of(&e->copy, SENT_SALT);
	struct mailbox *sent = NULL;
	struct home *h = NULL;
	enum fail f;

	if (oid_is_none(&e->copy))
		return fail_with(why, FAIL_NOTFOUND, "no node has filed a copy");
	f = load_sent(host, user, &h, &sent, why);
	if (f == FAIL_NONE) {
		*mailbox = mailbox_info(sent)->id;
		*guid = guid_derive(&seed, 0);
	}
	home_unref(&h);
	return f;
}

/* The entry may have been removed meanwhile. */
static enum fail note_refiled(struct node_host *host, struct view user, const struct queue_entry *e,
			      const struct oid *copy, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '?', "filed", view_str(oid_hex(&e->copy).s));
	table_put_edit(&edits, '+', "filed", view_str(oid_hex(copy).s));
	f = account_io_change_entry(&(struct sender_node){ .host = host }, user, e->id, buf_view(&edits), why);
	buf_finish(&edits);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

enum fail sent_copy_refile(struct node_host *host, struct view user, const struct queue_entry *e, struct blob *retry,
			   unsigned flags, struct failure *why)
{
	struct mailbox *sent = NULL;
	struct home *h = NULL;
	struct op *op = NULL;
	unsigned came;
	enum fail f = load_sent(host, user, &h, &sent, why);

	if (f == FAIL_NONE) {
		op = op_create(OP_APPEND);
		op->name = arena_copy(&op->arena, mailbox_info(sent)->name);
		op->seed = seed_of(&retry->id, SENT_SALT);
		op_add_message(op, blob_ref(retry), e->created, flags, NULL, 0);
	}
	home_unref(&h);
	if (f == FAIL_NONE)
		f = host->change_home(host, user, op, &came, why);
	return f == FAIL_NONE ? note_refiled(host, user, e, &retry->id, why) : f;
}

/* Duplicates. ------------------------------------------------------------------------------------------------------ */

bool sent_copy_check_is_due(const struct queue_entry *e, int64_t now_s, int64_t *due_s)
{
	int64_t at = queue_since(e) + COPY_LATE_S;

	if (oid_is_none(&e->copy))
		return false;
	if (now_s < at && at < *due_s)
		*due_s = at;
	return now_s >= at && now_s < at + COPY_LATE_S;
}

/* Finds the node's unmodified copy in Sent.  ours->uid stays 0 if there is none. */
static enum fail find_ours(struct copy_search q, struct mailbox *sent, struct message *ours, struct failure *why)
{
	enum fail f;

	q.is_for_ours = true;
	f = search_sent(&q, sent, why);
	if (q.is_found)
		*ours = q.match;
	return f;
}

enum fail sent_copy_deduplicate(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
				struct source *s, const struct queue_entry *e, struct failure *why)
{
	struct message ours = { 0 };
	struct mailbox *sent;
	struct copy_search q = { ids, user, s, e, clock_unix_s(node->host->clock) };
	enum fail f = find_sent(h, s, &sent, why);

	if (f == FAIL_NONE && sent)
		f = find_ours(q, sent, &ours, why);
	lend_keys(node, user, s);
	q.our_uid = ours.uid;
	if (f == FAIL_NONE && ours.uid > 0 && read_id(ids, s, message_stored(&ours), &q.id, NULL) == FAIL_NONE)
		f = search_account(&q, h, sent, why);
	seal_keys_unref(&s->keys);
	return f == FAIL_NONE && q.is_found
		       ? sent_copy_remove(node, user, mailbox_info(sent)->name, ours.uid, ours.modseq, why)
		       : f;
}

/* Late copies. ----------------------------------------------------------------------------------------------------- */

/* A message that a client has added to Sent. */
struct late_copy {
	struct copy_id id;
	uint32_t uid; /* 0: it has replaced a copy */
};

struct late_copies {
	const struct sender_node *node;
	struct copy_search search;
	struct mailbox *sent;
	struct late_copy *at;
	size_t n, room;
	int64_t oldest_s; /* of their dates */
};

/* Its guid shows that long after its queue entry is gone. */
static bool is_filed_by_node(const struct message *msg)
{
	const struct guid seed = seed_of(&msg->blob, SENT_SALT), guid = guid_derive(&seed, 0);

	return guid_equal(&msg->guid, &guid);
}

static void list_late_copy(struct late_copies *l, const struct message *msg)
{
	struct copy_id id;

	if (msg->uid == 0 || (msg->flags & (FLAG_DELETED | FLAG_DRAFT)) || is_filed_by_node(msg) ||
	    read_id(l->search.ids, l->search.source, message_stored(msg), &id, NULL) != FAIL_NONE)
		return;
	if (oid_is_none(&id.hash) || id.is_delivered)
		return;
	ARRAY_RESERVE(l->at, l->n, l->room, 4);
	l->at[l->n++] = (struct late_copy){ id, msg->uid };
	if (id.date_s < l->oldest_s)
		l->oldest_s = id.date_s > 0 ? id.date_s : 0;
}

/* `first_uid` 0: Sent has not been checked since the node's start, so the last day's messages count. */
static void list_late_copies(struct late_copies *l, uint32_t first_uid)
{
	struct mailbox_cursor c;
	struct message msg;

	if (mailbox_seek_newest(l->sent, l->search.source, first_uid ? LATE_MAX : LOOKED_AT, &c, NULL) != FAIL_NONE)
		return;
	while (mailbox_next(&c, l->search.source, &msg, NULL, NULL) == FAIL_NONE)
		if (first_uid ? msg.uid >= first_uid : arrival_of(&msg) >= l->search.now_s - CLOCK_SKEW_S)
			list_late_copy(l, &msg);
}

/* Gives the client's copy the flags and keywords of the node's. */
static enum fail pass_on_flags(const struct late_copies *l, const struct message *ours, uint32_t uid,
			       struct failure *why)
{
	struct op *op = op_create(OP_FLAGS);
	struct view rest = ours->keywords;
	struct keyword keyword;
	unsigned came;

	op->name = arena_copy(&op->arena, mailbox_info(l->sent)->name);
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ uid, uid };
	op->flag_mode = FLAGS_ADD;
	op->flags = ours->flags;
	op->keywords = arena_alloc(&op->arena, KEYWORDS_MESSAGE_MAX * sizeof(op->keywords[0]));
	while (op->n_keywords < KEYWORDS_MESSAGE_MAX && keyword_next(&rest, &keyword))
		op->keywords[op->n_keywords++] = arena_copy(&op->arena, view_of(keyword.at, keyword.len));
	return l->node->host->change_home(l->node->host, l->search.user, op, &came, why);
}

static enum fail replace_if_copied(struct late_copies *l, const struct message *ours, struct failure *why)
{
	struct copy_id id;

	if (read_id(l->search.ids, l->search.source, message_stored(ours), &id, NULL) != FAIL_NONE)
		return FAIL_NONE;
	for (struct late_copy *c = l->at; c < l->at + l->n; c++) {
		const uint32_t uid = c->uid;

		if (uid == 0 || !oid_equal(&c->id.hash, &id.hash) || !oid_equal(&c->id.subject, &id.subject))
			continue;
		c->uid = 0;
		if (pass_on_flags(l, ours, uid, why) != FAIL_NONE)
			return why->class;
		return sent_copy_remove(l->node, l->search.user, mailbox_info(l->sent)->name, ours->uid, ours->modseq,
					why);
	}
	return FAIL_NONE;
}

/* The node cannot have filed a message long before its Date.  Of the copies since then, the first are compared. */
static enum fail replace_copies(struct late_copies *l, struct failure *why)
{
	const int64_t since_s = (l->oldest_s < l->search.now_s ? l->oldest_s : l->search.now_s) - CLOCK_SKEW_S;
	struct mailbox_cursor c;
	struct message msg;
	enum fail f = FAIL_NONE;
	unsigned n = 0;

	mailbox_seek_uid(l->sent, first_uid_since(&l->search, l->sent, since_s), &c);
	while (f == FAIL_NONE && n < IDS_KEPT && mailbox_next(&c, l->search.source, &msg, NULL, NULL) == FAIL_NONE) {
		if (msg.uid == 0 || (msg.flags & FLAG_DELETED) || !is_filed_by_node(&msg))
			continue;
		f = replace_if_copied(l, &msg, why);
		n++;
	}
	return f;
}

enum fail sent_copy_replace_late(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
				 struct source *s, struct sent_copy_mark *mark, struct failure *why)
{
	struct late_copies l = { .node = node,
				 .search = { ids, user, s, NULL, clock_unix_s(node->host->clock) },
				 .oldest_s = INT64_MAX };
	const struct mailbox_info *info;
	enum fail f = FAIL_NONE;

	if (!sent_copy_was_filed(h) || find_sent(h, s, &l.sent, why) != FAIL_NONE || !l.sent)
		return FAIL_NONE; /* a damaged mailbox must not stop the queue */
	info = mailbox_info(l.sent);
	if (mark->uidvalidity != info->uidvalidity)
		mark->uidnext = 0;
	if (mark->uidnext == info->uidnext)
		return FAIL_NONE;
	lend_keys(node, user, s);
	list_late_copies(&l, mark->uidnext);
	if (l.n > 0)
		f = replace_copies(&l, why);
	seal_keys_unref(&s->keys);
	mem_free(l.at);
	if (f == FAIL_NONE)
		*mark = (struct sent_copy_mark){ info->uidvalidity, info->uidnext };
	return f;
}
