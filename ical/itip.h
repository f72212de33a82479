/* ical/itip.h - scheduling messages (RFC 5546), as a CalDAV server sends and applies them (RFC 6638).  The rules M1 to
 * M8 are in docs/internals/scheduling.md.
 *
 * (T1) A message counts only from the party that it speaks for: a REPLY from its attendee, a REQUEST or a CANCEL from
 *      the organizer of the stored event.  The caller has proved the sender.
 * (T2) Nothing is sent about an event that is over: clients upload old calendars like any other change.  A stored
 *      task is not over while it is open.
 *
 * Each call takes ledgers (ledger.h): `heard`, that of the stored version, and `memory`, which the account has kept for
 * a meeting that it did not have.  It replaces `heard` by the ledger that is to be stored.
 * Calls may block (occurrences.h, zones.h).  FAIL_LATER: no helper is available. */
#ifndef ICAL_ITIP_H
#define ICAL_ITIP_H

#include "ical/merge.h"

/* These limits are ours. */
#define ITIP_ATTENDEES_MAX 500u
#define ITIP_MESSAGES_MAX  64u  /* for one change; attendees of the same occurrences share one */
#define ITIP_EVENTS_MAX    100u /* in one message */

/* What a node knows about an address in the domain of the calendar's owner.  A laptop knows nothing. */
struct itip_colleague {
	bool is_user, is_room;
	struct itip_member {
		struct view address, name;
	} *members; /* of a group: its users in that domain */
	size_t n_members;
	bool has_others; /* whom only mail to the group reaches */
};

/* The owner of the calendar. */
struct itip_party {
	bool (*is_own)(void *ctx, struct view address);
	void *ctx;
	struct view address;
	/* May be NULL. */
	struct itip_colleague (*look_up)(void *ctx, struct view address);
	bool is_room; /* its answer is never taken from the organizer, and every meeting takes up its time */
};

/* These return an instance's ATTENDEE line for a guest (ical_who), or for the party; or NULL. */
struct ical_line *itip_find_attendee(const struct ical_component *instance, uint64_t who);
struct ical_line *itip_find_own(const struct ical_component *instance, const struct itip_party *party);
/* Returns the address of the ORGANIZER; empty if there is none.  `calendar` may be NULL. */
struct view itip_organizer(const struct ical_component *calendar);
bool itip_is_organizer(const struct ical_component *instance, const struct itip_party *party);
/* Returns an ATTENDEE's PARTSTAT, or its default. */
struct view itip_answer(const struct ical_line *attendee);
bool itip_is_cancelled(const struct ical_component *instance);
/* True if a message of its organizer has made or changed the version. */
bool itip_was_delivered(const struct version *v);
/* False if the event is over. */
bool itip_is_to_come(const struct ical_component *calendar, int64_t now, struct arena *arena);

/* Sending. --------------------------------------------------------------------------------------------------------- */

enum itip_kind { ITIP_INVITATION, ITIP_UPDATE, ITIP_CANCELLATION, ITIP_REPLY };

struct itip_message {
	enum itip_kind kind;
	struct view from;
	struct view *to;
	size_t n_to;
	struct view answer;              /* of a reply: the PARTSTAT */
	bool is_for_series;              /* the same: it answers a recurring master */
	struct view news, details;       /* what has changed: a few words for the subject, and lines for the text */
	struct ical_component *calendar; /* with its METHOD */
	struct itip_message *next;
};

struct itip_outcome {
	struct itip_message *messages;
	const char *refusal; /* why the attendees cannot be told at all; or NULL */
	bool is_edited;      /* the event's text was changed */
	bool is_minor;       /* only answers and personal fields differ from before (M4) */
	bool is_accepted;    /* the party has just accepted an invitation, or it has come as accepted */
	bool needs_refresh;  /* colleagues' copies lack the current guests or answers (M6) */
};

struct itip_change {
	const struct ical_component *before; /* either may be NULL */
	struct ical_component *after;        /* may be edited or replaced */
	struct version_map heard, memory;
	struct itip_party party;
	int64_t time;        /* of the change, which becomes DTSTAMP; it never goes back, so it may be after `now` */
	int64_t now;         /* decides whether the meeting is over */
	bool is_stale;       /* the client has not seen the answers of `before` (RFC 6638 3.2.10) */
	bool is_silent;      /* nothing is to be sent */
	struct view comment; /* for a reply */

