/* main/offline/init_from.c - restores a site from a backup (init_from.h).
 *
 * (I1) The refs are written last (backup/fetch.c), so until then the store is empty.
 * (I2) This node takes a lane that was never used, and the old nodes leave.  So its UIDs differ from those that they
 *      assigned after the backup.  In accounts that do not assign UIDs by lane yet, it skips far ahead.
 * (I3) Queued mail may have been sent since the backup.  The data directory counts as a copy (place.h), so the mail is
 *      held.
 * (I4) Two sites must not prune each other's backups, so the new site has no backup target.  Nor does it keep
 *      what the old servers have saved of themselves (admin/backup/saved_server.h).
 * (I5) The old site may still be running, so the new one changes no DNS record before `dns publish`. */
#include "main/offline/init_from.h"

#include <unistd.h>

#include "admin/backup/checkout.h"
#include "admin/backup/saved_server.h"
#include "backup/fetch.h"
#include "lib/base/progname.h"
#include "mailbox/op.h"
#include "mailbox/renew.h"
#include "mailbox/system_account.h"
#include "main/offline/stopped.h"
#include "migrate/migrate.h"
#include "replicate/cluster/place.h"
#include "replicate/cluster/takeover.h"
#include "services/dns/dns_table.h"

#include "lib/base/banned.h"

#define OLD_S 2

struct founding {
	struct node_host *host;
	const struct conf *conf;
	struct directory *directory; /* the newest */
	char *trusted_key;           /* the SSH host key that was accepted without --host-key, or NULL */
	size_t messages;
};

/* Fetching. -------------------------------------------------------------------------------------------------------- */

static void note_ref(void *ctx, const char *name, const struct oid *id)
{
	(void)name;
	(void)id;
	*(bool *)ctx = true;
}

enum fail init_from_check_unused(const struct conf *conf, struct failure *why)
{
	struct node_host *host;
	bool used = false;
	enum fail f = stopped_open(conf, &host, why);

	if (f != FAIL_NONE)
		return f;
	objstore_each_ref(host->store, "refs/", note_ref, &used);
	stopped_close(&host);
	return used ? fail_with(why, FAIL_EXISTS,
				"%s already has users or mail; a backup can only be restored into an unused data "
				"directory: set `data` in %s",
				conf->data, conf->path)
		    : FAIL_NONE;
}

static void tell_choice(const struct catalog *c, const struct age_key *public)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	backup_put_choice_notes(c, 0, public, &line);
	(void)fwrite(line.at, 1, line.len, stderr);
	buf_finish(&line);
}

static void tell_inherited(const struct backup *b)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	backup_put_inherited_note(b, &line);
	if (line.len > 0)
		(void)fwrite(line.at, 1, line.len, stderr);
	buf_finish(&line);
}

static enum fail fetch(struct founding *s, const struct init_from *from, int64_t *time, struct failure *why)
{
	struct backup b = { .clock = clock_system(), .rng = rng_system(), .progress = from->progress };
	struct age_key public = age_public(&from->secret);
	const struct catalog_file *run;
	struct catalog c = { 0 };
	enum fail f = backup_target_open(&from->place, &b.target, why);

	if (f == FAIL_NONE)
		f = catalog_read(b.target, clock_unix_s(b.clock), &c, why);
	run = f == FAIL_NONE ? catalog_run(&c, 0, &public) : NULL;
	if (f == FAIL_NONE && !run && catalog_run(&c, 0, NULL))
		f = fail_with(why, FAIL_REFUSED, "wrong key: all backups in %s were encrypted with another key",
			      from->place.address);
	else if (f == FAIL_NONE && !run)
		f = fail_with(why, FAIL_NOTFOUND, "there is no backup in %s", from->place.address);
	if (f == FAIL_NONE && run) {
		tell_choice(&c, &public);
		*time = catalog_stem_time(view_str(run->run.s));
		f = backup_fetch(&b, &c, run, &from->secret, s->conf->data, why);
		tell_inherited(&b);
	}
	if (f == FAIL_NONE && !from->place.host_key && backup_target_host_key(b.target))
		s->trusted_key = mem_str(view_str(backup_target_host_key(b.target)));
	catalog_finish(&c);
	backup_target_close(&b.target);
	return f;
}

/* Compares a host key that was trusted on first use with the one that the old site had pinned, which is in its backup.
 */
