/* jmapd/download.c - octets behind a blobId (RFC 8620 6.2). */
#include "jmapd/body.h"
#include "jmapd/method.h"

#include "base/banned.h"

#define DEPTH_MAX 16u /* of messages in messages that are asked for by their parts; ours */

/* Replaces a message by one of its parts. */
static enum fail go_into(struct buf *octets, struct view number, struct failure *why)
{
	struct buf part;
	uint64_t entity;

	buf_init(&part, octets->max);
	if (!view_decimal(number, UINT32_MAX, &entity) || !body_put_part(buf_view(octets), (size_t)entity, &part)) {
		buf_finish(&part);
		return fail_with(why, FAIL_NOTFOUND, "the message has no such part");
	}
	buf_finish(octets);
	*octets = part;
	return FAIL_NONE;
}

enum fail jmap_download(struct jmap_host *h, struct view blob_id, struct buf *out, struct failure *why)
{
	enum object_type type;
	struct mails *mails;
	struct buf octets;
	struct view parts;
	struct oid blob;
	size_t n;
	enum fail f;

	if (!blob_of_id(blob_id, &blob, &parts))
		return fail_with(why, FAIL_NOTFOUND, "this is no id of a blob");
	f = h->mails(h, &mails, why);
	if (f != FAIL_NONE)
		return f;
	if (!mails_find(mails, &blob, &n) && !h->has_uploaded(h, &blob))
		return fail_with(why, FAIL_NOTFOUND, "there is no such blob");
	if (!parts.at)
		return h->source->read(h->source, &blob, &type, out, why);
	buf_init(&octets, OBJECT_LEN_MAX);
	f = h->source->read(h->source, &blob, &type, &octets, why);
	for (unsigned depth = 0; f == FAIL_NONE && parts.at; depth++)
		f = depth < DEPTH_MAX ? go_into(&octets, view_cut(&parts, '-'), why)
				      : fail_with(why, FAIL_NOTFOUND, "that part lies too deep");
	if (f == FAIL_NONE)
		buf_put(out, buf_view(&octets));
	buf_finish(&octets);
	return f;
}
