/* objstore/objstore.h - mail kept as git objects, named by the hash of their bytes (docs/format.md).
 *
 * A message is a blob, a state of a user's mail a tree, a change a commit.  Objects never change; only refs move, and only
 * by compare-and-swap.  Young objects live in a journal of synced batches, old ones in git packs; after objstore_checkpoint
 * the folder is a bare git repository that holds all of it.
 *
 * Threads: every call may be made from any thread.  One committer thread owns the journal: it takes what was submitted,
 * in order, writes one batch, syncs once and answers all of it.  Calls that block say so. */
#ifndef OBJSTORE_OBJSTORE_H
#define OBJSTORE_OBJSTORE_H

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/fail.h"
#include "lib/base/jobs.h"
#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "objstore/disk.h"
#include "objstore/format.h"
#include "objstore/oid.h"

struct objstore;

/* Refs that begin so say that objects which other refs reach may be lacking, as they are being fetched, or came when what
 * names them was old already.  While there is one, a collection looks below packed trees too, and does not complain of blobs
 * that it does not find.  refs/partial/NAME says of refs/…/NAME that blobs are lacking.  They keep no deleted messages. */
#define OBJSTORE_PARTIAL "refs/partial/"

/* The exception: this entry of such a ref's tree keeps all messages below it, unless they are erased. */
#define OBJSTORE_RETAINED VIEW("retained")

/* Refs that begin so hold mail: trees of messages, and of texts whose names begin with a dot. */
#define OBJSTORE_MAIL "refs/mail/"

/* Kept commits cost 10 KB each and are written once more when a segment is collected: what a busy journal holds would nearly
 * all be alive if each of many refs kept as many as a quiet one. */
#define HISTORY_ALL_MAX 4096u /* commits of all refs together … */
#define HISTORY_LEAST   16u   /* … but so many of each, if the options say no less */

#define PACK_LEN_DEFAULT    (128u << 20)        /* bytes; the power of two that holds the largest object */
#define JOURNAL_LEN_DEFAULT (UINT64_C(2) << 30) /* bytes; 16 segments */

struct objstore_options {
	struct disk *disk;        /* taken over: closed with the store, also when opening fails             */
	struct rng *rng;          /* one that any thread may use, unless `manual` */
	size_t segment_len;       /* octets of a journal segment; 0: 128 MiB, less where little is free       */
	size_t piece_len;         /* octets of each segment of the reserve; 0: as the disk allows, and no
	                             reserve if segment_len is given                                        */
	uint64_t pack_len;        /* bytes of a pack with more than one object, at most; 0: PACK_LEN_DEFAULT   */
	uint64_t journal_len;     /* bytes that may await collection; changes are delayed from half of that
	                             on, unless `manual`; 0: JOURNAL_LEN_DEFAULT                          */
	uint64_t bound;           /* bytes of the data directory, as for objstore_set_bound; 0: no bound     */
	unsigned history;         /* commits of a ref that a collection keeps; 0: 256; fewer where there are
	                             many refs (HISTORY_ALL_MAX), but HISTORY_LEAST                       */
	bool serves;              /* for long: stock git is told to change nothing in the folder, and what it
	                             did to refs is undone, as by objstore_checkpoint; objstore_repack runs
	                             in the background                                                    */
	bool manual;              /* no thread of its own: the owner calls objstore_step (simulator, tests)  */
	struct clock *clock;      /* with `manual`, for the deadlines of pins; NULL: time stands still       */
};

/* Lays out an empty store in an existing empty folder.  Blocks.  FAIL_EXISTS: there is one already. */
FAIL_CHECK enum fail objstore_init(struct disk *disk, struct failure *why);

/* Locks the folder, recovers the journal, starts the committer.  Blocks.
 * FAIL_NOTFOUND: no store here.  FAIL_CONFLICT: another process has it.  FAIL_REFUSED: a newer format, or a network file
 * system; `why` says which.  Damage that recovery meets is logged, and does not keep the store from opening. */
