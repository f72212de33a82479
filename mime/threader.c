#include "mime/threader.h"

#include <stdlib.h>

#include "lib/base/clock_steady.h"
#include "mailbox/account_ref.h"
#include "mailbox/acl_op.h"
#include "mailbox/pending.h"
#include "mailbox/seal/seal.h"
#include "mailbox/state.h"
#include "mime/cache_address.h"
#include "mime/isolation.h"
#include "mime/thread_index.h"
#include "objstore/cold.h"

#include "lib/base/banned.h"

#define CATCH_UP_MS 5000  /* a reply waits this long for uncached headers; the next goes on from there */
#define REWIND_MS   60000 /* between attempts to read the messages that were missing */
#define SAVE_MIN    1024u /* messages that are cheap to look at again; a smaller account has no file */
#define SAVE_SHARE  32u   /* … or this fraction of the index, so that saving costs a constant per message */
#define DEFERRED_S  86400 /* after this, the mark of a reply that the account does not have is removed */

struct threader {
	const struct threader_host *host;
	struct view user;
	struct thread_index *index;
	struct thread_table table;
	struct home *indexed; /* a state that is all in the index; NULL: check each mailbox's cursor */
	bool is_loaded;
	size_t n_unsaved;   /* messages looked at since the index was loaded or saved */
	int64_t rewound_ms; /* steady */
	uint64_t seed;
	struct thread_index *guest_index; /* (T4) of the last guest who appended a reply, or NULL; never saved */
	char *guest_name;
	int64_t guest_created;
	struct settled_state {
		struct oid table;
		struct seal_key_id key;
		unsigned n_keys;
	} settled; /* for which threader_settle has found nothing to do */
};

/* One call of threader_decide or threader_settle. */
struct threading {
	struct threader *t;
	struct source source;
	struct oid commit; /* pinned; zeros: none */
	struct home *home;
	struct seal_key_id sealed_to; /* none: the account is not sealed */
	struct acl_person guest;      /* who makes the op, if `visible` is the guest index */
	struct thread_index *visible; /* the index that is being filled, and in which parents are looked up */
	struct buf header, ordering;  /* scratch */
	int64_t end_ms;               /* of the catch-up */
	bool is_late;
	enum fail failed; /* in the catch-up */
	struct failure *why;
	/* Of threader_settle: */
	struct thread_edits *edits;
	struct message *deferred; /* that the catch-up has met; their views are not valid */
	size_t n_deferred, n_marks, n_indexed_marks;
	bool has_work;
};

static bool adds_messages(const struct op *op)
{
	return op->kind == OP_DELIVER || op->kind == OP_APPEND;
}

static struct view bytes_of(const struct op_message *m)
{
	return view_of(m->blob->at, m->blob->len);
}

bool threader_concerns(const struct op *op)
{
	for (unsigned i = 0; adds_messages(op) && i < op->n_messages; i++)
		if (ordering_has_references(bytes_of(&op->messages[i])))
			return true;
	return op->n_arrivals > 0;
}

struct threader *threader_create(const struct threader_host *host, struct view user, uint64_t seed)
{
	struct threader *t = mem_zalloc(sizeof(*t));

	*t = (struct threader){ .host = host, .user = user, .index = thread_index_create(seed), .seed = seed };
	t->rewound_ms = clock_steady_ms(t->host->clock);
	return t;
}

void threader_destroy(struct threader **at)
{
	struct threader *t = *at;

	*at = NULL;
	if (!t)
		return;
	home_unref(&t->indexed);
	thread_table_finish(&t->table);
	thread_index_destroy(&t->index);
	thread_index_destroy(&t->guest_index);
	mem_free(t->guest_name);
	mem_free(t);
}

/* Headers. --------------------------------------------------------------------------------------------------------- */

static bool has_whole_header(struct view bytes)
{
	return bytes.len >= MIME_HEADER_MAX || memmem(bytes.at, bytes.len, "\n\r\n", 3) ||
	       memmem(bytes.at, bytes.len, "\n\n", 2);
}

/* Reads bytes that begin with the message's header into g->header. */
static enum fail read_header(struct threading *g, const struct oid *stored, struct failure *why)
{
	struct piece_list pieces = { 0 };
	enum fail f;

