/* import/engine/sender.h - the reading side of an import (protocol.h): sends a source's mailboxes to the node.
 *
 * The command line uses it in its own process, and a background import within the node. */
#ifndef IMPORT_ENGINE_SENDER_H
#define IMPORT_ENGINE_SENDER_H

#include <jansson.h>

#include "import/observer.h"
#include "import/sources/source.h"
#include "services/system/control_talk.h"

#define IMPORT_COMPLAINTS_MAX 20u /* read errors that are reported for each user */
#define IMPORT_WORDS_MAX      6

struct import_sender {
	struct import_observer *observer;
	const char *kind;       /* "imap", "maildir", "mbox" or "eml" */
	const char *host;       /* of IMAP, as it was typed; otherwise NULL */
	const char *const *old; /* paths, or a single IMAP login name */
	size_t n_old;
	const char *user;
	const char *into; /* --folder, or NULL */
	bool follows;
	const struct import_role *roles; /* override the source's guesses; may be NULL */

	/* The results: */
	json_t *mailboxes;   /* an array of the caller's, which gets the node's result for each mailbox */
	unsigned complaints; /* parts of the source that could not be read */
};

/* Writes the command with which to open the control connection, and returns the number of its words. */
int import_sender_words(const struct import_sender *s, const char *words[IMPORT_WORDS_MAX]);
/* Sends all mailboxes, and waits until the node has ended the command.  Blocks. */
enum fail import_send(struct import_sender *s, struct import_source *source, struct control_talk *talk,
		      struct failure *why);

#endif
