/* queue/transient.c - the records of transient messages (transient.h).  Each is named by the id of its message.
 *
 *     created 1795359399 41.0
 *     each-erased 0f3a… 1795363005     a node, and when it erased the message
 *     queued 1795359399                when the message was last queued */
#include "queue/transient.h"

#include <assert.h>
#include <stdlib.h>

#include "lib/base/limits.h"
#include "queue/entry.h"

#include "lib/base/banned.h"

#define QUEUED_KEY "queued"
#define ERASED_KEY "each-erased"

bool home_has_transient(const struct home *h)
{
	struct oid tree;

	return home_table_id(h, TRANSIENT_TABLE, &tree);
}

struct op *transient_list(const struct oid *message, int64_t now_s)
{
	char edit[48];

	(void)snprintf(edit, sizeof(edit), "+" QUEUED_KEY " %lld\n", (long long)now_s);
	return op_create_record(TRANSIENT_TABLE, view_str(oid_hex(message).s), view_str(edit));
}

struct op *transient_prepare(struct op *entry, int64_t now_s)
{
	assert(entry->kind == OP_RECORD && entry->n_messages == 1);
	entry->attaches_mail = false; /* (T2) */
	parts_unref(&entry->messages[0].parts);
	return transient_list(&entry->messages[0].blob->id, now_s);
}

struct oid transient_message(const struct record *r)
{
	struct oid id;

	return oid_of_hex(r->name, &id) ? id : (struct oid){ { 0 } };
}

static int64_t read_time(struct view text)
{
	uint64_t time;

	return view_decimal(text, FORGET_ALL, &time) ? (int64_t)time : 0;
}

int64_t transient_queued_at(const struct record *r)
{
	return read_time(record_value(r, QUEUED_KEY));
}

int64_t transient_erased_at(const struct record *r, const struct node_id *node)
{
	const struct node_hex name = node_hex(node);
	const int64_t queued_s = transient_queued_at(r);

	for (size_t i = 0; i < r->n; i++) {
		struct view rest = r->lines[i].value;

		if (view_equal(r->lines[i].key, VIEW(ERASED_KEY)) &&
		    view_equal(view_cut(&rest, ' '), view_str(name.s)) && read_time(rest) > queued_s)
			return read_time(rest);
	}
	return 0;
}

/* The precondition keeps a record that was removed meanwhile from being created again. */
struct op *transient_note_erased(const struct record *r, const struct node_id *node, int64_t now_s)
{
	struct buf edits;
	struct op *op;

	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '?', QUEUED_KEY, record_value(r, QUEUED_KEY));
	buf_printf(&edits, "+" ERASED_KEY " %s %lld\n", node_hex(node).s, (long long)now_s);
	op = op_create_record(TRANSIENT_TABLE, r->name, buf_view(&edits));
	buf_finish(&edits);
	return op;
}

static int by_name(const void *name, const void *record)
{
	return view_compare(*(const struct view *)name, (*(struct record *const *)record)->name);
}

/* Returns the record that lists the entry's message, or NULL. */
static struct record *const *find_listed(const struct table_records *listed, const struct record *entry)
{
	const struct table_attachment message = table_attachment_read(record_value(entry, "blob"));
	const struct oid_hex hex = oid_hex(&message.id);
	const struct view name = view_str(hex.s);

	return bsearch(&name, listed->at, listed->n, sizeof(struct record *), by_name);
}

enum fail transient_each_queued(const struct home *h, struct source *s, const struct table_records *listed,
				void (*each)(void *ctx, struct view table, struct view id, size_t index), void *ctx,
				struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned t = 0; t < QUEUE_TABLES && listed->n > 0 && f == FAIL_NONE; t++) {
		const struct queue_table queue = queue_table_at(t);
		const struct view table = view_str(queue.s);
		struct table_records entries = { 0 };

		f = home_read_table(h, s, table, &entries, why);
		for (size_t i = 0; i < entries.n && f == FAIL_NONE; i++) {
			struct record *const *found = find_listed(listed, entries.at[i]);

			if (found)
				each(ctx, table, entries.at[i]->name, (size_t)(found - listed->at));
		}
		table_records_finish(&entries);
	}
	return f;
}
