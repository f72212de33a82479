/* acme/order.c - the way to a certificate: account, order, proof, request, download (RFC 8555 7.1). */
#include "acme/client.h"

#include "base/mem.h"

#include "base/banned.h"

#define LOOKS       60    /* at something that the server works on, until we give up; ours */
#define LOOK_MS     250u  /* before the second look; then longer each time, … */
#define LOOK_MAX_MS 5000u /* … up to that */

/* Looks at `url` until it is neither pending nor processing. */
static enum fail wait_for(struct client *c, const char *url, struct reply *out, struct failure *why)
{
	unsigned pause_ms = LOOK_MS;

	for (unsigned i = 0; i < LOOKS; i++) {
		enum fail f = client_post(c, url, NULL, out, why);
		const char *status = text_in(out->json, "status");

		if (f != FAIL_NONE || (strcmp(status, "pending") != 0 && strcmp(status, "processing") != 0))
			return f;
		if (!c->order->wait(c->order->ctx, out->pause_ms ? out->pause_ms : pause_ms))
			return fail_with(why, FAIL_LATER, "the node stops");
		reply_finish(out);
		pause_ms = pause_ms * 2 < LOOK_MAX_MS ? pause_ms * 2 : LOOK_MAX_MS;
	}
	return fail_with(why, FAIL_LATER, "%s does not come to an end with the order", c->order->server);
}

static enum fail open_account(struct client *c, struct failure *why)
{
	struct reply r;
	struct buf contact;
	enum fail f;

	buf_init(&contact, SIZE_MAX);
	buf_printf(&contact, "mailto:%s", c->order->contact);
	f = client_post_to(c, "newAccount",
			   c->order->contact[0] ? json_pack("{s:b, s:[s%]}", "termsOfServiceAgreed", 1, "contact",
							    contact.at, contact.len)
						: json_pack("{s:b}", "termsOfServiceAgreed", 1),
			   &r, why);
	buf_finish(&contact);
	if (f == FAIL_NONE && !r.location)
		f = fail_with(why, FAIL_REFUSED, "%s does not say where the account is", c->order->server);
	if (f == FAIL_NONE) {
		c->account = r.location;
		r.location = NULL;
	}
	reply_finish(&r);
	return f;
}

#define BY_HTTP "http-01"
#define BY_TLS  "tls-alpn-01"

static const json_t *challenge_of(const json_t *authorization, const char *type)
{
	const json_t *all = json_object_get(authorization, "challenges"), *each;
	size_t i;

	json_array_foreach(all, i, each)
		if (strcmp(text_in(each, "type"), type) == 0)
			return each;
	return NULL;
}

/* The challenge that we can answer; NULL: there is none. */
static const json_t *choose_challenge(const struct acme_order *o, const json_t *authorization)
{
	const json_t *by_http = o->http ? challenge_of(authorization, BY_HTTP) : NULL;

	return by_http || !o->tls ? by_http : challenge_of(authorization, BY_TLS);
}

static enum fail answer_challenge(struct client *c, const char *name, const json_t *challenge, struct failure *why)
{
	uint8_t thumbprint[ACME_THUMBPRINT_LEN];
	const struct acme_proof proof = { .name = name,
					  .by_tls = strcmp(text_in(challenge, "type"), BY_TLS) == 0,
					  .token = view_str(text_in(challenge, "token")),
					  .thumbprint = view_of(thumbprint, sizeof(thumbprint)) };
	struct reply r;
	enum fail f;

	key_thumbprint(c->key, thumbprint);
	c->order->show(c->order->ctx, &proof);
	f = client_post(c, text_in(challenge, "url"), json_object(), &r, why);
	reply_finish(&r);
	return f;
}

static enum fail fail_proof(const struct client *c, const char *name, struct failure *why)
{
	return fail_with(
		why, FAIL_REFUSED,
		"%s offers no proof for %s that this node can show; let it listen at port 80 (`http`) and 443 (`https`)",
		c->order->server, name);
}

/* Shows that the name leads here, unless the server knows that already. */
static enum fail prove(struct client *c, const char *url, struct failure *why)
{
	struct reply r;
	enum fail f = client_post(c, url, NULL, &r, why);
	const json_t *challenge = choose_challenge(c->order, r.json);

