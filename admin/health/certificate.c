/* admin/health/certificate.c - health checks of this node's TLS certificate. */
#include "admin/commands/node/certificate.h"
#include "admin/health/checks.h"
#include "conf/conf.h"
#include "services/dns/dns_check.h"

#include "lib/base/banned.h"

#define ORDERS_FAILED 3u /* consecutive; a failure that clears within hours is no error */

/* The old certificate stays valid for weeks, so a failed renewal would otherwise go unnoticed. */
static void check_orders(struct health *h, const struct node_certificate *c)
{
	bool often = c->failed >= ORDERS_FAILED;
	struct health_finding *f;

	if (c->name_error[0])
		health_fix(
			h,
			health_report(h, HEALTH_CERTIFICATE_NAME_MISSING, VIEW_NONE,
				      "the TLS certificate is not valid for %s", c->name_error),
			"remove the cause, or the name from `client_host` or `acme_names`, then run: systemctl reload posthorn");
	if (c->state != CERTIFICATE_FAILS)
		return;
	f = health_report(h, often ? HEALTH_CERTIFICATE_NOT_RENEWED : HEALTH_CERTIFICATE_ORDER_FAILED, VIEW_NONE,
			  "this node has tried %u time%s to get a new TLS certificate: %s%s", c->failed,
			  c->failed == 1 ? "" : "s", c->why[0] ? "" : progname_log(),
			  c->why[0] ? c->why : "certificate-failed");
	f->lasting = often;
	health_fix(h, f, "remove the cause, then run: systemctl reload posthorn");
}

/* A stopped node has no state of its orders, so this asks the configuration. */
static bool uses_acme(struct node_host *host)
{
	struct conf *conf = node_host_conf(host);
	const bool uses = conf->acme_contact != NULL;

	conf_unref(&conf);
	return uses;
}

static void check_expiry(struct health *h, const struct tls_context *tls)
{
	struct health_finding *f;
	struct failure end;

	if (tls_context_check_end(tls, h->now_s, &end) == FAIL_NONE)
		return;
	f = health_report(h, HEALTH_CERTIFICATE_EXPIRING, VIEW_NONE, "%s", end.text);
	f->lasting = !uses_acme(h->host);
	health_fix(h, f, "%s",
		   f->lasting ? "renew it, then run: systemctl reload posthorn"
			      : "the node orders a new one automatically");
}

/* A server that cannot be reached needs no certificate for its own name. */
static bool needs_only_client_host(const struct health *h)
{
	return h->policy.conf->client_host && dns_check_is_closed(h->host);
}

static void check_trust(struct health *h, const struct tls_context *tls)
{
	const struct node_host *host = h->host;
	enum certificate_state state = h->status.certificate.state;
	struct health_finding *f;

	if (state == CERTIFICATE_UNKNOWN)
		health_fix(h,
			   health_report(h, HEALTH_CERTIFICATE_ORDER_FAILED, VIEW_NONE,
					 "no TLS certificate can be ordered, because the DNS has no address for %s",
					 needs_only_client_host(h) ? h->policy.conf->client_host : host->name),
			   "publish an A or AAAA record for that name; the node checks once a minute");
	if (!certificate_is_self_signed(tls) || (host->n_services == 0 && health_is_laptop(h)))
		return;
	f = health_report(h, HEALTH_CERTIFICATE_SELF_SIGNED, VIEW_NONE,
			  "the TLS certificate is self-signed, so mail clients and browsers warn about it");
	if (!uses_acme(h->host))
		health_fix(h, f, "to get one from Let's Encrypt, set tls { acme = yes } and listen { http } in %s",
			   host->conf_path);
	else if (!h->policy.conf->client_host && dns_check_is_closed(h->host))
		health_fix(
			h, f,
			"this server cannot be reached from the Internet, so it needs a shared name: %s config set client_host NAME",
			called());
	else
		health_fix(h, f, "wait: the node orders a trusted one automatically");
}

/* With ACME, the name is on its way, or the checks of the orders and of the DNS say why not. */
static void check_client_host(struct health *h, const struct tls_context *tls)
{
	const char *name = h->policy.conf->client_host;
	struct health_finding *f;

	if (!name || !h->status.running || h->status.certificate.state != CERTIFICATE_BY_HAND ||
	    tls_context_names(tls, view_str(name)))
		return;
	f = health_report(h, HEALTH_CERTIFICATE_NAME_MISSING, VIEW_NONE, "the TLS certificate is not valid for %s",
			  name);
	if (needs_only_client_host(h))
		health_fix(h, f, "install a certificate for %s", name);
	else
		health_fix(h, f, "install a certificate for both %s and %s", h->host->name, name);
}

void health_check_web_hosts(struct health *h, struct view names)
{
	struct tls_context *tls = h->status.certificate.state == CERTIFICATE_BY_HAND ? h->host->tls(h->host) : NULL;

	while (tls && names.len > 0 && !certificate_is_self_signed(tls)) {
		const char *name = arena_str(&h->arena, view_cut(&names, ' '));

		if (!tls_context_names(tls, view_str(name)))
			health_fix(h,
				   health_report(h, HEALTH_CERTIFICATE_NAME_MISSING, view_str(name),
						 "the TLS certificate is not valid for %s", name),
				   "install a certificate that includes this name, or remove its DNS record");
	}
	tls_context_unref(&tls);
}

void health_check_certificate(struct health *h)
{
	struct node_host *host = h->host;
	struct tls_context *tls = host->tls ? host->tls(host) : NULL;

	if (!tls_has_authorities())
		health_fix(
			h,
			health_report(
				h, HEALTH_CA_STORE_MISSING, VIEW_NONE,
				"this host trusts no CA, so the certificates of relays, buckets and other servers cannot be verified"),
			"install the package ca-certificates");
	check_orders(h, &h->status.certificate);
	if (!tls)
		return;
	check_expiry(h, tls);
	check_trust(h, tls);
	check_client_host(h, tls);
	tls_context_unref(&tls);
}
