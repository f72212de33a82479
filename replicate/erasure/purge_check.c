/* replicate/erasure/purge_check.c - carries out purges on this node (purge_check.h).
 *
 * For each purge recorded in an account:
 * 1. Remove the messages from the account again: a node unaware of the purge may have brought one back.
 *    Mail that such a node accepted for a removed user is first returned to its sender.
 *    Add to the record what they are stored in here (purge_pieces.h).
 * 2. Erase them from the store, with the data derived from them and any copy that was queued or spooled.  Pieces that
 *    other mail shares stay.
 * 3. Record in the account that this node is done.
 * A holder does the same for the servers that do not hold the user (erasure_query.h).
 * When all nodes that may have the mail are done, the store is checked once more for copies that arrived meanwhile, and
 * again after each state of a slow peer that lacks a part of the purge record, or brings a listed object back.  A day
 * later the purge record is deleted.  That of a retired account is only marked as ended, because a rolled-back node can
 * bring mail at any time; such mail is returned, and gets a new purge.
 *
 * A completed purge is listed for later merges, and raises the account's purge level.  A node whose files are older, or
 * that has merged an older state, no longer knows which pieces to erase.  So it erases all of the account's history and
 * garbage. */
#include "replicate/erasure/purge_check.h"

#include "lib/base/clock_trust.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/purges.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/user_names.h"
#include "msgtrace/erase.h"
#include "replicate/erasure/erased_level.h"
#include "replicate/erasure/erasure_query.h"
#include "replicate/erasure/purge_pieces.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

#define BOUNDARY_MAX 96u /* bytes of a piece that holds only a MIME boundary, which unrelated messages share */
#define ENDED_KEY    "ended"

/* One purge. ------------------------------------------------------------------------------------------------------- */

struct purge_check {
	const struct purging_node *node;
	struct purged_user *user;
	struct view name; /* of the user */
	char ref[REF_NAME_MAX + 1];
	const struct record *record;
	struct purge purge;
	struct oid commit; /* of the state that has the record */
	struct home *home; /* that state */
	struct source *source;
	bool has_user;            /* is_there_again, asked once: no mail may be taken out that was not returned first */
	struct purge_level level; /* of the account */
	struct arena *arena;
};

static const struct node_id *own_id(const struct purge_check *c)
{
	return identity_id(c->node->host->identity);
}

static enum fail change_home(const struct purge_check *c, struct op *op, struct failure *why)
{
	struct node_host *host = c->node->host;
	unsigned came;

	op->name = arena_copy(&op->arena, c->purge.name);
	return host->change_home(host, c->name, op, &came, why);
}

/* True if the account has a user, whose mail must not be purged: a key that was not retired has been reopened, or
 * the removal has not arrived yet. */
static bool is_there_again(const struct purge_check *c)
{
	struct directory *d = c->node->host->directory(c->node->host);
	struct directory_user user;
	bool there = c->purge.n_blobs == 0 && directory_user(d, c->name, &user);

	directory_unref(&d);
	return there;
}

/* Adds the pieces that the op has found to c->purge. */
static void add_pieces(struct purge_check *c, const struct op *op)
{
	struct purge *p = &c->purge;
	struct oid *all = arena_alloc(c->arena, (p->n_pieces + op->n_pieces) * sizeof(all[0]));
	unsigned n = p->n_pieces;

	memcpy(all, p->pieces, n * sizeof(all[0]));
	for (unsigned i = 0; i < op->n_pieces; i++)
		if (!purge_lists_piece(c->record, &op->pieces[i]))
			all[n++] = op->pieces[i];
	p->pieces = all;
	p->n_pieces = n;
	p->unlisted |= op->unlisted;
}

/* Step 1. */
static enum fail take_out_again(struct purge_check *c, struct failure *why)
{
	struct purged_user *u = c->user;
	bool is_listed = true;
	struct op *op;
	enum fail f;

