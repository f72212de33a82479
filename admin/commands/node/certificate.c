/* admin/commands/node/certificate.c - installs and removes a certificate of the administrator's, and retries ACME.
 *
 * Browsers remember HSTS for a year, and then refuse a bad certificate without an override.  So an upload that they
 * would refuse could lock the administrator out of the console, and is checked before it replaces anything. */
#include "admin/commands/node/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "conf/conf.h"
#include "lib/net/tls.h"
#include "services/dns/dns_check.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

struct upload {
	EVP_PKEY *key;
	X509 *leaf;
	STACK_OF(X509) * chain;
	bool is_damaged; /* a certificate could not be read, so the chain is incomplete */
};

/* Reading an upload. ----------------------------------------------------------------------------------------------- */

/* Files that were joined may lack a line end between them, and have a BOM or indentation within. */
static void put_lines(struct view pem, struct buf *out)
{
	while (pem.len > 0) {
		struct view line = view_trim(view_cut(&pem, '\n'));
		const size_t begin = view_search(line, 0, VIEW("-----BEGIN"));

		if (begin != SIZE_MAX) {
			buf_put(out, view_sub(line, 0, begin));
			buf_putc(out, '\n');
			line = view_from(line, begin);
		}
		buf_put(out, line);
		buf_putc(out, '\n');
	}
}

/* cert.pem and fullchain.pem both have the leaf, and some clients reject a chain that repeats a certificate. */
static bool is_repeated(const struct upload *u, const X509 *x)
{
	for (int i = 0; i < sk_X509_num(u->chain); i++)
		if (X509_cmp(sk_X509_value(u->chain, i), x) == 0)
			return true;
	return u->leaf && X509_cmp(u->leaf, x) == 0;
}

/* The blocks may come in any order.  The empty passphrase keeps OpenSSL from asking at the terminal. */
static void read_blocks(struct view pem, struct upload *out)
{
	BIO *in = BIO_new_mem_buf(pem.at, (int)pem.len);
	X509 *x;

	out->key = PEM_read_bio_PrivateKey(in, NULL, NULL, (void *)"");
	out->chain = sk_X509_new_null();
	(void)BIO_reset(in);
	while ((x = PEM_read_bio_X509(in, NULL, NULL, (void *)""))) {
		if (is_repeated(out, x))
			X509_free(x);
		else if (!out->leaf && out->key && X509_check_private_key(x, out->key) == 1)
			out->leaf = x;
		else
			(void)sk_X509_push(out->chain, x);
	}
	out->is_damaged = ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE; /* the regular end */
	BIO_free(in);
	ERR_clear_error();
}

static enum fail read_upload(struct view text, struct upload *out, struct failure *why)
{
	struct buf pem;

	if (text.len > CERTIFICATE_PEM_MAX)
		return fail_with(why, FAIL_REFUSED, "a certificate with its key and chain may have at most %u KiB",
				 CERTIFICATE_PEM_MAX >> 10);
	buf_init(&pem, SIZE_MAX);
	buf_putc(&pem, '\n');
	put_lines(text, &pem);
	read_blocks(buf_view(&pem), out);
	explicit_bzero(pem.at, pem.room);
	buf_finish(&pem);
	if (out->is_damaged)
		return fail_with(why, FAIL_REFUSED, "a certificate or the key is damaged or cut off");
	if (!out->leaf && sk_X509_num(out->chain) <= 0)
		return fail_with(why, FAIL_REFUSED, "there is no certificate in PEM format");
	if (!out->key)
		return fail_with(why, FAIL_REFUSED, "there is no private key in PEM format without a passphrase");
	if (!out->leaf)
		return fail_with(why, FAIL_REFUSED, "the private key does not belong to the certificate");
	return FAIL_NONE;
}

bool certificate_is_self_signed(const struct tls_context *tls)
{
	struct tls_about about = { 0 };

	buf_init(&about.issuer, SIZE_MAX);
	buf_init(&about.hosts, SIZE_MAX);
	tls_context_describe(tls, &about);
	buf_finish(&about.issuer);
	buf_finish(&about.hosts);
	return about.self_signed;
}

static bool serves_self_signed(struct node_host *h)
{
	struct tls_context *tls = h->tls(h);
	const bool is_self_signed = !tls || certificate_is_self_signed(tls);

	tls_context_unref(&tls);
	return is_self_signed;
}

/* A server that cannot be reached from the Internet is known to its clients only by the shared name. */
static bool is_for_node(struct node_host *h, X509 *leaf)
{
	struct conf *conf = node_host_conf(h);
	const bool is = X509_check_host(leaf, h->name, 0, 0, NULL) == 1 ||
			(X509_check_host(leaf, conf_client_host(conf), 0, 0, NULL) == 1 && dns_check_is_closed(h));

	conf_unref(&conf);
	return is;
}

