/* admin/command_cluster_status.c - the nodes of the cluster, and how far they are. */
#include "admin/commands/cluster/ability_status.h"
#include "admin/commands/cluster/hold.h"
#include "mailbox/users/user_names.h"
#include "admin/backup/state.h"
#include "admin/health/health.h"
#include "admin/commands/cluster/in_step.h"
#include "services/system/node_report.h"
#include "admin/placement/status.h"
#include "lib/base/units.h"
#include "lib/base/version.h"

#include "lib/base/banned.h"

#define CELL_MAX     256u  /* octets of one cell */
#define STATE_MAX    24u   /* of what stands in the column of the state */
#define TABLE_MAX    (256u << 10)

/* One row: what the directory says, and what the running node knows. */
struct member {
	struct directory_node node;
	const struct peer_status *peer; /* NULL: ourselves, or nobody knows */
	bool self;
	json_t *report; /* node_report.h; NULL: none is known */
};

struct cluster {
	struct command_ctx *ctx;
	struct health health;
	bool compares;          /* the nodes are asked whether they are in step: */
	struct in_step step;
	struct member *members; /* those that have not left */
	size_t n_members;
	struct backups backups; /* if there are any */
	bool has_backups;
	json_t *abilities; /* ability_status.h */
	bool verbose;
};

static void put_ago(struct buf *b, int64_t seconds)
{
	buf_puts(b, seconds < -PEER_CLOCK_S ? "unknown" : units_duration(seconds).s);
}

/* Errors. ---------------------------------------------------------------------------------------------------------- */

/* Returns the first error that is about the member, or NULL. */
static const struct health_finding *find_error(const struct cluster *c, const struct member *m)
{
	for (const struct health_finding *f = c->health.at; f < c->health.at + c->health.n; f++) {
		bool about = strcmp(f->subject, node_hex(&m->node.id).s) == 0;

		if (f->severity == HEALTH_ERROR && about)
			return f;
	}
	return NULL;
}

static const struct health_finding *find_check(const struct cluster *c, enum health_check check)
{
	for (size_t i = 0; i < c->health.n; i++)
		if (c->health.at[i].check == check)
			return &c->health.at[i];
	return NULL;
}

/* A stopped node can show the cluster, too, so that is no failure of this command. */
static bool has_error(const struct cluster *c)
{
	for (size_t i = 0; i < c->health.n; i++)
		if (c->health.at[i].severity == HEALTH_ERROR && c->health.at[i].check != HEALTH_NOT_RUNNING)
			return true;
	return false;
}

/* Gathering. ------------------------------------------------------------------------------------------------------- */

static const struct peer_status *find_peer(const struct cluster *c, const struct node_id *id)
{
	for (unsigned i = 0; i < c->health.n_peers; i++)
		if (node_id_equal(&c->health.peers[i].id, id))
			return &c->health.peers[i];
	return NULL;
}

static void gather(struct cluster *c)
{
	struct node_host *h = c->ctx->host;
	struct failure why;
	size_t n;

	health_gather(c->ctx->host, command_cancel(c->ctx), HEALTH_ON_DEMAND, &c->health);
	c->compares &= c->health.status.running;
	if (c->compares)
		in_step_compare(h, c->health.peers, c->health.n_peers, &c->step);
	c->has_backups = backups_read(c->ctx->host, &c->backups, &why) == FAIL_NONE; /* a laptop does not know */
	c->abilities = ability_status_json(h, c->health.directory);
	n = directory_count(c->health.directory, DIRECTORY_NODES);
	c->members = mem_array(n + 1, sizeof(c->members[0]));
	for (size_t i = 0; i < n; i++) {
		struct member *m = &c->members[c->n_members];

		if (!directory_node_at(c->health.directory, i, &m->node) || m->node.left)
			continue;
		m->self = node_id_equal(&m->node.id, identity_id(h->identity));
		m->peer = m->self ? NULL : find_peer(c, &m->node.id);
		m->report = m->self ? json_pack("{s:s, s:s}", "version", version_name, "commit", version_commit)
				    : node_report_read(h, &m->node.id);
		c->n_members++;
	}
}

static void finish(struct cluster *c)
{
	if (c->has_backups)
		backups_finish(&c->backups);
	for (size_t i = 0; i < c->n_members; i++)
		json_decref(c->members[i].report);
	json_decref(c->abilities);
	in_step_finish(&c->step);
	health_finish(&c->health);
	mem_free(c->members);
}

