/* backup/s3_error.c - classifies S3 responses: success, a transient failure, or an error that the administrator
 * must fix.
 *
 * The retries are those of botocore (retries/standard.py, data/_retry.json, and _handle_200_error in handlers.py). */
#include "backup/s3_client.h"
#include "lib/base/units.h"

#include <time.h>

#include "lib/base/banned.h"

#define SKEW_MAX_S  900  /* the largest clock skew that Amazon accepts */
#define MESSAGE_MAX 150u /* bytes of the server's message that are quoted */
#define ENDPOINT    "check --endpoint, which must be the S3 API's URL without the bucket name"

/* These are transient regardless of the status; most come with 400. */
static const char *const transient_codes[] = {
	"BadDigest",
	"BandwidthLimitExceeded",
	"LimitExceededException",
	"PriorRequestNotComplete",
	"ProvisionedThroughputExceededException",
	"RequestLimitExceeded",
	"RequestThrottled",
	"RequestThrottledException",
	"RequestTimeout",
	"RequestTimeoutException",
	"SlowDown",
	"ThrottledException",
	"Throttling",
	"ThrottlingException",
	"TooManyRequestsException",
	"TransactionInProgressException",
	/* Ours: BadDigest for the other checksum, a truncated upload, and a concurrent operation. */
	"XAmzContentSHA256Mismatch",
	"IncompleteBody",
	"OperationAborted",
	/* Wasabi's throttling, which comes with 403; a broken upload at Wasabi (410) and at Cloudflare R2. */
	"RequestRateLimitExceeded",
	"ConnectionClosed",
	"ClientDisconnect",
	NULL,
};

static const char *const region_codes[] = { "AuthorizationHeaderMalformed", "IllegalLocationConstraintException",
					    "InvalidRegion", "PermanentRedirect", NULL };
static const char *const token_codes[] = { "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired",
					   NULL };
/* Of Alibaba OSS and Tencent COS, which want the bucket in the host name. */
static const char *const path_style_codes[] = { "SecondLevelDomainForbidden", "PathStyleDomainForbidden", NULL };
static const char *const full_words[] = { "quota", "storagefull", NULL };
/* Garage and Backblaze B2 report their limits as AccessDenied, so only the message tells. */
static const char *const limit_words[] = { "quota", "cap exceeded", NULL };
/* Providers have no common error code for a file under retention. */
static const char *const retention_words[] = { "objectlock", "object lock", "retention", "worm",
					       "legal hold", "immutable",   " locked",   NULL };

static bool is_one_of(struct view code, const char *const *codes)
{
	while (*codes && !view_equal(code, view_str(*codes)))
		codes++;
	return *codes;
}

static bool mentions(struct view text, const char *const *words)
{
	for (; *words; words++)
		for (size_t i = 0; i < text.len; i++)
			if (view_starts_nocase(view_from(text, i), view_str(*words)))
				return true;
	return false;
}

static bool hint_region(const struct s3_client *c, const struct s3_request *r, struct buf *hint)
{
	struct view region = r->bucket_region.len > 0 ? r->bucket_region : xml_child_text(r->document, "Region");
	struct view endpoint = xml_child_text(r->document, "Endpoint");
	bool redirects = r->status / 100 == 3, differs = region.len > 0 && !view_equal(region, view_str(c->region));

	if (!redirects && !(differs && r->status == 400) &&
	    !is_one_of(xml_child_text(r->document, "Code"), region_codes))
		return false;
	buf_puts(hint, "check region and endpoint");
	if (differs)
		buf_printf(hint, ": the bucket needs --region %.*s", VIEW_FMT(region));
	else if (endpoint.len > 0)
		buf_printf(hint, ": the bucket is at %.*s", VIEW_FMT(endpoint));
	return true;
}

/* Some servers report clock skew as a wrong key; their Date header tells the two apart. */
static bool hint_clock(const struct s3_request *r, struct buf *hint)
{
	long long ahead_s = r->server_time ? time(NULL) - r->server_time : 0;
	bool skewed = llabs(ahead_s) > SKEW_MAX_S;

	if (!view_equal(xml_child_text(r->document, "Code"), VIEW("RequestTimeTooSkewed")) &&
	    !(skewed && (r->status == 400 || r->status == 401 || r->status == 403)))
		return false;
	buf_puts(hint, "set the clock of this node");
	if (skewed)
		buf_printf(hint, ", which is %s %s the server's", units_duration(llabs(ahead_s) + 30).s,
			   ahead_s > 0 ? "ahead of" : "behind");
	return true;
}

