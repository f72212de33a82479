#include "conf/conf_keys.h"

#include <limits.h>

#include "conf/conf_ldap.h"
#include "conf/conf_memory.h"
#include "conf/conf_trust.h"
#include "lib/base/buf.h"
#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "lib/base/progname.h"
#include "lib/base/suggest.h"
#include "lib/base/user_input.h"
#include "lib/net/dns.h"
#include "lib/net/fetch.h"
#include "mailbox/message.h"
#include "mailbox/subaddress.h"
#include "queue/schedule.h"

#include "lib/base/banned.h"

#define HISTORY_MAX         1000000
#define WRITER_PATIENCE_MAX 60      /* seconds */
#define KEEP_DELETED_MAX    3650    /* days */
#define TRACE_KEEP_MAX      3650    /* days */
#define TAKEOVER_MAX        30      /* days */
#define UNDO_MAX            3600    /* seconds */
#define GREYLIST_MAX        3600    /* seconds */
#define LDAP_TIMEOUT_MAX    300     /* seconds */
#define LDAP_PERIOD_MAX     2592000 /* seconds: 30 days */
#define PASSWORD_MIN_MAX    64      /* characters */

/* Values. ---------------------------------------------------------------------------------------------------------- */

bool conf_size(const char *text, size_t max, size_t *out)
{
	uint64_t n;

	if (!user_input_size(view_str(text), max, &n))
		return false;
	*out = (size_t)n;
	return true;
}

/* Parsers: each stores a setting in the configuration, or fails.  The caller adds the line number. ----------------- */

struct key {
	const char *section, *name;
	enum fail (*take)(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why);
	size_t field; /* offset in struct conf; for a listener, its kind */
	uint64_t least, most;
	enum conf_scope scope;
	const char *preset; /* the default, as `config get` prints it; "": none */
};

static void *field_of(struct loading *l, const struct key *k)
{
	return (uint8_t *)l->c + k->field;
}

static enum fail take_text(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char *text = s->values[0].text;

	if (text[0] == '\0')
		return fail_with(why, FAIL_REFUSED, "%s may not be empty", k->name);
	if (s->values[0].spaced)
		return fail_with(why, FAIL_REFUSED, "a value with spaces needs quotes: %s = \"%s\"", k->name, text);
	*(const char **)field_of(l, k) = text;
	return FAIL_NONE;
}

static enum fail take_delimiters(struct loading *l, const struct key *k, const struct conf_setting *s,
				 struct failure *why)
{
	const char *text = view_equal_nocase(view_str(s->values[0].text), VIEW("off")) ? "" : s->values[0].text;

	for (const char *c = text; *c; c++)
		if (!strchr(SUBADDRESS_DELIMITERS, *c) || strchr(c + 1, *c))
			return fail_with(why, FAIL_REFUSED,
					 "%s must be off, or any of the characters %s, each at most once", k->name,
					 SUBADDRESS_DELIMITERS);
	l->c->recipient_delimiter = text;
	return FAIL_NONE;
}

static enum fail take_texts(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char **all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		all[i] = s->values[i].text;
		if (all[i][0] == '\0')
			return fail_with(why, FAIL_REFUSED, "%s may not be empty", k->name);
	}
	*(const char *const **)field_of(l, k) = all;
	*(unsigned *)((uint8_t *)l->c + k->least) = s->n;
	return FAIL_NONE;
}

const char *conf_resolve_path(struct conf *c, const char *path)
{
	const char *slash = strrchr(c->path, '/');
	struct view folder = slash ? view_of(c->path, (size_t)(slash - c->path) + 1) : VIEW("./");
	size_t len = strlen(path);
	char *whole;

	if (path[0] == '/')
		return path;
	whole = arena_alloc(&c->arena, folder.len + len + 1);
	memcpy(whole, folder.at, folder.len);
	memcpy(whole + folder.len, path, len + 1);
	return whole;
}

static enum fail take_path(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char **path = field_of(l, k);
	enum fail f = take_text(l, k, s, why);

	if (f == FAIL_NONE)
		*path = conf_resolve_path(l->c, *path);
	return f;
}

static enum fail take_paths(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char **all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		if (s->values[i].text[0] == '\0')
			return fail_with(why, FAIL_REFUSED, "a path in %s may not be empty", k->name);
		all[i] = conf_resolve_path(l->c, s->values[i].text);
	}
	*(struct conf_paths *)field_of(l, k) = (struct conf_paths){ all, s->n };
	return FAIL_NONE;
}

/* The file names a file with the secret; the store has the secret itself, whose offset is `least`. */
static enum fail take_secret(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	if (!l->is_stored)
		return take_path(l, k, s, why);
	*(const char **)((uint8_t *)l->c + k->least) = s->values[0].text;
	return FAIL_NONE;
}