static void tell_trusted_key(const struct founding *s, const char *address)
{
	struct failure unused;
	struct backups old;
	const char *pinned = backups_read(s->host, &old, &unused) == FAIL_NONE ? old.place.host_key : NULL;

	if (pinned && strcmp(pinned, s->trusted_key) != 0)
		(void)fprintf(
			stderr,
			"warning: %s presented the host key %s, but the old site had pinned %s for %s.  Unless the key "
			"was changed or the backup moved on purpose, another host has answered: change the "
			"target's credentials, and restore into an empty data directory with --host-key\n",
			address, s->trusted_key, pinned, old.place.address);
	else
		(void)fprintf(stderr, "note: %s presented the host key %s%s\n", address, s->trusted_key,
			      pinned ? ", which the old site had pinned" : "");
	backups_finish(&old);
}

/* (I3) The sender compares whole seconds to tell mail queued before its start from new mail
 * (queue/outbound/sender.c). */
static void let_mail_be_old(int64_t time)
{
	struct clock *clock = clock_system();
	int64_t passed;

	while ((passed = clock_unix_s(clock) - time) >= 0 && passed <= OLD_S)
		usleep(50000);
}

/* The accounts. ---------------------------------------------------------------------------------------------------- */

typedef enum fail home_work(struct founding *s, struct source *source, struct view user, struct home *h,
			    struct failure *why);

/* Calls `each` for the account of every user who has one. */
static enum fail each_home(struct founding *s, struct source *source, home_work *each, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < directory_count(s->directory, DIRECTORY_USERS) && f == FAIL_NONE; i++) {
		struct view user = directory_record(s->directory, DIRECTORY_USERS, i)->name;
		struct home *home = NULL;

		f = home_load_user(source, user, &home, why);
		if (home)
			f = each(s, source, user, home, why);
		home_unref(&home);
	}
	return f;
}

/* (I2) Skips the UIDs that the old nodes may have assigned. */
static enum fail skip_given(struct founding *s, struct source *source, struct view user, struct home *h,
			    struct failure *why)
{
	struct renewal by = { .time = clock_unix_s(s->host->clock),
			      .lane = directory_lane(s->directory, identity_id(s->host->identity)),
			      .user = user,
			      .node = view_str(s->conf->name),
			      .skips = true };
	struct change *c;
	struct home *next;
	char ref[REF_NAME_MAX + 1];
	enum fail f;

	if (home_is_shared(h))
		return FAIL_NONE;
	c = change_create();
	by.run = run_start_in(s->host->store, h, s->directory, user, by.lane);
	f = home_renew(h, source, &by, &next, c, why);
	if (f == FAIL_NONE) {
		home_ref_name(user, ref);
		change_move_ref(c, ref, home_commit(h), home_commit(next));
		f = objstore_commit(s->host->store, c, why);
		home_unref(&next);
	}
	change_destroy(&c);
	return f;
}

/* (I4), (I5) Settings. --------------------------------------------------------------------------------------------- */

/* Applies an op to the system account, and takes the reference. */
static enum fail apply_op(struct founding *s, struct source *source, struct op *op, struct failure *why)
{
	struct objstore *store = s->host->store;
	struct change *c = change_create();
	struct home *home = NULL, *next = NULL;
	struct op_result result = { 0 };
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = FAIL_NONE;

	op->time = clock_unix_s(s->host->clock);
	op->author = CLUSTER_HOME;
	op->node = view_str(s->conf->name);
	op->lane = directory_lane(s->directory, identity_id(s->host->identity));
	home_ref_name(CLUSTER_HOME, ref);
	if (objstore_ref(store, ref, &head))
		f = home_load(source, &head, &home, why);
	if (home) {
		op->run = run_start_in(store, home, s->directory, CLUSTER_HOME, op->lane);
		f = home_apply(home, source, op, &next, c, &result, why);
	}
	if (f == FAIL_NONE && next && result.changed) {
		change_move_ref(c, ref, &head, home_commit(next));
		f = objstore_commit(store, c, why);
	}
	arena_finish(&result.arena);
	home_unref(&next);
	home_unref(&home);
	change_destroy(&c);
	op_unref(&op);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail drop_record(struct founding *s, struct source *source, struct view name, struct failure *why)
{
	return apply_op(s, source, op_create_record(BACKUP_TABLE, name, VIEW_NONE), why);
}

static enum fail drop_saved_servers(struct founding *s, struct source *source, struct failure *why)
{
	struct table_records all = { 0 };
	struct home *home = NULL;
	enum fail f = home_load_user(source, CLUSTER_HOME, &home, why);

