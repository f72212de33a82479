/* mailbox/safeguard/safeguard_state.h - an amendment while it is made.  For mailbox/safeguard/safeguard*.c only. */
#ifndef MAILBOX_SAFEGUARD_SAFEGUARD_STATE_H
#define MAILBOX_SAFEGUARD_SAFEGUARD_STATE_H

#include "mailbox/containers.h"
#include "mailbox/safeguard/safeguard.h"
#include "mailbox/table.h"

#define TOLERANCE_PARTS 30   /* a deletion may be dated back by this fraction of the retention, */
#define TOLERANCE_MAX_S 3600 /* and by this much at most: delay and clock skew cause no amendment */

/* What becomes deleted mail, of the messages that the new state lacks. */
enum retention {
	RETAIN_NONE,     /* (G6) only returns messages to their mailboxes */
	RETAIN_DOUBTFUL, /* (G6) in full */
	RETAIN_ALL,      /* (G1) and (G2) */
};

struct amending {
	const struct safeguard *by;
	struct home *was;
	struct home *next; /* a copy of the peer's state, to be edited */
	struct stamp stamp;
	struct source *source;
	struct change *change;
	struct arena arena;
	struct oid_set purged; /* messages that an open purge lists, or one that a side has missed */
	bool all_purged;
	bool is_trusted;      /* only (G6), (G7) and (G9) apply */
	bool may_lack[2];     /* (G6) must examine `was`, and the peer's state */
	bool lacks_queued[2]; /* so must (G7) */
	struct lanes forked;  /* whose stamps (G6) has proved to be used twice */
	struct safeguard_report report;
};

static inline struct home *amending_other_side(const struct amending *a, const struct home *side)
{
	return side == a->was ? a->by->theirs : a->was;
}

/* Rules. ----------------------------------------------------------------------------------------------------------- */

/* Returns the edit that puts `m` at its UID. */
struct edit amending_edit(struct amending *a, const struct message *m);
/* Adds a verdict to the report. */
void amending_note(struct amending *a, const struct held_message *m, enum verdict_outcome outcome,
		   enum verdict_rule rule);
/* Returns the record with this name, or NULL. */
const struct record *amending_find_record(const struct table_records *all, struct view name);
/* Applies the rule to what the new state lacks of `side`, which is a->was or the peer's state: safeguard_retain.c */
enum fail amending_retain(struct amending *a, struct home *side, enum retention rule, struct failure *why);
/* (G6) messages[0] are those of `side` that are gone from their places, and messages[1] what the new state has instead.
 * `others` is what the other side has instead.  Leaves in messages[0] what is to become deleted mail.
 * safeguard_untraced.c */
enum fail amending_return_untraced(struct amending *a, struct home *side, enum retention retention,
				   struct held_messages messages[2], const struct held_messages *others,
				   struct failure *why);
/* (G6) Compares the peer's state with an earlier one of this node, for amending_dismiss_known: safeguard_retain.c */
enum fail amending_compare_earlier(struct amending *a, const struct oid *commit, const struct held_messages *gone,
				   enum verdict_rule *rules, struct failure *why);
/* Ends the doubt about those messages in `gone` that the earlier state had, or had a trace of: they were judged when
 * they left it.  `differing`: what the two states have instead of each other.  safeguard_untraced.c */
void amending_dismiss_known(struct amending *a, const struct held_messages *gone, enum verdict_rule *rules,
			    struct held_messages differing[2]);
/* (G7) Sets *out to true if `is` has lost queued mail of `side`; and returns it: safeguard_queue.c */
enum fail amending_lacks_queued(const struct amending *a, struct home *side, const struct home *is, bool *out,
				struct failure *why);
enum fail amending_return_queued(struct amending *a, struct home *side, struct failure *why);
/* Makes `n` messages of `side` pending in `found`, a mailbox of the new state.  A new origin keeps them there.
 * safeguard_untraced.c */
enum fail amending_make_pending(struct amending *a, const struct home *side, struct mailbox *found,
				const struct held_message *lacked, size_t n, struct failure *why);
/* (G8) Does nothing unless the user has left: safeguard_leaver.c */
enum fail amending_undo_for_leaver(struct amending *a, struct failure *why);
/* (G3) Also sets `purged` and `all_purged`: safeguard_purges.c */
enum fail amending_check_purges(struct amending *a, struct failure *why);
/* (G9) Applies the purges of each side to what the new state, a copy of `is`, has from the other: safeguard_purges.c */
enum fail amending_drop_missed_purges(struct amending *a, const struct home *is, struct failure *why);
/* False if neither side can have missed a purge of the other.  Reads nothing. */
bool amending_purges_differ(const struct amending *a);
/* Drops the messages in `purged`, unless `side` has got them again since: safeguard_bodies.c */
enum fail amending_drop_purged(struct amending *a, struct home *side, const struct oid_set *purged,
			       struct failure *why);
/* (G4): safeguard_bodies.c */
enum fail amending_drop_unproven(struct amending *a, struct failure *why);
/* (G5): safeguard_seal.c */
enum fail amending_keep_seal(struct amending *a, struct failure *why);

#endif
