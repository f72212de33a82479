/* admin/backup/command_restore.c - restores mail from a backup, by appending it to the existing mail.
 *
 * Messages that are listed but unreadable get their content back first, in place (admin/backup/heal.h).
 * An account that no server has gets its whole state back before that (admin/backup/revive.h).
 * Only the packs that hold missing messages are fetched (backup/reader.h). */
#include "admin/backup/checkout.h"
#include "admin/backup/heal.h"
#include "admin/backup/job.h"
#include "admin/backup/revive.h"
#include "admin/placement/copies.h"
#include "admin/remote/call.h"
#include "admin/restore/restore_append.h"
#include "admin/restore/restore_keys.h"
#include "admin/restore/subfolders.h"
#include "lib/base/limits.h"
#include "lib/base/parse_time.h"
#include "mailbox/escape.h"
#include "mailbox/runs.h"
#include "mailbox/system_account.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/user_names.h"
#include "mime/mime.h"
#include "objstore/cold.h"
#include "objstore/oid_set.h"
#include "replicate/cluster/unreceived.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

struct bringing {
	struct backup_job *work;
	struct command_ctx *ctx;
	const struct command_args *args;
	struct user_address address; /* of the current user */
	struct backup_checkout copy;
	struct source then;          /* reads the backup */
	struct node_host_source now; /* reads the current state */
	struct restore_append bring;
	const struct home *home; /* the current user's, in the backup */
	struct oid_set
		unreadable;     /* its listed messages that could not be healed; mark 1: it has a readable copy now */
	bool is_lost;           /* no server had the current user's account */
	bool has_tried_keys;    /* restore_keys was called for this user */
	struct view message_id; /* without brackets; empty: any */
	size_t came;            /* messages restored for this user */
	size_t unread;          /* unreadable messages in this mailbox */
	size_t locked;          /* sealed messages in it that cannot be restored */
	size_t lacks;           /* failures reported so far */
};

/* True if the restore can continue: false after a failure of the target or the local disk. */
static bool may_go_on(enum fail f)
{
	return f != FAIL_LATER && f != FAIL_FULL;
}

/* Reports mail that cannot be restored.  A NULL `folder` means the whole account. */
static void note_lacking(struct bringing *b, const struct view *folder, const char *reason)
{
	struct buf line;

	buf_init(&line, 32 * MAILBOX_NAME_MAX);
	printable_put(&line, view_str(b->address.s));
	if (folder) {
		buf_puts(&line, ", ");
		printable_put(&line, *folder);
	}
	backup_job_end_line(b->work);
	command_err(b->ctx, "%.*s: %s\n", VIEW_FMT(buf_view(&line)), reason);
	buf_finish(&line);
	b->lacks++;
}

/* Messages. -------------------------------------------------------------------------------------------------------- */

static bool is_asked_for(const struct bringing *b, struct view octets)
{
	struct buf id;
	bool asked;

	if (b->message_id.len == 0)
		return true;
	buf_init(&id, 8 * MIME_SUBJECT_MAX);
	mime_field(octets, VIEW("Message-ID:"), MIME_SUBJECT_MAX, &id);
	asked = view_equal_nocase(command_bare_id(buf_view(&id)), b->message_id);
	buf_finish(&id);
	return asked;
}

static void tell_keys(struct bringing *b)
{
	backup_job_end_line(b->work);
	command_err(
		b->ctx,
		"note: the keys of the sealed mail of %s are back.  To open them, give the recovery key or the password "
		"of that time: %s seal recover %s.  To see whether new mail is sealed: %s seal status %s\n",
		b->address.s, called(), b->address.s, called(), b->address.s);
}

/* As restore_read, but first gives the account the keys that it has lost since the backup. */
static enum fail read_message(struct bringing *b, const struct message *m, struct restore_content *out,
			      struct failure *why)
{
	enum fail f = restore_read(&b->bring, &b->then, message_stored(m), &m->blob, m->size, out, why);

	if (f != FAIL_LOCKED || b->has_tried_keys || b->message_id.len > 0)
		return f;
	b->has_tried_keys = true;
	f = restore_keys(b->ctx->host, b->bring.user, b->home, &b->then, why);
	if (f != FAIL_NONE)
		return f;
	tell_keys(b);
	restore_content_finish(out);
	return restore_read(&b->bring, &b->then, message_stored(m), &m->blob, m->size, out, why);
}

