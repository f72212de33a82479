/* jmapd/body.h - the body parts of an Email (RFC 8621 4.1.4).  For jmapd/ and the payload of webhooks. */
#ifndef JMAPD_BODY_H
#define JMAPD_BODY_H

#include "jmapd/ids.h"
#include "mime/outline.h"
#include "mime/part_lists.h"

struct body {
	struct scan scan;
	struct view blob_id;      /* of the message */
	const json_t *properties; /* array of requested part properties; NULL: the defaults */
	uint8_t *lists;           /* enum body_list bits for each entity of the scan */
};

/* True if `name` is a body part property. */
bool body_has_property(const char *name);
/* Parses `message`.  Both `message` and `blob_id` must outlive `b`. */
void body_init(struct body *b, struct view message, struct view blob_id, const json_t *properties);
/* The same for the message of an outline that the cache has accepted. */
void body_init_outline(struct body *b, const struct outline *o, struct view blob_id, const json_t *properties);
void body_finish(struct body *b);
json_t *body_structure(const struct body *b);
/* Returns the EmailBodyPart of one entity of the scan. */
json_t *body_part(const struct body *b, size_t entity);
json_t *body_list(const struct body *b, enum body_list list);
/* Appends a range of the message, which an outline lacks.  False: it cannot be read. */
typedef bool body_reader(void *ctx, uint32_t at, uint32_t len, struct buf *out);
/* Returns {partId: {value, isEncodingProblem, isTruncated}} for the text parts in `lists` (0: all text parts).  Each
 * value is truncated to `max` bytes (0: no limit).  NULL: read() has failed. */
json_t *body_values(const struct body *b, unsigned lists, size_t max, body_reader *read, void *ctx);
/* Appends the decoded content of an entity with the body `raw`.  False: the encoding is unknown, and `raw` was
 * appended. */
bool body_decode(const struct entity *e, struct view raw, struct buf *out);
/* Appends the decoded content of an entity.  False: no such entity. */
bool body_put_part(struct view message, size_t entity, struct buf *out);

#endif
