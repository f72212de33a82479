/* jmapd/overview.h - reads no more of an Email than a method needs.  Internal to jmapd/. */
#ifndef JMAPD_OVERVIEW_H
#define JMAPD_OVERVIEW_H

#include "jmapd/body.h"
#include "jmapd/email_index.h"
#include "jmapd/method.h"

/* An Email as far as its structure needs: its outline, if one is kept, else its excerpt (mime/excerpt.h).
 * Reading a locked Email succeeds, with its stand-in. */
struct overview {
	struct buf bytes;
	struct outline outline; /* if `is_outline` */
	bool is_outline;
	bool is_locked; /* `bytes` are the stand-in (mime/locked.h) */
};

void overview_init(struct overview *o);
void overview_finish(struct overview *o);
/* On a thin node, fetches the missing outlines of the Emails with these ids, many at a time. */
void overview_fetch_outlines(struct call *c, const json_t *ids);
/* Reads those of these Emails whose threads are unknown; a server asks its peers.  Clients keep a threadId for ever
 * (RFC 8621 4.1.1).  An Email that cannot be read is still listed. */
void overview_find_threads(struct call *c, const json_t *ids);
/* Replaces the contents of `o`.  FAIL_LATER: the node is short of memory, or is thin and offline. */
enum fail overview_read(struct jmap_host *h, const struct mail_copy *c, struct overview *o, struct failure *why);
/* After overview_read has returned FAIL_CORRUPT: replaces the contents of `o` by a stand-in, for a list. */
void overview_set_damaged(struct overview *o);
/* As overview_read, for searches: fetches nothing, and prefers the excerpt if `wants_text`.  FAIL_NOTFOUND: this thin
 * node has neither. */
enum fail overview_read_local(struct jmap_host *h, const struct mail_copy *c, bool wants_text, struct overview *o,
			      struct failure *why);
/* For an Email without a summary: fails the call if the reason is an outage of the bucket. */
void overview_fail_if_unavailable(struct call *c, const struct mail_copy *copy);
/* Returns the excerpt, or the outline's skeleton. */
struct view overview_message(const struct overview *o);
/* Parses it as body_init does. */
void overview_parse(const struct overview *o, struct view blob_id, const json_t *properties, struct body *out);

#endif
