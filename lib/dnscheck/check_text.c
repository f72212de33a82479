/* lib/dnscheck/check_text.c - checks TXT records: SPF, DKIM, TLS reporting and MTA-STS. */
#include "lib/base/buf.h"
#include "lib/base/progname.h"
#include "lib/base/tags.h"
#include "lib/dnscheck/check.h"
#include "lib/dnscheck/spf.h"
#include "lib/mailauth/dkim.h"
#include "lib/mailauth/spf.h"

#include "lib/base/banned.h"

#define RECORDS_LEN_MAX (1u << 20) /* bytes of all SPF records of one name; ours */

/* SPF. ------------------------------------------------------------------------------------------------------------- */

/* The findings about the SPF record. */
struct allowance {
	struct check *c;
	struct zone_entry *entry;
	struct spf_question question;
	struct view terms; /* the missing terms: " mx include:…" */
	bool has_mx;
	bool broken;
};

static void note(struct allowance *a, enum zone_state state, struct view text)
{
	if (a->entry->state != ZONE_DIFFERS)
		a->entry->state = state;
	if (a->entry->note.len == 0 || state == ZONE_DIFFERS)
		a->entry->note = text;
}

/* Evaluates the record for one sender; `called` names it in messages. */
static enum spf_result judge(struct allowance *a, const struct spf_sender *s, struct view called)
{
	const char *why = NULL;
	enum spf_result r = spf_check_sender(&a->question, s, a->c->arena, &why);

	if (r == SPF_DNS_FAILED)
		note(a, ZONE_UNKNOWN, VIEW_NONE);
	else if (r == SPF_MACROS)
		note(a, ZONE_UNKNOWN, VIEW("the record contains macros, which this check does not expand"));
	else if (r == SPF_BROKEN)
		note(a, ZONE_DIFFERS, check_print(a->c, "receivers ignore it: %s", why));
	else if (r == SPF_NOT_ALLOWED)
		note(a, ZONE_DIFFERS, check_print(a->c, "it does not allow %.*s", VIEW_FMT(called)));
	a->broken = a->broken || r == SPF_BROKEN;
	return r;
}

bool zone_mx_allows_too_much(const struct zone_facts *f)
{
	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++)
		if (zone_host_has_role(h, ZONE_RECEIVER) && h->fitness[ZONE_SENDER] == ZONE_UNFIT)
			return true;
	return false;
}

static void add_host_term(struct allowance *a, const struct zone_host *h)
{
	const bool by_mx = zone_host_has_role(h, ZONE_RECEIVER) && !zone_mx_allows_too_much(a->c->facts);

	if (!by_mx)
		a->terms = check_print(a->c, "%.*s a:%.*s", VIEW_FMT(a->terms), VIEW_FMT(h->name));
	else if (!a->has_mx)
		a->terms = check_print(a->c, "%.*s mx", VIEW_FMT(a->terms));
	a->has_mx = a->has_mx || by_mx;
}

static void judge_host(struct allowance *a, const struct zone_host *h)
{
	const struct zone_addresses *own = &a->c->addresses[h - a->c->facts->hosts];
	struct spf_sender s = { .name = h->name };
	bool allowed = true;

	for (size_t i = 0; i < own->n || i == 0; i++) {
		enum spf_result r;

		s.address = i < own->n ? own->at[i] : VIEW_NONE;
		r = judge(a, &s,
			  own->n > 0 ? check_print(a->c, "%.*s (%.*s)", VIEW_FMT(h->name),
						   VIEW_FMT(zone_address_text(s.address, a->c->arena)))
				     : h->name);
		allowed = allowed && r != SPF_NOT_ALLOWED;
	}
	if (!allowed)
		add_host_term(a, h);
}

/* Matches by include, or by one of the relay's addresses: some records list them all. */
static bool is_relay_allowed(struct allowance *a, const struct zone_relay *r)
{
	struct spf_sender s = { .include = r->include };
	const char *why;

	if (spf_check_sender(&a->question, &s, a->c->arena, &why) == SPF_ALLOWED)
		return true;
	return spf_find_address(a->c->world, r->include, a->c->arena, &s.address) &&
	       spf_check_sender(&a->question, &s, a->c->arena, &why) == SPF_ALLOWED;
}

