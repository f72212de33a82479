/* lib/confine/descriptor.h - passes a file descriptor to another process, over a Unix socket (unix(7)). */
#ifndef LIB_CONFINE_DESCRIPTOR_H
#define LIB_CONFINE_DESCRIPTOR_H

#include "lib/base/view.h"

/* Sends a message that is not empty, with `fd` unless that is -1.  `flags` as for send(2).  False: see errno. */
bool descriptor_send(int socket, struct view message, int fd, int flags);
/* Waits for a message.  *fd is the close-on-exec descriptor that came with it, or -1.  False: the connection has ended,
 * or the message is shorter than `len` bytes. */
bool descriptor_receive(int socket, void *message, size_t len, int *fd);

#endif
