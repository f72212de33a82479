/* mime/summary.h - the table of parts inside a summary; its layout is told at the head of summary.c. */
#ifndef MIME_SUMMARY_H
#define MIME_SUMMARY_H

#include "lib/base/packet.h"
#include "mime/mime.h"
#include "mime/scan.h"

enum summary_kind { SUMMARY_LEAF, SUMMARY_TEXT, SUMMARY_MULTIPART, SUMMARY_MESSAGE, SUMMARY_ENCODED };

struct summary_entity {
	struct part part; /* for SUMMARY_MESSAGE, all of it */
	enum summary_kind kind;
	struct view charset; /* of SUMMARY_TEXT; no octets: none is given */
	uint32_t size;       /* entities: itself and those within, which follow it */
};

/* summary_build, of a message or of one that was decoded. */
void summary_build_from(struct view message, enum scan_mode mode, struct buf *summary, struct buf *texts);

/* The same from a scan.  False: the summary would exceed MIME_SUMMARY_MAX, and nothing was appended. */
bool summary_of_scan(const struct scan *s, struct buf *summary, struct buf *texts);
enum summary_kind summary_kind_of(const struct entity *e);

/* These pass a helper as much of a summary as summary_entity needs. */
void summary_pack_parts(const struct summary *s, struct buf *out);
struct summary summary_unpack_parts(struct packet_reader *r);

uint32_t summary_entities(const struct summary *s);
/* False if there is no such entity, or it does not lie within the message. */
bool summary_entity(const struct summary *s, uint32_t index, struct summary_entity *out);

#endif
