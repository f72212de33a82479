/* objstore/promise.h - a store that lacks message bodies on purpose (docs/internals/format.md, "Promised objects").
 *
 * A *body* is a message blob or a piece of a message in parts.  In *promisor mode*, a body that a tree names and that
 * the store lacks is *promised*: a peer has it.  That is no damage, needs no ref under OBJSTORE_PARTIAL, and cuts no
 * history.  Reading it gives FAIL_NOTFOUND, and objstore_note_damage ignores it.  Trees, also trees of pieces, texts
 * whose names begin with a dot, records and their attachments are never promised.
 *
 * To store fetched bodies, commit a change that has only blobs (change_add_blob) and moves no ref.  They stay for as
 * long as a tree names them, however old it is.  A sweep drops the others, so commit a state before its bodies.
 * evict.h drops bodies that trees still name. */
#ifndef OBJSTORE_PROMISE_H
#define OBJSTORE_PROMISE_H

#include "objstore/objstore.h"

/* True in promisor mode, which lasts across restarts.  Does not block. */
bool objstore_is_promisor(struct objstore *s);
/* Enters promisor mode, unless the store is in it.  Call it before a state without its bodies is committed.  Blocks.
 * FAIL_FULL, FAIL_LATER: the disk failed. */
enum fail objstore_begin_promises(struct objstore *s, struct failure *why);
/* Leaves promisor mode, and cuts history before the commits that lack bodies.  From before the call, new states must
 * come with their bodies or with a ref under OBJSTORE_PARTIAL.  Walks the whole store; blocks for long.
 * FAIL_AGAIN: the newest state of a ref still lacks a body; the mode stays. */
enum fail objstore_end_promises(struct objstore *s, struct failure *why);

/* True if the entry is a body, judged by the form of its name. */
bool tree_entry_is_body(const struct tree_entry *e);
/* True if it is a message, whole or as a tree of pieces. */
bool tree_entry_is_message(const struct tree_entry *e);
/* True if it is the attachment of a record. */
bool tree_entry_is_attachment(const struct tree_entry *e);

#endif