	buf_clear(&g->header);
	f = content_open(&g->source, stored, &pieces, &g->header, why);
	for (size_t i = 0; f == FAIL_NONE && i < pieces.n && (i == 0 || !has_whole_header(buf_view(&g->header))); i++)
		f = piece_read(&g->source, &pieces.at[i], &g->header, why);
	piece_list_finish(&pieces);
	return f;
}

/* The views in `out` last until the next ordering is built or read. */
static bool build_ordering(struct threading *g, struct view header, struct ordering *out)
{
	buf_clear(&g->ordering);
	ordering_build(header, &g->ordering);
	return parse_check(NULL) == FAIL_NONE && ordering_open(buf_view(&g->ordering), out) == FAIL_NONE;
}

/* False: this node cannot read the message now. */
static bool read_ordering(struct threading *g, const struct message *m, struct ordering *out)
{
	const struct cache_address cached = cache_address_of(m, g->source.keys);

	buf_clear(&g->ordering);
	(void)cache_address_copy(&cached, g->t->host->cache, CACHED_ORDERING, &g->ordering);
	if (ordering_open(buf_view(&g->ordering), out) == FAIL_NONE)
		return true;
	return read_header(g, message_stored(m), NULL) == FAIL_NONE && build_ordering(g, buf_view(&g->header), out);
}

static struct thread_entry entry_of(const struct oid *message, const struct ordering *o)
{
	struct thread_entry e = { .message = thread_table_key(message),
				  .name = thread_index_name(o->id, ordering_topic(o)) };

	memcpy(e.thread, o->thread.at, THREAD_ID_LEN);
	return e;
}

/* Catching up with the account. ------------------------------------------------------------------------------------ */

static void note_if_deferred(struct threading *g, const struct message *m)
{
	if (thread_table_line(&g->t->table, NULL, thread_table_key(&m->blob)).kind != THREAD_LINE_DEFERRED)
		return;
	if ((g->n_deferred & (g->n_deferred - 1)) == 0)
		g->deferred = mem_grow(g->deferred, 2 * g->n_deferred + 1, sizeof(*g->deferred));
	g->deferred[g->n_deferred++] = *m;
}

/* False: this node cannot read the message now. */
static bool index_message(struct threading *g, const struct message *m)
{
	struct thread_entry e;
	struct ordering o;
	bool is_read;

	g->t->n_unsaved += g->visible == g->t->index;
	if (g->n_marks > 0)
		note_if_deferred(g, m);
	if (thread_index_find_message(g->visible, thread_table_key(&m->blob)))
		return true;
	is_read = read_ordering(g, m, &o);
	g->is_late = clock_steady_ms(g->t->host->clock) >= g->end_ms; /* a read that fails takes time too */
	if (!is_read)
		return false;
	e = entry_of(&m->blob, &o);
	thread_index_add(g->visible, &e);
	return true;
}

static enum fail index_new_uids(struct threading *g, struct mailbox *mailbox)
{
	struct thread_cursor *cursor = thread_index_cursor(g->visible, mailbox_info(mailbox));
	struct mailbox_cursor at;
	struct message m;
	enum fail f = FAIL_NONE;

	if (cursor->next == mailbox_info(mailbox)->uidnext)
		return FAIL_NONE;
	mailbox_seek_uid(mailbox, cursor->next, &at);
	while (!g->is_late && (f = mailbox_next(&at, &g->source, &m, NULL, g->why)) == FAIL_NONE) {
		if (!index_message(g, &m) && !cursor->gap)
			cursor->gap = m.uid;
		cursor->next = m.uid + 1;
	}
	if (f != FAIL_NOTFOUND)
		return f;
	cursor->next = mailbox_info(mailbox)->uidnext;
	return FAIL_NONE;
}

static enum fail index_pending(struct threading *g, struct mailbox *mailbox)
{
	const struct pending *pending;
	enum fail f = mailbox_pending(mailbox, &g->source, &pending, g->why);

	for (size_t i = 0; f == FAIL_NONE && i < pending->n && !g->is_late; i++) {
		struct message m;

		pending_message(&pending->at[i], &m);
		(void)index_message(g, &m); /* it is tried again when it has a UID */
	}
	return f;
}

static void index_mailbox(void *ctx, struct mailbox *mailbox)
{
	struct threading *g = ctx;
	enum fail f = index_new_uids(g, mailbox);

	if (f == FAIL_NONE)
		f = index_pending(g, mailbox);
	if (f != FAIL_NONE)
		g->failed = f;
}

