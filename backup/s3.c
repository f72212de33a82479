/* backup/s3.c - the backend for Amazon S3 and compatible servers.
 *
 * (S1) A file of up to PART_LEN is one PUT.  A longer one is a multipart upload, which is invisible until completed,
 *      and is aborted on failure.  Each PUT has Content-MD5, which Object Lock requires.
 * (S2) An upload is verified by length and ETag.  The ETag is the MD5 of the file, or of the MD5s of its parts.  Some
 *      servers and encrypted buckets use other ETags: then the file is read back and compared.
 * (S3) A listing is complete, or it fails: both pruning and restoring act on the absence of files.
 * (S4) Under Object Lock, DELETE adds a delete marker.  Other providers' retention rules refuse it.  The file is then
 *      hidden by an empty file NAME.removed, and s3_compact deletes both when their retention has ended.
 * (S5) Whoever can upload can hide a file.  So `backup prune` and `as_of` take no notice of NAME.removed. */
#include "backup/backend.h"

#include <glib.h>
#include <inttypes.h>
#include <time.h>

#include "backup/s3_versions.h"
#include "lib/base/percent.h"
#include "lib/base/rfc3339.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define PART_LEN      (64u << 20) /* bytes; a file may have 10,000 parts, 640 GB */
#define PARTS_MAX     10000u      /* Amazon's limit */
#define UPLOAD_LIFE_S 86400       /* ours: an older multipart upload is stale */
#define PAGES_MAX     10000u      /* of a listing; ours: ten million files */
#define MARKER        ".removed"  /* (S4) */
#define LOCKED_MAX    10u         /* refusals that end s3_compact: the remaining files are newer */

struct s3 {
	struct backup_target target;
	struct s3_client client;
	int64_t as_of;        /* as in struct backup_target_config */
	GHashTable *versions; /* with `as_of`: the query for each listed file */
	bool erases_versions;
};

static struct s3 *s3_of(struct backup_target *t)
{
	return (struct s3 *)t; /* `target` is the first member */
}

/* Runs a request whose response document is not needed. */
static enum fail tell(struct s3 *s, struct s3_request *r, struct failure *why)
{
	enum fail result = s3_request_run(&s->client, r, why);

	s3_request_finish(r);
	return result;
}

static enum fail check_exists(struct s3 *s, const char *name, struct failure *why)
{
	return tell(s, &(struct s3_request){ .method = "HEAD", .name = name }, why);
}

static enum fail delete_object(struct s3 *s, const char *name, struct failure *why)
{
	return tell(s, &(struct s3_request){ .method = "DELETE", .name = name }, why);
}

/* Files. */

static enum fail s3_get(struct backup_target *t, const char *name, struct backup_sink *to, struct failure *why)
{
	const char *version = g_hash_table_lookup(s3_of(t)->versions, name);
	struct s3_request head = { .method = "HEAD", .name = name, .query = version };
	struct s3_request get = { .method = "GET", .name = name, .query = version, .to = to };
	enum fail result = tell(s3_of(t), &head, why);

	get.file_len = head.len;
	if (result == FAIL_NONE)
		result = tell(s3_of(t), &get, why);
	if (result == FAIL_NONE && get.received != head.len)
		return fail_with(why, FAIL_CORRUPT, "%s has %" PRIu64 " bytes, but %" PRIu64 " were received", name,
				 head.len, get.received);
	return result;
}

enum fail backup_s3_get_range(struct backup_target *t, const char *name, uint64_t file_len, uint64_t at, uint64_t len,
			      struct buf *out, struct failure *why)
{
	struct backup_buffer to = backup_buffer(out);
	struct s3_request get = { .method = "GET", .name = name, .to = &to.sink, .file_len = file_len };

	get.received = at;
	get.range_end = at + len;
	return tell(s3_of(t), &get, why);
}

static bool has_versions(struct view status)
{
	return view_equal(status, VIEW("Enabled")) || view_equal(status, VIEW("Suspended"));
}

/* GetBucketVersioning. */
enum fail backup_s3_prepare_erasing(struct backup_target *t, enum bucket_versioning *out, struct failure *why)
{
	struct s3_request get = { .method = "GET", .query = "versioning=", .root = "VersioningConfiguration" };
	const enum fail result = s3_request_run(&s3_of(t)->client, &get, why);

