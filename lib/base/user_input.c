/* lib/base/user_input.c - normalizes names and passwords with GLib's Unicode tables (user_input.h). */
#include "lib/base/user_input.h"

#include <glib.h>
#include <openssl/crypto.h>

#include "lib/base/banned.h"

static bool is_blank(gunichar c)
{
	return g_unichar_isspace(c) || g_unichar_type(c) == G_UNICODE_FORMAT;
}

size_t user_input_blank(struct view utf8)
{
	gunichar c = g_utf8_get_char_validated((const char *)utf8.at, (gssize)utf8.len);

	return utf8.len > 0 && c < 0x110000 && is_blank(c) ? (size_t)g_unichar_to_utf8(c, NULL) : 0;
}

struct view typed_trim(struct view utf8)
{
	const char *from = (const char *)utf8.at, *end;

	if (utf8.len == 0 || !view_is_utf8(utf8))
		return utf8;
	end = from + utf8.len;
	while (from < end && is_blank(g_utf8_get_char(from)))
		from = g_utf8_next_char(from);
	while (end > from && is_blank(g_utf8_get_char(g_utf8_prev_char(end))))
		end = g_utf8_prev_char(end);
	return view_of(from, (size_t)(end - from));
}

/* NULL: it cannot be normalized.  GLib would stop at a NUL. */
static char *compose(struct view utf8)
{
	if (!view_is_utf8(utf8) || view_find(utf8, 0, '\0') < utf8.len)
		return NULL;
	return g_utf8_normalize((const char *)utf8.at, (gssize)utf8.len, G_NORMALIZE_NFKC);
}

static void put_char(struct buf *out, gunichar c)
{
	char utf8[6];

	buf_put(out, view_of(utf8, (size_t)g_unichar_to_utf8(c, utf8)));
}

struct view typed_name(struct view utf8, struct arena *arena)
{
	char *composed = view_is_ascii(utf8) ? NULL : compose(utf8);
	struct buf lower;

	if (!composed)
		return utf8;
	buf_init(&lower, SIZE_MAX);
	for (const char *at = composed; *at; at = g_utf8_next_char(at))
		put_char(&lower, g_unichar_tolower(g_utf8_get_char(at)));
	if (!view_equal(buf_view(&lower), utf8))
		utf8 = arena_copy(arena, buf_view(&lower));
	g_free(composed);
	buf_finish(&lower);
	return utf8;
}

/* False for a character that Normalization Form C leaves alone in any context (UAX 15, 9). */
static bool may_change(gunichar c)
{
	const bool is_jamo = c >= 0x1100 && c <= 0x11ff;
	gunichar first, second, again;

	return c >= 0x300 && (is_jamo || g_unichar_ismark(c) ||
			      (g_unichar_decompose(c, &first, &second) && !g_unichar_compose(first, second, &again)));
}

static bool composes_to(struct view utf8, struct view wanted)
{
	char *composed = g_utf8_normalize((const char *)utf8.at, (gssize)utf8.len, G_NORMALIZE_NFC);
	const bool is = composed && view_equal(view_str(composed), wanted);

	g_free(composed);
	return is;
}

bool user_input_is_composed(struct view utf8)
{
	const char *at = (const char *)utf8.at;

	for (size_t i = 0; i < utf8.len; i += (size_t)(g_utf8_next_char(at + i) - (at + i)))
		if (utf8.at[i] >= 0x80 && may_change(g_utf8_get_char(at + i)))
			return composes_to(utf8, utf8);
	return true;
}

struct view text_compose(struct view utf8, struct arena *arena)
{
	char *composed = NULL;

	if (!view_is_ascii(utf8) && view_find(utf8, 0, '\0') == utf8.len) /* GLib would stop there */
		composed = g_utf8_normalize((const char *)utf8.at, (gssize)utf8.len, G_NORMALIZE_NFC);
	if (composed && !view_equal(view_str(composed), utf8))
		utf8 = arena_copy(arena, view_str(composed));
	g_free(composed);
	return utf8;
}

bool user_input_is_mailbox(struct view typed, struct view composed)
{
	return view_equal(typed, composed) || (!user_input_is_composed(typed) && composes_to(typed, composed));
}

/* RFC 3454 B.1: commonly mapped to nothing. */
static bool is_unseen(gunichar c)
{
	return c == 0xad || c == 0x34f || c == 0x1806 || (c >= 0x180b && c <= 0x180d) || (c >= 0x200b && c <= 0x200d) ||
	       c == 0x2060 || (c >= 0xfe00 && c <= 0xfe0f) || c == 0xfeff;
}

void typed_password(struct view utf8, struct buf *out)
{
	struct buf mapped;
	char *composed;

	if (view_is_ascii(utf8) || !view_is_utf8(utf8)) {
		buf_put(out, utf8);
		return;
	}
	buf_init(&mapped, utf8.len);
	(void)buf_reserve(&mapped, utf8.len); /* never reallocated, so no copy is left in memory */
	for (size_t i = 0; i < utf8.len; i += view_char(view_from(utf8, i))) {
		gunichar c = g_utf8_get_char((const char *)utf8.at + i);

		if (g_unichar_type(c) == G_UNICODE_SPACE_SEPARATOR)
			buf_putc(&mapped, ' ');
		else if (!is_unseen(c))
			buf_put(&mapped, view_sub(utf8, i, view_char(view_from(utf8, i))));
	}
	composed = compose(buf_view(&mapped));
	buf_put(out, composed ? view_str(composed) : buf_view(&mapped));
	if (composed)
		OPENSSL_cleanse(composed, strlen(composed));
	if (mapped.at)
		OPENSSL_cleanse(mapped.at, mapped.room);
	g_free(composed);
	buf_finish(&mapped);
}
