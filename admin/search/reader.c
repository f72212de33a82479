#include "admin/search/reader.h"

#include "mime/accents.h"
#include "mime/cache_address.h"
#include "mime/excerpt.h"
#include "mime/listing.h"
#include "mime/outline.h"
#include "mime/scan.h"

#include "lib/base/banned.h"

void search_reader_init(struct search_reader *r, struct node_host *host, struct seal_keys *keys)
{
	*r = (struct search_reader){ .host = host };
	source_blocking(&r->local, host->store);
	r->local.keys = keys;
	arena_init(&r->arena);
	buf_init(&r->excerpt, OBJECT_LEN_MAX);
	buf_init(&r->outline, OUTLINE_LEN_MAX);
	buf_init(&r->summary, MIME_SUMMARY_MAX);
	buf_init(&r->texts, MIME_SUMMARY_MAX);
}

void search_reader_finish(struct search_reader *r)
{
	buf_finish(&r->texts);
	buf_finish(&r->summary);
	buf_finish(&r->outline);
	buf_finish(&r->excerpt);
	search_question_finish(&r->question);
	arena_finish(&r->arena);
}

void search_reader_enter(struct search_reader *r, struct view user, unsigned position, const struct mailbox_info *info)
{
	search_question_finish(&r->question);
	arena_reset(&r->arena);
	r->mailbox = position;
	r->question = (struct search_question){
		.user = user, .keys = r->local.keys, .mailbox = info->id, .uidvalidity = info->uidvalidity
	};
	if (r->host->ask_index && r->query->n_slots > 0 && info->messages > 0) {
		query_fill_question(r->query, &r->arena, &r->question);
		r->host->ask_index(r->host, &r->question);
	}
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static void begin_message(struct search_reader *r, const struct message *m)
{
	r->message = m;
	r->lack.class = FAIL_NONE;
	buf_clear(&r->excerpt);
	buf_clear(&r->outline);
	buf_clear(&r->summary);
	buf_clear(&r->texts);
}

/* Fills `out`, unless it is filled. */
static bool read_cached(const struct search_reader *r, enum cached_kind kind, struct buf *out)
{
	const struct cache_address address = cache_address_of(r->message, r->local.keys);

	return out->len > 0 || (r->host->summaries && cache_address_copy(&address, r->host->summaries, kind, out));
}

static bool read_outline(struct search_reader *r, struct outline *out)
{
	return source_has_remote_bodies(&r->local) && read_cached(r, CACHED_OUTLINE, &r->outline) &&
	       outline_open(buf_view(&r->outline), out) == FAIL_NONE && out->size == r->message->size;
}

/* Tries only once for a message. */
static enum fail read_excerpt(struct search_reader *r)
{
	if (r->excerpt.len == 0 && r->lack.class == FAIL_NONE)
		r->lack.class = excerpt_read(&r->local, message_stored(r->message), &r->excerpt, &r->lack);
	return r->lack.class;
}

static enum fail message_content(void *ctx, struct view *bytes, struct summary *summary, struct failure *why)
{
	struct search_reader *r = ctx;
	const enum fail f = read_excerpt(r);
	struct outline outline;

	(void)why;
	if (f == FAIL_NONE)
		*bytes = buf_view(&r->excerpt);
	else if (read_outline(r, &outline))
		*bytes = outline.skeleton;
	else
		return f;
	if (r->summary.len == 0) {
		buf_clear(&r->texts);
		summary_build(*bytes, &r->summary, &r->texts);
	}
	return summary_open(buf_view(&r->summary), summary);
}

static enum fail message_texts(void *ctx, struct summary_texts *out, struct failure *why)
{
	struct search_reader *r = ctx;
	struct summary summary;
	struct view bytes;
	enum fail f;

	if (read_cached(r, CACHED_TEXTS, &r->texts) && summary_texts_open(buf_view(&r->texts), out) == FAIL_NONE)
		return FAIL_NONE;
	f = message_content(r, &bytes, &summary, why);
	return f == FAIL_NONE ? summary_texts_open(buf_view(&r->texts), out) : f;
}

struct view search_reader_header(struct search_reader *r, const struct message *m)
{
	struct outline outline;

	begin_message(r, m);
	if (read_outline(r, &outline))
		return outline.skeleton;
	return read_excerpt(r) == FAIL_NONE ? buf_view(&r->excerpt) : VIEW("");
}

/* Conditions. ------------------------------------------------------------------------------------------------------ */

static enum query_hint message_hint(void *ctx, unsigned slot)
{
	const struct search_reader *r = ctx;

	return query_index_hint(&r->question, slot, r->message->uid);
}

static bool has_file_name(struct search_reader *r, const struct query_node *node, struct view names)
{
	const struct typed_condition *c = node->arg;

	return names.len > 0 && (node->pattern ? pattern_matches(&r->query->work, node->pattern, names)
					       : c->folded.len == 0 || accents_ignored_contains(names, c->folded));
}

static enum fail build_listing(struct search_reader *r, struct buf *out)
{
	struct outline outline;
	struct scan scan;

	if (read_outline(r, &outline))
		(void)outline_scan(&outline, &scan);
	else if (read_excerpt(r) == FAIL_NONE)
		scan_init(&scan, buf_view(&r->excerpt), SCAN_ALL);
	else
		return r->lack.class;
	listing_put(&scan, VIEW(""), out);
	scan_finish(&scan);
	return FAIL_NONE;
}

static enum fail test_parts(struct search_reader *r, const struct query_node *node, bool *match)
{
	const struct typed_condition *c = node->arg;
	struct listing listing;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, SIZE_MAX);
	f = read_cached(r, CACHED_LISTING, &bytes) ? FAIL_NONE : build_listing(r, &bytes);
	if (f == FAIL_NONE)
		*match = listing_open(buf_view(&bytes), &listing) &&
			 (c->kind == TYPED_ATTACHMENT ? listing.has_attachment
						      : has_file_name(r, node, listing.file_names));
	buf_finish(&bytes);
	return f;
}

static enum fail message_test(void *ctx, const struct query_node *node, bool *match, struct failure *why)
{
	struct search_reader *r = ctx;
	const struct search_name *name = &r->names[node - r->query->nodes];
	const struct typed_condition *c = node->arg;

	(void)why;
	switch (c->kind) {
	case TYPED_FOLDER:
		*match = name->mailboxes[r->mailbox];
		break;
	case TYPED_LABEL:
		*match = message_has_keyword(r->message, name->keyword);
		break;
	case TYPED_FLAG:
	case TYPED_NO_FLAG:
		*match = ((r->message->flags & c->flag) != 0) == (c->kind == TYPED_FLAG);
		break;
	case TYPED_ATTACHMENT:
	case TYPED_FILE_NAME:
		return test_parts(r, node, match);
	}
	return FAIL_NONE;
}

bool search_reader_matches(struct search_reader *r, const struct message *m)
{
	/* The syntax has no QUERY_HEADER. */
	static const struct query_reader reader = { message_texts, NULL, message_content, message_hint, message_test };
	const struct query_message message = { m->uid, m->size, m->date, &reader, r };
	unsigned at = query_begin(r->query);

	begin_message(r, m);
	while (at < QUERY_MISMATCH)
		if (query_step(r->query, &message, &at, NULL) != FAIL_NONE)
			return false;
	return at == QUERY_MATCH;
}
