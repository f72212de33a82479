/* conf/conf_value.c - values as one line of text: from a command, from the store, and back (conf_catalog.h). */
#include "conf/conf_keys.h"
#include "filter/score/dnsbl.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define QUOTED_HYPHEN VIEW("\"-\"") /* the recipient delimiter -, which alone would read as CONF_UNSET */

#define MASK "***"

static bool is_key(const struct conf_key *key, const char *name)
{
	return strcmp(key->name, name) == 0;
}

/* True if the items of the list are several words each, such as "Trash 30 days". */
static bool has_phrases(const struct conf_key *key)
{
	return is_key(key, "expire") || key->scope == CONF_IN_FILE;
}

static bool is_enclosed(struct view text, uint8_t first, uint8_t last)
{
	return text.len >= 2 && text.at[0] == first && text.at[text.len - 1] == last;
}

static struct view keep(struct buf *b, struct arena *arena)
{
	struct view kept = arena_copy(arena, buf_view(b));

	buf_finish(b);
	return kept;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Moves a quoted item from `rest` to `item`.  False: the closing quote is missing. */
static bool cut_quoted(struct view *rest, struct buf *item)
{
	const uint8_t quote = rest->at[0];
	size_t i = 1;

	for (; i < rest->len && rest->at[i] != quote; i++) {
		i += quote == '"' && rest->at[i] == '\\' && i + 1 < rest->len;
		buf_putc(item, rest->at[i]);
	}
	if (i == rest->len)
		return false;
	*rest = view_from(*rest, i + 1);
	return true;
}

/* Moves an item up to the next comma or, unless it is a phrase, blank.  The blanks in "zone = 4" end no item. */
static void cut_plain(struct view *rest, bool is_phrase, struct buf *item)
{
	size_t end = 0;

	for (; end < rest->len && rest->at[end] != ','; end++)
		if (!is_phrase && end > 0 && user_input_blank(view_from(*rest, end)) > 0 && rest->at[end - 1] != '=' &&
		    !view_starts(typed_trim(view_from(*rest, end)), VIEW("=")))
			break;
	buf_put(item, typed_trim(view_sub(*rest, 0, end)));
	*rest = view_from(*rest, end);
}

static enum fail read_items(const struct conf_key *key, struct view rest, struct arena *arena, struct conf_setting *s,
			    struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct buf item;

	buf_init(&item, SIZE_MAX);
	while (f == FAIL_NONE && (rest = typed_trim(rest)).len > 0) {
		buf_clear(&item);
		if (rest.at[0] == ',')
			rest = view_from(rest, 1);
		else if (rest.at[0] != '"' && rest.at[0] != '\'')
			cut_plain(&rest, has_phrases(key), &item);
		else if (!cut_quoted(&rest, &item))
			f = fail_with(why, FAIL_REFUSED, "%s: a closing quote is missing", key->name);
		if (item.len > 0 && s->n == CONF_LIST_MAX)
			f = fail_with(why, FAIL_REFUSED, "%s has more than %u values", key->name, CONF_LIST_MAX);
		else if (item.len > 0)
			s->values[s->n++].text = arena_str(arena, buf_view(&item));
	}
	buf_finish(&item);
	return f;
}

enum fail conf_value_read(const struct conf_key *key, struct view text, struct arena *arena, struct conf_setting *out,
			  struct failure *why)
{
	*out = conf_key_setting(key);
	out->values = arena_alloc(arena, (key->is_list ? CONF_LIST_MAX : 1) * sizeof(out->values[0]));
	out->listed = key->is_list ? is_enclosed(text, '{', '}') : !key->is_secret && view_equal(text, VIEW("{}"));
	if (out->listed)
		text = view_sub(text, 1, text.len - 2);
	if (out->listed || key->is_list)
		return read_items(key, text, arena, out, why);
	if (is_key(key, "recipient_delimiter") && view_equal(text, QUOTED_HYPHEN))
		text = VIEW("-");
	out->values[out->n++].text = arena_str(arena, text);
	return FAIL_NONE;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_item(struct buf *b, const struct conf_key *key, const char *item)
{
	if (!strpbrk(item, has_phrases(key) ? ",{}\"'" : ",{}\"' ")) {
		buf_puts(b, item);
		return;
	}
	buf_putc(b, '"');
	for (; *item; item++) {
		if (*item == '"' || *item == '\\')
			buf_putc(b, '\\');
		buf_putc(b, (uint8_t)*item);
	}
	buf_putc(b, '"');
}

struct view conf_value_write(const struct conf_key *key, const struct conf_setting *s, struct arena *arena)
{
	struct buf b;

	if (s->n == 1 && is_key(key, "recipient_delimiter") && strcmp(s->values[0].text, "-") == 0)
		return QUOTED_HYPHEN;
	if (s->n == 1 && (!key->is_list || (is_key(key, "expire") && conf_expiry_is_off(s))))
		return arena_copy(arena, view_str(s->values[0].text));
	buf_init(&b, SIZE_MAX);
	buf_putc(&b, '{');
	for (unsigned i = 0; i < s->n; i++) {
		buf_puts(&b, i ? ", " : "");
		put_item(&b, key, s->values[i].text);
	}
	buf_putc(&b, '}');
	return keep(&b, arena);
}

struct view conf_value_append(const struct conf_key *key, struct view list, struct view more, struct arena *arena)
{
	struct buf b;

