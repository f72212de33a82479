#include "conf/conf_origins.h"

#include "lib/base/domain.h"
#include "lib/base/network.h"

#include "lib/base/banned.h"

#define ANY VIEW("*")

/* Not only http and https: packaged web apps have schemes such as "capacitor" and "moz-extension". */
static bool is_scheme(struct view text)
{
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = ascii_lower(text.at[i]);

		if ((c < 'a' || c > 'z') && !ascii_is_digit(c) && c != '+' && c != '-' && c != '.')
			return false;
	}
	return text.len > 0;
}

static bool is_host(struct view text)
{
	struct network address;

	if (view_starts(text, VIEW("[")))
		return text.at[text.len - 1] == ']' && network_read(view_sub(text, 1, text.len - 2), &address);
	return view_is_ascii(text) && domain_is_valid(text);
}

static bool is_default_port(struct view scheme, uint64_t port)
{
	return (port == 443 && view_equal_nocase(scheme, VIEW("https"))) ||
	       (port == 80 && view_equal_nocase(scheme, VIEW("http")));
}

static enum fail refuse(struct view text, const char *problem, struct failure *why)
{
	return fail_with(why, FAIL_REFUSED,
			 "the origin '%.*s' %s; write it as \"https://app.example.org\" or "
			 "\"http://localhost:3000\"",
			 VIEW_FMT(text), problem);
}

enum fail conf_origin_read(struct view text, struct buf *out, struct failure *why)
{
	const size_t scheme_len = view_search(text, 0, VIEW("://"));
	const struct view scheme = view_sub(text, 0, scheme_len);
	struct view path, authority, host;
	uint64_t port = 0;

	if (view_equal(text, ANY)) {
		buf_put(out, ANY);
		return FAIL_NONE;
	}
	if (scheme_len == SIZE_MAX || !is_scheme(scheme))
		return refuse(text, "has no scheme", why);
	path = view_from(text, scheme_len + strlen("://"));
	authority = view_cut(&path, '/');
	if (path.len > 0)
		return refuse(text, "has a path", why);
	host = view_sub(
		authority, 0,
		view_find(authority, view_starts(authority, VIEW("[")) ? view_find(authority, 0, ']') : 0, ':'));
	if (!is_host(host))
		return refuse(text, "needs a host name in ASCII (xn--…) without wildcards", why);
	if (host.len < authority.len && (!view_decimal(view_from(authority, host.len + 1), 65535, &port) || port == 0))
		return refuse(text, "has an invalid port", why);
	for (const uint8_t *c = text.at; c < host.at + host.len; c++)
		buf_putc(out, ascii_lower(*c));
	if (port != 0 && !is_default_port(scheme, port))
		buf_printf(out, ":%u", (unsigned)port);
	return FAIL_NONE;
}

enum fail conf_origins_take(struct conf_origins *c, const struct conf_setting *s, struct arena *arena, unsigned *line,
			    struct failure *why)
{
	struct view *all = arena_alloc(arena, (s->n + 1) * sizeof(all[0]));
	enum fail f = FAIL_NONE;
	struct buf origin;

	buf_init(&origin, SIZE_MAX);
	for (unsigned i = 0; i < s->n && f == FAIL_NONE; i++) {
		*line = s->values[i].line;
		buf_clear(&origin);
		f = conf_origin_read(view_trim(view_str(s->values[i].text)), &origin, why);
		all[i] = arena_copy(arena, buf_view(&origin));
	}
	buf_finish(&origin);
	if (f == FAIL_NONE)
		*c = (struct conf_origins){ all, s->n };
	return f;
}

bool conf_origins_allow(const struct conf_origins *c, struct view origin)
{
	for (unsigned i = 0; i < c->n; i++)
		if (view_equal(c->at[i], ANY) || view_equal_nocase(c->at[i], origin))
			return true;
	return false;
}
