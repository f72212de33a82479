/* lib/net/fetch.c - small HTTPS requests with libcurl (fetch.h). */
#include "lib/net/fetch.h"

#include "lib/base/units.h"
#include "lib/net/curl_handle.h"

#include "lib/base/banned.h"

static struct curl_slist *places_of(const struct fetch *f)
{
	struct buf entry;
	struct curl_slist *list;

	if (!f->addresses)
		return NULL;
	buf_init(&entry, SIZE_MAX);
	buf_printf(&entry, "*:443:%s", f->addresses);
	buf_putc(&entry, '\0');
	list = curl_slist_append(NULL, (const char *)entry.at);
	buf_finish(&entry);
	return list;
}

/* In "http://127.0.0.1:x@example.org/", the part before the '@' is a user and a password. */
static bool is_here(const char *url)
{
	struct view rest = view_str(url);
	bool begins = view_starts(rest, VIEW("http://127.0.0.1:")) || view_starts(rest, VIEW("http://127.0.0.1/")) ||
		      view_starts(rest, VIEW("http://[::1]:")) || view_starts(rest, VIEW("http://[::1]/"));

	rest = view_from(rest, strlen("http://"));
	rest = view_cut(&rest, '/');
	return begins && view_find(rest, 0, '@') == rest.len;
}

bool fetch_accepts_url(const char *url, bool here)
{
	return view_starts(view_str(url), VIEW("https://")) || (here && is_here(url));
}

static bool has_part(CURLU *url, CURLUPart part)
{
	char *text = NULL;
	const bool has = curl_url_get(url, part, &text, 0) == CURLUE_OK;

	curl_free(text);
	return has;
}

static bool is_printable(struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] <= ' ' || text.at[i] > '~')
			return false;
	return true;
}

/* libcurl has turned forms such as "0x7f.1" into "127.0.0.1". */
static bool is_refused_literal(const struct address_guard *guard, struct view host)
{
	struct network address;

	if (view_starts(host, VIEW("[")))
		host = view_sub(host, 1, host.len - 2);
	return network_read(host, &address) && !address_guard_admits_here(guard, &address);
}

enum fail fetch_check_url(const char *url, const struct address_guard *guard, struct buf *origin, struct failure *why)
{
	CURLU *parsed = curl_url();
	char *host = NULL, *port = NULL;
	enum fail f = FAIL_NONE;

	if (!parsed || !fetch_accepts_url(url, false) || !is_printable(view_str(url)) ||
	    curl_url_set(parsed, CURLUPART_URL, url, 0) != CURLUE_OK || has_part(parsed, CURLUPART_USER) ||
	    curl_url_get(parsed, CURLUPART_HOST, &host, 0) != CURLUE_OK || !is_printable(view_str(host))) {
		f = fail_with(why, FAIL_REFUSED, "the URL must be an https URL in ASCII, without a user name");
	} else if (guard && is_refused_literal(guard, view_str(host))) {
		f = fail_with(why, FAIL_REFUSED, "%s is not a public address", host);
	} else {
		buf_puts(origin, "https://");
		for (const char *c = host; *c; c++)
			buf_putc(origin, ascii_lower((uint8_t)*c));
		if (curl_url_get(parsed, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT) == CURLUE_OK)
			buf_printf(origin, ":%s", port);
	}
	curl_free(port);
	curl_free(host);
	curl_url_cleanup(parsed);
	return f;
}

struct fetch_transfer {
	const struct fetch *fetch;
	CURL *curl;
	struct curl_slist *places, *headers;
	struct cancel cancel;
	unsigned admitted, refused; /* addresses, by the guard */
	size_t sent;                /* bytes that read_body has given */
	char error[CURL_ERROR_SIZE];
};

/* CURLOPT_OPENSOCKETFUNCTION.  Checking here, after the lookup, leaves no gap for a name that changes its address. */
static curl_socket_t open_guarded_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *to)
{
	struct fetch_transfer *t = ctx;

	(void)purpose;
	if (!address_guard_admits_socket(t->fetch->guard, &to->addr)) {
		t->refused++;
		return CURL_SOCKET_BAD;
	}
	t->admitted++;
	return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

/* CURLOPT_READFUNCTION */
static size_t read_body(char *to, size_t size, size_t n, void *ctx)
{
	struct fetch_transfer *t = ctx;
	size_t len = CURL_READFUNC_ABORT;
	struct buf piece;

	if (t->sent == t->fetch->body_len)
		return 0;
	buf_init(&piece, size * n);
	if (t->fetch->read_body(t->fetch->ctx, t->sent, &piece) && piece.len > 0) {
		len = piece.len;
		memcpy(to, piece.at, len);
		t->sent += len;
	}
	buf_finish(&piece);
	return len;
}

static void set_request(struct fetch_transfer *t)
{
	const struct fetch *f = t->fetch;

	curl_handle_set(t->curl, CURLOPT_URL, f->url);
	for (const char *const *field = f->headers; field && *field; field++)
		t->headers = curl_slist_append(t->headers, *field);
	curl_handle_set(t->curl, CURLOPT_HTTPHEADER, t->headers);
	if (f->read_body) {
		curl_handle_set(t->curl, CURLOPT_POST, 1L);
		curl_handle_set(t->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)f->body_len);
		curl_handle_set(t->curl, CURLOPT_READFUNCTION, read_body);
		curl_handle_set(t->curl, CURLOPT_READDATA, t);
	} else if (f->body.at) {
		curl_handle_set(t->curl, CURLOPT_POSTFIELDSIZE, (long)f->body.len);
		curl_handle_set(t->curl, CURLOPT_POSTFIELDS, f->body.at);
	} else if (f->form) {
		curl_handle_set(t->curl, CURLOPT_POSTFIELDS, f->form);
	}
	if (f->credentials) {
		curl_handle_set(t->curl, CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC);
		curl_handle_set(t->curl, CURLOPT_USERPWD, f->credentials);
	}
}

