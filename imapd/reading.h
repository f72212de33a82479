/* imapd/reading.h - reads what a command needs of one message, from the cache or the store. */
#ifndef IMAPD_READING_H
#define IMAPD_READING_H

#include "imapd/session.h"
#include "mime/thread_table.h"

/* What is read of one message while its response is put together. */
struct reading {
	struct imap_session *session;
	const struct message *message;
	bool in_parts;                         /* the client reads a message part by part, a command each */
	bool elsewhere;                        /* the message is not one of the selected mailbox, as it is shown */
	bool only_local;                       /* what a thin node lacks is not fetched, but FAIL_NOTFOUND … */
	bool has_lacked;                       /* … and this is set */
	bool is_locked;                        /* it is listed by its stand-in (mime/locked.h) */
	struct oid blob;                       /* whose octets these are: */
	struct buf octets;                     /* the blob, once it was needed …                 */
	struct buf built_summary, built_texts; /* … and what was not in the cache, made from it */
	struct buf built_ordering;
	struct buf excerpt, range; /* of a message in parts */
	struct buf within;         /* a message that was attached in base64 or the like */
	struct buf scratch;
	struct summary summary;
	struct summary_texts texts;
	struct ordering ordering;
	struct thread_table threads;
	bool has_summary, has_texts, has_ordering;
};

void reading_init(struct reading *r, struct imap_session *s);
void reading_finish(struct reading *r);
/* Goes on to another message; keeps memory that is not large. */
void reading_begin(struct reading *r, const struct message *m);
/* Lets go of the message's large buffers, once it is out. */
void reading_release(struct reading *r);
/* Before the command rests: the cache's memory goes with the step. */
void reading_rest(struct reading *r);
/* Each reads what is not there yet.  FAIL_AGAIN: it is named in source->missing, or awaits a helper.  FAIL_NOTFOUND: it
 * was expunged, and its octets are gone. */
enum fail reading_summary(struct reading *r, struct failure *why);
enum fail reading_texts(struct reading *r, struct failure *why);
enum fail reading_ordering(struct reading *r, struct failure *why);
enum fail reading_thread(struct reading *r, uint8_t out[THREAD_ID_LEN], struct failure *why);
enum fail reading_header(struct reading *r, struct view *out, struct failure *why);
/* What a text search looks at: the excerpt, or with `only_local` at least the skeleton (mime/outline.h). */
enum fail reading_searchable(struct reading *r, struct view *bytes, struct summary *summary, struct failure *why);
/* Appends the whole message. */
enum fail reading_whole(struct reading *r, struct buf *out, struct failure *why);
/* Gets the message, or its excerpt if it is stored in parts. */
enum fail reading_excerpt(struct reading *r, struct view *out, struct failure *why);
/* Gets bytes of the message from the cheapest place.  They last until the next call. */
enum fail reading_bytes(struct reading *r, uint32_t at, uint32_t len, struct view *out, struct failure *why);
/* FAIL_CORRUPT unless `size` is the message's recorded size. */
enum fail reading_check_size(const struct reading *r, size_t size, struct failure *why);
/* Returns `fail`, except that FAIL_LOCKED becomes FAIL_NONE, and the stand-in takes the message's place. */
enum fail reading_stand_in_if_locked(struct reading *r, enum fail fail, struct failure *why);

/* Call it before a command's first reading_thread.  Returns RUN_WAIT once in a sealed account; *asked is initially
 * false. */
enum run reading_await_threads(struct imap_session *s, bool *asked);

/* If `r` awaits a helper, has attempt() read the next messages of the walk too, so that one batch serves them all. */
void reading_parse_ahead(const struct reading *r, const struct walk *walk,
			 void (*attempt)(void *ctx, struct reading *r), void *ctx);

#endif
