/* admin/backup/command_check.c - `posthorn backup check`: verifies checksums and, given the key, does a test
 * restore. */
#include "admin/backup/checkout.h"
#include "admin/backup/job.h"
#include "mailbox/account_ref.h"

#include "lib/base/banned.h"

#define TOLD_MAX 10u /* damaged objects reported by name */

/* Checksums. ------------------------------------------------------------------------------------------------------- */

static enum fail check_files(struct backup_job *w, struct failure *why)
{
	const struct catalog_file *run;
	struct catalog c = { 0 };
	struct backup_check_result checked = { 0 };
	enum fail f = catalog_read(w->backup.target, clock_unix_s(w->backup.clock), &c, why);

	if (f == FAIL_NONE)
		f = backup_find_run(&c, 0, &w->backup.mail, &run, why);
	if (f == FAIL_NONE)
		f = backup_check(&w->backup, &c, run, &checked, why);
	if (f == FAIL_NONE && !catalog_sibling(&c, run, BACKUP_REFS))
		f = fail_with(why, FAIL_CORRUPT, "the refs of %s are missing", run->name);
	if (f == FAIL_NONE && checked.damaged > 0)
		f = fail_with(why, FAIL_CORRUPT,
			      "%u of %u packs are damaged or missing; the log names them.  To upload their contents "
			      "again: %s backup run",
			      checked.damaged, checked.packs, called());
	backup_job_end_line(w);
	if (f == FAIL_NONE)
		command_out(w->ctx, "packs: %u, all intact\n", checked.packs);
	catalog_finish(&c);
	return f;
}

/* Test restore. ---------------------------------------------------------------------------------------------------- */

struct checking {
	struct command_ctx *ctx;
	size_t damaged;
	unsigned users;
	uint64_t messages;
	struct source then;
};

static void report(void *ctx, const struct objstore_damage *d)
{
	struct checking *c = ctx;
	struct buf path;

	if (d->coming || c->damaged++ >= TOLD_MAX)
		return;
	buf_init(&path, SIZE_MAX);
	printable_put(&path, view_str(d->path));
	command_err(c->ctx, "damaged in the backup: %s %.*s: %s\n", d->ref, VIEW_FMT(buf_view(&path)), d->what);
	buf_finish(&path);
}

static enum fail count_home(struct checking *c, const struct oid *head, struct failure *why)
{
	struct home *home = NULL;
	enum fail f = home_load(&c->then, head, &home, why);

	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(home, WITH_COLLECTIONS); i++) {
		struct mailbox *m;

		f = home_mailbox(home, &c->then, i, &m, why);
		if (f == FAIL_NONE && i < home_mailboxes(home, ONLY_MAIL))
			c->messages += mailbox_info(m)->messages;
	}
	home_unref(&home);
	return f;
}

/* Counts the users and messages in the backup, loading each account's state. */
static enum fail count_users(struct checking *c, struct objstore *copy, struct failure *why)
{
	struct directory *then = NULL;
	enum fail f = directory_load(copy, &then, why);

	source_blocking(&c->then, copy);
	for (size_t i = 0; f == FAIL_NONE && i < directory_count(then, DIRECTORY_USERS); i++) {
		struct oid head;

		if (!account_head(copy, directory_record(then, DIRECTORY_USERS, i)->name, &head))
			continue; /* the account has no state yet */
		c->users++;
		f = count_home(c, &head, why);
	}
	directory_unref(&then);
	return f;
}

static enum fail check_copy(struct backup_job *w, struct failure *why)
{
	struct checking c = { .ctx = w->ctx };
	struct backup_checkout copy;
	struct buf time;
	enum fail f = backup_checkout_open(&w->backup, 0, &w->secret, &copy, why);

	if (f != FAIL_NONE)
		return f;
	backup_job_end_line(w);
	backup_job_print_choice_notes(w, &copy.catalog, 0);
	f = objstore_fsck(copy.store, report, NULL, &c, why);
	if (f == FAIL_CORRUPT)
		f = fail_with(why, f, "%zu objects of the backup are damaged or missing", c.damaged);
	if (f == FAIL_NONE)
		f = count_users(&c, copy.store, why);
	buf_init(&time, 64);
	rfc3339_put(&time, copy.time);
	if (f == FAIL_NONE)
		command_out(w->ctx, "restored: %llu messages of %u users, as of %.*s\n", (unsigned long long)c.messages,
			    c.users, VIEW_FMT(buf_view(&time)));
	if (f == FAIL_NONE && !copy.complete)
		f = fail_with(why, FAIL_CORRUPT, "this backup is incomplete; to see what is missing: %s backup run",
			      called());
	buf_finish(&time);
	backup_checkout_close(&copy);
	return f;
}

static int run_backup_check(struct command_ctx *ctx, const struct command_args *args)
{
	struct backup_job work;
	struct failure why;
	enum fail f;

	if (args->given[OPTION_ASK])
		return COMMAND_DONE;
	f = backup_job_begin(&work, ctx, &why);
	if (f == FAIL_NONE)
		f = check_files(&work, &why);
	if (f == FAIL_NONE && args->given[OPTION_KEY_STDIN])
		f = check_copy(&work, &why);
	if (f == FAIL_CORRUPT)
		backups_note_outcome(ctx->host, &work.settings, f, NULL, &why);
	backup_job_end(&work);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(backup_check, "backup check", HELP_MAINTENANCE, NO_HOLDER,
	.run = run_backup_check,
	.options = TAKES(OPTION_KEY_STDIN, OPTION_ASK),
	.input = { READS_BACKUP_KEY, .only_with = OPTION_KEY_STDIN },
	.web = { WEB_ADMINS, .is_slow = true },
	.summary = "verify the newest backup",
	.details = "Reads the whole backup and compares it with what was uploaded.  With\n"
		   "--key-stdin, also makes a trial restore and checks each message, which needs\n"
		   "free space equal to the size of the backup.  Exits with 1 if the backup is\n"
		   "damaged.");
