/* admin/commands/maintenance/split.c - `posthorn split`: stores old mail in parts (mailbox/parts.h).
 *
 * Messages are read and cut here, and an OP_STORE for each batch exchanges their forms, so clients wait only for the
 * tree edits.  The entries themselves record the progress: another run skips those that are in parts.
 *
 * An account is converted in rounds, each on its newest state, until one converts nothing.  That finds messages that
 * were moved meanwhile, and no pin keeps more than a round's whole forms from being freed. */
#include "admin/command_table.h"
#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "lib/base/units.h"
#include "mailbox/account_ref.h"
#include "mailbox/seal/seal.h"
#include "mailbox/system_account.h"
#include "mime/isolation.h"
#include "mime/pieces.h"
#include "objstore/object_set.h"
#include "objstore/oid_set.h"
#include "objstore/promise.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

#define BATCH_BYTES       (16u << 20) /* of messages in one op, which the last one may exceed */
#define ROUND_BYTES       (UINT64_C(1) << 30)
#define COUNTED_PIECE_MIN 4096u /* bytes; smaller pieces add nothing to the estimate, and would fill the memory */
#define PROGRESS_EVERY_MS 200

enum verdict { CONVERTIBLE, STAYS_WHOLE }; /* values in split.read */

struct split {
	struct command_ctx *ctx;
	bool dry_run;
	const char *named;       /* the user; NULL: all */
	struct source source;    /* never asks other nodes */
	struct object_set *read; /* the whole messages that were read, or could not be */
	struct oid_set pieces;   /* those that were counted, and are not in the store yet */
	struct buf bytes;        /* scratch */
	struct view user;
	struct op *batch; /* NULL: none is begun */
	uint64_t batch_bytes, round_bytes, round_messages;
	int64_t shown_ms; /* when progress was last shown; 0: never */
	struct {
		uint64_t messages, bytes; /* converted; copies count as messages, but add no bytes */
		uint64_t saved;           /* bytes of pieces that another message has too */
		uint64_t unreadable;      /* messages */
	} sum;
};

static void show_progress(struct split *s)
{
	struct clock *clock = s->ctx->host->clock;
	int64_t now = clock->steady_ms(clock);

	if (!s->ctx->tty || now - s->shown_ms < PROGRESS_EVERY_MS)
		return;
	s->shown_ms = now;
	command_err(s->ctx, "\r\033[Kmessages %llu, read %s", (unsigned long long)s->sum.messages,
		    units_size(s->sum.bytes).s);
}

/* Batches. --------------------------------------------------------------------------------------------------------- */

static enum fail flush(struct split *s, struct failure *why)
{
	struct op *op = s->batch;
	unsigned n = 0;
	enum fail f;

	if (!op)
		return FAIL_NONE;
	s->batch = NULL;
	s->round_bytes += s->batch_bytes;
	s->batch_bytes = 0;
	oid_set_clear(&s->pieces);
	f = node_host_change_home(s->ctx->host, s->user, op, &n, why);
	s->round_messages += n;
	s->sum.messages += n;
	return f;
}

/* Takes over `parts`.  Within a batch, UIDs ascend. */
static enum fail add_to_batch(struct split *s, const struct guid *mailbox, const struct message *m, struct parts *parts,
			      struct failure *why)
{
	if (!s->batch) {
		s->batch = op_create(OP_STORE);
		s->batch->mailbox = *mailbox;
		s->batch->uids = arena_alloc(&s->batch->arena, sizeof(struct uid_range));
		s->batch->uids->first = m->uid;
		s->batch->n_uids = 1;
	}
	s->batch->uids->last = m->uid;
	op_add_form(s->batch, &m->blob, parts);
	s->batch_bytes += m->size;
	return s->batch_bytes < BATCH_BYTES ? FAIL_NONE : flush(s, why);
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

/* Base64 compresses to about its decoded size, so only sharing saves space. */
static void count_saving(struct split *s, const struct parts *parts)
{
	for (size_t i = 0; i < parts->n; i++) {
		const struct blob *piece = parts->pieces[i];
		bool added = false;

		if (piece->len < COUNTED_PIECE_MIN)
			continue;
		if (!objstore_has(s->source.store, &piece->id))
			(void)oid_set_add(&s->pieces, &piece->id, &added);
		s->sum.saved += added ? 0 : piece->len;
	}
}

/* Returns NULL if the message stays whole. */
static struct parts *read_and_cut(struct split *s, const struct message *m)
{
	struct parts *parts = NULL;
	struct parse_scope scope;