FAIL_CHECK enum fail objstore_open(const struct objstore_options *o, struct objstore **out, struct failure *why);
/* Announces a shutdown: from now on, a change waits only while the journal is full and the collector works. */
void objstore_prepare_close(struct objstore *s);
/* Commits what was submitted, then closes.  Blocks. */
void objstore_close(struct objstore **s);

/* Reading. -------------------------------------------------------------------------------------------------------- */

/* Appends the bytes of `id` to `out`, once they have been checked against `id`; `type` may be NULL.  Blocks on disk: run
 * it as a job.  FAIL_NOTFOUND: no such object.  FAIL_REFUSED: longer than out's room.  FAIL_CORRUPT: the bytes differ. */
FAIL_CHECK enum fail objstore_read(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out,
				   struct failure *why);
/* The same without waiting for the disk: FAIL_AGAIN if it is not in memory; then read it in a job and come back. */
FAIL_CHECK enum fail objstore_read_nowait(struct objstore *s, const struct oid *id, enum object_type *type,
					  struct buf *out, struct failure *why);
/* Brings a packed blob into the page cache, without inflating or checking it.  Blocks.  False: use objstore_read. */
bool objstore_page_in(struct objstore *s, const struct oid *id);
bool objstore_has(struct objstore *s, const struct oid *id);

/* Refs, from memory: as durable as they will ever be. */
bool objstore_ref(struct objstore *s, const char *name, struct oid *out);
/* In order of name, those that start with `prefix`; each() must not call back into the store. */
void objstore_each_ref(struct objstore *s, const char *prefix,
		       void (*each)(void *ctx, const char *name, const struct oid *id), void *ctx);

/* Pins. ----------------------------------------------------------------------------------------------------------- */

/* Who holds a pin.  The owner decides its deadline, and what the pin still keeps afterwards (the table in pins.c).  Only a
 * pin that no ref reaches can expire, and its holder still releases it. */
enum pin_owner {
	/* Once expired, these keep trees and the texts whose names begin with a dot, but no deleted message.  A purge of the
	 * pinned object itself takes these too. */
	PIN_ACCOUNT, /* the newest states of an account that is in memory */
	PIN_MERGE,   /* what a peer's change is applied to */
	PIN_REQUEST, /* for the duration of a request, or of a short read */
	PIN_RESTORE,
	PIN_SESSION,
	PIN_SHARED,
	PIN_SEARCH_INDEX,
	PIN_EXPORT,
	PIN_BACKUP,
	PIN_FETCH, /* our state that a peer's is compared with */
	PIN_PEER,  /* our state that a peer is fetching */
	/* Once expired, these keep nothing: call objstore_pin_if_held before each use. */
	PIN_REPLICA, /* older states at which a peer's changes may begin */
	PIN_JMAP_CACHE,
	PIN_IMPORT, /* messages that are stored, and in no mailbox yet */
	/* For objstore_pin_until_deadline. */
	PIN_UPLOAD,
	PIN_IMPORT_KEPT,
	PIN_OWNERS
};

#define PIN_UPLOAD_S 3600 /* RFC 8620 6.1 */

/* Keeps an object and all trees and blobs below it through collections, until it is unpinned as often as pinned, or the pin
 * expires.  `id` must be reached by a ref or by a pin that has not expired, so pin before the change that moves away from it is
 * submitted; or it must be new in a change that is yet to be submitted. */