	if (result == FAIL_REFUSED)
		*out = VERSIONING_UNKNOWN;
	else if (result == FAIL_NONE)
		*out = has_versions(view_trim(xml_child_text(get.document, "Status"))) ? VERSIONING_ON : VERSIONING_OFF;
	s3_of(t)->erases_versions = result == FAIL_NONE && *out == VERSIONING_ON;
	s3_request_finish(&get);
	return result == FAIL_REFUSED ? FAIL_NONE : result;
}

/* Length and checksums of an upload, for verification. */
struct sent {
	uint64_t len;
	EVP_MD_CTX *sum;
	uint8_t md5[S3_MD5_LEN]; /* of a single-part upload */
	struct buf parts;        /* the MD5s of the parts of a multipart upload */
	unsigned parts_n;
};

/* Uses GLib, because OpenSSL has no MD5 in FIPS mode. */
static void md5_of(struct view v, uint8_t to[S3_MD5_LEN])
{
	GChecksum *md5 = g_checksum_new(G_CHECKSUM_MD5);
	gsize len = S3_MD5_LEN;

	g_checksum_update(md5, v.at, (gssize)v.len);
	g_checksum_get_digest(md5, to, &len);
	g_checksum_free(md5);
}

static bool etag_fits(const char *etag, const struct sent *sent)
{
	uint8_t md5[S3_MD5_LEN];
	struct buf expected;
	bool fits;

	memcpy(md5, sent->md5, S3_MD5_LEN);
	if (sent->parts_n > 0)
		md5_of(buf_view(&sent->parts), md5);
	buf_init(&expected, S3_ETAG_MAX);
	buf_hex(&expected, view_of(md5, S3_MD5_LEN));
	if (sent->parts_n > 0)
		buf_printf(&expected, "-%u", sent->parts_n);
	fits = view_equal_nocase(buf_view(&expected), view_str(etag));
	buf_finish(&expected);
	return fits;
}

struct sum_sink {
	struct backup_sink sink;
	EVP_MD_CTX *sum;
};

static enum fail add_to_sum(struct backup_sink *s, struct view octets, struct failure *why)
{
	(void)why;
	(void)EVP_DigestUpdate(((struct sum_sink *)s)->sum, octets.at, octets.len);
	return FAIL_NONE;
}

/* (S2) */
static enum fail compare(struct s3 *s, const char *name, struct sent *sent, struct failure *why)
{
	struct s3_request head = { .method = "HEAD", .name = name };
	struct sum_sink sink = { .sink = { add_to_sum } };
	uint8_t sum[BACKUP_SHA256_LEN], seen[BACKUP_SHA256_LEN];
	enum fail result = tell(s, &head, why);

	if (result == FAIL_NOTFOUND)
		return fail_with(why, FAIL_CORRUPT, "%s%s accepted %s but did not store it: check the endpoint",
				 s->client.endpoint, s->client.path, name);
	if (result != FAIL_NONE)
		return result;
	if (head.len != sent->len)
		return fail_with(why, FAIL_CORRUPT,
				 "%s%s has stored %" PRIu64 " bytes of %s, which has %" PRIu64 ": check the server",
				 s->client.endpoint, s->client.path, head.len, name, sent->len);
	if (etag_fits(head.etag, sent))
		return FAIL_NONE;
	sink.sum = backup_sha256_begin();
	result = s3_get(&s->target, name, &sink.sink, why);
	backup_sha256_end(&sink.sum, seen);
	backup_sha256_end(&sent->sum, sum);
	if (result == FAIL_NONE && memcmp(sum, seen, BACKUP_SHA256_LEN) != 0)
		return fail_with(why, FAIL_CORRUPT,
				 "%s%s stored data for %s that differs from what was uploaded: check the server",
				 s->client.endpoint, s->client.path, name);
	return result;
}

static enum fail put_whole(struct s3 *s, const char *name, struct view body, struct sent *sent, struct failure *why)
{
	struct s3_request put = { .method = "PUT", .name = name, .body = body, .md5 = sent->md5 };

	md5_of(body, sent->md5);
	return tell(s, &put, why);
}

/* Appends a part to the body of CompleteMultipartUpload. */
static void name_part(struct buf *list, unsigned number, const char *etag)
{
	buf_printf(list, "<Part><PartNumber>%u</PartNumber><ETag>\"%s\"</ETag></Part>", number, etag);
}

