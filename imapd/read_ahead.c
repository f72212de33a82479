#include "imapd/read_ahead.h"

#include "lib/base/array.h"

#include "lib/base/banned.h"

void read_ahead_keep(struct read_ahead *a, const struct oid *blob, struct buf *bytes)
{
	ARRAY_RESERVE(a->at, a->n, a->capacity, 16);
	a->at[a->n++] = (struct read_ahead_entry){ *blob, *bytes };
	buf_init(bytes, bytes->max);
}

bool read_ahead_take(struct read_ahead *a, const struct oid *blob, struct buf *out)
{
	for (size_t i = 0; i < a->n; i++)
		if (oid_equal(&a->at[i].blob, blob)) {
			buf_finish(out);
			*out = a->at[i].bytes;
			a->at[i] = a->at[--a->n];
			return true;
		}
	return false;
}

void read_ahead_finish(struct read_ahead *a)
{
	for (size_t i = 0; i < a->n; i++)
		buf_finish(&a->at[i].bytes);
	mem_free(a->at);
	*a = (struct read_ahead){ 0 };
}