void objstore_pin(struct objstore *s, const struct oid *id, enum pin_owner owner);
void objstore_unpin(struct objstore *s, const struct oid *id, enum pin_owner owner);
/* Pins what a ref names now, whatever moves it meanwhile.  False: there is no such ref. */
bool objstore_pin_ref(struct objstore *s, const char *ref, enum pin_owner owner, struct oid *out);
/* As objstore_ref and objstore_pin_ref, but a hidden change and those after it do not count.  That is not stored. */
bool objstore_shown_ref(struct objstore *s, const char *ref, struct oid *out);
bool objstore_pin_shown_ref(struct objstore *s, const char *ref, enum pin_owner owner, struct oid *out);
/* Makes them count.  No hidden change of the ref may be under way. */
void objstore_show_ref(struct objstore *s, const char *ref);
/* Pins `id` for `owner` if `holder` has pinned it and that pin has not expired.  False: parts of it may be gone. */
bool objstore_pin_if_held(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner);
/* Passes the caller's pin from `holder` to `owner`.  If it has expired, it stays so. */
void objstore_pass_pin(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner);
/* Adds a pin that nobody releases to the one that the caller has as `holder`, unless that has expired. */
void objstore_pin_until_deadline(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner);
/* Notes that the pin is in use, which restarts its idle timeout. */
void objstore_renew_pin(struct objstore *s, const struct oid *id, enum pin_owner owner);

/* Changing. ------------------------------------------------------------------------------------------------------- */

/* A message's octets, shared by the changes of all its recipients and written once a batch. */
struct blob {
	unsigned refs; /* atomically */
	struct oid id;
	size_t len;
	uint8_t at[];
};

struct blob *blob_create(struct view octets); /* one reference; hashes */
/* The same from two pieces (trace header, message). */
struct blob *blob_create2(struct view head, struct view body);
struct blob *blob_ref(struct blob *b);
void blob_unref(struct blob **b);

/* One atomic change: new objects, then one ref moved from `old` to `new` (none: it is made; to none: it is removed).
 * Without a ref it only brings objects, which pins must reach.
 * It brings every tree, commit and blob that is new in it, even if an equal one was stored before; besides these it names
 * only what `old` or one of `pins` reaches: all else may be gone by the time it is committed. */
struct change {
	struct change *next;              /* the store's while it is under way, as are the next three */
	size_t len;
	int64_t submitted_us;
	bool overflows;                   /* the journal is at its bound, and cannot be collected */
	struct arena arena;               /* holds what the views below point at */
	struct change_object {
		enum object_type type;
		struct oid id;
		struct view octets;
	} *objects;                       /* children before what names them */
	size_t n_objects, room_objects;
	struct blob **blobs;              /* references, given back by change_destroy */
	size_t n_blobs, room_blobs;
	struct change_pin {
		struct oid id;
		enum pin_owner owner;
	} *pins;                          /* FAIL_LATER if one has expired */
	size_t n_pins, room_pins;
	const char *ref;                  /* in arena */
	struct oid old, new;
	struct task task;                 /* run() is posted to `home` once the fate is known */
	struct runq *home;
	void *owner;                      /* the submitter's */
	bool is_hidden;                   /* from clients, with later moves of its ref, until objstore_show_ref; `old` is pinned */
	bool frees;                       /* messages are deleted: their octets are collected within minutes */
	uint64_t freed_bytes;             /* … or within a day, if this estimate is given and is a small part of the store */
	enum fail result;                 /* FAIL_NONE: durable.  FAIL_CONFLICT: the ref was not at `old`.  */
	struct failure why;               /* FAIL_FULL, FAIL_LATER: disk trouble; nothing of it counts. */
	bool may_be_on_disk;              /* FAIL_LATER: its write has failed, but a snapshot of the disk may have it */
	bool only_with_mail;              /* FAIL_FULL: there is no room for mail, but there may be for this alone */
};

struct change *change_create(void);
void change_destroy(struct change **c);
/* Hashes `octets` (copied), notes the object, returns its id. */
struct oid change_add(struct change *c, enum object_type type, struct view octets);
void change_add_blob(struct change *c, struct blob *b); /* takes a reference of its own */
/* Declares that the change names objects which only this pin may keep.  Hold the pin until the result is known. */
void change_rely_on(struct change *c, const struct oid *pinned, enum pin_owner owner);
void change_move_ref(struct change *c, const char *ref, const struct oid *old, const struct oid *new);