static enum fail take_provider(struct loading *l, const struct key *k, const struct conf_setting *s,
			       struct failure *why)
{
	if (conf_text_is_off(s)) {
		*(const char **)field_of(l, k) = NULL;
		return FAIL_NONE;
	}
	if (!fetch_accepts_url(s->values[0].text, true))
		return fail_with(why, FAIL_REFUSED, "%s must begin with https://, or with http://127.0.0.1", k->name);
	return take_text(l, k, s, why);
}

static enum fail take_acme_server(struct loading *l, const struct key *k, const struct conf_setting *s,
				  struct failure *why)
{
	if (!fetch_accepts_url(s->values[0].text, false))
		return fail_with(why, FAIL_REFUSED, "%s must begin with https://, not '%s'", k->name,
				 s->values[0].text);
	return take_text(l, k, s, why);
}

/* Also accepts a mailto: URL, and "yes" for no address: CAs do not require one. */
static enum fail take_contact(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	struct view text = view_str(s->values[0].text), domain;

	if (view_equal_nocase(text, VIEW("yes")) || conf_text_is_off(s)) {
		*(const char **)field_of(l, k) = conf_text_is_off(s) ? NULL : "";
		return FAIL_NONE;
	}
	if (view_starts_nocase(text, VIEW("mailto:")))
		text = view_from(text, strlen("mailto:"));
	domain = view_from(text, view_find(text, 0, '@') + 1);
	if (domain.len + 1 >= text.len || !domain_is_valid(domain) || !view_is_ascii(text))
		return fail_with(why, FAIL_REFUSED,
				 "%s must be a mail address of yours, such as ada@example.org, or yes; not '%s'",
				 k->name, s->values[0].text);
	*(const char **)field_of(l, k) = arena_str(&l->c->arena, text);
	return FAIL_NONE;
}

/* Unknown names are reported by the health checks. */
static enum fail take_checks(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char **all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	(void)k;
	(void)why;
	for (unsigned i = 0; i < s->n; i++)
		all[i] = arena_str(&l->c->arena, view_trim(view_str(s->values[i].text)));
	l->c->health_ignored = all;
	l->c->n_health_ignored = s->n;
	return FAIL_NONE;
}

/* CAs require the names in lowercase ASCII. */
static char *lower_case(struct conf *c, const char *text)
{
	char *copy = arena_str(&c->arena, view_str(text));

	for (char *at = copy; *at; at++)
		*at = (char)ascii_lower((uint8_t)*at);
	return copy;
}

/* `least` is the offset of the list's length. */
static enum fail take_names(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	const char **all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		const struct view name = view_str(s->values[i].text);

		l->line = s->values[i].line;
		if (!domain_is_valid(name) || !view_is_ascii(name) || view_find(name, 0, '.') == name.len)
			return fail_with(why, FAIL_REFUSED, "%s must be host names, such as mail.example.org, not '%s'",
					 k->name, s->values[i].text);
		all[i] = lower_case(l->c, s->values[i].text);
	}
	*(const char *const **)field_of(l, k) = all;
	*(unsigned *)((uint8_t *)l->c + k->least) = s->n;
	return FAIL_NONE;
}

static enum fail take_host(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	struct view name = view_str(s->values[0].text);

	if (!domain_is_valid(name) || !view_is_ascii(name))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a host name, such as mail.example.org",
				 s->values[0].text);
	return take_text(l, k, s, why);
}

static enum fail take_lower_host(struct loading *l, const struct key *k, const struct conf_setting *s,
				 struct failure *why)
{
	const enum fail f = take_host(l, k, s, why);

	if (f == FAIL_NONE)
		*(const char **)field_of(l, k) = lower_case(l->c, s->values[0].text);
	return f;
}

static enum fail take_client_host(struct loading *l, const struct key *k, const struct conf_setting *s,
				  struct failure *why)
{
	struct arena *arena = &l->c->arena;
	const char *ascii = dns_ascii_name(typed_trim(view_str(s->values[0].text)), arena);
	const struct view name = domain_normalize(view_str(ascii ? ascii : ""), arena);

	if (conf_text_is_off(s))
		l->c->client_host = NULL;
	else if (domain_is_valid(name) && !domain_is_numeric(name) && view_find(name, 0, '.') < name.len)
		l->c->client_host = arena_str(arena, name);
	else
		return fail_with(why, FAIL_REFUSED, "%s must be a host name such as mail.example.org, or off; not '%s'",
				 k->name, s->values[0].text);
	return FAIL_NONE;
}