/* Appends advice for a permanent error. */
static void put_hint(const struct s3_client *c, const struct s3_request *r, struct buf *hint)
{
	struct view code = xml_child_text(r->document, "Code");

	if (view_equal(code, VIEW("NoSuchBucket")))
		buf_puts(hint, "create the bucket first, or check its name, region and endpoint");
	else if (is_one_of(code, token_codes))
		buf_puts(hint, "the session token has expired or is wrong; set a new token: posthorn backup password");
	else if (view_equal(code, VIEW("InvalidObjectState")))
		buf_puts(hint, "restore the files from their archive storage class, and remove the lifecycle rule");
	else if (is_one_of(code, path_style_codes))
		buf_puts(hint, "Posthorn sends only path-style requests; use a provider that accepts them");
	else if (r->status == 413)
		buf_puts(hint, "the server, or a proxy in front of it, must allow requests of 64 MiB");
	else if (mentions(xml_child_text(r->document, "Message"), limit_words))
		buf_puts(hint, "raise this limit at the server or provider");
	else if (hint_region(c, r, hint) || hint_clock(r, hint))
		return;
	else if (view_equal(code, VIEW("InvalidAccessKeyId")) && !c->token)
		buf_puts(hint, "check the key and the endpoint; a temporary key needs KEY-ID:SECRET-KEY:SESSION-TOKEN");
	else if (r->status == 401 || r->status == 403)
		buf_puts(hint, "check the key and its permissions");
	else if (code.len == 0 || r->status == 404)
		buf_puts(hint, ENDPOINT);
}

static enum fail classify(const struct s3_request *r)
{
	struct view code = xml_child_text(r->document, "Code"), message = xml_child_text(r->document, "Message");

	if (is_one_of(code, transient_codes))
		return FAIL_LATER;
	if (r->status == 507 || mentions(code, full_words))
		return FAIL_FULL;
	if (r->status / 100 == 2 || (r->status >= 500 && r->status != 501) || r->status == 429 || r->status == 408)
		return FAIL_LATER;
	if (strcmp(r->method, "DELETE") == 0 && (mentions(code, retention_words) || mentions(message, retention_words)))
		return FAIL_CONFLICT;
	return FAIL_REFUSED;
}

static enum fail explain_error(const struct s3_client *c, const struct s3_request *r, struct failure *why)
{
	struct view code = xml_child_text(r->document, "Code"), message = xml_child_text(r->document, "Message");
	enum fail class = classify(r);
	struct buf hint;

	if (r->status == 404 && r->name && !view_equal(code, VIEW("NoSuchBucket")))
		return fail_with(why, FAIL_NOTFOUND, "there is no %s in %s%s", r->name, c->endpoint, c->path);
	buf_init(&hint, FAILURE_TEXT_MAX);
	if (class == FAIL_REFUSED)
		put_hint(c, r, &hint);
	(void)fail_with(why, class, "%s%s answers %ld%s%.*s%s%.*s%s%.*s", c->endpoint, c->path, r->status,
			code.len > 0 ? " " : "", VIEW_FMT(code), message.len > 0 ? ", " : "",
			VIEW_FMT(view_head(message, MESSAGE_MAX)), hint.len > 0 ? ": " : "", VIEW_FMT(buf_view(&hint)));
	buf_finish(&hint);
	return class;
}

enum fail s3_response_check(const struct s3_client *c, const struct s3_request *r, struct view body,
			    struct failure *why)
{
	static const char *const html_words[] = { "<!doctype html", "<html", NULL };

	if (r->status / 100 != 2 || xml_is_named(r->document, "Error"))
		return explain_error(c, r, why);
	if (r->root ? xml_is_named(r->document, r->root) : r->document || !view_starts(body, VIEW("<")))
		return FAIL_NONE;
	if (r->document || mentions(view_sub(body, 0, MESSAGE_MAX), html_words))
		return fail_with(why, FAIL_REFUSED, "%s%s answers %ld, but not with an S3 response: " ENDPOINT,
				 c->endpoint, c->path, r->status);
	return fail_with(why, FAIL_LATER,
			 "%s%s answers %ld with truncated or malformed XML; if that persists, " ENDPOINT, c->endpoint,
			 c->path, r->status);
}
