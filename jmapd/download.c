/* jmapd/download.c - reads the content of a blobId (RFC 8620 6.2). */
#include "jmapd/memory.h"
#include "jmapd/method.h"
#include "jmapd/overview.h"
#include "mailbox/parts.h"
#include "mime/isolation.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 16u /* nested messages in one blob id; ours */

static enum fail no_such_part(struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "the message has no such part");
}

/* Replaces a message by one of its parts. */
static enum fail go_into(struct buf *octets, struct view number, struct failure *why)
{
	struct buf part;
	uint64_t entity;

	buf_init(&part, octets->max);
	if (!view_decimal(number, UINT32_MAX, &entity) || !body_put_part(buf_view(octets), (size_t)entity, &part)) {
		buf_finish(&part);
		return no_such_part(why);
	}
	buf_finish(octets);
	*octets = part;
	return FAIL_NONE;
}

/* Appends a part of a message in parts, without reading the other attachments. */
static enum fail read_part(struct jmap_host *h, const struct mail_copy *c, struct view number, struct buf *out,
			   struct failure *why)
{
	struct overview overview;
	struct body body;
	struct buf raw;
	uint64_t index;
	enum fail f;

	overview_init(&overview);
	buf_init(&raw, OBJECT_LEN_MAX);
	if ((f = overview_read(h, c, &overview, why)) != FAIL_NONE)
		goto done;
	if (overview.is_locked) {
		f = piece_fail_locked(why);
		goto done;
	}
	overview_parse(&overview, VIEW(""), NULL, &body);
	if (view_decimal(number, body.scan.n - 1, &index)) {
		const struct entity *e = &body.scan.at[index];

		f = content_read_range(h->source, &c->stored, e->body_at + e->omitted_before, e->body_len + e->omitted,
				       &raw, why);
		if (f == FAIL_NONE)
			(void)body_decode(e, buf_view(&raw), out);
	} else {
		f = no_such_part(why);
	}
	body_finish(&body);
done:
	buf_finish(&raw);
	overview_finish(&overview);
	return f;
}

/* Finds one of the user's messages or uploads.  Sets the ids and the size in `out`. */
static enum fail find_blob(struct jmap_host *h, const struct oid *blob, struct mail_copy *out, struct failure *why)
{
	const struct mail_copy *copy;
	struct email_index *mails;
	size_t n;
	const enum fail f = h->mails(h, &mails, why);

	if (f != FAIL_NONE)
		return f;
	copy = email_index_find(mails, blob, &n);
	*out = copy ? *copy : (struct mail_copy){ .blob = *blob, .stored = *blob };
	return copy || h->has_uploaded(h, blob, &out->size) ? FAIL_NONE
							    : fail_with(why, FAIL_NOTFOUND, "there is no such blob");
}

enum fail jmap_download(struct jmap_host *h, struct view blob_id, struct buf *out, struct failure *why)
{
	struct mail_copy copy;
	struct buf octets;
	struct view parts;
	struct oid blob;
	unsigned depth = 0;
	enum fail f;

	if (!blob_of_id(blob_id, &blob, &parts))
		return fail_with(why, FAIL_NOTFOUND, "invalid blob id");
	f = find_blob(h, &blob, &copy, why);
	if (f != FAIL_NONE)
		return f;
	if (jmap_reserve(h, parts.at ? DECODING_TIMES * copy.size : copy.size, why) != FAIL_NONE) {
		h->memory->was_refused = true;
		return FAIL_LATER;
	}
	if (!parts.at)
		return content_read(h->source, &copy.stored, out, why);
	buf_init(&octets, OBJECT_LEN_MAX);
	if (oid_equal(&copy.stored, &blob)) {
		f = content_read(h->source, &blob, &octets, why);
	} else {
		f = read_part(h, &copy, view_cut(&parts, '-'), &octets, why);
		depth++;
	}
	for (; f == FAIL_NONE && parts.at; depth++)
		f = depth < DEPTH_MAX ? go_into(&octets, view_cut(&parts, '-'), why)
				      : fail_with(why, FAIL_NOTFOUND, "the part is nested too deeply");
	if (parse_check(why) != FAIL_NONE)
		f = FAIL_LATER;
	if (f == FAIL_NONE)
		buf_put(out, buf_view(&octets));
	buf_finish(&octets);
	return f;
}