/* A table. --------------------------------------------------------------------------------------------------------- */

static void cell_node(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	printable_put(b, m->node.name);
}

static void cell_id(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	buf_puts(b, node_hex(&m->node.id).s);
}

static void cell_lanes(const struct cluster *c, const struct member *m, struct buf *b)
{
	uint32_t spare[NODE_LANES_MAX];

	buf_printf(b, "%u+%u", m->node.lane, directory_spare_lanes(c->health.directory, &m->node, spare));
}

/* What is too long for a column stands below the table. */
static bool is_long(const struct member *m)
{
	return m->peer && strlen(m->peer->state) > STATE_MAX;
}

static void cell_state(const struct cluster *c, const struct member *m, struct buf *b)
{
	if (m->self)
		buf_puts(b, "this node");
	else if (m->peer)
		printable_put(b, is_long(m) ? VIEW("see below") : view_str(m->peer->state));
	else
		buf_puts(b, c->health.status.running ? "unknown" : "-");
}

static void cell_since(const struct cluster *c, const struct member *m, struct buf *b)
{
	if (m->peer && m->peer->since > 0)
		put_ago(b, c->health.now_s - m->peer->since);
}

static void cell_heard(const struct cluster *c, const struct member *m, struct buf *b)
{
	if (m->peer && m->peer->heard_ms_ago >= 0)
		put_ago(b, m->peer->heard_ms_ago / 1000);
	else if (m->peer && m->peer->heard > 0)
		put_ago(b, c->health.now_s - m->peer->heard);
}

static void put_backlog(struct buf *b, uint64_t count, uint64_t bytes)
{
	buf_printf(b, "%llu", (unsigned long long)count);
	if (bytes > 0)
		buf_printf(b, " (%s)", units_size(bytes).s);
}

static void cell_behind(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	if (!m->peer)
		return;
	put_backlog(b, m->peer->behind_changes, m->peer->behind_octets);
}

static void cell_incoming(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	if (!m->peer)
		return;
	if (m->peer->incoming_messages == 0 && m->peer->incoming_users > 1)
		buf_printf(b, "%llu accounts", (unsigned long long)m->peer->incoming_users);
	else
		put_backlog(b, m->peer->incoming_messages, m->peer->incoming_octets);
}

static void cell_rtt(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	if (!m->peer || m->peer->rtt_us < 0)
		return;
	if (m->peer->rtt_us < 1000)
		buf_printf(b, "%lld us", (long long)m->peer->rtt_us);
	else
		buf_printf(b, "%.1f ms", (double)m->peer->rtt_us / 1000);
}

static void cell_dialled(const struct cluster *c, const struct member *m, struct buf *b)
{
	(void)c;
	if (m->peer && m->peer->address[0])
		printable_put(b, view_str(m->peer->address));
	else
		for (unsigned i = 0; i < m->node.n_addresses; i++) {
			buf_puts(b, i > 0 ? " " : "");
			printable_put(b, m->node.addresses[i]);
		}
}

static void cell_join(const struct cluster *c, const struct member *m, struct buf *b)
{
	if (!m->peer || m->peer->joined == 0)
		return;
	put_ago(b, c->health.now_s - m->peer->joined);
	buf_puts(b, " ago: ");
	printable_put(b, view_str(m->peer->join));
}

static const struct column {
	const char *head;
	void (*put)(const struct cluster *c, const struct member *m, struct buf *b);
	bool verbose; /* shown only with --verbose */
} columns[] = {
	{ "NODE", cell_node, false },     { "ID", cell_id, true },              { "LANES", cell_lanes, true },
	{ "STATE", cell_state, false },   { "SINCE", cell_since, false },       { "LAST SEEN", cell_heard, false },
	{ "BEHIND", cell_behind, false }, { "INCOMING", cell_incoming, false }, { "RTT", cell_rtt, true },
	{ "ADDRESS", cell_dialled, true }, { "LAST MERGE", cell_join, true },
};

#define N_COLUMNS (sizeof(columns) / sizeof(columns[0]))

/* The heading, or the cell of a member; "-" where there is nothing to say. */
static void put_cell(const struct cluster *c, const struct member *m, size_t column, struct buf *b)
{
	buf_clear(b);
	if (m)
		columns[column].put(c, m, b);
	else
		buf_puts(b, columns[column].head);
	if (b->len == 0)
		buf_putc(b, '-');
}

