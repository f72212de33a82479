#include "backup/s3_versions.h"

#include "backup/backend.h"
#include "lib/base/percent.h"

#include "lib/base/banned.h"

#define PAGES_MAX  100000u /* ours: a hundred million versions */
#define ERASED_MAX 100u    /* versions of one file; ours: it is uploaded once, apart from retries */

struct version_listing {
	struct s3_client *client;
	struct backup_files *files;
	GHashTable *queries;
	struct buf query; /* of the next page; empty: there is none */
};

static enum fail bad_listing(const struct s3_client *c, const char *what, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "%s%s sends a listing of versions %s", c->endpoint, c->path, what);
}

static void put_query(struct buf *out, const struct s3_client *c, struct view prefix, struct view key,
		      struct view version)
{
	buf_puts(out, "delimiter=%2F&");
	if (key.len > 0) {
		buf_puts(out, "key-marker=");
		percent_encode(out, key, PERCENT_UNRESERVED);
		buf_putc(out, '&');
	}
	buf_puts(out, "prefix=");
	percent_encode(out, view_str(c->prefix), PERCENT_UNRESERVED);
	percent_encode(out, prefix, PERCENT_UNRESERVED);
	if (version.len > 0) {
		buf_puts(out, "&version-id-marker=");
		percent_encode(out, version, PERCENT_UNRESERVED);
	}
	buf_puts(out, "&versions=");
	buf_putc(out, '\0');
}

static void put_version_query(struct buf *out, const struct xml_element *entry)
{
	const struct view id = xml_child_text(entry, "VersionId");

	buf_puts(out, "versionId=");
	percent_encode(out, id.len > 0 ? id : VIEW("null"), PERCENT_UNRESERVED);
	buf_putc(out, '\0');
}

/* The versions of a file are listed together, newest first. */
static enum fail add_version(struct version_listing *l, const struct xml_element *e, struct failure *why)
{
	const struct view prefix = view_str(l->client->prefix), key = xml_child_text(e, "Key");
	const struct view name = view_from(key, prefix.len);
	struct backup_file *file = l->files->n > 0 ? &l->files->at[l->files->n - 1] : NULL;
	const int64_t stored_s = s3_entry_time(e);
	struct buf query;
	uint64_t len = 0;

	if (key.len == 0 ||
	    (l->queries && (stored_s == 0 || !view_decimal(view_trim(xml_child_text(e, "Size")), UINT64_MAX, &len))))
		return bad_listing(l->client, "with an entry that has no name, size or time", why);
	if (!view_starts(key, prefix))
		return FAIL_NONE;
	if (!file || !view_equal(name, view_str(file->name)))
		file = backup_files_add(l->files, name, len);
	else if (file->stored_s < stored_s)
		return FAIL_NONE;
	if (!file || !l->queries)
		return FAIL_NONE;
	file->len = len;
	file->stored_s = stored_s;
	buf_init(&query, SIZE_MAX);
	put_version_query(&query, e);
	(void)g_hash_table_insert(l->queries, g_strdup(file->name), g_strdup((const char *)query.at));
	buf_finish(&query);
	return FAIL_NONE;
}

static enum fail read_page(struct version_listing *l, const struct xml_element *page, struct failure *why)
{
	const struct view next = xml_child_text(page, "NextKeyMarker");
	enum fail result = FAIL_NONE;

	for (const struct xml_element *e = page->children; e && result == FAIL_NONE; e = e->next)
		if (xml_is_named(e, "Version"))
			result = add_version(l, e, why);
	buf_clear(&l->query);
	if (result != FAIL_NONE || view_equal_nocase(view_trim(xml_child_text(page, "IsTruncated")), VIEW("false")))
		return result;
	if (next.len == 0)
		return bad_listing(l->client, "that is truncated, without a marker", why);
	put_query(&l->query, l->client, VIEW_NONE, next, xml_child_text(page, "NextVersionIdMarker"));
	return FAIL_NONE;
}

static enum fail list_page(struct version_listing *l, struct failure *why)
{
	struct s3_request list = { .method = "GET", .query = (const char *)l->query.at, .root = "ListVersionsResult" };
	enum fail result = s3_request_run(l->client, &list, why);

	if (result == FAIL_NONE)
		result = read_page(l, list.document, why);
	else if (l->files->n == 0 && (list.status == 501 || xml_is_named(list.document, "ListBucketResult")))
		result = FAIL_NOTFOUND;
	s3_request_finish(&list);
	return result;
}

enum fail s3_versions_list(struct s3_client *c, struct backup_files *out, GHashTable *queries, struct failure *why)
{
	struct version_listing l = { c, out, queries };
	enum fail result = FAIL_NONE;

	buf_init(&l.query, SIZE_MAX);
	put_query(&l.query, c, VIEW_NONE, VIEW_NONE, VIEW_NONE);
	for (unsigned pages = 0; result == FAIL_NONE && l.query.len > 0; pages++)
		result = pages < PAGES_MAX ? list_page(&l, why) : bad_listing(c, "that does not end", why);
	buf_finish(&l.query);
	return result;
}

/* Sets `query` to that of the file's oldest version; empty: it has none.  Delete markers come last, because
 * without them a deleted file would reappear. */
static enum fail find_oldest(struct s3_client *c, const char *name, struct buf *query, struct failure *why)
{
	struct s3_request list = { .method = "GET", .root = "ListVersionsResult" };
	const struct xml_element *oldest = NULL;
	enum fail result;

	buf_clear(query);
	put_query(query, c, view_str(name), VIEW_NONE, VIEW_NONE);
	list.query = (const char *)query->at;
	result = s3_request_run(c, &list, why);
	for (const struct xml_element *e = result == FAIL_NONE ? list.document->children : NULL; e; e = e->next)
		if (view_equal(view_from(xml_child_text(e, "Key"), strlen(c->prefix)), view_str(name)) &&
		    (xml_is_named(e, "Version") || !xml_is_named(oldest, "Version")))
			oldest = e;
	buf_clear(query);
	if (oldest)
		put_version_query(query, oldest);
	s3_request_finish(&list);
	return result == FAIL_NOTFOUND ? bad_listing(c, "with the status 404", why) : result;
}

/* The current version goes last, so that the file is still listed after an interruption. */
enum fail s3_versions_erase(struct s3_client *c, const char *name, struct failure *why)
{
	enum fail result;
	struct buf query;

	buf_init(&query, SIZE_MAX);
	for (unsigned n = 0; (result = find_oldest(c, name, &query, why)) == FAIL_NONE && query.len > 0; n++) {
		struct s3_request erase = { .method = "DELETE", .name = name, .query = (const char *)query.at };

		result = n < ERASED_MAX ? s3_request_run(c, &erase, why) : bad_listing(c, "that it has deleted", why);
		s3_request_finish(&erase);
		if (result != FAIL_NONE && result != FAIL_NOTFOUND)
			break;
	}
	buf_finish(&query);
	return result;
}
