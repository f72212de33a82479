/* replicate/cluster/account_index.h - finds the few accounts that need attention, without reading the others.
 *
 * The index has each account's newest commit and its traits, such as "has queued mail".  It is saved in the data
 * directory (docs/internals/format.md, "The account index").  At startup, only accounts whose commit is not in that
 * file are read.  Traits depend on nothing but the commit, so the file cannot be wrong after a crash, a restore or a
 * downgrade; it can only be incomplete.
 *
 * All functions may be called from any thread. */
#ifndef REPLICATE_CLUSTER_ACCOUNT_INDEX_H
#define REPLICATE_CLUSTER_ACCOUNT_INDEX_H

#include "replicate/cluster/host.h"

/* These values are saved.  A new meaning needs a new HEADER in account_index.c; so does a new trait, unless it comes
 * with a new format of accounts. */
enum account_trait {
	ACCOUNT_HAS_QUEUE = 1 << 0,
	ACCOUNT_HAS_PURGES = 1 << 1, /* or a purge level */
	ACCOUNT_SHARES = 1 << 2,
	ACCOUNT_MEETS = 1 << 3, /* it has the table .meetings; release 1.1 may have saved this bit for others */
	ACCOUNT_SNOOZES = 1 << 4,
	ACCOUNT_SEALED = 1 << 5,     /* now, or at an earlier time */
	ACCOUNT_SUBSCRIBES = 1 << 6, /* to calendars */
	ACCOUNT_UNREADABLE = 1 << 7, /* such an account is not saved, so the next start reads it */
};

struct account_index;

/* `traits_of` returns the traits of a state.  Does not block: the first call of account_index_each fills the index. */
struct account_index *account_index_create(const struct node_host *host, unsigned (*traits_of)(const struct home *h));
/* Records an account's new durable state, and returns its traits.  Does not block. */
unsigned account_index_note(struct account_index *x, struct view user, const struct home *h);
/* Records that the account's newest state could not be read. */
void account_index_note_unreadable(struct account_index *x, struct view user);
/* Records that the account's ref was deleted. */
void account_index_forget(struct account_index *x, struct view user);
/* True if a state of the account is recorded.  Does not block. */
bool account_index_has(struct account_index *x, struct view user);
/* False if the account is known to have none of `traits`.  Does not block. */
bool account_index_may_have(struct account_index *x, struct view user, unsigned traits);
/* Calls each() for the accounts that have one of `traits`, in order of name, until it returns false.  No lock is held
 * meanwhile.  Blocks until the index is filled.  False: the node began to stop before that; each() was not called. */
bool account_index_each(struct account_index *x, unsigned traits, bool (*each)(void *ctx, struct view user), void *ctx);
/* Writes the file if the index has changed.  A failure is logged.  Blocks; one thread at a time. */
void account_index_save(struct account_index *x);
/* Saves and frees the index.  Blocks. */
void account_index_destroy(struct account_index **x);

/* Returns the rows of an index file; none if it is damaged or of another version. */
struct view account_index_parse(struct view file);
/* Looks up a commit in such rows.  False: it has no row. */
bool account_index_find_row(struct view rows, const struct oid *commit, unsigned *traits);

#endif
