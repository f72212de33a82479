/* admin/command_mail.c - looking at a user's mail: its history, a message. */
#include "admin/command_table.h"
#include "admin/user_words.h"
#include "mailbox/history.h"
#include "admin/commands/history/log_format.h"
#include "lib/base/limits.h"
#include "mailbox/system_account.h"
#include "mailbox/escape.h"
#include "mailbox/fanout.h"
#include "mailbox/mailbox.h"
#include "replicate/hold.h"

#include "lib/base/banned.h"

#define JOINED_S 86400 /* after it became a member, a node has been started, and got all mail */

/* History. --------------------------------------------------------------------------------------------------------- */

struct log {
	struct history history; /* first: it is cast back */
	struct command_ctx *ctx;
	struct buf mailbox; /* name of its tree entry; empty: all */
	json_t *array;      /* NULL: text */
	uint64_t shown;
	int64_t begins; /* the time of the oldest commit whose parent is not here; 0: there is none */
};

/* Finds the tree of the mailbox that is asked for; zeros: it is not there. */
static enum fail find_mailbox(struct history *history, struct history_commit *c, struct failure *why)
{
	struct log *l = (struct log *)history;

	return fanout_find(history->store, &c->commit.tree, buf_view(&l->mailbox), &c->mailbox, why);
}

static void put_commit(struct log *l, const struct history_commit *c)
{
	struct view message = c->commit.message, subject = view_cut(&message, '\n');
	struct oid_hex id = oid_hex(&c->id);
	struct buf b, words;

	buf_init(&b, COMMIT_LEN_MAX + 128);
	buf_init(&words, SIZE_MAX);
	rfc3339_put(&b, c->time);
	log_words_put(l->ctx->host->store, c, &words);
	if (l->array) {
		(void)json_array_append_new(l->array, json_pack("{s:s, s:o, s:o, s:o}", "commit", id.s, "time",
								json_make_text(buf_view(&b)), "subject",
								json_make_text(subject), "words",
								json_make_text(buf_view(&words))));
	} else {
		command_out(l->ctx, "%.*s %.10s %.*s\n", VIEW_FMT(buf_view(&b)), id.s, VIEW_FMT(buf_view(&words)));
	}
	buf_finish(&b);
	buf_finish(&words);
	l->shown++;
}

/* Shows the commit, unless the mailbox that is asked for came as it is from one of its parents; those are reached. */
static enum fail pass(struct log *l, struct history_commit *now, struct failure *why)
{
	static const struct oid none;
	bool changed = l->mailbox.len == 0 || now->commit.n_parents > 0 || !oid_is_none(&now->mailbox);

	for (unsigned i = 0; i < now->commit.n_parents; i++) {
		struct history_commit *parent = NULL;
		enum fail f = history_reach(&l->history, &now->commit.parents[i], &parent, why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return f;
		if (f == FAIL_NOTFOUND && (l->begins == 0 || now->time < l->begins))
			l->begins = now->time;
		if (l->mailbox.len > 0 && oid_equal(&now->mailbox, parent ? &parent->mailbox : &none))
			changed = false;
	}
	if (changed)
		put_commit(l, now);
	buf_finish(&now->octets);
	return FAIL_NONE;
}

static enum fail walk(struct log *l, const struct oid *head, uint64_t limit, struct failure *why)
{
	struct history_commit *now;
	enum fail f = history_reach(&l->history, head, &now, why);

	if (f == FAIL_NOTFOUND)
		f = fail_with(why, FAIL_CORRUPT, "the newest commit, %s, is missing: %s fsck", oid_hex(head).s,
			      called());
	while (f == FAIL_NONE && l->history.next && l->shown < limit && !command_is_gone(l->ctx))
		f = pass(l, history_next(&l->history), why);
	history_finish(&l->history);
	return f;
}

/* The tree entry of the mailbox: INBOX in any case. */
static void put_mailbox(struct buf *b, const char *name)
{
	struct view v = view_str(name);

	if (mailbox_name_is_inbox(v)) {
		buf_puts(b, "INBOX");
		v = view_from(v, 5);
	}
	escape_name(b, v);
}

/* Names the nodes that were there before this one, and hold the user's mail. */
static void put_older_nodes(const struct directory *d, const struct node_id *self, int64_t begins, const char *name,
			    struct buf *b)
{
	struct directory_node me, n;
	struct directory_user user;
	struct view who = directory_user(d, view_str(name), &user) ? user.name : view_str(name);

	if (!directory_node(d, self, &me) || begins > me.created + JOINED_S)
		return;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n) || n.left || node_id_equal(&n.id, self) || n.created > me.created ||
		    !directory_holds(d, &n.id, who))
			continue;
		buf_puts(b, b->len > 0 ? " or " : "");
		printable_put(b, n.name);
	}
}

