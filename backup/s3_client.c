/* backup/s3_client.c - signs and sends requests to a bucket (s3_client.h). */
#include "backup/s3_client.h"

#include <inttypes.h>
#include <time.h>

#include "backup/backend.h"
#include "backup/sigv4.h"
#include "lib/base/rfc3339.h"

#include "lib/base/banned.h"

#define BODY_MAX      (4u << 20) /* bytes; ours: a listing of 1,000 files has 400 KB */
#define ERROR_MAX     4096u      /* bytes; ours: an error document has about 300 */
#define TOKEN_LEN_MIN 64u        /* bytes; ours: session tokens have hundreds, secret keys 40 */
#define HEADERS_MAX   5u         /* that are signed */

/* One request on the wire, and its response. */
struct s3_attempt {
	struct s3_request *request;
	CURL *curl;
	const char *method;
	char range[48];  /* empty: the whole file */
	uint64_t repeat; /* bytes that the sink already has, in case the server ignores the range */
	bool is_ranged;  /* Content-Range confirms the range; some servers send it with 200 instead of 206 */
	struct buf body; /* unless it goes to the sink */
	int64_t retry_after_ms;
	bool has_timed_out;
	enum fail sink_result;
	struct failure *why;
};

/* The response. */

/* True if a Content-Range, such as "bytes 100-199/500", begins at that offset. */
static bool range_begins_at(struct view value, uint64_t offset)
{
	const struct view unit = view_cut(&value, ' ');
	uint64_t first;

	return view_equal_nocase(unit, VIEW("bytes")) && view_decimal(view_cut(&value, '-'), UINT64_MAX, &first) &&
	       first == offset;
}

static void read_header(struct s3_attempt *a, struct view name, struct view value)
{
	struct s3_request *r = a->request;
	uint64_t ms;

	if (view_equal_nocase(name, VIEW("ETag"))) {
		if (value.len >= 2 && value.at[0] == '"')
			value = view_sub(value, 1, value.len - 2);
		(void)snprintf(r->etag, sizeof(r->etag), "%.*s", VIEW_FMT(view_sub(value, 0, S3_ETAG_MAX)));
	} else if (view_equal_nocase(name, VIEW("Content-Length"))) {
		(void)view_decimal(value, UINT64_MAX, &r->len);
	} else if (view_equal_nocase(name, VIEW("Content-Range"))) {
		a->is_ranged = range_begins_at(value, r->received);
	} else if (view_equal_nocase(name, VIEW("x-amz-bucket-region"))) {
		r->bucket_region = arena_copy(&r->arena, value);
	} else if (view_equal_nocase(name, VIEW("Date"))) {
		time_t at = curl_getdate(arena_str(&r->arena, value), NULL);

		r->server_time = at > 0 ? at : 0;
	} else if (view_equal_nocase(name, VIEW("x-amz-retry-after")) && view_decimal(value, INT32_MAX, &ms)) {
		a->retry_after_ms = (int64_t)ms;
	}
}

static size_t on_header(char *at, size_t unused, size_t n, void *ctx)
{
	struct view value = view_of(at, n), name = view_cut(&value, ':');

	(void)unused; /* 1 */
	while (value.len > 0 && (value.at[value.len - 1] == '\n' || value.at[value.len - 1] == '\r'))
		value.len--;
	read_header(ctx, name, view_trim(value));
	return n;
}

static bool give_to_sink(struct s3_attempt *a, struct view bytes)
{
	struct s3_request *r = a->request;

	if (r->status == 200 && !a->is_ranged) { /* the file from its start */
		size_t repeated = a->repeat < bytes.len ? (size_t)a->repeat : bytes.len;

		a->repeat -= repeated;
		bytes = view_from(bytes, repeated);
	}
	if (r->range_end)
		bytes = view_sub(bytes, 0, (size_t)(r->range_end - r->received));
	if (bytes.len > 0)
		a->sink_result = r->to->write(r->to, bytes, a->why);
	r->received += bytes.len;
	return a->sink_result == FAIL_NONE;
}

/* A short body of the wrong length may be an error document, and is kept from the sink. */
static bool is_file(const struct s3_attempt *a)
{
	const struct s3_request *r = a->request;
	bool suspect = !a->is_ranged && r->len > 0 && r->len <= ERROR_MAX && r->len != r->file_len;

	return r->to && (r->status == 206 || (r->status == 200 && !suspect));
}

