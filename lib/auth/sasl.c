#include "lib/auth/sasl.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <assert.h>

#include "lib/base/banned.h"

/* RFC 5802 3 by its own names. --------------------------------------------------------------------------------------
 */

static void hmac(const uint8_t key[32], struct view text, uint8_t out[32])
{
	unsigned len = 32;
	const uint8_t *done = HMAC(EVP_sha256(), key, 32, text.at, text.len, out, &len);

	assert(done && len == 32);
}

static void sha256(const uint8_t in[32], uint8_t out[32])
{
	SHA256(in, 32, out);
}

void scram_derive(struct view password, const uint8_t salt[16], uint32_t iterations, struct scram_keys *out,
		  uint8_t client_key_out[32])
{
	uint8_t salted[32], client_key[32];
	int done = PKCS5_PBKDF2_HMAC(password.len ? (const char *)password.at : "", (int)password.len, salt, 16,
				     (int)iterations, EVP_sha256(), 32, salted);

	assert(done == 1 && password.len <= INT32_MAX && iterations <= INT32_MAX);
	memcpy(out->salt, salt, 16);
	out->iterations = iterations;
	hmac(salted, VIEW("Client Key"), client_key);
	sha256(client_key, out->stored_key);
	hmac(salted, VIEW("Server Key"), out->server_key);
	if (client_key_out)
		memcpy(client_key_out, client_key, sizeof(client_key));
	OPENSSL_cleanse(salted, sizeof(salted));
	OPENSSL_cleanse(client_key, sizeof(client_key));
}

/* The machine. ------------------------------------------------------------------------------------------------------
 */

static enum sasl_result malformed(struct sasl *s, const char *complaint)
{
	s->complaint = complaint;
	s->state = SASL_DONE;
	return SASL_MALFORMED;
}

static enum sasl_result wrong(struct sasl *s)
{
	s->state = SASL_DONE;
	return SASL_WRONG;
}

static enum sasl_result forbidden(struct sasl *s)
{
	s->state = SASL_DONE;
	return SASL_FORBIDDEN;
}

static void init(struct sasl *s, enum sasl_state state)
{
	*s = (struct sasl){ .state = state };
	buf_init(&s->user, USER_LOGIN_MAX);
	buf_init(&s->password, PASSWORD_MAX);
	buf_init(&s->gs2, SASL_MESSAGE_MAX);
	buf_init(&s->transcript, 4 * SASL_MESSAGE_MAX);
	buf_init(&s->nonce, SASL_MESSAGE_MAX + SASL_NONCE_LEN);
}

void sasl_begin_login(struct sasl *s)
{
	init(s, SASL_EXPECT_USER);
}

bool sasl_takes_token(struct view mechanism)
{
	return view_equal_nocase(mechanism, VIEW("OAUTHBEARER")) || view_equal_nocase(mechanism, VIEW("XOAUTH2"));
}

/* RFC 7628 3.2.2; XOAUTH2 is older than that, and Google's. */
static void begin_token(struct sasl *s, struct view mechanism)
{
	init(s, SASL_EXPECT_TOKEN);
	s->password.max = SASL_MESSAGE_MAX;
	s->refusal = view_equal_nocase(mechanism, VIEW("XOAUTH2")) ? "{\"status\":\"401\",\"schemes\":\"bearer\"}" :
								     "{\"status\":\"invalid_token\"}";
}

bool sasl_begin(struct sasl *s, struct view mechanism, const struct sasl_channel *channel, struct rng *rng)
{
	bool plain = view_equal_nocase(mechanism, VIEW("PLAIN"));
	bool bound = channel && view_equal_nocase(mechanism, VIEW("SCRAM-SHA-256-PLUS"));
	uint8_t random[SASL_NONCE_LEN / 4 * 3];
	struct buf nonce;

	if (sasl_takes_token(mechanism)) {
		begin_token(s, mechanism);
		return true;
	}
	if (!plain && !bound && !view_equal_nocase(mechanism, VIEW("SCRAM-SHA-256")))
		return false;
	init(s, plain ? SASL_EXPECT_PLAIN : SASL_EXPECT_FIRST);
	s->bound = bound;
	if (channel)
		s->channel = *channel;
	buf_init(&nonce, SASL_NONCE_LEN);
	rng->fill(rng, random, sizeof(random));
	buf_base64(&nonce, view_of(random, sizeof(random)));
	memcpy(s->ours, nonce.at, SASL_NONCE_LEN);
	buf_finish(&nonce);
	return true;
}

static void wipe(struct buf *b)
{
	if (b->at)
		OPENSSL_cleanse(b->at, b->room);
	buf_finish(b);
}