	if (c->has_user)
		return FAIL_NONE;
	op = op_create(OP_PURGE);
	op->if_unchanged = c->purge.n_blobs == 0; /* a merge may have brought more mail that is to be returned */
	op->unchanged_since = home_modseq(c->home);
	op->n_blobs = c->purge.n_blobs;
	op->blobs = arena_alloc(&op->arena, op->n_blobs * sizeof(op->blobs[0]));
	if (op->n_blobs > 0)
		memcpy(op->blobs, c->purge.blobs, op->n_blobs * sizeof(op->blobs[0]));
	if (!oid_equal(&u->searched, &c->commit) || !oid_equal(&u->searched_for, &c->record->blob))
		is_listed = purge_pieces_find(c->node->host, c->ref, op);
	add_pieces(c, op);
	f = change_home(c, op, why);
	if (f == FAIL_NONE && !is_listed)
		return fail_with(why, FAIL_LATER, "the bucket or a helper process is unavailable");
	if (f == FAIL_NONE) {
		u->searched = c->commit;
		u->searched_for = c->record->blob;
	}
	return f;
}

/* What an erasure left, because other mail has it too. */
struct kept {
	size_t messages, pieces;
};

static void count_kept_pieces(const struct purge_check *c, struct kept *kept)
{
	struct buf bytes;

	buf_init(&bytes, OBJECT_LEN_MAX);
	for (unsigned i = 0; i < c->purge.n_pieces; i++) {
		enum object_type type;

		buf_clear(&bytes);
		if (objstore_read(c->node->host->store, &c->purge.pieces[i], &type, &bytes, NULL) != FAIL_NONE)
			continue;
		kept->messages += type == OBJECT_TREE;
		kept->pieces += type == OBJECT_BLOB && bytes.len > BOUNDARY_MAX;
	}
	buf_finish(&bytes);
}

static void log_kept(const struct purge_check *c)
{
	struct kept kept = { 0 };
	struct log_line l;

	for (unsigned i = 0; i < c->purge.n_blobs; i++)
		kept.messages += objstore_has(c->node->host->store, &c->purge.blobs[i]);
	count_kept_pieces(c, &kept);
	if (kept.messages == 0 && kept.pieces == 0)
		return;
	log_begin(&l, kept.messages > 0 ? LOG_WARN : LOG_INFO, "purged-in-part");
	log_text(&l, "user", c->user->name);
	log_number(&l, "messages", kept.messages);
	log_number(&l, "pieces", kept.pieces);
	log_text(
		&l, "meaning",
		kept.messages > 0
			? "other users on this node also have these messages; purge them in those accounts too"
			: "other mail on this node has the same attachments or text; they stay until it is purged too");
	log_end(&l);
}

/* Returns the messages and their pieces as one list. */
static struct oid *list_ids(const struct purge_check *c)
{
	const struct purge *p = &c->purge;
	struct oid *ids = arena_alloc(c->arena, (p->n_blobs + p->n_pieces) * sizeof(ids[0]));

	memcpy(ids, p->blobs, p->n_blobs * sizeof(ids[0]));
	memcpy(ids + p->n_blobs, p->pieces, p->n_pieces * sizeof(ids[0]));
	return ids;
}

static struct msgtrace_erasure list_traced(const struct purge_check *c)
{
	const struct purge *p = &c->purge;

	return (struct msgtrace_erasure){ .user = c->name,
					  .ids = list_ids(c),
					  .n = p->n_blobs > 0 ? p->n_blobs + p->n_pieces : 0,
					  .until_ms = is_there_again(c) ? (p->created + 1) * 1000 : 0 };
}

static enum fail forget_derived(const struct purge_check *c, struct failure *why)
{
	const struct purging_node *node = c->node;
	const struct msgtrace_erasure traced = list_traced(c);
	enum fail f;

	/* The summaries of a sealed message are under the tree of its pieces. */
	message_ids_add(node->purged, traced.ids, traced.n);
	f = node->forget_derived(node->ctx, traced.ids, traced.n, why);
	return f == FAIL_NONE ? msgtrace_erase(node->host->msgtrace, &traced, why) : f;
}

static bool retains_states(struct objstore *store, struct view user)
{
	const struct oid retained = partial_retained(store, user);

	return !oid_is_none(&retained);
}

static enum fail erase_objects(const struct purge_check *c, const struct objstore_erasure *what, size_t *n_kept,
			       struct failure *why)
{
	const struct purging_node *node = c->node;

	if (retains_states(node->host->store, c->name)) /* the erasure would spare what these states name */
		return fail_with(why, FAIL_AGAIN, "converted messages are still being fetched from another node");
	node->forget_past(node->ctx, c->name);
	return objstore_erase(node->host->store, what, n_kept, why);
}

