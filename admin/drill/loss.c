/* admin/drill/loss.c - judges, from what a drill has observed, under which names mail would still be received, read
 * and sent without one server.  Nothing here blocks. */
#include "admin/drill/drill.h"
#include "lib/base/json_get.h"
#include "mailbox/users/placement.h"

#include "lib/base/banned.h"

#define FIX_NAME   "give the name the address of each server, and open the same ports on all"
#define FIX_SENDER "use a relay, or add a second server that can send"

static void add_name(json_t *section, const char *name)
{
	json_t *names = json_object_get(section, "names");

	for (size_t i = 0; i < json_array_size(names); i++)
		if (view_equal(json_text_of(json_array_get(names, i)), view_str(name)))
			return;
	(void)json_array_append_new(names, json_make_text(view_str(name)));
}

/* True if the port would still lead to a server. */
static bool port_survives(const struct drill *d, const struct drill_port *p, const struct drill_server *lost)
{
	DRILL_EACH_SERVER(d, s) {
		if (drill_survives(s, lost) && (p->is_balanced ? drill_port_number(s, p->service) != 0 : p->owner == s))
			return p->is_open;
	}
	return false;
}

/* True if no server that would remain is fit for the role. */
static bool is_last_with_role(const struct drill *d, const struct drill_server *lost, enum zone_role role)
{
	DRILL_EACH_SERVER(d, s) {
		if (drill_survives(s, lost) && s->fitness[role] == ZONE_FIT)
			return false;
	}
	return true;
}

/* The addresses among which a sender or a client chooses.  Many have no IPv6, so it cannot replace IPv4. */
struct address_tally {
	bool is_open, is_open_by_ipv4;
	bool survives, survives_by_ipv4;
};

static void tally_port(struct address_tally *t, const struct drill_port *p, bool survives)
{
	t->is_open |= p->is_open;
	t->is_open_by_ipv4 |= p->is_open && p->address.len == 4;
	t->survives |= survives;
	t->survives_by_ipv4 |= survives && p->address.len == 4;
}

static bool tally_survives(const struct address_tally *t)
{
	return t->is_open_by_ipv4 ? t->survives_by_ipv4 : t->survives;
}

/* Receiving. ------------------------------------------------------------------------------------------------------- */

static bool is_mx_of(const struct drill_port *p, const struct drill_domain *domain)
{
	for (size_t i = 0; i < domain->n_mx && p->area == DRILL_RECEIVE; i++)
		if (strcmp(domain->mx[i], p->name) == 0)
			return true;
	return false;
}

/* True if only other hosts are published.  Beside our own, such a host is a backup MX, which only queues the mail. */
static bool has_gateway(const struct drill *d, const struct drill_domain *domain)
{
	DRILL_EACH_PORT(d, p) {
		if (is_mx_of(p, domain) && (p->owner || p->is_balanced))
			return false;
	}
	return true;
}

static bool domain_survives(const struct drill *d, const struct drill_domain *domain, const struct drill_server *lost)
{
	const bool is_gateway = has_gateway(d, domain);
	struct address_tally t = { 0 };

	DRILL_EACH_PORT(d, p) {
		bool survives;

		if (!is_mx_of(p, domain))
			continue;
		survives = (is_gateway ? p->is_open : port_survives(d, p, lost)) &&
			   !(domain->enforces_sts && *p->certificate);
		tally_port(&t, p, survives);
		if (survives)
			add_name(lost->loss[DRILL_RECEIVE], p->name);
	}
	return tally_survives(&t);
}

static json_t *report_no_mx(const struct drill *d, const struct drill_server *lost)
{
	if (is_last_with_role(d, lost, ZONE_RECEIVER))
		return drill_error(lost->loss[DRILL_RECEIVE], DRILL_FIX_REACHABLE,
				   "other mail servers could reach no remaining server");
	return drill_error(lost->loss[DRILL_RECEIVE], DRILL_FIX_MX, "no usable MX host would remain");
}

static void judge_receiving(const struct drill *d, const struct drill_server *lost)
{
	for (size_t i = 0; i < d->n_domains; i++)
		if (d->domains[i].n_mx > 0 && !domain_survives(d, &d->domains[i], lost))
			drill_affects(d, report_no_mx(d, lost), d->domains[i].name);
	if (json_array_size(json_object_get(lost->loss[DRILL_RECEIVE], "names")) == 0)
		report_no_mx(d, lost);
}

/* Mail clients. ---------------------------------------------------------------------------------------------------- */

static bool is_same_service(const struct drill_port *a, const struct drill_port *b)
{
	return a->number == b->number && strcmp(a->name, b->name) == 0 && strcmp(a->service, b->service) == 0;
}

/* Behind a load balancer, a fault that no server admits to may be that of any. */
static bool has_bad_certificate(const struct drill *d, const struct drill_server *s, const struct drill_port *p)
{
	if (!p->is_balanced)
		return p->owner == s && *p->certificate;
	DRILL_EACH_SERVER(d, any) {
		if (!json_get_bool(any->facts, "certified"))
			return !json_get_bool(s->facts, "certified");
	}
	return *p->certificate;
}

/* A client that meets a bad certificate tries no other address, so each remaining server needs a good one. */
static void judge_certificates(const struct drill *d, const struct drill_port *p, const struct drill_server *lost,
			       json_t *section)
{
	DRILL_EACH_SERVER(d, s) {
		if (drill_survives(s, lost) && has_bad_certificate(d, s, p))
			drill_error(section, DRILL_FIX_CERTIFICATE, "clients would refuse the certificate of %s for %s",
				    s->name, p->name);
	}
}

