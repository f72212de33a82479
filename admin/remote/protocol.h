/* admin/remote/protocol.h - what both ends of a call share (call.h), as a service of replicate/cluster/pass.h.
 *
 * The first byte of each frame is its type.
 *
 *     caller  q  JSON: task, request, user, earlier, seen, tty, strict, web_user, program
 *             k  the keys of web_user's session (key_frame.h), if the task is about that user
 *             p  the input
 *     server  o  standard output; e: standard error
 *             i  asks for the frames of an import (import/protocol.h), up to its next E or Q
 *             k  if the caller sent keys: those, and the ones that the task has opened
 *             a  JSON: begun, answer, class, error, wrong_secret, seen, awaited.  This ends the call
 *
 * The frames of an import have capital letters, and go both ways as they are. */
#ifndef ADMIN_REMOTE_PROTOCOL_H
#define ADMIN_REMOTE_PROTOCOL_H

#include "admin/remote/call.h"
#include "admin/remote/serve.h"

#define REMOTE_FRAME_MAX    (256u << 20) /* bytes; ours, like the rest */
#define REMOTE_DIRECTORY_MS 10000
#define REMOTE_POLL_MS      250 /* between checks whether the command was canceled */

enum remote_frame {
	REMOTE_REQUEST = 'q',
	REMOTE_KEYS = 'k',
	REMOTE_INPUT = 'p',
	REMOTE_OUT = 'o',
	REMOTE_ERR = 'e',
	REMOTE_TURN = 'i',
	REMOTE_ANSWER = 'a',
};

struct remote_caller {
	json_t *earlier; /* the servers that have done their share: their remote_awaited, by id */
};

enum fail remote_write(struct pass_conn *c, uint8_t type, struct view content, struct failure *why);
enum fail remote_write_keys(struct pass_conn *c, const struct seal_keys *keys, struct failure *why);
/* Consumes the reference. */
enum fail remote_write_json(struct pass_conn *c, uint8_t type, json_t *json, struct failure *why);
/* Replaces `frame` with the next one, into which *content points. */
enum fail remote_read(struct pass_conn *c, struct buf *frame, uint8_t *type, struct view *content, struct failure *why);
/* True if the caller waits for the server after this frame of an import. */
bool remote_ends_turn(uint8_t type);

/* True if this node serves the user, or has the mail of a removed user of that name. */
bool remote_has_account(struct node_host *h, const struct directory *d, struct view user);
/* Returns the users of which this node is a holder, but whose accounts it is still waiting for: {NAME: true, …}. */
json_t *remote_awaited(struct node_host *h);

/* Returns the changes that the newest directory has: [[LANE, CLOCK], …]. */
json_t *remote_seen(struct node_host *h);
/* Waits until this node's directory has them too (C1).  False: it has not. */
bool remote_await_directory(struct node_host *h, const json_t *seen);

#endif
