/* mailbox/draft.h - the state that an op is making.  For mailbox/op*.c alone. */
#ifndef MAILBOX_DRAFT_H
#define MAILBOX_DRAFT_H

#include "mailbox/op.h"
#include "mailbox/refused.h"
#include "mailbox/state.h"

#define DRAFT_TOUCHED_MAX 80u /* a rename of INBOX and MAILBOX_DEPTH_MAX parents made */
#define FIRST_MAILBOXES   6u  /* that draft_create_first makes */

/* Edits of one mailbox's messages, ascending by UID. */
struct edits {
	struct edit *at;
	size_t n, room;
};

struct draft;

/* An op on many messages takes a piece of them at a time, so that others get their turn in between: one() notes the edits for a
 * message, put() puts those of a piece into the trees.  What one() did for a message stands, unless it failed. */
struct pass {
	struct mailbox *mailbox;      /* NULL: no pass has begun.  One that is being changed is seen as the last piece left it */
	const struct uid_range *uids; /* of the messages, if they are there: ascending, apart */
	unsigned n, at;
	uint32_t next;                /* the least UID that was not looked at */
	uint32_t end;                 /* messages past it came in by the op itself */
	bool looked;                  /* at a piece that was not put yet */
	bool only_deleted;            /* the others are passed over */
	enum fail (*one)(struct draft *d, const struct message *msg, struct failure *why);
	enum fail (*put)(struct draft *d, struct failure *why);
};

struct draft {
	const struct op *op;
	struct home *was;
	struct home *next;
	struct source *source;
	struct change *change;
	struct op_result *result;
	struct stamp stamp;
	uint32_t uid_floor;                          /* no UID below it is given (run_start.h) */
	bool shared;                                 /* lanes give UIDs */
	bool keeps;                                  /* what goes stays as deleted mail */
	bool keeps_drafts;                           /* … also drafts, which a thin node may have moved (receipts.h) */
	struct arena arena;                          /* goes with the draft */
	struct arena entries;                        /* names in `added`: go when they are put */
	struct edits added, removed;                 /* `added`: changed, too */
	struct edits buried;                         /* of deleted mail (op_deleted.c); its names go when they are put */
	struct arena graves;                         /* … and are here */
	struct oid nothing;                          /* an empty blob, once the change has one */
	struct mailbox *apart;                       /* one that is being changed and is not in the home: a reference */
	struct deleted_mailboxes *deleted;           /* those of the home, while they are being changed */
	struct pending *pending;                     /* of the mailbox that messages come into, with them; NULL: none waits */
	struct pass pass;
	bool rests;                                  /* FAIL_AGAIN is because a piece is done */
	void *work;                                  /* what the op must know from piece to piece; in arena */
	struct mailbox *touched[DRAFT_TOUCHED_MAX];  /* written and put into the home at the end */
	struct mailbox *originals[DRAFT_TOUCHED_MAX];
	unsigned n_touched;
	bool in_batch;                               /* `deleted` is written after the last step */
	unsigned n_created, n_steps_done;            /* by earlier steps of a batch: mailboxes; steps that changed something */
	struct uid_range *changed;                   /* UIDs that the subject names; in arena */
	unsigned n_changed, room_changed;
	unsigned room_pairs;                         /* of the result's UIDs and guids */
	struct view where;                           /* name of the mailbox that the subject names */
};

void edits_add(struct edits *e, uint32_t uid, struct view name, const struct oid *blob);

struct mailbox *draft_touch(struct draft *d, struct mailbox *m);
/* Takes over a new mailbox. */
struct mailbox *draft_add(struct draft *d, struct mailbox *m);
FAIL_CHECK enum fail draft_named(struct draft *d, struct view name, struct mailbox **out, struct failure *why);
FAIL_CHECK enum fail draft_selected(struct draft *d, struct mailbox **out, struct failure *why);
/* Puts the edits into the trees of `m`, which was touched; there are none then. */
FAIL_CHECK enum fail draft_edit(struct draft *d, struct mailbox *m, struct edits *e, struct failure *why);
/* Goes through the messages that the UIDs name.  FAIL_AGAIN: call it again, from the op's function. */
void pass_begin(struct draft *d, struct mailbox *m, const struct uid_range *uids, unsigned n,
		enum fail (*one)(struct draft *d, const struct message *msg, struct failure *why),
		enum fail (*put)(struct draft *d, struct failure *why));
FAIL_CHECK enum fail pass_run(struct draft *d, struct failure *why);
/* The entry's name; lasts until the next draft_edit. */
struct view draft_entry(struct draft *d, const struct message *msg, const struct flag_set *set);
/* `copy` comes into `to`, which was touched, with these flags and the keywords that it has.  `set` is scratch. */
FAIL_CHECK enum fail draft_copy_in(struct draft *d, struct mailbox *to, struct flag_set *set, struct message *copy,
				   unsigned flags, struct failure *why);
/* A message from another server comes into `to`, which was touched.  Keywords that it cannot have are left out.  *uid 0: it
 * waits for one. */
