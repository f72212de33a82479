/* lib/mailauth/spf.c - evaluates a domain's SPF record, with its includes and redirects (RFC 7208 4). */
#include "lib/mailauth/spf.h"

#include "lib/base/buf.h"
#include "lib/base/domain.h"
#include "lib/mailauth/spf_record.h"

#include "lib/base/banned.h"

#define LOOKUPS_MAX 10u /* terms that query the DNS (RFC 7208 4.6.4) */
#define VOIDS_MAX   2u  /* void lookups */
#define HOSTS_MAX   10u /* of an MX or PTR answer */
#define LABEL_MAX   63u
#define DOMAIN_LEN  253u

/* The client's names that lead back to its address (RFC 7208 5.5). */
struct validated_names {
	struct view at[HOSTS_MAX];
	size_t n;
};

struct check {
	const struct dns_source *dns;
	const struct spf_client *client;
	struct arena *arena;
	struct view sender; /* with a local part */
	unsigned lookups, voids;
	struct view why;
	struct validated_names for_macros; /* looked up once, because a record may have any number of %{p} */
	bool has_names_for_macros;
	/* Only for spf_audit(); otherwise NULL and empty. */
	struct spf_audit *audit;
	struct view host, include, mx_of;
};

/* One domain's record. */
struct judging {
	struct check *check;
	struct view domain;
};

static enum verdict judge(struct check *c, struct view domain, bool explains);

/* Names. ----------------------------------------------------------------------------------------------------------- */

/* Without its final dot. */
static struct view plain(struct view domain)
{
	return domain.len > 0 && domain.at[domain.len - 1] == '.' ? view_sub(domain, 0, domain.len - 1) : domain;
}

/* True for labels of 1 to 63 bytes; with `several`, at least two of them. */
static bool is_domain(struct view domain, bool several)
{
	struct view rest = plain(domain);
	unsigned n = 0;

	if (rest.len == 0 || rest.len > DOMAIN_LEN || rest.at[rest.len - 1] == '.')
		return false;
	for (; rest.len > 0; n++) {
		struct view label = view_cut(&rest, '.');

		if (label.len == 0 || label.len > LABEL_MAX)
			return false;
	}
	return n > several;
}

/* The DNS. --------------------------------------------------------------------------------------------------------- */

static void ask(struct check *c, struct view name, enum dns_type type, struct dns_answer *out)
{
	*out = (struct dns_answer){ .outcome = DNS_NO_NAME };
	if (is_domain(name, false))
		c->dns->ask(c->dns->ctx, plain(name), type, c->arena, out);
}

static bool is_trouble(const struct dns_answer *a)
{
	return a->outcome == DNS_TEMPFAIL || a->outcome == DNS_BOGUS;
}

/* True if a failed lookup ends the evaluation.  An audit notes the failure and continues. */
static bool is_fatal(struct check *c, bool failed)
{
	if (c->audit)
		c->audit->dns_failed |= failed;
	return failed && !c->audit;
}

static enum verdict broken(struct check *c, const char *what, struct view word)
{
	struct buf b;

	buf_init(&b, 256);
	buf_printf(&b, "%s%.*s", what, VIEW_FMT(view_head(word, 100)));
	c->why = arena_copy(c->arena, buf_view(&b));
	buf_finish(&b);
	return VERDICT_PERMERROR;
}

/* Counts a lookup. VERDICT_NONE: it is within the limit. */
static enum verdict count(struct check *c)
{
	return ++c->lookups > LOOKUPS_MAX ? broken(c, "it needs more than 10 DNS lookups", VIEW_NONE) : VERDICT_NONE;
}

/* Runs a term's query. VERDICT_PASS: the answer has records. */
static enum verdict ask_term(struct check *c, struct view name, enum dns_type type, struct dns_answer *out)
{
	ask(c, name, type, out);
	if (is_fatal(c, is_trouble(out)))
		return VERDICT_TEMPERROR;
	if (out->outcome == DNS_FOUND && out->n > 0)
		return VERDICT_PASS;
	if (c->audit)
		return VERDICT_NONE;
	return ++c->voids > VOIDS_MAX ? broken(c, "too many void DNS lookups, the last for ", name) : VERDICT_NONE;
}

/* Mechanisms. Each returns VERDICT_PASS for a match, VERDICT_NONE for none, or an error. */