static void add_relay_term(struct allowance *a, const struct zone_relay *r)
{
	a->terms = check_print(a->c, "%.*s include:%.*s", VIEW_FMT(a->terms), VIEW_FMT(r->include));
}

static void judge_relay(struct allowance *a, const struct zone_relay *r)
{
	const struct spf_sender s = { .include = r->include };

	if (!r->own_sender && !is_relay_allowed(a, r) && judge(a, &s, r->name) == SPF_NOT_ALLOWED)
		add_relay_term(a, r);
}

/* Checks every sender. Without a usable record, all of them count as missing. */
static void go_through(struct allowance *a, bool has_record)
{
	const struct zone_facts *f = a->c->facts;

	for (size_t i = 0; i < f->n_hosts && f->direct; i++) {
		if (!zone_host_has_role(&f->hosts[i], ZONE_SENDER))
			continue;
		if (a->c->addresses[i].n == 0 && !f->hosts[i].takes_mail)
			continue; /* no record could name it */
		if (has_record)
			judge_host(a, &f->hosts[i]);
		else
			add_host_term(a, &f->hosts[i]);
	}
	for (size_t i = 0; i < f->n_relays; i++) {
		const struct zone_relay *r = &f->relays[i];

		if (r->include.len == 0)
			note(a, a->entry->state,
			     check_print(a->c, "the relay %.*s must also be allowed: see its provider's documentation",
					 VIEW_FMT(r->name)));
		else if (has_record)
			judge_relay(a, r);
		else
			add_relay_term(a, r);
	}
}

static bool has_word(struct view text, struct view word)
{
	while (text.len > 0)
		if (view_equal_nocase(view_cut(&text, ' '), word))
			return true;
	return false;
}

static bool is_end(struct view word)
{
	return word.len >= 3 && view_equal_nocase(view_from(word, word.len - 3), VIEW("all")) && word.len <= 4;
}

/* Appends the terms of a record that `out` does not have yet, except the final one ("~all"), which it returns. */
static struct view add_words(struct buf *out, struct view record)
{
	struct view end = VIEW_NONE;

	(void)view_cut(&record, ' ');
	while (record.len > 0) {
		struct view word = view_cut(&record, ' ');

		if (is_end(word))
			end = word;
		else if (word.len > 0 && !has_word(buf_view(out), word))
			buf_printf(out, " %.*s", VIEW_FMT(word));
	}
	return end;
}

/* Returns one record with the missing terms and all published ones. *found is what is published. */
static struct view unite(struct allowance *a, const struct dns_answer *answer, struct view *found)
{
	struct view end = VIEW_NONE, text;
	struct buf b, all;

	buf_init(&b, RECORDS_LEN_MAX);
	buf_init(&all, RECORDS_LEN_MAX);
	buf_printf(&b, "v=spf1%.*s", VIEW_FMT(a->terms));
	for (size_t i = 0; i < answer->n; i++) {
		struct view record = answer->at[i].data, last;

		if (!spf_is_record(record))
			continue;
		buf_printf(&all, "%s%.*s", all.len > 0 ? ", " : "", VIEW_FMT(record));
		last = add_words(&b, record);
		end = end.len > 0 ? end : last;
	}
	buf_printf(&b, "%s%.*s", end.len > 0 ? " " : "", VIEW_FMT(end));
	text = arena_copy(a->c->arena, buf_view(&b));
	*found = arena_copy(a->c->arena, buf_view(&all));
	buf_finish(&b);
	buf_finish(&all);
	return text;
}

static unsigned count_spf(const struct dns_answer *answer, struct view *last)
{
	unsigned n = 0;

	for (size_t i = 0; i < answer->n; i++) {
		if (spf_is_record(answer->at[i].data)) {
			*last = answer->at[i].data;
			n++;
		}
	}
	return n;
}