FAIL_CHECK enum fail draft_arrive(struct draft *d, struct mailbox *to, struct flag_set *set, const struct op_arrival *a,
				  uint32_t *uid, struct failure *why);
/* The op's message number `i` comes into `m`, which was touched.  `set` is scratch. */
FAIL_CHECK enum fail draft_add_message(struct draft *d, struct mailbox *m, struct flag_set *set, unsigned i,
				       struct failure *why);
/* The mailbox of that name, or else of that use ("\Junk"), or else INBOX, which is made if need be. */
FAIL_CHECK enum fail draft_for_delivery(struct draft *d, struct view name, struct mailbox **out, struct failure *why);
/* Did the op's message number `i` come into `m` before?  Only the newest are looked at. */
FAIL_CHECK enum fail draft_has_come(struct draft *d, struct mailbox *m, unsigned i, bool *has, struct failure *why);
/* Puts all that came in. */
FAIL_CHECK enum fail draft_put_added(struct draft *d, struct mailbox *m, struct failure *why);
/* Notes in the result what became of a message. */
void draft_note_pair(struct draft *d, uint32_t from, const struct message *copy);
/* Notes a UID for the subject. */
void draft_changed(struct draft *d, uint32_t uid);

/* op_deleted.c: what leaves a mailbox stays as deleted mail, if the op says so. */
/* From now on `m`, which was touched, shows whether a message has left it without an entry. */
void draft_record_removals(struct draft *d, struct mailbox *m);
/* The message leaves `m`; `whole`: not only its name stays. */
void draft_bury(struct draft *d, struct mailbox *m, const struct message *msg, bool whole);
FAIL_CHECK enum fail draft_put_buried(struct draft *d, struct mailbox *m, struct failure *why);
/* Deleted mail of `m` leaves its octets, too: only its name stays, and its size no longer counts. */
void draft_bury_name(struct draft *d, struct mailbox *m, const struct message *deleted);
/* Keeps the mailbox, which leaves the home. */
FAIL_CHECK enum fail draft_bury_mailbox(struct draft *d, const struct mailbox *m, struct failure *why);
FAIL_CHECK enum fail run_undelete(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_forget(struct draft *d, struct failure *why);
/* Reads the mailboxes that were deleted into d->deleted. */
FAIL_CHECK enum fail draft_read_deleted(struct draft *d, struct failure *why);
/* Puts d->apart, which was changed, in the place of the deleted mailbox that it was. */
FAIL_CHECK enum fail draft_put_apart(struct draft *d, struct failure *why);
/* op_purge.c */
FAIL_CHECK enum fail run_purge(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_purged(struct draft *d, struct failure *why);
/* op_store.c */
FAIL_CHECK enum fail run_store(struct draft *d, struct failure *why);
/* op_replace.c */
FAIL_CHECK enum fail run_replace(struct draft *d, struct failure *why);
/* op_batch.c */
FAIL_CHECK enum fail run_batch(struct draft *d, struct failure *why);
/* op_import.c */
FAIL_CHECK enum fail run_import(struct draft *d, struct failure *why);
/* op_record.c */
FAIL_CHECK enum fail run_record(struct draft *d, struct failure *why);
/* op_sorted.c */
FAIL_CHECK enum fail run_sorted(struct draft *d, struct failure *why);

/* op_messages.c.  Each is called again after FAIL_AGAIN if a pass had begun, else the draft begins anew. */
FAIL_CHECK enum fail run_add(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_copy(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_flags(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_expunge(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_settle(struct draft *d, struct failure *why);
/* op_mailboxes.c */
FAIL_CHECK enum fail run_create(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_delete(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_rename(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_subscribe(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_special_use(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_setting(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_first(struct draft *d, struct failure *why);
FAIL_CHECK enum fail run_share(struct draft *d, struct failure *why);
/* Makes the mailboxes that every user has. */
FAIL_CHECK enum fail draft_create_first(struct draft *d, struct failure *why);
/* Makes the mailbox and the parents that are not there.  FAIL_EXISTS, FAIL_REFUSED. */
FAIL_CHECK enum fail draft_create(struct draft *d, struct view name, enum special_use use, struct mailbox **out,
				  struct failure *why);
/* Makes a collection whose name is valid and free.  FAIL_REFUSED: there are too many. */
FAIL_CHECK enum fail draft_create_collection(struct draft *d, struct view name, struct mailbox **out, struct failure *why);
/* Removes a mailbox or a collection. */
FAIL_CHECK enum fail draft_delete(struct draft *d, struct mailbox *m, struct failure *why);
/* As home_next_uidvalidity, and above those that the op's run skips. */
uint32_t draft_next_uidvalidity(struct draft *d, int64_t time);
/* As draft_create, in the place of a mailbox that has the name and never had a message.  `uidvalidity` 0: the next. */
FAIL_CHECK enum fail draft_create_anew(struct draft *d, struct view name, uint32_t uidvalidity, struct mailbox **out,
				       struct failure *why);

/* subject.c: the first line of the commit, without line end; and the op's name. */
void subject_put(struct buf *b, const struct draft *d);
const char *op_name(enum op_kind kind);

#endif
