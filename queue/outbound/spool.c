/* queue/outbound/spool.c - creates and reads spool entries (spool.h). */
#include "queue/outbound/spool.h"

#include <stdlib.h>

#include "lib/base/limits.h"
#include "mailbox/system_account.h"
#include "mailbox/users/groups.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/archive_copy.h"
#include "queue/route.h"
#include "queue/transient.h"

#include "lib/base/banned.h"

#define REMEMBERED_S 86400 /* how long a delivered entry is kept, for a sender that repeats the message */
#define ENVELOPE_MAX (RECORD_LEN_MAX / 2) /* bytes */
#define LISTED_MAX   3072u                /* transient messages; ours: a quarter of the table stays for sealed users */

/* A sender may bring one message in several transactions, so the folders are part of the id. */
static struct oid_hex entry_id(const struct delivery_envelope *e)
{
	struct buf text;
	struct oid sum;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "spool\n%.*s\n%.*s", VIEW_FMT(e->delivery.lasting_id), VIEW_FMT(e->targets->user));
	for (size_t i = 0; i < e->delivery.n; i++)
		buf_printf(&text, "\n%.*s", VIEW_FMT(e->targets[i].folder));
	sum = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	return oid_hex(&sum);
}

static enum fail add_entry(const struct sender_node *node, const struct delivery_envelope *e, struct view encoded,
			   struct view message, struct failure *why)
{
	static const struct view ipv6 = VIEW("IPv6:");
	const struct smtp_delivery *d = &e->delivery;
	const int64_t now = clock_unix_s(node->host->clock);
	const struct oid_hex id = entry_id(e);
	const struct queue_origin origin = {
		.client = view_from(d->address, view_starts(d->address, ipv6) ? ipv6.len : 0), .account = d->account
	};
	struct queue_recipient to = { .address = e->targets->user,
				      .state = QUEUE_PENDING,
				      .at = now,
				      .route = ROUTE_LOCAL,
				      .notify = NOTIFY_FAILURE };
	struct queue_entry entry = {
		.id = view_head(view_str(id.s), QUEUE_ID_LEN),
		.trace_id = d->trace_id,
		.created = now,
		.from = d->reverse_path,
		.proven = d->proven,
		.filed = true,
		.until = now + REMEMBERED_S,
		.spool = encoded,
		.is_for_archive = view_starts(message, VIEW(ARCHIVE_COPY_START)),
		.passed = { .address = d->recipients->address,
			    .author = d->reverse_path,
			    .forged = d->forged,
			    .junk = d->junk,
			    .by_alias = true },
		.to = &to,
		.n = 1,
	};
	struct directory *dir = node->host->directory(node->host);
	struct arena arena;
	struct view owner;
	enum fail f;

	arena_init(&arena);
	owner = group_bounce_address(dir, d->recipients->address, &arena);
	directory_unref(&dir);
	entry.passed.for_member = owner.len > 0 && entry.from.len > 0;
	if (entry.passed.for_member)
		entry.from = owner;
	f = account_io_add_entry(node, CLUSTER_HOME, &entry, message, origin, why);
	arena_finish(&arena);
	return f;
}

enum fail spool_enqueue(const struct sender_node *node, const struct delivery_envelope *e, struct view message,
			struct failure *why)
{
	json_t *json = envelope_to_json(e);
	char *text = json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII);
	const struct view encoded = view_str(text);
	enum fail f = FAIL_REFUSED;

	if (encoded.len <= ENVELOPE_MAX && record_may_hold(encoded))
		f = add_entry(node, e, encoded, message, why);
	free(text);
	json_decref(json);
	if (f == FAIL_REFUSED) /* a limit of the spool is no reason to bounce */
		return fail_with(why, FAIL_LATER,
				 "the recipient's servers are unreachable, and the spool cannot take the message");
	return f;
}

/* A limited node can write any entry into its users' accounts. */
bool spool_has_entry(struct view account, const struct queue_entry *e)
{
	return e->spool.len > 0 && view_equal(account, CLUSTER_HOME);
}

enum fail spool_read_envelope(const struct queue_entry *entry, struct arena *arena, struct delivery_envelope *out,
			      struct failure *why)
{
	json_t *json = json_loadb((const char *)entry->spool.at, entry->spool.len, 0, NULL);
	const enum fail f = envelope_from_json(json, arena, out, why);

	json_decref(json);
	return f;
}

static bool count_record(void *n, const struct table_entry *e)
{
	(void)e;
	++*(size_t *)n;
	return false;
}

size_t spool_erasure_capacity(const struct home *h, struct source *s)
{
	struct table_records none = { 0 };
	struct failure why;
	size_t n = 0;
	const enum fail f = home_find_entries(h, s, TRANSIENT_TABLE, count_record, &n, &none, &why);

	table_records_finish(&none);
	return f == FAIL_NONE && n < LISTED_MAX ? LISTED_MAX - n : 0;
}

enum fail spool_list_for_erasure(struct node_host *host, const struct queue_entry *entry, struct failure *why)
{
	unsigned came;

	return host->change_home(host, CLUSTER_HOME, transient_list(&entry->blob, clock_unix_s(host->clock)), &came,
				 why);
}
