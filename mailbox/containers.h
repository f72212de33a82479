/* mailbox/containers.h - finds the messages in which two states of an account differ, wherever they are: in a mailbox,
 * pending, in deleted mail or in a deleted mailbox.  For mailbox/ only. */
#ifndef MAILBOX_CONTAINERS_H
#define MAILBOX_CONTAINERS_H

#include "mailbox/state.h"

#define NOT_DELETED INT64_MAX /* as a deletion time: later than any */

/* A live or deleted mailbox. */
struct container {
	struct mailbox *mailbox; /* a reference */
	int64_t deleted_time;    /* or NOT_DELETED */
	bool is_paired;          /* for the caller's use */
};

struct containers {
	struct container *at; /* sorted by id; of two with one id, the live one first */
	size_t n, capacity;
};

/* Lists the mailboxes of `h` that are not the same in `other`, which may be NULL.  Zero `out` first. */
enum fail containers_list(struct home *h, struct home *other, struct source *s, struct containers *out,
			  struct failure *why);
/* Returns the first container with this id that is not paired, and is deleted if `deleted_only`; or NULL. */
struct container *containers_find(const struct containers *l, const struct guid *id, bool deleted_only);
void containers_finish(struct containers *l);

/* A live, pending or deleted message that has content. */
struct held_message {
	struct message message; /* its views live as long as the container */
	const struct container *container;
	int64_t deleted_time; /* from which its retention counts; or NOT_DELETED */
};

struct held_messages {
	struct held_message *at;
	size_t n, capacity;
	bool has_tombstones; /* the caller's choice: entries without content are listed too */
};

/* Appends to out[i] the messages of of[i] that the other container does not have in the same place, in the same form
 * and with the same deletion time.  One container may be NULL. */
enum fail containers_compare(const struct container *const of[2], struct source *s, struct held_messages out[2],
			     struct failure *why);
/* Sets *out to false if every live message of `was` is certainly in its place in `is`, or has an entry of deleted mail
 * there.  Unlike containers_compare, this reads none of the mail that `is` has gained. */
enum fail containers_may_lack(struct home *was, struct home *is, struct source *s, bool *out, struct failure *why);
/* Sets *out to true if a mailbox of `is` cannot be a later state of that in `was`: a counter is lower, a UID below
 * the old UIDNEXT names a message that it did not name, or a change has an old MODSEQ. */
enum fail containers_contradict(struct home *was, struct home *is, struct source *s, bool *out, struct failure *why);
/* Raises `out` to the origins of messages that neither state has changed since the two parted.  All earlier changes of
 * those lanes are then common to both.  Reads only the newest messages of each mailbox. */
enum fail containers_common_past(struct home *a, struct home *b, struct source *s, struct lanes *out,
				 struct failure *why);
/* Sorts by message id; of equal ones, the latest deletion time comes first. */
void held_messages_sort(struct held_messages *l);
/* Returns the first message with this id in a sorted list, or NULL. */
const struct held_message *held_messages_find(const struct held_messages *l, const struct oid *blob);

#endif