/* Hands the change to the committer; does not block.  Set task.run and home first.  The fates of changes of one ref are
 * posted in the order in which they were submitted; a change whose `old` is the `new` of one that failed fails with it.
 * While the collector is behind, the fate comes later (backpressure.c), so limit the changes that you have under way. */
void objstore_submit(struct objstore *s, struct change *c);
/* The same for a thread that calls objstore_go before it waits for anything. */
void objstore_enqueue(struct objstore *s, struct change *c);
/* Has what was enqueued committed: by the committer, or by the caller if changes come one at a time and the disk has been quick,
 * which saves two threads' waking up.  So it may block, for as long as a sync that should be quick takes. */
void objstore_go(struct objstore *s);
/* Submits and waits.  Blocks. */
FAIL_CHECK enum fail objstore_commit(struct objstore *s, struct change *c, struct failure *why);
/* With options.manual: commits all that was submitted, in one batch.  Blocks.  True if there was anything. */
bool objstore_step(struct objstore *s);

/* Housekeeping. --------------------------------------------------------------------------------------------------- */

/* Moves all that live refs and pins reach from the journal into packs, writes packed-refs and shallow, recycles the
 * segments, merges small packs when there are PACKS_MAX.  Happens by itself once nobody has
 * written for a second, or eight segments or 3/8 of the journal's bound are full.  Blocks. */
FAIL_CHECK enum fail objstore_checkpoint(struct objstore *s, struct failure *why);

/* The same, and gives back the octets of what was deleted: packs are written anew when an eighth of them was.  Where deleted
 * messages that only older commits name are an eighth of all, history ends before them; where room is short, nothing is
 * kept of it but the log.  Happens by itself after a change that `frees`, at once if room is short.  Blocks. */
FAIL_CHECK enum fail objstore_sweep(struct objstore *s, struct failure *why);

/* Splits the packs that are larger than options.pack_len, and merges small ones until fewer than PACKS_MAX are left.  It
 * begins neither while the disk is nearly full.  After a crash or a failure, it goes on where it was.  Blocks for long. */
FAIL_CHECK enum fail objstore_repack(struct objstore *s, struct failure *why);

/* The same as objstore_checkpoint, and writes packs in which damage was met since they were opened anew: without objects that are damaged there and
 * whole elsewhere, or that nothing reaches.  It also checks the objects that are stored twice.  Blocks for long. */
FAIL_CHECK enum fail objstore_mend(struct objstore *s, struct failure *why);

/* True if a fetch needs an account's earlier states, which may have the only copy of a message.  An erasure asks once it
 * has marked what stays, so that it also sees a fetch that began during the call.  True makes it fail with FAIL_AGAIN. */
typedef bool objstore_needs_past(struct objstore *s, struct view author);

/* What is to be erased. */
struct objstore_erasure {
	const struct oid *ids;
	size_t n;
	const char *ref; /* its history and its log end at its newest state; NULL: of none */
	struct view author; /* commits with this author name go too if nothing reaches them; empty: none do */
	bool past;       /* with `ref`: all that its older states named goes too, and all garbage that may be `author`'s */
	objstore_needs_past *needs_past; /* with `ref`; optional */
};

/* Erases objects: once it returns FAIL_NONE, their octets are in no file of the store.  But those that the newest state
 * of a ref names stay; *n_kept of `ids`.  History that names the others is cut (format.md, "What is kept").  After a crash
 * or a failure, a second call finishes the work.  Objects that are not there are no failure.  If they come again, as from
 * another node, they are stored like any other.  Blocks for long.
 * FAIL_AGAIN: a pin reaches one.  It expires soon, and until then another call costs nothing.
 * FAIL_LATER: the disk failed, or the bucket (cold.h).
 * FAIL_FULL: there is no room for a piece of a pack.
 * FAIL_CORRUPT: damage hides what names them, or a damaged file may have them: repair it, then call again. */