static size_t on_body(char *at, size_t unused, size_t n, void *ctx)
{
	struct s3_attempt *a = ctx;

	(void)unused; /* 1 */
	(void)curl_easy_getinfo(a->curl, CURLINFO_RESPONSE_CODE, &a->request->status);
	if (is_file(a))
		return give_to_sink(a, view_of(at, n)) ? n : 0;
	buf_put(&a->body, view_of(at, n));
	return buf_fits(&a->body) ? n : 0;
}

/* The request. */

/* Returns what `text` holds as a string in the arena, and clears it. */
static const char *take_text(struct buf *text, struct arena *arena)
{
	const char *taken = arena_str(arena, buf_view(text));

	buf_clear(text);
	return taken;
}

static struct curl_slist *add_header(struct curl_slist *list, const char *name, const char *value)
{
	char *line = backup_concat(name, VIEW(": "), value);

	list = curl_slist_append(list, line);
	backup_free_secret(line);
	return list;
}

static struct curl_slist *signed_headers(const struct s3_client *c, const struct s3_attempt *a, const char *path)
{
	struct s3_request *r = a->request;
	struct sigv4_header headers[HEADERS_MAX];
	char date[24];
	struct sigv4_request request = { a->method, path, r->query ? r->query : "", headers, 0, NULL, date };
	struct sigv4_key key = { c->key_id, c->sends_token ? c->secret_before_token : c->secret, c->region };
	struct curl_slist *list = NULL;
	EVP_MD_CTX *md = backup_sha256_begin();
	time_t now = time(NULL);
	uint8_t sum[BACKUP_SHA256_LEN];
	struct buf text;
	struct tm tm;

	(void)strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &tm));
	(void)EVP_DigestUpdate(md, r->body.at, r->body.len);
	backup_sha256_end(&md, sum);
	buf_init(&text, SIZE_MAX);
	buf_hex(&text, view_of(sum, sizeof(sum)));
	request.body_sum = take_text(&text, &r->arena);
	if (r->md5) {
		buf_base64(&text, view_of(r->md5, S3_MD5_LEN));
		headers[request.headers_n++] = (struct sigv4_header){ "content-md5", take_text(&text, &r->arena) };
	}
	headers[request.headers_n++] = (struct sigv4_header){ "host", strstr(c->endpoint, "://") + 3 };
	headers[request.headers_n++] = (struct sigv4_header){ "x-amz-content-sha256", request.body_sum };
	headers[request.headers_n++] = (struct sigv4_header){ "x-amz-date", date };
	if (c->sends_token)
		headers[request.headers_n++] = (struct sigv4_header){ "x-amz-security-token", c->token };
	for (size_t i = 0; i < request.headers_n; i++)
		list = add_header(list, headers[i].name, headers[i].value);
	sigv4_sign(&request, &key, &text);
	list = add_header(list, "Authorization", take_text(&text, &r->arena));
	buf_finish(&text);
	list = curl_slist_append(list, "Content-Type:"); /* suppresses the header */
	return curl_slist_append(list, "Expect:");
}

static void set_method(const struct s3_attempt *a)
{
	struct view body = a->request->body;

	if (strcmp(a->method, "HEAD") == 0) {
		curl_handle_set(a->curl, CURLOPT_NOBODY, 1L);
		return;
	}
	if (a->method[0] == 'P') { /* PUT and POST have a body, even if empty */
		curl_handle_set(a->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body.len);
		curl_handle_set(a->curl, CURLOPT_POSTFIELDS, body.len > 0 ? (const char *)body.at : "");
	}
	curl_handle_set(a->curl, CURLOPT_CUSTOMREQUEST, a->method);
}

static CURLcode perform(struct s3_client *c, struct s3_attempt *a)
{
	struct s3_request *r = a->request;
	struct curl_slist *headers;
	struct buf text;
	const char *path;
	CURLcode code;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, c->path);
	if (r->name)
		buf_printf(&text, "/%s%s", c->prefix, r->name);
	path = take_text(&text, &r->arena);
	buf_printf(&text, "%s%s%s%s", c->endpoint, path, r->query ? "?" : "", r->query ? r->query : "");
	headers = signed_headers(c, a, path);
	transfer_prepare(&c->transfer);
	a->curl = c->transfer.curl;
	curl_handle_set(a->curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_handle_set(a->curl, CURLOPT_URL, take_text(&text, &r->arena));
	curl_handle_set(a->curl, CURLOPT_HTTPHEADER, headers);
	curl_handle_set(a->curl, CURLOPT_HEADERFUNCTION, on_header);
	curl_handle_set(a->curl, CURLOPT_HEADERDATA, a);
	curl_handle_set(a->curl, CURLOPT_WRITEFUNCTION, on_body);
	curl_handle_set(a->curl, CURLOPT_WRITEDATA, a);
	if (a->range[0])
		curl_handle_set(a->curl, CURLOPT_RANGE, a->range);
	set_method(a);
	code = transfer_run(&c->transfer);
	curl_slist_free_all(headers);
	buf_finish(&text);
	return code;
}