	struct itip_outcome outcome;
};

/* Finds the messages that a change calls for. */
enum fail itip_plan(struct itip_change *c, struct arena *arena, struct failure *why);
/* Returns requests that give colleagues the current guests and answers of the party's meeting, and are no news. */
enum fail itip_plan_refresh(const struct version *v, const struct itip_party *party, struct arena *arena,
			    struct itip_message **out, struct failure *why);
/* Returns the rank of the organizer's last request for the series, as a ledger has it; or 0. */
uint64_t itip_last_request(const struct ical_component *calendar, struct version_map ledger);
/* Notes in the event why the message's recipient was not reached (RFC 6638 3.2.9).  `to`: empty for all attendees. */
void itip_set_status(struct ical_component *calendar, struct view to, const char *status, struct arena *arena);

/* Appends the body of a mail for the message (RFC 6047), whose type is ITIP_MAIL_TYPE; and returns its subject. */
struct view itip_put_mail(const struct itip_message *m, struct arena *arena, struct buf *out);
#define ITIP_BOUNDARY  "=_itip"
#define ITIP_MAIL_TYPE "multipart/alternative; boundary=\"" ITIP_BOUNDARY "\""

/* Receiving. ------------------------------------------------------------------------------------------------------- */

/* False if the mail certainly has no scheduling message.  Takes about a millisecond per megabyte. */
bool itip_may_be_in(struct view mail);
/* Finds the text of a mail's scheduling message.  A node has a helper do that.  FAIL_NOTFOUND: there is none, or it is
 * malformed. */
enum fail itip_extract(struct view mail, struct arena *arena, struct view *out, struct failure *why);
/* Divides a message into one for each UID.  Their texts are empty.  FAIL_REFUSED: it is malformed. */
enum fail itip_split(struct view text, struct arena *arena, struct ical_resource out[ITIP_EVENTS_MAX], size_t *n,
		     struct failure *why);
bool itip_is_reply(const struct ical_component *message);
/* Returns the address of the party for whom the message speaks. */
struct view itip_author(const struct ical_component *message);

/* How a message stood to the calendar when it came. */
enum itip_standing {
	ITIP_NEW,     /* the event is in no calendar */
	ITIP_WAITING, /* it changes the event */
	ITIP_ADDED,   /* the calendar has what it says */
	ITIP_OUTDATED,
	ITIP_CANCELLED,
};

enum itip_source {
	ITIP_FROM_OUTSIDE, /* mail that may change an event, but not add one */
	ITIP_FROM_COLLEAGUE,
	ITIP_FROM_REFRESH, /* itip_plan_refresh */
	ITIP_FROM_USER,    /* who has asked for it, and so stands in for the proof of its sender */
};

struct itip_arrival {
	struct ical_component *message; /* is edited */
	uint64_t from;                  /* ical_who */
	enum itip_source source;
	const struct ical_component *stored; /* NULL: the party has no such event */
	struct version_map heard, memory;
	struct itip_party party;
	int64_t now;

	struct ical_component *result; /* what is to be stored; NULL: only `heard` may have changed */
	bool is_deleted;               /* the stored event goes, since the party has deleted all that remains of it */
	enum itip_standing standing;
	struct itip_outcome outcome; /* without messages */
};

/* Applies a message.  FAIL_REFUSED: it can never apply, for the reason in `why`. */
enum fail itip_apply(struct itip_arrival *a, struct arena *arena, struct failure *why);

/* Merging. --------------------------------------------------------------------------------------------------------- */

struct itip_merging {
	struct version *versions; /* they are sorted, the newest first */
	size_t n;
	struct version_map memory;
	struct itip_party party;
	int64_t now;

	struct version_merge merge;
	bool is_deleted; /* as in struct itip_arrival */
	struct itip_outcome outcome;
};

/* Merges concurrent versions of an event, or one version and the memory.  The result and its messages follow from the
 * arguments alone, and are dated by version_derived_stamp. */
enum fail itip_merge(struct itip_merging *m, struct arena *arena, struct failure *why);

#endif
