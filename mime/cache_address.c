#include "mime/cache_address.h"

#include "mailbox/seal/seal_box.h"

#include "lib/base/banned.h"

struct box_context {
	struct oid id;
	uint8_t kind;
};

struct cache_address cache_address_of(const struct message *m, const struct seal_keys *keys)
{
	if (!message_is_sealed(m))
		return (struct cache_address){ .id = m->blob };
	return (struct cache_address){ m->parts, true, seal_keys_derived(keys, &m->key, SEAL_USE_SUMMARIES) };
}

bool cache_address_get(const struct cache_address *a, struct summary_reader *r, enum cached_kind kind, struct view *out)
{
	const struct box_context context = { a->id, (uint8_t)kind };
	struct view box;

	if (!a->is_sealed)
		return summary_reader_get(r, kind, &a->id, out);
	/* The reader lends a copy of the record, so the box is opened in place. */
	if (!a->key || !summary_reader_get(r, kind, &a->id, &box) ||
	    !seal_box_open(a->key, view_of(&context, sizeof(context)), box, (uint8_t *)box.at))
		return false;
	*out = view_sub(box, 0, box.len - SEAL_BOX_OVERHEAD);
	return true;
}

bool cache_address_copy(const struct cache_address *a, struct summary_cache *c, enum cached_kind kind, struct buf *out)
{
	struct summary_reader reader;
	struct view value;
	bool is_found;

	summary_reader_begin(c, &reader);
	is_found = cache_address_get(a, &reader, kind, &value);
	if (is_found)
		buf_put(out, value);
	summary_reader_end(&reader);
	return is_found;
}

bool cache_address_prepare(const struct cache_address *a, struct summary_entry *e, struct arena *arena)
{
	struct view *const values[CACHED_KINDS] = { &e->summary, &e->texts,  &e->ordering,
						    &e->outline, &e->header, &e->listing };

	if (a->is_sealed && !a->key)
		return false;
	e->blob = a->id;
	for (enum cached_kind kind = 0; a->is_sealed && kind < CACHED_KINDS; kind++) {
		const struct box_context context = { a->id, (uint8_t)kind };
		const size_t len = values[kind]->len + SEAL_BOX_OVERHEAD;
		uint8_t *box;

		if (values[kind]->len == 0)
			continue;
		box = arena_alloc(arena, len);
		seal_box_make(a->key, view_of(&context, sizeof(context)), *values[kind], box);
		*values[kind] = view_of(box, len);
	}
	return true;
}
