/* admin/audit/table.c - the records NODE-N of the audit log.
 *
 * (A1) Entries are members of a set, so those of a clone or a rolled-back node merge with the original's.
 * (A2) A record is closed long before it expires, since a merge drops a record that one side has removed.
 * (A3) Only one record is in memory at a time: the table may have 250 MiB. */
#include "admin/audit/table.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/clock_trust.h"
#include "lib/base/json_get.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define ENTRY_KEY    "each-entry" /* (A1) */
#define CLOSED_BYTES (64u << 10)
#define CLOSED_S     (INT64_C(7) * 86400) /* (A2) */
#define RECORDS_MAX  4000u                /* below TABLE_ADDED_MAX */

struct audit_records {
	struct audit_record {
		char name[sizeof(struct node_hex) + 24];
		int64_t newest_s; /* for expiry */
	} *at;
	size_t n, room;
};

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool note_name(void *records, struct view name)
{
	struct audit_records *all = records;

	ARRAY_RESERVE(all->at, all->n, all->room, 16);
	(void)snprintf(all->at[all->n++].name, sizeof(all->at->name), "%.*s", VIEW_FMT(name));
	return false; /* (A3) */
}

/* Free out->at even on failure. */
static enum fail list_records(struct node_host *host, struct audit_records *out, struct failure *why)
{
	struct table_records none = { 0 };
	const enum fail f = cluster_table_select(host, AUDIT_TABLE, note_name, out, &none, why);

	table_records_finish(&none);
	return f;
}

enum fail audit_table_each(struct node_host *host, audit_visitor *visit, void *ctx, struct failure *why)
{
	struct audit_records all = { 0 };
	enum fail f = list_records(host, &all, why);

	for (size_t i = 0; i < all.n; i++) {
		struct record *r = NULL;
		struct failure error;

		if (cluster_table_read_record(host, AUDIT_TABLE, view_str(all.at[i].name), &r, &error) != FAIL_NONE)
			f = fail_with(why, error.class, "%s", error.text);
		for (size_t k = 0; r && k < r->n; k++)
			if (view_equal(r->lines[k].key, VIEW(ENTRY_KEY)))
				visit(ctx, r->lines[k].value);
		record_unref(&r);
	}
	mem_free(all.at);
	return f;
}

/* Returns NULL for a damaged record, which must not stop the log.  The store reports the damage. */
static struct record *read_if_sound(struct node_host *host, const struct audit_record *record)
{
	struct record *r = NULL;
	struct failure why;

	return cluster_table_read_record(host, AUDIT_TABLE, view_str(record->name), &r, &why) == FAIL_NONE ? r : NULL;
}

/* Expiry. ---------------------------------------------------------------------------------------------------------- */

/* The creation counts too: a command on a stopped node has its time from a clock that nothing has checked. */
static int64_t newest_time_s(struct node_host *host, const struct audit_record *record)
{
	struct record *r = read_if_sound(host, record);
	int64_t newest_s = r ? record_created(r) : INT64_MAX;

	for (size_t i = 0; r && i < r->n; i++)
		if (audit_entry_time_s(r->lines[i].value) > newest_s)
			newest_s = audit_entry_time_s(r->lines[i].value);
	record_unref(&r);
	return newest_s;
}

static int oldest_first(const void *a, const void *b)
{
	const struct audit_record *x = a, *y = b;

	return (x->newest_s > y->newest_s) - (x->newest_s < y->newest_s);
}

enum fail audit_table_expire(struct node_host *host, struct failure *why)
{
	const int64_t before_s = clock_trust_for_age(host->trust, AUDIT_KEPT_S) - AUDIT_KEPT_S;
	struct audit_records all = { 0 };
	enum fail f = list_records(host, &all, why);

	for (size_t i = 0; i < all.n; i++)
		all.at[i].newest_s = newest_time_s(host, &all.at[i]);
	if (all.n > 0)
		qsort(all.at, all.n, sizeof(all.at[0]), oldest_first);
	for (size_t i = 0; f == FAIL_NONE && i < all.n && (all.n - i > RECORDS_MAX || all.at[i].newest_s < before_s);
	     i++) {
		f = cluster_table_change(host, AUDIT_TABLE, view_str(all.at[i].name), VIEW_NONE, why);
		if (f == FAIL_NOTFOUND) /* another node was first */
			f = FAIL_NONE;
	}
	mem_free(all.at);
	return f;
}

/* Adding. ---------------------------------------------------------------------------------------------------------- */

static uint64_t last_number(const struct audit_records *all, const struct node_hex *node)
{
	uint64_t last = 0, number;

	for (size_t i = 0; i < all->n; i++) {
		struct view name = view_str(all->at[i].name);

		if (view_equal(view_cut(&name, '-'), view_str(node->s)) && view_decimal(name, INT64_MAX, &number) &&
		    number > last)
			last = number;
	}
	return last;
}

static bool is_open(const struct record *r, int64_t now_s)
{
	return r->text.len < CLOSED_BYTES && llabs(now_s - audit_entry_time_s(record_value(r, ENTRY_KEY))) < CLOSED_S;
}

/* Names this node's open record, or its next one, and returns the bytes that are left in it. */
static size_t choose_record(struct node_host *host, const struct audit_records *all, struct audit_record *out)
{
	const struct node_hex me = node_hex(identity_id(host->identity));
	const unsigned long long last = last_number(all, &me);
	size_t room = CLOSED_BYTES;
	struct record *r;

	(void)snprintf(out->name, sizeof(out->name), "%s-%llu", me.s, last);
	r = read_if_sound(host, out);
	if (r && is_open(r, clock_unix_s(clock_trust_for_stamps(host->trust))))
		room -= r->text.len;
	else
		(void)snprintf(out->name, sizeof(out->name), "%s-%llu", me.s, last + 1);
	record_unref(&r);
	return room;
}

static enum fail fill_record(struct node_host *host, const struct audit_records *all, json_t *lines, json_t *stored,
			     struct failure *why)
{
	struct audit_record record;
	const size_t room = choose_record(host, all, &record);
	struct buf edits;
	enum fail f;

	buf_init(&edits, SIZE_MAX);
	for (void *at = json_object_iter(lines); at && edits.len < room; at = json_object_iter_next(lines, at)) {
		table_put_edit(&edits, '+', ENTRY_KEY, json_text_of(json_object_iter_value(at)));
		(void)json_object_set(stored, json_object_iter_key(at), json_object_iter_value(at));
	}
	f = cluster_table_change(host, AUDIT_TABLE, view_str(record.name), buf_view(&edits), why);
	if (f != FAIL_NONE)
		(void)json_object_clear(stored);
	buf_finish(&edits);
	return f;
}

enum fail audit_table_add(struct node_host *host, json_t *lines, json_t *stored, struct failure *why)
{
	struct audit_records all = { 0 };
	enum fail f = list_records(host, &all, why);

	if (f == FAIL_NONE && all.n > RECORDS_MAX)
		f = audit_table_expire(host, why);
	if (f == FAIL_NONE)
		f = fill_record(host, &all, lines, stored, why);
	mem_free(all.at);
	return f;
}
