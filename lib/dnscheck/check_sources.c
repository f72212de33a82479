/* lib/dnscheck/check_sources.c - checks the addresses that this node sends from, but that its name does not have.
 *
 * The records are advice only: the address may be temporary, or closed to inbound connections.  Those of the second
 * address are not required, because the queue avoids it while they are missing. */
#include "lib/dnscheck/check.h"
#include "lib/dnscheck/spf.h"
#include "lib/mailauth/iprev.h"

#include "lib/base/banned.h"

static void add_address_record(struct check *c, struct view name, struct view address)
{
	struct zone_entry *e = check_add(c, ZONE_NEEDED, name, address.len == 4 ? "A" : "AAAA",
					 "confirms the reverse DNS of an address that this node sends from");

	e->state = ZONE_MISSING;
	e->value = zone_address_text(address, c->arena);
	e->note = VIEW("if the node cannot be reached at this address, use another name here and in the PTR record");
}

static void add_spf_term(struct check *c, const struct spf_sender *s)
{
	const struct spf_question q = { c->world, c->facts->domain };
	const struct view text = zone_address_text(s->address, c->arena);
	struct view terms = c->spf;
	struct zone_entry *e;
	const char *unused;

	if (terms.len == 0 || spf_check_sender(&q, s, c->arena, &unused) != SPF_NOT_ALLOWED)
		return;
	(void)view_cut(&terms, ' ');
	e = check_add(c, ZONE_NEEDED, q.domain, "TXT", "allows an address that this node sends from (SPF)");
	e->state = ZONE_DIFFERS;
	e->value =
		check_print(c, "v=spf1 ip%d:%.*s %.*s", s->address.len == 4 ? 4 : 6, VIEW_FMT(text), VIEW_FMT(terms));
	e->note = VIEW("publish it in place of the SPF record above");
	c->spf = e->value;
}

static void check_source(struct check *c, const struct zone_host *h, struct view address, enum zone_group group)
{
	struct zone_entry *first = check_reverse_name(c, h, address);
	struct spf_sender sender = { .address = address };

	if (first->state != ZONE_UNKNOWN && iprev_name(c->world, address, c->arena).len == 0) {
		add_address_record(c, h->name, address);
		sender.name = h->name; /* with that record, "mx" and "a" will allow the address */
	}
	add_spf_term(c, &sender);
	for (struct zone_entry *e = first; e; e = e->next) {
		e->group = group;
		e->only_advice = true;
		e->source = zone_address_text(address, c->arena);
	}
}

/* True if the other checks do not cover the address.  Behind NAT, the addresses of the name stand for it. */
static bool is_unlisted(struct check *c, const struct zone_host *h, struct view address)
{
	const struct zone_addresses *listed = &c->addresses[h - c->facts->hosts];

	if (zone_address_is_private(address) || listed->silent)
		return false;
	return listed->n > 0 ? !zone_addresses_have(listed, address) : !view_equal(check_likely_address(c, h), address);
}

void check_sources(struct check *c)
{
	const struct zone_facts *f = c->facts;
	const struct zone_host *self = zone_find_host(f, f->self);

	if (!f->direct || !self || !zone_host_has_role(self, ZONE_SENDER))
		return;
	for (size_t i = 0; i < f->n_sources; i++)
		if (is_unlisted(c, self, f->sources[i]))
			check_source(c, self, f->sources[i], i == 0 ? ZONE_NEEDED : ZONE_BETTER);
}