/* Code points, as good as columns for names of hosts. */
static size_t width_of(const struct buf *b)
{
	size_t n = 0;

	for (size_t i = 0; i < b->len; i++)
		n += (b->at[i] & 0xc0) != 0x80;
	return n;
}

static size_t widest(const struct cluster *c, size_t column, struct buf *cell)
{
	size_t width;

	put_cell(c, NULL, column, cell);
	width = width_of(cell);
	for (size_t i = 0; i < c->n_members; i++) {
		put_cell(c, &c->members[i], column, cell);
		if (width_of(cell) > width)
			width = width_of(cell);
	}
	return width;
}

static void put_row(const struct cluster *c, const struct member *m, const size_t *widths, struct buf *cell,
		    struct buf *out)
{
	size_t padding = 0;

	for (size_t k = 0; k < N_COLUMNS; k++) {
		if (columns[k].verbose && !c->verbose)
			continue;
		for (; padding > 0; padding--)
			buf_putc(out, ' ');
		put_cell(c, m, k, cell);
		buf_put(out, buf_view(cell));
		padding = widths[k] + 2 - width_of(cell);
	}
	buf_putc(out, '\n');
}

static void text_table(const struct cluster *c)
{
	size_t widths[N_COLUMNS];
	struct buf cell, out;

	buf_init(&cell, 2 * NODE_ADDRESSES_MAX * CELL_MAX);
	buf_init(&out, TABLE_MAX);
	for (size_t k = 0; k < N_COLUMNS; k++)
		widths[k] = widest(c, k, &cell);
	put_row(c, NULL, widths, &cell, &out);
	for (size_t i = 0; i < c->n_members; i++)
		put_row(c, &c->members[i], widths, &cell, &out);
	c->ctx->out(c->ctx, buf_view(&out));
	buf_finish(&cell);
	buf_finish(&out);
}

static void put_note(struct buf *b, const char *before, const struct member *m, const char *words)
{
	buf_puts(b, before);
	printable_put(b, m->node.name);
	buf_puts(b, ": ");
	printable_put(b, view_str(words));
	buf_putc(b, '\n');
}

static void text_notes(const struct cluster *c)
{
	struct buf lines;

	buf_init(&lines, TABLE_MAX);
	for (size_t i = 0; i < c->n_members; i++)
		if (is_long(&c->members[i]))
			put_note(&lines, "  ", &c->members[i], c->members[i].peer->state);
	c->ctx->out(c->ctx, buf_view(&lines));
	buf_finish(&lines);
}

static bool is_thin(const struct cluster *c, const struct member *m)
{
	if (m->self)
		return !command_hold_why_full(c->ctx->host);
	return m->peer && m->peer->connected ? m->peer->thin : m->node.thin;
}

static void put_step(const struct cluster *c, struct buf *b)
{
	unsigned late = 0;

	for (const struct member *m = c->members; m < c->members + c->n_members; m++) {
		if (m->self || in_step_with(&c->step, &m->node.id))
			continue;
		buf_puts(b, late++ ? ", " : "Not in step with this node: ");
		printable_put(b, m->node.name);
	}
	if (late)
		buf_puts(b, ".\n");
	if (c->step.incomplete)
		buf_printf(b, "Accounts whose messages have not all reached this node: %u.\n", c->step.incomplete);
	if (!late && c->step.is_everywhere)
		buf_puts(b, "All nodes are in step.\n");
	else if (!late && c->step.others_differ)
		buf_puts(b, "Other nodes are not in step with each other; see their cluster status.\n");
}

/* The columns do not say it: LAST MERGE stays "-" after a node was away, if nothing had to be merged. */
static void text_step(const struct cluster *c)
{
	struct buf b;

	if (!c->health.status.running || c->n_members < 2)
		return;
	buf_init(&b, TABLE_MAX);
	put_step(c, &b);
	for (const struct member *m = c->members; m < c->members + c->n_members; m++) {
		if (!is_thin(c, m))
			continue;
		printable_put(&b, m->node.name);
		buf_printf(&b, " is thin, and may lack message bodies; there, see: %s hold status\n",
			   m->self ? called() : "posthorn");
	}
	if (c->verbose)
		buf_puts(&b, "LANES: the UID range in use + spare ranges; assigned automatically.\n"
			     "LAST MERGE: \"-\" until two nodes have changed the same mail concurrently.\n");
	c->ctx->out(c->ctx, buf_view(&b));
	buf_finish(&b);
}