/* "mx" allows a host only once that has its MX record. */
static void need_way(struct allowance *a, const struct zone_host *h)
{
	const struct zone_addresses *own = &a->c->addresses[h - a->c->facts->hosts];
	struct spf_question as_it_is = { .world = a->c->world, .domain = a->c->facts->domain };
	struct view way = check_print(a->c, "10 %.*s", VIEW_FMT(h->name));
	struct spf_sender s = { .name = h->name };
	const char *unused;
	bool allowed = true;

	for (size_t i = 0; i < own->n; i++) {
		s.address = own->at[i];
		allowed = allowed && spf_check_sender(&as_it_is, &s, a->c->arena, &unused) != SPF_NOT_ALLOWED;
	}
	for (struct zone_entry *e = a->c->first; e && !allowed; e = e->next) {
		if (strcmp(e->type, "MX") != 0 || e->state != ZONE_MISSING || !view_equal(e->value, way))
			continue;
		e->group = ZONE_NEEDED;
		e->note = VIEW("until it is published, SPF does not allow this host, and its mail may be rejected");
	}
}

/* Returns the published terms after those for all our senders, which then pass whatever follows. */
static struct view unite_blindly(struct check *c, const struct dns_answer *answer)
{
	struct zone_entry unused = { 0 };
	struct allowance a = { .c = c, .entry = &unused };

	go_through(&a, false);
	return unite(&a, answer, &unused.found);
}

void check_spf(struct check *c)
{
	const struct zone_facts *f = c->facts;
	struct view *mx = arena_alloc(c->arena, (f->n_hosts + 1) * sizeof(mx[0])), there = VIEW_NONE;
	struct allowance a = {
		.c = c,
		.entry = check_add(c, ZONE_NEEDED, f->domain, "TXT",
				   "lists the servers that may send mail for your domain (SPF)"),
		.question = { .world = c->world, .domain = f->domain, .mx = mx },
	};
	struct dns_answer answer;
	bool known = check_ask(c, f->domain, DNS_TXT, &answer);
	unsigned n = count_spf(&answer, &there);

	for (size_t i = 0; i < f->n_hosts; i++)
		if (zone_host_has_role(&f->hosts[i], ZONE_RECEIVER))
			mx[a.question.n_mx++] = f->hosts[i].name;
	a.entry->state = !known ? ZONE_UNKNOWN : n == 0 ? ZONE_MISSING : ZONE_CORRECT;
	go_through(&a, n > 0);
	for (size_t i = 0; i < f->n_hosts && f->direct && a.entry->state == ZONE_CORRECT; i++)
		if (zone_host_has_role(&f->hosts[i], ZONE_SENDER))
			need_way(&a, &f->hosts[i]);
	if (a.entry->state != ZONE_DIFFERS)
		a.entry->value = n > 0 ? there : check_print(c, "v=spf1%.*s ~all", VIEW_FMT(a.terms));
	else if (!a.broken || n > 1)
		a.entry->value = unite(&a, &answer, &a.entry->found);
	else
		a.entry->found = there; /* needs a manual fix */
	a.entry->merged =
		n > 0 && (a.broken || a.entry->state == ZONE_UNKNOWN) ? unite_blindly(c, &answer) : a.entry->value;
	c->spf = a.entry->value;
}

/* DKIM. ------------------------------------------------------------------------------------------------------------ */

static void check_key(struct check *c, const struct zone_key *k)
{
	struct zone_entry *e =
		check_add(c, k->signs ? ZONE_NEEDED : ZONE_BETTER,
			  check_print(c, "%.*s._domainkey.%.*s", VIEW_FMT(k->selector), VIEW_FMT(c->facts->domain)),
			  "TXT", "lets receivers verify the signatures on your mail (DKIM)");
	struct dns_answer answer;
	bool known = check_ask(c, e->name, DNS_TXT, &answer);

	e->value = k->record;
	for (size_t i = 0; i < answer.n; i++)
		if (dkim_record_matches(answer.at[i].data, k->record))
			return;
	e->state = !known ? ZONE_UNKNOWN : answer.n > 0 ? ZONE_DIFFERS : ZONE_MISSING;
	e->found = answer.n > 0 ? answer.at[0].data : VIEW_NONE;
}

