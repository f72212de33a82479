/* admin/control.h - the socket over which commands reach a running node: DATA/control, for the node's own user and root.
 *
 * Integers are big-endian.  Request: 4 octets of length (CONTROL_REQUEST_MAX at most), then JSON
 *     {"argv": ["user", "list"], "input": "…", "tty": true, "user": "root", "client": "192.0.2.7"}
 * Reply: frames of one octet of type, 4 of length, content; 'o' for standard output, 'e' for standard error, and at
 * last 'x' with the exit code as its one octet.  A reply that ends without 'x' was cut off.
 *
 * A command may have more to ask and to hear: then both sides send such frames, with types in capitals, after the request.
 * The node takes them one after the other, and waits for the next as long as the caller lives.  The caller reads whenever
 * it cannot write, so both never wait for each other. */
#ifndef ADMIN_CONTROL_H
#define ADMIN_CONTROL_H

#include "admin/command.h"
#include "lib/base/limiter.h"
#include "services/system/control_talk.h"

#define CONTROL_PATIENCE_S 30 /* of the node, with a silent command */

/* Listens on DATA/control, non-blocking, mode 0600; replaces a socket that nobody listens on. */
FAIL_CHECK enum fail control_listen(const char *data, int *fd, struct failure *why);

/* Serves one accepted connection to its end, and closes it: call on a thread that may wait.  Whoever is neither our
 * user nor root is turned away; whoever is silent for CONTROL_PATIENCE_S is cut off.  Commands other than
 * `status` and `stop` need a slot of `limiter`, unless that is NULL. */
void control_serve(int fd, struct node_host *h, struct limiter *limiter);

/* The same for a command that cannot be run at all: says why. */
void control_refuse(int fd, const struct failure *why);

/* The other side: runs argv on the node that serves `data`, with its output on our standard output and error.
 * FAIL_NOTFOUND: no node listens there.  FAIL_LATER: it broke off, or does not answer.  With `wait_end`, after an exit
 * code of 0, also waits until the node's process is gone.  Blocks. */
FAIL_CHECK enum fail control_call(const char *data, int argc, const char *const *argv, struct view input, bool tty,
				  bool wait_end, int *exit_code, struct failure *why);

/* The same without input, and with what the command says in `said`. */
FAIL_CHECK enum fail control_ask(const char *data, int argc, const char *const *argv, struct buf *said, int *exit_code,
				 struct failure *why);

/* Connects to the node.  Fails as control_call. */
FAIL_CHECK enum fail control_connect(const char *data, int *out_fd, struct failure *why);
/* As control_ask, with input, over a socket that it takes over. */
FAIL_CHECK enum fail control_ask_on(int fd, int argc, const char *const *argv, struct view input, struct buf *said,
				    int *exit_code, struct failure *why);

/* A call that goes on: a command that takes frames. */
/* As control_call, over a socket, taken over, whose other end control_serve has. */
FAIL_CHECK enum fail control_talk_on(int fd, int argc, const char *const *argv, struct control_talk **out,
				     struct failure *why);
/* With control_talk_continue, the two halves of control_talk_on, for two processes: the one that talks cannot choose
 * the command.  Closes the socket if it fails. */
FAIL_CHECK enum fail control_talk_begin(int fd, int argc, const char *const *argv, struct failure *why);

#endif