void sasl_finish(struct sasl *s)
{
	wipe(&s->user);
	wipe(&s->password);
	wipe(&s->gs2);
	wipe(&s->transcript);
	wipe(&s->nonce);
	OPENSSL_cleanse(&s->keys, sizeof(s->keys));
	OPENSSL_cleanse(s->client_key, sizeof(s->client_key));
	s->state = SASL_DONE;
}

struct view sasl_user(const struct sasl *s)
{
	return buf_view(&s->user);
}

struct view sasl_password(const struct sasl *s)
{
	return buf_view(&s->password);
}

const char *sasl_complaint(const struct sasl *s)
{
	return s->complaint;
}

const char *sasl_refusal(const struct sasl *s)
{
	return s->refusal;
}

/* RFC 4616 2: authzid NUL authcid NUL passwd. */
static enum sasl_result step_plain(struct sasl *s, struct view response)
{
	struct view rest = response, authzid = view_cut(&rest, '\0'), user, password;

	if (!rest.at)
		return malformed(s, "PLAIN requires exactly two NUL separators");
	user = view_cut(&rest, '\0');
	password = rest;
	if (!password.at || view_find(password, 0, '\0') < password.len)
		return malformed(s, "PLAIN requires exactly two NUL separators");
	if (user.len == 0 || password.len == 0 || !view_is_utf8(user) || !view_is_utf8(password))
		return malformed(s, "PLAIN requires a user name and a password in UTF-8");
	if (authzid.len && !view_equal(authzid, user))
		return forbidden(s);
	buf_put(&s->user, user);
	buf_put(&s->password, password);
	if (!buf_fits(&s->user) || !buf_fits(&s->password))
		return malformed(s, "the user name or password is too long");
	s->state = SASL_DONE;
	return SASL_PASSWORD;
}

/* LOGIN: a name, then a password, each as it is. */
static enum sasl_result step_login(struct sasl *s, struct view response, struct buf *challenge)
{
	bool is_user = s->state == SASL_EXPECT_USER;
	struct buf *to = is_user ? &s->user : &s->password;

	if (response.len == 0 || !view_is_utf8(response) || view_find(response, 0, '\0') < response.len)
		return malformed(s, "LOGIN requires a user name, then a password, in UTF-8");
	buf_put(to, response);
	if (!buf_fits(to))
		return malformed(s, "the user name or password is too long");
	s->state = is_user ? SASL_EXPECT_PASSWORD : SASL_DONE;
	if (is_user)
		buf_puts(challenge, "Password:");
	return is_user ? SASL_CHALLENGE : SASL_PASSWORD;
}

/* Takes "x=VALUE" off the front, up to a comma or the end. */
static bool take_attribute(struct view *rest, uint8_t name, struct view *value)
{
	struct view a = view_cut(rest, ',');

	if (a.len < 2 || a.at[0] != name || a.at[1] != '=')
		return false;
	*value = view_from(a, 2);
	return true;
}

/* [saslname]: "=2C" is a comma, "=3D" an equals sign, no other "=" may be there. */
static bool decode_name(struct view name, struct buf *out)
{
	for (size_t i = 0; i < name.len; i++) {
		struct view escape = view_sub(name, i, 3);

		if (name.at[i] != '=') {
			buf_putc(out, name.at[i]);
			continue;
		}
		if (view_equal(escape, VIEW("=2C")))
			buf_putc(out, ',');
		else if (view_equal(escape, VIEW("=3D")))
			buf_putc(out, '=');
		else
			return false;
		i += 2;
	}
	return name.len > 0 && view_is_utf8(name) && view_find(name, 0, '\0') == name.len && buf_fits(out);
}

/* [gs2-cbind-flag]: "p=TYPE" with -PLUS, and only then; "y" says that the client would have liked to, but was not offered
 * it: if it was, somebody has taken it out of the list (RFC 5802 6).  Returns what is wrong, or NULL. */
static const char *read_flag(struct sasl *s, struct view flag)
{
	struct sasl_channel *c = &s->channel;

	if (!s->bound) {
		if (view_starts(flag, VIEW("p=")))
			return "channel binding requires SCRAM-SHA-256-PLUS";
		if (view_equal(flag, VIEW("y")) && c->n > 0)
			return "SCRAM-SHA-256-PLUS was offered, but the client did not see it: possible downgrade";
		return view_equal(flag, VIEW("n")) || view_equal(flag, VIEW("y")) ? NULL : "SCRAM requires a gs2 header";
	}
	if (!view_starts(flag, VIEW("p=")))
		return "SCRAM-SHA-256-PLUS requires channel binding";
	for (unsigned i = 0; i < c->n; i++) {
		if (!view_equal(view_from(flag, 2), view_str(c->bindings[i].type)))
			continue;
		c->bindings[0] = c->bindings[i];
		return NULL;
	}
	return "this connection has no channel binding of that type";
}

