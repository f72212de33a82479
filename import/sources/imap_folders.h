/* import/sources/imap_folders.h - lists a user's mailboxes on an IMAP server.  Internal to
 * import/sources/imap.c. */
#ifndef IMPORT_SOURCES_IMAP_FOLDERS_H
#define IMPORT_SOURCES_IMAP_FOLDERS_H

#include "import/sources/imap_client.h"

struct imap_folder {
	struct view wire; /* its name as the server encodes it */
	struct view name;
	struct view special_use;
	uint8_t delimiter;
	bool subscribed;
	bool is_view; /* Gmail: a virtual mailbox, whose messages are also in others */
	bool is_rest; /* Gmail: import only the messages that are in no other mailbox */
};

struct imap_folders {
	struct arena arena;
	struct imap_folder *at;
	size_t n;
	struct view prefix, *foreign; /* namespace prefixes: the user's own, and all others */
	size_t n_foreign;
};

/* Lists the mailboxes in import order.  Call imap_folders_finish in any case.  FAIL_LATER, FAIL_REFUSED. */
enum fail imap_folders_list(struct imap_folders *s, struct imap_client *session, struct failure *why);
void imap_folders_finish(struct imap_folders *s);

#endif
