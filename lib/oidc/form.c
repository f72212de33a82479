#include "lib/oidc/form.h"

#include <openssl/crypto.h>

#include "lib/base/percent.h"

#include "lib/base/banned.h"

void form_put_field(struct buf *out, const char *name, struct view value)
{
	buf_printf(out, "&%s=", name);
	percent_encode(out, value, PERCENT_UNRESERVED);
}

void form_put_credentials(struct buf *out, const char *client, struct view secret)
{
	percent_encode(out, view_str(client), PERCENT_UNRESERVED);
	buf_putc(out, ':');
	percent_encode(out, secret, PERCENT_UNRESERVED);
	buf_putc(out, '\0');
}

void form_wipe(struct buf *b)
{
	if (b->at)
		OPENSSL_cleanse(b->at, b->room);
	buf_finish(b);
}

static struct view decode(struct view text, struct arena *arena)
{
	uint8_t *spaced = arena_room(arena, text.len + 1);

	for (size_t i = 0; i < text.len; i++)
		spaced[i] = text.at[i] == '+' ? ' ' : text.at[i];
	return percent_decode(view_of(spaced, text.len), arena);
}

struct view form_field(struct view form, const char *name, struct arena *arena)
{
	while (form.len > 0) {
		struct view value = view_cut(&form, '&');

		if (view_equal(view_cut(&value, '='), view_str(name)))
			return decode(value, arena);
	}
	return VIEW("");
}