static enum fail explain_transfer(const struct s3_client *c, CURLcode code, struct failure *why)
{
	enum fail class = transfer_failure(&c->transfer, code, c->endpoint, why);

	if (code == CURLE_PEER_FAILED_VERIFICATION)
		return fail_with(why, class, "%s: %s: check the endpoint; add a private CA with update-ca-certificates",
				 c->endpoint, c->transfer.words);
	if (code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT || code == CURLE_SSL_CONNECT_ERROR ||
	    code == CURLE_UNSUPPORTED_PROTOCOL)
		return fail_with(why, class, "%s: %s: check region and endpoint", c->endpoint, c->transfer.words);
	return class;
}

/* Returns NULL if the body is not XML.  A server may send white space while it works, even before the declaration. */
static const struct xml_element *read_document(struct view body, struct arena *arena)
{
	const struct xml_element *root;

	while (body.len > 0 && body.at[0] <= ' ')
		body = view_from(body, 1);
	return body.len > 0 && xml_read(body, arena, &root, NULL) == FAIL_NONE ? root : NULL;
}

static enum fail exchange(struct s3_client *c, struct s3_attempt *a, struct failure *why)
{
	struct s3_request *r = a->request;
	curl_off_t retry_after_s = 0;
	enum fail result;
	CURLcode code;

	s3_request_finish(r);
	r->etag[0] = '\0';
	r->len = 0;
	r->server_time = 0;
	a->why = why;
	buf_init(&a->body, BODY_MAX);
	code = perform(c, a);
	a->has_timed_out = code == CURLE_ABORTED_BY_CALLBACK || code == CURLE_OPERATION_TIMEDOUT;
	(void)curl_easy_getinfo(a->curl, CURLINFO_RESPONSE_CODE, &r->status);
	(void)curl_easy_getinfo(a->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
	if (retry_after_s > 0)
		a->retry_after_ms = (retry_after_s < INT32_MAX ? retry_after_s : INT32_MAX) * 1000;
	r->document = read_document(buf_view(&a->body), &r->arena);
	if (a->sink_result != FAIL_NONE)
		result = a->sink_result;
	else if (code != CURLE_OK)
		result = explain_transfer(c, code, why);
	else if (r->status == 416 && a->range[0]) /* the range starts beyond the last byte */
		result = FAIL_NONE;
	else
		result = s3_response_check(c, r, buf_view(&a->body), why);
	buf_finish(&a->body);
	if (!r->name && (result == FAIL_REFUSED || code == CURLE_COULDNT_RESOLVE_HOST))
		return backup_target_advise(c->transfer.target, result, why);
	return result;
}

/* Requests the file's first byte to get an error document, which a response to HEAD does not have. */
static enum fail explain_head(struct s3_client *c, struct s3_attempt *a, struct failure *why)
{
	long status = a->request->status;
	enum fail result;

	*a = (struct s3_attempt){ .request = a->request, .method = "GET", .range = "0-0" };
	result = exchange(c, a, why);
	if (result == FAIL_NONE)
		return fail_with(why, FAIL_LATER,
				 "%s%s answers %ld to HEAD, but not to GET: if a proxy is in front, turn off its cache",
				 c->endpoint, c->path, status);
	return result;
}

static enum fail attempt_once(struct s3_client *c, struct s3_request *r, struct s3_attempt *a, struct failure *why)
{
	enum fail result;

