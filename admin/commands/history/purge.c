/* admin/commands/history/purge.c - permanent removal of mail: finds the messages, and records the purge in the account
 * (mailbox/purges.h).
 *
 * A search by UID covers the mailbox and its deleted mail; a search by Message-ID covers the account's whole
 * history. */
#include <stdlib.h>

#include "admin/command_table.h"
#include "admin/user_words.h"
#include "lib/base/limits.h"
#include "mailbox/account_ref.h"
#include "mailbox/every_message.h"
#include "mailbox/purges.h"
#include "mime/mime.h"
#include "objstore/cold.h"
#include "objstore/oid_set.h"
#include "replicate/erasure/purge_pieces.h"

#include "lib/base/banned.h"

#define PROGRESS_EVERY 1000u /* messages */
#define SHARING_NOTE   "Attachments and text that other mail also has stay; the log then says purged-in-part.\n"

struct search {
	struct command_ctx *ctx;
	struct node_host_source source;
	uint64_t n_sealed; /* messages whose Message-ID cannot be read */
	struct oid *blobs; /* of the messages that were found */
	unsigned n;
	struct view message_id; /* without < and > */
	struct oid_set seen;    /* stored forms already read */
	bool in_parts;          /* a message that was found may share pieces */
	uint64_t read;          /* messages */
};

static enum fail add_found(struct search *s, const struct message *m, struct failure *why)
{
	s->in_parts |= !oid_is_none(&m->parts);
	for (unsigned i = 0; i < s->n; i++)
		if (oid_equal(&s->blobs[i], &m->blob))
			return FAIL_NONE;
	if (s->n == PURGE_MAX)
		return fail_with(why, FAIL_REFUSED, "at most %u messages can be purged at once", PURGE_MAX);
	s->blobs = mem_grow(s->blobs, s->n + 1, sizeof(s->blobs[0]));
	s->blobs[s->n++] = m->blob;
	return FAIL_NONE;
}

/* By UID. ---------------------------------------------------------------------------------------------------------- */

