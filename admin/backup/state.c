/* admin/backup/state.c - the cluster's backup records (state.h). */
#include "admin/backup/state.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/backup/holders.h"
#include "admin/backup/omit_transient.h"
#include "admin/backup/saved_server.h"
#include "admin/health/monitor.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/resumable.h"
#include "lib/base/units.h"
#include "mailbox/users/placement.h"
#include "objstore/promise.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define TARGET  VIEW("target")
#define LAST    VIEW("last")
#define WORK    VIEW("work")
#define NICE    10             /* mail has priority */
#define TELL_S  600            /* heartbeat interval of a running backup */
#define FOLDER  "backup-lists" /* locked during a backup */
#define LOOK_MS 100

/* String fields, which may be absent. */
static const struct {
	const char *key;
	size_t at;
} texts[] = {
	{ "address", offsetof(struct backup_target_config, address) },
	{ "endpoint", offsetof(struct backup_target_config, endpoint) },
	{ "region", offsetof(struct backup_target_config, region) },
	{ "host-key", offsetof(struct backup_target_config, host_key) },
};

#define N_TEXTS (sizeof(texts) / sizeof(texts[0]))

static const char **text_at(struct backup_target_config *p, size_t i)
{
	return (const char **)((uint8_t *)p + texts[i].at);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* "address" is a set-valued key in all records (record_key_is_set), so partitioned nodes may each have added a
 * value. */
static struct view newest_value(const struct record *r, const char *key)
{
	const struct record_line *newest = NULL;

	for (size_t i = 1; i < r->n; i++) {
		const struct record_line *l = &r->lines[i];

		if (view_equal(l->key, view_str(key)) && (!newest || stamp_is_newer(l->stamp, newest->stamp)))
			newest = l;
	}
	return newest ? newest->value : VIEW_NONE;
}

static enum fail read_target(const struct record *r, struct backups *out, struct failure *why)
{
	struct buf secret;
	uint64_t since;
	enum fail f;

	for (size_t i = 0; i < N_TEXTS; i++) {
		struct view value = newest_value(r, texts[i].key);

		if (value.len > 0 && !view_equal(value, VIEW("-")))
			*text_at(&out->place, i) = arena_str(&out->arena, value);
	}
	buf_init(&secret, RECORD_LEN_MAX);
	if (buf_unbase64(&secret, record_value(r, "secret")) && secret.len > 0)
		out->place.secret = arena_str(&out->arena, buf_view(&secret));
	if (secret.at)
		explicit_bzero(secret.at, secret.room);
	buf_finish(&secret);
	if (view_equal(record_value(r, "append-only"), record_value(r, "key")))
		out->place.access = BACKUP_APPEND_ONLY;
	out->since = record_created(r);
	if (view_decimal(record_value(r, "since"), INT64_MAX, &since)) /* when the current target was set up */
		out->since = (int64_t)since;
	f = age_read_public(record_value(r, "key"), &out->mail, why);
	if (f == FAIL_NONE)
		f = age_read_secret(record_value(r, "lists"), &out->lists, why);
	if (f == FAIL_NONE && !out->place.address)
		f = fail_with(why, FAIL_CORRUPT,
			      "the backup settings have no target address; set up backups again: %s backup init",
			      called());
	return f;
}

/* Reads a record of a time and a node. */
static void read_moment(const struct record *r, struct arena *arena, int64_t *at, struct view *node)
{
	uint64_t seconds = 0;

	if (!r)
		return;
	(void)view_decimal(record_value(r, "at"), INT64_MAX, &seconds);
	*at = (int64_t)seconds;
	*node = arena_copy(arena, record_value(r, "node"));
}

/* Discards times in the future, which come from a wrong clock. */
static void drop_future(struct backups *b, int64_t now)
{
	b->is_age_unknown = clock_is_future(b->good ? b->good : b->since, now);
	if (b->is_age_unknown)
		b->good = 0;
	if (clock_is_future(b->worked, now))
		b->worked = 0;
}

enum fail backups_read(struct node_host *host, struct backups *out, struct failure *why)
{
	const struct record *target;
	struct table_records all = { 0 };
	enum fail f = cluster_table_read(host, BACKUP_TABLE, &all, why);

	*out = (struct backups){ .place.scratch = host->data };
	arena_init(&out->arena);
	target = cluster_table_find(&all, TARGET);
	if (f == FAIL_NONE && !target)
		f = fail_with(why, FAIL_NOTFOUND, "backups are not set up; to set them up: %s backup init /srv/backup",
			      called());
	else if (f == FAIL_NONE)
		f = read_target(target, out, why);
	if (f == FAIL_NONE) {
		read_moment(cluster_table_find(&all, LAST), &out->arena, &out->good, &out->by);
		read_moment(cluster_table_find(&all, WORK), &out->arena, &out->worked, &out->worker);
		out->is_self_saved = saved_server_is_in(&all, identity_id(host->identity));
		drop_future(out, clock_unix_s(host->clock));
	}
	table_records_finish(&all);
	if (f != FAIL_NONE)
		backups_finish(out);
	return f;
}

void backups_finish(struct backups *b)
{
	age_forget(&b->lists);
	arena_finish(&b->arena);
	arena_init(&b->arena);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static enum fail drop(struct node_host *host, struct view name, struct failure *why)
{
	enum fail f = cluster_table_change(host, BACKUP_TABLE, name, VIEW_NONE, why);

	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* Removes the addresses of earlier targets, to which the new address would otherwise be added. */
static enum fail drop_addresses(struct node_host *host, struct buf *edits, struct failure *why)
{
	struct table_records all = { 0 };
	enum fail f = cluster_table_read(host, BACKUP_TABLE, &all, why);
	const struct record *target = cluster_table_find(&all, TARGET);

	for (size_t i = 1; target && i < target->n; i++)
		if (view_equal(target->lines[i].key, VIEW("address")))
			table_put_edit(edits, '-', "address", target->lines[i].value);
	table_records_finish(&all);
	return f;
}

static void put_secret(struct buf *edits, const char *secret)
{
	struct buf text;

	buf_init(&text, RECORD_LEN_MAX);
	if (secret)
		buf_base64(&text, view_str(secret));
	else
		buf_putc(&text, '-');
	table_put_edit(edits, '+', "secret", buf_view(&text));
	explicit_bzero(text.at, text.room);
	buf_finish(&text);
}

/* The value is the public key, so that the line lapses when a node of an earlier version sets up another target. */
static void put_append_only(struct buf *edits, const struct backups *b)
{
	struct buf key;

	if (b->place.access != BACKUP_APPEND_ONLY)
		return;
	buf_init(&key, RECORD_LEN_MAX);
	age_put_public(&b->mail, &key);
	table_put_edit(edits, '+', "append-only", buf_view(&key));
	buf_finish(&key);
}

enum fail backups_write(struct node_host *host, const struct backups *b, struct failure *why)
{
	struct backup_target_config place = b->place;
	struct buf edits, text;
	enum fail f = drop(host, LAST, why);

	buf_init(&edits, RECORD_LEN_MAX);
	buf_init(&text, RECORD_LEN_MAX);
	if (f == FAIL_NONE)
		f = drop_addresses(host, &edits, why);
	for (size_t i = 0; i < N_TEXTS; i++) {
		const char *value = *text_at(&place, i);

		table_put_edit(&edits, '+', texts[i].key, view_str(value ? value : "-"));
	}
	put_secret(&edits, place.secret);
	put_append_only(&edits, b);
	buf_printf(&text, "%lld", (long long)clock_unix_s(host->clock));
	table_put_edit(&edits, '+', "since", buf_view(&text));
	buf_clear(&text);
	age_put_public(&b->mail, &text);
	table_put_edit(&edits, '+', "key", buf_view(&text));
	buf_clear(&text);
	age_put_secret(&b->lists, &text);
	table_put_edit(&edits, '+', "lists", buf_view(&text));
	if (f == FAIL_NONE)
		f = cluster_table_change(host, BACKUP_TABLE, TARGET, buf_view(&edits), why);
	explicit_bzero(text.at, text.room);
	explicit_bzero(edits.at, edits.room);
	buf_finish(&text);
	buf_finish(&edits);
	return f;
}

enum fail backups_write_secret(struct node_host *host, const struct backups *b, struct failure *why)
{
	struct buf edits;
	enum fail f;

	buf_init(&edits, RECORD_LEN_MAX);
	put_secret(&edits, b->place.secret);
	put_append_only(&edits, b);
	f = cluster_table_change(host, BACKUP_TABLE, TARGET, buf_view(&edits), why);
	explicit_bzero(edits.at, edits.room);
	buf_finish(&edits);
	return f;
}

static enum fail note_moment(struct node_host *host, struct view name, int64_t at, struct failure *why)
{
	struct buf edits;
	char text[24];
	enum fail f;

	(void)snprintf(text, sizeof(text), "%lld", (long long)at);
	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '+', "at", view_str(text));
	table_put_edit(&edits, '+', "node", view_str(node_hex(identity_id(host->identity)).s));
	f = cluster_table_change(host, BACKUP_TABLE, name, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

void backups_send_heartbeat(struct node_host *host, int64_t *told_s)
{
	int64_t now = clock_unix_s(host->clock);
	struct failure why;

	if (now >= *told_s && now - *told_s < TELL_S)
		return;
	*told_s = now;
	if (note_moment(host, WORK, now, &why) != FAIL_NONE)
		log_say(LOG_WARN, "backup-not-announced", "error", why.text, "meaning",
			"another node may run a backup at the same time, which is harmless", NULL);
}

void backups_clear_heartbeat(struct node_host *host)
{
	struct failure unused;

	(void)!drop(host, WORK, &unused);
}

/* Running. --------------------------------------------------------------------------------------------------------- */

struct backup backups_on_host(struct node_host *h)
{
	return (struct backup){ .store = h->store,
				.data = h->data,
				.node = h->name,
				.clock = h->clock,
				.trust = h->trust,
				.rng = h->rng,
				.filter = backup_omit_transient,
				.filter_ctx = h };
}

enum fail backups_open(struct node_host *host, const struct backups *b, struct backup *out, struct failure *why)
{
	*out = backups_on_host(host);
	out->mail = b->mail;
	out->lists = b->lists;
	return backup_target_open(&b->place, &out->target, why);
}

/* Takes the node's backup lock: concurrent runs would upload the same objects. */
static enum fail wait_for_turn(struct command_ctx *ctx, struct backup *b, int *folder, struct failure *why)
{
	struct buf path;
	bool told = false;

	buf_init(&path, SIZE_MAX);
	buf_printf(&path, "%s/" FOLDER, b->data);
	buf_putc(&path, '\0');
	(void)mkdir((const char *)path.at, 0700);
	*folder = open((const char *)path.at, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	buf_finish(&path);
	if (*folder < 0)
		return fail_errno(why, errno, "%s/" FOLDER, b->data);
	while (flock(*folder, LOCK_EX | LOCK_NB) < 0) {
		if (b->ends && b->ends(b->ctx))
			return fail_with(why, FAIL_LATER, "interrupted");
		if (!told) {
			log_say(LOG_INFO, "backup-waits", "meaning", "a backup is already running on this node", NULL);
			command_err(
				ctx,
				"A backup is already running on this node; the next one starts when it has finished.\n");
		}
		told = true;
		resumable_sleep(LOOK_MS);
	}
	return FAIL_NONE;
}

enum fail backups_check_node(struct node_host *host, struct failure *why)
{
	if (!objstore_is_promisor(host->store))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "a thin node lacks mail, so it makes no backups: run the command on a server");
}

static bool places_users(struct node_host *h)
{
	struct directory *d = h->directory(h);
	const bool is_used = placement_is_used(d);

	directory_unref(&d);
	return is_used;
}

/* The mail matters more, so a failure does not end the run. */
static void include_servers(struct command_ctx *ctx, const struct backup *b)
{
	struct failure why;

	if (saved_servers_update(ctx->host, &b->mail, &why) != FAIL_NONE ||
	    saved_servers_list(ctx->host, &why) != FAIL_NONE)
		command_err(ctx, "note: this backup may lack the servers' keys and configuration: %s\n", why.text);
}

enum fail backups_run(struct command_ctx *ctx, struct backup *b, struct backup_result *out, struct failure *why)
{
	int folder = -1;
	enum fail f;

	(void)setpriority(PRIO_PROCESS, 0, NICE); /* on Linux, affects only this thread */
	f = wait_for_turn(ctx, b, &folder, why);
	if (f == FAIL_NONE)
		include_servers(ctx, b);
	if (f == FAIL_NONE)
		f = places_users(ctx->host) ? backup_run_on_holders(ctx, b, out, why) : backup_run(b, NULL, out, why);
	if (folder >= 0)
		(void)close(folder);
	if (f != FAIL_NONE || out->lacking + out->damaged > 0)
		return f;
	return note_moment(ctx->host, LAST, out->time, why);
}

void backups_note_outcome(struct node_host *host, const struct backups *b, enum fail f,
			  const struct backup_result *result, const struct failure *why)
{
	struct backup_outcome outcome = { .good_s = b->good };

	if (f != FAIL_NONE)
		outcome.failure = *why;
	else if (result->is_placed && result->lacking + result->damaged > 0)
		(void)fail_with(&outcome.failure, FAIL_LATER,
				"some mail is on holders that are unreachable or damaged");
	else if (result->lacking + result->damaged > 0)
		(void)fail_with(&outcome.failure, FAIL_CORRUPT, "some mail is damaged or missing on this node");
	else if (result->upkeep.class != FAIL_NONE) {
		outcome = (struct backup_outcome){ .good_s = result->time, .failure = result->upkeep };
		fail_prefix(&outcome.failure, "the mail is stored, but the cleanup of the target was refused");
	}
	if (f == FAIL_NONE) {
		outcome.overdue = result->overdue;
		outcome.made_s = result->time;
	}
	if (host->health)
		health_monitor_note_backup(host->health, &outcome);
}

enum fail backups_check_age(struct node_host *host, const struct backups *b, struct failure *why)
{
	int64_t last = b->good ? b->good : b->since, now = clock_unix_s(host->clock);
	const char *what = b->good ? "the last successful backup was made"
				   : "there is no successful backup yet; backups were set up";

	if (b->is_age_unknown)
		return fail_with(why, FAIL_LATER, "the age of the last backup is unknown: it is dated in the future");
	if (now - last < BACKUPS_LATE_S)
		return FAIL_NONE;
	if (now - b->worked < BACKUPS_HEARTBEAT_TIMEOUT_S)
		return fail_with(why, FAIL_LATER, "%s %s ago; a backup is running now", what,
				 units_duration(now - last).s);
	return fail_with(why, FAIL_LATER, "%s %s ago", what, units_duration(now - last).s);
}