/* A node has the log only since it joined.  Where it begins much later, old changes were removed (`history`). */
static void tell_older(struct log *l, const char *name)
{
	struct directory *d = l->ctx->host->directory(l->ctx->host);
	struct buf b;

	buf_init(&b, SIZE_MAX);
	put_older_nodes(d, identity_id(l->ctx->host->identity), l->begins, name, &b);
	if (b.len > 0)
		command_err(l->ctx,
			    "note: the log here begins when this node joined; for earlier changes, run this on %.*s\n",
			    VIEW_FMT(buf_view(&b)));
	buf_finish(&b);
	directory_unref(&d);
}

static enum fail show_history(struct log *l, const struct command_args *args, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = node_host_head(l->ctx->host, args->words[0], ref, &head, why);

	if (f == FAIL_NONE)
		f = walk(l, &head, args->given[OPTION_COUNT] ? args->count : UINT64_MAX, why);
	if (f == FAIL_NONE && l->shown == 0 && args->n > 1)
		f = fail_with(why, FAIL_NOTFOUND, "the log has nothing about a mailbox %s", args->words[1]);
	if (l->begins > 0)
		tell_older(l, args->words[0]);
	return f;
}

static int run_log(struct command_ctx *ctx, const struct command_args *args)
{
	struct log l = { .history.store = ctx->host->store, .ctx = ctx };
	struct failure why;
	int code = COMMAND_DONE;

	buf_init(&l.mailbox, 3 * MAILBOX_NAME_MAX);
	l.array = args->given[OPTION_JSON] ? json_array() : NULL;
	if (args->n > 1) {
		put_mailbox(&l.mailbox, args->words[1]);
		l.history.look = find_mailbox;
	}
	if (show_history(&l, args, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	else if (l.array)
		code = command_json(ctx, json_incref(l.array));
	json_decref(l.array);
	buf_finish(&l.mailbox);
	return code;
}

/* A message. ------------------------------------------------------------------------------------------------------- */

enum fail command_read_message(struct source *s, const struct message *m, struct buf *out, struct failure *why)
{
	enum fail f = content_read(s, message_stored(m), out, why);

	return f == FAIL_NOTFOUND && source_is_thin(s) ? hold_fail_absent(why) : f;
}

enum fail command_home(struct command_ctx *ctx, const char *user, struct source *s, struct home **out, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = node_host_head(ctx->host, user, ref, &head, why);

	return f == FAIL_NONE ? home_load(s, &head, out, why) : f;
}

enum fail command_pin_home(struct command_ctx *ctx, const char *user, enum pin_owner owner, struct source *s,
			   struct home **out, struct failure *why)
{
	struct objstore *store = ctx->host->store;
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = node_host_head(ctx->host, user, ref, &head, why);

	if (f == FAIL_NONE && !objstore_pin_ref(store, ref, owner, &head))
		f = fail_with(why, FAIL_NOTFOUND, "%s has no mail here any more", user);
	if (f != FAIL_NONE)
		return f;
	f = home_load(s, &head, out, why);
	if (f != FAIL_NONE)
		objstore_unpin(store, &head, owner);
	return f;
}

void command_unpin_home(struct command_ctx *ctx, enum pin_owner owner, struct home **h)
{
	if (*h)
		objstore_unpin(ctx->host->store, home_commit(*h), owner);
	home_unref(h);
}

static enum fail read_message(struct command_ctx *ctx, const char *const *words, uint32_t uid, struct buf *out,
			      struct failure *why)
{
	struct home *home = NULL;
	struct mailbox *mailbox;
	struct node_host_source patient;
	struct source *source = node_host_source(&patient, ctx->host);
	struct message message;
	enum fail f = command_home(ctx, words[0], source, &home, why);

	if (f == FAIL_NONE)
		f = command_find_mailbox(home, source, view_str(words[1]), &mailbox, why);
	if (f == FAIL_NONE) {
		f = mailbox_message(mailbox, source, uid, &message, why);
		if (f == FAIL_NOTFOUND)
			f = fail_with(why, f, "there is no message with UID %u in %s", uid, words[1]);
	}
	if (f == FAIL_NONE)
		f = command_read_message(source, &message, out, why);
	home_unref(&home);
	return f;
}

static int run_show(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	uint64_t uid;
	struct buf octets;
	int code = COMMAND_DONE;

	if (!view_decimal(view_str(args->words[2]), UID_LAST, &uid) || uid == 0)
		return command_usage(ctx, "'%s' is not a UID", args->words[2]);
	buf_init(&octets, OBJECT_LEN_MAX);
	if (read_message(ctx, args->words, (uint32_t)uid, &octets, &why) == FAIL_NONE)
		ctx->out(ctx, buf_view(&octets));
	else
		code = command_failed(ctx, &why);
	buf_finish(&octets);
	return code;
}

COMMAND(log, "log", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_log, .words = "USER [MAILBOX]", .least = 1, .most = 2,
	.options = TAKES(OPTION_JSON, OPTION_COUNT),
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ONESELF },
	.audit.is_exempt = true,
	.summary = "show the history of a user's mail, newest first",
	.details = "With MAILBOX, shows only the changes to that mailbox.");

COMMAND(show, "show", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_show, .words = "USER MAILBOX UID", .least = 3, .most = 3,
	.users = USERS_ALSO_REMOVED,
	.summary = "print a message exactly as it is stored");
