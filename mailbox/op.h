/* mailbox/op.h - the function that changes mail (but for renew.h): home_apply(state, op) yields the next state and its commit.
 *
 * Each op is one commit whose subject a person understands.  An op that is applied to the same state gives the same commit,
 * byte for byte, on whatever node: all that is random or read from a clock is inside the op. */
#ifndef MAILBOX_OP_H
#define MAILBOX_OP_H

#include "mailbox/parts.h"
#include "mailbox/run_start.h"

enum op_kind {
	OP_DELIVER,     /* add.*: from SMTP or LMTP; an absent mailbox is INBOX, and an absent INBOX is made       */
	OP_APPEND,      /* add.*: from IMAP; FAIL_NOTFOUND without the mailbox                                     */
	OP_COPY,        /* select.* from `mailbox` to `target`                                                     */
	OP_MOVE,
	OP_FLAGS,       /* select.*, flags.*                                                                       */
	OP_EXPUNGE,     /* select.*: those of them that have \Deleted                                              */
	OP_CREATE,      /* name, special_use; parents are made too                                                 */
	OP_DELETE,      /* name; children stay.  FAIL_REFUSED for INBOX                                            */
	OP_RENAME,      /* name to `target`, with children; parents are made; INBOX: its messages move (RFC 9051 6.3.6) */
	OP_SUBSCRIBE,   /* name, on                                                                                */
	OP_SPECIAL_USE, /* name, special_use                                                                       */
	OP_SETTING,     /* name is the key, value; no octets: removed                                              */
	OP_FIRST,       /* on home_empty: the mailboxes that every user has; see home_first                        */
	OP_SETTLE,      /* mailbox: gives UIDs to what is pending; writer: who gives them from now on              */
	OP_SHARE,       /* UIDs are given by lanes from now on (docs/merge.md, "UIDs")                             */
	OP_FORMAT,      /* changes nothing: it only has the account created, if the user has none yet              */
	OP_UNDELETE,    /* mailbox, uids: what was deleted there comes in again.  A mailbox that is gone is made   */
	OP_FORGET,      /* before: what was deleted before that time cannot be had back any more                   */
	OP_PURGE,       /* blobs: these messages go from all mailboxes and from deleted mail.  None: all that the user
	                   has goes, and the home is as that of a new user.  name: of the record, which every node has
	                   to act on (purges.h); blobs need none (orphans.h)                                          */
	OP_PURGED,      /* name; value: the node, 16 hexadecimal digits, that has done it.  None: all have             */
	OP_RECORD,      /* name; target: its table; edits.  A new one may bring octets beside it: messages[0].  Without
	                   edits, the record goes.  FAIL_EXISTS: it is not as they expect (table.h)                    */
	OP_IMPORT,      /* name, arrivals, on, old.*: mail of another server.  Other nodes get the state that it makes, not
	                   the op (op_import.c)                                                                        */
	OP_STORE,       /* mailbox, uids, forms: these messages have these stored forms from now on, also as deleted
	                   mail, as far as that suits the account.  result->n: how many.  Other nodes get the state    */
	OP_REPLACE,     /* name: a collection; collection_step, removals, messages or arrivals, next_record (collection.h).
	                   FAIL_EXISTS: a version to remove is gone.  Other nodes get the state                         */
};

#define FORGET_ALL (INT64_C(1) << 40) /* for op->before: later than any clock, however wrong */

struct uid_range {
	uint32_t first, last; /* first <= last */
};

enum flag_mode { FLAGS_ADD, FLAGS_REMOVE, FLAGS_REPLACE };

enum collection_step {
	COLLECTION_CHANGE, /* FAIL_NOTFOUND unless it exists */
	COLLECTION_ENSURE, /* it is created if need be */
	COLLECTION_CREATE, /* FAIL_EXISTS if it exists */
	COLLECTION_DELETE,
};