/* Step 2.  *n_kept: the objects that stay, because other mail has them too. */
static enum fail erase(const struct purge_check *c, size_t *n_kept, struct failure *why)
{
	const struct purging_node *node = c->node;
	const struct purge *p = &c->purge;
	struct objstore_erasure what = { .ids = list_ids(c),
					 .n = p->n_blobs + p->n_pieces,
					 .ref = c->ref,
					 .author = c->name,
					 .past = p->n_blobs == 0 || p->unlisted,
					 .needs_past = retains_states };
	enum fail f;

	if (p->n_blobs == 0 && !c->user->failing_ms && !is_there_again(c))
		message_ids_add_account(node->purged, c->ref);
	f = erase_objects(c, &what, n_kept, why);
	return f == FAIL_NONE ? forget_derived(c, why) : f;
}

static void log_purge(const struct purge_check *c, const char *event, const char *meaning)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, event);
	log_text(&l, "user", c->user->name);
	if (c->purge.n_blobs > 0)
		log_number(&l, "messages", c->purge.n_blobs);
	log_text(&l, "meaning", meaning);
	log_end(&l);
}

/* While a late message is awaited, erases all that the account no longer has.  A failure is retried with the purge. */
static void erase_meanwhile(const struct purge_check *c)
{
	struct failure unused;
	struct oid head;

	if (objstore_ref(c->node->host->store, c->ref, &head) && !oid_equal(&head, &c->user->erased_up_to) &&
	    erase(c, &(size_t){ 0 }, &unused) == FAIL_NONE)
		c->user->erased_up_to = head;
}

/* *n: the messages that a whole account has gained since its purge.  Does nothing for a purge of some messages. */
static enum fail return_late_mail(const struct purge_check *c, size_t *n, struct failure *why)
{
	const struct purging_node *node = c->node;
	struct directory *d = node->host->directory(node->host);
	/* The purge may be that of an earlier user of this key. */
	const int64_t retired_s = user_retired_at(d, c->name),
		      removed_s = retired_s > c->purge.created ? retired_s : c->purge.created;
	enum fail f;

	directory_unref(&d);
	*n = 0;
	if (c->purge.n_blobs > 0 || c->has_user)
		return FAIL_NONE;
	f = node->return_late_mail(node->host, c->name, removed_s, n, why);
	if (f == FAIL_LATER)
		erase_meanwhile(c);
	return f;
}

/* A failure costs only another erasure. */
static void note_erased(const struct purge_check *c)
{
	const char *data = c->node->host->data;
	const struct stamp origin = c->purge.origin;

	if (c->purge.n_blobs > 0 && stamp_is_newer(origin, erased_level_read(data, c->name).origin))
		(void)erased_level_write(data, c->name, (struct erased_level){ .origin = origin }, NULL);
}

static enum fail do_purge(struct purge_check *c, struct failure *why)
{
	size_t n_kept = 0;
	struct op *op;
	enum fail f = take_out_again(c, why);

	if (f == FAIL_NONE)
		f = erase(c, &n_kept, why);
	if (f == FAIL_NONE)
		f = c->node->erase_transient(c->node->ctx, why);
	if (f != FAIL_NONE)
		return f;
	note_erased(c);
	if (n_kept > 0)
		log_kept(c);
	log_purge(c, "purged", "the mail is gone from this node's mailboxes, history and files");
	op = op_create(OP_PURGED); /* step 3 */
	op->value = arena_copy(&op->arena, view_str(node_hex(own_id(c)).s));
	return change_home(c, op, why);
}

static struct open_purge *find_open(const struct purge_check *c)
{
	const struct guid name = guid_of_text(c->purge.name);
	struct open_purge *found;

	HASH_FIND(hh, c->user->open, &name, sizeof(name), found);
	return found;
}

static void note_open(const struct purge_check *c)
{
	struct open_purge *added;

	if (find_open(c))
		return;
	added = mem_zalloc(sizeof(*added));
	added->name = guid_of_text(c->purge.name);
	HASH_ADD(hh, c->user->open, name, sizeof(added->name), added);
}

/* True if a member that may have the mail has not done the purge yet.  `only_holders`: a server that replicates the
 * account.  One that has never linked has only mail of its own, so it counts only for the end of a whole account. */