static enum fail check_leaf(struct node_host *h, X509 *leaf, struct failure *why)
{
	time_t now = (time_t)clock_unix_s(h->clock);

	if (!is_for_node(h, leaf))
		return fail_with(why, FAIL_REFUSED, "the certificate is not for this node's name, %s", h->name);
	if (X509_cmp_time(X509_get0_notAfter(leaf), &now) <= 0)
		return fail_with(why, FAIL_REFUSED, "the certificate has expired");
	if (X509_cmp_time(X509_get0_notBefore(leaf), &now) >= 0)
		return fail_with(why, FAIL_REFUSED, "the certificate is not valid yet");
	if (X509_check_purpose(leaf, X509_PURPOSE_SSL_SERVER, 0) != 1)
		return fail_with(why, FAIL_REFUSED, "the certificate is not for use by a TLS server");
	if (X509_self_signed(leaf, 0) == 1 && !serves_self_signed(h))
		return fail_with(why, FAIL_REFUSED, "a self-signed certificate cannot replace one from a CA");
	return FAIL_NONE;
}

/* Commands. -------------------------------------------------------------------------------------------------------- */

static enum fail install_upload(struct node_host *h, const struct upload *u, struct failure *why)
{
	BIO *out = BIO_new(BIO_s_secmem());
	bool is_written = PEM_write_bio_PrivateKey(out, u->key, NULL, NULL, 0, NULL, NULL) == 1 &&
			  PEM_write_bio_X509(out, u->leaf) == 1;
	char *pem = NULL;
	long len;
	enum fail f;

	for (int i = 0; i < sk_X509_num(u->chain) && is_written; i++)
		is_written = PEM_write_bio_X509(out, sk_X509_value(u->chain, i)) == 1;
	len = BIO_get_mem_data(out, &pem);
	f = is_written ? h->set_certificate(h, view_of(pem, (size_t)len), why)
		       : fail_with(why, FAIL_REFUSED, "this kind of key is not supported");
	BIO_free(out);
	return f;
}

static int refuse_stopped(struct command_ctx *ctx)
{
	return command_error(ctx, "the node must be running for this: %s", called_start());
}

static int run_certificate_install(struct command_ctx *ctx, const struct command_args *args)
{
	struct upload u = { 0 };
	struct failure why;
	enum fail f;

	if (!ctx->host->set_certificate)
		return refuse_stopped(ctx);
	if (args->given[OPTION_ASK])
		return COMMAND_DONE;
	f = read_upload(ctx->input, &u, &why);
	if (f == FAIL_NONE)
		f = check_leaf(ctx->host, u.leaf, &why);
	if (f == FAIL_NONE)
		f = install_upload(ctx->host, &u, &why);
	if (f == FAIL_NONE)
		command_out(ctx, "New connections use this certificate.  It is not renewed automatically.\n");
	sk_X509_pop_free(u.chain, X509_free);
	X509_free(u.leaf);
	EVP_PKEY_free(u.key);
	ERR_clear_error();
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(certificate_install, "certificate install", HELP_NODE, NO_HOLDER,
	.run = run_certificate_install,
	.options = TAKES(OPTION_ASK),
	.input = { READS_CERTIFICATE },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "use your own TLS certificate on this node",
	.details = "Reads the private key, the certificate and its chain from standard input, in\n"
		   "PEM format and in any order.  ACME pauses until you remove it.");

static int run_certificate_remove(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;

	(void)args;
	if (!ctx->host->set_certificate)
		return refuse_stopped(ctx);
	return ctx->host->set_certificate(ctx->host, VIEW_NONE, &why) == FAIL_NONE ? COMMAND_DONE
										   : command_failed(ctx, &why);
}

COMMAND(certificate_remove, "certificate remove", HELP_NODE, NO_HOLDER,
	.run = run_certificate_remove,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "return to ACME, or to the self-signed certificate");

static int run_certificate_retry(struct command_ctx *ctx, const struct command_args *args)
{
	struct node_status status;

	(void)args;
	if (!ctx->host->retry_certificate)
		return refuse_stopped(ctx);
	ctx->host->status(ctx->host, &status);
	if (status.certificate.state == CERTIFICATE_BY_HAND)
		return command_error(ctx, "this node does not get its certificate by ACME");
	ctx->host->retry_certificate(ctx->host);
	command_out(ctx, "If an order is due, the node places it as soon as the CA's rate limits allow.\n");
	return COMMAND_DONE;
}

COMMAND(certificate_retry, "certificate retry", HELP_NODE, NO_HOLDER,
	.run = run_certificate_retry,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "retry a failed ACME order as soon as possible");
