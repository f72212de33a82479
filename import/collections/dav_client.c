#include "import/collections/dav_client.h"

#include "ical/lines.h"
#include "lib/base/units.h"
#include "lib/net/curl_handle.h"

#include "lib/base/banned.h"

/* These limits are ours. */
#define LISTING_MAX   (256u << 20) /* bytes: about a million resources */
#define REDIRECTS_MAX 5u
#define CONNECT_S     30L
#define SILENCE_S     120L

struct origin {
	const char *scheme, *host, *port;
};

struct dav_client {
	const struct dav_login *login;
	struct arena *arena;
	struct origin origin;
	CURL *curl;
	unsigned long method; /* of authentication */
	struct buf body;
};

struct dav_client_request {
	const char *url;
	const char *body; /* NULL: a GET */
	bool with_members;
};

/* URLs. ------------------------------------------------------------------------------------------------------------ */

/* Returns a part of `href`, which is relative to `base` unless that is NULL; "" if either is malformed. */
static const char *url_part(const char *base, const char *href, CURLUPart part, struct arena *arena)
{
	const char *copy = "";
	CURLU *url = curl_url();
	char *text = NULL;

	if (url && (!base || curl_url_set(url, CURLUPART_URL, base, 0) == CURLUE_OK) &&
	    curl_url_set(url, CURLUPART_URL, href, CURLU_DEFAULT_SCHEME | CURLU_ALLOW_SPACE | CURLU_URLENCODE) ==
		    CURLUE_OK &&
	    curl_url_get(url, part, &text, part == CURLUPART_PORT ? CURLU_DEFAULT_PORT : 0) == CURLUE_OK)
		copy = arena_str(arena, view_str(text));
	curl_free(text);
	curl_url_cleanup(url);
	return copy;
}

/* Returns the absolute URL for a link; the link itself if it is malformed. */
static const char *resolve(const char *base, const char *href, struct arena *arena)
{
	const char *url = url_part(base, href, CURLUPART_URL, arena);

	return url[0] ? url : href;
}

static struct origin origin_of(const char *url, struct arena *arena)
{
	return (struct origin){ url_part(NULL, url, CURLUPART_SCHEME, arena),
				url_part(NULL, url, CURLUPART_HOST, arena),
				url_part(NULL, url, CURLUPART_PORT, arena) };
}

static bool may_get_password(const struct dav_client *c, const char *url)
{
	struct arena arena;
	struct origin o;
	bool may;

	arena_init(&arena);
	o = origin_of(url, &arena);
	may = strstr(url, "://") && ical_is(view_str(o.host), c->origin.host) &&
	      (strcmp(o.scheme, "https") == 0 ||
	       (strcmp(o.scheme, c->origin.scheme) == 0 && strcmp(o.port, c->origin.port) == 0));
	arena_finish(&arena);
	return may;
}

enum fail dav_client_open(const struct dav_login *login, struct arena *arena, struct dav_client **out, const char **url,
			  struct failure *why)
{
	const struct origin origin = origin_of(login->url, arena);

	if (!ical_is_any(view_str(origin.scheme), "http https") || url_part(NULL, login->url, CURLUPART_USER, arena)[0])
		return fail_with(why, FAIL_REFUSED, "give a URL such as https://dav.example.org/, without a user name");
	*out = mem_alloc(sizeof(**out));
	**out = (struct dav_client){ login, arena, origin, .method = CURLAUTH_BASIC };
	buf_init(&(*out)->body, 0);
	*url = url_part(NULL, login->url, CURLUPART_URL, arena);
	return FAIL_NONE;
}

void dav_client_close(struct dav_client **c)
{
	if (!*c)
		return;
	curl_easy_cleanup((*c)->curl);
	buf_finish(&(*c)->body);
	mem_free(*c);
	*c = NULL;
}

/* Requests. -------------------------------------------------------------------------------------------------------- */