static bool is_open(const struct purge_check *c, bool only_holders)
{
	struct directory *d = c->node->host->directory(c->node->host);
	bool open = false;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES) && !open; i++) {
		struct directory_node n;

		open = directory_node_at(d, i, &n) && !n.left && directory_may_have(d, &n.id, c->name) &&
		       !purge_is_done_by(c->record, &n.id) && !(n.joining && (only_holders || c->purge.n_blobs > 0)) &&
		       !(only_holders && (n.n_grants > 0 || placement_excludes(d, &n.id, c->name)));
	}
	directory_unref(&d);
	return open;
}

/* True if the whole account is purged and retired. */
static bool is_retired(const struct purge_check *c)
{
	struct directory *d = c->node->host->directory(c->node->host);
	const bool is = c->purge.n_blobs == 0 && user_is_retired(d, c->name);

	directory_unref(&d);
	return is;
}

static bool is_limited(const struct purge_check *c)
{
	struct directory *d = c->node->host->directory(c->node->host);
	const bool is = directory_is_limited(d, own_id(c));

	directory_unref(&d);
	return is;
}

/* True if the account is retired, and this node could return mail that reaches it. */
static bool guards_retired(const struct purge_check *c)
{
	return !is_limited(c) && is_retired(c);
}

/* Returns how many of the listed messages and pieces the store has. */
static size_t count_stored(const struct purge_check *c)
{
	size_t n = 0;

	for (unsigned i = 0; i < c->purge.n_blobs; i++)
		n += objstore_has(c->node->host->store, &c->purge.blobs[i]);
	for (unsigned i = 0; i < c->purge.n_pieces; i++)
		n += objstore_has(c->node->host->store, &c->purge.pieces[i]);
	return n;
}

static bool has_any(const struct purge_check *c)
{
	return c->purge.n_blobs == 0 || c->purge.unlisted || count_stored(c) > 0;
}

/* Makes room in a full ERASED_TABLE. */
static enum fail forget_oldest_purge(const struct purge_check *c, struct failure *why)
{
	struct node_host *host = c->node->host;
	struct table_records all = { 0 };
	enum fail f = home_read_table(c->home, c->source, ERASED_TABLE, &all, why);
	size_t oldest = 0;

	for (size_t i = 1; i < all.n; i++)
		if (record_created(all.at[i]) < record_created(all.at[oldest]))
			oldest = i;
	if (f == FAIL_NONE && all.n >= TABLE_ADDED_MAX)
		f = host->change_home(host, c->name, op_create_record(ERASED_TABLE, all.at[oldest]->name, VIEW_NONE),
				      &(unsigned){ 0 }, why);
	table_records_finish(&all);
	return f;
}

static enum fail list_as_erased(const struct purge_check *c, struct failure *why)
{
	struct record *listed = NULL;
	enum fail f = home_read_record(c->home, c->source, ERASED_TABLE, c->purge.name, &listed, why);

	record_unref(&listed);
	if (f != FAIL_NOTFOUND)
		return f;
	f = forget_oldest_purge(c, why);
	return f == FAIL_NONE ? change_home(c, purge_erased_op(&c->purge), why) : f;
}

/* Records what restored nodes need once the purge record is gone.  That of a whole account stays. */
static enum fail remember_purge(struct purge_check *c, struct failure *why)
{
	const struct purge_level level = { c->purge.origin, c->purge.created };
	struct node_host *host = c->node->host;
	enum fail f;

	if (c->purge.n_blobs == 0 || is_limited(c))
		return FAIL_NONE;
	f = list_as_erased(c, why);
	if (f != FAIL_NONE || !stamp_is_newer(level.origin, c->level.origin))
		return f;
	c->level = level;
	return host->change_home(host, c->name, purge_level_op(level), &(unsigned){ 0 }, why);
}

/* Completes a purge that all nodes have done.  That is logged only when the copies that arrived meanwhile are gone. */
static enum fail end_purge(struct purge_check *c, struct failure *why)
{
	struct purged_user *u = c->user;
	struct open_purge *was_open = find_open(c);
	struct clock_trust *trust = c->node->host->trust;
	int64_t now_s = clock_trust_for_age(trust, PURGE_KEPT_S);
	size_t n_kept = 0; /* do_purge has logged them */
	enum fail f = FAIL_NONE;