static void note_readable(struct bringing *b, const struct oid *blob)
{
	struct oid_slot *slot = oid_set_find(&b->unreadable, blob);

	if (slot)
		slot->mark = 1;
}

static enum fail bring_one(struct bringing *b, const struct message *m, struct failure *why)
{
	struct restore_content content;
	enum fail f = read_message(b, m, &content, why);

	if (f == FAIL_NOTFOUND || f == FAIL_CORRUPT) {
		b->unread++;
		f = FAIL_NONE;
	} else if (f == FAIL_LOCKED || (f == FAIL_NONE && content.sealed && b->message_id.len > 0)) {
		b->locked++;
		f = FAIL_NONE;
	} else if (f == FAIL_NONE && is_asked_for(b, buf_view(&content.octets))) {
		f = restore_append_message(&b->bring, &content, m->date, m->flags, m->keywords, why);
		note_readable(b, &m->blob);
		b->came++;
	}
	restore_content_finish(&content);
	return f;
}

/* Adds the blob ids of the mailbox's readable messages to `there`.  The others are restored as copies, which is all
 * that helps if the backup has them in another stored form. */
static enum fail note_there(struct bringing *b, struct home *now, struct view name, struct oid_set *there,
			    struct failure *why)
{
	const struct presence_probe probe = { .store = b->ctx->host->store };
	struct mailbox_cursor c;
	struct message msg;
	struct mailbox *m;
	enum fail f = home_find_any(now, &b->now.source, name, &m, why);