struct op_message { /* one that comes in */
	struct guid guid;             /* REPLACE; zeros: it follows from the op's seed */
	struct blob *blob;            /* the op's own reference */
	struct parts *parts;          /* likewise: how it is stored; NULL: whole */
	bool promised;                /* on a thin node, or sealed or cut by a peer: `blob` has an id and a length, but no bytes */
	struct oid released;          /* parts->id after op_release_parts; else zeros */
	int64_t date;
	unsigned flags;
	struct view *keywords;
	unsigned n_keywords;
};

struct op_place { /* where a script wants a message */
	struct view name;             /* as op->name of DELIVER */
	bool create;                  /* the mailbox, with that use, if it is not there */
	enum special_use special_use;
};

struct op_arrival { /* one that comes from another server; its octets are stored already, and pinned */
	struct oid blob;
	uint64_t size;
	struct guid guid;
	uint32_t uid;                 /* that it had there; 0: none */
	int64_t date;
	unsigned flags;
	const struct view *keywords;
	unsigned n_keywords;
	struct oid parts;             /* as in struct message */
	struct seal_key_id key;       /* likewise */
};

struct op_step { /* one part of a batch; the members are those of an op of that kind */
	enum op_kind kind;            /* CREATE, DELETE, SUBSCRIBE or SETTING */
	struct view name, value;
	bool on;
};

struct op_view { /* the state of a mailbox in which a client chose UIDs (renumbering.h) */
	struct oid tree;              /* zeros: none */
	uint64_t since;               /* its deleted_mail.since */
};

struct op {
	unsigned refs;                /* atomically: an op that was applied does not change, and any thread may read it */
	enum op_kind kind;
	struct arena arena;           /* holds what the views point at */
	int64_t time;                 /* of the commit, seconds since 1970; UIDVALIDITY of a new mailbox comes from it */
	struct guid seed;             /* random: guids of new messages and mailboxes are derived from it */
	struct view author;           /* the user */
	struct view node;             /* the committer's name in the commit */
	uint32_t lane;                 /* of the node that makes the change */
	struct run_start run;         /* of that node */
	struct lane_set *reachable;   /* whose nodes that node can ask for UIDs; its own lane need not be there.  A reference */
	struct view note;             /* for the subject: "from a@example.org" */
	struct guid mailbox;          /* of ops on a selected mailbox: by id, as it may have been renamed */
	struct view name, target;     /* UTF-8, checked by home_apply */
	struct op_message *messages;  /* DELIVER, APPEND */
	unsigned n_messages;
	struct guid *supplied; /* DELIVER: mailboxes that have the messages already; nothing changes there */
	unsigned n_supplied;
	struct uid_range *uids;       /* COPY, MOVE, FLAGS, EXPUNGE: ascending, apart */
	unsigned n_uids;
	struct op_view view;          /* not sent: the account actor adds the UIDs that those messages have got since */
	enum flag_mode flag_mode;
	unsigned flags;
	struct view *keywords;
	unsigned n_keywords;
	bool if_unchanged;            /* FLAGS: leave those changed since `unchanged_since`, and where home_covers does not
	                                 hold of it, all but those whose modseq it is (RFC 7162 3.1.3).
	                                 PURGE: FAIL_LATER unless that is the name of the state; it is not sent to peers */
	uint64_t unchanged_since;
	bool on;                      /* SUBSCRIBE; IMPORT: into a mailbox that never had a message; FIRST: it is shared; EXPUNGE, MOVE, DELETE, REPLACE: what goes stays as
	                                 deleted mail; DELIVER: nothing changes if the messages came in lately with the same
	                                 seed; PURGE: there, its name does; UNDELETE: of a mailbox that was deleted,
	                                 messages come back too that had no UID yet */
	int64_t before;               /* FORGET: seconds since 1970 */
	int64_t unseen_before;        /* FORGET, not sent: what a thin node has not seen goes only if it is older (receipts.h) */
	struct view edits;            /* RECORD: text */
	bool attaches_mail;           /* RECORD: messages[0] is a mail message, and may be stored in parts */
	struct oid *blobs;            /* PURGE */
	unsigned n_blobs;
	struct oid *pieces;           /* PURGE: objects that they are stored in, for the record.  Other nodes get the state */
	unsigned n_pieces;
	bool unlisted;                /* PURGE: there are more of these */
	struct op_form {              /* STORE */
		struct oid blob;
		struct parts *parts;  /* the op's own reference; NULL: … */
		struct blob *whole;   /* … a sealed message is stored whole again; likewise */
	} *forms;
	unsigned n_forms;
	unsigned format;              /* FIRST: as in struct home_beginning */
	struct op_arrival *arrivals;  /* IMPORT: in order of UID */
	unsigned n_arrivals;
	struct oid *lists;            /* IMPORT: the trees that keep their bytes, pinned as PIN_IMPORT */
	size_t n_lists;
	struct {                      /* IMPORT: of the mailbox there */
		uint32_t uidvalidity; /* 0: it had none */
		uint32_t uidnext;
		uint32_t first_here;  /* this home gave no UIDVALIDITY below it */
		bool subscribed;      /* so a new one is subscribed to here */
	} old;
	enum special_use special_use;
	struct view value;
	uint32_t writer;               /* SETTLE: lane; the maker's own if it keeps the role */
	struct op_place *places;      /* DELIVER: for each message one, if they go to several mailboxes; else NULL (op_sorted.c) */
	struct op_step *steps;        /* of a batch; else NULL.  Other nodes get the state, not the op (op_batch.c) */
	unsigned n_steps;
	enum collection_step collection_step; /* REPLACE */
	struct op_removal {           /* REPLACE */
		struct guid guid;
		uint32_t uid;
	} *removals;
	unsigned n_removals;
	struct op *next_record;       /* REPLACE, and each of its records: the next OP_RECORD of the same commit; a reference */
};

