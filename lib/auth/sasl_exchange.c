#include "lib/auth/sasl_exchange.h"

#include <assert.h>

#include "lib/auth/password.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

struct sasl_exchange {
	struct sasl_server server;
	struct sasl sasl;
	enum sasl_result result; /* of the mechanism's last step */
	struct buf challenge, success_data;
	bool refusal_sent;
};

/* Mechanisms. ------------------------------------------------------------------------------------------------------ */

static bool is_plus(struct view mechanism)
{
	return view_equal_nocase(mechanism, VIEW("SCRAM-SHA-256-PLUS"));
}

static bool can_bind(struct sasl_server server)
{
	return server.secure && server.backend->channel;
}

/* Without TLS, SCRAM is the only mechanism, and stays advertised. */
static bool is_hidden(struct sasl_server server, struct view mechanism)
{
	return (server.profile->hides_plus && is_plus(mechanism)) ||
	       (server.backend->hides_scram && (server.secure || server.loopback) &&
		view_starts_nocase(mechanism, VIEW("SCRAM-")));
}

static bool is_in_profile(const struct sasl_profile *profile, struct view mechanism)
{
	for (size_t i = 0; i < SASL_MECHANISMS_MAX && profile->mechanisms[i]; i++)
		if (view_equal_nocase(mechanism, view_str(profile->mechanisms[i])))
			return true;
	return false;
}

static enum sasl_offer offer_of(struct sasl_server server, struct view mechanism)
{
	const bool is_plaintext = !view_starts_nocase(mechanism, VIEW("SCRAM-"));

	if (!is_in_profile(server.profile, mechanism))
		return SASL_OFFER_UNKNOWN;
	if (is_plaintext && !server.secure && !server.loopback)
		return SASL_OFFER_NEEDS_TLS;
	if (is_plus(mechanism) && !can_bind(server))
		return SASL_OFFER_UNAVAILABLE;
	if (sasl_takes_token(mechanism) && !server.backend->check_token)
		return SASL_OFFER_UNAVAILABLE;
	return SASL_OFFER_OK;
}

void sasl_put_mechanisms(struct sasl_server server, const char *before, const char *after, struct buf *out)
{
	const struct sasl_profile *profile = server.profile;

	for (size_t i = 0; i < SASL_MECHANISMS_MAX && profile->mechanisms[i]; i++) {
		const struct view name = view_str(profile->mechanisms[i]);

		if (offer_of(server, name) == SASL_OFFER_OK && !is_hidden(server, name))
			buf_printf(out, "%s%s%s", before, profile->mechanisms[i], after);
	}
}

/* The exchange. ---------------------------------------------------------------------------------------------------- */

/* Where -PLUS is advertised, SCRAM without it also gets the channel, to detect a downgrade (RFC 5802 6). */
static void begin_mechanism(struct sasl_exchange *x, struct view mechanism, struct rng *rng)
{
	const bool binds =
		can_bind(x->server) && (is_plus(mechanism) || !is_hidden(x->server, VIEW("SCRAM-SHA-256-PLUS")));
	struct sasl_channel channel = { 0 };
	bool known;

	if (view_equal_nocase(mechanism, VIEW("LOGIN"))) {
		sasl_begin_login(&x->sasl);
		buf_puts(&x->challenge, SASL_LOGIN_USER);
		return;
	}
	if (binds)
		x->server.backend->channel(x->server.backend->ctx, &channel);
	known = sasl_begin(&x->sasl, mechanism, binds ? &channel : NULL, rng);
	assert(known); /* a profile lists only implemented mechanisms */
}

enum sasl_offer sasl_exchange_create(struct sasl_server server, struct view mechanism, struct rng *rng,
				     struct sasl_exchange **out)
{
	const enum sasl_offer offer = offer_of(server, mechanism);
	struct sasl_exchange *x;

	if (offer != SASL_OFFER_OK)
		return offer;
	x = mem_zalloc(sizeof(*x));
	x->server = server;
	buf_init(&x->challenge, server.profile->challenge_max);
	buf_init(&x->success_data, SASL_MESSAGE_MAX);
	begin_mechanism(x, mechanism, rng);
	*out = x;
	return SASL_OFFER_OK;
}

