/* admin/drill/ports.c - has every server connect to the drill's ports, and finds out where each address leads.
 *
 * One server's view would mislead: its firewall does not apply to itself, NAT may hide its own address from it, and
 * its provider may block outbound port 25.  So a port is open if a server other than its owner reaches it. */
#include "admin/drill/drill.h"
#include "admin/remote/tasks.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "queue/outbound/port_check.h"

#include "lib/base/banned.h"

#define FIX_PORT "check the listener, the firewall and the address record"

/* Checking. -------------------------------------------------------------------------------------------------------- */

enum fail task_drill_ports(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	return port_check_all(ctx->host, request, answer, why);
}

/* Where an address leads. ------------------------------------------------------------------------------------------ */

static bool has_greeted(const struct drill *d, const struct drill_server *s, struct view address)
{
	for (size_t i = 0; i < d->n_ports; i++) {
		if (!view_equal(d->ports[i].address, address))
			continue;
		DRILL_EACH_SERVER(d, from) {
			const struct view greeting = json_get_text(json_array_get(from->checks, i), "greeting");

			if (port_greeting_names(greeting, s->node.name) ||
			    port_greeting_names(greeting, view_str(s->name)))
				return true;
		}
	}
	return false;
}

/* False if the address is probably the server's own, because its name has none of that kind. */
static bool has_similar_address(const struct drill_server *s, struct view address)
{
	for (size_t i = 0; i < s->addresses.n; i++)
		if (s->addresses.at[i].len == address.len &&
		    zone_address_is_private(s->addresses.at[i]) == zone_address_is_private(address))
			return true;
	return false;
}

/* The DNS counts before the greeting: a load balancer on a server's own address is lost with that server. */
static void find_owner(const struct drill *d, struct drill_port *p)
{
	const struct drill_server *greeter = NULL;
	unsigned n_publishers = 0, n_greeters = 0;

	DRILL_EACH_SERVER(d, s) {
		if (zone_addresses_have(&s->addresses, p->address) && n_publishers++ == 0)
			p->owner = s;
		if (has_greeted(d, s, p->address) && n_greeters++ == 0)
			greeter = s;
	}
	if (n_publishers == 1 || !greeter)
		return;
	p->is_balanced = n_greeters > 1 || d->conf->balancers.n_trusted > 0 ||
			 (n_publishers == 0 && has_similar_address(greeter, p->address));
	p->owner = p->is_balanced ? NULL : greeter;
}

/* Hundreds of MX names may have one address, which is examined once. */
static void set_owner(const struct drill *d, struct drill_port *p)
{
	const struct drill_port *first = d->ports;

	while (!view_equal(first->address, p->address))
		first++;
	if (first == p)
		find_owner(d, p);
	p->owner = first->owner;
	p->is_balanced = first->is_balanced;
}

/* Judging. --------------------------------------------------------------------------------------------------------- */

static bool has_passed(const json_t *check)
{
	return json_is_object(check) && json_get_text(check, "error").len == 0;
}

/* A server that does not send mail says nothing about another's port 25 when it fails to reach it. */
static bool is_witness(const struct drill_server *s, const struct drill_port *p, const json_t *check)
{
	return s != p->owner && s->checks &&
	       (p->area != DRILL_RECEIVE || s->fitness[ZONE_SENDER] == ZONE_FIT || has_passed(check));
}

static bool is_fit_for(const struct drill_server *s, const struct drill_port *p)
{
	return s->fitness[p->area == DRILL_RECEIVE ? ZONE_RECEIVER : ZONE_SERVER] != ZONE_UNFIT;
}

/* Names both ends of a connection to port 25 that has failed.  If either is known to have worked, one is at fault. */
static void report_both_ends(struct drill *d, const struct drill_port *p, struct drill_server *from)
{
	const bool is_fault = from->abilities.sends == ABILITY_YES || p->owner->abilities.accepts == ABILITY_YES;

	from->is_excused = true;
	(is_fault ? drill_error : drill_warning)(
		d->report, "check both firewalls; a message to or from the Internet shows which end works",
		"%s cannot reach port 25 of %s (%s); either end may block it", from->name, p->owner->name,
		p->address_text);
}

static void report_untested(struct drill *d, const struct drill_port *p)
{
	drill_warning(d->report, "test the port from another network",
		      "the other servers cannot reach port 25 of %s (%s); it is assumed that senders can", p->name,
		      p->address_text);
}

