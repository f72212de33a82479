/* imapd/sort_thread.h - orders the results of a search for SORT and THREAD (RFC 5256, RFC 5957, RFC 5267).
 *
 * (A1) An order lists messages by UID until it is written out, so that it can be cached (imapd/sort_cache.h).
 * (A2) If an order of all messages is cached, no message is read again: SORT filters the order by the search result.
 *      THREAD cannot filter, so it uses the cache only for a search of all messages. */
#ifndef IMAPD_SORT_THREAD_H
#define IMAPD_SORT_THREAD_H

#include "imapd/fetch.h"
#include "imapd/sort_cache.h"
#include "imapd/sort_update.h"
#include "imapd/threads.h"

struct arrangement {
	bool begun;
	struct imap_host *host;
	int64_t room; /* bytes of memory reserved from the host */
	struct mailbox_cursor cursor;
	struct ranges all;       /* UIDs of the messages visible to the session */
	uint32_t *before;        /* number of messages before each range of `all` */
	struct sort_order *kept; /* the cached order (A2) */
	struct renewal *renewal; /* updates `kept` */
	struct sorting places;   /* SORT */
	struct threads *threads; /* THREAD */
	struct buf key;
	struct sort_order *order; /* the result */
	uint32_t at;              /* progress in building or writing `order` */
};

/* True if the command is SORT or THREAD. */
bool arranges(const struct imap_search *search);
void arrangement_finish(struct arrangement *a);
/* Looks up the cached order, or reserves memory.  RUN_DONE: messages can be added, or the response is already set. */
enum run arrangement_begin(struct imap_session *s, struct arrangement *a);
/* True if no message needs to be examined: the search is for all messages, and their order is cached. */
bool arrangement_has_all(const struct imap_search *search, const struct arrangement *a);
/* Adds the message of `r`.  After FAIL_AGAIN, repeat the call. */
enum fail arrangement_take(struct arrangement *a, const struct imap_search *search, struct reading *r,
			   struct failure *why);
/* Orders the messages, whose UIDs are in `found`.  RUN_DONE: the order is complete. */
enum run arrangement_settle(struct imap_session *s, struct arrangement *a, const struct ranges *found);
/* These return the first and the last UID of a non-empty order. */
uint32_t arrangement_first(const struct arrangement *a);
uint32_t arrangement_last(const struct arrangement *a);
/* Returns the message's UID for a UID command, else its sequence number. */
uint32_t arrangement_number(const struct imap_session *s, const struct arrangement *a, uint32_t uid);
/* Appends " 2 1 3", or for THREAD " (2 1)(3)".  RUN_MORE: `out` is full. */
enum run arrangement_put(const struct imap_session *s, struct arrangement *a, struct buf *out);
/* Appends the SORT positions [first, end) as an ordered sequence set, "2,1,3:4" (RFC 5267 3.1). */
enum run arrangement_put_set(const struct imap_session *s, struct arrangement *a, uint32_t first, uint32_t end,
			     struct buf *out);

#endif