	if (!u->looked && has_any(c))
		f = erase(c, &n_kept, why);
	else if (!u->looked) /* a copy may have arrived, been summarized and been collected meanwhile */
		f = forget_derived(c, why);
	u->n_left += n_kept;
	if (f == FAIL_NONE)
		f = remember_purge(c, why);
	if (f == FAIL_NONE && was_open) {
		HASH_DEL(u->open, was_open);
		mem_free(was_open);
		log_purge(c, "purged-everywhere", "the last node has removed the mail, too");
		u->ended_s = clock_unix_s(clock_trust_for_stamps(trust));
	}
	if (f != FAIL_NONE || now_s < c->purge.created + PURGE_KEPT_S || now_s < u->ended_s + PURGE_KEPT_S)
		return f;
	if (!is_retired(c))
		return change_home(c, op_create(OP_PURGED), why);
	if (!guards_retired(c))
		return FAIL_NONE;
	return change_home(c, op_create_record(PURGES_TABLE, c->purge.name, VIEW("+" ENDED_KEY " yes\n")), why);
}

/* Purges that have ended. ------------------------------------------------------------------------------------------ */

/* `has_old_files`: they are from before the purge, so the trace may have entries of its messages. */
static enum fail erase_history(const struct purge_check *c, bool has_old_files, struct failure *why)
{
	const struct purging_node *node = c->node;
	const struct msgtrace_erasure traced = { .user = c->name, .until_ms = (c->level.created + 1) * 1000 };
	const struct objstore_erasure what = {
		.ref = c->ref, .author = c->name, .past = true, .needs_past = retains_states
	};
	enum fail f = erase_objects(c, &what, &(size_t){ 0 }, why);

	if (f == FAIL_NONE)
		f = node->forget_derived(node->ctx, NULL, 0, why);
	if (f == FAIL_NONE && has_old_files)
		f = msgtrace_erase(node->host->msgtrace, &traced, why);
	return f == FAIL_NONE ? node->erase_transient(node->ctx, why) : f;
}

static enum fail repeat_missed_purges(struct purge_check *c, struct failure *why)
{
	const char *data = c->node->host->data;
	struct erased_level erased = erased_level_read(data, c->name);
	const bool has_old_files = stamp_is_newer(c->level.origin, erased.origin);
	const bool is_due = has_old_files || erased.has_merged_older;
	const struct purged_user *u = c->user;
	enum fail f;

	if (!is_due && !(u->predates_level && u->may_be_back))
		return FAIL_NONE;
	if (!is_due) /* so that the duty survives a crash */
		(void)erased_level_write(data, c->name,
					 (struct erased_level){ erased.origin, .has_merged_older = true }, NULL);
	f = erase_history(c, has_old_files, why);
	erased = (struct erased_level){ .origin = has_old_files ? c->level.origin : erased.origin };
	if (f == FAIL_NONE)
		f = erased_level_write(data, c->name, erased, why);
	if (f == FAIL_NONE)
		log_say(LOG_INFO, "purge-repeated", "user", u->name, "meaning",
			"this node or a peer may have missed a purge, so the account's history was erased here", NULL);
	return f;
}

/* Servers that do not hold the user. ------------------------------------------------------------------------------- */

static bool is_done_by(void *ctx, const struct directory *d, const struct node_id *node)
{
	const struct purge_check *c = ctx;

	(void)d;
	return purge_is_done_by(c->record, node);
}

static struct op *record_done_by(void *ctx, const struct directory *d, const struct node_id *node)
{
	const struct purge_check *c = ctx;
	struct op *op = op_create(OP_PURGED);

	(void)d;
	op->name = arena_copy(&op->arena, c->purge.name);
	op->value = arena_copy(&op->arena, view_str(node_hex(node).s));
	return op;
}

static enum fail ask_other_servers(struct purge_check *c, bool *is_asking, struct failure *why)
{
	const struct erasure_query q = { guid_of_text(c->purge.name), list_traced(c), is_done_by, record_done_by, c };
	bool open = false;
	enum fail f = erasure_query_run(c->node->host, &q, &open, why);

	if (open)
		note_open(c);
	*is_asking |= open;
	return f;
}

/* One user. -------------------------------------------------------------------------------------------------------- */

/* Continues a purge that this node has done, so that the record has its pieces.  Mail that reaches a retired account is
 * left to this node once every holder has done the purge, as one may have before it learned of the removal. */
static enum fail follow_up(struct purge_check *c, struct purge_outcome *o)
{
	enum fail f = FAIL_NONE;
	size_t n_gained = 0;