	if (f == FAIL_NONE)
		mailbox_seek_uid(m, 1, &c);
	while (f == FAIL_NONE && (f = mailbox_next(&c, &b->now.source, &msg, NULL, why)) == FAIL_NONE) {
		if (oid_set_find(&b->unreadable, &msg.blob) && presence_of(&probe, &msg) != PRESENCE_HERE)
			continue;
		(void)oid_set_add(there, &msg.blob, NULL);
		note_readable(b, &msg.blob);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Reads the account's newest state into b->bring.earlier, and pins it. */
static enum fail pin_current(struct bringing *b, struct failure *why)
{
	struct objstore *store = b->ctx->host->store;
	char ref[REF_NAME_MAX + 1];
	struct home *next;
	struct oid head;
	enum fail f;

	home_ref_name(b->bring.user, ref);
	if (!objstore_pin_ref(store, ref, PIN_RESTORE, &head))
		return fail_with(why, FAIL_NOTFOUND, "the account has no state yet");
	if (b->bring.earlier && oid_equal(&head, home_commit(b->bring.earlier)))
		return FAIL_NONE;
	f = home_load_after(&b->now.source, &head, b->bring.earlier, &next, why);
	if (f != FAIL_NONE) {
		objstore_unpin(store, &head, PIN_RESTORE);
		return f;
	}
	home_unref(&b->bring.earlier);
	b->bring.earlier = next;
	return FAIL_NONE;
}

static enum fail find_there(struct bringing *b, struct view folder, struct oid_set *there, struct failure *why)
{
	enum fail f = pin_current(b, why);

	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? FAIL_NONE : f;
	f = note_there(b, b->bring.earlier, folder, there, why);
	if (f == FAIL_NONE)
		f = note_there(b, b->bring.earlier, buf_view(&b->bring.into), there, why);
	objstore_unpin(b->ctx->host->store, home_commit(b->bring.earlier), PIN_RESTORE);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static void tell(struct bringing *b, struct view folder, size_t n)
{
	struct buf line;

	buf_init(&line, 16 * MAILBOX_NAME_MAX);
	printable_put(&line, view_str(b->address.s));
	buf_puts(&line, ": ");
	restore_append_put_summary(&b->bring, folder, n, false, &line);
	backup_job_end_line(b->work);
	b->ctx->out(b->ctx, buf_view(&line));
	buf_finish(&line);
}

/* Restores the missing messages, up to the end of the mailbox or the first error. */
static enum fail bring_missing(struct bringing *b, struct mailbox *m, const struct oid_set *there, struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f = FAIL_NONE;

	mailbox_seek_uid(m, 1, &c);
	while (f == FAIL_NONE && (f = mailbox_next(&c, &b->then, &msg, NULL, why)) == FAIL_NONE) {
		if (command_is_gone(b->ctx))
			f = fail_with(why, FAIL_LATER, "interrupted");
		else if (!oid_set_find(there, &msg.blob))
			f = bring_one(b, &msg, why);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static void note_unread(struct bringing *b, struct view folder)
{
	char text[80];

	if (b->unread == 0)
		return;
	(void)snprintf(text, sizeof(text), "%zu message%s missing in this backup", b->unread,
		       b->unread == 1 ? " is" : "s are");
	note_lacking(b, &folder, text);
	b->unread = 0;
}

static void note_locked(struct bringing *b, struct view folder)
{
	char text[160];

	if (b->locked == 0)
		return;
	(void)snprintf(text, sizeof(text), "%zu message%s sealed%s", b->locked, b->locked == 1 ? " is" : "s are",
		       b->message_id.len > 0 ? ", so --message-id cannot be matched; restore the whole folder"
					     : " to a key that neither the account nor this backup has");
	note_lacking(b, &folder, text);
	b->locked = 0;
}

/* Restores a mailbox, skipping messages that are already in it or in the destination mailbox. */
static enum fail bring_folder(struct bringing *b, struct mailbox *m, struct failure *why)
{
	struct view folder = mailbox_info(m)->name;
	size_t before = b->came;
	struct oid_set there;
	struct failure other;
	enum fail f = restore_append_set_target(&b->bring, b->args, b->copy.time, folder, why), flushed;

	if (f != FAIL_NONE)
		return f;
	oid_set_init(&there, rng_u64(b->ctx->host->rng));
	f = find_there(b, folder, &there, why);
	if (f == FAIL_NONE)
		f = bring_missing(b, m, &there, why);
	oid_set_finish(&there);
	note_unread(b, folder);
	note_locked(b, folder);
	if (!may_go_on(f))
		return f;
	flushed = restore_append_flush(&b->bring, f == FAIL_NONE ? why : &other);
	if (flushed == FAIL_NONE && b->came > before)
		tell(b, folder, b->came - before);
	return f == FAIL_NONE ? flushed : f;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

static enum fail bring_home(struct bringing *b, struct home *home, struct failure *why)
{
	enum fail f = FAIL_NONE;
	bool any = false;

	for (unsigned i = 0; i < home_mailboxes(home, WITH_COLLECTIONS) && f == FAIL_NONE; i++) {
		struct mailbox *m;

		if (!subfolders_include(b->args->folder ? view_str(b->args->folder) : VIEW_NONE,
					home_mailbox_name(home, i), NULL))
			continue;
		any = true;
		f = home_mailbox(home, &b->then, i, &m, why);
		if (f == FAIL_NONE)
			f = bring_folder(b, m, why);
		if (f != FAIL_NONE && may_go_on(f)) {
			struct view folder = home_mailbox_name(home, i);

			note_lacking(b, &folder, why->text);
			f = FAIL_NONE;
		}
	}
	if (f == FAIL_NONE && !any)
		f = fail_with(why, FAIL_NOTFOUND, "%.*s had no mailbox %s at that time",
			      VIEW_FMT(view_str(b->address.s)), b->args->folder);
	return f;
}

/* Finds the user's account in the backup.  A user who was named gets that of a predecessor, which undoes a removal. */
static bool find_account(struct bringing *b, struct view user, struct oid *head)
{
	struct directory *d = b->ctx->host->directory(b->ctx->host);
	struct user_removal former = { 0 };
	char ref[REF_NAME_MAX + 1];
	bool found;

	home_ref_name(user, ref);
	found = backup_reader_ref(b->copy.reader, ref, head);
	while (!found && b->args->n == 1 && !b->is_lost &&
	       user_next_predecessor(d, directory_address(d, user), &former)) {
		home_ref_name(former.key, ref);
		found = backup_reader_ref(b->copy.reader, ref, head);
	}
	if (found && former.key.len > 0)
		command_err(b->ctx, "note: this is the mail of the removed user who had the address %s\n",
			    b->address.s);
	directory_unref(&d);
	return found;
}

static bool is_selective(const struct bringing *b)
{
	return b->args->folder || b->message_id.len > 0;
}

/* Fills b->unreadable.  Reading everything would download the bucket, and takes too long for a single folder. */
static enum fail heal(struct bringing *b, struct failure *why)
{
	struct node_host *h = b->ctx->host;
	const bool verifies = !is_selective(b) && !objstore_has_bucket(h->store);
	struct unreadable_list left;
	size_t healed;
	const enum fail f = backup_heal_account(h, b->copy.reader, b->bring.user, verifies, &healed, &left, why);

	for (size_t i = 0; i < left.n; i++)
		(void)oid_set_add(&b->unreadable, &left.at[i].message, NULL);
	unreadable_finish(&left);
	if (f != FAIL_NONE && may_go_on(f)) /* a damaged tree; the other mailboxes can still be restored */
		note_lacking(b, NULL, why->text);
	if (healed > 0 && !b->is_lost) {
		backup_job_end_line(b->work);
		command_out(b->ctx, "%s: %zu unreadable message%s repaired in place\n", b->address.s, healed,
			    healed == 1 ? " was" : "s were");
	}
	b->came += healed;
	return may_go_on(f) ? FAIL_NONE : f;
}

/* Returns the number of messages that stay unreadable.  They fail only a restore of the whole account. */
static size_t tell_unreadable(struct bringing *b)
{
	char text[120];
	size_t n = 0;

	for (size_t i = 0; i < b->unreadable.room; i++)
		n += b->unreadable.slots[i].used && !b->unreadable.slots[i].mark;
	(void)snprintf(text, sizeof(text), "%zu message%s unreadable, and in neither this backup nor a connected node",
		       n, n == 1 ? " is" : "s are");
	if (n > 0 && is_selective(b))
		command_err(b->ctx, "note: %s has other messages that are unreadable; to list them: %s fsck\n",
			    b->address.s, called());
	else if (n > 0)
		note_lacking(b, NULL, text);
	return n;
}

static enum fail revive(struct bringing *b, struct failure *why)
{
	size_t n_held;
	const enum fail f = b->is_lost ? backup_revive(b->ctx, b->bring.user, b->home, &b->then, &n_held, why)
				       : backup_revive_resume(b->ctx, b->bring.user, b->home, &b->then, &n_held, why);

	if (f != FAIL_NONE)
		return f;
	backup_job_end_line(b->work);
	if (b->is_lost)
		command_out(b->ctx,
			    "%s: the lost account is back as it is in this backup, with its filters and shares\n",
			    b->address.s);
	if (n_held > 0)
		command_err(b->ctx, "note: queued mail of %s may have been sent since, and is held: %s queue list\n",
			    b->address.s, called());
	b->came += b->is_lost;
	return FAIL_NONE;
}

static void tell_nothing_missing(struct bringing *b)
{
	const char *text = "nothing to restore: all mail in the backup is still in place";

	if (b->message_id.len > 0)
		text = "no such message is missing";
	else if (b->args->folder)
		text = "nothing to restore: the mail of this folder and its subfolders is still in place";
	command_out(b->ctx, "%.*s: %s\n", VIEW_FMT(view_str(b->address.s)), text);
}

static enum fail bring_user(struct bringing *b, struct view user, struct failure *why)
{
	struct home *home = NULL;
	size_t lacked = b->lacks, unreadable = 0;
	struct oid head;
	enum fail f;

	b->bring.user = user;
	b->address = user_address(b->ctx->host, user);
	b->came = 0;
	b->has_tried_keys = false;
	if (!find_account(b, user, &head))
		return fail_with(why, FAIL_NOTFOUND, "%.*s is not in this backup; try another backup with --at",
				 VIEW_FMT(view_str(b->address.s)));
	oid_set_init(&b->unreadable, rng_u64(b->ctx->host->rng));
	f = home_load(&b->then, &head, &home, why);
	b->home = home;
	if (f == FAIL_NONE)
		f = revive(b, why);
	if (f == FAIL_NONE)
		f = heal(b, why);
	if (f == FAIL_NONE)
		f = bring_home(b, home, why);
	home_unref(&home);
	backup_job_end_line(b->work);
	if (f == FAIL_NONE)
		unreadable = tell_unreadable(b);
	oid_set_finish(&b->unreadable);
	if (f == FAIL_NONE && b->lacks == lacked && !is_selective(b))
		unreceived_strike(b->ctx->host, user);
	if (f == FAIL_NONE && b->came == 0 && b->lacks == lacked && unreadable == 0)
		tell_nothing_missing(b);
	return f;
}

/* The users of other servers. -------------------------------------------------------------------------------------- */

static void add_option(json_t *words, const char *option, const char *value)
{
	if (!value)
		return;
	(void)json_array_append_new(words, json_string(option));
	(void)json_array_append_new(words, json_make_text(view_str(value)));
}

static void add_time_option(json_t *words, const char *option, int64_t at)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	rfc3339_put(&text, at);
	buf_putc(&text, '\0');
	add_option(words, option, at ? (const char *)text.at : NULL);
	buf_finish(&text);
}

static void note_exit_code(void *arg, const struct node_id *node, json_t *code)
{
	struct bringing *b = arg;

	(void)node;
	b->lacks += json_integer_value(code) != COMMAND_DONE;
}

/* Names the backup by its time, so that all servers read the same one, even if another is made meanwhile. */
static struct remote_call call_for(const struct bringing *b, struct view whom)
{
	json_t *words = json_pack("[s, s, o, s]", "backup", "restore", json_make_text(whom), "--key-stdin");

	if (b->copy.time <= clock_unix_s(b->ctx->host->clock)) /* --at refuses the future */
		add_time_option(words, "--at", b->copy.time);
	add_time_option(words, "--as-of", b->work->settings.place.as_of);
	add_option(words, "--folder", b->args->folder);
	add_option(words, "--into", b->args->into);
	add_option(words, "--message-id", b->args->message_id);
	return (struct remote_call){ .task = "command", .request = words, .input = b->ctx->input };
}

static enum fail bring_elsewhere(struct bringing *b, struct failure *why)
{
	struct remote_call call = call_for(b, VIEW("--all"));
	const enum fail f = remote_call_all(b->ctx, &call, note_exit_code, b, why);

	remote_call_finish(&call);
	return f;
}

/* Has a holder restore an account that no server has. */
static enum fail bring_lost(struct bringing *b, const struct directory *d, struct view user, struct failure *why)
{
	struct directory_node holder;
	struct remote_call call;
	size_t at = 0;
	enum fail f;

	b->address = user_address(b->ctx->host, user);
	if (is_selective(b) || b->args->into)
		return fail_with(why, FAIL_REFUSED,
				 "no server has the account, so all of it must be restored: %s backup restore %s",
				 called(), b->address.s);
	if (placement_role(d, identity_id(b->ctx->host->identity), user) == PLACEMENT_HOLDER) {
		b->is_lost = true;
		f = bring_user(b, user, why);
		b->is_lost = false;
		return f == FAIL_NONE ? b->ctx->host->migrate_account(b->ctx->host, user, why) : f;
	}
	if (b->ctx->caller || !placement_next_holder(d, user, &at, &holder))
		return fail_with(why, FAIL_LATER, "the holders of %s are changing; repeat the command", b->address.s);
	call = call_for(b, view_str(b->address.s));
	f = remote_call_node(b->ctx, &holder.id, &call, why);
	if (f == FAIL_NONE)
		note_exit_code(b, &holder.id, call.answer);
	remote_call_finish(&call);
	return f;
}

/* All users. ------------------------------------------------------------------------------------------------------- */

struct removed {
	struct command_ctx *ctx;
	const struct directory *now;
};

/* Prints a note if the ref belongs to a removed user, whose mail cannot be restored. */
static void name_if_removed(void *ctx, struct view ref)
{
	const struct removed *r = ctx;
	struct directory_user user;
	struct buf name;

	buf_init(&name, REF_NAME_MAX);
	if (view_starts(ref, VIEW(OBJSTORE_MAIL)) && unescape_name(&name, view_from(ref, strlen(OBJSTORE_MAIL))) &&
	    !view_equal(buf_view(&name), CLUSTER_HOME) && !directory_user(r->now, buf_view(&name), &user) &&
	    !(user_is_retired(r->now, buf_view(&name)) &&
	      user_with_address(r->now, directory_address(r->now, buf_view(&name)))))
		command_err(r->ctx,
			    "note: user %.*s no longer exists; to restore the account's mail, first run: %s "
			    "user add %.*s\n",
			    VIEW_FMT(directory_address(r->now, buf_view(&name))), called(),
			    VIEW_FMT(directory_address(r->now, buf_view(&name))));
	buf_finish(&name);
}

static enum fail bring_all(struct bringing *b, const struct directory *d, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS) && may_go_on(f); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (remote_is_assigned(b->ctx, d, user))
			f = bring_user(b, user, why);
		else if (!b->ctx->caller && copies_are_lost(b->ctx->host, d, user))
			f = bring_lost(b, d, user, why);
		else
			continue;
		if (f == FAIL_FULL && b->bring.over_quota) /* other users have their own quotas */
			f = FAIL_REFUSED;
		if (f == FAIL_NOTFOUND) /* the user was created after the backup */
			command_err(b->ctx, "note: %s\n", why->text);
		else if (f != FAIL_NONE && may_go_on(f))
			note_lacking(b, NULL, why->text);
	}
	if (may_go_on(f) && !b->ctx->caller)
		backup_reader_each_ref(b->copy.reader, name_if_removed, &(struct removed){ b->ctx, d });
	return may_go_on(f) ? FAIL_NONE : f;
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static enum fail read_words(struct bringing *b, const struct directory *d, int64_t *at, struct directory_user *user,
			    struct failure *why)
{
	const struct command_args *args = b->args;
	enum fail f = node_host_check_home(b->ctx->host, why);

	*at = 0;
	if (f == FAIL_NONE && (args->n == 1) == args->given[OPTION_EVERYBODY])
		f = fail_with(why, FAIL_REFUSED, "name a user, or use --all");
	if (f == FAIL_NONE && args->at)
		f = parse_time(view_str(args->at), clock_unix_s(b->ctx->host->clock), at, why);
	if (f == FAIL_NONE)
		f = restore_append_check_target(args, why);
	if (f == FAIL_NONE && args->n == 1 && !directory_user(d, view_str(args->words[0]), user))
		f = fail_with(why, FAIL_NOTFOUND,
			      "there is no user %s; to list users: %s user list; if the user was removed, first run: "
			      "%s user add %s",
			      args->words[0], called(), called(), args->words[0]);
	if (args->message_id)
		b->message_id = command_bare_id(view_str(args->message_id));
	return f;
}

/* Reports a missing tree as FAIL_CORRUPT, because FAIL_NOTFOUND would mean the end of a mailbox. */
static enum fail read_then(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			   struct failure *why)
{
	struct bringing *b = (struct bringing *)((uint8_t *)s - offsetof(struct bringing, then));
	enum fail f = backup_reader_read(b->copy.reader, id, type, out, why);

	return f == FAIL_NOTFOUND ? fail_with(why, FAIL_CORRUPT, "this backup has no list of its contents") : f;
}

static enum fail bring_asked(struct bringing *b, const struct directory *d, const struct directory_user *user,
			     struct failure *why)
{
	enum fail f;

	b->then = (struct source){ .read = read_then };
	(void)node_host_source(&b->now, b->ctx->host);
	restore_append_init(&b->bring, b->ctx, VIEW_NONE);
	if (b->args->n == 0)
		f = bring_all(b, d, why);
	else if (copies_are_lost(b->ctx->host, d, user->name))
		f = bring_lost(b, d, user->name, why);
	else
		f = bring_user(b, user->name, why);
	restore_append_finish(&b->bring);
	if (f == FAIL_NONE && b->args->n == 0)
		f = bring_elsewhere(b, why);
	if (f == FAIL_NONE && b->lacks)
		f = fail_with(why, FAIL_CORRUPT, "some mail was not restored; try another backup with --at");
	return f;
}

static int run_backup_restore(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct backup_job work;
	struct bringing b = { .work = &work, .ctx = ctx, .args = args, .copy.folder = -1 };
	struct directory_user user = { 0 };
	struct failure why;
	int64_t at;
	enum fail f = read_words(&b, d, &at, &user, &why);

	if (f == FAIL_NONE && !args->given[OPTION_ASK]) {
		f = backup_job_begin_as_of(&work, ctx, args->as_of, &why);
		if (f == FAIL_NONE)
			f = backup_checkout_open_lazy(&work.backup, at, &work.secret, &b.copy, &why);
		if (f == FAIL_NONE) {
			backup_job_print_choice_notes(&work, &b.copy.catalog, at);
			f = bring_asked(&b, d, &user, &why);
			backup_checkout_close(&b.copy);
		}
		backup_job_end(&work);
	}
	directory_unref(&d);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(backup_restore, "backup restore", HELP_MAINTENANCE, HOLDER_OF_USER,
	.run = run_backup_restore, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_KEY_STDIN, OPTION_EVERYBODY, OPTION_AT, OPTION_AS_OF, OPTION_FOLDER, OPTION_MESSAGE_ID,
			 OPTION_TARGET, OPTION_ASK),
	.input = { READS_BACKUP_KEY },
	.routing = { .revives = true },
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "restore mail from a backup, keeping current mail",
	.details = "Prompts for the key that backup init printed.  Messages that have since been\n"
		   "moved or deleted are copied to a mailbox such as \"Restored 2026-12-18/INBOX\".\n"
		   "The node must be running.");
