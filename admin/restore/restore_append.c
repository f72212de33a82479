#include "admin/restore/restore_append.h"

#include <time.h>

#include "admin/account_reading.h"
#include "admin/restore/subfolders.h"
#include "lib/base/limits.h"
#include "lib/base/user_input.h"
#include "mailbox/collection.h"
#include "services/credentials/seal_account.h"

#include "lib/base/banned.h"

#define BATCH_MAX    256u       /* messages in one batch */
#define BATCH_OCTETS (1u << 20) /* a batch ends with the message that reaches this size */

/* The user may have been removed and added again since. */
static enum fail check_key(struct restore_append *b, const struct seal_key_id *key, struct failure *why)
{
	struct seal_account a;
	enum fail f;

	if (seal_key_id_equal(key, &b->known_key))
		return FAIL_NONE;
	f = seal_account_init(&a, b->ctx->host, b->user, why);
	for (size_t i = 0; i < a.slots.n && f == FAIL_NONE; i++)
		if (seal_slots_have(&a.slots, &a.slots.at[i].login.recipient, key))
			b->known_key = *key;
	seal_account_finish(&a);
	if (f == FAIL_NONE && !seal_key_id_equal(key, &b->known_key))
		return fail_with(why, FAIL_LOCKED, "the message is sealed to a key that the account no longer has");
	return f;
}

enum fail restore_read(struct restore_append *b, struct source *s, const struct oid *stored, const struct oid *blob,
		       uint64_t size, struct restore_content *out, struct failure *why)
{
	enum fail f;

	*out = (struct restore_content){ .blob = *blob, .size = size };
	buf_init(&out->octets, OBJECT_LEN_MAX);
	f = content_read(s, stored, &out->octets, why);
	if (f != FAIL_LOCKED)
		return f;
	f = parts_read(s, stored, &out->sealed, why);
	return f == FAIL_NONE ? check_key(b, &out->sealed->key, why) : f;
}

void restore_content_finish(struct restore_content *c)
{
	buf_finish(&c->octets);
	parts_unref(&c->sealed);
}

void restore_append_init(struct restore_append *b, struct command_ctx *ctx, struct view user)
{
	*b = (struct restore_append){ .ctx = ctx, .user = user };
	buf_init(&b->into, 4 * MAILBOX_NAME_MAX);
}

void restore_append_finish(struct restore_append *b)
{
	op_unref(&b->op);
	change_destroy(&b->sealed);
	home_unref(&b->earlier);
	buf_finish(&b->into);
}

enum fail restore_append_set_target(struct restore_append *b, const struct command_args *args, int64_t time,
				    struct view folder, struct failure *why)
{
	time_t at = (time_t)time;
	struct tm day;
	char text[32];
	struct arena arena;
	struct view below;

	arena_init(&arena);
	buf_clear(&b->into);
	b->made = false;
	if (mailbox_name_is_collection(folder))
		buf_put(&b->into, view_sub(folder, 0, folder.len - collection_leaf(folder).len));
	if (args->into && mailbox_name_is_collection(folder) && mailbox_name_is_collection(view_str(args->into)))
		buf_put(&b->into, text_compose(collection_leaf(view_str(args->into)), &arena));
	else if (args->into)
		buf_put(&b->into, text_compose(view_str(args->into), &arena));
	else if (localtime_r(&at, &day) && strftime(text, sizeof(text), RESTORED_PREFIX "%Y-%m-%d", &day) > 0)
		buf_puts(&b->into, text);
	if (!args->into || !args->folder) { /* an old state may have decomposed names */
		buf_putc(&b->into, mailbox_name_is_collection(folder) ? ' ' : '/');
		buf_put(&b->into,
			text_compose(mailbox_name_is_collection(folder) ? collection_leaf(folder) : folder, &arena));
	} else if (subfolders_include(view_str(args->folder), folder, &below)) {
		buf_put(&b->into, text_compose(below, &arena));
	}
	arena_finish(&arena);
	if (!mailbox_name_is_collection(folder))
		return mailbox_name_check_new(buf_view(&b->into), why);
	for (size_t i = b->into.len - collection_leaf(buf_view(&b->into)).len; i < b->into.len; i++)
		b->into.at[i] = b->into.at[i] == '/' ? ' ' : b->into.at[i]; /* collections have no hierarchy */
	b->made = true;                                                     /* by the op that fills it */
	return collection_name_check(buf_view(&b->into), why);
}

enum fail restore_append_check_target(const struct command_args *args, struct failure *why)
{
	if (!args->into)
		return FAIL_NONE;
	return args->folder && mailbox_name_is_collection(view_str(args->folder)) &&
			       mailbox_name_is_collection(view_str(args->into))
		       ? collection_name_check(view_str(args->into), why)
		       : mailbox_name_check_new(view_str(args->into), why);
}

static struct op *name_op(const struct restore_append *b, enum op_kind kind)
{
	struct op *op;

	if (mailbox_name_is_collection(buf_view(&b->into)))
		return op_create_replace(buf_view(&b->into), COLLECTION_ENSURE);
	op = op_create(kind);
	op->name = arena_copy(&op->arena, buf_view(&b->into));
	return op;
}