/* "debug", "json" or "debug json" */
static enum fail take_log(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	char *words = lower_case(l->c, s->values[0].text), *rest;
	enum log_level *level = field_of(l, k);
	unsigned levels = 0, others = 0;

	*level = LOG_INFO;
	l->c->log_json = false;
	for (const char *word = strtok_r(words, " \t,", &rest); word; word = strtok_r(NULL, " \t,", &rest)) {
		if (strcmp(word, "json") == 0)
			l->c->log_json = true;
		else if (log_level_of(word, level))
			levels++;
		else
			others++;
	}
	if (others == 0 && (levels == 1 || (levels == 0 && l->c->log_json)))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "log must be debug, info, warn or error, or json, or a level and json, not '%s'",
			 s->values[0].text);
}

static enum fail take_number(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	uint64_t n;

	if (!view_decimal(view_str(s->values[0].text), k->most, &n) || n < k->least)
		return fail_with(why, FAIL_REFUSED, "%s must be a number from %llu to %llu, not '%s'", k->name,
				 (unsigned long long)k->least, (unsigned long long)k->most, s->values[0].text);
	*(unsigned *)field_of(l, k) = (unsigned)n;
	return FAIL_NONE;
}

static enum fail take_daily_limit(struct loading *l, const struct key *k, const struct conf_setting *s,
				  struct failure *why)
{
	l->has_daily_limit = true;
	return take_number(l, k, s, why);
}

static enum fail take_seconds(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	int64_t n;

	if (!user_input_duration(view_str(s->values[0].text), 1, k->most, &n) || (uint64_t)n < k->least)
		return fail_with(why, FAIL_REFUSED, "%s must be a number of seconds from %llu to %llu, not '%s'",
				 k->name, (unsigned long long)k->least, (unsigned long long)k->most, s->values[0].text);
	*(int64_t *)field_of(l, k) = n * 1000;
	return FAIL_NONE;
}

static enum fail take_days(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	if (user_input_duration(view_str(s->values[0].text), DAY_S, k->most * DAY_S, field_of(l, k)))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "%s must be a time such as \"30 days\" or 12h, at most %llu days, or 0; not '%s'", k->name,
			 (unsigned long long)k->most, s->values[0].text);
}

static enum fail take_takeover(struct loading *l, const struct key *k, const struct conf_setting *s,
			       struct failure *why)
{
	struct view text = view_str(s->values[0].text);

	if (view_equal_nocase(text, VIEW("never")))
		*(int64_t *)field_of(l, k) = INT64_MAX;
	else if (!user_input_duration(text, 1, k->most * DAY_S, field_of(l, k)))
		return fail_with(why, FAIL_REFUSED,
				 "%s must be a time such as 10min, at most %llu days, or never; not '%s'", k->name,
				 (unsigned long long)k->most, s->values[0].text);
	return FAIL_NONE;
}

static enum fail take_ip_versions(struct loading *l, const struct key *k, const struct conf_setting *s,
				  struct failure *why)
{
	static const char *const names[] = { [DIAL_BOTH] = "both",
					     [DIAL_IPV4_ONLY] = "ipv4",
					     [DIAL_IPV6_ONLY] = "ipv6" };

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (!view_equal_nocase(view_trim(view_str(s->values[0].text)), view_str(names[i])))
			continue;
		*(enum dial_versions *)field_of(l, k) = (enum dial_versions)i;
		return FAIL_NONE;
	}
	return fail_with(why, FAIL_REFUSED, "%s must be both, ipv4 or ipv6, not '%s'", k->name, s->values[0].text);
}

/* Formats a size in the largest unit that divides it: "64K", "50M", "64G". */
static struct size_text {
	char at[24];
} size_text(uint64_t octets)
{
	static const char units[] = "\0KMG";
	struct size_text text;
	unsigned i = 0;

	for (; i < 3 && octets > 0 && octets % 1024 == 0; i++)
		octets /= 1024;
	(void)snprintf(text.at, sizeof(text.at), "%llu%.1s", (unsigned long long)octets, &units[i]);
	return text;
}

static enum fail take_size(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	size_t size;

	if (!conf_size(s->values[0].text, k->most, &size) || size < k->least)
		return fail_with(why, FAIL_REFUSED, "%s must be a size from %s to %s, not '%s'", k->name,
				 size_text(k->least).at, size_text(k->most).at, s->values[0].text);
	*(size_t *)field_of(l, k) = size;
	return FAIL_NONE;
}

static enum fail take_listeners(struct loading *l, const struct key *k, const struct conf_setting *s,
				struct failure *why)
{
	return conf_take_listeners(l, (enum listener_kind)k->field, s, why);
}

static enum fail take_resolvers(struct loading *l, const struct key *k, const struct conf_setting *s,
				struct failure *why)
{
	return conf_take_resolvers(l, k->name, s, why);
}