/* [gs2-header]: whether the client would bind to a channel, and as whom it would act: `authzid`, still escaped.  Returns
 * what is wrong, or NULL. */
static const char *read_gs2(struct sasl *s, struct view message, struct view *authzid, struct view *bare)
{
	struct view rest = message, flag = view_cut(&rest, ','), as;
	const char *complaint = read_flag(s, flag);

	if (complaint)
		return complaint;
	if (!rest.at)
		return "SCRAM requires a gs2 header";
	as = view_cut(&rest, ',');
	if (!rest.at || (as.len && !view_starts(as, VIEW("a="))))
		return "SCRAM requires a gs2 header";
	buf_put(&s->gs2, view_sub(message, 0, (size_t)(rest.at - message.at)));
	if (s->bound) /* [cbind-input] is what the client repeats */
		buf_put(&s->gs2, view_of(s->channel.bindings[0].at, s->channel.bindings[0].len));
	*authzid = as.len ? view_from(as, 2) : VIEW_NONE;
	*bare = rest;
	return NULL;
}

/* No `authzid`, or the user's own name. */
static bool acts_as_itself(const struct sasl *s, struct view authzid)
{
	struct buf name;
	bool same;

	if (!authzid.at)
		return true;
	buf_init(&name, USER_LOGIN_MAX);
	same = decode_name(authzid, &name) && view_equal(buf_view(&name), buf_view(&s->user));
	buf_finish(&name);
	return same;
}

/* "n,a=USER," or, with XOAUTH2, "user=USER"; then fields that end in \x01, of which "auth=Bearer TOKEN" counts. */
static enum sasl_result step_token(struct sasl *s, struct view response)
{
	struct view rest = response, first = view_cut(&rest, 1), user = VIEW_NONE, bare;

	if (view_starts(first, VIEW("user=")))
		buf_put(&s->user, view_from(first, 5));
	else if (read_gs2(s, first, &user, &bare) || !user.at || !decode_name(user, &s->user))
		return malformed(s, "the mechanism requires a user name, as in n,a=ada@example.org,");
	while (rest.len > 0) {
		struct view field = view_cut(&rest, 1);

		if (view_starts_nocase(field, VIEW("auth=Bearer ")))
			buf_put(&s->password, view_trim(view_from(field, 12)));
	}
	if (s->user.len == 0 || !view_is_utf8(buf_view(&s->user)) || !buf_fits(&s->user))
		return malformed(s, "the mechanism requires a user name");
	if (s->password.len == 0)
		return malformed(s, "the mechanism requires a token, as in auth=Bearer TOKEN");
	s->state = SASL_DONE;
	return SASL_TOKEN;
}

static bool is_nonce(struct view v)
{
	for (size_t i = 0; i < v.len; i++)
		if (v.at[i] < 0x21 || v.at[i] > 0x7e || v.at[i] == ',')
			return false;
	return v.len > 0;
}

/* [client-first-message] */
static enum sasl_result step_first(struct sasl *s, struct view response)
{
	struct view authzid = VIEW_NONE, bare = VIEW_NONE, rest, name, nonce;
	const char *complaint = read_gs2(s, response, &authzid, &bare);

	if (complaint)
		return malformed(s, complaint);
	rest = bare;
	if (view_starts(rest, VIEW("m=")))
		return malformed(s, "unsupported mandatory SCRAM extension");
	if (!take_attribute(&rest, 'n', &name) || !decode_name(name, &s->user))
		return malformed(s, "SCRAM requires a user name");
	if (!take_attribute(&rest, 'r', &nonce) || !is_nonce(nonce))
		return malformed(s, "SCRAM requires a nonce");
	if (!acts_as_itself(s, authzid))
		return forbidden(s);
	buf_put(&s->nonce, nonce);
	buf_put(&s->nonce, view_of(s->ours, SASL_NONCE_LEN));
	buf_put(&s->transcript, bare);
	if (!buf_fits(&s->nonce) || !buf_fits(&s->transcript))
		return malformed(s, "the message is too long");
	s->state = SASL_EXPECT_KEYS;
	return SASL_KEYS;
}

/* [server-first-message] */
enum sasl_result sasl_keys(struct sasl *s, const struct scram_keys *keys, struct buf *challenge)
{
	size_t from;

