#include "objstore/borrowed.h"

#include <uthash.h>

#include "lib/base/limits.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define BYTES_MAX (2 * (size_t)MESSAGE_LEN_MAX) /* a reader needs all pieces of a message at once; ours */

struct borrowed_blob {
	UT_hash_handle hh;
	struct blob *blob;
};

static struct borrowed_blob *find_locked(const struct borrowed *b, const struct oid *id)
{
	struct borrowed_blob *e;

	HASH_FIND(hh, b->table, id, sizeof(*id), e);
	return e;
}

static void trim_locked(struct borrowed *b, size_t bytes_max)
{
	struct borrowed_blob *e, *next;

	HASH_ITER(hh, b->table, e, next) {
		if (b->bytes <= bytes_max)
			break;
		HASH_DEL(b->table, e);
		b->bytes -= sizeof(*e) + e->blob->len;
		blob_unref(&e->blob);
		mem_free(e);
	}
}

void objstore_borrow(struct objstore *s, const struct change *c)
{
	struct borrowed *b = &s->borrowed;

	pthread_mutex_lock(&b->lock);
	for (size_t i = 0; i < c->n_blobs; i++) {
		struct borrowed_blob *e;

		if (find_locked(b, &c->blobs[i]->id))
			continue;
		e = mem_zalloc(sizeof(*e));
		e->blob = blob_ref(c->blobs[i]);
		HASH_ADD_KEYPTR(hh, b->table, &e->blob->id, sizeof(e->blob->id), e);
		b->bytes += sizeof(*e) + e->blob->len;
	}
	trim_locked(b, BYTES_MAX);
	pthread_mutex_unlock(&b->lock);
}

/* Returns a reference, or NULL. */
static struct blob *find(struct borrowed *b, const struct oid *id)
{
	const struct borrowed_blob *e;
	struct blob *blob;

	pthread_mutex_lock(&b->lock);
	e = find_locked(b, id);
	blob = e ? blob_ref(e->blob) : NULL;
	pthread_mutex_unlock(&b->lock);
	return blob;
}

bool objstore_is_borrowed(struct objstore *s, const struct oid *id)
{
	struct blob *blob = find(&s->borrowed, id);
	const bool is_found = blob != NULL;

	blob_unref(&blob);
	return is_found;
}

bool objstore_read_borrowed(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out)
{
	struct blob *blob = find(&s->borrowed, id);
	const bool fits = blob && blob->len <= out->max - out->len;

	if (fits)
		buf_put(out, view_of(blob->at, blob->len));
	if (fits && type)
		*type = OBJECT_BLOB;
	blob_unref(&blob);
	return fits;
}

void objstore_drop_borrowed(struct objstore *s)
{
	pthread_mutex_lock(&s->borrowed.lock);
	trim_locked(&s->borrowed, 0);
	pthread_mutex_unlock(&s->borrowed.lock);
}
