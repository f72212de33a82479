#include "acme/client.h"

#include <stdlib.h>

#include "base/mem.h"
#include "net/curl_handle.h"

#include "base/banned.h"

#define REPLY_MAX   ((size_t)256 << 10) /* octets; ours: a chain has less than 10 KiB */
#define PATIENCE_MS 30000L              /* for one request; ours */
#define NONCE_TRIES 10                  /* ours */
#define PAUSE_MAX_S 60                  /* of what a server may ask for between two looks; ours */
#define PROBLEM     "urn:ietf:params:acme:error:"

const char *text_in(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

/* What to do. ------------------------------------------------------------------------------------------------------ */

/* Those that a person can do something about (RFC 8555 6.7). */
static const struct {
	const char *type, *remedy;
} remedies[] = {
	{ "connection", "ports 80 and 443 of that name must lead to this node, through firewalls, too" },
	{ "unauthorized", "ports 80 and 443 of that name must lead to this node, not to another web server" },
	{ "dns", "publish an A or AAAA record for that name, which leads to this node" },
	{ "caa", "the domain's CAA record must name this authority" },
	{ "rateLimited", "wait; the node tries again by itself" },
	{ "rejectedIdentifier", "`name` must be a public host name" },
	{ "invalidContact", "give an address of yours as `acme` in `tls`" },
	{ "unsupportedContact", "give an address of yours as `acme` in `tls`" },
	{ "externalAccountRequired",
	  "this authority wants an account made by hand, so use another one: `acme_server`" },
};

static const char *remedy_of(const char *type)
{
	for (size_t i = 0; i < sizeof(remedies) / sizeof(remedies[0]); i++)
		if (strcmp(type, remedies[i].type) == 0)
			return remedies[i].remedy;
	return NULL;
}

enum fail fail_problem(const struct client *c, const json_t *problem, struct failure *why)
{
	const json_t *first = json_array_get(json_object_get(problem, "subproblems"), 0);
	const char *type = text_in(problem, "type"), *detail = text_in(problem, "detail"), *remedy;
	struct view prefix = VIEW(PROBLEM);

	if (view_starts(view_str(type), prefix))
		type += prefix.len;
	remedy = remedy_of(type);
	return fail_with(why, strcmp(type, "serverInternal") == 0 ? FAIL_LATER : FAIL_REFUSED,
			 "%s says: %.200s%s%.80s (%.40s)%s%s", c->order->server, detail, first ? ": " : "",
			 text_in(first, "detail"), type, remedy ? "; " : "", remedy ? remedy : "");
}

/* Requests. -------------------------------------------------------------------------------------------------------- */

static char *take_field(CURL *curl, const char *name)
{
	struct curl_header *field;

	return curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &field) == CURLHE_OK ? mem_str(view_str(field->value))
										      : NULL;
}

static void note_fields(struct client *c, struct reply *out)
{
	char *nonce = take_field(c->curl, "Replay-Nonce");
	curl_off_t pause_s = 0;

	if (nonce) {
		mem_free(c->nonce);
		c->nonce = nonce;
	}
	out->location = take_field(c->curl, "Location");
	(void)curl_easy_getinfo(c->curl, CURLINFO_RETRY_AFTER, &pause_s);
	out->pause_ms = (unsigned)(pause_s > PAUSE_MAX_S ? PAUSE_MAX_S : pause_s) * 1000;
}

static enum fail judge(const struct client *c, const char *url, const struct reply *r, struct failure *why)
{
	long status = 0;

	(void)curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &status);
	if (status >= 200 && status < 300)
		return FAIL_NONE;
	if (text_in(r->json, "type")[0])
		return fail_problem(c, r->json, why);
	return fail_with(why, status >= 500 ? FAIL_LATER : FAIL_REFUSED, "%s: the server answers %ld", url, status);
}

static bool is_vain(void *ctx)
{
	const struct client *c = ctx;

	return !c->order->wait(c->order->ctx, 0);
}

/* `jws` NULL: GET. */
static enum fail ask(struct client *c, const char *url, const struct buf *jws, struct reply *out, struct failure *why)
{
	struct curl_patience patience = { is_vain, c };
	struct curl_slist *type = NULL;
	CURLcode code;

