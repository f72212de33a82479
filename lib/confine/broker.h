/* lib/confine/broker.h - an unconfined process that serves a few narrow requests of a confined one.
 *
 * Landlock's rules cannot grow, but some paths are known only later.  The broker is forked before confine_files, and
 * forks once more for each request, so a request that hangs delays no other.  Its services must treat requests as
 * hostile.  It ends with its parent.  A process has at most one broker.  Calls block.
 *
 * A connection is a SOCK_SEQPACKET socket.  The first message has the service's letter, then a path. */
#ifndef LIB_CONFINE_BROKER_H
#define LIB_CONFINE_BROKER_H

#include <stdbool.h>
#include <stdio.h>

#include "lib/base/fail.h"

enum broker_service {
	BROKER_FILE = 'f',   /* broker_file_open */
	BROKER_TARGET = 't', /* a backup target on this host */
	BROKER_UNLINK = 'u', /* removes the socket of a listener */
};

/* Serves one connection, in a process that ends afterwards. */
typedef void broker_serve_fn(const void *ctx, enum broker_service service, const char *path, int connection);

/* Forks the broker, which keeps no descriptor but its socket and the standard ones.  Call it before any thread starts.
 */
enum fail broker_start(broker_serve_fn *serve, const void *ctx, struct failure *why);
/* Ends the broker, if there is one. */
void broker_stop(void);
bool broker_is_started(void);
/* True if it was started, and has ended by itself.  Does not block. */
bool broker_is_lost(void);
/* Returns a connection to a service; the caller closes it.  FAIL_LATER: the broker is gone. */
enum fail broker_connect(enum broker_service service, const char *path, int *out, struct failure *why);

/* A file to read that may be outside the Landlock rules. */
struct broker_file {
	const char *path; /* to open it by: the original path, or `copy` */
	char copy[32];    /* "/proc/self/fd/N" */
	int fd;           /* of a copy in memory, or -1 */
};

/* Asks the broker for a copy if access to `path` is denied.  Without a copy, opening out->path fails as it would have.
 */
void broker_file_open(const char *path, struct broker_file *out);
void broker_file_close(struct broker_file *file);
/* Opens such a file for reading; fails as fopen(3) does. */
FILE *broker_fopen(const char *path);
/* The broker's answer to BROKER_FILE, once it has approved the path. */
void broker_send_file(int connection, const char *path);

#endif
