#include "conf/conf_client_policy.h"

#include "lib/base/domain.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

/* "4", "2.5", "-1". */
static bool read_points(struct view text, int *tenths)
{
	const bool is_negative = view_starts(text, VIEW("-"));
	struct view tenth = view_from(text, is_negative), whole = view_cut(&tenth, '.');
	uint64_t n, m = 0;

	if (!view_decimal(whole, SCORE_PER_REASON_MAX / 10, &n) ||
	    (tenth.at && (tenth.len != 1 || !view_decimal(tenth, 9, &m))))
		return false;
	*tenths = (int)(10 * n + m) * (is_negative ? -1 : 1);
	return *tenths != 0 && *tenths <= SCORE_PER_REASON_MAX && *tenths >= -SCORE_PER_REASON_MAX;
}

static bool read_list(struct view text, struct arena *arena, struct dnsbl_list *out)
{
	const struct view zone = view_cut(&text, '=');

	out->zone = arena_copy(arena, view_trim(zone));
	return domain_is_valid(out->zone) && view_is_ascii(out->zone) && read_points(view_trim(text), &out->tenths);
}

enum fail conf_strangers_take_lists(struct conf_strangers *c, const struct conf_setting *s, struct arena *arena,
				    unsigned *line, struct failure *why)
{
	struct dnsbl_list *all = arena_alloc(arena, (s->n + 1) * sizeof(all[0]));

	if (s->n > ADDRESS_LISTS_MAX)
		return fail_with(why, FAIL_REFUSED, "there can be at most %u lists", ADDRESS_LISTS_MAX);
	for (unsigned i = 0; i < s->n; i++) {
		*line = s->values[i].line;
		if (!read_list(view_str(s->values[i].text), arena, &all[i]))
			return fail_with(
				why, FAIL_REFUSED,
				"give each list with its score, up to %u, such as \"zen.spamhaus.org=4\", not '%.*s'",
				SCORE_PER_REASON_MAX / 10, VIEW_FMT(dnsbl_public_name(view_str(s->values[i].text))));
	}
	c->lists = all;
	c->n_lists = s->n;
	return FAIL_NONE;
}