	buf_clear(&s->bytes);
	parse_scope_enter(&scope, s->user);
	if (objstore_read(s->source.store, &m->blob, NULL, &s->bytes, NULL) == FAIL_NONE)
		parts = pieces_cut(buf_view(&s->bytes));
	else
		s->sum.unreadable++;
	if (parse_check(NULL) != FAIL_NONE) { /* a later run cuts it better */
		parts_unref(&parts);
		s->sum.unreadable++;
	}
	parse_scope_leave(&scope);
	if (object_set_put(s->read, &m->blob, parts ? CONVERTIBLE : STAYS_WHOLE) && parts) {
		s->sum.bytes += m->size;
		count_saving(s, parts);
	}
	show_progress(s);
	return parts;
}

static enum fail split_message(struct split *s, const struct guid *mailbox, const struct message *m,
			       struct failure *why)
{
	uint8_t verdict = CONVERTIBLE;
	struct parts *parts;
	bool known;

	if (m->size < PARTS_BODY_MIN || !oid_is_none(&m->parts) || s->round_bytes >= ROUND_BYTES)
		return FAIL_NONE;
	if (command_is_interrupted(s->ctx))
		return fail_with(why, FAIL_LATER, "interrupted");
	known = object_set_get(s->read, &m->blob, &verdict);
	if (verdict == STAYS_WHOLE)
		return FAIL_NONE;
	parts = known && s->dry_run ? NULL : read_and_cut(s, m);
	if (!s->dry_run)
		return parts ? add_to_batch(s, mailbox, m, parts, why) : FAIL_NONE;
	s->sum.messages += known || parts;
	parts_unref(&parts);
	return FAIL_NONE;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

/* `list`: the mailbox with that id, or its deleted mail. */
static enum fail split_list(struct split *s, const struct guid *id, struct mailbox *list, struct failure *why)
{
	struct mailbox_cursor c;
	struct message m;
	enum fail f = mailbox_load(list, &s->source, why); /* so that FAIL_NOTFOUND means the end */

	mailbox_seek_uid(list, 1, &c);
	while (f == FAIL_NONE && mailbox_next(&c, &s->source, &m, NULL, why) == FAIL_NONE)
		f = split_message(s, id, &m, why);
	return f == FAIL_NONE ? flush(s, why) : f;
}

static enum fail split_mailbox(struct split *s, struct mailbox *mailbox, struct failure *why)
{
	const struct guid *id = &mailbox_info(mailbox)->id;
	struct mailbox *deleted = NULL;
	enum fail f = split_list(s, id, mailbox, why);

	if (f == FAIL_NONE)
		f = mailbox_deleted(mailbox, &s->source, &deleted, why);
	return f == FAIL_NONE ? split_list(s, id, deleted, why) : f;
}

static enum fail split_state(struct split *s, struct home *h, struct failure *why)
{
	struct deleted_mailboxes *deleted = NULL;
	const unsigned live = home_mailboxes(h, WITH_COLLECTIONS);
	enum fail f = home_deleted(h, &s->source, &deleted, why);

	for (unsigned i = 0; f == FAIL_NONE && i < live + deleted_mailboxes_count(deleted); i++) {
		struct mailbox *m;
		int64_t time;

		f = i < live ? home_mailbox(h, &s->source, i, &m, why)
			     : deleted_mailbox(deleted, i - live, &s->source, &m, &time, why);
		if (f == FAIL_NONE)
			f = split_mailbox(s, m, why);
	}
	deleted_mailboxes_destroy(&deleted);
	return f;
}

/* Accounts. -------------------------------------------------------------------------------------------------------- */

static enum fail split_round(struct split *s, const char *ref, struct failure *why)
{
	struct seal_state seal = { 0 };
	struct home *h = NULL;
	struct oid head;
	enum fail f;