static enum fail put_part(struct s3 *s, const char *name, const char *upload, struct view body, struct sent *sent,
			  struct buf *list, struct failure *why)
{
	char query[600];
	uint8_t md5[S3_MD5_LEN];
	struct s3_request put = { .method = "PUT", .name = name, .query = query, .body = body, .md5 = md5 };
	enum fail result;

	if (sent->parts_n == PARTS_MAX)
		return fail_with(why, FAIL_REFUSED, "%s is larger than %u parts of %s", name, PARTS_MAX,
				 units_size(PART_LEN).s);
	(void)snprintf(query, sizeof(query), "partNumber=%u&uploadId=%s", sent->parts_n + 1, upload);
	md5_of(body, md5);
	result = tell(s, &put, why);
	if (result != FAIL_NONE)
		return result;
	buf_put(&sent->parts, view_of(md5, sizeof(md5)));
	name_part(list, ++sent->parts_n, put.etag);
	return FAIL_NONE;
}

static enum fail join_parts(struct s3 *s, const char *name, const char *query, struct view list, struct failure *why)
{
	struct s3_request join = {
		.method = "POST", .name = name, .query = query, .body = list, .root = "CompleteMultipartUploadResult"
	};
	enum fail result = tell(s, &join, why);

	/* A missing upload may have been completed by an attempt whose response was lost; (S2) checks. */
	return result == FAIL_NOTFOUND ? FAIL_NONE : result;
}

/* `piece` holds the first part, and is reused for the others. */
static enum fail put_parts(struct s3 *s, const char *name, const char *upload, struct backup_source *from,
			   uint8_t *piece, struct sent *sent, struct failure *why)
{
	struct s3_request drop = { .method = "DELETE", .name = name };
	size_t got = PART_LEN;
	char query[600];
	struct buf list;
	enum fail result;

	(void)snprintf(query, sizeof(query), "uploadId=%s", upload);
	drop.query = query;
	buf_init(&list, SIZE_MAX);
	buf_puts(&list, "<CompleteMultipartUpload>");
	do {
		result = put_part(s, name, upload, view_of(piece, got), sent, &list, why);
		if (result != FAIL_NONE || got < PART_LEN)
			break;
		result = backup_source_fill(from, piece, PART_LEN, &got, why);
		(void)EVP_DigestUpdate(sent->sum, piece, got);
		sent->len += got;
	} while (result == FAIL_NONE && got > 0);
	buf_puts(&list, "</CompleteMultipartUpload>");
	if (result == FAIL_NONE)
		result = join_parts(s, name, query, buf_view(&list), why);
	buf_finish(&list);
	if (result != FAIL_NONE)
		(void)tell(s, &drop, NULL);
	return result;
}

static void drop_upload(struct s3 *s, const struct xml_element *upload)
{
	char name[BACKUP_NAME_MAX + 1];
	struct s3_request drop = { .method = "DELETE", .name = name };
	struct buf query;

	(void)snprintf(name, sizeof(name), "%.*s",
		       VIEW_FMT(view_sub(xml_child_text(upload, "Key"), strlen(s->client.prefix), BACKUP_NAME_MAX)));
	if (!backup_name_is_valid(name))
		return;
	buf_init(&query, SIZE_MAX);
	buf_puts(&query, "uploadId=");
	percent_encode(&query, xml_child_text(upload, "UploadId"), PERCENT_UNRESERVED);
	buf_putc(&query, '\0');
	drop.query = (const char *)query.at;
	(void)tell(s, &drop, NULL);
	buf_finish(&query);
}

/* Aborts multipart uploads that are a day old: parts left by a killed node cost money, and appear in no object listing.
 * Does nothing if the server cannot list uploads. */
