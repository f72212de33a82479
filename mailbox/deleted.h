/* mailbox/deleted.h - deleted mail that can be recovered (docs/internals/format.md, "Deleted mail").  For mailbox/ and
 * merge/ only.
 *
 * A mailbox's deleted messages are in its tree ".deleted", which is laid out like a mailbox: by UID, with the stamp and
 * time of the deletion in each entry.  A moved message or a draft leaves only a tombstone: an entry with its name and
 * no content.  A deleted mailbox is in the account's table ".deleted", with all its contents. */
#ifndef MAILBOX_DELETED_H
#define MAILBOX_DELETED_H

#include "mailbox/mailbox.h"
#include "mailbox/tree.h"

#define DELETED_TABLE VIEW(".deleted")

/* In a mailbox that is being modified. ----------------------------------------------------------------------------- */

/* Returns the mailbox's deleted mail, unshared so that it can be modified.  *out is borrowed. */
enum fail mailbox_own_deleted(struct mailbox *m, struct source *s, struct mailbox **out, struct failure *why);
/* Applies the edits (ascending by UID, below uidnext) to the deleted mail.  The caller updates info.deleted_mail. */
enum fail mailbox_edit_deleted(struct mailbox *m, const struct edit *edits, size_t n, struct source *s,
			       struct change *c, struct failure *why);
/* Adds the trees of the deleted mail to `c`, if they have changed. */
void mailbox_write_deleted(struct mailbox *m, struct change *c);
/* Records that there is no entry, or none any more, of a message that left at `modseq`. */
void deleted_mail_lacks(struct mailbox_deleted *d, uint64_t modseq);
/* Records that a message left the mailbox at `modseq` without a tombstone. */
void mailbox_note_nameless(struct mailbox *m, uint64_t modseq);
/* The same for a pending message, which may have a UID on another node.  HIGHESTMODSEQ shows the change too. */
void mailbox_note_pending_removed(struct mailbox *m, uint64_t modseq);

/* Deleted mailboxes. ----------------------------------------------------------------------------------------------- */

struct deleted_mailboxes {
	struct arena arena;
	unsigned n;
	struct deleted_mailbox { /* sorted by id */
		struct guid id;
		uint64_t octets; /* total size of its messages */
		struct stamp deleted;
		int64_t time; /* of the deletion, seconds since 1970 */
		struct view name;
		struct oid tree;
		struct mailbox *mailbox; /* NULL: not read yet */
	} *at;
};

/* Parses an entry of the table; the name is allocated in `arena`.  False: the entry is malformed. */
bool deleted_mailbox_read(const struct tree_entry *e, struct arena *arena, struct deleted_mailbox *out);
/* Reads the deleted mailboxes in the tree `id`.  FAIL_CORRUPT: the tree is malformed. */
enum fail deleted_mailboxes_read(struct source *s, const struct oid *id, struct deleted_mailboxes **out,
				 struct failure *why);
struct deleted_mailboxes *deleted_mailboxes_create(void);
struct deleted_mailbox *deleted_mailboxes_find(const struct deleted_mailboxes *d, const struct guid *id);
/* Inserts `m`, replacing any entry with the same id.  Copies the name and takes a reference to the mailbox. */
void deleted_mailboxes_put(struct deleted_mailboxes *d, const struct deleted_mailbox *m);
void deleted_mailboxes_remove(struct deleted_mailboxes *d, const struct guid *id);
void deleted_mailboxes_remove_oldest(struct deleted_mailboxes *d);
/* Adds the table to `c` and stores it in `h`; an empty table is removed.  FAIL_REFUSED: the table is too large. */
enum fail home_put_deleted(struct home *h, const struct deleted_mailboxes *d, struct change *c, struct failure *why);

#endif