	s->round_bytes = s->round_messages = 0;
	if (!objstore_pin_ref(s->source.store, ref, PIN_EXPORT, &head))
		return FAIL_NONE;
	f = home_load(&s->source, &head, &h, why);
	if (f == FAIL_NONE)
		f = seal_read_state(h, &s->source, &seal, why);
	if (f == FAIL_NONE && seal_key_id_is_none(&seal.key)) /* else sealing cuts them */
		f = split_state(s, h, why);
	home_unref(&h);
	objstore_unpin(s->source.store, &head, PIN_EXPORT);
	return f;
}

static bool is_included(const struct split *s)
{
	struct directory *d = s->ctx->host->directory(s->ctx->host);
	const bool is_assigned = s->named || remote_is_assigned(s->ctx, d, s->user);

	directory_unref(&d);
	return is_assigned && !view_equal(s->user, CLUSTER_HOME);
}

static enum fail split_account(struct split *s, const char *ref, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct buf user;

	buf_init(&user, REF_NAME_MAX);
	(void)account_of_ref(ref, &user);
	s->user = buf_view(&user);
	for (bool more = is_included(s); more; more = f == FAIL_NONE && s->round_messages > 0)
		f = split_round(s, ref, why);
	if (f != FAIL_NONE)
		fail_prefix(why, "%s", user_address(s->ctx->host, s->user).s);
	buf_finish(&user);
	return f;
}

static void add_ref(void *refs, const char *name, const struct oid *id)
{
	(void)id;
	buf_put(refs, view_of(name, strlen(name) + 1));
}

/* Sets `refs` to the names, each with its NUL.  Without a user, that includes the mail of removed users. */
static enum fail list_accounts(struct command_ctx *ctx, const char *named, struct buf *refs, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct directory_user user;
	struct directory *d;
	struct oid head;
	enum fail f;

	if (!named) {
		objstore_each_ref(ctx->host->store, OBJSTORE_MAIL, add_ref, refs);
		return FAIL_NONE;
	}
	f = node_host_head(ctx->host, named, ref, &head, why);
	if (f == FAIL_NONE)
		add_ref(refs, ref, &head);
	d = ctx->host->directory(ctx->host);
	if (f == FAIL_NOTFOUND && directory_user(d, view_str(named), &user))
		f = FAIL_NONE; /* the user has no mail yet */
	directory_unref(&d);
	return f;
}

/* The command. ----------------------------------------------------------------------------------------------------- */

/* A laptop would upload pieces that a server can derive from its own copy. */
static enum fail check_node(struct split *s, struct failure *why)
{
	struct node_host *h = s->ctx->host;
	struct directory *d = h->directory(h);
	struct directory_node self;
	enum fail f = FAIL_NONE;

	if (h->damage) {
		*why = *h->damage;
		f = why->class;
	} else if (objstore_is_promisor(h->store) ||
		   (directory_node(d, identity_id(h->identity), &self) && self.n_grants)) {
		f = fail_with(why, FAIL_REFUSED, "this node holds only part of the mail; run split on a full node");
	}
	directory_unref(&d);
	return f;
}

static enum fail split_all(struct split *s, struct view refs, struct failure *why)
{
	enum fail f = FAIL_NONE;

	source_blocking(&s->source, s->ctx->host->store);
	s->read = object_set_create(s->source.store, rng_u64(s->ctx->host->rng));
	oid_set_init(&s->pieces, rng_u64(s->ctx->host->rng));
	buf_init(&s->bytes, OBJECT_LEN_MAX);
	while (refs.len > 0 && f == FAIL_NONE)
		f = split_account(s, (const char *)view_cut(&refs, '\0').at, why);
	op_unref(&s->batch);
	buf_finish(&s->bytes);
	oid_set_finish(&s->pieces);
	object_set_destroy(&s->read);
	if (s->shown_ms)
		command_err(s->ctx, "\r\033[K");
	return f;
}

static enum fail split_here(struct split *s, struct failure *why)
{
	struct buf refs;
	enum fail f = check_node(s, why);

