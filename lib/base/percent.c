#include "lib/base/percent.h"

#include "lib/base/banned.h"

void percent_encode(struct buf *out, struct view text, const char *literal)
{
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];

		if (ascii_is_digit(c) || ascii_lower(c) != ascii_upper(c) || (c && strchr(literal, c)))
			buf_putc(out, c);
		else
			buf_printf(out, "%%%02X", c);
	}
}

static bool read_escape(struct view text, size_t at, uint64_t *byte)
{
	return text.at[at] == '%' && at + 2 < text.len && view_hex(view_sub(text, at + 1, 2), UINT8_MAX, byte);
}

struct view percent_decode(struct view text, struct arena *arena)
{
	uint8_t *to = arena_alloc(arena, text.len + 1);
	size_t len = 0;

	for (size_t i = 0; i < text.len; i++) {
		uint64_t byte = text.at[i];

		if (read_escape(text, i, &byte))
			i += 2;
		to[len++] = (uint8_t)byte;
	}
	return view_of(to, len);
}

bool percent_is_valid(struct view text)
{
	uint64_t byte;

	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] == '%' && !read_escape(text, i, &byte))
			return false;
	return true;
}