/* The handle is new, so it reuses no connection that the guard has not seen. */
static void transfer_init(struct fetch_transfer *t, const struct fetch *f, struct buf *body)
{
	*t = (struct fetch_transfer){ .fetch = f,
				      .curl = curl_handle(NULL, f->ca_file),
				      .places = places_of(f),
				      .cancel = { f->is_cancelled, f->ctx } };
	set_request(t);
	curl_handle_set(t->curl, CURLOPT_PROTOCOLS_STR, f->here && !f->guard && is_here(f->url) ? "http" : "https");
	curl_handle_set(t->curl, CURLOPT_FOLLOWLOCATION, (long)(f->redirects_max > 0));
	curl_handle_set(t->curl, CURLOPT_MAXREDIRS, (long)f->redirects_max);
	curl_handle_set(t->curl, CURLOPT_RESOLVE, t->places);
	if (f->guard) {
		curl_handle_set(t->curl, CURLOPT_DISALLOW_USERNAME_IN_URL, 1L);
		curl_handle_set(t->curl, CURLOPT_OPENSOCKETFUNCTION, open_guarded_socket);
		curl_handle_set(t->curl, CURLOPT_OPENSOCKETDATA, t);
	}
	curl_handle_set_cancel(t->curl, &t->cancel);
	curl_handle_set(t->curl, CURLOPT_TIMEOUT_MS, (long)(FETCH_TIMEOUT_MS + f->body_len / FETCH_SLOWEST));
	curl_handle_collect_body(t->curl, body);
}

static void transfer_finish(struct fetch_transfer *t)
{
	curl_easy_cleanup(t->curl);
	curl_slist_free_all(t->places);
	curl_slist_free_all(t->headers);
}

/* A response whose body overflows its buffer counts as a response. */
static enum fail perform(struct fetch_transfer *t, const struct buf *body, struct failure *why)
{
	const CURLcode code = curl_handle_perform(t->curl, t->error);
	const char *error = t->fetch->is_url_secret ? curl_easy_strerror(code) : t->error;

	if (code == CURLE_OK || !buf_fits(body))
		return FAIL_NONE;
	if (t->refused > 0 && t->admitted == 0)
		return fail_with(why, FAIL_REFUSED, FETCH_NOT_PUBLIC);
	if (code == CURLE_PEER_FAILED_VERIFICATION && t->fetch->is_url_secret)
		return fail_with(why, FAIL_REFUSED, "the server's certificate is not trusted");
	if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_UNSUPPORTED_PROTOCOL ||
	    code == CURLE_URL_MALFORMAT || code == CURLE_LOGIN_DENIED)
		return fail_with(why, FAIL_REFUSED, "%s", error);
	return fail_with(why, FAIL_LATER, "%s", error);
}

static unsigned status_of(CURL *curl)
{
	long status = 0;

	(void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
	return (unsigned)status;
}

static bool is_of_type(CURL *curl, const char *type)
{
	const char *given = NULL;
	struct view rest;

	(void)curl_easy_getinfo(curl, CURLINFO_CONTENT_TYPE, &given);
	rest = view_str(given ? given : "");
	return view_equal_nocase(view_trim(view_cut(&rest, ';')), view_str(type));
}

static enum fail check_text(const struct fetch_transfer *t, const struct buf *body, struct failure *why)
{
	const struct fetch *f = t->fetch;
	const unsigned status = status_of(t->curl);

	if (!buf_fits(body))
		return fail_with(why, FAIL_REFUSED, "response larger than %s", units_size(body->max).s);
	if (status != 200 && !(f->takes_errors && status / 100 == 4))
		return fail_with(why, status >= 500 ? FAIL_LATER : FAIL_REFUSED, "HTTP status %u", status);
	if (f->type && !is_of_type(t->curl, f->type))
		return fail_with(why, FAIL_REFUSED, "content type is not %s", f->type);
	return FAIL_NONE;
}

enum fail fetch_text(const struct fetch *f, struct buf *out, struct failure *why)
{
	struct fetch_transfer t;
	struct buf body;
	enum fail result;

	buf_init(&body, out->max - out->len);
	transfer_init(&t, f, &body);
	result = perform(&t, &body, why);
	if (result == FAIL_NONE)
		result = check_text(&t, &body, why);
	if (result == FAIL_NONE)
		buf_put(out, buf_view(&body));
	else if (!f->is_url_secret)
		fail_prefix(why, "%s", f->url);
	transfer_finish(&t);
	buf_finish(&body);
	return result;
}

enum fail fetch_status(const struct fetch *f, struct fetch_status *out, struct failure *why)
{
	curl_off_t retry_after_s = 0;
	struct fetch_transfer t;
	struct buf body;
	enum fail result;

	buf_init(&body, 0); /* its first byte ends the transfer */
	transfer_init(&t, f, &body);
	result = perform(&t, &body, why);
	if (status_of(t.curl) >= 200) /* whatever failed later: many servers end a response without closing TLS */
		result = FAIL_NONE;
	if (result == FAIL_NONE) {
		(void)curl_easy_getinfo(t.curl, CURLINFO_RETRY_AFTER, &retry_after_s);
		*out = (struct fetch_status){ status_of(t.curl), retry_after_s > 0 ? retry_after_s : 0 };
	}
	transfer_finish(&t);
	buf_finish(&body);
	return result;
}
