/* mailbox/snooze.h - snoozed mail: messages that wait in the mailbox Snoozed for their time to return to INBOX.
 *
 * The mailbox is known by its name, and the times are in the table ".snoozed" (docs/internals/format.md, "Snoozed
 * mail").  A time applies only while its message is in that mailbox.  node/jobs/waking.h
 * moves the mail.  Nothing here blocks. */
#ifndef MAILBOX_SNOOZE_H
#define MAILBOX_SNOOZE_H

#include "mailbox/op.h"

#define SNOOZE_MAILBOX "Snoozed"
#define SNOOZE_RECORDS 16u
#define SNOOZES_MAX    10000u                /* waiting or remembered; ours: each record stays below half its limit */
#define SNOOZE_KEPT_S  (INT64_C(30) * 86400) /* how long a wake-up is remembered */

/* True for the mailbox with the role \Snoozed. */
static inline bool snooze_is_mailbox(struct view name, enum special_use use)
{
	return use == SPECIAL_NONE && view_equal(name, VIEW(SNOOZE_MAILBOX));
}

enum snooze_kind {
	SNOOZE_WAITS, /* the message returns at `until` */
	SNOOZE_WOKE,  /* it has returned, and sorts by `until` */
	SNOOZE_MOVED, /* one node has moved it: with an origin on the lane of `before`, between that and `stamp` */
};

/* One line of the table. */
struct snooze {
	struct oid message;
	enum snooze_kind kind;
	int64_t until;       /* seconds since 1970, not negative */
	struct stamp set;    /* SNOOZE_MOVED: the stamp of the SNOOZE_WAITS that it carried out */
	struct stamp before; /* SNOOZE_MOVED */
	struct stamp stamp;  /* of the line */
};

struct snoozes {
	struct oid table;  /* zeros: there is none */
	struct snooze *at; /* sorted by message, kind and time */
	size_t n;
};

bool home_has_snoozes(const struct home *h);
/* True if `s` is of the table that `h` has. */
bool snoozes_are_of(const struct snoozes *s, const struct home *h);
/* Reads all lines, and skips those that it does not understand.  `source` must be blocking. */
enum fail snoozes_read(const struct home *h, struct source *source, struct snoozes *out, struct failure *why);
void snoozes_copy(struct snoozes *to, const struct snoozes *from);
void snoozes_finish(struct snoozes *s);
/* Returns the message's line of that kind with the latest time, or NULL. */
const struct snooze *snoozes_find(const struct snoozes *s, const struct oid *message, enum snooze_kind kind);

/* Edits of the table, by record. */
struct snooze_edits {
	struct buf of[SNOOZE_RECORDS];
};
void snooze_edits_init(struct snooze_edits *e);
/* `edit`: '+', '-' or '?', as in table_put_edit. */
void snooze_edits_add(struct snooze_edits *e, char edit, const struct snooze *line);
/* Returns an op that makes some of the edits, and forgets them.  NULL: none are left. */
struct op *snooze_edits_take_op(struct snooze_edits *e);
void snooze_edits_finish(struct snooze_edits *e);

#endif