	*a = (struct s3_attempt){ .request = r, .method = r->method, .repeat = r->received };
	if (r->range_end)
		(void)snprintf(a->range, sizeof(a->range), "%" PRIu64 "-%" PRIu64, r->received, r->range_end - 1);
	else if (r->received > 0)
		(void)snprintf(a->range, sizeof(a->range), "%" PRIu64 "-", r->received);
	result = exchange(c, a, why);
	if (result == FAIL_REFUSED && r->status >= 300 && strcmp(r->method, "HEAD") == 0)
		return explain_head(c, a, why);
	return result;
}

/* Until the server has accepted the credentials, tries both meanings of a second colon in them. */
static enum fail attempt_authenticated(struct s3_client *c, struct s3_request *r, struct s3_attempt *a,
				       struct failure *why)
{
	enum fail result = attempt_once(c, r, a, why);

	if (result == FAIL_REFUSED && c->may_try_token && r->status / 100 == 4) {
		c->sends_token = true;
		result = attempt_once(c, r, a, why);
		c->sends_token = result != FAIL_REFUSED;
		c->may_try_token = !c->sends_token;
	}
	if (result == FAIL_NONE || result == FAIL_NOTFOUND)
		c->may_try_token = false;
	return result;
}

enum fail s3_request_try(struct s3_client *c, struct s3_request *r, struct failure *why)
{
	struct s3_attempt a;

	return attempt_authenticated(c, r, &a, why);
}

enum fail s3_request_run(struct s3_client *c, struct s3_request *r, struct failure *why)
{
	struct s3_attempt a;
	unsigned attempts = 0;
	enum fail result;

	do
		result = attempt_authenticated(c, r, &a, why);
	while (a.sink_result == FAIL_NONE && !(a.has_timed_out && c->is_impatient) &&
	       transfer_backoff_after(c->transfer.target, c->transfer.silence_ms, result, ++attempts,
				      a.retry_after_ms));
	return result;
}

void s3_request_finish(struct s3_request *r)
{
	arena_finish(&r->arena);
	arena_init(&r->arena);
	r->document = NULL;
	r->bucket_region = VIEW_NONE;
}

/* The client. */

static struct view without_end_slashes(struct view v)
{
	while (v.len > 0 && v.at[v.len - 1] == '/')
		v.len--;
	return v;
}

/* HTTP clients and proxies remove such segments (RFC 3986 5.2.4), which breaks the signature. */
static bool has_dot_segment(struct view path)
{
	while (path.len > 0) {
		const struct view segment = view_cut(&path, '/');

		if (view_equal(segment, VIEW(".")) || view_equal(segment, VIEW("..")))
			return true;
	}
	return false;
}

/* Returns advice if the endpoint has the bucket's name in its path or at the start of its host; or NULL.  The endpoint
 * is still tried as it is: the server backups.example.org may well have a bucket "backups". */
static char *advise_on_endpoint(struct view url, size_t path_at, struct view bucket)
{
	const size_t host_at = view_find(url, 0, ':') + strlen("://");
	const struct view host = view_sub(url, host_at, path_at - host_at);
	struct view plain = VIEW_NONE;
	char advice[FAILURE_TEXT_MAX];

	if (view_starts_nocase(host, bucket) && view_starts(view_from(host, bucket.len), VIEW(".")))
		plain = view_from(host, bucket.len + 1);
	for (size_t at = path_at; at < url.len; at = view_find(url, at + 1, '/')) {
		struct view rest = view_from(url, at + 1);

		if (view_equal_nocase(view_cut(&rest, '/'), bucket)) {
			plain = view_sub(url, host_at, at - host_at);
			break;
		}
	}
	if (plain.len == 0)
		return NULL;
	(void)snprintf(advice, sizeof(advice),
		       "the endpoint seems to include the bucket's name (without it: --endpoint %.*s%.*s)",
		       VIEW_FMT(view_sub(url, 0, host_at)), VIEW_FMT(plain));
	return mem_str(view_str(advice));
}

static enum fail read_address(struct s3_client *c, const struct backup_target_config *p, struct failure *why)
{
	struct view prefix = view_from(view_str(p->address), strlen("s3://")), bucket = view_cut(&prefix, '/');
	struct view url = without_end_slashes(view_trim(view_str(p->endpoint ? p->endpoint : "")));
	struct view region = view_trim(view_str(p->region ? p->region : "us-east-1"));
	size_t path_at = view_find(url, strlen("https://"), '/');
	char *endpoint_path;