/* True if its messages go into mailboxes, and so are cut into pieces and sealed. */
static inline bool op_fills_mailbox(const struct op *op)
{
	return op->kind == OP_DELIVER || op->kind == OP_APPEND || op->kind == OP_REPLACE;
}

static inline bool op_brings_mail(const struct op *op)
{
	return op->n_messages > 0 || op->n_arrivals > 0;
}

struct op *op_create(enum op_kind kind);
/* Returns an OP_RECORD with copies of the arguments. */
struct op *op_create_record(struct view table, struct view name, struct view edits);
struct op *op_ref(struct op *op);
void op_unref(struct op **op);
/* Octets that it holds, blobs included. */
size_t op_octets(const struct op *op);
/* Takes over the reference to `blob`. */
void op_add_message(struct op *op, struct blob *blob, int64_t date, unsigned flags, const struct view *keywords,
		    unsigned n_keywords);

/* For OP_STORE; takes over the reference to `parts`. */
void op_add_form(struct op *op, const struct oid *blob, struct parts *parts);
/* The same for a message that is to be stored whole; takes over the reference to `whole`. */
void op_add_whole_form(struct op *op, struct blob *whole);

/* Frees the pieces of an op that was applied, and keeps their ids: its change has references of its own.  A single sealed piece
 * stays, because peers get it with the op. */
void op_release_parts(struct op *op);
/* Returns the id of the message's stored form, for content_read. */
const struct oid *op_message_stored(const struct op_message *m);
/* Adds the message's objects to the change. */
void op_message_add_to_change(const struct op_message *m, struct change *c);

/* For OP_IMPORT; the keywords are copied. */
void op_add_arrival(struct op *op, const struct op_arrival *a);

