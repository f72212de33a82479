#include "lib/oidc/jwt.h"

#include "lib/base/base64url.h"

#include "lib/base/banned.h"

/* RFC 7518 3.1.  Anyone could make a token with "none", or with an HMAC whose key is a public key (RFC 8725 2.1). */
static const struct jwt_algorithm algorithms[] = {
	{ "RS256", "RSA", NULL },   { "RS384", "RSA", NULL },   { "RS512", "RSA", NULL },
	{ "PS256", "RSA", NULL },   { "PS384", "RSA", NULL },   { "PS512", "RSA", NULL },
	{ "ES256", "EC", "P-256" }, { "ES384", "EC", "P-384" }, { "ES512", "EC", "P-521" },
};

static const struct jwt_algorithm *find_algorithm(const char *name)
{
	for (size_t i = 0; i < sizeof(algorithms) / sizeof(algorithms[0]); i++)
		if (strcmp(algorithms[i].name, name) == 0)
			return &algorithms[i];
	return NULL;
}

bool jwt_has_form(struct view text)
{
	size_t dots = 0;

	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = ascii_lower(text.at[i]);

		if (c == '.')
			dots++;
		else if (!ascii_is_digit(c) && (c < 'a' || c > 'z') && c != '-' && c != '_')
			return false;
	}
	return dots == 2;
}

static json_t *parse_part(struct view part)
{
	struct buf text;
	json_t *json;

	buf_init(&text, SIZE_MAX);
	json = base64url_read(part, &text) ? claims_parse(buf_view(&text)) : NULL;
	buf_finish(&text);
	return json;
}

enum fail jwt_parse(struct view text, struct jwt *out, struct failure *why)
{
	*out = (struct jwt){ .text = text };
	if (jwt_has_form(text)) {
		out->header = parse_part(view_cut(&text, '.'));
		out->claims = parse_part(view_cut(&text, '.'));
	}
	if (!out->header || !out->claims)
		return fail_with(why, FAIL_REFUSED, "the token is not a signed JWT");
	out->algorithm = find_algorithm(claim_text(out->header, "alg"));
	if (!out->algorithm)
		return fail_with(why, FAIL_REFUSED,
				 "the token's algorithm '%s' is not accepted; give the provider an RSA or ECDSA key",
				 claim_text(out->header, "alg"));
	if (json_object_get(out->header, "crit")) /* RFC 7515 4.1.11 */
		return fail_with(why, FAIL_REFUSED, "the token has a critical extension");
	return FAIL_NONE;
}

void jwt_finish(struct jwt *t)
{
	json_decref(t->header);
	json_decref(t->claims);
}
