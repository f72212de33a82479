#include "conf/conf_ldap.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#include "lib/base/banned.h"

#define ATTRIBUTE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-" /* RFC 4512 1.4 */

bool conf_ldap_is_on(const struct conf *conf)
{
	return conf->ldap.n_servers > 0 && conf->ldap.base;
}

static bool is_loopback(const struct host_port *address)
{
	char host[HOST_PORT_MAX + 1], port[6];
	uint8_t ipv4[4];

	host_port_split(address, host, port);
	return strcasecmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
	       (inet_pton(AF_INET, host, ipv4) == 1 && ipv4[0] == IN_LOOPBACKNET);
}

static bool read_url(const char *url, struct conf_ldap_server *out)
{
	struct view rest = view_str(url), host;
	char with_port[HOST_PORT_MAX + 8];

	out->url = url;
	out->is_ldaps = view_starts_nocase(rest, VIEW("ldaps://"));
	if (!out->is_ldaps && !view_starts_nocase(rest, VIEW("ldap://")))
		return false;
	rest = view_from(rest, view_find(rest, 0, ':') + strlen("://"));
	host = view_cut(&rest, '/');
	if (host.len == 0 || rest.len > 0)
		return false;
	(void)snprintf(with_port, sizeof(with_port), "%.*s:%s", VIEW_FMT(host), out->is_ldaps ? "636" : "389");
	if (host_port_read(host, &out->address, NULL) != FAIL_NONE &&
	    host_port_read(view_str(with_port), &out->address, NULL) != FAIL_NONE)
		return false;
	out->is_loopback = is_loopback(&out->address);
	return true;
}

static enum fail take_servers(struct conf_ldap *c, const struct conf_setting *s, struct arena *arena,
			      struct failure *why)
{
	const unsigned n = s->n == 1 && strcasecmp(s->values[0].text, "off") == 0 ? 0 : s->n;
	struct conf_ldap_server *all = arena_alloc(arena, (n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < n; i++)
		if (!read_url(s->values[i].text, &all[i]))
			return fail_with(
				why, FAIL_REFUSED,
				"url must be ldaps://HOST[:PORT] or ldap://HOST[:PORT], without a DN; not '%s'",
				s->values[i].text);
	c->servers = all;
	c->n_servers = n;
	return FAIL_NONE;
}

static enum fail take_attribute(const char *text, const char **out, struct failure *why)
{
	if (!text[0] || text[strspn(text, ATTRIBUTE_CHARACTERS)])
		return fail_with(why, FAIL_REFUSED, "'%s' is not the name of an LDAP attribute", text);
	*out = text;
	return FAIL_NONE;
}

enum fail conf_ldap_take_list(struct conf_ldap *c, const struct conf_setting *s, struct arena *arena,
			      struct failure *why)
{
	const char **all;

	if (strcasecmp(s->key, "url") == 0)
		return take_servers(c, s, arena, why);
	if (s->n > CONF_LDAP_ATTRIBUTES_MAX)
		return fail_with(why, FAIL_REFUSED, "%s has more than %u values", s->key, CONF_LDAP_ATTRIBUTES_MAX);
	all = arena_alloc(arena, (s->n + 1) * sizeof(all[0]));
	for (unsigned i = 0; i < s->n; i++)
		if (take_attribute(s->values[i].text, &all[i], why) != FAIL_NONE)
			return FAIL_REFUSED;
	c->alias_attributes = all;
	c->n_alias_attributes = s->n;
	return FAIL_NONE;
}

/* True if the text is one expression in parentheses.  libldap checks the rest of RFC 4515 at each search. */
static bool is_one_filter(struct view text)
{
	size_t depth = 1, i = 1;

	for (; i < text.len && depth > 0; i++)
		depth = depth + (text.at[i] == '(') - (text.at[i] == ')');
	return depth == 0 && i == text.len && view_find(text, 0, '=') < text.len;
}

static enum fail take_filter(const struct conf_setting *s, struct arena *arena, const char **out, struct failure *why)
{
	const char *text = s->values[0].text;
	const size_t room = strlen(text) + sizeof("()");
	char *filter = arena_alloc(arena, room);

	(void)snprintf(filter, room, text[0] == '(' ? "%s" : "(%s)", text);
	if (!is_one_filter(view_str(filter)))
		return fail_with(why, FAIL_REFUSED, "%s must be an LDAP filter, such as \"(mail=*)\"; not '%s'", s->key,
				 text);
	if (strstr(filter, "=%"))
		return fail_with(why, FAIL_REFUSED, "%s selects all entries at once: write * in place of %%u or %%s",
				 s->key);
	*out = filter;
	return FAIL_NONE;
}

enum fail conf_ldap_take_text(const struct conf_setting *s, struct arena *arena, const char **out, struct failure *why)
{
	const char *text = s->values[0].text;

	if (strcasecmp(s->key, "group_filter") == 0 && conf_text_is_off(s))
		*out = NULL;
	else if (strcasestr(s->key, "_filter"))
		return take_filter(s, arena, out, why);
	else if (strcasestr(s->key, "_attribute"))
		return take_attribute(text, out, why);
	else if (strchr(text, '='))
		*out = text;
	else
		return fail_with(why, FAIL_REFUSED, "%s must be a DN, such as \"dc=example,dc=org\"; not '%s'", s->key,
				 text);
	return FAIL_NONE;
}
