/* queue/route.c - records of routes and of their use (route.h).
 *
 *     created 1795359399 41.0                          .routes, ses
 *     host email-smtp.eu-west-1.amazonaws.com
 *     password …
 *     port 587
 *     preset ses
 *     recipients 50
 *     tls starttls
 *     user AKIA…
 *
 *     created 1795359402 42.0                          .via, outlook.com
 *     choose weight
 *     via ses=3,direct
 *
 * A missing value is stored as "-", so that a record always has the same lines. */
#include "queue/route.h"

#include "lib/base/limits.h"
#include "mailbox/table.h"
#include "mailbox/webhook_address.h"
#include "queue/provider.h"

#include "lib/base/banned.h"

static const char *const tls_names[] = { "starttls", "tls", "off" };
static const char *const choice_names[VIA_CHOICES] = { "order", "weight", "fastest" };

/* Returns the index of `word`, or `n` if it is not found. */
static unsigned find_word(const char *const *words, unsigned n, struct view word)
{
	unsigned i = 0;

	while (i < n && !view_equal(word, view_str(words[i])))
		i++;
	return i;
}

bool route_name_is_valid(struct view name)
{
	for (size_t i = 0; i < name.len; i++) {
		bool is_letter = name.at[i] >= 'a' && name.at[i] <= 'z';

		if (!is_letter && (i == 0 || !(ascii_is_digit(name.at[i]) || name.at[i] == '-' || name.at[i] == '_')))
			return false;
	}
	return name.len > 0 && name.len <= ROUTE_NAME_MAX;
}

bool route_is_relay(struct view name)
{
	return route_name_is_valid(name) && !view_equal(name, ROUTE_DIRECT);
}

const char *route_tls_name(enum route_tls tls)
{
	return tls_names[tls];
}

bool route_tls_of(struct view name, enum route_tls *out)
{
	unsigned i = find_word(tls_names, ROUTE_OFF + 1u, name);

	if (i <= ROUTE_OFF)
		*out = (enum route_tls)i;
	return i <= ROUTE_OFF;
}

/* Returns the value; empty for "-". */
static struct view value_of(const struct record *r, const char *key)
{
	struct view value = record_value(r, key);

	return view_equal(value, VIEW("-")) ? VIEW_NONE : value;
}

/* Older versions do not write the line, and keep it when they give the route to another provider. */
static unsigned read_recipients(const struct record *r, const struct provider *provider)
{
	uint64_t n;

	if (!view_decimal(record_value(r, "recipients"), SMTP_RECIPIENTS_MAX, &n) || n == 0)
		n = ROUTE_RECIPIENTS;
	return provider->recipients_max && n > provider->recipients_max ? provider->recipients_max : (unsigned)n;
}

bool route_read(const struct record *r, struct route *out)
{
	uint64_t port;

	*out = (struct route){ .name = r->name, .host = value_of(r, "host"), .user = value_of(r, "user") };
	if (out->host.len == 0 || !view_decimal(record_value(r, "port"), UINT16_MAX, &port) || port == 0 ||
	    !route_tls_of(record_value(r, "tls"), &out->tls))
		return false;
	out->port = (uint16_t)port;
	out->preset = value_of(r, "preset");
	out->recipients = read_recipients(r, provider_find(out->preset));
	if (out->user.len)
		out->password = record_value(r, "password");
	return true;
}

static void put_value(struct buf *edits, const char *key, struct view value)
{
	table_put_edit(edits, '+', key, value.len ? value : VIEW("-"));
}

void route_put(const struct route *route, struct buf *edits)
{
	char port[8], recipients[12];

	(void)snprintf(recipients, sizeof(recipients), "%u", route->recipients ? route->recipients : ROUTE_RECIPIENTS);
	(void)snprintf(port, sizeof(port), "%u", route->port);
	put_value(edits, "host", route->host);
	put_value(edits, "port", view_str(port));
	put_value(edits, "tls", view_str(tls_names[route->tls]));
	put_value(edits, "user", route->user);
	put_value(edits, "password", route->password);
	put_value(edits, "preset", route->preset);
	put_value(edits, "recipients", view_str(recipients));
}