	c->has_user = is_there_again(c);
	if (guards_retired(c) && is_open(c, true))
		return FAIL_NONE;
	if (is_retired(c)) /* a limited node may have to name senders */
		f = return_late_mail(c, &n_gained, &o->why);
	if (f != FAIL_NONE || n_gained == 0 || !guards_retired(c))
		return f == FAIL_NONE ? ask_other_servers(c, &o->is_asking, &o->why) : f;
	note_open(c);
	o->is_asking = true; /* at the next check */
	return do_purge(c, &o->why);
}

static void look_at_purge(struct purge_check *c, struct purge_outcome *o)
{
	const bool is_done = purge_is_done_by(c->record, own_id(c));
	struct failure why;
	enum fail f = FAIL_NONE;
	size_t unused;

	c->has_user = is_there_again(c);
	if (!is_done) {
		note_open(c); /* so that completion is logged even if no other node takes part */
		f = return_late_mail(c, &unused, &why);
		if (f == FAIL_NONE)
			f = do_purge(c, &why);
		o->open = true; /* this changes the account, which triggers another check */
	} else if (is_open(c, false)) {
		note_open(c);
		o->open = true;
	} else if (o->is_asking) {
		o->open = true;
	} else {
		o->ended = true;
		f = end_purge(c, &why);
	}
	if (f != FAIL_NONE) {
		o->fail = f;
		o->why = why;
	}
	o->any = true;
}

static bool has_ended(const struct record *r)
{
	return record_value(r, ENDED_KEY).len > 0;
}

/* For a retired account whose purges have all ended. */
static enum fail purge_anew(struct purge_check *c, struct failure *why)
{
	const struct oid_hex name = oid_hex(&c->commit);
	size_t n_gained = 0;
	enum fail f;

	c->has_user = is_there_again(c);
	f = is_retired(c) ? return_late_mail(c, &n_gained, why) : FAIL_NONE;
	if (f == FAIL_NONE && n_gained == 0 && c->user->may_be_back)
		return erase(c, &(size_t){ 0 }, why);
	if (f != FAIL_NONE || n_gained == 0 || !guards_retired(c))
		return f;
	c->purge.name = arena_copy(c->arena, view_str(name.s));
	return take_out_again(c, why);
}

/* Makes the final check due again if the store has more of the listed objects than that check has left. */
static void note_stored(struct purged_user *u, size_t n_stored)
{
	u->looked &= n_stored <= u->n_left;
	u->n_left = u->looked ? n_stored : 0; /* end_purge counts anew */
}

static void look_at_home(struct purge_check *c, struct purge_outcome *o)
{
	struct table_records all = { 0 };
	size_t n_stored = 0;
	struct arena arena;
	struct source s;

	if (!objstore_ref(c->node->host->store, c->ref, &c->commit))
		return;
	arena_init(&arena);
	c->arena = &arena;
	c->source = &s;
	source_blocking(&s, c->node->host->store);
	o->fail = home_load(&s, &c->commit, &c->home, &o->why);
	if (o->fail == FAIL_NONE)
		o->fail = home_read_table(c->home, &s, PURGES_TABLE, &all, &o->why);
	if (o->fail == FAIL_NONE)
		c->level = home_purge_level(c->home);
	if (c->level.origin.clock > 0)
		o->fail = repeat_missed_purges(c, &o->why);
	o->any = o->fail != FAIL_NONE;
	for (size_t i = 0; i < all.n && o->fail == FAIL_NONE; i++) {
		c->record = all.at[i];
		purge_read(c->record, &arena, &c->purge);
		if (has_ended(c->record) || !purge_is_done_by(c->record, own_id(c)))
			continue;
		n_stored += count_stored(c);
		o->fail = follow_up(c, o);
	}
	if (o->fail == FAIL_NONE)
		note_stored(c->user, n_stored);
	for (size_t i = 0; i < all.n && o->fail == FAIL_NONE; i++) {
		c->record = all.at[i];
		purge_read(c->record, &arena, &c->purge);
		if (!has_ended(c->record))
			look_at_purge(c, o);
	}
	if (o->fail == FAIL_NONE && all.n > 0 && !o->any)
		o->fail = purge_anew(c, &o->why);
	home_unref(&c->home);
	table_records_finish(&all);
	arena_finish(&arena);
}

void purge_check_account(const struct purging_node *node, struct purged_user *u, struct purge_outcome *o)
{
	struct purge_check c = { .node = node, .user = u, .name = view_str(u->name) };

	home_ref_name(c.name, c.ref);
	look_at_home(&c, o);
}