void sasl_exchange_destroy(struct sasl_exchange **x)
{
	if (!*x)
		return;
	sasl_finish(&(*x)->sasl);
	buf_finish(&(*x)->challenge);
	buf_finish(&(*x)->success_data);
	mem_free(*x);
	*x = NULL;
}

static enum sasl_result run_mechanism(struct sasl_exchange *x, struct view response)
{
	const struct sasl_backend *backend = x->server.backend;
	const enum sasl_result result = sasl_step(&x->sasl, response, &x->challenge);
	struct scram_keys keys;

	if (result == SASL_KEYS) {
		backend->scram_keys(backend->ctx, sasl_user(&x->sasl), &keys);
		return sasl_keys(&x->sasl, &keys, &x->challenge);
	}
	if (result == SASL_CHALLENGE && x->sasl.state == SASL_EXPECT_EMPTY && x->server.profile->has_success_data) {
		buf_put(&x->success_data, buf_view(&x->challenge));
		return sasl_step(&x->sasl, VIEW(""), &x->challenge);
	}
	return result;
}

enum sasl_step sasl_exchange_step(struct sasl_exchange *x, struct view response)
{
	buf_clear(&x->challenge);
	x->result = run_mechanism(x, response);
	switch (x->result) {
	case SASL_CHALLENGE:
		return SASL_STEP_CHALLENGE;
	case SASL_PASSWORD:
	case SASL_TOKEN:
	case SASL_PROVEN:
	case SASL_WRONG:
		return SASL_STEP_VERIFY;
	case SASL_FORBIDDEN:
		return SASL_STEP_FORBIDDEN;
	case SASL_KEYS:
	case SASL_MALFORMED:
		break;
	}
	return SASL_STEP_MALFORMED;
}

enum sasl_step sasl_exchange_step_base64(struct sasl_exchange *x, struct view text)
{
	enum sasl_step step = SASL_STEP_BAD_BASE64;
	struct buf response;

	buf_init(&response, SASL_MESSAGE_MAX);
	if (buf_unbase64(&response, text))
		step = sasl_exchange_step(x, buf_view(&response));
	password_wipe(&response);
	buf_finish(&response);
	return step;
}

enum sasl_step sasl_exchange_respond(struct sasl_exchange *x, struct view line)
{
	if (x->refusal_sent)
		return SASL_STEP_REFUSED;
	return view_equal(line, VIEW("*")) ? SASL_STEP_CANCELLED : sasl_exchange_step_base64(x, line);
}

void sasl_exchange_verify(struct sasl_exchange *x)
{
	const struct sasl_backend *backend = x->server.backend;
	const struct view user = sasl_user(&x->sasl);

	assert(x->sasl.state == SASL_DONE);
	if (x->result == SASL_PASSWORD)
		backend->check_password(backend->ctx, user, sasl_password(&x->sasl));
	else if (x->result == SASL_TOKEN)
		backend->check_token(backend->ctx, user, sasl_password(&x->sasl));
	else
		backend->scram_done(backend->ctx, user, x->result == SASL_PROVEN ? x->sasl.client_key : NULL);
}

bool sasl_exchange_explains_refusal(struct sasl_exchange *x, enum fail answer)
{
	if (answer != FAIL_REFUSED || x->refusal_sent || !sasl_refusal(&x->sasl))
		return false;
	x->refusal_sent = true;
	buf_clear(&x->challenge);
	buf_puts(&x->challenge, sasl_refusal(&x->sasl));
	return true;
}

const struct buf *sasl_exchange_challenge(const struct sasl_exchange *x)
{
	return &x->challenge;
}

struct view sasl_exchange_success_data(const struct sasl_exchange *x)
{
	return buf_view(&x->success_data);
}

struct view sasl_exchange_user(const struct sasl_exchange *x)
{
	return sasl_user(&x->sasl);
}

const char *sasl_exchange_error(const struct sasl_exchange *x)
{
	return sasl_complaint(&x->sasl);
}