void check_keys(struct check *c)
{
	const struct zone_facts *f = c->facts;
	struct zone_entry *e;

	for (size_t i = 0; i < f->n_keys; i++)
		check_key(c, &f->keys[i]);
	if (f->n_keys > 0 || !f->direct) /* relays sign, too */
		return;
	e = check_add(c, ZONE_BETTER, check_print(c, "_domainkey.%.*s", VIEW_FMT(f->domain)), "TXT",
		      "lets receivers verify the signatures on your mail (DKIM)");
	e->state = f->keys_are_coming ? ZONE_UNKNOWN : ZONE_MISSING;
	e->note = f->keys_are_coming ? VIEW("the key has not been replicated to this node yet; retry in a minute")
				     : check_print(c, "there is no key yet; to create one: %s dkim rotate %.*s",
						   called(), VIEW_FMT(f->domain));
}

/* TLS reporting and MTA-STS. --------------------------------------------------------------------------------------- */

/* A record of which only the version matters to us. */
static void check_version(struct check *c, struct zone_entry *e, const char *version)
{
	struct dns_answer answer;
	struct view found = VIEW_NONE;
	bool known = check_ask(c, e->name, DNS_TXT, &answer);
	unsigned n = check_count_versions(&answer, version, &found);

	if (n == 1) {
		e->value = found;
		e->note = VIEW_NONE;
		e->only_advice = false;
	} else if (n > 1) {
		e->state = ZONE_DIFFERS;
		e->found = found;
		e->note = VIEW("there is more than one record, so senders ignore all of them");
	} else {
		e->state = known ? ZONE_MISSING : ZONE_UNKNOWN;
	}
}

void check_reports(struct check *c)
{
	struct view domain = c->facts->domain;
	struct zone_entry *e = check_add(c, ZONE_LATER, check_print(c, "_smtp._tls.%.*s", VIEW_FMT(domain)), "TXT",
					 "requests reports of TLS failures from senders (TLS-RPT)");

	e->value = check_print(c, "v=TLSRPTv1; rua=mailto:postmaster@%.*s", VIEW_FMT(domain));
	check_version(c, e, "TLSRPTv1");
}

static bool is_or_was_host(const struct zone_facts *f, struct view name)
{
	for (size_t i = 0; i < f->n_departed; i++)
		if (view_equal(f->departed[i].name, name))
			return true;
	return zone_find_host(f, name) != NULL;
}

/* Adds the entry for the policy's host.  False: the policy is served elsewhere, or cannot be served by this node. */
static bool check_sts_host(struct check *c)
{
	const struct view name = check_print(c, "mta-sts.%.*s", VIEW_FMT(c->facts->domain));
	struct zone_entry **at = c->last, *e;
	bool is_elsewhere;

	if (c->facts->sts_id.len == 0)
		return false;
	e = check_host_alias(c, ZONE_LATER, name, check_serving_name(c->facts),
			     "lets senders fetch your TLS policy (MTA-STS)");
	is_elsewhere = e->state == ZONE_DIFFERS && !is_or_was_host(c->facts, e->found);
	if (e->state == ZONE_CORRECT || (!is_elsewhere && c->facts->serves_pages))
		return true;
	c->last = at;
	*at = NULL;
	return false;
}

/* Senders fetch the policy again only when the id changes (RFC 8461 3.1). */
static void check_sts_id(struct check *c, struct zone_entry *e)
{
	const struct view expected = check_print(c, "v=STSv1; id=%.*s", VIEW_FMT(c->facts->sts_id));

	e->value = expected;
	check_version(c, e, "STSv1");
	if (e->state != ZONE_CORRECT || view_search(e->value, 0, c->facts->sts_id) != SIZE_MAX)
		return;
	e->state = ZONE_DIFFERS;
	e->found = e->value;
	e->value = expected;
	e->note = VIEW("the policy has changed; senders keep the old one until the id changes too");
}

void check_sts(struct check *c)
{
	struct view domain = c->facts->domain;
	const bool is_served = check_sts_host(c);
	struct zone_entry *e = check_add(c, ZONE_LATER, check_print(c, "_mta-sts.%.*s", VIEW_FMT(domain)), "TXT",
					 "requires senders to use TLS (MTA-STS)");

	if (is_served) {
		check_sts_id(c, e);
		return;
	}
	e->value = VIEW("v=STSv1; id=1");
	e->only_advice = true;
	e->note = check_print(c, "optional. It requires a policy file, served by a web server at mta-sts.%.*s",
			      VIEW_FMT(domain));
	check_version(c, e, "STSv1");
}
