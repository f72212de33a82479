/* search/extract.c - the packet has a byte string for each field of struct extract. */
#include "search/extract.h"

#include "lib/base/limits.h"
#include "lib/base/packet.h"
#include "mime/header_digest.h"
#include "mime/listing.h"
#include "mime/mime.h"
#include "mime/ordering.h"
#include "mime/outline.h"
#include "mime/summary_check.h"
#include "search/message_terms.h"
#include "search/terms.h"

#include "lib/base/banned.h"

/* Building. -------------------------------------------------------------------------------------------------------- */

void extract_build(const struct extract_request *q, struct buf *out)
{
	struct parsed_message parsed;
	struct buf ordering, outline, header, listing, terms;

	buf_init(&ordering, ORDERING_LEN_MAX);
	buf_init(&outline, OUTLINE_LEN_MAX);
	buf_init(&header, HEADER_DIGEST_LEN_MAX);
	buf_init(&listing, LISTING_LEN_MAX);
	buf_init(&terms, MESSAGE_TERMS_LEN_MAX);
	parsed_message_init(&parsed, q->message);
	message_terms_put(&parsed, q->stop, &terms);
	ordering_build(q->message, &ordering);
	header_digest_build(q->message, buf_view(&parsed.summary), &header);
	listing_build(q->message, buf_view(&parsed.summary), &listing);
	if (q->with_outline)
		(void)outline_build(q->message, &outline);
	packet_put_bytes(out, buf_view(&parsed.summary));
	packet_put_bytes(out, buf_view(&parsed.texts));
	packet_put_bytes(out, buf_view(&ordering));
	packet_put_bytes(out, buf_view(&outline));
	packet_put_bytes(out, buf_view(&header));
	packet_put_bytes(out, buf_view(&listing));
	packet_put_bytes(out, buf_view(&terms));
	buf_finish(&terms);
	parsed_message_finish(&parsed);
	buf_finish(&outline);
	buf_finish(&listing);
	buf_finish(&header);
	buf_finish(&ordering);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool are_terms(struct view list)
{
	struct view term;

	while (terms_cut(&list, &term))
		continue;
	return list.len == 0;
}

static bool is_ordering(struct view bytes)
{
	struct ordering o;

	return ordering_open(bytes, &o) == FAIL_NONE && o.references <= ORDERING_REFERENCES_MAX;
}

static bool is_listing(struct view bytes)
{
	struct listing l;

	if (!listing_open(bytes, &l))
		return false;
	for (size_t i = 0; i < l.preview.len; i++)
		if (l.preview.at[i] < ' ')
			return false;
	return view_is_utf8(l.preview);
}

static bool is_outline(struct view bytes, size_t message_len)
{
	struct outline o;

	return outline_open(bytes, &o) == FAIL_NONE && o.size == message_len;
}

bool extract_open(struct view packet, size_t message_len, struct extract *out)
{
	struct packet_reader r = { packet };
	struct summary_texts texts;
	struct extract e;

	e.summary = packet_bytes(&r, MIME_SUMMARY_MAX);
	e.texts = packet_bytes(&r, MIME_SUMMARY_MAX);
	e.ordering = packet_bytes(&r, ORDERING_LEN_MAX);
	e.outline = packet_bytes(&r, OUTLINE_LEN_MAX);
	e.header = packet_bytes(&r, HEADER_DIGEST_LEN_MAX);
	e.listing = packet_bytes(&r, LISTING_LEN_MAX);
	e.terms = packet_bytes(&r, MESSAGE_TERMS_LEN_MAX);
	if (!packet_is_complete(&r) || !summary_is_well_formed(e.summary, message_len) ||
	    summary_texts_open(e.texts, &texts) != FAIL_NONE || !is_ordering(e.ordering) ||
	    (e.outline.len > 0 && !is_outline(e.outline, message_len)) ||
	    (e.listing.len > 0 && !is_listing(e.listing)) || !are_terms(e.terms))
		return false;
	*out = e;
	return true;
}

static enum fail run_in_process(void *ctx, const struct extract_request *q, struct buf *packet, struct extract *out,
				struct failure *why)
{
	(void)ctx;
	extract_build(q, packet);
	if (!extract_open(buf_view(packet), q->message.len, out))
		return fail_with(why, FAIL_CORRUPT, "the extract of a message is malformed");
	return FAIL_NONE;
}

struct extractor extractor_in_process(void)
{
	return (struct extractor){ run_in_process, NULL };
}