	prefix = without_end_slashes(prefix);
	if (bucket.len == 0 || !backup_is_plain(bucket) || !backup_is_plain(prefix) || view_starts(prefix, VIEW("/")))
		return fail_with(why, FAIL_REFUSED,
				 "%s is not a valid s3://BUCKET/PREFIX: use letters, digits, '.', '-', '_' and '/'",
				 p->address);
	if (has_dot_segment(bucket) || has_dot_segment(prefix))
		return fail_with(why, FAIL_REFUSED,
				 "%s is not a valid s3://BUCKET/PREFIX: remove the '.' or '..' segment", p->address);
	if (view_starts(bucket, VIEW("s3")) && view_search(bucket, 0, VIEW(".amazonaws.com")) != SIZE_MAX)
		return fail_with(why, FAIL_REFUSED, "%.*s is a host, not a bucket: leave it out, as in s3://%.*s",
				 VIEW_FMT(bucket), VIEW_FMT(prefix));
	if (p->endpoint && !view_starts_nocase(url, VIEW("https://")) && !view_starts_nocase(url, VIEW("http://")))
		return fail_with(why, FAIL_REFUSED, "an endpoint must begin with https://: %s", p->endpoint);
	if (!backup_is_plain(view_from(url, path_at)))
		return fail_with(why, FAIL_REFUSED, "%s is not the endpoint of an S3 API: check its path", p->endpoint);
	if (!backup_is_plain(region))
		return fail_with(why, FAIL_REFUSED, "--region takes a code such as eu-central-1, not \"%s\"",
				 p->region);
	c->endpoint = p->endpoint ? mem_str(view_sub(url, 0, path_at))
				  : backup_concat("https://s3.", region, ".amazonaws.com");
	endpoint_path = backup_concat("", view_from(url, path_at), "/");
	c->path = backup_concat(endpoint_path, bucket, "");
	mem_free(endpoint_path);
	c->prefix = backup_concat("", prefix, prefix.len > 0 ? "/" : "");
	c->region = mem_str(region);
	c->advice = p->endpoint ? advise_on_endpoint(url, path_at, bucket) : NULL;
	c->transfer.target->advice = c->advice;
	return FAIL_NONE;
}

static enum fail read_credentials(struct s3_client *c, const char *text, struct failure *why)
{
	struct view secret = view_str(text), id = view_trim(view_cut(&secret, ':'));
	struct view token = secret, before_token = view_trim(view_cut(&token, ':'));

	secret = view_trim(secret);
	token = view_trim(token);
	if (id.len == 0 || secret.len == 0 || strpbrk(text, "\r\n"))
		return fail_with(
			why, FAIL_REFUSED,
			"a bucket needs a key: KEY-ID:SECRET-KEY, or KEY-ID:SECRET-KEY:SESSION-TOKEN, in one line");
	c->key_id = mem_str(id);
	c->secret = mem_str(secret);
	if (token.len == 0)
		return FAIL_NONE;
	c->secret_before_token = mem_str(before_token);
	c->token = mem_str(token);
	c->sends_token =
		view_starts(id, VIEW("ASIA")) || token.len >= TOKEN_LEN_MIN; /* ASIA: Amazon's temporary keys */
	c->may_try_token = !c->sends_token;
	return FAIL_NONE;
}

enum fail s3_client_init(struct s3_client *c, struct backup_target *target, const struct backup_target_config *p,
			 const char *secret, struct failure *why)
{
	enum fail result;

	*c = (struct s3_client){ .transfer = { .target = target,
					       .silence_ms = p->silence_ms ? p->silence_ms : BACKUP_IDLE_TIMEOUT_MS } };
	c->is_impatient = p->is_impatient;
	result = read_address(c, p, why);
	if (result == FAIL_NONE)
		result = read_credentials(c, secret, why);
	if (result != FAIL_NONE)
		s3_client_finish(c);
	return result;
}

void s3_client_finish(struct s3_client *c)
{
	transfer_finish(&c->transfer);
	backup_free_secret(c->secret);
	backup_free_secret(c->secret_before_token);
	backup_free_secret(c->token);
	mem_free(c->key_id);
	mem_free(c->endpoint);
	mem_free(c->path);
	mem_free(c->prefix);
	mem_free(c->region);
	mem_free(c->advice);
}

int64_t s3_entry_time(const struct xml_element *entry)
{
	const struct view text = view_trim(xml_child_text(entry, "LastModified"));
	int64_t seconds;

	return rfc3339_parse(text, RFC3339_ISO8601, &seconds, NULL) && seconds > 0 ? seconds : 0;
}
