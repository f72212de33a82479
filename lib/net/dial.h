/* lib/net/dial.h - outbound TCP connections.
 *
 * An unresponsive resolver takes half a minute per name, and an unreachable host takes DIAL_TIMEOUT_MS. A fiber waits
 * for that on its loop. Other event loops use a dialler, whose threads delay neither each other nor process exit. */
#ifndef LIB_NET_DIAL_H
#define LIB_NET_DIAL_H

#include "lib/base/jobs.h"
#include "lib/net/host_port.h"

#define DIAL_TIMEOUT_MS 10000 /* for each address of a name */

/* Connects to `to`, and waits (lib/base/fiber.h). *fd is non-blocking and close-on-exec. The addresses of a name are
 * tried in turn, starting at index `first` and wrapping around. FAIL_LATER: all failed; `why` describes the last
 * failure. */
enum fail dial_and_wait(const struct host_port *to, unsigned first, int *fd, struct failure *why);
/* Waits until the socket is ready for `events`, as fiber_poll does.  Returns 0, ETIMEDOUT, EINTR, or ECANCELED once
 * `cancel_fd` (-1: none) is readable. */
int dial_await(int fd, short events, int cancel_fd, int timeout_ms);

struct dns;

enum dial_versions { DIAL_BOTH, DIAL_IPV4_ONLY, DIAL_IPV6_ONLY };

/* How outbound mail finds a relay. */
struct dial_policy {
	struct dns *dns; /* asked for names that /etc/hosts does not have; NULL: the system's resolver */
	enum dial_versions versions;
	int cancel_fd; /* dialling fails once it is readable; or -1 */
};

/* As dial_and_wait, from the first address on.  An IP address and "localhost" are dialled whatever their version. */
enum fail dial_by_policy(const struct dial_policy *policy, const struct host_port *to, int *fd, struct failure *why);
/* Returns HOST:PORT for an address of 4 or 16 bytes. */
struct host_port dial_address(struct view address, unsigned port);
/* True if an address of 4 or 16 bytes is of one of these versions. */
bool dial_allows(enum dial_versions versions, struct view address);
/* Returns FAIL_LATER, and says that `host` has only addresses of the version that is switched off. */
enum fail dial_fail_version(enum dial_versions versions, struct view host, struct failure *why);

struct dialler;

/* One connection attempt. Must be the first member of a block from mem_alloc. */
struct dial_call {
	struct task done; /* the caller sets `run`, which owns the call from then on */
	struct host_port to;
	unsigned first;
	struct dialler *dialler;
	int fd; /* -1: failed, see `why` */
	struct failure why;
};

/* Creates a dialler whose completions run on `home`. */
struct dialler *dialler_create(struct runq *home);
/* Does not wait for attempts in progress: they are freed without running `done`. */
void dialler_destroy(struct dialler **d);

/* Starts the attempt and takes ownership of `call`. */
void dial_start(struct dialler *d, struct dial_call *call);

#endif
