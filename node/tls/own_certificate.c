#include "node/tls/own_certificate.h"

#include "conf/conf_certificate.h"
#include "lib/base/log.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

static enum fail reissue(struct node *n, const struct conf *conf, struct failure *why)
{
	struct tls_context *tls;
	enum fail f = tls_rename_certificate(n->name, conf->client_host, conf->own_certificate, conf->own_key, why);

	if (f == FAIL_NONE)
		f = tls_context_load(conf->own_certificate, conf->own_key, &tls, why);
	if (f == FAIL_NONE)
		node_set_tls(n, tls);
	return f;
}

/* The lock orders this against an upload, and against the end of an ACME order. */
void own_certificate_add_client_host(struct node *n, const struct conf *conf)
{
	struct failure why;
	enum fail f;
	int lock;

	if (!conf->client_host)
		return;
	f = datafile_lock(conf->data, &lock, &why);
	if (f == FAIL_NONE) {
		if (conf_uses_own_certificate(conf))
			f = reissue(n, conf, &why);
		datafile_unlock(&lock);
	}
	if (f != FAIL_NONE)
		log_say(LOG_WARN, "certificate-not-renamed", "error", why.text, NULL);
}
