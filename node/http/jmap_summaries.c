#include "node/http/jmap_summaries.h"

#include "mime/excerpt.h"
#include "mime/isolation.h"
#include "mime/mime.h"
#include "mime/summarizer.h"

#include "lib/base/banned.h"

/* False: there is no helper. */
static bool build_and_keep(struct node *n, const struct cache_address *address, struct view excerpt,
			   enum cached_kind kind, struct buf *out)
{
	const unsigned substitutes = parse_substitutes();
	struct summary_entry entry = { 0 };
	struct arena boxes;
	struct buf summary;

	buf_init(&summary, SIZE_MAX);
	if (kind == CACHED_ORDERING) {
		ordering_build(excerpt, out);
		entry.ordering = buf_view(out);
	} else {
		summary_build(excerpt, &summary, out);
		entry.summary = buf_view(&summary);
		entry.texts = buf_view(out);
	}
	arena_init(&boxes);
	if (parse_substitutes() == substitutes && cache_address_prepare(address, &entry, &boxes))
		summarizer_keep(n->summarizer, &entry);
	arena_finish(&boxes);
	buf_finish(&summary);
	return parse_check(NULL) == FAIL_NONE;
}

bool jmap_summaries_read(struct node *n, struct seal_keys *keys, const struct mail_copy *c, enum cached_kind kind,
			 struct buf *out)
{
	const struct cache_address address = mail_copy_cache_address(c, keys);
	struct source local;
	struct buf excerpt;
	bool is_read;

	if (cache_address_copy(&address, n->cache, kind, out))
		return true;
	if (kind != CACHED_TEXTS && kind != CACHED_ORDERING)
		return false;
	source_blocking(&local, n->store);
	local.keys = keys;
	buf_init(&excerpt, OBJECT_LEN_MAX);
	is_read = excerpt_read(&local, &c->stored, &excerpt, NULL) == FAIL_NONE &&
		  build_and_keep(n, &address, buf_view(&excerpt), kind, out);
	buf_finish(&excerpt);
	return is_read;
}
