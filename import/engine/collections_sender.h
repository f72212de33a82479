/* import/engine/collections_sender.h - the reading side of an import of calendars and contacts
 * (collections_protocol.h): a sink that sends to the node.  Calls block. */
#ifndef IMPORT_ENGINE_COLLECTIONS_SENDER_H
#define IMPORT_ENGINE_COLLECTIONS_SENDER_H

#include <jansson.h>

#include "import/collections/sink.h"
#include "services/system/control_talk.h"

/* The command with which to open the control connection; `kind` is "ics", "vcf" or "dav". */
#define COLLECTIONS_WORDS(kind, user) 5, ((const char *const[]){ "import", kind, "--", user, "-" })

struct collections_sender {
	struct collection_sink sink; /* first: it is cast back.  The caller sets `omit` */
	struct control_talk *talk;
	const char *user;
	const char *into;           /* --collection, or NULL */
	const char *former_address; /* of the user, at the source; NULL: the one that a file names */
	/* Reads the password or recovery key of a sealed user.  NULL: there is none. */
	enum fail (*get_secret)(struct collections_sender *s, struct buf *out, struct failure *why);
	/* Reads the source into the sink. */
	enum fail (*read)(struct collections_sender *s, struct failure *why);

	json_t *results; /* an array of the caller's, which gets the node's result for each collection */
	json_t *current; /* private */
};

/* Sends the source, and waits until the node has ended the command.  What was read before a failure is stored. */
enum fail collections_send(struct collections_sender *s, struct failure *why);

#endif