static bool agree(struct view a, struct view b, unsigned bits)
{
	size_t whole = bits / 8;
	unsigned rest = bits % 8;

	return a.len == b.len && bits <= 8 * a.len && view_equal(view_sub(a, 0, whole), view_sub(b, 0, whole)) &&
	       (rest == 0 || (a.at[whole] ^ b.at[whole]) >> (8 - rest) == 0);
}

static enum dns_type address_type(const struct check *c)
{
	return c->client->address.len == 4 ? DNS_A : DNS_AAAA;
}

static bool has_client(const struct check *c, const struct dns_answer *a, unsigned bits4, unsigned bits6)
{
	bool has = false;

	for (size_t i = 0; i < a->n; i++)
		has |= agree(a->at[i].data, c->client->address, c->client->address.len == 4 ? bits4 : bits6);
	return has;
}

/* True if an audit was given a name, and it is `name`. */
static bool is_given(struct view given, struct view name)
{
	return given.len > 0 && view_equal_nocase(given, name);
}

static enum verdict match_a(struct check *c, struct view name, const struct spf_term *t)
{
	struct dns_answer answer;
	enum verdict v;

	if (is_given(c->host, name))
		return VERDICT_PASS;
	if (c->audit && c->client->address.len == 0)
		return VERDICT_NONE;
	v = ask_term(c, name, address_type(c), &answer);
	return v == VERDICT_PASS && !has_client(c, &answer, t->bits4, t->bits6) ? VERDICT_NONE : v;
}

static enum verdict match_mx(struct check *c, struct view name, const struct spf_term *t)
{
	struct dns_answer hosts, answer;
	enum verdict v;

	if (is_given(c->mx_of, name))
		return VERDICT_PASS;
	v = ask_term(c, name, DNS_MX, &hosts);
	if (v != VERDICT_PASS)
		return v;
	if (hosts.n > HOSTS_MAX)
		return broken(c, "there are more than 10 MX hosts at ", name);
	for (size_t i = 0; i < hosts.n; i++) {
		if (is_given(c->host, hosts.at[i].name))
			return VERDICT_PASS;
		if (c->audit && c->client->address.len == 0)
			continue;
		ask(c, hosts.at[i].name, address_type(c), &answer);
		if (is_fatal(c, is_trouble(&answer)))
			return VERDICT_TEMPERROR;
		if (has_client(c, &answer, t->bits4, t->bits6))
			return VERDICT_PASS;
	}
	return VERDICT_NONE;
}

static struct validated_names validate(struct check *c, const struct dns_answer *names)
{
	struct validated_names valid = { 0 };
	struct dns_answer answer;

	for (size_t i = 0; i < names->n && i < HOSTS_MAX; i++) {
		ask(c, names->at[i].name, address_type(c), &answer);
		if (has_client(c, &answer, 32, 128))
			valid.at[valid.n++] = names->at[i].name;
	}
	return valid;
}

/* Returns one of the names, preferring `domain` or a subdomain of it; empty if there is none. */
static struct view choose_name(struct validated_names valid, struct view domain)
{
	struct view found = VIEW_NONE;

	for (size_t i = 0; i < valid.n; i++) {
		const struct view name = valid.at[i];

		if (view_equal_nocase(name, domain))
			return name;
		if (found.len == 0 || (domain_is_within(name, domain) && !domain_is_within(found, domain)))
			found = name;
	}
	return found;
}

static enum verdict match_ptr(struct check *c, struct view domain, const struct spf_term *t)
{
	struct dns_answer names;
	enum verdict v;
	struct view name;

	(void)t;
	if (c->audit)
		return c->host.len > 0 && domain_is_within(c->host, plain(domain)) ? VERDICT_PASS : VERDICT_NONE;
	v = ask_term(c, domain_reverse_dns(c->client->address, c->arena), DNS_PTR, &names);
	if (v != VERDICT_PASS)
		return v == VERDICT_TEMPERROR ? VERDICT_NONE : v;
	name = choose_name(validate(c, &names), plain(domain));
	return name.len > 0 && domain_is_within(name, plain(domain)) ? VERDICT_PASS : VERDICT_NONE;
}

static enum verdict match_exists(struct check *c, struct view name, const struct spf_term *t)
{
	struct dns_answer answer;

	(void)t;
	return ask_term(c, name, DNS_A, &answer);
}

static enum verdict match_include(struct check *c, struct view name, const struct spf_term *t)
{
	enum verdict v = is_given(c->include, name) ? VERDICT_PASS : judge(c, name, false);