/* Returns the text of that key in the member's report, or NULL. */
static const char *reported(const struct member *m, const char *key)
{
	return json_string_value(json_object_get(m->report, key));
}

static void text_versions(const struct cluster *c)
{
	struct buf b;

	buf_init(&b, TABLE_MAX);
	for (const struct member *m = c->members; m < c->members + c->n_members; m++) {
		const char *version = reported(m, "version"), *commit = reported(m, "commit");

		printable_put(&b, m->node.name);
		if (version && commit) {
			buf_puts(&b, " runs version ");
			printable_put(&b, view_str(version));
			buf_puts(&b, ", commit ");
			printable_put(&b, view_str(commit));
		} else {
			buf_puts(&b, " has not reported its version (not connected, or a laptop)");
		}
		if (c->verbose && version)
			buf_printf(&b, "; reads formats 1 to %u", FORMAT_MAX);
		buf_puts(&b, ".\n");
	}
	c->ctx->out(c->ctx, buf_view(&b));
	buf_finish(&b);
}

static void text_backups(const struct cluster *c)
{
	struct buf line;

	if (c->has_backups && c->backups.good > 0) {
		buf_init(&line, 256);
		buf_printf(&line, "The last good backup was made %s ago.\n",
			   units_duration(c->health.now_s - c->backups.good).s);
		c->ctx->out(c->ctx, buf_view(&line));
		buf_finish(&line);
	}
}

static void text_cluster(const struct cluster *c)
{
	text_table(c);
	text_notes(c);
	text_step(c);
	ability_status_print(c->ctx, c->health.directory, c->abilities);
	placement_status_print(c->ctx, c->health.directory);
	command_out(c->ctx, "Mail is stored in format %u.\n", FORMAT_MAX);
	text_versions(c);
	if (!c->health.status.running)
		command_out(c->ctx, "This node is not running; the table shows its stored list of members.\n");
	text_backups(c);
	health_print(c->ctx, &c->health);
}

static void text_alone(const struct cluster *c)
{
	if (!c->ctx->host->damage)
		command_out(c->ctx,
			    "This node is not in a cluster.\n"
			    "  To start one: %s cluster invite\n"
			    "  To join one: %s setup --join TOKEN\n",
			    called(), called());
	command_out(c->ctx, "This node runs version %s, commit %s", version_name, version_commit);
	if (c->verbose)
		command_out(c->ctx, "; reads formats 1 to %u", FORMAT_MAX);
	command_out(c->ctx, ".\n");
	text_backups(c);
	health_print(c->ctx, &c->health);
}

/* JSON. ------------------------------------------------------------------------------------------------------------ */

static void set(json_t *object, const char *key, json_t *value)
{
	(void)json_object_set_new(object, key, value);
}

static void set_count(json_t *object, const char *key, uint64_t n)
{
	set(object, key, json_integer((json_int_t)n));
}

static json_t *json_peer(const struct peer_status *p)
{
	json_t *json = json_object();

	set(json, "connected", json_boolean(p->connected));
	set(json, "dialled", json_boolean(p->dialled));
	set(json, "state", json_make_text(view_str(p->state)));
	set(json, "address", json_make_text(view_str(p->address)));
	set(json, "since", json_make_time(p->since));
	set(json, "heard", json_make_time(p->heard));
	set(json, "heard_ms_ago", p->heard_ms_ago < 0 ? json_null() : json_integer(p->heard_ms_ago));
	set(json, "clock_ahead_s", json_integer(p->clock_ahead_s));
	set(json, "rtt_us", p->rtt_us < 0 ? json_null() : json_integer(p->rtt_us));
	set_count(json, "behind_changes", p->behind_changes);
	set_count(json, "behind_octets", p->behind_octets);
	set_count(json, "incoming_users", p->incoming_users);
	set_count(json, "incoming_messages", p->incoming_messages);
	set_count(json, "incoming_octets", p->incoming_octets);
	set_count(json, "sent_octets", p->sent_octets);
	set_count(json, "received_octets", p->received_octets);
	set(json, "merged", json_make_time(p->joined));
	set(json, "merge", json_make_text(view_str(p->join)));
	return json;
}

