#include "node/tls/certificate_names.h"

#include "lib/dnscheck/address.h"
#include "replicate/cluster/host.h"
#include "services/dns/dns_challenge.h"

#include "lib/base/banned.h"

#define PATIENCE_MS 2000 /* timeout per query; ours */
#define OWN_NAMES   2u   /* `name` and `client_host` */

/* True if the DNS answers that the name has no address. */
static bool is_nowhere(struct dns *dns, const char *name)
{
	static const enum dns_type types[] = { DNS_A, DNS_AAAA };
	bool nowhere = true;
	struct arena arena;

	arena_init(&arena);
	for (unsigned i = 0; nowhere && i < sizeof(types) / sizeof(types[0]); i++) {
		struct dns_answer answer;

		dns_ask(dns, view_str(name), types[i], &arena, &answer);
		nowhere = answer.outcome == DNS_NO_NAME || answer.outcome == DNS_NO_DATA;
	}
	arena_finish(&arena);
	return nowhere;
}

static bool has(const struct certificate_names *names, const char *name)
{
	for (unsigned i = 0; i < names->n; i++)
		if (strcasecmp(names->at[i], name) == 0)
			return true;
	return false;
}

static void add(struct certificate_names *out, const char *name)
{
	if (!has(out, name))
		out->at[out->n++] = name;
}

/* With an empty cache, so that a new record is seen at once. */
static struct dns *create_resolver(struct node *n)
{
	struct dns_settings settings = n->host->dns;

	settings.patience_ms = PATIENCE_MS;
	settings.quiet = true;
	settings.cancelled = n->host->draining;
	return dns_create(&settings);
}

static bool is_validated_by_dns(struct node *n, const struct conf *conf, const char *name)
{
	return conf->acme_dns && dns_challenge_is_possible(n->host, name);
}

static bool can_be_validated(struct node *n, const struct conf *conf, struct dns *dns, const char *name)
{
	return is_validated_by_dns(n, conf, name) || !is_nowhere(dns, name);
}

void certificate_names_find(struct node *n, const struct conf *conf, enum own_name own,
			    const struct certificate_names *web_hosts, struct certificate_names *out)
{
	struct dns *dns = create_resolver(n);

	*out = (struct certificate_names){ .at = mem_array(conf->n_acme_names + web_hosts->n + OWN_NAMES,
							   sizeof(out->at[0])) };
	out->has_own = own == OWN_NAME_OMITTED ? is_validated_by_dns(n, conf, n->name)
					       : can_be_validated(n, conf, dns, n->name);
	if (out->has_own)
		add(out, n->name);
	out->has_client_host = conf->client_host && can_be_validated(n, conf, dns, conf->client_host);
	if (out->has_client_host)
		add(out, conf->client_host);
	for (unsigned i = 0; i < conf->n_acme_names; i++)
		if (can_be_validated(n, conf, dns, conf->acme_names[i]))
			add(out, conf->acme_names[i]);
	for (unsigned i = 0; i < web_hosts->n; i++)
		add(out, web_hosts->at[i]);
	dns_destroy(&dns);
}

/* Web hosts. ------------------------------------------------------------------------------------------------------- */

struct web_host_search {
	struct dns *dns;
	struct view self, client_host;
	const struct certificate_names *before;
	struct certificate_names found;
	unsigned n_configured; /* names that the certificate has besides */
	bool is_silent;        /* a lookup for the current name has failed */
};

static void look_up(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct web_host_search *s = ctx;

	*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL };
	if (!s->is_silent)
		dns_ask(s->dns, name, type, arena, out);
	s->is_silent = out->outcome == DNS_TEMPFAIL;
}

/* Returns LABEL.DOMAIN in ASCII, or NULL. */
static const char *web_host_name(const char *label, struct view domain, struct arena *arena)
{
	const size_t room = strlen(label) + sizeof(".") + domain.len;
	char *name = arena_alloc(arena, room);

	(void)snprintf(name, room, "%s.%.*s", label, VIEW_FMT(domain));
	return dns_ascii_name(view_str(name), arena);
}

static void add_if_served(struct web_host_search *s, const char *label, struct view domain)
{
	const char *name = web_host_name(label, domain, &s->found.arena);
	const struct dns_source dns = { look_up, s };

	if (!name)
		return;
	s->is_silent = false;
	if (!zone_name_leads_here(&dns, view_str(name), s->self, s->client_host, &s->found.arena) &&
	    !(s->is_silent && has(s->before, name)))
		return;
	if (s->n_configured + s->found.n < CERTIFICATE_NAMES_MAX)
		add(&s->found, name);
	else
		s->found.omitted = name;
}

void certificate_names_find_web_hosts(struct node *n, const struct conf *conf, enum own_name own,
				      struct certificate_names *names)
{
	static const char *const labels[] = { "mta-sts", "autodiscover", "autoconfig" }; /* the most important first */
	struct web_host_search s = { .dns = create_resolver(n),
				     .self = own == OWN_NAME_OMITTED ? VIEW_NONE : view_str(n->name),
				     .client_host = conf->client_host ? view_str(conf->client_host) : VIEW_NONE,
				     .before = names,
				     .found.at = mem_array(CERTIFICATE_NAMES_MAX, sizeof(names->at[0])),
				     .n_configured = OWN_NAMES + conf->n_acme_names };
	struct directory *d = node_directory(n);

	for (size_t k = 0; k < sizeof(labels) / sizeof(labels[0]); k++)
		for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS) && !s.found.omitted; i++)
			add_if_served(&s, labels[k], directory_record(d, DIRECTORY_DOMAINS, i)->name);
	directory_unref(&d);
	dns_destroy(&s.dns);
	certificate_names_finish(names);
	*names = s.found;
}

void certificate_names_finish(struct certificate_names *names)
{
	mem_free((void *)names->at);
	arena_finish(&names->arena);
	*names = (struct certificate_names){ 0 };
}
