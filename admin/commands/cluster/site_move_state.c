#include "admin/commands/cluster/site_move_state.h"

#include "services/dns/dns_table.h"

#include "lib/base/banned.h"

static const char *const move_keys[] = { SITE_MOVE_TO_KEY,    SITE_MOVE_TOKEN_KEY, SITE_MOVE_BY_KEY,
					 SITE_MOVE_DRAIN_KEY, SITE_MOVE_SKIP_KEY,  SITE_MOVE_BEGAN_KEY,
					 SITE_MOVE_STAGE_KEY, DNS_UNLISTED_KEY };

static bool has_left(const struct directory *d, const struct node_id *id)
{
	struct directory_node node;

	return directory_node(d, id, &node) && node.left;
}

bool site_move_has_left(struct node_host *host)
{
	struct directory *d = host->directory(host);
	const bool left = has_left(d, identity_id(host->identity));

	directory_unref(&d);
	return left;
}

/* A server that was removed in the middle of its move has not finished it. */
static enum site_move_phase phase_of(const struct directory *d, const struct site_move *m)
{
	if (!m->record || record_value(m->record, SITE_MOVE_TO_KEY).len == 0)
		return SITE_MOVE_NONE;
	if (has_left(d, &m->from))
		return record_has(m->record, SITE_MOVE_STAGE_KEY, VIEW("leave")) ? SITE_MOVE_LEFT : SITE_MOVE_NONE;
	if (!record_has(m->record, SITE_MOVE_STAGE_KEY, VIEW("stayed")))
		return SITE_MOVE_RUNNING;
	return SITE_MOVE_STAYED;
}

/* Takes over the reference to `record`, which may be NULL. */
static struct site_move parse_move(struct node_host *host, const struct node_id *from, struct record *record)
{
	struct directory *d = host->directory(host);
	struct site_move m = { .from = *from, .record = record };

	m.has_target = record && node_id_of_hex(record_value(record, SITE_MOVE_TO_KEY), &m.to);
	m.phase = phase_of(d, &m);
	if (m.phase != SITE_MOVE_RUNNING && m.has_target && has_left(d, &m.to))
		m.phase = SITE_MOVE_NONE;
	directory_unref(&d);
	return m;
}

static enum fail reload(struct node_host *host, struct site_move *m, struct failure *why)
{
	const struct node_id from = m->from;
	struct record *record;
	const enum fail f = cluster_table_read_record(host, DNS_NODES_TABLE, view_str(node_hex(&from).s), &record, why);

	if (f != FAIL_NONE)
		return f;
	site_move_finish(m);
	*m = parse_move(host, &from, record);
	return FAIL_NONE;
}

enum fail site_move_read_own(struct node_host *host, struct site_move *out, struct failure *why)
{
	*out = (struct site_move){ .from = *identity_id(host->identity) };
	return reload(host, out, why);
}

enum fail site_move_read(struct node_host *host, struct site_move *out, struct failure *why)
{
	struct table_records nodes = { 0 };
	enum fail f = site_move_read_own(host, out, why);

	if (f == FAIL_NONE)
		f = cluster_table_read(host, DNS_NODES_TABLE, &nodes, why);
	for (size_t i = 0; f == FAIL_NONE && i < nodes.n && out->phase != SITE_MOVE_RUNNING; i++) {
		struct site_move other;
		struct node_id from;

		if (!node_id_of_hex(nodes.at[i]->name, &from))
			continue;
		other = parse_move(host, &from, record_ref(nodes.at[i]));
		if (other.phase == SITE_MOVE_RUNNING ||
		    (other.phase != SITE_MOVE_NONE && out->phase == SITE_MOVE_NONE)) {
			site_move_finish(out);
			*out = other;
		} else {
			site_move_finish(&other);
		}
	}
	table_records_finish(&nodes);
	return f;
}

void site_move_finish(struct site_move *m)
{
	record_unref(&m->record);
}

/* Appends the condition that the key still has its value, or still has none. */
static void put_unchanged(struct buf *edits, const struct site_move *m, const char *key)
{
	const struct view value = m->record ? record_value(m->record, key) : VIEW_NONE;

	if (m->record)
		table_put_edit(edits, value.len > 0 ? '?' : '!', key, value);
}

/* Applies and frees the edits. */
static enum fail commit(struct node_host *host, struct site_move *m, struct buf *edits, struct failure *why)
{
	enum fail f = cluster_table_change(host, DNS_NODES_TABLE, view_str(node_hex(&m->from).s), buf_view(edits), why);

	buf_finish(edits);
	return f == FAIL_NONE ? reload(host, m, why) : f;
}

enum fail site_move_edit(struct node_host *host, struct site_move *m, char kind, const char *key, struct view value,
			 struct failure *why)
{
	struct buf edits;

	if (m->phase != SITE_MOVE_RUNNING)
		return fail_with(why, FAIL_CONFLICT, "the move has ended");
	if (record_has(m->record, key, value) == (kind == '+'))
		return FAIL_NONE;
	buf_init(&edits, SIZE_MAX);
	put_unchanged(&edits, m, SITE_MOVE_TO_KEY);
	table_put_edit(&edits, kind, key, value);
	return commit(host, m, &edits, why);
}

static bool is_move_key(struct view key, const char **out)
{
	for (size_t i = 0; i < sizeof(move_keys) / sizeof(move_keys[0]); i++) {
		*out = move_keys[i];
		if (view_equal(key, view_str(*out)))
			return true;
	}
	return false;
}

enum fail site_move_replace(struct node_host *host, struct site_move *m, struct view edits, struct failure *why)
{
	const char *key;
	struct buf all;

	buf_init(&all, SIZE_MAX);
	put_unchanged(&all, m, SITE_MOVE_STAGE_KEY);
	for (size_t i = 0; m->record && i < m->record->n; i++)
		if (is_move_key(m->record->lines[i].key, &key))
			table_put_edit(&all, '-', key, m->record->lines[i].value);
	buf_put(&all, edits);
	return commit(host, m, &all, why);
}
