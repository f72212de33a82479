/* httpd/forwarded.c - identifies the client behind a reverse proxy (forwarded.h).
 *
 * Each proxy appends its peer's address to the list.  The client is therefore the last entry that is not a trusted
 * proxy; earlier entries may be forged.
 *
 * A proxy that appends to one of the two header fields passes the other on as the client wrote it.  Nearly all append
 * to X-Forwarded-For, so it takes precedence; a client counts as local only if neither field says otherwise. */
#include "httpd/forwarded.h"

#include "httpd/authority.h"

#include "lib/base/banned.h"

static bool is_trusted(const struct http_settings *settings, const struct network *address)
{
	for (unsigned i = 0; i < settings->n_trusted; i++)
		if (network_overlaps(&settings->trusted[i], address))
			return true;
	return false;
}

/* True for a trusted proxy.  A peer on a Unix socket is local, and always counts as one. */
static bool is_proxy(const struct http_settings *settings, const struct http_peer *peer)
{
	struct network from;

	return view_equal(peer->address, VIEW("unix")) ||
	       (network_read(peer->address, &from) && is_trusted(settings, &from));
}

static struct view unquote(struct view text)
{
	text = view_trim(text);
	return text.len >= 2 && text.at[0] == '"' && text.at[text.len - 1] == '"' ? view_sub(text, 1, text.len - 2)
										  : text;
}

/* "192.0.2.1", "192.0.2.1:4711", "2001:db8::1", "[2001:db8::1]:4711"; the last two in quotes, too. */
static bool read_address(struct view text, struct network *out)
{
	size_t end;

	text = unquote(text);
	if (text.len > 0 && text.at[0] == '[') {
		end = view_find(text, 0, ']');
		text = view_sub(text, 1, end - 1);
	} else {
		end = view_find(text, 0, ':');
		if (view_find(text, end + 1, ':') >= text.len)
			text = view_sub(text, 0, end);
	}
	return view_find(text, 0, '/') == text.len && network_read(text, out);
}

/* Removes the last element of a comma-separated list and returns it. */
static struct view cut_last(struct view *list)
{
	size_t from = list->len;
	struct view last;

	while (from > 0 && list->at[from - 1] != ',')
		from--;
	last = view_trim(view_from(*list, from));
	*list = view_sub(*list, 0, from ? from - 1 : 0);
	return last;
}

/* Returns the value of `name` in "for=192.0.2.43;proto=https", or {NULL, 0}. */
static struct view parameter(struct view element, struct view name)
{
	while (element.len > 0) {
		struct view value = view_trim(view_cut(&element, ';')), key = view_cut(&value, '=');

		if (view_equal_nocase(key, name))
			return value;
	}
	return VIEW_NONE;
}

/* Finds the client's address in a forwarding list.  False if the list does not give it. */
static bool find_in_list(const struct http_settings *settings, struct view list, bool has_parameters,
			 struct network *client)
{
	bool found = false;

	while (list.len > 0) {
		struct view last = cut_last(&list);
		struct network one;

		if (!read_address(has_parameters ? parameter(last, VIEW("for")) : last, &one))
			return false;
		*client = one;
		found = true;
		if (!is_trusted(settings, &one))
			return true;
	}
	return found;
}

static bool says_https(struct view list, bool has_parameters)
{
	struct view last = cut_last(&list);

	if (has_parameters)
		last = parameter(last, VIEW("proto"));
	return view_equal_nocase(unquote(last), VIEW("https"));
}

void forwarded_find_client(struct http_exchange *x, const struct http_peer *peer, const struct http_settings *settings)
{
	struct http_request *r = &x->request;
	struct view usual = http_field(x, "x-forwarded-for"), standard = http_field(x, "forwarded");
	struct view proto = http_field(x, "x-forwarded-proto");
	bool by_usual, by_standard;
	struct network client, other;
	struct buf text;

	r->address = peer->address;
	r->secure = peer->secure;
	r->local = peer->local;
	if (!usual.at && !standard.at && !proto.at)
		return;
	if (!is_proxy(settings, peer)) {
		r->local = false; /* an unconfigured proxy */
		return;
	}
	r->secure = r->secure || (proto.at ? says_https(proto, false) : says_https(standard, true));
	by_standard = find_in_list(settings, standard, true, &other);
	by_usual = find_in_list(settings, usual, false, &client);
	if (usual.at || standard.at)
		r->local = (!usual.at || (by_usual && network_has_loopback(&client))) &&
			   (!standard.at || (by_standard && network_has_loopback(&other)));
	if (!by_usual && !by_standard)
		return;
	buf_init(&text, 64);
	network_put(&text, by_usual ? &client : &other);
	r->address = arena_copy(&x->arena, buf_view(&text));
	buf_finish(&text);
}

static struct view first_of(struct view list)
{
	return view_trim(view_cut(&list, ','));
}

/* Uses the first entry, which the proxy nearest to the client wrote.  A client that forges it gains no more than by
 * forging Host. */
void forwarded_find_authority(struct http_exchange *x, const struct http_peer *peer,
			      const struct http_settings *settings)
{
	struct http_request *r = &x->request;
	struct view authority = first_of(http_field(x, "x-forwarded-host"));
	uint64_t port;

	if (!is_proxy(settings, peer))
		return;
	if (authority.len == 0)
		authority = unquote(parameter(first_of(http_field(x, "forwarded")), VIEW("host")));
	if (authority.len > 0)
		(void)authority_read(authority, &r->host, &r->port);
	/* Behind another proxy that terminates TLS, a proxy reports its own port 80. */
	if (r->port == 0 && view_decimal(first_of(http_field(x, "x-forwarded-port")), 65535, &port) && port != 80)
		r->port = (uint16_t)port;
}