/* Returns the check that decides port number `i`; NULL: no server has made one. */
static const json_t *choose_check(struct drill *d, size_t i)
{
	const struct drill_port *p = &d->ports[i];
	const json_t *own = p->owner ? json_array_get(p->owner->checks, i) : NULL, *best = NULL;
	struct drill_server *witness = NULL;
	bool has_other = false;

	if (p->owner && !is_fit_for(p->owner, p))
		own = NULL; /* it reaches itself from inside its firewall */
	DRILL_EACH_SERVER(d, from) {
		has_other |= from != p->owner && from->checks;
		if (is_witness(from, p, json_array_get(from->checks, i)) && !has_passed(best)) {
			best = json_array_get(from->checks, i);
			witness = from;
		}
	}
	if (has_other && !best && has_passed(own) && p->owner->abilities.accepts != ABILITY_YES)
		report_untested(d, p);
	if (!best || has_passed(best) || !has_passed(own) || p->area != DRILL_RECEIVE)
		return best ? best : own;
	/* Sites often use a relay because their provider blocks outbound port 25. */
	if (!json_get_bool(p->owner->facts, "direct"))
		report_untested(d, p);
	else if (d->n_servers == 2 && !zone_address_is_private(p->address))
		report_both_ends(d, p, witness);
	else
		return best;
	return own;
}

static void report_port(struct drill *d, const struct drill_port *p, const json_t *check)
{
	if (!p->is_open && p->owner && !is_fit_for(p->owner, p)) {
		drill_warning(d->report, "remove that record", "%s leads to %s (%s), which cannot be reached there",
			      p->name, p->owner->name, p->address_text);
		return;
	}
	if (!p->is_open)
		drill_affects_port(d,
				   drill_warning(d->report, FIX_PORT, "%s does not answer at %s (%s)", p->name,
						 p->address_text, json_get_string(check, "error")),
				   p);
	else if (*p->certificate)
		drill_affects_port(
			d, drill_warning(d->report, DRILL_FIX_CERTIFICATE, "%s: %s", p->address_text, p->certificate),
			p);
	if (p->is_balanced)
		drill_warning(d->report, "check that it fails over, and does not depend on one server",
			      "%s is assumed to be a load balancer or a floating address", p->address_text);
	else if (p->is_open && !p->owner)
		drill_warning(d->report, "remove the record, unless that host forwards to every server",
			      "%s (%s) is not a server of this cluster", p->name, p->address_text);
}

/* No stranger is contacted, so the other MX hosts stand in for the receivers. */
static void check_outbound_port(const struct drill *d, const struct drill_server *s)
{
	bool has_target = false, has_reached = false;

	for (size_t i = 0; i < d->n_ports; i++) {
		const struct drill_port *p = &d->ports[i];

		if (p->area != DRILL_RECEIVE || p->owner == s || (p->owner && !is_fit_for(p->owner, p)))
			continue;
		has_reached |= has_passed(json_array_get(s->checks, i));
		DRILL_EACH_SERVER(d, from)
			has_target |= has_passed(json_array_get(from->checks, i));
	}
	if (has_target && !has_reached)
		drill_error(s->sending, "have the provider unblock outbound port 25, or use a relay",
			    "%s cannot connect to port 25 of any other MX host", s->name);
}

void drill_check_ports(struct drill *d)
{
	json_t *request = json_array();

	DRILL_EACH_PORT(d, p)
		(void)json_array_append_new(request, json_pack("{s:s, s:s, s:o}", "to",
							       dial_address(p->address, p->number).text, "service",
							       p->service, "name", json_make_text(view_str(p->name))));
	DRILL_EACH_SERVER(d, s)
		s->checks = drill_call(d, s, "drill-ports", request);
	json_decref(request);
	for (size_t i = 0; i < d->n_ports; i++) {
		struct drill_port *p = &d->ports[i];
		const json_t *check;

		set_owner(d, p);
		check = choose_check(d, i);
		p->is_open = has_passed(check);
		p->certificate = json_get_string(check, "certificate");
		if (check && !(p->owner && p->owner->is_down))
			report_port(d, p, check);
	}
	DRILL_EACH_SERVER(d, s) {
		if (s->checks && json_get_bool(s->facts, "direct") && s->fitness[ZONE_SENDER] == ZONE_FIT &&
		    !s->is_excused)
			check_outbound_port(d, s);
	}
}
