/* mime/scan.h - where the parts of a message lie (RFC 2045, RFC 2046 5.1).
 *
 * The scanner is ours: GMime keeps no place for a multipart's own octets, and calls itself as deep as a message nests.
 * This one reads each line once, against at most MIME_DEPTH_MAX boundaries, and its places are the answer itself.
 * GMime's parser is the tests' second opinion.
 *
 * An *entity* is a header and a body: the message, a part of a multipart, or the message inside a message/rfc822. */
#ifndef MIME_SCAN_H
#define MIME_SCAN_H

#include "mime/param.h"

/* The fields that ENVELOPE and BODYSTRUCTURE show: of each, the first value, raw. */
enum kept {
	KEPT_DATE, KEPT_SUBJECT, KEPT_FROM, KEPT_SENDER, KEPT_REPLY_TO, KEPT_TO, KEPT_CC, KEPT_BCC, KEPT_IN_REPLY_TO,
	KEPT_MESSAGE_ID, KEPT_TYPE, KEPT_ENCODING, KEPT_ID, KEPT_DESCRIPTION, KEPT_MD5, KEPT_DISPOSITION, KEPT_LANGUAGE,
	KEPT_LOCATION, KEPT_FIELDS,
};
/* Which of them a name is; KEPT_FIELDS: none. */
enum kept kept_of(struct view name);

/* ENTITY_ENCODED: a message in base64 or quoted-printable, which RFC 2046 5.2.1 forbids and programs send.  What is inside
 * has no place in these octets; whoever wants it decodes the body and scans that. */
enum entity_kind { ENTITY_LEAF, ENTITY_MULTIPART, ENTITY_MESSAGE, ENTITY_ENCODED };

struct entity {
	enum entity_kind kind;
	struct typed type;            /* type and subtype are always there                   */
	struct view kept[KEPT_FIELDS]; /* at NULL: no such field                              */
	uint32_t repeated;            /* bit i: kept field i is there more than once         */
	uint32_t header_at, header_len;
	uint32_t body_at, body_len;
	uint32_t lines;               /* LFs in the body                                     */
	uint32_t size;                /* entities: itself and those within, which follow it  */
	/* In the scan of an outline (outline.h), offsets and lengths are those of the skeleton.  It lacks: */
	uint32_t omitted_before, omitted; /* bytes of the message before the entity, and within its body */
	uint32_t decoded_len;             /* of an omitted body; see structure_decoded_len */
};

struct scan {
	struct view message;
	struct entity *at; /* at[0] is the message; then depth first */
	size_t n, room;
	struct arena memory;
	bool is_opaque; /* from scan_init_opaque */
};

/* SCAN_DECODED: of an ENTITY_ENCODED, where another such one is shown as octets.  SCAN_FLAT: the message is one leaf. */
enum scan_mode { SCAN_ALL, SCAN_DECODED, SCAN_FLAT };

/* Scans a message, which must outlive the scan.  A node has a helper do that (isolation.h). */
void scan_init(struct scan *s, struct view message, enum scan_mode mode);
/* The same in this process, which must not be a node. */
void scan_parse(struct scan *s, struct view message, enum scan_mode mode);
/* The substitute for a scan: the whole body is one application/octet-stream, without a transfer encoding. */
void scan_init_opaque(struct scan *s, struct view message);
void scan_finish(struct scan *s);

/* Sets `kept` and `repeated` from the entity's header. */
void entity_keep_fields(const struct scan *s, struct entity *e);

static inline struct view entity_header(const struct scan *s, const struct entity *e)
{
	return view_sub(s->message, e->header_at, e->header_len);
}

#endif