static enum fail take_yes(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	static const struct view yes[] = { VIEW("yes"), VIEW("on"), VIEW("true"), VIEW("1") },
				 no[] = { VIEW("no"), VIEW("off"), VIEW("false"), VIEW("0") };
	struct view text = view_str(s->values[0].text);

	for (size_t i = 0; i < sizeof(yes) / sizeof(yes[0]); i++) {
		if (!view_equal_nocase(text, yes[i]) && !view_equal_nocase(text, no[i]))
			continue;
		*(bool *)field_of(l, k) = view_equal_nocase(text, yes[i]);
		return FAIL_NONE;
	}
	return fail_with(why, FAIL_REFUSED, "%s must be yes or no, not '%s'", k->name, s->values[0].text);
}

static enum fail take_ldap_list(struct loading *l, const struct key *k, const struct conf_setting *s,
				struct failure *why)
{
	return conf_ldap_take_list(field_of(l, k), s, &l->c->arena, why);
}

static enum fail take_ldap_text(struct loading *l, const struct key *k, const struct conf_setting *s,
				struct failure *why)
{
	return conf_ldap_take_text(s, &l->c->arena, field_of(l, k), why);
}

static enum fail take_starttls(struct loading *l, const struct key *k, const struct conf_setting *s,
			       struct failure *why)
{
	const bool is_auto = view_equal_nocase(view_str(s->values[0].text), VIEW("auto"));
	struct conf_ldap *ldap = &l->c->ldap;

	if (!is_auto && take_yes(l, k, s, why) != FAIL_NONE)
		return fail_with(why, FAIL_REFUSED, "%s must be auto, yes or no, not '%s'", k->name, s->values[0].text);
	ldap->starttls |= is_auto;
	ldap->starttls_on_loopback = ldap->starttls && !is_auto;
	return FAIL_NONE;
}

static enum fail take_expiry(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	(void)k;
	return conf_expiry_take(&l->c->expiry, s, &l->c->arena, &l->line, why);
}

static enum fail take_hold(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	(void)k;
	return conf_hold_take(&l->c->hold, s, &l->c->arena, &l->line, why);
}

/* `least` is the offset of the field that receives the count. */
static enum fail take_networks(struct loading *l, const struct key *k, const struct conf_setting *s,
			       struct failure *why)
{
	struct network *all = arena_alloc(&l->c->arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		l->line = s->values[i].line;
		if (!network_read(view_str(s->values[i].text), &all[i]))
			return fail_with(
				why, FAIL_REFUSED,
				"%s must be addresses or networks, such as 192.0.2.7 or 192.0.2.0/24, not '%s'",
				k->name, s->values[i].text);
	}
	*(struct network **)field_of(l, k) = all;
	*(unsigned *)((uint8_t *)l->c + k->least) = s->n;
	return FAIL_NONE;
}

static enum fail take_balancers(struct loading *l, const struct key *k, const struct conf_setting *s,
				struct failure *why)
{
	enum fail f = take_networks(l, k, s, why);

	for (unsigned i = 0; f == FAIL_NONE && i < s->n; i++) {
		l->line = s->values[i].line;
		f = conf_balancers_check_network(&l->c->balancers.trusted[i], s->values[i].text, why);
	}
	return f;
}

static enum fail take_ports(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	return conf_balancers_take_ports(field_of(l, k), s, &l->c->arena, &l->line, why);
}

static enum fail take_lists(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	(void)k;
	return conf_strangers_take_lists(&l->c->strangers, s, &l->c->arena, &l->line, why);
}

static enum fail take_origins(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	return conf_origins_take(field_of(l, k), s, &l->c->arena, &l->line, why);
}