static enum fail catch_up(struct threading *g)
{
	struct threader *t = g->t;
	const size_t n_before = t->n_unsaved;
	enum fail f;

	if (clock_steady_ms(t->host->clock) - t->rewound_ms >= REWIND_MS) {
		t->rewound_ms = clock_steady_ms(t->host->clock);
		if (thread_index_rewind(t->index))
			home_unref(&t->indexed);
		if (t->guest_index)
			(void)thread_index_rewind(t->guest_index);
	}
	f = home_changed(g->home, t->indexed, ONLY_MAIL, &g->source, index_mailbox, g, g->why);
	if (f == FAIL_NONE)
		f = g->failed;
	home_unref(&t->indexed);
	/* A state holds the trees that were read through it, so it is not kept after a long walk. */
	if (f == FAIL_NONE && !g->is_late && t->n_unsaved - n_before < SAVE_MIN)
		t->indexed = home_ref(g->home);
	return f;
}

/* Guests (T4). ----------------------------------------------------------------------------------------------------- */

static bool is_last_guest(const struct threader *t, const struct acl_person *guest)
{
	return t->guest_name && view_equal(view_str(t->guest_name), guest->name) && t->guest_created == guest->created;
}

static void index_if_readable(void *ctx, struct mailbox *mailbox)
{
	struct threading *g = ctx;

	if (acl_has(acl_rights(g->home, &mailbox_info(mailbox)->id, &g->guest), ACL_READ))
		index_mailbox(g, mailbox);
}

/* Switches g->visible to an index of the mail that g->guest can read. */
static enum fail catch_up_for_guest(struct threading *g)
{
	struct threader *t = g->t;
	enum fail f;

	if (!is_last_guest(t, &g->guest)) {
		thread_index_destroy(&t->guest_index);
		mem_free(t->guest_name);
		t->guest_index = thread_index_create(t->seed);
		t->guest_name = mem_str(g->guest.name);
		t->guest_created = g->guest.created;
	}
	g->visible = t->guest_index;
	f = home_changed(g->home, NULL, ONLY_MAIL, &g->source, index_if_readable, g, g->why);
	return f != FAIL_NONE ? f : g->failed;
}

/* Indexes a message of `op`.  A guest knows what they have appended themselves. */
static void index_entry(struct threader *t, const struct op *op, const struct thread_entry *e)
{
	struct acl_person guest;

	thread_index_add(t->index, e);
	if (acl_op_get_guest(op, &guest) && is_last_guest(t, &guest))
		thread_index_add(t->guest_index, e);
}

/* The saved index. ------------------------------------------------------------------------------------------------- */

static void count_messages(void *total, struct mailbox *mailbox)
{
	*(size_t *)total += mailbox_info(mailbox)->messages;
}

/* An index that is mostly of deleted mail is built anew. */
static void load_index(struct threading *g)
{
	struct threader *t = g->t;
	size_t total = 0;
	struct buf file;

	buf_init(&file, THREAD_INDEX_FILE_MAX);
	t->host->load(t->host, t->user, &file);
	if (thread_index_parse(t->index, buf_view(&file)) &&
	    home_changed(g->home, NULL, ONLY_MAIL, &g->source, count_messages, &total, NULL) == FAIL_NONE &&
	    thread_index_count(t->index) > 2 * total + SAVE_MIN) {
		thread_index_clear(t->index);
		t->n_unsaved = SAVE_MIN;
	}
	buf_finish(&file);
	t->is_loaded = true;
}

static void save_index_if_due(struct threader *t)
{
	struct buf file;

	if (t->n_unsaved < SAVE_MIN || t->n_unsaved < thread_index_count(t->index) / SAVE_SHARE)
		return;
	buf_init(&file, THREAD_INDEX_FILE_MAX);
	thread_index_put(t->index, &file);
	t->host->save(t->host, t->user, buf_view(&file));
	buf_finish(&file);
	t->n_unsaved = 0;
}

/* Deciding. -------------------------------------------------------------------------------------------------------- */

/* (T1) */
static const struct thread_entry *find_parent(const struct thread_index *x, const struct ordering *o,
					      struct view header)
{
	const uint64_t topic = ordering_topic(o);
	const struct thread_entry *parent =
		thread_index_find_name(x, thread_index_name(ordering_in_reply_to(header), topic));

