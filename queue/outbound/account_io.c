#include "queue/outbound/account_io.h"

#include "lib/base/fiber.h"
#include "lib/base/limits.h"
#include "mailbox/account_ref.h"
#include "mailbox/op.h"
#include "mailbox/table.h"
#include "queue/outbound/entry_repair.h"
#include "queue/outbound/forward.h"
#include "queue/transient.h"
#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

bool account_io_exists(struct node_host *host, struct view user)
{
	return account_is_stored(host->store, user);
}

enum fail account_io_load_from(struct source *s, struct view user, struct home **out, struct failure *why)
{
	enum fail f = home_load_user(s, user, out, why);

	return f == FAIL_NONE && !*out ? fail_with(why, FAIL_NOTFOUND, "no such message in the queue") : f;
}

static enum fail read_record(struct source *s, struct view user, struct view table, struct view name,
			     struct record **out, struct failure *why)
{
	struct home *h = NULL;
	enum fail f = account_io_load_from(s, user, &h, why);

	if (f == FAIL_NONE)
		f = home_read_record(h, s, table, name, out, why);
	home_unref(&h);
	return f;
}

enum fail account_io_load(struct node_host *host, struct view user, struct source *s, struct home **out,
			  struct failure *why)
{
	source_blocking(s, host->store);
	return account_io_load_from(s, user, out, why);
}

enum fail account_io_read_record(struct node_host *host, struct view user, struct view table, struct view name,
				 struct record **out, struct failure *why)
{
	struct source s;

	source_blocking(&s, host->store);
	return read_record(&s, user, table, name, out, why);
}

enum fail account_io_read_message(struct node_host *host, const struct oid *stored, struct buf *out,
				  struct failure *why)
{
	struct source s;

	source_blocking(&s, host->store);
	return content_read(&s, stored, out, why);
}

struct object_read {
	struct objstore *store;
	const struct oid *id;
	enum object_type *type;
	struct buf *out;
	struct failure *why;
	enum fail result;
};

static void read_from_disk(void *arg)
{
	struct object_read *r = arg;

	r->result = objstore_read(r->store, r->id, r->type, r->out, r->why);
}

static enum fail read_or_wait(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	struct object_read r = { s->store, id, type, out, why, objstore_read_nowait(s->store, id, type, out, why) };

	if (r.result == FAIL_AGAIN)
		fiber_offload(((struct waiting_source *)s)->jobs, 0, read_from_disk, &r);
	return r.result;
}

void account_io_waiting_source(const struct attempt_env *env, struct waiting_source *out)
{
	*out = (struct waiting_source){ .source = { .read = read_or_wait, .store = env->node.host->store },
					.jobs = env->jobs };
}

enum fail account_io_await_record(const struct attempt_env *env, struct view user, struct view table, struct view name,
				  struct record **out, struct failure *why)
{
	struct waiting_source s;

	account_io_waiting_source(env, &s);
	return read_record(&s.source, user, table, name, out, why);
}

/* A state arrives with its trees, and before its blobs. */
bool account_io_has_message(const struct attempt_env *env, const struct queue_entry *e)
{
	struct objstore *store = env->node.host->store;
	struct waiting_source s;
	struct piece_list pieces = { 0 };
	struct buf tree;
	bool has_all;

	if (oid_equal(&e->stored, &e->blob))
		return objstore_has(store, &e->blob);
	account_io_waiting_source(env, &s);
	buf_init(&tree, TREE_LEN_MAX);
	has_all = content_open(&s.source, &e->stored, &pieces, &tree, NULL) == FAIL_NONE;
	for (size_t i = 0; i < pieces.n && has_all; i++)
		has_all = objstore_has(store, &pieces.at[i].blob);
	piece_list_finish(&pieces);
	buf_finish(&tree);
	return has_all;
}

static struct op *make_op(const struct sender_node *node, struct view table, struct view name, struct view edits,
			  struct view beside)
{
	struct op *op = op_create_record(table, name, edits);

	op->attaches_mail = beside.len > 0;
	if (op->attaches_mail)
		op_add_message(op, blob_create(beside), clock_unix_s(node->host->clock), 0, NULL, 0);
	return op;
}

enum fail account_io_change(const struct sender_node *node, struct view user, struct view table, struct view name,
			    struct view edits, struct view beside, struct failure *why)
{
	unsigned came;

	return node->host->change_home(node->host, user, make_op(node, table, name, edits, beside), &came, why);
}

/* True for what a sealed user's script or alias sends, for notices to such a user, and for spooled mail from one. */
static bool is_transient(struct node_host *host, const struct queue_entry *e, struct view sender)
{
	/* A script's owner and the recipient of spooled mail are named by key, which may no longer be their address. */
	bool is = sealed_users_receive(host, e->passed.address) ||
		  (!e->passed.by_alias && sealed_users_include(host, e->passed.address)) ||
		  (e->spool.len > 0 &&
		   (sealed_users_include(host, sender) || sealed_users_include(host, e->to->address)));

	for (unsigned i = 0; i < e->n && !is; i++)
		is = sealed_users_receive(host, e->to[i].address);
	return is;
}

enum fail account_io_add_entry(const struct sender_node *node, struct view user, const struct queue_entry *e,
			       struct view message, struct queue_origin origin, struct failure *why)
{
	return account_io_add_formed_entry(node, user, e, message, &(struct forward_form){ 0 }, origin, why);
}

enum fail account_io_add_formed_entry(const struct sender_node *node, struct view user, const struct queue_entry *e,
				      struct view message, const struct forward_form *form, struct queue_origin origin,
				      struct failure *why)
{
	struct queue_table table = queue_table_of(e->id);
	struct node_host *host = node->host;
	enum fail f = FAIL_NONE;
	struct buf edits;
	struct op *op;
	unsigned came;

	buf_init(&edits, RECORD_LEN_MAX);
	queue_entry_put(e, &edits);
	op = make_op(node, view_str(table.s), e->id, buf_view(&edits), form->blob ? VIEW_NONE : message);
	buf_finish(&edits);
	if (form->blob) {
		op->attaches_mail = true;
		op_add_message(op, blob_ref(form->blob), clock_unix_s(host->clock), 0, NULL, 0);
		op->messages[0].parts = form->parts ? parts_ref(form->parts) : NULL;
	}
	op->attaches_mail &= e->spool.len == 0; /* (S3) of spool.h */
	origin.time_ms = queue_trace_now_ms(host);
	if (message.len > 0 && is_transient(host, e, origin.account))
		f = host->change_home(host, user, transient_prepare(op, e->created), &came, why);
	if (f == FAIL_NONE)
		f = host->change_home(host, user, op, &came, why);
	else
		op_unref(&op);
	origin.is_repeated = f == FAIL_EXISTS;
	if (origin.is_repeated && message.len > 0)
		f = entry_repair(host, node->jobs, user, &(struct entry_retry){ e->id, message, e->spool }, why);
	if (f == FAIL_NONE || f == FAIL_EXISTS)
		queue_trace_added(node->host, user, e, message, origin);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

enum fail account_io_change_entry(const struct sender_node *node, struct view user, struct view id, struct view edits,
				  struct failure *why)
{
	struct queue_table table = queue_table_of(id);

	return account_io_change(node, user, view_str(table.s), id, edits, VIEW_NONE, why);
}

void account_io_begin_change_entry(const struct sender_node *node, struct view user, struct view id, struct view edits,
				   struct home_change *c)
{
	struct queue_table table = queue_table_of(id);

	node->host->begin_change(node->host, user, make_op(node, view_str(table.s), id, edits, VIEW_NONE), c);
}
