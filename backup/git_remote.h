/* backup/git_remote.h - lists, fetches and pushes the refs of a git remote (https, ssh or a local bare
 * repository) with libgit2.  Objects pass through a scratch repository.  Calls block, and fail as target.h describes.
 *
 * libgit2 has no timeout, so each transfer runs in its own thread.  If the transfer stalls, the call fails and the
 * thread is detached; later calls fail until the thread has exited. */
#ifndef BACKUP_GIT_REMOTE_H
#define BACKUP_GIT_REMOTE_H

#include "backup/backend.h"

#include <git2.h>

struct backup_remote; /* opaque */

struct remote_branch {
	const char *name; /* "refs/heads/…" */
	git_oid id;
	bool is_default; /* a forge refuses to delete it */
};

struct remote_branches {
	struct remote_branch *at;
	size_t n;
};

/* Does not connect.  The host key is recorded in `target`, which is also polled for cancellation. */
enum fail remote_open(struct backup_target *target, const struct backup_target_config *p, const char *secret,
		      struct backup_remote **out, struct failure *why);
void remote_close(struct backup_remote **remote);
const char *remote_url(const struct backup_remote *r);
/* Translates libgit2's last error. */
enum fail remote_error(const struct backup_remote *r, struct failure *why);

/* Lists the remote's branches.  The result is valid until the next call that contacts the remote. */
enum fail remote_list(struct backup_remote *r, struct remote_branches *out, struct failure *why);

/* Replaces the scratch repository with an empty one, which is valid until the next call of this function. */
enum fail remote_new_scratch(struct backup_remote *r, git_repository **out, struct failure *why);

/* Fetches branches into the scratch repository.  FAIL_CONFLICT: a branch was moved or deleted since the listing. */
enum fail remote_fetch(struct backup_remote *r, const struct remote_branch *branches, size_t n, struct failure *why);
/* Commits the tree in the scratch repository, without a parent, and points the branch at that commit, *id.
 * FAIL_CONFLICT: the branch was not at `old` (NULL: it must not exist), and stays as it is. */
enum fail remote_push(struct backup_remote *r, const char *branch, const git_oid *old, git_treebuilder *tree,
		      const char *message, git_oid *id, struct failure *why);
/* Deletes branches with one push.  Needs a scratch repository.  FAIL_CONFLICT: another node won the race. */
enum fail remote_delete(struct backup_remote *r, const struct remote_branch *branches, size_t n, struct failure *why);

#endif