	assert(s->state == SASL_EXPECT_KEYS);
	s->keys = *keys;
	buf_putc(&s->transcript, ',');
	from = s->transcript.len;
	buf_puts(&s->transcript, "r=");
	buf_put(&s->transcript, buf_view(&s->nonce));
	buf_puts(&s->transcript, ",s=");
	buf_base64(&s->transcript, view_of(keys->salt, sizeof(keys->salt)));
	buf_printf(&s->transcript, ",i=%u", keys->iterations);
	buf_put(challenge, view_from(buf_view(&s->transcript), from));
	s->state = SASL_EXPECT_FINAL;
	return SASL_CHALLENGE;
}

/* Is `base64` just these octets? */
static bool decodes_to(struct view base64, struct view octets)
{
	struct buf b;
	bool same;

	buf_init(&b, SASL_MESSAGE_MAX);
	same = buf_unbase64(&b, base64) && view_equal(buf_view(&b), octets);
	buf_finish(&b);
	return same;
}

static bool decode_proof(struct view base64, uint8_t proof[32])
{
	struct buf b;
	bool good;

	buf_init(&b, 64);
	good = buf_unbase64(&b, base64) && b.len == 32;
	if (good)
		memcpy(proof, b.at, 32);
	buf_finish(&b);
	return good;
}

/* Did who made the proof know the client's key?  The comparison takes the same time whatever the octets are. */
static bool proof_is_right(struct sasl *s, const uint8_t proof[32])
{
	uint8_t signature[32], stored_key[32];

	hmac(s->keys.stored_key, buf_view(&s->transcript), signature);
	for (unsigned i = 0; i < 32; i++)
		s->client_key[i] = proof[i] ^ signature[i];
	sha256(s->client_key, stored_key);
	return CRYPTO_memcmp(stored_key, s->keys.stored_key, 32) == 0;
}

/* [client-final-message], answered by [server-final-message].  The proof comes last; extensions may come before it. */
static enum sasl_result step_final(struct sasl *s, struct view response, struct buf *challenge)
{
	struct view rest = response, binding, nonce, extension, proof_text = VIEW_NONE;
	uint8_t proof[32], signature[32];

	if (!take_attribute(&rest, 'c', &binding) || !decodes_to(binding, buf_view(&s->gs2)))
		return malformed(s, s->bound ? "the channel binding does not match this connection" :
					       "the gs2 header does not match the first message");
	if (!take_attribute(&rest, 'r', &nonce) || !view_equal(nonce, buf_view(&s->nonce)))
		return malformed(s, "the SCRAM nonce does not match");
	while (rest.at && !view_starts(rest, VIEW("p="))) {
		extension = view_cut(&rest, ',');
		if (extension.len < 2 || extension.at[1] != '=')
			return malformed(s, "SCRAM requires a proof");
	}
	proof_text = rest.at ? view_from(rest, 2) : VIEW_NONE;
	if (!decode_proof(proof_text, proof))
		return malformed(s, "SCRAM requires a proof");
	buf_putc(&s->transcript, ',');
	buf_put(&s->transcript, view_sub(response, 0, (size_t)(rest.at - 1 - response.at)));
	if (!buf_fits(&s->transcript))
		return malformed(s, "the message is too long");
	if (!proof_is_right(s, proof))
		return wrong(s);
	hmac(s->keys.server_key, buf_view(&s->transcript), signature);
	buf_puts(challenge, "v=");
	buf_base64(challenge, view_of(signature, sizeof(signature)));
	s->state = SASL_EXPECT_EMPTY;
	return SASL_CHALLENGE;
}

/* PHP's Net_SMTP 1.12, and so Roundcube on Debian 13, sends the line "NOOP" instead. */
static enum sasl_result step_empty(struct sasl *s, struct view response)
{
	if (response.len && !decodes_to(VIEW("NOOP"), response))
		return malformed(s, "SCRAM ends with an empty response");
	s->state = SASL_DONE;
	return SASL_PROVEN;
}

enum sasl_result sasl_step(struct sasl *s, struct view response, struct buf *challenge)
{
	if (response.len > SASL_MESSAGE_MAX)
		return malformed(s, "the message is too long");
	switch (s->state) {
	case SASL_EXPECT_PLAIN:
		return step_plain(s, response);
	case SASL_EXPECT_USER:
	case SASL_EXPECT_PASSWORD:
		return step_login(s, response, challenge);
	case SASL_EXPECT_FIRST:
		return step_first(s, response);
	case SASL_EXPECT_FINAL:
		return step_final(s, response, challenge);
	case SASL_EXPECT_EMPTY:
		return step_empty(s, response);
	case SASL_EXPECT_TOKEN:
		return step_token(s, response);
	case SASL_EXPECT_KEYS:
	case SASL_DONE:
		break;
	}
	return malformed(s, "unexpected SASL response");
}
