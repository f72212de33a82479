/* node/http/jmap_events.h - JMAP push: notifies clients as soon as one of their accounts changes (RFC 8620 7.3).
 *
 * Each client reads an event stream, a response that does not end.  A stream gets the same notifications as IMAP
 * sessions; an idle stream costs one timer of several minutes.  A stream ends when the node stops, when the user's
 * credentials change, when the user moves away, or when a newer one exceeds the user's limit.  The client then
 * reconnects and sends its last event ID. */
#ifndef NODE_HTTP_JMAP_EVENTS_H
#define NODE_HTTP_JMAP_EVENTS_H

#include "httpd/exchange.h"
#include "node/worker.h"

struct jmap_events;
struct jmap_stream;

struct jmap_events *jmap_events_create(struct node *n);
void jmap_events_destroy(struct jmap_events **e);

/* Responds with a stream, according to the query parameters types, closeafter and ping.  `user` is the account, and
 * `person` the user whose password was verified.  If both are empty, the token or cookie identifies the user.  All four
 * are borrowed for the stream's lifetime.  Destroy the stream on its worker's thread when the exchange is over. */
struct jmap_stream *jmap_stream_create(struct http_exchange *x, struct view user, struct view person, struct view token,
				       struct view cookie);
void jmap_stream_destroy(struct jmap_stream **s);

/* Notifies the streams of the user and the user's delegates of the account's new state.  On the user's worker. */
void jmap_events_note(struct jmap_events *e, struct view user, struct home *h, struct source *s);
/* Notifies the user's streams that another user's account, or the access to it, may have changed.  Any thread. */
void jmap_events_note_shares(struct node *n, struct view user);
/* Notifies the streams that ask for "Collections" that some account's grants may have changed.  Any thread. */
void jmap_events_note_grants(struct jmap_events *e);
/* Ends the streams of users whose record or holders differ in the new directory, and notifies delegates.  Any
 * thread. */
void jmap_events_check(struct jmap_events *e, const struct directory *dir);
/* Ends the streams on this worker's connections.  On its thread. */
void jmap_events_drain(struct jmap_events *e, const struct worker *w);

#endif