	buf_init(&refs, SIZE_MAX);
	if (f == FAIL_NONE)
		f = list_accounts(s->ctx, s->named, &refs, why);
	if (f == FAIL_NONE)
		f = split_all(s, buf_view(&refs), why);
	buf_finish(&refs);
	return f;
}

static json_t *json_result(const struct split *s)
{
	return json_pack("{s:b, s:I, s:I, s:I, s:I}", "dry_run", (int)s->dry_run, "messages",
			 (json_int_t)s->sum.messages, "bytes", (json_int_t)s->sum.bytes, "saved",
			 (json_int_t)s->sum.saved, "unreadable", (json_int_t)s->sum.unreadable);
}

/* The other holders sweep by themselves. */
static enum fail free_space(const struct split *s, struct failure *why)
{
	return !s->dry_run && s->sum.messages > 0 ? objstore_sweep(s->ctx->host->store, why) : FAIL_NONE;
}

enum fail task_split(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	struct split s = { .ctx = ctx, .dry_run = json_get_bool(request, "dry_run") };
	const enum fail f = split_here(&s, why);

	*answer = json_result(&s);
	return f == FAIL_NONE ? free_space(&s, why) : f;
}

static void add_result(void *arg, const struct node_id *node, json_t *answer)
{
	struct split *s = arg;

	(void)node;
	s->sum.messages += (uint64_t)json_get_number(answer, "messages");
	s->sum.bytes += (uint64_t)json_get_number(answer, "bytes");
	s->sum.saved += (uint64_t)json_get_number(answer, "saved");
	s->sum.unreadable += (uint64_t)json_get_number(answer, "unreadable");
}

static enum fail split_elsewhere(struct split *s, struct failure *why)
{
	struct remote_call call = { .task = "split", .request = json_pack("{s:b}", "dry_run", s->dry_run) };
	const enum fail f = remote_call_all(s->ctx, &call, add_result, s, why);

	remote_call_finish(&call);
	return f;
}

static void print_result(const struct split *s, bool json)
{
	const unsigned long long n = s->sum.messages;

	if (json)
		(void)command_json(s->ctx, json_result(s));
	else if (n == 0)
		command_out(s->ctx, "no messages to split\n");
	else
		command_out(s->ctx, "%s %llu message%s (%s), which %s about %s\n", s->dry_run ? "would split" : "split",
			    n, n == 1 ? "" : "s", units_size(s->sum.bytes).s, s->dry_run ? "would save" : "saves",
			    units_size(s->sum.saved).s);
}

static int run_split(struct command_ctx *ctx, const struct command_args *args)
{
	struct split s = { .ctx = ctx,
			   .dry_run = args->given[OPTION_DRY_RUN],
			   .named = args->n > 0 ? args->words[0] : NULL };
	struct failure why;
	enum fail f = split_here(&s, &why);

	if (f == FAIL_NONE && !s.named)
		f = split_elsewhere(&s, &why);
	if (f == FAIL_NONE || s.sum.messages > 0)
		print_result(&s, args->given[OPTION_JSON]);
	if (f == FAIL_NONE)
		f = free_space(&s, &why);
	if (f != FAIL_NONE)
		return command_failed(ctx, &why);
	if (s.sum.unreadable > 0)
		return command_error(
			ctx, "messages skipped because they are damaged or not replicated yet: %llu; run %s fsck",
			(unsigned long long)s.sum.unreadable, called());
	return COMMAND_DONE;
}

COMMAND(split, "split", HELP_MAINTENANCE, HOLDER_OF_USER,
	.run = run_split, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_DRY_RUN, OPTION_JSON),
	.users = USERS_ALSO_REMOVED,
	.summary = "store the attachments of old mail only once",
	.details = "Converts large messages that were stored before format 4, of one user or all.\n"
		   "Clients notice nothing, and the other nodes follow.  If it is interrupted, run\n"
		   "it again.");