static json_t *json_lanes(const uint32_t *lanes, unsigned n)
{
	json_t *array = json_array();

	for (unsigned i = 0; i < n; i++)
		(void)json_array_append_new(array, json_integer(lanes[i]));
	return array;
}

static json_t *json_lines(const struct record *r, const char *key)
{
	json_t *array = json_array();

	for (size_t i = 0; i < r->n; i++)
		if (view_equal(r->lines[i].key, view_str(key)))
			(void)json_array_append_new(array, json_make_text(r->lines[i].value));
	return array;
}

static json_t *json_grants(const struct directory *d, const struct record *node)
{
	json_t *array = json_array();

	for (size_t i = 0; i < node->n; i++)
		if (view_equal(node->lines[i].key, VIEW("grant")) && !user_is_retired(d, node->lines[i].value))
			(void)json_array_append_new(array, json_make_text(directory_address(d, node->lines[i].value)));
	return array;
}

static json_t *json_member(const struct cluster *c, const struct member *m)
{
	json_t *json = json_object();
	uint32_t lanes[NODE_LANES_MAX];

	set(json, "name", json_make_text(m->node.name));
	set(json, "id", json_string(node_hex(&m->node.id).s));
	set(json, "self", json_boolean(m->self));
	set(json, "thin", json_boolean(m->node.thin));
	set(json, "format", json_integer(FORMAT_MAX));
	set(json, "lane", json_integer(m->node.lane));
	set(json, "lanes", json_lanes(lanes, directory_own_lanes(c->health.directory, &m->node, lanes)));
	set(json, "used", json_lanes(lanes, directory_used_lanes(&m->node, lanes)));
	set(json, "addresses", json_lines(m->node.record, "address"));
	set(json, "users", m->node.n_grants > 0 ? json_grants(c->health.directory, m->node.record) : json_null());
	set(json, "link", m->peer ? json_peer(m->peer) : json_null());
	set(json, "in_step", c->compares && !m->self ? json_boolean(in_step_with(&c->step, &m->node.id)) : json_null());
	set(json, "abilities", json_pack("O?", json_object_get(c->abilities, node_hex(&m->node.id).s)));
	set(json, "trouble", health_sentence_json(find_error(c, m)));
	set(json, "version", json_pack("s?", reported(m, "version")));
	set(json, "commit", json_pack("s?", reported(m, "commit")));
	return json;
}

static void print_json(const struct cluster *c)
{
	json_t *json = json_object(), *nodes = json_array();

	for (size_t i = 0; i < c->n_members; i++)
		(void)json_array_append_new(nodes, json_member(c, &c->members[i]));
	set(json, "running", json_boolean(c->health.status.running));
	set(json, "format", json_integer(FORMAT_MAX));
	set(json, "trouble", health_sentence_json(health_node_error(&c->health)));
	set(json, "in_step", c->compares ? json_boolean(c->step.is_everywhere) : json_null());
	set(json, "nodes", nodes);
	set(json, "placement", placement_status_json(c->ctx->host, c->health.directory));
	set(json, "backup", c->has_backups ? json_make_time(c->backups.good) : json_null());
	set(json, "backup_trouble", health_sentence_json(find_check(c, HEALTH_BACKUP_LATE)));
	set(json, "health", health_json(&c->health));
	(void)command_json(c->ctx, json);
}

static int run_cluster_status(struct command_ctx *ctx, const struct command_args *args)
{
	struct cluster c = { .ctx = ctx, .verbose = args->given[OPTION_VERBOSE] };
	int code = COMMAND_DONE;

	c.compares = !args->given[OPTION_JSON] || c.verbose; /* a monitor's polls cause no traffic */
	gather(&c);
	if (args->given[OPTION_JSON])
		print_json(&c);
	else if (c.n_members > 0)
		text_cluster(&c);
	else
		text_alone(&c);
	if (has_error(&c))
		code = COMMAND_FAILED;
	finish(&c);
	return code;
}

COMMAND(cluster_status, "cluster status", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_status,
	.options = TAKES(OPTION_JSON, OPTION_VERBOSE),
	.web = { WEB_ADMINS },
	.summary = "show nodes, replication state and health checks",
	.details = "BEHIND counts the changes that a node has yet to receive from this node;\n"
		   "INCOMING, the messages that this node has yet to fetch from it.  Exits with 1\n"
		   "on any error.  With --json, the field in_step needs --verbose.");
