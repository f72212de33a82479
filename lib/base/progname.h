/* lib/base/progname.h - how to invoke this program, for messages that suggest a command. */
#ifndef LIB_BASE_PROGNAME_H
#define LIB_BASE_PROGNAME_H

#include <stdbool.h>

#include "lib/base/buf.h"

/* Returns "posthorn" or, if a configuration file was given, "posthorn -c south.conf", quoted for a shell. Commands
 * meant for other nodes do not use it. */
const char *called(void);

/* Makes called() return `invocation` on this thread, which runs a command for another node.  Borrows it; NULL: this
 * node's own. */
void progname_use_callers(const char *invocation);

/* Returns the command that starts the node: "systemctl start posthorn" under systemd, else "posthorn serve". */
const char *called_start(void);

/* Returns the command that restarts a running node, so that it rereads its configuration. */
const char *called_restart(void);

/* True if systemd manages the node with this configuration. */
bool called_has_unit(void);

/* Returns a pointer to the node's log, to be followed by an event name: "the node's log says why: ". */
const char *progname_log(void);

/* Appends a command argument, such as a name that a user chose, quoted for a shell. */
void called_put_quoted(struct buf *b, struct view word);

/* Records that the node is installed in the user's home, where commands need no -c, and `setup` starts it. */
void progname_set_personal(void);
bool progname_is_personal(void);

/* Returns the folder share/posthorn beside the program's folder; it need not exist.  Any thread. */
const char *progname_share(void);

/* Records the configuration file; NULL: none was given. Call it before starting other threads. */
void called_with(const char *conf_path);

#endif
