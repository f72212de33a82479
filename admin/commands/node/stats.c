/* admin/commands/node/stats.c - `stats`: the cluster's mail by hour and by day, in UTC (stats.h). */
#include "services/system/stats.h"
#include "admin/cluster_query.h"
#include "admin/command_table.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

static const char *const series_names[STATS_SERIES] = { "received", "sent", "rejected", "deferred" };

/* Consecutive periods of equal length, of which the last includes the present. */
struct periods {
	int64_t first_hour, hours_each;
	size_t n;
	struct stats_hour sums[STATS_DAYS]; /* `hour` is that of `disk`, or 0 */
};

static struct periods periods_until(int64_t now_s, int64_t hours_each, size_t n)
{
	const int64_t last = now_s / 3600 / hours_each;

	return (struct periods){ .first_hour = (last + 1 - (int64_t)n) * hours_each, .hours_each = hours_each, .n = n };
}

static void add_hour(struct periods *p, const struct stats_hour *h, bool is_own)
{
	struct stats_hour *sum;

	if (h->hour < p->first_hour || h->hour >= p->first_hour + (int64_t)p->n * p->hours_each)
		return;
	sum = &p->sums[(h->hour - p->first_hour) / p->hours_each];
	for (size_t i = 0; i < STATS_SERIES; i++)
		sum->counts[i] += h->counts[i];
	if (is_own && h->hour > sum->hour) {
		sum->hour = h->hour;
		sum->disk = h->disk;
	}
}

static int64_t start_of(const struct periods *p, size_t i)
{
	return (p->first_hour + (int64_t)i * p->hours_each) * 3600;
}

static json_t *periods_json(const struct periods *p)
{
	json_t *list = json_array();

	for (size_t i = 0; i < p->n; i++) {
		const struct stats_hour *sum = &p->sums[i];
		json_t *one = json_pack("{s:o}", "time", json_make_time(start_of(p, i)));

		for (size_t k = 0; k < STATS_SERIES; k++)
			(void)json_object_set_new(one, series_names[k], json_integer((json_int_t)sum->counts[k]));
		(void)json_object_set_new(one, "disk", sum->hour ? json_integer((json_int_t)sum->disk) : json_null());
		(void)json_array_append_new(list, one);
	}
	return list;
}

/* Omits the days before the first with a measurement or with mail. */
static void print_days(struct command_ctx *ctx, const struct periods *days)
{
	bool has_begun = false;
	struct buf line;

	buf_init(&line, SIZE_MAX);
	buf_puts(&line, "day (UTC) ");
	for (size_t k = 0; k < STATS_SERIES; k++)
		buf_printf(&line, " %9s", series_names[k]);
	command_out(ctx, "%.*s %10s\n", VIEW_FMT(buf_view(&line)), "disk");
	for (size_t i = 0; i < days->n; i++) {
		const struct stats_hour *sum = &days->sums[i];

		buf_clear(&line);
		rfc3339_put(&line, start_of(days, i));
		line.len = sizeof("2026-12-27") - 1;
		for (size_t k = 0; k < STATS_SERIES; k++) {
			buf_printf(&line, " %9llu", (unsigned long long)sum->counts[k]);
			has_begun |= sum->counts[k] > 0 || sum->hour > 0;
		}
		if (has_begun)
			command_out(ctx, "%.*s %10s\n", VIEW_FMT(buf_view(&line)),
				    sum->hour ? units_size(sum->disk).s : "-");
	}
	buf_finish(&line);
}

static int run_stats(struct command_ctx *ctx, const struct command_args *args)
{
	const int64_t now_s = clock_unix_s(ctx->host->clock);
	struct periods hours = periods_until(now_s, 1, 24), days = periods_until(now_s, 24, STATS_DAYS);
	json_t *unreached = json_array();
	struct cluster_answers answers;
	struct stats_hour h;

	cluster_query(ctx->host, "stats", NULL, &answers);
	for (const struct cluster_answer *a = answers.at; a < answers.at + answers.n; a++) {
		for (size_t i = 0; i < json_array_size(a->json); i++) {
			if (!stats_read_row(json_array_get(a->json, i), &h))
				continue;
			add_hour(&hours, &h, a == answers.at);
			add_hour(&days, &h, a == answers.at);
		}
		if (a->json)
			continue;
		(void)json_array_append_new(unreached, json_make_text(view_str(a->node)));
		command_err(ctx, "The mail of %s is not counted: %s.\n", a->node, a->why.text);
	}
	cluster_answers_finish(&answers);
	if (args->given[OPTION_JSON])
		return command_json(ctx, json_pack("{s:o, s:o, s:o}", "hours", periods_json(&hours), "days",
						   periods_json(&days), "unreached", unreached));
	json_decref(unreached);
	print_days(ctx, &days);
	return COMMAND_DONE;
}

COMMAND(stats, "stats", HELP_NODE, NO_HOLDER,
	.run = run_stats,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .is_slow = true },
	.audit.is_exempt = true,
	.summary = "count received, sent, rejected and deferred mail by day",
	.details = "Sums the last 30 days of all nodes that can be reached.  --json also has the\n"
		   "last 24 hours.");
