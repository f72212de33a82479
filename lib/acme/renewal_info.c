/* lib/acme/renewal_info.c - fetches the CA's suggested renewal window (ARI, RFC 9773), which is earlier than usual
 * before a mass revocation. */
#include "lib/acme/client.h"

#include <time.h>

#include "lib/base/banned.h"

#define AGAIN_MAX_S 86400 /* cap on the server's polling interval; RFC 9773 4.3.2 */

/* Parses "2027-02-20T10:00:00Z", also with a fraction or an offset (RFC 3339). 0: invalid. */
static int64_t read_time(const char *text)
{
	struct tm tm = { 0 };
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
	uint64_t hours = 0, minutes = 0;
	struct view offset;
	bool is_west;

	if (!end)
		return 0;
	end += *end == '.' ? 1 + strspn(end + 1, "0123456789") : 0;
	offset = view_str(end);
	is_west = view_starts(offset, VIEW("-"));
	(void)view_decimal(view_sub(offset, 1, 2), 23, &hours);
	(void)view_decimal(view_sub(offset, 4, 2), 59, &minutes);
	return (int64_t)timegm(&tm) + (is_west ? 60 : -60) * (int64_t)(hours * 60 + minutes);
}

static enum fail read_window(const struct client *c, const struct reply *r, struct acme_window *out,
			     struct failure *why)
{
	const json_t *window = json_object_get(r->json, "suggestedWindow");
	const int64_t from_s = read_time(acme_json_text(window, "start")),
		      to_s = read_time(acme_json_text(window, "end"));

	if (from_s <= 0 || to_s < from_s)
		return fail_with(why, FAIL_REFUSED, "%s provides no renewal information", c->order->server);
	*out = (struct acme_window){ from_s, to_s, r->retry_after_s < AGAIN_MAX_S ? r->retry_after_s : AGAIN_MAX_S };
	return FAIL_NONE;
}

enum fail acme_get_window(const struct acme_order *o, struct view pem, struct acme_window *out, struct failure *why)
{
	struct reply r = { 0 };
	struct client c;
	struct buf url;
	enum fail f = acme_client_open(&c, o, why);

	buf_init(&url, SIZE_MAX);
	if (f == FAIL_NONE) {
		buf_printf(&url, "%s/", acme_json_text(c.directory, "renewalInfo"));
		if (url.len == 1 || !key_put_certificate_id(&url, pem))
			f = fail_with(why, FAIL_NOTFOUND, "%s provides no renewal information", o->server);
		buf_putc(&url, '\0');
	}
	if (f == FAIL_NONE)
		f = acme_client_get(&c, (const char *)url.at, &r, why);
	if (f == FAIL_NONE)
		f = read_window(&c, &r, out, why);
	acme_reply_finish(&r);
	buf_finish(&url);
	acme_client_close(&c);
	return f;
}