	if (f == FAIL_NONE && strcmp(text_in(r.json, "status"), "pending") == 0) {
		const char *name = text_in(json_object_get(r.json, "identifier"), "value");

		f = challenge ? answer_challenge(c, name, challenge, why) : fail_proof(c, name, why);
		reply_finish(&r);
		if (f == FAIL_NONE)
			f = wait_for(c, url, &r, why);
	}
	if (f == FAIL_NONE && strcmp(text_in(r.json, "status"), "valid") != 0)
		f = fail_problem(c, json_object_get(choose_challenge(c->order, r.json), "error"), why);
	reply_finish(&r);
	return f;
}

static enum fail prove_all(struct client *c, const json_t *order, struct failure *why)
{
	const json_t *each;
	enum fail f = FAIL_NONE;
	size_t i;

	json_array_foreach(json_object_get(order, "authorizations"), i, each)
		if (f == FAIL_NONE && json_is_string(each))
			f = prove(c, json_string_value(each), why);
	return f;
}

static enum fail ask_for_certificate(struct client *c, const char *url, EVP_PKEY *key, struct failure *why)
{
	struct buf der, text;
	struct reply r = { 0 };
	enum fail f;

	buf_init(&der, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	if (key_put_request(&der, key, c->order->names, c->order->n_names)) {
		key_put_base64url(&text, buf_view(&der));
		f = client_post(c, url, json_pack("{s:s%}", "csr", text.at, text.len), &r, why);
	} else {
		f = fail_with(why, FAIL_REFUSED, "'%s' cannot be in a certificate", c->order->names[0]);
	}
	reply_finish(&r);
	buf_finish(&der);
	buf_finish(&text);
	return f;
}

static bool is_for_all(const struct acme_order *o, struct view pem)
{
	unsigned i = 0;

	while (i < o->n_names && acme_names(pem, o->names[i]))
		i++;
	return i == o->n_names;
}

static enum fail download(struct client *c, const json_t *order, EVP_PKEY *key, struct buf *out, struct failure *why)
{
	struct reply r;
	enum fail f;

	if (strcmp(text_in(order, "status"), "valid") != 0)
		return fail_problem(c, json_object_get(order, "error"), why);
	f = client_post(c, text_in(order, "certificate"), NULL, &r, why);
	if (f == FAIL_NONE && !(key_fits(key, buf_view(&r.body)) && is_for_all(c->order, buf_view(&r.body))))
		f = fail_with(why, FAIL_REFUSED, "%s gave a certificate that is not for %s and its key",
			      c->order->server, c->order->names[0]);
	if (f == FAIL_NONE) {
		key_put_pem(out, key);
		buf_put(out, buf_view(&r.body));
	}
	reply_finish(&r);
	return f;
}

static enum fail follow_order(struct client *c, const struct reply *order, EVP_PKEY *key, struct buf *out,
			      struct failure *why)
{
	struct reply r = { 0 };
	enum fail f = order->location
			      ? prove_all(c, order->json, why)
			      : fail_with(why, FAIL_REFUSED, "%s does not say where the order is", c->order->server);

	if (f == FAIL_NONE) /* the order may take a moment longer than its proofs */
		f = wait_for(c, order->location, &r, why);
	if (f == FAIL_NONE && strcmp(text_in(r.json, "status"), "ready") == 0) {
		f = ask_for_certificate(c, text_in(r.json, "finalize"), key, why);
		reply_finish(&r);
		if (f == FAIL_NONE)
			f = wait_for(c, order->location, &r, why);
	}
	if (f == FAIL_NONE)
		f = download(c, r.json, key, out, why);
	reply_finish(&r);
	return f;
}

static json_t *make_order(const struct acme_order *o)
{
	json_t *names = json_array();

	for (unsigned i = 0; i < o->n_names; i++)
		(void)json_array_append_new(names, json_pack("{s:s, s:s}", "type", "dns", "value", o->names[i]));
	return json_pack("{s:o}", "identifiers", names);
}

enum fail acme_get_certificate(const struct acme_order *o, struct buf *out, struct failure *why)
{
	struct client c;
	struct reply order = { 0 };
	EVP_PKEY *key = o->before.len > 0 ? key_read(o->before) : NULL;
	enum fail f = client_open(&c, o, why);

	if (!key)
		key = key_make();
	if (f == FAIL_NONE)
		f = open_account(&c, why);
	if (f == FAIL_NONE)
		f = client_post_to(&c, "newOrder", make_order(o), &order, why);
	if (f == FAIL_NONE)
		f = follow_order(&c, &order, key, out, why);
	reply_finish(&order);
	client_close(&c);
	EVP_PKEY_free(key);
	return f;
}
