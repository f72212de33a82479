/* admin/audit/command.c - `posthorn audit`.
 *
 * The log may have a million entries, so it is read twice: for the ids that match, and for the entries of one page. */
#include <stdlib.h>

#include "admin/audit/file.h"
#include "admin/audit/table.h"
#include "admin/audit/writer.h"
#include "admin/health/monitor.h"
#include "admin/paging.h"
#include "lib/base/array.h"
#include "lib/base/json_get.h"
#include "mailbox/system_account.h"

#include "lib/base/banned.h"

#define LIMIT_DEFAULT 1000u /* entries; ours */

struct audit_listing {
	struct node_host *host;
	struct paging paging;
	json_t *waiting; /* this node's lines that are not in the table */
	bool has_table;
	struct audit_id *ids;
	size_t n_ids, room;
	json_t *page;           /* maps the ids to show, in order, to their entries */
	struct failure failure; /* why entries are missing */
};

static void visit_lines(struct audit_listing *l, audit_visitor *visit)
{
	struct failure why;

	for (void *at = json_object_iter(l->waiting); at; at = json_object_iter_next(l->waiting, at))
		visit(l, json_text_of(json_object_iter_value(at)));
	if (l->has_table && audit_table_each(l->host, visit, l, &why) != FAIL_NONE)
		l->failure = why;
}

static const char *result_of(const json_t *entry)
{
	const json_t *code = json_object_get(entry, "exit");

	return json_is_null(code) ? "no result" : json_integer_value(code) == 0 ? "done" : "failed";
}

static bool line_matches(const struct paging *p, struct view line)
{
	json_t *entry = audit_entry_read(line);
	bool matches = json_is_integer(json_object_get(entry, "exit")) && paging_matches(p, view_str(result_of(entry)));

	(void)json_object_del(entry, "id");
	for (void *at = json_object_iter(entry); at && !matches; at = json_object_iter_next(entry, at))
		matches = paging_matches(p, json_text_of(json_object_iter_value(at)));
	json_decref(entry);
	return matches;
}

static void collect_id(void *listing, struct view line)
{
	struct audit_listing *l = listing;

	ARRAY_RESERVE(l->ids, l->n_ids, l->room, 256);
	if ((l->paging.search.len == 0 || line_matches(&l->paging, line)) && audit_id_read(line, &l->ids[l->n_ids]))
		l->n_ids++;
}

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct audit_id));
}

static void choose_page(struct audit_listing *l)
{
	struct paging *p = &l->paging;
	const bool is_oldest_first = p->key != PAGING_UNSORTED && !p->is_descending;

	if (l->n_ids > 0)
		qsort(l->ids, l->n_ids, sizeof(l->ids[0]), compare_ids);
	for (size_t i = 0; i < l->n_ids; i++)
		if (p->total == 0 || compare_ids(&l->ids[i], &l->ids[p->total - 1]) != 0)
			l->ids[p->total++] = l->ids[i];
	for (size_t i = p->offset; i < p->total && i - p->offset < p->limit; i++)
		(void)json_object_set_new(l->page, l->ids[is_oldest_first ? i : p->total - 1 - i].s, json_null());
}

/* Of several lines with one id, that with the result counts. */
static void collect_entry(void *listing, struct view line)
{
	struct audit_listing *l = listing;
	struct audit_id id;
	const json_t *known = audit_id_read(line, &id) ? json_object_get(l->page, id.s) : NULL;

	if (known && !json_is_integer(json_object_get(known, "exit")))
		(void)json_object_set_new(l->page, id.s, audit_entry_read(line));
}

static void print_entry(struct command_ctx *ctx, const json_t *entry)
{
	const char *client = json_get_string(entry, "client");
	struct buf line, safe;

	buf_init(&line, SIZE_MAX);
	buf_init(&safe, SIZE_MAX);
	buf_printf(&line, "%s  %s  %s (%s%s%s)  %s: %s", json_get_string(entry, "time"), json_get_string(entry, "node"),
		   json_get_string(entry, "user"), json_get_string(entry, "via"), *client ? ", " : "", client,
		   result_of(entry), json_get_string(entry, "command"));
	printable_put(&safe, buf_view(&line));
	buf_putc(&safe, '\n');
	ctx->out(ctx, buf_view(&safe));
	buf_finish(&safe);
	buf_finish(&line);
}

static void print_listing(struct command_ctx *ctx, const struct command_args *args, struct audit_listing *l)
{
	json_t *rows = json_array();

	for (void *at = json_object_iter(l->page); at; at = json_object_iter_next(l->page, at))
		if (json_is_object(json_object_iter_value(at)))
			(void)json_array_append(rows, json_object_iter_value(at));
	if (args->given[OPTION_JSON])
		(void)command_json(ctx, paging_json(&l->paging, json_incref(rows)));
	else
		for (size_t i = 0; i < json_array_size(rows); i++)
			print_entry(ctx, json_array_get(rows, i));
	json_decref(rows);
	if (!args->given[OPTION_COUNT] && l->paging.total > l->paging.offset + l->paging.limit)
		command_err(ctx, "note: %zu entries match; to see more, use -n or --offset\n", l->paging.total);
}

/* The waiting lines come first, so that none is missed while it moves into the table. */
static void find_sources(struct command_ctx *ctx, struct audit_listing *l)
{
	struct directory *d = l->host->directory(l->host);
	struct failure why;

	l->waiting = l->host->health ? audit_writer_waiting(health_monitor_audit(l->host->health)) : json_object();
	if (!l->host->health && audit_file_read(l->host->data, l->waiting, &why) != FAIL_NONE)
		l->failure = why;
	l->has_table = directory_holds(d, identity_id(l->host->identity), CLUSTER_HOME);
	directory_unref(&d);
	if (l->has_table)
		command_await_table(ctx, AUDIT_TABLE);
	else
		command_err(ctx, "note: this node has only its own entries; for the cluster's, run this on a server\n");
}

static int run_audit(struct command_ctx *ctx, const struct command_args *args)
{
	static const char *const keys[] = { "time", NULL };
	struct audit_listing l = { .host = ctx->host };
	struct failure why;

	if (paging_init(&l.paging, args, keys, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	if (!args->given[OPTION_COUNT])
		l.paging.limit = LIMIT_DEFAULT;
	l.page = json_object();
	find_sources(ctx, &l);
	visit_lines(&l, collect_id);
	choose_page(&l);
	visit_lines(&l, collect_entry);
	print_listing(ctx, args, &l);
	json_decref(l.page);
	json_decref(l.waiting);
	mem_free(l.ids);
	paging_finish(&l.paging);
	return l.failure.class == FAIL_NONE ? COMMAND_DONE
					    : command_error(ctx, "entries are missing: %s", l.failure.text);
}

COMMAND(audit, "audit", HELP_ACCESS, NO_HOLDER,
	.run = run_audit,
	.options = TAKES(OPTION_JSON, PAGING_OPTIONS),
	.web = { WEB_ADMINS }, .audit.is_exempt = true,
	.summary = "show who changed or read what, on all nodes",
	.details = "Lists the newest 1,000 entries.  Entries are kept for 400 days.");