	(void)t;
	if (v == VERDICT_NONE)
		return broken(c, "there is no SPF record at ", name);
	return v == VERDICT_PASS || is_fatal(c, v == VERDICT_TEMPERROR) || v == VERDICT_PERMERROR ? v : VERDICT_NONE;
}

/* Macros. ---------------------------------------------------------------------------------------------------------- */

static struct view validated(void *ctx)
{
	struct judging *j = ctx;
	struct check *c = j->check;
	struct dns_answer names;
	struct view name;

	if (!c->has_names_for_macros) {
		ask(c, domain_reverse_dns(c->client->address, c->arena), DNS_PTR, &names);
		c->for_macros = validate(c, &names);
		c->has_names_for_macros = true;
	}
	name = choose_name(c->for_macros, plain(j->domain));
	return name.len > 0 ? name : VIEW("unknown");
}

static struct view expand(struct judging *j, struct view text)
{
	const struct spf_names names = {
		.client = j->check->client,
		.domain = j->domain,
		.sender = j->check->sender,
		.validated = validated,
		.ctx = j,
	};

	return spf_expand(&names, text, j->check->arena);
}

/* True if `text` has macros that an audit, which has no message, cannot expand. */
static bool is_skipped(struct check *c, struct view text)
{
	if (!c->audit || view_find(text, 0, '%') == text.len)
		return false;
	c->audit->has_macros = true;
	return true;
}

/* A name that is too long loses its leftmost labels (RFC 7208 7.3). */
static struct view expand_domain(struct judging *j, struct view text)
{
	struct view name = plain(expand(j, text));

	while (name.len > DOMAIN_LEN && view_find(name, 0, '.') < name.len)
		(void)view_cut(&name, '.');
	return name;
}

static bool is_printable_ascii(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] < ' ' || text.at[i] > '~')
			return false;
	return true;
}

/* Fetches the domain's explanation of a failure, if it has one that expands to ASCII (RFC 7208 6.2). */
static void explain(struct judging *j, struct view exp)
{
	struct check *c = j->check;
	struct dns_answer answer;
	struct view text;

	if (exp.len == 0)
		return;
	ask(c, expand_domain(j, exp), DNS_TXT, &answer);
	if (answer.n != 1 || !spf_macros_are_valid(answer.at[0].data, false))
		return;
	text = expand(j, answer.at[0].data);
	if (is_printable_ascii(text))
		c->why = text;
}

/* The record. ------------------------------------------------------------------------------------------------------ */

static enum verdict match(struct judging *j, const struct spf_term *t)
{
	static enum verdict (*const asking[])(struct check *c, struct view name, const struct spf_term *t) = {
		[SPF_INCLUDE] = match_include, [SPF_A] = match_a,           [SPF_MX] = match_mx,
		[SPF_PTR] = match_ptr,         [SPF_EXISTS] = match_exists,
	};
	struct check *c = j->check;
	enum verdict v;

	if (t->mechanism == SPF_ALL)
		return VERDICT_PASS;
	if (t->mechanism == SPF_IP4 || t->mechanism == SPF_IP6) {
		bool v4 = t->mechanism == SPF_IP4;

		return agree(view_of(t->network, v4 ? 4 : 16), c->client->address, v4 ? t->bits4 : t->bits6)
			       ? VERDICT_PASS
			       : VERDICT_NONE;
	}
	v = count(c);
	if (v != VERDICT_NONE || is_skipped(c, t->domain))
		return v;
	return asking[t->mechanism](c, t->domain.len > 0 ? expand_domain(j, t->domain) : j->domain, t);
}

/* VERDICT_PASS: *text is the domain's record. */
static enum verdict find_record(struct check *c, struct view domain, struct view *text)
{
	struct dns_answer answer;
	unsigned n = 0;

	if (!is_domain(domain, true))
		return VERDICT_NONE;
	ask(c, domain, DNS_TXT, &answer);
	if (is_trouble(&answer))
		return VERDICT_TEMPERROR;
	for (size_t i = 0; i < answer.n; i++) {
		if (!spf_is_record(answer.at[i].data))
			continue;
		*text = answer.at[i].data;
		n++;
	}
	if (n > 1)
		return broken(c, "there is more than one SPF record at ", domain);
	return n == 1 ? VERDICT_PASS : VERDICT_NONE;
}

