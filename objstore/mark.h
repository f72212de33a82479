/* objstore/mark.h - what refs and pins reach: the first half of a collection.  Blocks on disk; one thread. */
#ifndef OBJSTORE_MARK_H
#define OBJSTORE_MARK_H

#include "objstore/erase.h"
#include "objstore/marks.h"
#include "objstore/oid_list.h"
#include "objstore/store.h"

/* The commits that lead to a tip, breadth first.  Older ones may be gone in part: mark.c says which (K4). */
struct chain {
	struct oid_list commits;
	struct oid_set seen; /* the same, with marks: mark.c */
	bool news;           /* the one that was looked at last names its parents anew */
};

void chain_begin(struct chain *c, const struct oid *tip, uint64_t secret);
void chain_finish(struct chain *c);
/* Looks at one of them: is it doubted?  `young`: the journal has it.  Then its parents may be added. */
bool chain_doubts(struct chain *c, struct objstore *s, const struct oid *id, bool young);
void chain_add(struct chain *c, const struct oid *id);

/* Objects that are to be gone (erase.c). */
struct erasure {
	struct oid_set ids; /* marked: a ref's newest state names it, so it stays */
	const struct erased_account *accounts; /* sorted by ref; their histories end at their tips */
	size_t n_accounts;
	struct view author; /* whose unreachable commits go as well, unless it is empty */
	bool past;          /* so does all garbage that may be of one of the accounts (garbage.h) */
	bool passing;       /* what is marked now are pins … */
	bool below;         /* … and what they name */
	struct oid named;   /* one that these name; none: there is no such */
	struct oid pin;     /* the pin that names it */
	bool is_pin_staged; /* as in struct pinned */
	bool has_cold;      /* a cold pack has some of them */
	bool urgent;        /* the short deadlines of pins apply … */
	bool spares_staged; /* … except to uploads and imports, which lose their mail when they expire */

	objstore_needs_past *needs_past; /* optional */
	bool is_fetching;                /* it has returned true for one of the accounts */

	uint64_t oldest_pin; /* lowered to the epoch of each pin that keeps unreachable messages */
};

/* True if the ref is that of one of e->accounts. */
bool erasure_has_ref(const struct erasure *e, const char *ref);

struct mark {
	struct objstore *store;
	struct erasure *erasure; /* or NULL; older commits that name one of its objects lack it for ever */
	bool whole;       /* look below what is in packs too */
	unsigned history; /* commits of a ref that are kept */
	const struct roots *walked; /* while their tips are marked, which may drain the journal; else NULL */
	struct marks seen;
	struct oid_list young[4];         /* by type: what the journal holds and a pack is to */
	struct oid_list cut;              /* commits whose parents are not kept */
	size_t messages;                  /* that were marked */
	size_t unreadable;                /* objects */
	bool partial;                     /* blobs may be lacking: OBJSTORE_PARTIAL */
	bool promisor;                    /* absent bodies are promised … */
	size_t promised;                  /* … and so many were met */
	struct oid_list attachments;      /* in promisor mode: those of records, if they are trees of pieces */
	bool blind;                       /* trees or commits among them: what is below was not seen */
	bool older;                       /* what is marked from now on is history */
	bool no_messages;                 /* the messages in trees are not marked */
	bool attributed;                  /* the owners of unmarked objects have been recorded (garbage.h) */
	/* Its own: */
	struct chain_link {
		struct oid child, parent;
	} *links;                         /* who names whom, in the chain at hand */
	size_t n_links, links_room;
	struct oid_list below;
	struct oid_list fresh;            /* trees, and what is lacking, that the commit at hand was the first to reach */
	size_t lacking;                   /* trees and blobs of that commit */
	bool doubted;                     /* whether that commit is (K4) */
	struct buf octets;
};

void mark_init(struct mark *m, struct objstore *s, bool whole);
void mark_finish(struct mark *m);
/* Sets m->partial if there is such a ref now. */
void mark_note_partial(struct mark *m);
/* FAIL_CORRUPT: the walk could not read a tree or a commit, so unmarked objects may be in use. */
FAIL_CHECK enum fail mark_check_complete(const struct mark *m, struct failure *why);

/* Marks all that `id` reaches, and of a chain of commits as many as the store keeps.  `name` is for the log. */
void mark_from(struct mark *m, const struct oid *id, const char *name);
/* Marks what is pinned, but no history, after all refs: most of it is in one's.  Sets `blocking` in the pins that were the
 * first to reach a message. */
void mark_pins(struct mark *m, struct pinned *pins, size_t n);
/* Marks the entry OBJSTORE_RETAINED of a partial ref's commit, with its messages, as if that were pinned. */
void mark_retained(struct mark *m, const struct oid *partial);
/* Marks the trees that expired pins still keep; after all else, as nothing may take such a tree for whole. */
void mark_expired_pins(struct mark *m, const struct pinned *pins, size_t n);
/* True if the object was first seen in an older or pinned state that lacks something. */
bool mark_is_lacking(const struct mark *m, const struct oid *id);
/* A file whose name begins with a dot is text that every state has anew. */
bool mark_is_message(const struct tree_entry *e);

/* Marks one object of an older commit; the caller marks what it names. */
void mark_object(struct mark *m, const struct oid *id);
/* The same, if what it names is not marked. */
void mark_object_alone(struct mark *m, const struct oid *id);
/* Marks an object once the walk is complete. */
void mark_as_live(struct mark *m, const struct oid *id);
/* In promisor mode: notes a marked entry, so that eviction keeps what it names unless it is a body or a mailbox's tree. */
void mark_note_entry(struct mark *m, const struct tree_entry *e);
/* True if an entry that is no body names the blob. */
bool mark_is_essential(const struct mark *m, const struct oid *id);
/* Makes a body count as unmarked for mark_kind_of. */
void mark_as_evicted(struct mark *m, const struct oid *id);
bool mark_is_evicted(const struct mark *m, const struct oid *id);
/* How it was marked. */
enum mark_kind {
	MARK_NONE,
	MARK_LIVE,
	MARK_OLDER,     /* while m->older was set … */
	MARK_OLDER_FILE /* … and as a file of a tree that is there too */
};
enum mark_kind mark_kind_of(const struct mark *m, const struct oid *id);
/* True if the object was marked, and not by mark_object_alone. */
bool mark_is_looked_below(const struct mark *m, const struct oid *id);
/* Reads `id` into m->octets; false: it cannot be had. */
bool mark_load(struct mark *m, const struct oid *id, enum object_type *type);
/* The same for a commit, which is parsed into *c; that points into m->octets. */
bool mark_load_commit(struct mark *m, const struct oid *id, struct commit *c);

/* history.c, after all tips and pins were marked: */
/* Marks those commits before `tip` that name no messages but marked ones. */
void mark_older(struct mark *m, const struct oid *tip);
/* Marks as many as are kept for the log, without what they name; last of all. */
void mark_log(struct mark *m, const struct oid *tip, unsigned most);

#endif
