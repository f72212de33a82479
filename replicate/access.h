/* replicate/access.h - which objects a limited peer may fetch, or name without sending them
 * (docs/internals/replication.md, "Limited nodes").
 *
 * The id of an attachment can be guessed, so knowing an id grants nothing.  An account *reaches* an object if its
 * newest state does, or a state that was announced to the peer.  Parents of commits do not count, because the peer can
 * write any id there.
 *
 * What an account reaches is found lazily and cached.  A peer that fetches from the commit down costs one more read per
 * tree.  Any other id continues a walk through the account's trees until it is found; after one complete walk, only
 * trees that have changed are read.  None of this depends on whether the object exists. */
#ifndef REPLICATE_ACCESS_H
#define REPLICATE_ACCESS_H

#include "replicate/peers.h"

struct access;    /* of one link; reference-counted */
struct reachable; /* the cache of one account; a node has a list of them */

/* True for a blob and a tree of pieces.  The id of any other tree or commit depends on random guids, so a peer that
 * knows it has had the object. */
bool access_id_is_guessable(enum object_type type, struct view bytes);

/* On the links' thread. -------------------------------------------------------------------------------------------- */

/* Returns the access of a limited peer.  `o` and `cache` must outlive it. */
struct access *access_create(const struct peers_options *o, struct reachable **cache, const struct node_id *peer);
/* These accept NULL. */
struct access *access_ref(struct access *a);
void access_unref(struct access **a);
/* Notes that the peer holds `user`, and was told of the state `commit`, which may be NULL.  An empty user means the
 * directory. */
void access_note(struct access *a, struct view user, const struct oid *commit);
/* Frees what has not been used for a while.  With INT64_MAX, frees everything. */
void access_expire(struct reachable **cache, int64_t now_ms);

/* In a job: these may wait for the disk. --------------------------------------------------------------------------- */

/* Appends the object, from the peer's projection or from the store.  False: it is missing, or not the peer's. */
bool access_read(struct access *a, const struct oid *id, enum object_type *type, struct buf *out);
/* The same for the base of a delta, which is part of a state that the peer has, and that no account may reach any more.
 * So any commit or tree will do whose id cannot be guessed.  Starts no walk. */
bool access_read_base(struct access *a, const struct oid *id, struct buf *out);
/* Appends the user in whose account access_read has found the object, if that is still known. */
void access_put_owner(struct access *a, const struct oid *id, struct buf *user);
/* True if this account reaches the object, or the peer has sent it lately. */
bool access_allows_in(struct access *a, struct view user, const struct oid *id);
/* True if this account has a message with the same id, tree of pieces and key. */
bool access_has_form(struct access *a, struct view user, const struct message *m);
/* Remembers for a day that the peer has sent the object, so that an interrupted upload need not begin again. */
void access_note_sent(struct access *a, struct view user, const struct oid *id);

#endif
