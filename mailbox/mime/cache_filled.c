/* mailbox/mime/cache_filled.c - notes the accounts whose summaries are in the cache, as entries of that cache. */
#include <xxhash.h>

#include "mailbox/mime/cache.h"
#include "mailbox/mime/cache_files.h"

#include "lib/base/banned.h"

static struct oid key_of(struct view user)
{
	const uint64_t hash = XXH3_64bits(user.at, user.len);
	struct oid key = { CACHE_FILLED_PREFIX };

	memcpy(key.at + OID_LEN - sizeof(hash), &hash, sizeof(hash));
	return key;
}

bool summary_cache_is_filled(struct summary_cache *c, struct view user)
{
	const struct oid key = key_of(user);
	struct summary_reader reader;
	struct view value;
	bool is_filled;

	summary_reader_begin(c, &reader);
	is_filled = summary_reader_get(&reader, CACHED_SUMMARY, &key, &value);
	summary_reader_end(&reader);
	return is_filled;
}

enum fail summary_cache_note_filled(struct summary_cache *c, struct view user, struct failure *why)
{
	if (summary_cache_is_filled(c, user))
		return FAIL_NONE;
	return summary_cache_put(c, &(struct summary_entry){ key_of(user), VIEW("filled") }, 1, why);
}
