/* main/offline/host_reader.h - the confined child process in which an import reads the files of an old host.
 *
 * The import runs as root, and customers have written those files.  A reader can write only to its scratch directory,
 * cannot read the node's data directory or a device, and cannot run a program or open a socket. */
#ifndef MAIN_OFFLINE_HOST_READER_H
#define MAIN_OFFLINE_HOST_READER_H

#include <sys/types.h>

#include "conf/conf.h"
#include "import/host/plan.h"
#include "import/host/scratch.h"
#include "lib/base/buf.h"

struct host_reader {
	const struct conf *conf;
	struct host_plan *plan;
	const char *root;              /* what it may read, besides the system's libraries */
	const GPtrArray *given;        /* the paths that the administrator has named, and where archives are unpacked */
	const struct scratch *scratch; /* or NULL */

	/* Runs in the child. */
	void (*read)(struct host_reader *r, struct buf *answer);
	/* Runs in the parent for host_reader_connect, at most once, and returns a socket.  NULL: the reader gets none.
	 */
	enum fail (*connect)(struct host_reader *r, int *fd, struct failure *why);

	int channel; /* internal */
};

/* Prints a notice if this kernel cannot confine a reader's access to files. */
void host_reader_check(const struct conf *conf);
/* Forks the reader, and waits for its answer, which is untrusted.  The process must be single-threaded.
 * FAIL_CORRUPT: the reader has crashed. */
enum fail host_reader_run(struct host_reader *r, struct buf *answer, struct failure *why);
/* In the child: has the parent call `connect`. */
enum fail host_reader_connect(struct host_reader *r, int *fd, struct failure *why);

/* A process that forks readers in the caller's place.  They have the caller's memory as it was when the launcher
 * started, and so nothing of a plan that is read later. */
struct host_launcher {
	/* Runs in each new reader, before it is confined, and returns what it is to do; NULL: the request is malformed.
	 */
	struct host_reader *(*prepare)(void *ctx, struct view request);
	void *ctx;

	pid_t pid; /* internal */
	int control;
};

/* The process must be single-threaded. */
enum fail host_launcher_start(struct host_launcher *l, struct failure *why);
/* As host_reader_run, for the reader that `prepare` makes of the request.  Of `r`, only `connect` is used. */
enum fail host_launcher_run(struct host_launcher *l, struct host_reader *r, struct view request, struct buf *answer,
			    struct failure *why);
/* Does nothing if the launcher has not started. */
void host_launcher_stop(struct host_launcher *l);

#endif