static enum fail take_filter(struct loading *l, const struct key *k, const struct conf_setting *s, struct failure *why)
{
	(void)k;
	return conf_filters_take(&l->c->filters, s, &l->c->arena, &l->line, why);
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

#define IN(field) offsetof(struct conf, field)

/* Where a key may be set, and its default: "" for none, a list in { }.  A key that can be stored must take effect
 * without a restart, gets its default from here, and has a description in web/src/pages/settings_keys.ts. */
#define IN_FILE(text)    .scope = CONF_IN_FILE, .preset = (text)
#define BY_COMMAND(text) .scope = CONF_BY_COMMAND, .preset = (text)
#define BY_BROWSER(text) .scope = CONF_BY_BROWSER, .preset = (text)

static const struct key keys[] = {
	{ "", "name", take_host, IN(name), IN_FILE("") },
	{ "", "client_host", take_client_host, IN(client_host), BY_COMMAND("") },
	{ "", "own_laptops", take_yes, IN(has_own_laptops), BY_BROWSER("no") },
	{ "", "recipient_delimiter", take_delimiters, IN(recipient_delimiter), BY_BROWSER("+") },
	{ "", "data", take_path, IN(data), IN_FILE(CONF_DATA_DEFAULT) },
	{ "", "user", take_text, IN(user), IN_FILE("posthorn") },
	{ "", "log", take_log, IN(log), BY_BROWSER("info") },
	{ "", "workers", take_number, IN(workers), 0, WORKERS_MAX, IN_FILE("0") },
	{ "", "history", take_number, IN(history), 1, HISTORY_MAX, IN_FILE("256") },
	{ "", "pack_size", take_size, IN(pack_size), 64u << 10, (uint64_t)4 << 30, IN_FILE("128M") },
	{ "", "journal_size", take_size, IN(journal_size), 1u << 20, (uint64_t)64 << 30, IN_FILE("2G") },
	{ "", "copies", take_number, IN(copies), 1, LANES, BY_BROWSER("2") },
	{ "", "writer_patience", take_seconds, IN(writer_patience_ms), 0, WRITER_PATIENCE_MAX, BY_BROWSER("2") },
	{ "", "keep_deleted", take_days, IN(keep_deleted_s), 0, KEEP_DELETED_MAX, BY_BROWSER("30 days") },
	{ "", "expire", take_expiry, 0, BY_BROWSER("{Trash 30 days, Junk 30 days}") },
	{ "", "undo", take_seconds, IN(undo_ms), 0, UNDO_MAX, BY_BROWSER("0") },
	{ "", "takeover", take_takeover, IN(takeover_s), 0, TAKEOVER_MAX, BY_BROWSER("10min") },
	{ "", "outbound_ip", take_ip_versions, IN(outbound_ip), BY_BROWSER("both") },
	{ "", "resolver", take_resolvers, 0, IN_FILE("{}") },
	{ "confine", "enabled", take_yes, IN(is_confined), IN_FILE("yes") },
	{ "confine", "read", take_paths, IN(confine_read), IN_FILE("{}") },
	{ "confine", "write", take_paths, IN(confine_write), IN_FILE("{}") },
	{ "listen", "smtp", take_listeners, LISTEN_SMTP, IN_FILE("{[::]:25}") },
	{ "listen", "lmtp", take_listeners, LISTEN_LMTP, IN_FILE("{127.0.0.1:24}") },
	{ "listen", "imap", take_listeners, LISTEN_IMAP, IN_FILE("{[::]:143}") },
	{ "listen", "imaps", take_listeners, LISTEN_IMAPS, IN_FILE("{[::]:993}") },
	{ "listen", "peers", take_listeners, LISTEN_PEERS, IN_FILE("{}") },
	{ "listen", "submission", take_listeners, LISTEN_SUBMISSION, IN_FILE("{}") },
	{ "listen", "submissions", take_listeners, LISTEN_SUBMISSIONS, IN_FILE("{}") },
	{ "listen", "pop3", take_listeners, LISTEN_POP3, IN_FILE("{}") },
	{ "listen", "pop3s", take_listeners, LISTEN_POP3S, IN_FILE("{}") },
	{ "listen", "sieve", take_listeners, LISTEN_SIEVE, IN_FILE("{}") },
	{ "listen", "http", take_listeners, LISTEN_HTTP, IN_FILE("{}") },
	{ "listen", "https", take_listeners, LISTEN_HTTPS, IN_FILE("{}") },
	{ "tls", "certificate", take_path, IN(tls_certificate), IN_FILE("") },
	{ "tls", "key", take_path, IN(tls_key), IN_FILE("") },
	{ "tls", "acme", take_contact, IN(acme_contact), BY_BROWSER("") },
	{ "tls", "acme_names", take_names, IN(acme_names), IN(n_acme_names), BY_BROWSER("{}") },
	{ "tls", "acme_dns", take_yes, IN(acme_dns), BY_BROWSER("no") },
	{ "tls", "acme_server", take_acme_server, IN(acme_server), IN_FILE(CONF_ACME_SERVER_DEFAULT) },
	{ "tls", "acme_authority", take_path, IN(acme_authority), IN_FILE("") },
	{ "tls", "acme_eab_id", take_text, IN(acme_eab_id), IN_FILE("") },
	{ "tls", "acme_eab_key", take_path, IN(acme_eab_key), IN_FILE("") },
	{ "oauth", "introspection", take_provider, IN(oauth_introspection), BY_COMMAND("") },
	{ "oauth", "client", take_text, IN(oauth_client), BY_COMMAND("") },
	{ "oauth", "secret", take_secret, IN(oauth_secret), IN(oauth_stored_secret), BY_COMMAND("") },
	{ "oauth", "scope", take_text, IN(oauth_scope), BY_COMMAND("") },
	{ "oauth", "field", take_text, IN(oauth_field), BY_COMMAND("username") },
	{ "oauth", "issuer", take_provider, IN(oauth_issuer), BY_COMMAND("") },
	{ "oauth", "audience", take_texts, IN(oauth_audiences), IN(n_oauth_audiences), BY_COMMAND("{}") },
	{ "oauth", "jwks", take_provider, IN(oauth_jwks), BY_COMMAND("") },
	{ "oauth", "label", take_text, IN(oauth_label), BY_COMMAND("") },
	{ "oauth", "login_field", take_text, IN(oauth_login_field), BY_COMMAND("") },
	{ "oauth", "skip_second_factor", take_yes, IN(oauth_trusts_second_factor), BY_COMMAND("no") },
	{ "oauth", "ca", take_path, IN(oauth_ca), IN_FILE("") },
	{ "spam", "check", take_yes, IN(judge), BY_BROWSER("yes") },
	{ "spam", "learn", take_yes, IN(learn), BY_BROWSER("yes") },
	{ "spam", "forward_junk", take_yes, IN(forward_junk), BY_BROWSER("no") },
	{ "spam", "arc_seal", take_yes, IN(arc_seal), BY_BROWSER("yes") },
	{ "spam", "trusted_sealers", take_names, IN(trusted_sealers), IN(n_trusted_sealers), BY_COMMAND("{}") },
	{ "spam", "trusted", take_networks, IN(trusted), IN(n_trusted), BY_COMMAND("{" CONF_TRUSTED_DEFAULT "}") },
	/* No list by default: free use depends on its terms, and it learns the address of every client. */
	{ "spam", "lists", take_lists, 0, BY_BROWSER("{}") },
	{ "spam", "greylist", take_seconds, IN(strangers.greylist_ms), 0, GREYLIST_MAX, BY_BROWSER("240") },
	{ "spam", "rspamd", take_filter, 0, BY_COMMAND("") },
	{ "spam", "rspamd_controller", take_filter, 0, BY_COMMAND("") },
	{ "spam", "milters", take_filter, 0, BY_COMMAND("{}") },
	{ "spam", "filter_patience", take_filter, 0, BY_BROWSER("20") },
	{ "spam", "filter_down", take_filter, 0, BY_BROWSER("accept") },
	{ "ldap", "url", take_ldap_list, IN(ldap), BY_COMMAND("{}") },
	{ "ldap", "starttls", take_starttls, IN(ldap.starttls), BY_COMMAND("auto") },
	{ "ldap", "ca", take_path, IN(ldap.ca), IN_FILE("") },
	{ "ldap", "bind_dn", take_text, IN(ldap.bind_dn), BY_COMMAND("") },
	{ "ldap", "secret", take_secret, IN(ldap.secret), IN(ldap.stored_secret), BY_COMMAND("") },
	{ "ldap", "base", take_ldap_text, IN(ldap.base), BY_COMMAND("") },
	{ "ldap", "user_filter", take_ldap_text, IN(ldap.user_filter), BY_COMMAND(CONF_LDAP_USERS) },
	{ "ldap", "group_base", take_ldap_text, IN(ldap.group_base), BY_COMMAND("") },
	{ "ldap", "group_filter", take_ldap_text, IN(ldap.group_filter), BY_COMMAND(CONF_LDAP_GROUPS) },
	{ "ldap", "mail_attribute", take_ldap_text, IN(ldap.mail_attribute), BY_COMMAND("mail") },
	{ "ldap", "alias_attributes", take_ldap_list, IN(ldap), BY_COMMAND(CONF_LDAP_ALIASES) },
	{ "ldap", "id_attribute", take_ldap_text, IN(ldap.id_attribute), BY_COMMAND("") },
	{ "ldap", "interval", take_seconds, IN(ldap.interval_ms), 0, LDAP_PERIOD_MAX, BY_COMMAND("5min") },
	{ "ldap", "timeout", take_seconds, IN(ldap.timeout_ms), 1, LDAP_TIMEOUT_MAX, BY_COMMAND("10") },
	{ "ldap", "password_cache", take_seconds, IN(ldap.cache_ms), 0, LDAP_PERIOD_MAX, BY_COMMAND("0") },
	{ "trace", "keep", take_days, IN(trace_keep_s), 0, TRACE_KEEP_MAX, BY_BROWSER("30 days") },
	{ "trace", "size", take_size, IN(trace_size), 1u << 20, (uint64_t)64 << 30, BY_BROWSER("1G") },
	{ "health", "ignore", take_checks, 0, BY_BROWSER("{}") },
	{ "hold", "first", take_hold, 0, IN_FILE("{INBOX}") },
	{ "hold", "skip", take_hold, 0, IN_FILE("{Junk, Trash}") },
	{ "hold", "newer", take_hold, 0, IN_FILE("90d") },
	{ "hold", "smaller", take_hold, 0, IN_FILE("1M") },
	{ "hold", "disk", take_hold, 0, IN_FILE("5G") },
	{ "http", "trusted", take_networks, IN(proxies), IN(n_proxies), BY_COMMAND("{127.0.0.0/8, ::1}") },
	{ "http", "metrics", take_networks, IN(monitors), IN(n_monitors), BY_COMMAND("{}") },
	{ "reports", "send_dmarc", take_yes, IN(send_dmarc_reports), BY_BROWSER("no") },
	{ "reports", "send_tls", take_yes, IN(send_tls_reports), BY_BROWSER("no") },
	{ "http", "origins", take_origins, IN(origins), BY_COMMAND("{}") },
	{ "http", "passkey_domain", take_lower_host, IN(passkey_domain), BY_COMMAND("") },
	{ "http", "passkey_hosts", take_names, IN(passkey_hosts), IN(n_passkey_hosts), BY_COMMAND("{}") },
	{ "http", "allow_outbound", take_networks, IN(outbound_guard.allowed), IN(outbound_guard.n_allowed),
	  BY_COMMAND("{}") },
	{ "proxy_protocol", "trusted", take_balancers, IN(balancers.trusted), IN(balancers.n_trusted),
	  BY_COMMAND("{}") },
	{ "proxy_protocol", "ports", take_ports, IN(balancers), BY_COMMAND("{}") },
	/* The minimums of message_max and recipients: RFC 5321 4.5.3.1.7 and 4.5.3.1.8. */
	{ "limits", "message_max", take_size, IN(message_max), 64u << 10, MESSAGE_LEN_MAX, BY_BROWSER("50M") },
	{ "limits", "memory", take_size, IN(memory_max), MESSAGE_LEN_MAX, (uint64_t)64 << 30,
	  IN_FILE(conf_memory_preset) },
	{ "limits", "peer_memory", take_size, IN(peer_memory), 1u << 20, 1u << 30, IN_FILE("16M") },
	{ "limits", "connections", take_number, IN(connections_max), 1, CONNECTIONS_MAX,
	  BY_BROWSER(conf_connections_preset) },
	{ "limits", "connections_address", take_number, IN(connections_address_max), 1, CONNECTIONS_MAX,
	  BY_BROWSER("512") },
	{ "limits", "messages_address", take_number, IN(strangers.messages), 0, 1000000, BY_BROWSER("5000") },
	{ "limits", "wrong_passwords", take_number, IN(strangers.wrong_passwords), 0, 1000000, BY_BROWSER("30") },
	{ "limits", "password_min", take_number, IN(password_min), 1, PASSWORD_MIN_MAX, BY_BROWSER("") },
	{ "limits", "refused_mail", take_number, IN(strangers.refused_mail), 0, 1000000, BY_BROWSER("100") },
	{ "limits", "recipients", take_number, IN(recipients_max), 100, SMTP_RECIPIENTS_MAX, BY_BROWSER("1000") },
	{ "limits", "recipients_hour", take_number, IN(recipients_hour), 1, 1000000, BY_BROWSER("200") },
	{ "limits", "recipients_day", take_daily_limit, IN(recipients_day), 0, 24000000, BY_BROWSER("1000") },
	{ "limits", "errors", take_number, IN(errors_max), 1, 1000, BY_BROWSER("20") },
};

#define N_KEYS (sizeof(keys) / sizeof(keys[0]))

static bool is_section(const char *name)
{
	bool found = false;

	for (size_t i = 0; i < N_KEYS; i++)
		found |= view_equal_nocase(view_str(keys[i].section), view_str(name));
	return found;
}

/* Says where the key belongs, or what was probably meant. */
static enum fail refuse_key(const struct conf_setting *s, struct failure *why)
{
	const char *typed = s->key[0] ? s->key : s->section;
	struct near near = { .typed = view_str(typed) };

