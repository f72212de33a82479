/* replicate/fetch_share.c - lets the fetches of several accounts share a piece (mailbox/parts.h), so that mail to many
 * users crosses a link once.
 *
 * A fetch with a large blob runs in the link's large slot, so one at a time.  The next one finds that blob in the
 * store, or, until it is durable, in the fetch that was handed over.  Only fetches of the same link share: that peer
 * has shown that it has the bytes. */
#include "mailbox/parts.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define SHARED_MIN (PARTS_BODY_MIN / 3 * 2) /* bytes; below the smallest attachment that becomes a piece */

bool fetch_share_is_due(const struct fetch *f)
{
	for (size_t i = 0; i < f->n_blobs; i++)
		if (f->blobs[i].len >= SHARED_MIN)
			return true;
	return false;
}

void fetch_share_offer(struct fetch *f, const struct change *brought)
{
	for (size_t i = 0; i < brought->n_blobs; i++) {
		if (brought->blobs[i]->len < SHARED_MIN)
			continue;
		if (!f->offered)
			f->offered = change_create();
		change_add_blob(f->offered, brought->blobs[i]);
	}
}

static struct blob *find_offered(const struct link *l, const struct fetch_blob *wanted)
{
	for (const struct fetch *f = l->fills; f; f = f->next)
		for (size_t i = 0; f->offered && i < f->offered->n_blobs; i++)
			if (oid_equal(&f->offered->blobs[i]->id, &wanted->id) &&
			    f->offered->blobs[i]->len == wanted->len)
				return f->offered->blobs[i];
	return step_transfer_find_blob(l, &wanted->id, wanted->len);
}

void fetch_share_take(struct fetch *f)
{
	size_t n_left = 0;

	for (size_t i = 0; i < f->n_blobs; i++) {
		struct blob *b = f->blobs[i].len >= SHARED_MIN ? find_offered(f->link, &f->blobs[i]) : NULL;

		if (b) {
			change_add_blob(f->fetched->objects, b);
			f->blob_octets -= b->len;
		} else {
			f->blobs[n_left++] = f->blobs[i];
		}
	}
	f->n_blobs = f->blobs_left = n_left;
}