static enum fail add_range(struct search *s, struct mailbox *m, struct uid_range r, struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, r.first, &c);
	while ((f = mailbox_next(&c, &s->source.source, &msg, NULL, why)) == FAIL_NONE && msg.uid <= r.last) {
		f = msg.size > 0 ? add_found(s, &msg, why) : FAIL_NONE; /* size 0: the content is already gone */
		if (f != FAIL_NONE)
			return f;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Searches the mailbox's messages and its deleted mail. */
static enum fail look_in_mailbox(struct search *s, struct mailbox *m, const struct uid_range *uids, unsigned n,
				 struct failure *why)
{
	struct mailbox *deleted = NULL;
	enum fail f = mailbox_deleted(m, &s->source.source, &deleted, why);

	for (unsigned i = 0; i < n && f == FAIL_NONE; i++) {
		f = add_range(s, m, uids[i], why);
		if (f == FAIL_NONE)
			f = add_range(s, deleted, uids[i], why);
	}
	return f;
}

/* Searches the named mailbox or, if there is none, all deleted mailboxes that had this name. */
static enum fail look_in_home(struct search *s, struct home *h, const char *name, const struct uid_range *uids,
			      unsigned n, struct failure *why)
{
	struct source *source = &s->source.source;
	struct deleted_mailboxes *gone = NULL;
	struct mailbox *m;
	int64_t time;
	bool any = false;
	enum fail f = command_find_mailbox(h, source, view_str(name), &m, why);

	if (f == FAIL_NONE)
		return look_in_mailbox(s, m, uids, n, why);
	if (f != FAIL_NOTFOUND)
		return f;
	f = home_deleted(h, source, &gone, why);
	for (unsigned i = 0; i < deleted_mailboxes_count(gone) && f == FAIL_NONE; i++) {
		f = deleted_mailbox(gone, i, source, &m, &time, why);
		if (f != FAIL_NONE || !view_equal(mailbox_info(m)->name, view_str(name)))
			continue;
		any = true;
		f = look_in_mailbox(s, m, uids, n, why);
	}
	deleted_mailboxes_destroy(&gone);
	return f == FAIL_NONE && !any ? fail_with(why, FAIL_NOTFOUND, "there is no mailbox %s", name) : f;
}

static enum fail find_by_uid(struct search *s, const struct command_args *args, struct failure *why)
{
	struct uid_range *uids = NULL;
	struct home *h = NULL;
	unsigned n = 0;
	enum fail f = FAIL_NONE;

	for (int i = 2; i < args->n && f == FAIL_NONE; i++)
		f = command_add_uids(args->words[i], &uids, &n, why);
	if (f == FAIL_NONE)
		f = command_home(s->ctx, args->words[0], &s->source.source, &h, why);
	if (f == FAIL_NONE)
		f = look_in_home(s, h, args->words[1], uids, n, why);
	if (f == FAIL_NONE && s->n == 0)
		f = fail_with(why, FAIL_NOTFOUND, "there is no message with such a UID in %s, and no deleted one",
			      args->words[1]);
	home_unref(&h);
	mem_free(uids);
	return f;
}

/* By Message-ID. --------------------------------------------------------------------------------------------------- */

struct view command_bare_id(struct view id)
{
	id = view_trim(id);
	if (view_starts(id, VIEW("<")))
		id = view_from(id, 1);
	if (id.len > 0 && id.at[id.len - 1] == '>')
		id.len--;
	return view_trim(id);
}

/* The header is in the first piece, so a message is found without its attachments, which may be damaged. */
static enum fail read_header(struct search *s, const struct message *m, struct buf *out)
{
	struct piece_list pieces = { 0 };
	enum fail f = content_open(&s->source.source, message_stored(m), &pieces, out, NULL);

	if (f == FAIL_NONE && pieces.n > 0)
		f = piece_read(&s->source.source, &pieces.at[0], out, NULL);
	piece_list_finish(&pieces);
	return f;
}

/* Skips a message that is damaged or still being fetched; a later purge will find it. */
static enum fail look_at_message(void *ctx, const struct message *m, struct failure *why)
{
	struct search *s = ctx;
	struct buf octets, id;
	enum fail f = FAIL_NONE, read;
	bool added;

	(void)oid_set_add(&s->seen, message_stored(m), &added);
	if (!added)
		return FAIL_NONE;
	if (command_is_gone(s->ctx))
		return fail_with(why, FAIL_LATER, "interrupted");
	buf_init(&octets, OBJECT_LEN_MAX);
	buf_init(&id, 8 * MIME_SUBJECT_MAX);
	s->n_sealed += !seal_key_id_is_none(&m->key);
	read = read_header(s, m, &octets);
	if (read == FAIL_LATER && objstore_has_bucket(s->ctx->host->store)) {
		f = fail_with(why, read, "the mail in the bucket cannot be searched now, so nothing was purged");
	} else if (read == FAIL_NONE) {
		mime_field(buf_view(&octets), VIEW("Message-ID:"), MIME_SUBJECT_MAX, &id);
		if (view_equal_nocase(command_bare_id(buf_view(&id)), s->message_id))
			f = add_found(s, m, why);
	}
	buf_finish(&octets);
	buf_finish(&id);
	if (++s->read % PROGRESS_EVERY == 0 && s->ctx->tty)
		command_err(s->ctx, "\r%llu messages read", (unsigned long long)s->read);
	return f;
}

static enum fail find_by_message_id(struct search *s, const struct command_args *args, struct failure *why)
{
	const struct every_message walk = { s->ctx->host->store, s->ctx->host->rng, look_at_message, s };
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f;

	s->message_id = command_bare_id(view_str(args->message_id));
	if (s->message_id.len == 0)
		return fail_with(why, FAIL_REFUSED, "--message-id needs an id, such as 123@example.org");
	f = node_host_head(s->ctx->host, args->words[0], ref, &head, why);
	if (f == FAIL_NONE)
		f = every_message_walk(&walk, &head, why);
	if (s->read >= PROGRESS_EVERY && s->ctx->tty)
		command_err(s->ctx, "\n");
	if (f == FAIL_NONE && s->n_sealed > 0)
		return fail_with(why, FAIL_LOCKED, "the mail of %s is sealed; name the message by its mailbox and UID",
				 user_word_address(s->ctx, args->words[0]).s);
	if (f == FAIL_NONE && s->n == 0)
		f = fail_with(why, FAIL_NOTFOUND, "no message of %s has that Message-ID, in %llu messages",
			      user_word_address(s->ctx, args->words[0]).s, (unsigned long long)s->read);
	return f;
}

/* Purging. --------------------------------------------------------------------------------------------------------- */

/* Servers would decline it (mailbox/safeguard/safeguard.h). */
static enum fail check_may_purge(struct command_ctx *ctx, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_node server = { .name = VIEW("a server") }, n;
	enum fail f = FAIL_NONE;

	for (size_t i = directory_count(d, DIRECTORY_NODES); i-- > 0;)
		if (directory_node_at(d, i, &n) && !n.left && n.n_grants == 0)
			server = n;
	if (directory_is_limited(d, identity_id(ctx->host->identity)))
		f = fail_with(why, FAIL_LATER,
			      "this node holds only some users, so it cannot purge mail: run the command on %.*s",
			      VIEW_FMT(server.name));
	directory_unref(&d);
	return f;
}

static void put_random_name(struct command_ctx *ctx, struct op *op)
{
	uint8_t random[GUID_LEN];
	struct buf name;

	ctx->host->rng->fill(ctx->host->rng, random, sizeof(random));
	buf_init(&name, 2 * sizeof(random));
	buf_hex(&name, view_of(random, sizeof(random)));
	op->name = arena_copy(&op->arena, buf_view(&name));
	buf_finish(&name);
}

enum fail command_purge_blobs(struct command_ctx *ctx, const char *ref, const struct oid *blobs, unsigned n,
			      struct failure *why)
{
	struct buf name;
	struct op *op;
	unsigned came;
	enum fail f = check_may_purge(ctx, why);

	if (f != FAIL_NONE)
		return f;
	op = op_create(OP_PURGE);
	put_random_name(ctx, op);
	op->n_blobs = n;
	op->blobs = arena_alloc(&op->arena, n * sizeof(op->blobs[0]));
	if (n > 0)
		memcpy(op->blobs, blobs, n * sizeof(op->blobs[0]));
	purge_pieces_find(ctx->host, ref, op);
	buf_init(&name, REF_NAME_MAX);
	(void)account_of_ref(ref, &name);
	f = ctx->host->change_home(ctx->host, buf_view(&name), op, &came, why);
	buf_finish(&name);
	return f;
}

static enum fail find_and_purge(struct search *s, const struct command_args *args, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = check_may_purge(s->ctx, why);

	if (f == FAIL_NONE)
		f = node_host_check_home(s->ctx->host, why);
	if (f == FAIL_NONE && args->message_id)
		f = find_by_message_id(s, args, why);
	else if (f == FAIL_NONE)
		f = find_by_uid(s, args, why);
	if (f == FAIL_NONE)
		f = node_host_head(s->ctx->host, args->words[0], ref, &head, why);
	return f == FAIL_NONE ? command_purge_blobs(s->ctx, ref, s->blobs, s->n, why) : f;
}

static int run_purge(struct command_ctx *ctx, const struct command_args *args)
{
	struct search s = { .ctx = ctx };
	int code = COMMAND_DONE;
	struct failure why;

	if (args->message_id ? args->n != 1 : args->n < 3)
		return command_usage(
			ctx, "specify the messages: %s purge USER MAILBOX UID…, or %s purge USER --message-id ID",
			called(), called());
	(void)node_host_source(&s.source, ctx->host);
	oid_set_init(&s.seen, rng_u64(ctx->host->rng));
	if (find_and_purge(&s, args, &why) == FAIL_NONE)
		command_out(
			ctx,
			"%u message%s purged here.  All nodes erase %s now; the log says purged-everywhere when the "
			"last one has.\n%s",
			s.n, s.n == 1 ? " is" : "s are", s.n == 1 ? "it" : "them", s.in_parts ? SHARING_NOTE : "");
	else
		code = command_refused(ctx, &why);
	oid_set_finish(&s.seen);
	mem_free(s.blobs);
	return code;
}

COMMAND(purge, "purge", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_purge, .words = "USER [MAILBOX UID…]", .least = 1, .most = UIDS_MAX + 2,
	.options = TAKES(OPTION_MESSAGE_ID),
	.users = USERS_ALSO_REMOVED,
	.summary = "erase messages permanently on all nodes",
	.details = "Erases the messages from all of the user's mailboxes, from deleted mail and\n"
		   "from history.  Offline nodes do so when they reconnect; purged-everywhere is\n"
		   "logged when the last node has finished.  The node must be running.");