/* Batches: several changes of mailboxes in one commit.  Each step succeeds or fails by itself. */
#define OP_STEPS_MAX 1000u /* ours: about 10 ms */
/* True if the account has so many mailboxes and subscriptions, with `n_new` more, that a commit costs more than a step. */
bool op_batch_pays_off(const struct home *h, size_t n_new);
/* Adds a copy of the step to *batch, which is created if NULL.  False: the batch is full, or it would both create and delete. */
bool op_batch_add(struct op **batch, const struct op_step *step);

/* What became of it. */
struct op_result {
	struct arena arena;
	bool changed;                 /* false: nothing to do, no commit */
	uint32_t uidvalidity;         /* of the mailbox that messages went into (RFC 4315 APPENDUID, COPYUID) */
	uint32_t *from, *to;          /* n UIDs each: COPY, MOVE, UNDELETE; `to` alone: DELIVER, APPEND; `to` is 0 while pending */
	struct guid *guids;           /* of what came in, n of them */
	struct guid target;           /* the mailbox that messages went into */
	unsigned n;
	bool pending;                 /* some wait for their UID … */
	bool asks;                    /* … of the lane `asked`: of all that are reachable, this one made a difference */
	uint32_t asked;
	bool has_followed;            /* op->view made a difference; `from` and `modified` have its UIDs */
	bool used_run;                /* op->run made a difference */
	bool skips_numbers;           /* so did a part of it that no peer learns, so no other node can repeat the op */
	struct uid_range *modified;   /* FLAGS with if_unchanged: UIDs that were left alone */
	unsigned n_modified;
	uint64_t modseq;              /* of the new state */
	struct op_step_result {
		enum fail class;
		const char *why;      /* if it failed */
		struct guid created;  /* CREATE: the mailbox's id */
	} *steps;                     /* of a batch: one for each step */
};

/* Applies `op` to `h`.  On FAIL_NONE `*next` is the new state (a reference), and `c` has its objects and commit, but for the
 * ref, which the caller moves; with result->changed false *next is `h` again and `c` is empty.
 * FAIL_NOTFOUND: no such mailbox.  FAIL_EXISTS: target name taken.  FAIL_REFUSED: a bad name, a bound, INBOX deleted.
 * FAIL_AGAIN: as the source; nothing was done. */
FAIL_CHECK enum fail home_apply(struct home *h, struct source *s, const struct op *op, struct home **next,
				struct change *c, struct op_result *result, struct failure *why);

/* Keeps of op->reachable and op->run what made a difference: other nodes come to the same state without the rest.  Before any other thread
 * has the op. */
void op_keep_asked(struct op *op, const struct op_result *result);

/* The same in pieces of a few milliseconds, for a thread that has others to serve: */
struct applying;
/* `op`, `c` and `result` are lent until the end; nothing else goes into `c` meanwhile. */
struct applying *applying_create(struct home *h, const struct op *op, struct change *c, struct op_result *result);
/* Does a piece.  FAIL_AGAIN: call it again once what the source misses has been read, or, if that is nothing, once others have had
 * their turn.  Anything else is the answer, as home_apply gives it. */
FAIL_CHECK enum fail applying_run(struct applying *a, struct source *s, struct home **next, struct failure *why);
/* Before the answer: nothing was done. */
void applying_destroy(struct applying **a);

/* A user's first state, with INBOX and the other mailboxes that everybody has.  It follows from what the directory says of
 * the user alone, so that all nodes make the same commit and need not wait for each other. */
struct home_beginning {
	struct stamp origin; /* of the user's record */
	int64_t created;     /* its time */
	bool shared;         /* UIDs are given by lanes from the beginning */
	unsigned format;     /* that the record names: the state has the marks up to that one */
	uint64_t run;        /* that created the record; 0: not known */
	bool has_rivals;     /* other nodes created the record too, and each version has a first state of its own */
};
void home_first(struct view user, const struct home_beginning *from, struct home **out, struct change *c);
/* Returns how far the UIDVALIDITYs of a first state can be ahead of its time, if `lane` has created the record. */
uint32_t home_first_lead(struct view user, uint32_t lane);

#endif
