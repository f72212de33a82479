/* admin/restore/restore_append.h - appends restored messages as new mail, beside the current mail.
 *
 *     restore_append_init(&b, ctx, user);
 *     restore_append_set_target(&b, args, time, folder);    for each mailbox; b.into is the name of the target
 *     restore_read(&b, source, …, &content);                for each message …
 *     restore_append_message(&b, &content, …);              … committed in batches
 *     restore_append_flush(&b, &why);
 *     restore_append_finish(&b);
 *
 * All calls block. */
#ifndef ADMIN_RESTORE_RESTORE_APPEND_H
#define ADMIN_RESTORE_RESTORE_APPEND_H

#include "admin/command_table.h"
#include "mailbox/op.h"

struct restore_append {
	struct command_ctx *ctx;
	struct view user;
	struct home *earlier;         /* a reference to a recent state, if the caller has read one; not pinned */
	struct buf into;              /* the target mailbox; created and subscribed to with the first batch */
	struct op *op;                /* the current batch, or NULL */
	struct change *sealed;        /* the objects of a batch of sealed messages, or NULL */
	size_t octets;                /* its size in bytes */
	struct seal_key_id known_key; /* the last that the account was found to have */
	bool made;
	bool over_quota; /* the last FAIL_FULL came from the user's quota, not from the disk */
};

/* A message to restore.  A sealed one is copied as it is stored, so no key is needed. */
struct restore_content {
	struct buf octets;    /* empty if it is sealed */
	struct parts *sealed; /* or NULL */
	struct oid blob;
	uint64_t size;
};

/* Reads the message `blob` of `size` bytes; finish `out` in any case.  Fails as content_read does, but FAIL_LOCKED
 * means that it is sealed to a key that the account no longer has. */
enum fail restore_read(struct restore_append *b, struct source *s, const struct oid *stored, const struct oid *blob,
		       uint64_t size, struct restore_content *out, struct failure *why);
void restore_content_finish(struct restore_content *c);

void restore_append_init(struct restore_append *b, struct command_ctx *ctx, struct view user);
void restore_append_finish(struct restore_append *b);
/* FAIL_REFUSED: --into is not a valid name. */
enum fail restore_append_check_target(const struct command_args *args, struct failure *why);
/* Chooses the target for mail from `folder` as of `time`: --into, or "Restored 2026-12-18", followed by the folder,
 * or only by its part below --folder if --into was given too.  A collection is restored beside the others of its kind,
 * as "/calendars/Restored 2026-12-18 default".  FAIL_REFUSED: that is not a valid mailbox name. */
enum fail restore_append_set_target(struct restore_append *b, const struct command_args *args, int64_t time,
				    struct view folder, struct failure *why);
/* Appends a message with its date, flags and keywords (as in struct message), without \Deleted. */
enum fail restore_append_message(struct restore_append *b, const struct restore_content *c, int64_t date,
				 unsigned flags, struct view keywords, struct failure *why);
/* Makes all appended messages durable.  FAIL_FULL, also from restore_append_message: over quota, or the disk is full.
 */
enum fail restore_append_flush(struct restore_append *b, struct failure *why);
/* Appends a line such as "3 messages from INBOX were restored to Restored 2026-12-18/INBOX". */
void restore_append_put_summary(const struct restore_append *b, struct view folder, size_t n, bool would,
				struct buf *out);

#endif