FAIL_CHECK enum fail objstore_erase(struct objstore *s, const struct objstore_erasure *what, size_t *n_kept,
				    struct failure *why);

struct objstore_stats {
	uint64_t journal_objects, journal_octets, packs, pack_objects, pack_octets, batches, changes, failed_syncs;
	bool read_only; /* the last write failed, or found no room for messages; cleared by the next that works */
	bool full;      /* the last change that brought messages found no room; others go on */
	struct objstore_room {
		uint64_t mail;    /* octets of packs and their indexes, but for … */
		uint64_t history; /* … what only older commits name, as of the last sweep, … */
		uint64_t deleted; /* … and what nothing names: it is given back when there is enough of it */
		uint64_t journal; /* files of the journal, whatever is in them, but for … */
		uint64_t held;    /* … those that are held back: on a full disk, deleting works from there */
		uint64_t free;    /* left on the file system */
	} room;
	struct objstore_backlog {
		uint64_t bytes, bound;     /* in the journal, awaiting collection */
		uint64_t waiting;          /* changes that back-pressure delays now */
		uint64_t delays, delay_ms; /* the same since the start, and their delays together */
		int64_t slowed_s;          /* for how long there have been delays; 0 half a minute after the last */
	} backlog;
};
void objstore_stats(struct objstore *s, struct objstore_stats *out);

/* What keeps the store from freeing space or erasing, and for how long it has. */
struct objstore_trouble {
	struct {
		const char *owner; /* NULL: no pin holds up a purge or a full disk */
		int64_t for_s;
		bool purge;
	} pin;
	struct objstore_failing {
		unsigned failures; /* in a row; 0: the last attempt worked */
		int64_t for_s;
		struct failure why;
	} collector, erasure, repack; /* an erasure that waits for a pin has not failed */
};
/* Does not block. */
void objstore_trouble(struct objstore *s, struct objstore_trouble *out);

/* Is the disk full, or nearly, so that nothing should be kept that may go?  Does not block. */
bool objstore_is_short(struct objstore *s);

/* Checks every octet: journal sums, packs, idx, the hash of each object, that all refs reach everything they name.
 * Calls report() for each damaged or missing object with the ref and the path of tree entry names that lead to it
 * ("refs/mail/a@example.org", "INBOX/00/00000001.…"), or with empty ones if nothing live leads there.  progress() may be
 * NULL.  Blocks for long.  Returns FAIL_CORRUPT if anything was reported. */
struct objstore_damage {
	struct oid id;
	const char *ref, *path, *what;
	bool history; /* only older states of the ref need it */
	bool coming; /* no damage: a blob that OBJSTORE_PARTIAL explains */
};
FAIL_CHECK enum fail objstore_fsck(struct objstore *s,
				   void (*report)(void *ctx, const struct objstore_damage *d),
				   void (*progress)(void *ctx, uint64_t done, uint64_t total), void *ctx,
				   struct failure *why);

/* Git's own view of trees and commits. ---------------------------------------------------------------------------- */

struct tree_entry {
	bool is_tree;
	struct view name;
	struct oid id;
};

/* Cuts the first entry off the front of `tree`.  False at its end, or with *bad set where it is not a git tree: mode
 * other than 100644 and 40000, no name, '/' in a name. */
bool tree_next(struct view *tree, struct tree_entry *out, bool *bad);
void tree_put(struct buf *b, const struct tree_entry *e);
/* Git's order: as memcmp, a tree's name as if it ended in '/'. */
int tree_order(const struct tree_entry *a, const struct tree_entry *b);

struct commit {
	struct oid tree, parents[2];
	unsigned n_parents;
	struct view author, committer; /* "Name <mail> seconds +0000" */
	struct view message;           /* subject, blank line, body */
};

FAIL_CHECK enum fail commit_parse(struct view octets, struct commit *out, struct failure *why);
void commit_put(struct buf *b, const struct commit *c);

#endif
