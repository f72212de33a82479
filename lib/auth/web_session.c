/* lib/auth/web_session.c - signed session cookies (web_session.h).
 *
 * The payload is lines of text: 1, the user, the ID, the expiry time, and "link", "sso", "guarded" or "password", and
 * for a sealed account the session's secret.  Later versions may begin with another number.  A token begins with "token
 * 1", so that no version accepts it as a cookie. */
#include "lib/auth/web_session.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>

#include "lib/base/banned.h"

#define VERSION       VIEW("1")
#define TOKEN_VERSION VIEW("token 1")

void web_session_make_id(struct rng *rng, struct buf *out)
{
	uint8_t octets[WEB_SESSION_ID_LEN / 2];

	rng->fill(rng, octets, sizeof(octets));
	buf_hex(out, view_of(octets, sizeof(octets)));
}

/* Appends the signature of `said` in hexadecimal. */
static void put_signature(struct view said, struct view credentials, struct view secret, struct buf *out)
{
	uint8_t mac[EVP_MAX_MD_SIZE];
	unsigned len = 0;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, "web session\n");
	buf_put(&text, said);
	buf_putc(&text, '\n'); /* base64 contains no newline, so the boundary is unambiguous */
	buf_put(&text, credentials);
	if (!HMAC(EVP_sha256(), secret.at, (int)secret.len, text.at, text.len, mac, &len))
		abort();
	buf_hex(out, view_of(mac, len));
	buf_finish(&text);
}

static void put_line(struct buf *out, struct view line)
{
	buf_put(out, line);
	buf_putc(out, '\n');
}

static struct view kind_of(const struct web_session *s)
{
	if (s->by_link)
		return VIEW("link");
	if (s->by_sso)
		return VIEW("sso");
	return s->is_guarded ? VIEW("guarded") : VIEW("password");
}

void web_session_put(const struct web_session *s, struct view credentials, struct view secret, struct buf *out)
{
	struct buf said, text;

	buf_init(&said, WEB_SESSION_MAX);
	buf_init(&text, 2 * WEB_SESSION_MAX);
	put_line(&said, s->is_token ? TOKEN_VERSION : VERSION);
	put_line(&said, s->user);
	put_line(&said, s->id);
	buf_decimal(&said, (uint64_t)s->until_s);
	buf_putc(&said, '\n');
	put_line(&said, kind_of(s));
	if (s->secret.len > 0)
		put_line(&said, s->secret);
	buf_base64(&text, buf_view(&said));
	buf_put(out, buf_view(&text));
	buf_putc(out, '.');
	put_signature(buf_view(&text), credentials, secret, out);
	buf_finish(&said);
	buf_finish(&text);
}

bool web_session_read(struct view value, struct arena *arena, struct web_session *out)
{
	struct view rest = value, text = view_cut(&rest, '.'), version, how;
	struct buf said;
	uint64_t until;

	if (value.len > WEB_SESSION_MAX)
		return false;
	buf_init(&said, WEB_SESSION_MAX);
	if (buf_unbase64(&said, text))
		rest = arena_copy(arena, buf_view(&said));
	else
		rest = VIEW_NONE;
	buf_finish(&said);
	version = view_cut(&rest, '\n');
	out->is_token = view_equal(version, TOKEN_VERSION);
	if (!out->is_token && !view_equal(version, VERSION))
		return false;
	out->user = view_cut(&rest, '\n');
	out->id = view_cut(&rest, '\n');
	if (!view_decimal(view_cut(&rest, '\n'), INT64_MAX, &until))
		return false;
	out->until_s = (int64_t)until;
	how = view_cut(&rest, '\n');
	out->by_link = view_equal(how, VIEW("link"));
	out->by_sso = view_equal(how, VIEW("sso"));
	out->is_guarded = !view_equal(how, VIEW("password"));
	out->secret = view_cut(&rest, '\n');
	return out->user.len > 0 && out->id.len == WEB_SESSION_ID_LEN && how.len > 0 && rest.len == 0;
}

bool web_session_is_signed(struct view value, struct view credentials, struct view secret)
{
	struct view rest = value, text = view_cut(&rest, '.');
	struct buf right;
	bool same;

	buf_init(&right, 2 * EVP_MAX_MD_SIZE);
	put_signature(text, credentials, secret, &right);
	same = rest.len == right.len && CRYPTO_memcmp(rest.at, right.at, right.len) == 0;
	buf_finish(&right);
	return same;
}
