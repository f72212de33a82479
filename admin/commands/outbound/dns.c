/* admin/commands/outbound/dns.c - shows which DNS records a domain needs, and whether they are there (dns_check.h). */
#include "admin/health/dns.h"
#include "admin/command_table.h"
#include "admin/health/monitor.h"
#include "conf/conf_store.h"
#include "lib/dnscheck/zone_file.h"
#include "services/dns/dkim_keys.h"
#include "services/dns/dns_check.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define OUT_MAX (1u << 20)

static const char *const groups[] = { [ZONE_NEEDED] = "needed", [ZONE_BETTER] = "better", [ZONE_LATER] = "later" };
static const char *const states[] = { [ZONE_CORRECT] = "right",
				      [ZONE_MISSING] = "missing",
				      [ZONE_DIFFERS] = "differs",
				      [ZONE_UNKNOWN] = "unknown",
				      [ZONE_STALE] = "stale" };

static void put_line(struct buf *b, const char *before, struct view text)
{
	if (text.len == 0)
		return;
	buf_printf(b, "           %s", before);
	printable_put(b, text);
	buf_putc(b, '\n');
}

static void text_entry(struct buf *b, const struct zone_entry *e)
{
	buf_printf(b, "  %-8s %s\n", states[e->state], e->purpose);
	buf_printf(b, "           %.*s  %s  ", VIEW_FMT(e->name), e->type);
	printable_put(b, e->value.len ? e->value : VIEW("…"));
	buf_putc(b, '\n');
	put_line(b, "found: ", e->found);
	put_line(b, "note: ", e->note);
}

static void text_all(struct buf *b, struct view domain, const struct zone_entry *first)
{
	bool all_right = true;

	if (!first)
		buf_printf(b, "All DNS records of %.*s are correct.\n", VIEW_FMT(domain));
	for (unsigned g = 0; g < ZONE_GROUPS; g++) {
		bool any = false;

		for (const struct zone_entry *e = first; e; e = e->next) {
			if (e->group != g)
				continue;
			if (!any)
				buf_printf(b, "%s%s:\n", b->len > 0 ? "\n" : "", groups[g]);
			any = true;
			all_right = all_right && (e->state == ZONE_CORRECT || e->state == ZONE_STALE);
			text_entry(b, e);
		}
	}
	if (!all_right)
		buf_printf(b, "\nTo print the missing records in zone file format: %s dns --zone --missing %.*s\n",
			   called(), VIEW_FMT(domain));
}

static json_t *json_all(const struct zone_entry *e)
{
	json_t *array = json_array();

	for (; e; e = e->next)
		(void)json_array_append_new(
			array, json_pack("{s:s, s:s, s:s, s:o, s:s, s:o, s:o, s:o}", "group", groups[e->group], "state",
					 states[e->state], "purpose", e->purpose, "name", json_make_text(e->name),
					 "type", e->type, "value", json_make_optional(e->value), "found",
					 json_make_optional(e->found), "note", json_make_optional(e->note)));
	return array;
}

/* Users paste this output, so it must not duplicate existing records. */
static void zone_lines(struct buf *b, bool only_missing, struct view domain, const struct zone_entry *first)
{
	if (only_missing)
		buf_puts(b, first ? "; missing records" : "; nothing is missing");
	else
		buf_printf(
			b,
			"; all records, including published ones; for the missing ones only: %s dns --zone --missing %.*s\n",
			called(), VIEW_FMT(domain));
	zone_file_put(b, domain, first);
}

static bool has_stale(const struct zone_entry *e)
{
	while (e && e->state != ZONE_STALE)
		e = e->next;
	return e != NULL;
}

static void show(struct command_ctx *ctx, const struct command_args *args, const struct dns_check *c)
{
	struct buf b;

	buf_init(&b, OUT_MAX);
	if (args->given[OPTION_JSON])
		(void)command_json(ctx, json_all(c->first));
	else if (args->given[OPTION_ZONE])
		zone_lines(&b, args->given[OPTION_MISSING], c->domain, c->first);
	else
		text_all(&b, c->domain, c->first);
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
	if (has_stale(c->first))
		command_err(ctx, "warning: records lead to a server that has left or cannot be reached; remove them\n");
	if (c->silent)
		command_err(ctx, "note: DNS lookups failed, so the published records are unknown\n");
}

static int run_dns(struct command_ctx *ctx, const struct command_args *args)
{
	struct dns_check check;
	struct failure why;
	int code;

	if (args->given[OPTION_JSON] && args->given[OPTION_ZONE])
		return command_usage(ctx, "give --zone or --json, not both");
	/* A server that has just joined has yet to receive `client_host`. */
	if (cluster_table_await(ctx->host, command_cancel(ctx), SETTINGS_TABLE))
		ctx->host->apply_settings(ctx->host);
	if (dns_check_run(ctx->host, command_cancel(ctx), args->words[0], NULL, &check, &why) == FAIL_NONE) {
		if (ctx->host->health)
			dns_watch_note(health_monitor_dns(ctx->host->health), check.domain, check.first);
		if (args->given[OPTION_MISSING])
			check.first = zone_keep_missing(check.first);
		dkim_keys_note_shown(ctx->host, check.domain);
		show(ctx, args, &check);
		code = zone_is_incomplete(check.first) ? COMMAND_FAILED : COMMAND_DONE;
	} else {
		code = command_failed(ctx, &why);
	}
	dns_check_finish(&check);
	return code;
}

COMMAND(dns, "dns", HELP_OUTBOUND, NO_HOLDER,
	.run = run_dns, .words = "DOMAIN", .least = 1, .most = 1,
	.options = TAKES(OPTION_ZONE, OPTION_MISSING, OPTION_JSON),
	.web = { WEB_ADMINS, .is_slow = true },
	.audit.is_exempt = true,
	.summary = "show and check the DNS records for a domain",
	.details = "Queries the DNS now, and accepts equivalent records.  Exits with 1 if a\n"
		   "required record is wrong.  --zone prints all records in zone file format;\n"
		   "--zone --missing prints only those that still have to be published.");