static void drop_old_uploads(struct s3 *s)
{
	const struct rfc3339_text day_ago = rfc3339_format(time(NULL) - UPLOAD_LIFE_S);
	const struct view before = view_of(day_ago.s, strcspn(day_ago.s, "Z"));
	struct s3_request list = { .method = "GET", .root = "ListMultipartUploadsResult" };
	struct buf query;

	buf_init(&query, SIZE_MAX);
	buf_puts(&query, "prefix=");
	percent_encode(&query, view_str(s->client.prefix), PERCENT_UNRESERVED);
	buf_puts(&query, "&uploads=");
	buf_putc(&query, '\0');
	list.query = (const char *)query.at;
	if (s3_request_try(&s->client, &list, NULL) == FAIL_NONE)
		for (const struct xml_element *upload = list.document->children; upload; upload = upload->next) {
			struct view began = xml_child_text(upload, "Initiated");

			if (began.len > 0 && view_compare(began, before) < 0)
				drop_upload(s, upload);
		}
	s3_request_finish(&list);
	buf_finish(&query);
}

static enum fail begin_parts(struct s3 *s, const char *name, struct buf *upload, struct failure *why)
{
	struct s3_request begin = {
		.method = "POST", .name = name, .query = "uploads=", .root = "InitiateMultipartUploadResult"
	};
	enum fail result;

	drop_old_uploads(s);
	result = s3_request_run(&s->client, &begin, why);
	if (result == FAIL_NONE) {
		percent_encode(upload, xml_child_text(begin.document, "UploadId"), PERCENT_UNRESERVED);
		if (upload->len == 0 || !buf_fits(upload))
			result = fail_with(why, FAIL_REFUSED, "%s does not support multipart uploads",
					   s->client.endpoint);
		buf_putc(upload, '\0');
	}
	s3_request_finish(&begin);
	return result;
}

static enum fail put_new(struct s3 *s, const char *name, struct backup_source *from, struct sent *sent,
			 struct failure *why)
{
	uint8_t *piece = mem_alloc(PART_LEN);
	struct buf upload;
	size_t got = 0;
	enum fail result;

	buf_init(&upload, 512);
	result = backup_source_fill(from, piece, PART_LEN, &got, why);
	if (result == FAIL_NONE) {
		(void)EVP_DigestUpdate(sent->sum, piece, got);
		sent->len = got;
		if (got < PART_LEN)
			result = put_whole(s, name, view_of(piece, got), sent, why);
		else
			result = begin_parts(s, name, &upload, why);
	}
	if (result == FAIL_NONE && upload.len > 0)
		result = put_parts(s, name, (const char *)upload.at, from, piece, sent, why);
	buf_finish(&upload);
	mem_free(piece);
	return result;
}

/* Removing. */

static bool is_marker(struct view name)
{
	return name.len > strlen(MARKER) && view_equal(view_from(name, name.len - strlen(MARKER)), VIEW(MARKER));
}

/* (S4) */
static enum fail delete_or_hide(struct s3 *s, const char *name, struct failure *why)
{
	enum fail result = delete_object(s, name, why);
	char marker[BACKUP_NAME_MAX + 1];
	struct sent sent;

	if (result != FAIL_CONFLICT || s->target.access == BACKUP_PRUNING)
		return result;
	if (snprintf(marker, sizeof(marker), "%s" MARKER, name) >= (int)sizeof(marker))
		return fail_with(why, FAIL_REFUSED, "%s is under retention, and cannot be removed", name);
	result = check_exists(s, marker, why);
	if (result == FAIL_NONE)
		return fail_with(why, FAIL_NOTFOUND, "%s is already removed", name);
	return result == FAIL_NOTFOUND ? put_whole(s, marker, VIEW_NONE, &sent, why) : result;
}

static enum fail s3_remove(struct backup_target *t, const char *name, struct failure *why)
{
	struct s3 *s = s3_of(t);
	enum fail result = s->erases_versions ? s3_versions_erase(&s->client, name, why) : FAIL_NONE;

	if (result == FAIL_NONE)
		result = check_exists(s, name, why); /* DELETE also succeeds for a missing file */
	if (s->erases_versions && result == FAIL_NONE)
		return fail_with(why, FAIL_LATER, "the bucket has %s, but lists no version of it", name);
	if (s->erases_versions && result == FAIL_NOTFOUND)
		return FAIL_NONE;
	return result == FAIL_NONE ? delete_or_hide(s, name, why) : result;
}

static enum fail s3_put(struct backup_target *t, const char *name, struct backup_source *from, struct failure *why)
{
	struct s3 *s = s3_of(t);
	struct sent sent = { 0 };
	enum fail result = check_exists(s, name, why);

