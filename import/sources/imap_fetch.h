/* import/sources/imap_fetch.h - downloads messages of the selected mailbox, in batches.  Internal to
 * import/sources/imap*.c. */
#ifndef IMPORT_SOURCES_IMAP_FETCH_H
#define IMPORT_SOURCES_IMAP_FETCH_H

#include "import/sources/imap_list.h"

#define IMAP_BATCH_MAX 200u /* messages that one FETCH asks for */

struct imap_fetch {
	struct imap_client *session;
	const struct imap_list *list;
	struct arena words;       /* of one response */
	const uint32_t *expected; /* the UIDs that will be read, in this order; borrowed */
	size_t n_expected;

	uint32_t batch[IMAP_BATCH_MAX]; /* the UIDs of the last FETCH */
	unsigned n_batch;
	unsigned width; /* of the next batch; narrow after a failure */
	bool in_flight; /* the last FETCH has not completed */

	struct imap_early {
		uint32_t uid;
		struct buf body;
	} early[IMAP_BATCH_MAX]; /* messages that arrived before their turn */
	unsigned n_early;
	size_t early_bytes;

	uint32_t last_served; /* a UID of this mailbox that the server has delivered; 0: none yet */
	unsigned n_abandoned; /* messages that the server kept refusing, in all mailboxes */
};

void imap_fetch_init(struct imap_fetch *f, struct imap_client *s, const struct imap_list *l);
void imap_fetch_finish(struct imap_fetch *f);
/* Reads the rest of a FETCH in flight and forgets the mailbox.  Call it before any other command.  Blocks. */
void imap_fetch_reset(struct imap_fetch *f);
/* Appends the message to `out`.  FAIL_NOTFOUND, FAIL_REFUSED: only this message is unavailable.  FAIL_LATER: the server
 * delivers nothing, so the mailbox must be imported later.  Blocks. */
enum fail imap_fetch_read(struct imap_fetch *f, uint32_t uid, struct buf *out, struct failure *why);

#endif
