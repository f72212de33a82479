#include "conf/conf_hold.h"

#include "conf/conf_expiry.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define DAY_S       86400u
#define NEWER_MIN_S 3600 /* less is a mistake, such as 6M for six months */
#define NEWER_MAX_S (UINT64_C(36500) * DAY_S)
#define SIZE_MOST   (UINT64_C(1) << 50)

/* Also accepts "Archive/" and "Archive/" with an asterisk, since subfolders are included anyway. */
static bool read_name(struct view text, struct hold_name *out)
{
	text = typed_trim(text);
	if (text.len > 2 && view_equal(view_from(text, text.len - 2), VIEW("/*")))
		text.len--;
	if (text.len > 1 && text.at[text.len - 1] == '/')
		text.len--;
	*out = (struct hold_name){ text, conf_special_use(text) };
	return mailbox_name_check(text, NULL) == FAIL_NONE;
}

static void remove_name(struct hold_names *names, struct view name)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < names->n; i++)
		if (!view_equal_nocase(names->at[i].name, name))
			names->at[kept++] = names->at[i];
	names->n = kept;
}

/* A name leaves the `other` list, where it may be by default. */
static enum fail take_names(struct hold_names *names, struct hold_names *other, const struct conf_setting *s,
			    struct arena *arena, unsigned *line, struct failure *why)
{
	struct hold_names next = { .n = s->adds ? names->n : 0 };

	if (next.n + s->n > HOLD_NAMES_MAX)
		return fail_with(why, FAIL_REFUSED, "%s takes at most %u mailboxes; each includes its subfolders",
				 s->key, HOLD_NAMES_MAX);
	next.at = arena_alloc(arena, (next.n + s->n + 1) * sizeof(next.at[0]));
	for (unsigned i = 0; i < next.n; i++)
		next.at[i] = names->at[i];
	for (unsigned i = 0; i < s->n; i++) {
		*line = s->values[i].line;
		if (!read_name(view_str(s->values[i].text), &next.at[next.n++]))
			return fail_with(why, FAIL_REFUSED,
					 "%s must be mailboxes, such as {INBOX, \"Lists/News\"}, not '%s'", s->key,
					 s->values[i].text);
		remove_name(other, next.at[next.n - 1].name);
	}
	*names = next;
	return FAIL_NONE;
}

static bool is_unlimited(struct view text)
{
	return view_equal_nocase(text, VIEW("unlimited")) || view_equal_nocase(text, VIEW("all")) ||
	       view_equal_nocase(text, VIEW("off"));
}

static enum fail take_age(int64_t *out, const struct conf_setting *s, struct failure *why)
{
	struct view text = typed_trim(view_str(s->values[0].text));

	if (is_unlimited(text))
		*out = HOLD_ANY_AGE;
	else if (!user_input_duration(text, DAY_S, NEWER_MAX_S, out))
		return fail_with(why, FAIL_REFUSED,
				 "%s must be a time such as 90d or \"2 years\", or unlimited; not '%s'", s->key,
				 s->values[0].text);
	if (*out > 0 && *out < NEWER_MIN_S)
		return fail_with(why, FAIL_REFUSED,
				 "%s must be an hour or more, not '%s'; m means minutes, and months are written as 6mo",
				 s->key, s->values[0].text);
	return FAIL_NONE;
}

static bool is_fraction(const char *text)
{
	const char *rest = text + strspn(text, " 0123456789");

	return (rest[0] == '.' || rest[0] == ',') && rest[1] >= '0' && rest[1] <= '9';
}

static bool read_size(const struct conf_setting *s, uint64_t *out)
{
	struct view text = typed_trim(view_str(s->values[0].text));

	*out = HOLD_UNLIMITED;
	return is_unlimited(text) || user_input_size(text, SIZE_MOST, out);
}

static bool is_key(const struct conf_setting *s, const char *key)
{
	return view_equal_nocase(view_str(s->key), view_str(key));
}

enum fail conf_hold_take(struct hold_policy *p, const struct conf_setting *s, struct arena *arena, unsigned *line,
			 struct failure *why)
{
	if (!p->is_thin)
		hold_policy_init_thin(p, arena);
	if (is_key(s, "first"))
		return take_names(&p->first, &p->skip, s, arena, line, why);
	if (is_key(s, "skip"))
		return take_names(&p->skip, &p->first, s, arena, line, why);
	if (s->adds || s->listed)
		return fail_with(why, FAIL_REFUSED, "%s takes one value, without { }: %s = …", s->key, s->key);
	if (s->n > 0 && is_fraction(s->values[0].text))
		return fail_with(why, FAIL_REFUSED, "%s takes no fractions, as in '%s'; use a smaller unit, such as %s",
				 s->key, s->values[0].text, is_key(s, "newer") ? "18mo for 1.5y" : "1536M for 1.5G");
	if (is_key(s, "newer"))
		return take_age(&p->newer_s, s, why);
	if (is_key(s, "smaller") && !read_size(s, &p->smaller))
		return fail_with(why, FAIL_REFUSED, "smaller must be a size such as 1M, or unlimited; not '%s'",
				 s->values[0].text);
	if (is_key(s, "disk") && (!read_size(s, &p->disk) || p->disk < HOLD_DISK_MIN))
		return fail_with(why, FAIL_REFUSED,
				 "disk must be a size such as 5G, at least %uK, or unlimited; not '%s'",
				 HOLD_DISK_MIN >> 10, s->values[0].text);
	return FAIL_NONE;
}
