/* services/system/control_talk.h - the caller's end of a command that exchanges frames with the node.
 * admin/control.h describes the frames, and starts the command. */
#ifndef SERVICES_SYSTEM_CONTROL_TALK_H
#define SERVICES_SYSTEM_CONTROL_TALK_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define CONTROL_FRAME_MAX (64u << 10) /* bytes of content */

struct control_talk;

/* Takes over a socket on which the command has been sent. */
struct control_talk *control_talk_continue(int fd);
/* From now on, the command's output is appended to `said`, and not printed. */
void control_talk_capture(struct control_talk *t, struct buf *said);
/* Sends nothing more, and reads until the command has ended.  Blocks. */
void control_talk_drain(struct control_talk *t);
void control_talk_close(struct control_talk **t);

/* Queues a frame of at most CONTROL_FRAME_MAX bytes; it is sent before control_hear returns.  FAIL_LATER: the node is
 * gone, or has ended the command; control_hear may say why. */
enum fail control_tell(struct control_talk *t, uint8_t type, struct view content, struct failure *why);
/* Reads the node's next frame, which is lent until the next call.  The command's output goes to our standard output
 * and error.  FAIL_NOTFOUND: the command has ended, with *exit_code.  FAIL_LATER: it was cut off.  Blocks. */
enum fail control_hear(struct control_talk *t, uint8_t *type, struct view *content, int *exit_code,
		       struct failure *why);

#endif
