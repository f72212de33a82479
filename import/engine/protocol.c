#include "import/engine/protocol.h"

#include "objstore/octets.h"
#include "objstore/oid.h"

#include "lib/base/banned.h"

#define FIXED 23u /* bytes before the keywords */

void import_listed_put(struct buf *b, const struct import_listed *m)
{
	struct view keywords = view_sub(m->keywords, 0, IMPORT_KEYWORDS_MAX);
	uint8_t head[FIXED];

	put_be64(head, m->key);
	put_be32(head + 8, m->uid);
	put_be64(head + 12, (uint64_t)m->date);
	head[20] = (uint8_t)m->flags;
	head[21] = (uint8_t)(keywords.len >> 8);
	head[22] = (uint8_t)keywords.len;
	buf_put(b, view_of(head, sizeof(head)));
	buf_put(b, keywords);
}

bool import_listed_next(struct view *list, struct import_listed *out)
{
	size_t len;

	if (list->len < FIXED)
		return false;
	out->key = get_be64(list->at);
	out->uid = get_be32(list->at + 8);
	out->date = (int64_t)get_be64(list->at + 12);
	out->flags = list->at[20] & FLAGS_SYSTEM;
	len = (size_t)list->at[21] << 8 | list->at[22];
	out->keywords = view_sub(*list, FIXED, len);
	*list = view_from(*list, FIXED + len);
	return out->keywords.len == len;
}

uint64_t import_key(struct view key)
{
	struct oid id = object_id(OBJECT_BLOB, key);

	return get_be64(id.at);
}