/* Which routes a domain uses. -------------------------------------------------------------------------------------- */

const char *via_choice_name(enum via_choice c)
{
	return choice_names[c];
}

bool via_choice_of(struct view name, enum via_choice *out)
{
	unsigned i = find_word(choice_names, VIA_CHOICES, name);

	if (i < VIA_CHOICES)
		*out = (enum via_choice)i;
	return i < VIA_CHOICES;
}

bool via_uses(const struct via *v, struct view route)
{
	for (unsigned i = 0; i < v->n; i++)
		if (view_equal(v->routes[i].name, route))
			return true;
	return false;
}

/* Parses one list item: "ses" or "ses=3". */
static enum fail read_one(struct view text, struct via *v, bool *weighted, struct failure *why)
{
	bool has_weight = view_find(text, 0, '=') < text.len;
	struct view rest = text, name = view_trim(view_cut(&rest, '='));
	uint64_t weight = 1;

	if (!route_name_is_valid(name))
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a valid route name; example: direct,ses",
				 VIEW_FMT(view_head(name, ROUTE_NAME_MAX)));
	if (has_weight && (!view_decimal(view_trim(rest), ROUTE_WEIGHT_MAX, &weight) || weight == 0))
		return fail_with(why, FAIL_REFUSED, "%.*s needs a weight of 1 to %u, like this: %.*s=3", VIEW_FMT(name),
				 ROUTE_WEIGHT_MAX, VIEW_FMT(name));
	if (via_uses(v, name))
		return fail_with(why, FAIL_REFUSED, "%.*s is listed twice", VIEW_FMT(name));
	if (v->n == VIA_ROUTES_MAX)
		return fail_with(why, FAIL_REFUSED, "a domain may use at most %u routes", VIA_ROUTES_MAX);
	*weighted |= has_weight;
	v->routes[v->n++] = (struct via_route){ name, (unsigned)weight };
	return FAIL_NONE;
}

enum fail via_read_routes(struct view text, struct via *out, bool *weighted, struct failure *why)
{
	struct via v = *out;
	bool any = false, more = true;
	enum fail f = FAIL_NONE;

	for (v.n = 0; more && f == FAIL_NONE;) {
		more = view_find(text, 0, ',') < text.len; /* a trailing comma is an error too */
		f = read_one(view_cut(&text, ','), &v, &any, why);
	}
	if (f == FAIL_NONE) {
		*out = v;
		*weighted = any;
	}
	return f;
}

void via_put_routes(const struct via *v, struct buf *out)
{
	for (unsigned i = 0; i < v->n; i++) {
		buf_printf(out, "%s%.*s", i ? "," : "", VIEW_FMT(v->routes[i].name));
		if (v->choice == VIA_WEIGHT)
			buf_printf(out, "=%u", v->routes[i].weight);
	}
}

bool via_read(const struct record *r, struct via *out)
{
	bool weighted;

	*out = (struct via){ .domain = r->name };
	if (view_equal(r->name, VIEW(WEBHOOK_DOMAIN))) /* a placeholder that release 1.1 stores */
		return false;
	return via_choice_of(record_value(r, "choose"), &out->choice) &&
	       via_read_routes(record_value(r, "via"), out, &weighted, NULL) == FAIL_NONE;
}

void via_put(const struct via *v, struct buf *edits)
{
	struct buf routes;

	buf_init(&routes, RECORD_LEN_MAX);
	via_put_routes(v, &routes);
	table_put_edit(edits, '+', "via", buf_view(&routes));
	table_put_edit(edits, '+', "choose", view_str(choice_names[v->choice]));
	buf_finish(&routes);
}

struct via via_direct(void)
{
	return (struct via){ .domain = VIA_OTHERS, .routes = { { ROUTE_DIRECT, 1 } }, .n = 1 };
}
