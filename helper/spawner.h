/* helper/spawner.h - the process that starts and kills helpers, which a confined node cannot do itself.
 *
 * The node forks it before it has threads.  It sleeps until the first helper is needed, and then executes the program
 * anew, with a nearly empty environment.  So a helper, which is a fork of the spawner, inherits no secret of the node,
 * nor the node's address layout.  The spawner reads only a helper's exit status.  It dies with the node, and the
 * helpers die with it. */
#ifndef HELPER_SPAWNER_H
#define HELPER_SPAWNER_H

#include <stdbool.h>

#include "lib/base/fail.h"

#define SPAWNER_SLOTS 36u /* helpers at once; pool.c divides them among the roles */

enum helper_role {
	HELPER_CHECK, /* inbound mail: its sender, its words, the report in it */
	HELPER_TRAIN, /* stored mail, for the Bayesian filter */
	HELPER_INDEX, /* stored mail, for summaries and the search index */
	HELPER_READ,  /* stored mail that a client, a script or a peer waits for */
};
#define HELPER_ROLES (HELPER_READ + 1u)

/* Returns "check", "train", "index" or "read". */
const char *helper_role_name(enum helper_role role);

static inline bool helper_role_is_background(enum helper_role role)
{
	return role == HELPER_TRAIN || role == HELPER_INDEX;
}

/* True if this process was executed as the spawner.  It must then call spawner_main. */
bool spawner_is_invoked(int argc, char **argv);
_Noreturn void spawner_main(char **argv);

struct spawner;

/* Forks the spawner, which becomes `user` if the caller is root.  Call it on the main thread, before others start. */
enum fail spawner_create(const char *user, struct spawner **out, struct failure *why);
/* Ends the spawner and all helpers.  Blocks briefly. */
void spawner_destroy(struct spawner **s);

/* The rest is safe from any thread.  The caller must own the slot. */

/* Orders a helper for an empty slot, and returns its socket.  Does not block.  FAIL_LATER: the order cannot be sent. */
enum fail spawner_start_helper(struct spawner *s, unsigned slot, enum helper_role role, int *out, struct failure *why);
/* Has the slot's helper killed.  Does not block. */
void spawner_kill_helper(struct spawner *s, unsigned slot);
/* The same, but waits for up to 10 s.  True: *out is how the helper ended, as from waitpid(2). */
bool spawner_reap_helper(struct spawner *s, unsigned slot, int *out);
/* True if the spawner has ended.  Does not block. */
bool spawner_is_gone(struct spawner *s);

#endif