	if (!key->is_list || !is_enclosed(list, '{', '}') || list.len == 2 || !is_enclosed(more, '{', '}'))
		return more;
	if (more.len == 2)
		return list;
	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s, %.*s", VIEW_FMT(view_sub(list, 0, list.len - 1)), VIEW_FMT(view_from(more, 1)));
	return keep(&b, arena);
}

/* Secrets. --------------------------------------------------------------------------------------------------------- */

static const char *mask_item(const struct conf_key *key, const char *item, struct arena *arena)
{
	const struct view text = view_str(item);
	const size_t scheme_len = view_search(text, 0, VIEW("://"));
	size_t from = 0, to = 0;
	struct buf b;

	if (is_key(key, "spam.lists") && dnsbl_public_name(text).len < text.len) {
		to = text.len - dnsbl_public_name(text).len - 1;
	} else if (scheme_len != SIZE_MAX) {
		from = scheme_len + strlen("://");
		to = view_find(text, from, '@') < view_find(text, from, '/') ? view_find(text, from, '@') : from;
	}
	if (from == to)
		return item;
	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s" MASK "%s", (int)from, item, item + to);
	item = arena_str(arena, buf_view(&b));
	buf_finish(&b);
	return item;
}

struct view conf_value_public(const struct conf_key *key, struct view value, struct arena *arena)
{
	struct conf_setting s;
	struct failure why;

	if (value.len == 0)
		return value;
	if (key->is_secret || conf_value_read(key, value, arena, &s, &why) != FAIL_NONE)
		return VIEW(MASK);
	for (unsigned i = 0; i < s.n; i++)
		s.values[i].text = mask_item(key, s.values[i].text, arena);
	return conf_value_write(key, &s, arena);
}

/* Returns `item` with the secret of the item of `known` that it was masked from; a DNS list may have a new score. */
static const char *unmask_item(const struct conf_key *key, const char *item, const struct conf_setting *known,
			       struct arena *arena)
{
	const size_t len = key->is_list ? strcspn(item, " =") : strlen(item);

	for (unsigned i = 0; i < known->n; i++) {
		const char *whole = known->values[i].text, *masked = mask_item(key, whole, arena);
		struct buf b;

		if (masked == whole || strncmp(masked, item, len) != 0 || !strchr(" =", masked[len]))
			continue;
		buf_init(&b, SIZE_MAX);
		buf_printf(&b, "%.*s%s", (int)(strlen(whole) - strlen(masked + len)), whole, item + len);
		item = arena_str(arena, buf_view(&b));
		buf_finish(&b);
		break;
	}
	return item;
}

static enum fail unmask(const struct conf_key *key, struct conf_setting *s, struct view previous, struct arena *arena,
			struct failure *why)
{
	struct conf_setting known;

	if (conf_value_read(key, previous, arena, &known, why) != FAIL_NONE)
		known.n = 0;
	for (unsigned i = 0; i < s->n; i++) {
		s->values[i].text = unmask_item(key, s->values[i].text, &known, arena);
		if (strstr(s->values[i].text, MASK))
			return fail_with(why, FAIL_REFUSED, "%s: write the secret in place of " MASK, key->name);
	}
	return FAIL_NONE;
}

/* Typed values. ---------------------------------------------------------------------------------------------------- */

/* A phrase ends with the word that makes it valid: Trash 7 days Junk 30 days. */
static struct view join_words(const struct conf_key *key, const char *const *words, unsigned n, struct arena *arena)
{
	struct failure why;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (unsigned i = 0; i < n; i++) {
		if (i > 0 && key->is_list && has_phrases(key) && conf_value_check(key, buf_view(&b), &why) == FAIL_NONE)
			buf_putc(&b, ',');
		buf_puts(&b, i ? " " : "");
		for (const char *c = words[i]; *c; c++)
			buf_putc(&b, *c == '\n' && key->is_list ? ',' : strchr("\t\r\n", *c) ? ' ' : (uint8_t)*c);
	}
	return typed_trim(keep(&b, arena));
}

enum fail conf_value_from_words(const struct conf_key *key, const char *const *words, unsigned n, struct view previous,
				struct arena *arena, struct view *out, struct failure *why)
{
	struct view text = join_words(key, words, n, arena);
	struct conf_setting s;
	enum fail f;

	if (!key->is_list && (is_enclosed(text, '"', '"') || is_enclosed(text, '\'', '\'')))
		text = view_sub(text, 1, text.len - 2);
	if (key->is_list && view_equal_nocase(text, VIEW("none")))
		text = VIEW("{}");
	f = conf_value_read(key, text, arena, &s, why);
	if (f == FAIL_NONE)
		f = unmask(key, &s, previous, arena, why);
	if (f != FAIL_NONE)
		return f;
	text = conf_value_write(key, &s, arena);
	f = conf_value_check(key, text, why);
	if (f == FAIL_NONE)
		*out = text;
	return f;
}
