/* backup/git_layout.h - the layout of files in a git remote (docs/internals/format.md, "Backups").
 *
 *     posthorn/NAME/LENGTH         a loose file: its pieces "00000000", "00000001" and so on
 *     posthorn-bundle/TAG-LENGTH   a bundle: a directory NAME of such pieces for each of its files
 *     posthorn-index               the file "index", which maps files to bundles (git_index.h)
 *
 * (G1) Each branch is one commit without a parent, so each can be fetched separately, and the remote's garbage
 *      collection reclaims a deleted one.  Files are split into pieces because forges refuse large blobs.
 * (G2) A file is stored loose.  After each run, git_compact.c moves loose files into bundles, so that the number of
 *      branches follows the size of the backups and not the number of runs.
 * (G3) A file exists if it is loose, or if the index names it and its bundle exists.  Loose files and bundles never
 *      change.  The index moves only by compare-and-swap, and each version has a unique commit id.
 * (G4) A branch is deleted only after an index that does not need it has replaced the index that was listed with it.  A
 *      node that is about to name that branch in an index of its own then loses its compare-and-swap.
 * (G5) A missing or damaged index is rebuilt from the bundles. */
#ifndef BACKUP_GIT_LAYOUT_H
#define BACKUP_GIT_LAYOUT_H

#include "backup/git_index.h"
#include "backup/git_remote.h"

#define LAYOUT_LOOSE   "refs/heads/posthorn/"
#define LAYOUT_BUNDLES "refs/heads/posthorn-bundle/"

/* A loose file or a bundle. */
struct layout_branch {
	struct remote_branch branch;
	const char *name; /* NAME, or TAG-LENGTH */
	uint64_t len;     /* bytes */
};

struct layout_branches {
	struct layout_branch *at; /* sorted by name */
	size_t n;
};

/* The remote's state at the last layout_read.  Initialize to zero, except for `remote`. */
struct git_layout {
	struct backup_remote *remote;
	bool is_empty; /* the remote has no branch at all */
	struct layout_branches loose, bundles;
	struct bundle_index index;
	git_oid index_id;             /* zero: there is no index */
	bool has_index;               /* `index` matches `index_id` */
	struct backup_files removals; /* from the index, not pushed yet */
	struct arena arena;           /* holds the branches */
	git_repository *scratch;      /* borrowed from the remote; may be NULL */
};

/* Lists the branches, and fetches the index if it has moved; that replaces the scratch repository. */
enum fail layout_read(struct git_layout *l, struct failure *why);
void layout_finish(struct git_layout *l);
enum fail layout_new_scratch(struct git_layout *l, struct failure *why);

const struct layout_branch *layout_find(const struct layout_branches *branches, const char *name);
/* Returns the bundle that holds an indexed file; NULL if `file` is NULL or does not exist (G3). */
const struct layout_branch *layout_bundle_of(const struct git_layout *l, const struct bundled_file *file);

/* Looks up the tree of a fetched commit or, unless `name` is NULL, that directory of it.  Returns libgit2's code. */
int layout_tree(const struct git_layout *l, const git_oid *commit, const char *name, git_tree **out);
/* Pushes a branch with one short file.  Fails as remote_push does. */
enum fail layout_push_text(struct git_layout *l, const char *branch, const git_oid *old, const char *name,
			   struct view text, git_oid *id, struct failure *why);
/* Pushes l->index.  FAIL_CONFLICT: another node has moved the index since layout_read. */
enum fail layout_push_index(struct git_layout *l, struct failure *why);

/* Bundles all loose files except `keep`, merges small bundles, and pushes l->removals (git_compact.c). */
enum fail layout_compact(struct git_layout *l, const char *keep, struct failure *why);

#endif
