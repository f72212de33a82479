#include "lib/dnscheck/zone.h"

#include <stdarg.h>
#include <stdio.h>

#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

bool zone_host_has_role(const struct zone_host *h, enum zone_role role)
{
	return h->fitness[role] == ZONE_FIT && (h->takes_mail || role == ZONE_SENDER);
}

const struct zone_host *zone_find_host(const struct zone_facts *f, struct view name)
{
	for (size_t i = 0; i < f->n_hosts; i++)
		if (view_equal_nocase(f->hosts[i].name, name))
			return &f->hosts[i];
	return NULL;
}

struct view check_serving_name(const struct zone_facts *f)
{
	const struct zone_host *self = zone_find_host(f, f->self);

	for (size_t i = 0; i < f->n_hosts && self && (self->fitness[ZONE_SERVER] != ZONE_FIT || self->is_unlisted); i++)
		if (zone_host_has_role(&f->hosts[i], ZONE_SERVER) && !f->hosts[i].is_unlisted)
			return f->hosts[i].name;
	return f->self;
}

struct zone_entry *check_add(struct check *c, enum zone_group group, struct view name, const char *type,
			     const char *purpose)
{
	struct zone_entry *e = arena_alloc(c->arena, sizeof(*e));

	*e = (struct zone_entry){ .group = group, .name = name, .type = type, .purpose = purpose };
	*c->last = e;
	c->last = &e->next;
	return e;
}

struct view check_print(struct check *c, const char *fmt, ...)
{
	va_list args, again;
	char *text;
	int len;

	va_start(args, fmt);
	va_copy(again, args);
	len = vsnprintf(NULL, 0, fmt, args);
	va_end(args);
	text = arena_alloc(c->arena, len > 0 ? (size_t)len + 1 : 1);
	if (len > 0)
		(void)vsnprintf(text, (size_t)len + 1, fmt, again);
	va_end(again);
	return view_str(text);
}

bool check_ask(struct check *c, struct view name, enum dns_type type, struct dns_answer *out)
{
	c->world->ask(c->world->ctx, name, type, c->arena, out);
	c->bogus = c->bogus || out->outcome == DNS_BOGUS;
	return out->outcome != DNS_TEMPFAIL && out->outcome != DNS_BOGUS;
}

unsigned check_count_versions(const struct dns_answer *answer, const char *version, struct view *out)
{
	unsigned n = 0;

	for (size_t i = 0; i < answer->n; i++) {
		struct view rest = answer->at[i].data, value = view_cut(&rest, ';'),
			    key = view_trim(view_cut(&value, '='));

		if (!view_equal_nocase(key, VIEW("v")) || !view_starts_nocase(view_trim(value), view_str(version)))
			continue;
		*out = answer->at[i].data;
		n++;
	}
	return n;
}

bool check_is_host(struct check *c, const struct zone_host *h, struct view name, bool *silent)
{
	const struct zone_addresses *own = &c->addresses[h - c->facts->hosts];
	struct zone_addresses a;

	if (view_equal_nocase(h->name, name))
		return true;
	if (own->n == 0)
		return false;
	zone_addresses_find(c->world, name, c->arena, &a);
	*silent = *silent || a.silent;
	for (size_t i = 0; i < a.n; i++)
		if (zone_addresses_have(own, a.at[i]))
			return true;
	return false;
}

void check_init(struct check *c, const struct dns_source *w, const struct zone_facts *f, struct arena *arena)
{
	*c = (struct check){ .world = w, .facts = f, .arena = arena, .last = &c->first };
	c->addresses = arena_alloc(arena, (f->n_hosts + 1) * sizeof(c->addresses[0]));
	for (size_t i = 0; i < f->n_hosts; i++) {
		zone_addresses_find(w, f->hosts[i].name, arena, &c->addresses[i]);
		c->bogus = c->bogus || c->addresses[i].bogus;
	}
}

struct zone_entry *zone_check(const struct dns_source *w, const struct zone_facts *f, struct arena *arena)
{
	struct check c;

	check_init(&c, w, f, arena);
	check_mx(&c);
	check_client_host(&c);
	check_spf(&c);
	check_keys(&c);
	check_reverse_names(&c);
	check_sources(&c);
	check_dmarc(&c);
	if (!f->keys_are_coming || f->client_host.len > 0) { /* or the name for clients is not known yet */
		check_services(&c);
		check_setup_names(&c);
	}
	check_reports(&c);
	check_sts(&c);
	check_certificate(&c);
	check_typos(&c);
	check_stale(&c);
	for (struct zone_entry *e = c.first; e && c.bogus; e = e->next)
		if (e->state == ZONE_UNKNOWN)
			e->note = VIEW(
				"DNSSEC validation fails for this name, so other servers cannot resolve it either");
	return c.first;
}

struct zone_entry *zone_keep_missing(struct zone_entry *e)
{
	struct zone_entry *first = NULL, **last = &first;

	for (; e; e = e->next) {
		if (e->state == ZONE_CORRECT)
			continue;
		e->only_advice = e->only_advice || e->is_idle || e->state == ZONE_UNKNOWN;
		*last = e;
		last = &e->next;
	}
	*last = NULL;
	return first;
}

bool zone_is_incomplete(const struct zone_entry *e)
{
	for (; e; e = e->next)
		if (e->group == ZONE_NEEDED && (e->state == ZONE_MISSING || e->state == ZONE_DIFFERS))
			return true;
	return false;
}