	for (uint32_t i = o->references; !parent && i-- > 0;)
		parent = thread_index_find_name(x, thread_index_name(ordering_reference(o, i), topic));
	return parent;
}

/* The table overrides the index, which has the computed id of mail that another node has threaded. */
static enum fail thread_of(struct threading *g, const struct thread_entry *e, uint8_t out[THREAD_ID_LEN])
{
	enum fail f = thread_table_read(&g->t->table, g->home, &g->source, e->message, g->why);

	if (f == FAIL_NONE && !thread_table_find(&g->t->table, g->source.keys, e->message, out))
		memcpy(out, e->thread, THREAD_ID_LEN);
	return f;
}

static enum fail decide_message(struct threading *g, const struct op *op, const struct oid *message, struct view header,
				struct thread_edits *out)
{
	struct threader *t = g->t;
	const struct thread_entry *known;
	struct thread_entry e;
	struct ordering o;
	enum fail f;

	if (!build_ordering(g, header, &o))
		return FAIL_NONE;
	e = entry_of(message, &o);
	f = thread_table_read(&t->table, g->home, &g->source, e.message, g->why);
	if (f != FAIL_NONE)
		return f;
	if (!thread_table_find(&t->table, NULL, e.message, e.thread) && !thread_table_is_full(&t->table, e.message)) {
		known = thread_index_find_message(t->index, e.message); /* (T2) */
		if (!known && o.references > 0)
			known = find_parent(g->visible, &o, header);
		if (!known)
			ordering_topic_thread(&o, e.thread);
		else if ((f = thread_of(g, known, e.thread)) != FAIL_NONE)
			return f;
		if (memcmp(e.thread, o.thread.at, THREAD_ID_LEN) != 0) /* (T3) */
			thread_edits_add(out, e.message, e.thread, NULL, &g->sealed_to);
	}
	index_entry(t, op, &e);
	return FAIL_NONE;
}

static enum fail decide_op(struct threading *g, const struct op *op, struct thread_edits *out)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < op->n_messages && f == FAIL_NONE; i++)
		f = decide_message(g, op, &op->messages[i].blob->id, bytes_of(&op->messages[i]), out);
	for (unsigned i = 0; i < op->n_arrivals && f == FAIL_NONE; i++) {
		const struct op_arrival *a = &op->arrivals[i];

		f = read_header(g, oid_is_none(&a->parts) ? &a->blob : &a->parts, g->why);
		if (f == FAIL_NONE)
			f = decide_message(g, op, &a->blob, buf_view(&g->header), out);
	}
	return f;
}

/* Indexes messages that needed no decision. */
static void index_op(struct threading *g, const struct op *op)
{
	for (unsigned i = 0; adds_messages(op) && i < op->n_messages; i++) {
		struct thread_entry e;
		struct ordering o;

		if (!build_ordering(g, bytes_of(&op->messages[i]), &o))
			continue;
		e = entry_of(&op->messages[i].blob->id, &o);
		index_entry(g->t, op, &e);
	}
}

/* If a mailbox is damaged, the parent may still be in another. */
static enum fail decide_in_state(struct threading *g, struct op *const *earlier, size_t n, const struct op *op,
				 struct thread_edits *out)
{
	enum fail caught_up, f;

	if (!g->t->is_loaded)
		load_index(g);
	g->end_ms = clock_steady_ms(g->t->host->clock) + CATCH_UP_MS;
	caught_up = catch_up(g);
	save_index_if_due(g->t);
	if (acl_op_get_guest(op, &g->guest) && (f = catch_up_for_guest(g)) != FAIL_NONE)
		caught_up = f;
	for (size_t i = 0; i < n; i++)
		index_op(g, earlier[i]);
	f = decide_op(g, op, out);
	return f != FAIL_NONE ? f : caught_up;
}

/* Sealed accounts (T5). -------------------------------------------------------------------------------------------- */

static enum fail defer_message(struct threading *g, const struct oid *message, struct thread_edits *out)
{
	struct thread_table *table = &g->t->table;
	const uint64_t key = thread_table_key(message);
	const enum fail f = thread_table_read(table, g->home, &g->source, key, g->why);

