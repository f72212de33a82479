#include "lib/base/base64url.h"

#include "lib/base/banned.h"

void base64url_put(struct buf *out, struct view octets)
{
	size_t from = out->len;

	buf_base64(out, octets);
	for (size_t i = from; i < out->len; i++) {
		if (out->at[i] == '+')
			out->at[i] = '-';
		else if (out->at[i] == '/')
			out->at[i] = '_';
	}
	while (out->len > from && out->at[out->len - 1] == '=')
		out->len--;
}

bool base64url_read(struct view text, struct buf *out)
{
	struct buf base64;
	bool good;

	buf_init(&base64, SIZE_MAX);
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];

		if (c != '\n' && c != ' ' && c != '\t' && c != '=')
			buf_putc(&base64, c == '-' ? '+' : c == '_' ? '/' : c);
	}
	while (base64.len % 4 != 0)
		buf_putc(&base64, '=');
	good = base64.len > 0 && buf_unbase64(out, buf_view(&base64));
	if (base64.at)
		explicit_bzero(base64.at, base64.len); /* it may be a key */
	buf_finish(&base64);
	return good;
}
