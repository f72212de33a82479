/* replicate/derive.c - pieces from whole messages (derive.h). */
#include "replicate/derive.h"

#include "mime/pieces.h"

#include "lib/base/banned.h"

static void cut(struct deriver *d, const struct oid *message)
{
	struct buf bytes;

	parts_unref(&d->parts);
	d->message = *message;
	buf_init(&bytes, OBJECT_LEN_MAX);
	if (objstore_read(d->store, message, NULL, &bytes, NULL) == FAIL_NONE)
		d->parts = pieces_cut(buf_view(&bytes));
	buf_finish(&bytes);
}

struct blob *derive_piece(struct deriver *d, const struct oid *message, const struct oid *piece)
{
	if (!objstore_has(d->store, message))
		return NULL;
	if (!oid_equal(message, &d->message))
		cut(d, message);
	for (size_t i = 0; d->parts && i < d->parts->n; i++)
		if (oid_equal(&d->parts->pieces[i]->id, piece))
			return d->parts->pieces[i];
	return NULL;
}

void deriver_finish(struct deriver *d)
{
	parts_unref(&d->parts);
}