	if (f == FAIL_NONE && thread_table_line(table, NULL, key).kind == THREAD_LINE_NONE &&
	    !thread_table_is_full(table, key))
		thread_edits_defer(out, key, clock_unix_s(g->t->host->clock));
	return f;
}

static void clear_index(struct threader *t)
{
	thread_index_clear(t->index);
	home_unref(&t->indexed);
}

/* Imported mail may be sealed already, and then any of it may be a reply. */
static enum fail defer_op(struct threading *g, const struct op *op, struct thread_edits *out)
{
	enum fail f = FAIL_NONE;

	clear_index(g->t);
	for (unsigned i = 0; i < op->n_messages && f == FAIL_NONE; i++)
		if (ordering_has_references(bytes_of(&op->messages[i])))
			f = defer_message(g, &op->messages[i].blob->id, out);
	for (unsigned i = 0; i < op->n_arrivals && f == FAIL_NONE; i++)
		f = defer_message(g, &op->arrivals[i].blob, out);
	return f;
}

static void survey_line(void *ctx, const struct thread_line *line)
{
	struct threading *g = ctx;

	if (line->kind == THREAD_LINE_DEFERRED) {
		g->n_marks++;
		g->n_indexed_marks += thread_index_find_message(g->t->index, line->key) != NULL;
		g->has_work = true;
	} else if (line->kind == THREAD_LINE_DECIDED && !seal_key_id_equal(&line->sealed_to, &g->sealed_to)) {
		thread_edits_add(g->edits, line->key, line->thread, g->source.keys, &g->sealed_to);
		g->has_work = true;
	}
}

/* A mark is stored before its message, so a recent one stays. */
static void remove_if_orphaned(void *ctx, const struct thread_line *line)
{
	struct threading *g = ctx;

	if (line->kind == THREAD_LINE_DEFERRED && !thread_index_find_message(g->t->index, line->key) &&
	    clock_unix_s(g->t->host->clock) - DEFERRED_S > line->deferred_s)
		thread_edits_remove(g->edits, line);
}

static int by_arrival(const void *one, const void *other)
{
	const struct message *a = one, *b = other;

	if (a->origin.clock != b->origin.clock)
		return a->origin.clock < b->origin.clock ? -1 : 1;
	return a->uid < b->uid ? -1 : a->uid > b->uid;
}

/* A message that this node cannot read stays deferred. */
static enum fail settle_message(struct threading *g, const struct message *m)
{
	struct threader *t = g->t;
	const struct thread_line mark = thread_table_line(&t->table, NULL, thread_table_key(&m->blob));
	const struct thread_entry *parent;
	uint8_t thread[THREAD_ID_LEN];
	struct ordering o;
	enum fail f;

	if (!thread_index_find_message(t->index, mark.key) || read_header(g, message_stored(m), NULL) != FAIL_NONE ||
	    !build_ordering(g, buf_view(&g->header), &o))
		return FAIL_NONE;
	ordering_topic_thread(&o, thread);
	parent = o.references > 0 ? find_parent(t->index, &o, buf_view(&g->header)) : NULL;
	if (parent && (f = thread_of(g, parent, thread)) != FAIL_NONE)
		return f;
	thread_index_set_thread(t->index, mark.key, thread);
	/* (T3), unless the parent is missing: once it has come, a second copy must not be decided again (T2). */
	if ((parent || o.references == 0) && memcmp(thread, o.thread.at, THREAD_ID_LEN) == 0)
		thread_edits_remove(g->edits, &mark);
	else
		thread_edits_add(g->edits, mark.key, thread, g->source.keys, &g->sealed_to);
	return FAIL_NONE;
}

static enum fail settle_deferred(struct threading *g)
{
	enum fail f;

	if (g->n_indexed_marks > 0) /* the catch-up would not meet these messages again */
		clear_index(g->t);
	g->end_ms = INT64_MAX;
	f = catch_up(g);
	if (g->n_deferred > 0)
		qsort(g->deferred, g->n_deferred, sizeof(*g->deferred), by_arrival);
	for (size_t i = 0; i < g->n_deferred && f == FAIL_NONE; i++)
		f = settle_message(g, &g->deferred[i]);
	if (objstore_has_bucket(g->source.store) && thread_index_rewind(g->t->index)) /* the bucket may be down */
		home_unref(&g->t->indexed);
	else if (f == FAIL_NONE && !source_is_thin(&g->source)) /* a thin node cannot read all mail */
		thread_table_each(&g->t->table, NULL, remove_if_orphaned, g);
	return f;
}