static json_t *report_dead_name(json_t *section, const char *name)
{
	return drill_error(section, FIX_NAME, "no server would answer at %s", name);
}

/* Judges the service at all its addresses, which follow `first`.  False: it is closed today, so no client uses it. */
static bool judge_service(const struct drill *d, const struct drill_port *first, const struct drill_server *lost,
			  json_t *section)
{
	struct address_tally t = { 0 };

	for (const struct drill_port *p = first; p < d->ports + d->n_ports && is_same_service(p, first); p++) {
		const bool survives = port_survives(d, p, lost);

		tally_port(&t, p, survives);
		if (survives)
			judge_certificates(d, p, lost, section);
	}
	if (t.is_open && !tally_survives(&t))
		drill_affects_port(d, report_dead_name(section, first->name), first);
	return t.is_open;
}

/* Lists the name if it would work.  Returns a new section that says why it would not. */
static json_t *judge_name(const struct drill *d, const char *name, enum drill_area area,
			  const struct drill_server *lost)
{
	json_t *section = drill_section_create();
	bool is_open = false;

	DRILL_EACH_PORT(d, p) {
		if (p->area == area && strcmp(p->name, name) == 0 && (p == d->ports || !is_same_service(p, p - 1)))
			is_open |= judge_service(d, p, lost, section);
	}
	if (!is_open)
		report_dead_name(section, name);
	if (json_get_bool(section, "ok"))
		add_name(lost->loss[area], name);
	return section;
}

static void judge_clients(const struct drill *d, enum drill_area area, const struct drill_server *lost)
{
	json_t *verdict = judge_name(d, drill_client_host(lost), area, lost);

	if (!json_get_bool(verdict, "ok") && is_last_with_role(d, lost, ZONE_SERVER))
		drill_error(lost->loss[area], DRILL_FIX_REACHABLE,
			    "mail clients on the Internet could reach no remaining server");
	else if (*json_get_string(lost->facts, "client_host"))
		drill_section_merge(lost->loss[area], verdict);
	else if (!json_get_bool(verdict, "ok"))
		drill_error(lost->loss[area], "set client_host to one name for all servers",
			    "clients that use %s would have to be reconfigured", lost->name);
	json_decref(verdict);
	DRILL_EACH_SERVER(d, s) {
		json_decref(judge_name(d, drill_client_host(s), area, lost));
		json_decref(judge_name(d, s->name, area, lost));
	}
}

/* The remaining servers. ------------------------------------------------------------------------------------------- */

/* The server that accepts a message also sends it, so each must be able to: by itself, or through another. */
static void judge_sending(const struct drill *d, const struct drill_server *lost)
{
	bool takes_over = false, is_direct = false, may_send = false;

	DRILL_EACH_SERVER(d, s) {
		if (drill_survives(s, lost)) {
			drill_section_merge(lost->loss[DRILL_SEND], s->sending);
			takes_over |= json_get_bool(s->facts, "takeover");
			is_direct |= json_get_bool(s->facts, "direct");
			may_send |= s->fitness[ZONE_SENDER] != ZONE_UNFIT;
		}
	}
	if (is_direct && !may_send)
		drill_error(lost->loss[DRILL_SEND], FIX_SENDER, "no remaining server could send mail to the Internet");
	else if (is_direct && is_last_with_role(d, lost, ZONE_SENDER))
		drill_warning(lost->loss[DRILL_SEND], FIX_SENDER,
			      "no remaining server is known to reach other mail servers");
	if (!takes_over)
		drill_warning(lost->loss[DRILL_SEND], "set takeover to a time",
			      "its queued mail would wait until it is removed");
}

static bool are_linked(const struct drill_server *a, const struct drill_server *b)
{
	return json_get_bool(json_object_get(a->facts, "links"), node_hex(&b->node.id).s);
}

/* Servers pass on each other's changes, except those of placed users. */
static bool can_replicate(const struct drill *d, const struct drill_server *a, const struct drill_server *b,
			  const struct drill_server *lost)
{
	DRILL_EACH_SERVER(d, via) {
		if (drill_survives(via, lost) && are_linked(a, via) && are_linked(via, b) &&
		    !placement_is_used(d->directory))
			return true;
	}
	return are_linked(a, b);
}

static void judge_replication(const struct drill *d, const struct drill_server *lost)
{
	DRILL_EACH_SERVER(d, a) {
		DRILL_EACH_SERVER(d, b) {
			if (a < b && drill_survives(a, lost) && drill_survives(b, lost) &&
			    !can_replicate(d, a, b, lost))
				drill_error(lost->loss[DRILL_COPIES], "let one of them reach the other's peer port",
					    "%s and %s would be partitioned", a->name, b->name);
		}
	}
	if (json_get_number(lost->facts, "copies") == 1)
		drill_warning(lost->loss[DRILL_COPIES], "set copies to 2",
			      "it acknowledges mail before another server has it");
}

void drill_judge_loss(struct drill *d, const struct drill_server *lost)
{
	const bool has_survivor = drill_has_survivor(d, lost);

	for (enum drill_area area = DRILL_RECEIVE; area < DRILL_COPIES; area++) {
		if (!has_survivor)
			drill_error(lost->loss[area], d->n_servers > 1 ? DRILL_FIX_DOWN : DRILL_FIX_ALONE,
				    "no server would remain");
		else if (d->is_dns_silent)
			drill_error(lost->loss[area], DRILL_FIX_DNS, "this cannot be checked without the DNS");
		else if (area == DRILL_RECEIVE)
			judge_receiving(d, lost);
		else
			judge_clients(d, area, lost);
	}
	if (has_survivor && !d->is_dns_silent)
		judge_sending(d, lost);
	if (has_survivor)
		judge_replication(d, lost);
}