	for (size_t i = 0; i < N_KEYS; i++) {
		const struct key *k = &keys[i];

		if (s->key[0] && view_equal_nocase(view_str(k->name), view_str(typed)))
			return k->section[0]
				       ? fail_with(why, FAIL_REFUSED, "`%s` belongs in a section: %s { %s = … }",
						   k->name, k->section, k->name)
				       : fail_with(why, FAIL_REFUSED,
						   "`%s` does not belong in a section: put it before the first one",
						   k->name);
		near_look(&near, k->name);
		near_look(&near, k->section);
	}
	if (s->key[0] && is_section(typed))
		return fail_with(why, FAIL_REFUSED, "`%s` is a section and takes no =: %s { … }", typed, typed);
	if (near.word)
		return fail_with(why, FAIL_REFUSED, "there is no %s `%s`; did you mean `%s`?",
				 s->key[0] ? "key" : "section", typed, near.word);
	return fail_with(why, FAIL_REFUSED, "there is no %s `%s`; to see all: man posthorn.conf",
			 s->key[0] ? "key" : "section", typed);
}

/* Notes what the file sets, for `config list` and `config import`. */
static void note_in_file(struct loading *l, const struct conf_key *key, const struct conf_setting *s)
{
	struct conf_in_file *set = &l->c->in_file[key->index];
	struct view value = conf_value_write(key, s, &l->c->arena);

	set->value = s->adds ? conf_value_append(key, set->value, value, &l->c->arena) : value;
	set->adds = s->adds && (set->line == 0 || set->adds);
	set->line = s->line;
}

static enum fail check_form(const struct key *k, bool is_list, const struct conf_setting *s, struct failure *why)
{
	if (k->take == take_listeners || k->take == take_filter || k->take == take_expiry || k->take == take_hold)
		return FAIL_NONE; /* they have lists that take +=, and check the form themselves */
	if (is_list && s->adds)
		return fail_with(why, FAIL_REFUSED, "%s takes no +=; write the whole list: %s = { … }", k->name,
				 k->name);
	if (!is_list && (s->adds || s->listed))
		return fail_with(why, FAIL_REFUSED, "%s takes one value, without { }: %s = …", k->name, k->name);
	return FAIL_NONE;
}

enum fail conf_take_setting(struct loading *l, const struct conf_setting *s, struct failure *why)
{
	const struct key *k = keys;
	struct conf_key key;