static void defer_if_plain(void *ctx, const struct thread_line *line)
{
	struct threading *g = ctx;

	if (line->kind == THREAD_LINE_DECIDED)
		thread_edits_defer(g->edits, line->key, clock_unix_s(g->t->host->clock));
}

static enum fail defer_plain_lines(struct threading *g)
{
	const enum fail f = thread_table_read_all(&g->t->table, g->home, &g->source, g->why);

	if (f == FAIL_NONE)
		thread_table_each(&g->t->table, NULL, defer_if_plain, g);
	return f;
}

static enum fail settle_state(struct threading *g)
{
	struct threader *t = g->t;
	const unsigned n_keys = seal_keys_count(g->source.keys);
	const enum fail f = thread_table_read_all(&t->table, g->home, &g->source, g->why);

	if (f != FAIL_NONE || (oid_equal(&t->settled.table, &t->table.id) && t->settled.n_keys == n_keys &&
			       seal_key_id_equal(&t->settled.key, &g->sealed_to)))
		return f;
	thread_table_each(&t->table, g->source.keys, survey_line, g);
	if (!g->has_work)
		t->settled = (struct settled_state){ t->table.id, g->sealed_to, n_keys };
	return g->n_marks > 0 ? settle_deferred(g) : FAIL_NONE;
}

/* One call. -------------------------------------------------------------------------------------------------------- */

/* Loads the account's durable state.  Call end_threading in any case. */
static enum fail begin_threading(struct threading *g, struct threader *t, struct failure *why)
{
	struct seal_state seal;
	struct oid commit;
	enum fail f;

	*g = (struct threading){ .t = t, .visible = t->index, .why = why };
	source_blocking(&g->source, t->host->store);
	buf_init(&g->header, OBJECT_LEN_MAX);
	buf_init(&g->ordering, ORDERING_LEN_MAX);
	if (!account_pin_head(t->host->store, t->user, PIN_REQUEST, &commit)) {
		g->home = home_empty(); /* its first state is not durable yet */
		return FAIL_NONE;
	}
	g->commit = commit;
	f = home_load_after(&g->source, &commit, t->indexed, &g->home, why);
	if (f == FAIL_NONE && (f = seal_read_state(g->home, &g->source, &seal, why)) == FAIL_NONE)
		g->sealed_to = seal.key;
	return f;
}

static void end_threading(struct threading *g)
{
	home_unref(&g->home);
	if (!oid_is_none(&g->commit))
		objstore_unpin(g->t->host->store, &g->commit, PIN_REQUEST);
	mem_free(g->deferred);
	buf_finish(&g->ordering);
	buf_finish(&g->header);
}

/* A delivery does not wait for the bucket. */
static enum fail read_locally(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	return objstore_read_local(s->store, id, type, out, why);
}

enum fail threader_decide(struct threader *t, struct op *const *earlier, size_t n, const struct op *op,
			  struct thread_edits *out, struct failure *why)
{
	struct threading g;
	enum fail f = begin_threading(&g, t, why);
	struct parse_scope scope;

	g.source.read = read_locally;
	parse_scope_enter(&scope, t->user);
	if (f == FAIL_NONE)
		f = seal_key_id_is_none(&g.sealed_to) ? decide_in_state(&g, earlier, n, op, out)
						      : defer_op(&g, op, out);
	f = f == FAIL_NONE ? parse_check(why) : f;
	parse_scope_leave(&scope);
	end_threading(&g);
	return f;
}

enum fail threader_settle(struct threader *t, struct seal_keys *keys, struct thread_edits *out, struct failure *why)
{
	struct threading g;
	enum fail f = begin_threading(&g, t, why);
	struct parse_scope scope;

	g.source.keys = keys;
	g.edits = out;
	parse_scope_enter(&scope, t->user);
	if (f == FAIL_NONE && (seal_key_id_is_none(&g.sealed_to) || seal_keys_find(keys, &g.sealed_to)))
		f = settle_state(&g);
	else if (f == FAIL_NONE)
		f = defer_plain_lines(&g);
	f = f == FAIL_NONE ? parse_check(why) : f;
	parse_scope_leave(&scope);
	end_threading(&g);
	return f;
}