static void prepare(struct dav_client *c, const struct dav_client_request *r, struct curl_slist *fields)
{
	c->curl = curl_handle(c->curl, NULL);
	curl_handle_set(c->curl, CURLOPT_URL, r->url);
	curl_handle_set(c->curl, CURLOPT_USERAGENT, "Posthorn");
	curl_handle_set(c->curl, CURLOPT_USERNAME, c->login->name);
	curl_handle_set(c->curl, CURLOPT_PASSWORD, c->login->password);
	curl_handle_set(c->curl, CURLOPT_HTTPAUTH, c->method);
	curl_handle_set(c->curl, CURLOPT_SSL_VERIFYPEER, c->login->takes_any_certificate ? 0L : 1L);
	curl_handle_set(c->curl, CURLOPT_SSL_VERIFYHOST, c->login->takes_any_certificate ? 0L : 2L);
	curl_handle_set(c->curl, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
	curl_handle_set(c->curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_handle_set(c->curl, CURLOPT_LOW_SPEED_TIME, SILENCE_S);
	buf_finish(&c->body);
	buf_init(&c->body, r->body ? LISTING_MAX : ICAL_LEN_MAX);
	curl_handle_collect_body(c->curl, &c->body);
	if (!r->body)
		return;
	curl_handle_set(c->curl, CURLOPT_CUSTOMREQUEST, "PROPFIND");
	curl_handle_set(c->curl, CURLOPT_POSTFIELDS, r->body);
	curl_handle_set(c->curl, CURLOPT_HTTPHEADER, fields);
}

static enum fail send_once(struct dav_client *c, const struct dav_client_request *r, long *status, struct failure *why)
{
	struct curl_slist type = { (char *)"Content-Type: application/xml; charset=utf-8" };
	struct curl_slist fields = { (char *)(r->with_members ? "Depth: 1" : "Depth: 0"), &type };
	char error[CURL_ERROR_SIZE];
	CURLcode code;

	if (!may_get_password(c, r->url))
		return fail_with(why, FAIL_CONFLICT,
				 "the password is not sent to another server; if you trust this one, import from %s",
				 r->url);
	prepare(c, r, &fields);
	code = curl_handle_perform(c->curl, error);
	if (!buf_fits(&c->body))
		return fail_with(why, FAIL_REFUSED, "%s: it is larger than %s", r->url, units_size(c->body.max).s);
	if (code != CURLE_OK)
		return fail_with(why, FAIL_LATER, "%s: %s%s", r->url, error,
				 code == CURLE_PEER_FAILED_VERIFICATION ? "; see --any-certificate" : "");
	(void)curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, status);
	return FAIL_NONE;
}

/* True if the answer calls for another request, which is then in `r`. */
static bool follow(struct dav_client *c, struct dav_client_request *r, long status)
{
	struct curl_header *location;
	long offered = 0;

	(void)curl_easy_getinfo(c->curl, CURLINFO_HTTPAUTH_AVAIL, &offered);
	if (status == 401 && c->method == CURLAUTH_BASIC && (unsigned long)offered == CURLAUTH_DIGEST) {
		c->method = CURLAUTH_DIGEST;
		return true;
	}
	/* CURLINFO_REDIRECT_URL would have the password in it. */
	if (status / 100 != 3 || curl_easy_header(c->curl, "Location", 0, CURLH_HEADER, -1, &location) != CURLHE_OK)
		return false;
	r->url = resolve(r->url, arena_str(c->arena, view_str(location->value)), c->arena);
	return true;
}

static enum fail send_request(struct dav_client *c, struct dav_client_request *r, struct failure *why)
{
	unsigned n = 0;
	long status = 0;
	enum fail f;

	do
		f = send_once(c, r, &status, why);
	while (f == FAIL_NONE && n++ < REDIRECTS_MAX && follow(c, r, status));
	if (f != FAIL_NONE || status == (r->body ? 207 : 200))
		return f;
	if (status == 401)
		return fail_with(why, FAIL_LOCKED, "%s: the server has refused the password for %s", r->url,
				 c->login->name);
	return fail_with(why, FAIL_REFUSED, "%s: the server has answered with status %ld", r->url, status);
}

static void resolve_all(struct dav_href *href, const char *base, struct arena *arena)
{
	for (; href; href = href->next)
		href->text = resolve(base, href->text, arena);
}

enum fail dav_client_propfind(struct dav_client *c, const char *url, bool with_members, const char *request,
			      struct dav_entry **first, struct failure *why)
{
	struct dav_client_request r = { url, request, with_members };
	const enum fail f = send_request(c, &r, why);

	if (f != FAIL_NONE)
		return f;
	if (multistatus_parse(buf_view(&c->body), c->arena, first, why) != FAIL_NONE) {
		fail_prefix(why, "%s", r.url);
		return FAIL_REFUSED;
	}
	for (struct dav_entry *e = *first; e; e = e->next) {
		e->href = resolve(r.url, e->href, c->arena);
		resolve_all(e->principals, r.url, c->arena);
		resolve_all(e->homes, r.url, c->arena);
	}
	return FAIL_NONE;
}

enum fail dav_client_get(struct dav_client *c, const char *url, struct view *out, struct failure *why)
{
	const enum fail f = send_request(c, &(struct dav_client_request){ url }, why);

	if (f == FAIL_NONE)
		*out = buf_view(&c->body);
	return f;
}