	l->line = s->line;
	if (!s->key[0] && view_equal_nocase(view_str(s->section), VIEW("hold")))
		return take_hold(l, NULL, s, why); /* even an empty section makes the node thin */
	if (!s->key[0] && is_section(s->section))
		return FAIL_NONE;
	while (k < keys + N_KEYS && !(view_equal_nocase(view_str(k->name), view_str(s->key)) &&
				      view_equal_nocase(view_str(k->section), view_str(s->section))))
		k++;
	if (k == keys + N_KEYS)
		return refuse_key(s, why);
	key = conf_key_at((unsigned)(k - keys));
	if (check_form(k, key.is_list, s, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (!l->is_stored)
		note_in_file(l, &key, s);
	return k->take(l, k, s, why);
}

/* The catalog. ----------------------------------------------------------------------------------------------------- */

/* Writes the name in lower case, with '-' between its words. */
static void put_record_name(struct view name, char *out, size_t room)
{
	size_t i = 0;

	for (; i < name.len && i + 1 < room; i++)
		out[i] = (char)(name.at[i] && strchr("._ ", name.at[i]) ? '-' : ascii_lower(name.at[i]));
	out[i] = '\0';
}

unsigned conf_key_count(void)
{
	return N_KEYS;
}

struct conf_key conf_key_at(unsigned index)
{
	const struct key *k = &keys[index];
	struct conf_key key = { .index = index, .scope = k->scope, .preset = k->preset };

	(void)conf_memory_default(); /* fills in the presets that depend on memory */
	(void)snprintf(key.name, sizeof(key.name), "%s%s%s", k->section, k->section[0] ? "." : "", k->name);
	put_record_name(view_str(key.name), key.record_name, sizeof(key.record_name));
	key.is_list = key.preset[0] == '{';
	key.is_secret = k->take == take_secret;
	return key;
}

struct conf_setting conf_key_setting(const struct conf_key *key)
{
	return (struct conf_setting){ .section = keys[key->index].section, .key = keys[key->index].name };
}

enum fail conf_key_find(struct view typed, struct conf_key *out, struct failure *why)
{
	struct near near = { .typed = typed_trim(typed) };
	char wanted[sizeof(out->record_name)];
	unsigned nearest = 0;

	put_record_name(near.typed, wanted, sizeof(wanted));
	for (unsigned i = 0; i < N_KEYS; i++) {
		const struct conf_key key = conf_key_at(i);

		if (strcmp(key.record_name, wanted) == 0) {
			*out = key;
			return FAIL_NONE;
		}
		near_look(&near, key.name);
		near_look(&near, keys[i].name);
		if (near.word && near.word[0])
			nearest = i;
		near.word = near.word ? "" : NULL; /* `key` does not outlive this round */
	}
	if (near.word)
		return fail_with(why, FAIL_NOTFOUND, "there is no setting %.*s; did you mean %s?", VIEW_FMT(typed),
				 conf_key_at(nearest).name);
	return fail_with(why, FAIL_NOTFOUND, "there is no setting %.*s; to see all: %s config list", VIEW_FMT(typed),
			 called());
}