	if (result == FAIL_NONE)
		return fail_with(why, FAIL_EXISTS, "%s already exists", name);
	if (result != FAIL_NOTFOUND)
		return result;
	sent.sum = backup_sha256_begin();
	buf_init(&sent.parts, SIZE_MAX);
	result = put_new(s, name, from, &sent, why);
	if (result == FAIL_NONE) {
		result = compare(s, name, &sent, why);
		if (result == FAIL_CORRUPT)
			(void)delete_or_hide(s, name, NULL);
	}
	buf_finish(&sent.parts);
	EVP_MD_CTX_free(sent.sum);
	return result;
}

/* Listing. */

static enum fail bad_listing(const struct s3 *s, const char *what, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "%s%s sends a listing %s: the server must support ListObjectsV2",
			 s->client.endpoint, s->client.path, what);
}

/* Adds the files of one page, and replaces `token` with that of the next; empty: there is none.  (S3) */
static enum fail read_page(const struct s3 *s, const struct xml_element *page, struct backup_files *out,
			   struct buf *token, struct failure *why)
{
	struct view prefix = view_str(s->client.prefix), next = xml_child_text(page, "NextContinuationToken");
	struct view truncated = view_trim(xml_child_text(page, "IsTruncated"));

	for (const struct xml_element *e = page->children; e; e = e->next) {
		struct view key = xml_child_text(e, "Key");
		struct backup_file *file;
		uint64_t len;

		if (!xml_is_named(e, "Contents"))
			continue;
		if (key.len == 0 || !view_decimal(view_trim(xml_child_text(e, "Size")), UINT64_MAX, &len))
			return bad_listing(s, "with an entry that has no name or size", why);
		file = view_starts(key, prefix) ? backup_files_add(out, view_from(key, prefix.len), len) : NULL;
		if (file)
			file->stored_s = s3_entry_time(e);
	}
	if (view_equal_nocase(truncated, VIEW("false")))
		next = VIEW_NONE;
	else if (truncated.len > 0 && next.len == 0)
		return bad_listing(s, "that is truncated, without a continuation token", why);
	if (next.len > 0 && view_equal(next, buf_view(token)))
		return bad_listing(s, "that repeats a page", why);
	buf_clear(token);
	buf_put(token, next);
	return FAIL_NONE;
}

static enum fail list_page(struct s3 *s, struct backup_files *out, struct buf *token, struct failure *why)
{
	struct s3_request list = { .method = "GET", .root = "ListBucketResult" };
	struct buf query;
	enum fail result;

	buf_init(&query, SIZE_MAX);
	if (token->len > 0) {
		buf_puts(&query, "continuation-token=");
		percent_encode(&query, buf_view(token), PERCENT_UNRESERVED);
		buf_putc(&query, '&');
	}
	buf_puts(&query, "delimiter=%2F&list-type=2&prefix=");
	percent_encode(&query, view_str(s->client.prefix), PERCENT_UNRESERVED);
	buf_putc(&query, '\0');
	list.query = (const char *)query.at;
	result = s3_request_run(&s->client, &list, why);
	if (result == FAIL_NONE)
		result = read_page(s, list.document, out, token, why);
	s3_request_finish(&list);
	buf_finish(&query);
	return result;
}

/* Lists by name, with the markers and the files that they hide. */
static enum fail list_objects(struct s3 *s, struct backup_files *out, struct failure *why)
{
	unsigned pages = 0;
	struct buf token;
	enum fail result;

	buf_init(&token, SIZE_MAX);
	do
		result =
			++pages > PAGES_MAX ? bad_listing(s, "that does not end", why) : list_page(s, out, &token, why);
	while (result == FAIL_NONE && token.len > 0);
	buf_finish(&token);
	backup_files_sort(out);
	return result;
}

/* The versions are listed first, so that a file which is uploaded meanwhile does not count as deleted. */
enum fail backup_s3_list_deleted(struct backup_target *t, struct backup_files *out, struct failure *why)
{
	struct backup_files versions = { 0 }, objects = { 0 };
	enum bucket_versioning versioning = VERSIONING_UNKNOWN;
	enum fail result = backup_s3_prepare_erasing(t, &versioning, why);

