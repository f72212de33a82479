/* date and currentdate (RFC 5260): parts of a date, as text, in a time zone. */
#include "mime/date.h"

#include <time.h>

#include "filter/sieve/compose.h"
#include "filter/sieve/words.h"
#include "lib/base/banned.h"

enum part {
	PART_YEAR,
	PART_MONTH,
	PART_DAY,
	PART_DATE,
	PART_JULIAN,
	PART_HOUR,
	PART_MINUTE,
	PART_SECOND,
	PART_TIME,
	PART_ISO8601,
	PART_STD11,
	PART_ZONE,
	PART_WEEKDAY,
	PARTS,
};
static const char *const part_names[PARTS] = {
	"year",   "month", "day",     "date",  "julian", "hour",    "minute",
	"second", "time",  "iso8601", "std11", "zone",   "weekday",
};

#define JULIAN_1970  40587 /* the modified Julian day of 1970-01-01 */
#define PART_LEN_MAX 48u

static enum part part_of(struct view name)
{
	enum part p = 0;

	while (p < PARTS && !view_equal_nocase(name, view_str(part_names[p])))
		p++;
	return p;
}

/* "+0130", in minutes. */
static bool read_zone(struct view v, int *minutes)
{
	uint64_t h, m;

	if (v.len != 5 || (v.at[0] != '+' && v.at[0] != '-') || !view_decimal(view_sub(v, 1, 2), 23, &h) ||
	    !view_decimal(view_sub(v, 3, 2), 59, &m))
		return false;
	*minutes = (int)(h * 60 + m) * (v.at[0] == '-' ? -1 : 1);
	return true;
}

/* Returns the days since 1970-01-01, also for earlier times. */
static int day_of(int64_t unix_s)
{
	return (int)(unix_s / 86400 - (unix_s % 86400 < 0));
}

static size_t put_part(char to[PART_LEN_MAX], enum part part, int64_t unix_s, int zone_min)
{
	int64_t local = unix_s + (int64_t)zone_min * 60;
	unsigned zone = (unsigned)(zone_min < 0 ? -zone_min : zone_min);
	char sign = zone_min < 0 ? '-' : '+';
	struct tm tm = { 0 };
	int n = 0;

	(void)gmtime_r(&(time_t){ local }, &tm);
	switch (part) {
	case PART_JULIAN:
		n = snprintf(to, PART_LEN_MAX, "%d", day_of(local) + JULIAN_1970);
		break;
	case PART_ZONE:
		n = snprintf(to, PART_LEN_MAX, "%c%02u%02u", sign, zone / 60, zone % 60);
		break;
	case PART_ISO8601:
		n = (int)strftime(to, PART_LEN_MAX, "%Y-%m-%dT%H:%M:%S", &tm);
		n += zone ? snprintf(to + n, PART_LEN_MAX - (size_t)n, "%c%02u:%02u", sign, zone / 60, zone % 60)
			  : snprintf(to + n, PART_LEN_MAX - (size_t)n, "Z");
		break;
	case PART_STD11:
		return compose_date(to, PART_LEN_MAX, unix_s, zone_min);
	default: {
		static const char *const formats[PARTS] = {
			[PART_YEAR] = "%Y",       [PART_MONTH] = "%m",      [PART_DAY] = "%d",
			[PART_DATE] = "%Y-%m-%d", [PART_HOUR] = "%H",       [PART_MINUTE] = "%M",
			[PART_SECOND] = "%S",     [PART_TIME] = "%H:%M:%S", [PART_WEEKDAY] = "%w",
		};

		return strftime(to, PART_LEN_MAX, formats[part], &tm);
	}
	}
	return (size_t)n;
}

/* `own_min`: the date's original time zone. */
static bool match_date(struct run *r, struct matching *m, const struct string *part, int64_t unix_s, int own_min)
{
	enum part p = part_of(run_text(r, part));
	int zone_min = node_has(m->node, TAG_ORIGINALZONE) ? own_min : r->in->zone_min;
	char text[PART_LEN_MAX];
	size_t len;

	if (p == PARTS) {
		run_remark(r, "a date test is false: its date part is unknown");
		return false;
	}
	if (node_has(m->node, TAG_ZONE) && !read_zone(run_option(r, m->node, TAG_ZONE), &zone_min))
		run_remark(r, ":zone ignored: it must be an offset such as +0200");
	len = put_part(text, p, unix_s, zone_min);
	return run_match_text(r, m, arena_copy(r->arena, view_of(text, len)));
}

struct dated {
	struct matching m;
	bool matches;
};

/* RFC 5260 4: the date is the whole value, or follows the last semicolon.  Only one header field counts. */
static bool visit_date(struct run *r, struct mail *header, uint32_t field, void *ctx)
{
	struct view value = header->fields[field].raw;
	struct dated *d = ctx;
	size_t at = value.len;
	int64_t unix_s, zone_s;

	while (at > 0 && value.at[at - 1] != ';')
		at--;
	unix_s = date_instant_zone(view_from(value, at), &zone_s);
	if (unix_s != INT64_MIN)
		d->matches = match_date(r, &d->m, d->m.node->text[1].at, unix_s, (int)(zone_s / 60));
	return true;
}

bool test_date(struct run *r, const struct node *n)
{
	struct dated d = { 0 };

	run_begin_match(r, n, &d.m);
	(void)visit_fields(r, n, &n->text[0], visit_date, &d);
	return d.matches || run_end_match(r, &d.m);
}

bool test_currentdate(struct run *r, const struct node *n)
{
	struct matching m;

	run_begin_match(r, n, &m);
	return match_date(r, &m, n->text[0].at, r->in->unix_s, r->in->zone_min) || run_end_match(r, &m);
}
