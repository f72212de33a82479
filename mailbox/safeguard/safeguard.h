/* mailbox/safeguard/safeguard.h - amends a state from a peer, so that it costs the servers no mail
 * (docs/internals/replication.md, "Amendments").
 *
 * The rules compare two states, so it makes no difference by which ops or merges the new one came about.  For a limited
 * peer:
 *
 * (G1) A message that leaves the account is retained as deleted mail, with a deletion time of about now.  So is
 *      one that has got another sealed form, which a server cannot verify.
 * (G2) Deleted mail stays until the server's retention has passed, and its deletion time does not decrease.
 * (G3) No purge is added, and none is changed.  Nor is the purge level.
 * (G4) No message is added whose body the node has neither sent nor may name.
 * (G5) The keys of a sealed account stay as they are, except for the slots of browser sessions.  New slots of recovery
 *      keys are added too, as retired unless that recovery key is in use here.
 *
 * For any peer, since it or this node may have been rolled back in a way that the runs do not show:
 *
 * (G6) A message of either side that leaves the account without a trace returns to its mailbox only on proof: the other
 *      side shows that it never had the message; or it shows that of another message of the lane, and this one is newer
 *      than all that both sides have.  Without proof, the message is retained as deleted now, if it is so recent that
 *      its trace cannot have expired.  Absence alone is no sign of a rollback: a folder that is deleted where
 *      no deleted mail is kept leaves no trace either.
 * (G7) Queued mail returns if its record vanishes before the time in its line `until`, or if its lane has forked.  That
 *      is also proved if the peer has more of this node's run than this node, as after a snapshot with memory.  Its
 *      record in TRANSIENT_TABLE returns with it.
 *
 * For a limited peer, if the user has left (leaver.h):
 *
 * (G8) Mail that it has deleted or moved to Trash since then returns to its mailbox.  It activates or edits no filter,
 *      and shares no mailbox; these changes have no date, so earlier ones are undone too.
 *
 * For any peer again:
 *
 * (G9) A purged message does not come back from a side that has not seen the purge, wherever that side has moved or
 *      copied it.  It stays only if the side that knows of the purge has it too, since somebody has restored it there.
 *
 * An amendment is a change of the node's own on top of that state, so the peer converges with it. */
#ifndef MAILBOX_SAFEGUARD_SAFEGUARD_H
#define MAILBOX_SAFEGUARD_SAFEGUARD_H

#include "mailbox/run_start.h"
#include "mailbox/safeguard/verdicts.h"
#include "mailbox/thin/orphans.h"
#include "objstore/oid_set.h"

#define TRANSIENT_TABLE VIEW(".transient") /* see queue/transient.h */

/* Which bodies came with a peer's state.  The peer may have swept the others since. */
enum peer_bodies {
	PEER_BODIES_ALL,
	PEER_BODIES_STORED, /* all that the peer had, and they are pinned in the store */
	PEER_BODIES_UNKNOWN,
};

struct safeguard {
	struct view user, node; /* author and committer of the amendment */
	uint32_t lane;
	struct run_start run;
	int64_t time;                      /* seconds since 1970 */
	struct guid seed;                  /* random */
	int64_t keep_s;                    /* the server's retention; 0: nothing is retained as deleted mail */
	const struct directory *directory; /* borrowed; may be NULL */
	bool is_limited;                   /* this node is */
	bool user_is_removed;              /* so a purge of all mail applies */
	const struct oid_set *unproven;    /* stored forms that (G4) forbids; may be NULL */
	struct lanes resumed; /* this node's lanes in which the peer has more of this node's own run (G7); borrowed */
	struct home *theirs;  /* the peer's own state, for (G6) */
	bool retains_doubtful[2]; /* (G6) may make deleted mail of this node's messages, and of the peer's */
	struct oid earlier[2];    /* states that this node has had or merged before `theirs`; zeros: none */
	enum peer_bodies bodies;  /* of `theirs` */
	size_t n_readable;        /* the first objects of the change, which the source reads */
	bool lists_all_drops;     /* also those with a trace, which costs a full comparison */
	/* True if changes of this lane may still come from a server. */
	bool (*awaits_server)(void *ctx, uint32_t lane);
	void *ctx;
};

struct safeguard_report {
	unsigned retained;      /* messages and mailboxes (G1, G2, G6) */
	unsigned revived;       /* of these, deleted messages of which the new state had no entry left */
	unsigned resealed;      /* and messages that it has only in another sealed form */
	unsigned returned;      /* messages that are back in their mailboxes (G6) or in the queue (G7) */
	unsigned bodiless;      /* doubtful messages of the peer that were left out, since their bodies are not here */
	unsigned purges;        /* (G3) */
	unsigned purged;        /* messages (G9) */
	unsigned seal_changes;  /* records (G5) */
	unsigned undone;        /* messages and settings (G8) */
	struct orphans dropped; /* (G4); its names live as long as `is` */
	struct verdicts verdicts; /* drops only of this node's messages: the peer logs its own */
};

void safeguard_report_finish(struct safeguard_report *r);

/* Checks `is`, which is to follow `was`.  *amended is NULL if it may as it is.  Otherwise it is a reference to the
 * state that must be committed instead, whose objects are added to `c`.  `report` is zeroed before, and finished
 * afterwards.  Costs what differs; with unproven bodies, it reads all trees.  On failure, `c` has objects that nothing
 * names. FAIL_LATER: it has a purge that a server may have begun; wait for that server.  FAIL_REFUSED: no honest node
 * makes such a state.  Also fails as the source does. */
enum fail home_safeguard(struct home *was, struct home *is, const struct safeguard *by, struct source *s,
			 struct home **amended, struct change *c, struct safeguard_report *report, struct failure *why);
/* The same with (G6), (G7) and (G9) alone.  Costs what `is` has changed or removed, unless it lacks a message. */
enum fail home_retain_untraced(struct home *was, struct home *is, const struct safeguard *by, struct source *s,
			       struct home **amended, struct change *c, struct safeguard_report *report,
			       struct failure *why);
/* Sets *out to true if `is` cannot follow `was`, whatever its stamps say, because clients would see a counter go back
 * or a UID name another message, or would miss a change.  `c` has objects of `is` from number `n_readable` on.  Costs
 * what `is` has changed. */
enum fail home_contradicts(struct home *was, struct home *is, struct source *s, const struct change *c,
			   size_t n_readable, bool *out, struct failure *why);

#endif