	buf_init(&out->body, REPLY_MAX);
	c->curl = curl_handle(c->curl, c->order->authority);
	c->words[0] = '\0';
	(void)curl_easy_setopt(c->curl, CURLOPT_ERRORBUFFER, c->words);
	(void)curl_easy_setopt(c->curl, CURLOPT_URL, url);
	(void)curl_easy_setopt(c->curl, CURLOPT_PROTOCOLS_STR, "https"); /* RFC 8555 6.1, as the next */
	(void)curl_easy_setopt(c->curl, CURLOPT_USERAGENT, "posthorn");
	(void)curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS, PATIENCE_MS);
	curl_handle_patience(c->curl, &patience);
	curl_handle_answer(c->curl, &out->body);
	if (jws) {
		type = curl_slist_append(NULL, "Content-Type: application/jose+json");
		(void)curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, type);
		(void)curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE, (long)jws->len);
		(void)curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, jws->at);
	}
	code = curl_easy_perform(c->curl);
	curl_slist_free_all(type);
	if (code != CURLE_OK)
		return fail_with(why, FAIL_LATER, "%s: %s", url, c->words[0] ? c->words : curl_easy_strerror(code));
	note_fields(c, out);
	out->json = json_loadb((const char *)out->body.at, out->body.len, 0, NULL);
	return judge(c, url, out, why);
}

void reply_finish(struct reply *r)
{
	buf_finish(&r->body);
	json_decref(r->json);
	mem_free(r->location);
	*r = (struct reply){ 0 };
}

enum fail client_get(struct client *c, const char *url, struct reply *out, struct failure *why)
{
	*out = (struct reply){ 0 };
	return ask(c, url, NULL, out, why);
}

static enum fail get_nonce(struct client *c, struct failure *why)
{
	struct reply r = { 0 };
	enum fail f = ask(c, text_in(c->directory, "newNonce"), NULL, &r, why);

	reply_finish(&r);
	return f == FAIL_NONE && !c->nonce ? fail_with(why, FAIL_REFUSED, "%s gives no nonce", c->order->server) : f;
}

/* A nonce is good for one request. */
static json_t *take_header(struct client *c, const char *url)
{
	json_t *header = json_pack("{s:s, s:s, s:s}", "alg", "ES256", "nonce", c->nonce, "url", url);

	(void)(c->account ? json_object_set_new(header, "kid", json_string(c->account))
			  : json_object_set_new(header, "jwk", key_jwk(c->key)));
	mem_free(c->nonce);
	c->nonce = NULL;
	return header;
}

static enum fail post_once(struct client *c, const char *url, struct view payload, struct reply *out,
			   struct failure *why)
{
	enum fail f = c->nonce ? FAIL_NONE : get_nonce(c, why);
	json_t *header;
	struct buf jws;

	if (f != FAIL_NONE)
		return f;
	header = take_header(c, url);
	buf_init(&jws, SIZE_MAX);
	key_put_jws(&jws, c->key, header, payload);
	f = ask(c, url, &jws, out, why);
	buf_finish(&jws);
	json_decref(header);
	return f;
}

enum fail client_post(struct client *c, const char *url, json_t *payload, struct reply *out, struct failure *why)
{
	char *text = payload ? json_dumps(payload, JSON_COMPACT) : NULL;
	unsigned tries = 0;
	enum fail f;

	*out = (struct reply){ 0 };
	do {
		reply_finish(out);
		f = post_once(c, url, text ? view_str(text) : VIEW_NONE, out, why);
	} while (f != FAIL_NONE && strcmp(text_in(out->json, "type"), PROBLEM "badNonce") == 0 &&
		 ++tries < NONCE_TRIES);
	free(text);
	json_decref(payload);
	return f;
}

enum fail client_post_to(struct client *c, const char *service, json_t *payload, struct reply *out, struct failure *why)
{
	return client_post(c, text_in(c->directory, service), payload, out, why);
}

enum fail client_open(struct client *c, const struct acme_order *o, struct failure *why)
{
	struct reply r = { 0 };
	enum fail f;

	*c = (struct client){ .order = o, .key = key_read(o->account) };
	if (!c->key)
		return fail_with(why, FAIL_REFUSED, "the key of the ACME account is no key of P-256 in PEM");
	f = ask(c, o->server, NULL, &r, why);
	if (f == FAIL_NONE &&
	    !(text_in(r.json, "newNonce")[0] && text_in(r.json, "newAccount")[0] && text_in(r.json, "newOrder")[0]))
		f = fail_with(why, FAIL_REFUSED,
			      "%s is no directory of an ACME server; `acme_server` in `tls` must be the address of one",
			      o->server);
	c->directory = json_incref(r.json);
	reply_finish(&r);
	return f;
}

void client_close(struct client *c)
{
	EVP_PKEY_free(c->key);
	json_decref(c->directory);
	mem_free(c->account);
	mem_free(c->nonce);
	if (c->curl)
		curl_easy_cleanup(c->curl);
}
