#include "conf/conf_expiry.h"

#include "lib/base/user_input.h"

#include "lib/base/banned.h"

/* "30 days" with its unit, "never" or "off". */
static bool read_after(struct view text, int64_t *out)
{
	if (view_equal_nocase(text, VIEW("never")) || view_equal_nocase(text, VIEW("off"))) {
		*out = 0;
		return true;
	}
	return user_input_duration(text, 0, (uint64_t)EXPIRY_MAX_S, out) && *out > 0;
}

enum special_use conf_special_use(struct view name)
{
	static const enum special_use uses[] = { SPECIAL_TRASH, SPECIAL_JUNK, SPECIAL_SENT, SPECIAL_DRAFTS,
						 SPECIAL_ARCHIVE };

	for (size_t i = 0; i < sizeof(uses) / sizeof(uses[0]); i++)
		if (view_equal_nocase(name, view_from(view_str(special_use_name(uses[i])), 1)))
			return uses[i];
	return SPECIAL_NONE;
}

/* Parses a rule such as "Old mail 90 days": the name is what precedes the longest suffix that is a duration. */
static bool read_rule(struct view text, struct arena *arena, struct expiry_rule *out)
{
	for (size_t at = 1; at < text.len; at++) {
		if (text.at[at - 1] != ' ' || !read_after(view_trim(view_from(text, at)), &out->after_s))
			continue;
		out->name = view_trim(view_sub(text, 0, at));
		if (view_equal_nocase(out->name, VIEW("INBOX")))
			out->name = VIEW("INBOX");
		if (mailbox_name_check(out->name, NULL) != FAIL_NONE)
			return false;
		out->name = arena_copy(arena, out->name);
		out->use = conf_special_use(out->name);
		return true;
	}
	return false;
}

bool conf_expiry_is_off(const struct conf_setting *s)
{
	return conf_text_is_off(s) ||
	       (!s->adds && !s->listed && s->n == 1 && view_equal_nocase(view_str(s->values[0].text), VIEW("never")));
}

enum fail conf_expiry_take(struct expiry *e, const struct conf_setting *s, struct arena *arena, unsigned *line,
			   struct failure *why)
{
	struct expiry next = { .n = s->adds ? e->n : 0 };

	next.rules = arena_alloc(arena, (next.n + s->n + 1) * sizeof(next.rules[0]));
	if (next.n > 0)
		memcpy(next.rules, e->rules, next.n * sizeof(next.rules[0]));
	for (unsigned i = 0; i < s->n && !conf_expiry_is_off(s); i++) {
		*line = s->values[i].line;
		if (!read_rule(view_trim(view_str(s->values[i].text)), arena, &next.rules[next.n++]))
			return fail_with(why, FAIL_REFUSED,
					 "%s must be off, or mailboxes, each with a time of at most 3650 days, such as "
					 "{\"Trash 30 days\", \"News 12h\"}, not '%s'",
					 s->key, s->values[i].text);
	}
	*e = next;
	return FAIL_NONE;
}