static enum fail change(struct restore_append *b, struct op *op, struct failure *why)
{
	return node_host_change_home(b->ctx->host, b->user, op, NULL, why);
}

/* Creates the target and subscribes to it: many mail clients show only subscribed mailboxes. */
static enum fail make_target(struct restore_append *b, struct failure *why)
{
	struct op *subscribe;
	enum fail f = change(b, name_op(b, OP_CREATE), why);

	b->made = f == FAIL_NONE || f == FAIL_EXISTS;
	if (f != FAIL_NONE)
		return f == FAIL_EXISTS ? FAIL_NONE : f;
	subscribe = name_op(b, OP_SUBSCRIBE);
	subscribe->on = true;
	return change(b, subscribe, why);
}

/* Stores the objects, and keeps them pinned until the op has added their messages.  Takes over `op`. */
static enum fail change_with_objects(struct restore_append *b, struct op *op, struct failure *why)
{
	struct objstore *store = b->ctx->host->store;
	enum fail f;

	op->lists = arena_alloc(&op->arena, op->n_arrivals * sizeof(op->lists[0]));
	for (; op->n_lists < op->n_arrivals; op->n_lists++) {
		op->lists[op->n_lists] = op->arrivals[op->n_lists].parts;
		objstore_pin(store, &op->lists[op->n_lists], PIN_IMPORT);
	}
	f = objstore_commit(store, b->sealed, why);
	if (f == FAIL_NONE)
		f = change(b, op_ref(op), why);
	for (size_t i = 0; i < op->n_lists; i++)
		objstore_unpin(store, &op->lists[i], PIN_IMPORT);
	op_unref(&op);
	return f;
}

enum fail restore_append_flush(struct restore_append *b, struct failure *why)
{
	struct op *op = b->op;
	const struct quota adds = { b->octets, op ? op->n_messages + op->n_arrivals : 0 };
	enum fail f = op ? command_check_quota(b->ctx, b->user, b->earlier, op->name, adds, why) : FAIL_NONE;

	b->over_quota = f == FAIL_FULL;
	if (op && f == FAIL_NONE && !b->made)
		f = make_target(b, why);
	b->op = NULL;
	b->octets = 0;
	if (op && f == FAIL_NONE)
		f = b->sealed ? change_with_objects(b, op, why) : change(b, op, why);
	else
		op_unref(&op);
	change_destroy(&b->sealed);
	return f;
}

static void add_sealed(struct restore_append *b, const struct restore_content *c, struct op_arrival *a)
{
	struct rng *rng = b->ctx->host->rng;

	if (!b->op) {
		b->op = name_op(b, OP_IMPORT);
		b->op->note = VIEW("restored");
		b->sealed = change_create();
	}
	rng->fill(rng, a->guid.at, GUID_LEN);
	a->blob = c->blob;
	a->size = c->size;
	a->parts = c->sealed->id;
	a->key = c->sealed->key;
	op_add_arrival(b->op, a);
	parts_add_to_change(c->sealed, b->sealed);
}

enum fail restore_append_message(struct restore_append *b, const struct restore_content *c, int64_t date,
				 unsigned flags, struct view keywords, struct failure *why)
{
	struct keyword names[KEYWORDS_MESSAGE_MAX];
	struct view each[KEYWORDS_MESSAGE_MAX];
	struct op_arrival a = { .date = date, .flags = flags & ~(unsigned)FLAG_DELETED, .keywords = each };
	enum fail f = !c->sealed == !b->sealed ? FAIL_NONE : restore_append_flush(b, why); /* a batch is of one kind */

	if (f != FAIL_NONE)
		return f;
	for (; a.n_keywords < KEYWORDS_MESSAGE_MAX && keyword_next(&keywords, &names[a.n_keywords]); a.n_keywords++)
		each[a.n_keywords] = view_of(names[a.n_keywords].at, names[a.n_keywords].len);
	if (c->sealed) {
		add_sealed(b, c, &a);
	} else {
		b->op = b->op ? b->op : name_op(b, OP_APPEND);
		op_add_message(b->op, blob_create(buf_view(&c->octets)), date, a.flags, each, a.n_keywords);
	}
	b->octets += c->size;
	if (b->op->n_messages + b->op->n_arrivals == BATCH_MAX || b->octets >= BATCH_OCTETS)
		return restore_append_flush(b, why);
	return FAIL_NONE;
}

void restore_append_put_summary(const struct restore_append *b, struct view folder, size_t n, bool would,
				struct buf *out)
{
	struct buf from, into;

	buf_init(&from, SIZE_MAX);
	buf_init(&into, SIZE_MAX);
	printable_put(&from, folder);
	printable_put(&into, buf_view(&b->into));
	buf_printf(out,
		   would    ? "%zu message%s from %.*s would be restored to %.*s\n"
		   : n == 1 ? "%zu message%s from %.*s was restored to %.*s\n"
			    : "%zu message%s from %.*s were restored to %.*s\n",
		   n, n == 1 ? "" : "s", VIEW_FMT(buf_view(&from)), VIEW_FMT(buf_view(&into)));
	buf_finish(&from);
	buf_finish(&into);
}