	if (versioning != VERSIONING_ON)
		return result;
	result = s3_versions_list(&s3_of(t)->client, &versions, NULL, why);
	if (result == FAIL_NONE)
		result = list_objects(s3_of(t), &objects, why);
	for (size_t i = 0; result == FAIL_NONE && i < versions.n; i++)
		if (!backup_files_find(&objects, versions.at[i].name))
			(void)backup_files_add(out, view_str(versions.at[i].name), versions.at[i].len);
	backup_files_finish(&objects);
	backup_files_finish(&versions);
	return result;
}

static bool is_hidden(const struct backup_files *objects, const char *name)
{
	char marker[BACKUP_NAME_MAX + sizeof(MARKER)];

	(void)snprintf(marker, sizeof(marker), "%s" MARKER, name);
	return backup_files_find(objects, marker);
}

/* (S5) */
static bool is_listed(const struct s3 *s, const struct backup_files *objects, const struct backup_file *file)
{
	if (is_marker(view_str(file->name)))
		return false;
	if (s->as_of)
		return file->stored_s <= s->as_of;
	return s->target.access == BACKUP_PRUNING || !is_hidden(objects, file->name);
}

static enum fail s3_list(struct backup_target *t, struct backup_files *out, struct failure *why)
{
	struct backup_files objects = { 0 };
	struct s3 *s = s3_of(t);
	enum fail result = s->as_of ? s3_versions_list(&s->client, &objects, s->versions, why) : FAIL_NOTFOUND;

	if (result == FAIL_NOTFOUND)
		result = list_objects(s, &objects, why);
	for (size_t i = 0; result == FAIL_NONE && i < objects.n; i++) {
		const struct backup_file *file = &objects.at[i];

		if (is_listed(s, &objects, file))
			backup_files_add(out, view_str(file->name), file->len)->stored_s = file->stored_s;
	}
	backup_files_finish(&objects);
	return result;
}

/* (S4) A marker is deleted only after its file, which would otherwise reappear. */
static enum fail delete_hidden(struct s3 *s, const struct backup_files *objects, const char *marker,
			       struct failure *why)
{
	char *name = mem_str(view_of(marker, strlen(marker) - strlen(MARKER)));
	enum fail result = backup_files_find(objects, name) ? delete_object(s, name, why) : FAIL_NONE;

	mem_free(name);
	if (result == FAIL_NONE || result == FAIL_NOTFOUND)
		result = delete_object(s, marker, why);
	return result == FAIL_NOTFOUND ? FAIL_NONE : result;
}

static enum fail s3_compact(struct backup_target *t, const char *keep, struct failure *why)
{
	struct backup_files objects = { 0 };
	struct s3 *s = s3_of(t);
	enum fail result = t->access == BACKUP_FULL_ACCESS ? list_objects(s, &objects, why) : FAIL_NONE; /* (S5) */
	unsigned locked = 0;

	(void)keep;
	for (size_t i = 0; result == FAIL_NONE && i < objects.n && locked < LOCKED_MAX; i++) {
		if (is_marker(view_str(objects.at[i].name)))
			result = delete_hidden(s, &objects, objects.at[i].name, why);
		if (result == FAIL_CONFLICT) {
			locked++;
			result = FAIL_NONE;
		}
	}
	backup_files_finish(&objects);
	return result;
}

/* Only a listing shows that the endpoint is S3 at all: any web server answers HEAD. */
static enum fail s3_begin(struct backup_target *t, struct failure *why)
{
	struct backup_files objects = { 0 };
	enum fail result = list_objects(s3_of(t), &objects, why);

	backup_files_finish(&objects);
	return result;
}

static void s3_close(struct backup_target *t)
{
	s3_client_finish(&s3_of(t)->client);
	g_hash_table_unref(s3_of(t)->versions);
	mem_free(t);
}

static const struct backup_backend_ops s3_calls = {
	s3_close, s3_begin, s3_put, s3_get, s3_list, s3_remove, s3_compact
};

enum fail backup_open_s3(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			 struct failure *why)
{
	struct s3 *s = mem_zalloc(sizeof(*s));
	enum fail result = s3_client_init(&s->client, &s->target, p, secret, why);

	if (result != FAIL_NONE) {
		mem_free(s);
		return result;
	}
	s->target.calls = &s3_calls;
	s->as_of = p->as_of;
	s->versions = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
	*out = &s->target;
	return FAIL_NONE;
}