static enum verdict follow(struct judging *j, struct view redirect, bool explains)
{
	enum verdict v = count(j->check);
	struct view name;

	if (v != VERDICT_NONE)
		return v;
	if (is_skipped(j->check, redirect))
		return VERDICT_NEUTRAL;
	name = expand_domain(j, redirect);
	v = judge(j->check, name, explains);
	return v == VERDICT_NONE ? broken(j->check, "there is no SPF record at ", name) : v;
}

static enum verdict judge(struct check *c, struct view domain, bool explains)
{
	struct judging j = { c, domain };
	struct spf_record record;
	struct view text, wrong;
	enum verdict v = find_record(c, domain, &text);

	if (v != VERDICT_PASS)
		return v;
	if (!spf_record_read(text, c->arena, &record, &wrong))
		return broken(c, "invalid term: ", wrong);
	for (size_t i = 0; i < record.n; i++) {
		v = match(&j, &record.terms[i]);
		if (v == VERDICT_NONE)
			continue;
		if (v != VERDICT_PASS)
			return v;
		if (record.terms[i].verdict == VERDICT_FAIL && explains)
			explain(&j, record.exp);
		return record.terms[i].verdict;
	}
	return record.redirect.len > 0 ? follow(&j, record.redirect, explains) : VERDICT_NEUTRAL;
}

/* `sender` with a local part: RFC 7208 4.3. */
static struct view complete(const struct spf_client *client, struct arena *arena)
{
	struct view sender = client->sender, domain = sender.len > 0 ? sender : client->helo, whole;
	struct buf b;

	if (sender.len > 0 && sender.at[0] != '@' && view_find(sender, 0, '@') < sender.len)
		return sender;
	if (domain.len > 0 && domain.at[0] == '@')
		domain = view_from(domain, 1);
	buf_init(&b, SIZE_MAX);
	buf_puts(&b, "postmaster@");
	buf_put(&b, domain);
	whole = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return whole;
}

enum verdict spf_check(const struct dns_source *dns, const struct spf_client *client, struct arena *arena,
		       struct view *why)
{
	static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };
	struct spf_client plain_client = *client;
	struct check c = { .dns = dns, .client = &plain_client, .arena = arena, .sender = complete(client, arena) };
	size_t at = c.sender.len;
	enum verdict v;

	if (client->address.len == 16 && view_starts(client->address, view_of(mapped, sizeof(mapped))))
		plain_client.address = view_from(client->address, sizeof(mapped));
	while (c.sender.at[at - 1] != '@')
		at--;
	v = judge(&c, view_from(c.sender, at), true);
	*why = v == VERDICT_FAIL || v == VERDICT_PERMERROR ? c.why : VIEW_NONE;
	return v;
}

enum verdict spf_audit(const struct dns_source *dns, struct view domain, const struct spf_sender *sender, bool is_mx,
		       struct arena *arena, struct spf_audit *out)
{
	const struct spf_client client = { .address = sender->address };
	struct check c = {
		.dns = dns,
		.client = &client,
		.arena = arena,
		.audit = out,
		.host = sender->name,
		.include = sender->include,
		.mx_of = is_mx ? domain : VIEW_NONE,
	};
	enum verdict v;

	*out = (struct spf_audit){ 0 };
	v = judge(&c, domain, false);
	out->why = c.why;
	return v;
}

static bool find_address(struct check *c, struct view domain, struct view *out)
{
	struct spf_record record;
	struct view text, wrong;

	if (count(c) != VERDICT_NONE || find_record(c, domain, &text) != VERDICT_PASS ||
	    !spf_record_read(text, c->arena, &record, &wrong))
		return false;
	for (size_t i = 0; i < record.n; i++) {
		const struct spf_term *t = &record.terms[i];

		if (t->verdict != VERDICT_PASS)
			continue;
		if (t->mechanism == SPF_IP4 || t->mechanism == SPF_IP6) {
			*out = view_of(t->network, t->mechanism == SPF_IP4 ? 4 : 16);
			return true;
		}
		if (t->mechanism == SPF_INCLUDE && find_address(c, t->domain, out))
			return true;
	}
	return record.redirect.len > 0 && find_address(c, record.redirect, out);
}

bool spf_find_address(const struct dns_source *dns, struct view domain, struct arena *arena, struct view *out)
{
	struct check c = { .dns = dns, .arena = arena };

	return find_address(&c, domain, out);
}