	if (home)
		f = home_read_table(home, source, BACKUP_TABLE, &all, why);
	for (size_t i = 0; i < all.n && f == FAIL_NONE; i++)
		if (saved_server_is_record(all.at[i]->name))
			f = drop_record(s, source, all.at[i]->name, why);
	table_records_finish(&all);
	home_unref(&home);
	return f;
}

static enum fail pause_dns_updates(struct founding *s, struct source *source, struct failure *why)
{
	struct table_records domains = { 0 };
	enum fail f = cluster_table_read(s->host, DNS_TABLE, &domains, why);
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	table_put_edit(&edits, '+', "automatic", VIEW("no"));
	for (size_t i = 0; i < domains.n && f == FAIL_NONE; i++) {
		const struct view name = domains.at[i]->name;

		if (!record_has(domains.at[i], "automatic", VIEW("yes")))
			continue;
		f = apply_op(s, source, op_create_record(DNS_TABLE, name, buf_view(&edits)), why);
		(void)fprintf(stderr,
			      "note: DNS updates are paused; to move the mail to this site: %s dns publish %.*s\n",
			      called(), VIEW_FMT(name));
	}
	buf_finish(&edits);
	table_records_finish(&domains);
	return f;
}

/* Entry point. ----------------------------------------------------------------------------------------------------- */

static enum fail count(struct founding *s, struct source *source, struct view user, struct home *h, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct mailbox *m;

	(void)user;
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL) && f == FAIL_NONE; i++) {
		f = home_mailbox(h, source, i, &m, why);
		s->messages += f == FAIL_NONE ? mailbox_info(m)->messages : 0;
	}
	return f;
}

static enum fail found(struct founding *s, struct source *source, struct failure *why)
{
	enum fail f = cluster_take_over(s->host, &s->directory, why); /* (I2) */

	if (f == FAIL_NONE)
		f = pause_dns_updates(s, source, why);
	if (f == FAIL_NONE)
		f = each_home(s, source, skip_given, why);
	if (f == FAIL_NONE)
		f = drop_record(s, source, VIEW("target"), why);
	if (f == FAIL_NONE)
		f = drop_record(s, source, VIEW("last"), why);
	if (f == FAIL_NONE)
		f = drop_record(s, source, VIEW("work"), why);
	if (f == FAIL_NONE)
		f = drop_saved_servers(s, source, why);
	if (f == FAIL_NONE)
		f = place_renew(s->conf->data, why); /* (I3) */
	if (f == FAIL_NONE)
		stopped_migrate(s->host, &s->directory);
	return f;
}

enum restored_as { AS_NEW_CLUSTER, AS_COPY };

static enum fail take_store(struct founding *s, enum restored_as as, struct init_from_result *out, struct failure *why)
{
	struct source source;
	enum fail f = s->host->damage ? fail_with(why, s->host->damage->class, "%s", s->host->damage->text) : FAIL_NONE;

	source_blocking(&source, s->host->store);
	if (f == FAIL_NONE && as == AS_NEW_CLUSTER)
		f = found(s, &source, why);
	if (f == FAIL_NONE)
		f = each_home(s, &source, count, why);
	out->users = directory_count(s->directory, DIRECTORY_USERS);
	out->messages = s->messages;
	return f;
}

static enum fail restore(const struct conf *conf, const struct init_from *from, enum restored_as as,
			 struct init_from_result *out, struct failure *why)
{
	struct founding s = { .conf = conf };
	enum fail f = migrate_expect_old_data(conf->data, why);

	*out = (struct init_from_result){ 0 };
	if (f == FAIL_NONE)
		f = fetch(&s, from, &out->time, why);
	if (f == FAIL_NONE && as == AS_COPY)
		f = place_forget(conf->data, why);
	if (f == FAIL_NONE)
		f = stopped_open(conf, &s.host, why);
	if (f == FAIL_NONE && s.trusted_key)
		tell_trusted_key(&s, from->place.address);
	mem_free(s.trusted_key);
	if (f != FAIL_NONE)
		return f;
	s.directory = s.host->directory(s.host);
	f = take_store(&s, as, out, why);
	directory_unref(&s.directory);
	stopped_close(&s.host);
	let_mail_be_old(out->time);
	return f;
}

enum fail init_from_backup(const struct conf *conf, const struct init_from *from, struct init_from_result *out,
			   struct failure *why)
{
	const enum fail f = init_from_check_unused(conf, why);

	return f == FAIL_NONE ? restore(conf, from, AS_NEW_CLUSTER, out, why) : f;
}

enum fail init_from_copy(const struct conf *conf, const struct init_from *from, struct init_from_result *out,
			 struct failure *why)
{
	return restore(conf, from, AS_COPY, out, why);
}
