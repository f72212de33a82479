/* mailbox/safeguard/verdicts.h - what has become of each message that a new state lacked, and by which rule.
 *
 * A verdict names a message by its mailbox, UID and guid.  It has nothing that derives from the content, so the log
 * reveals neither sealed nor purged mail.  Nothing here blocks. */
#ifndef MAILBOX_SAFEGUARD_VERDICTS_H
#define MAILBOX_SAFEGUARD_VERDICTS_H

#include "lib/base/mem.h"
#include "mailbox/message.h"

enum verdict_outcome {
	VERDICT_DROPPED,
	VERDICT_RETAINED, /* as deleted mail */
	VERDICT_RETURNED, /* to its mailbox or the queue */
};

enum verdict_rule {
	/* The removal is accounted for. */
	RULE_DELETED,        /* the other side has the message as deleted mail */
	RULE_TOMBSTONE,      /* it has moved or purged the message, or kept no content */
	RULE_PURGED,         /* a purge lists the message, or may have listed it */
	RULE_JUDGED_EARLIER, /* the message left this node in an earlier state */
	RULE_REPLACED,       /* a version of an event or contact, which leaves no trace while it is pending */
	/* Proof that the other side never had the message. */
	RULE_COUNTERS,   /* its mailbox is unchanged since the message arrived, or has a trace of every removal since */
	RULE_UID_REUSED, /* it has another message at that UID */
	RULE_NO_MAILBOX, /* it lacks the mailbox, and has never deleted one */
	RULE_LANE_FORKED, /* the lane's stamps were used twice, and the message is newer than all that both sides have
			   */
	RULE_NOT_SENT,    /* a queue entry has vanished before the time for which a completed one stays */
	/* Neither. */
	RULE_NO_TRACE,
	RULE_NOT_RECENT, /* no trace, and the message arrived before the retention period */
	RULE_NO_BODY,    /* this node cannot be sure of the content */
	/* For a limited peer. */
	RULE_LIMITED_NODE, /* it cannot remove mail permanently */
	RULE_USER_LEFT,
};

struct message_verdict {
	enum verdict_outcome outcome;
	enum verdict_rule rule;
	struct view mailbox; /* its name; of queued mail, the name of the entry */
	bool is_queued;      /* it then has neither UID nor guid */
	uint32_t uid;        /* 0: pending */
	struct guid guid;
	struct stamp origin;
};

/* All zeros is the empty list. */
struct verdicts {
	struct message_verdict *at;
	size_t n, capacity;
};

/* Copies the name. */
void verdicts_add(struct verdicts *all, struct message_verdict v);
void verdicts_finish(struct verdicts *all);
/* Logs a line for each verdict.  Drops that are accounted for happen all day, and are logged at the level `debug`.  So
 * are all verdicts beyond the first hundred others. */
void verdicts_log(const struct verdicts *all, const char *user);
/* True if that level is logged. */
bool verdicts_are_all_logged(void);

#endif
