/* import/sources/imap_list.h - lists the messages of the selected mailbox.  Internal to
 * import/sources/imap*.c. */
#ifndef IMPORT_SOURCES_IMAP_LIST_H
#define IMPORT_SOURCES_IMAP_LIST_H

#include "import/sources/imap_client.h"
#include "import/sources/imap_items.h"

struct imap_listed {
	struct imap_items items; /* without `body` */
	size_t arrival;          /* of two responses about one message, the later counts */
};

struct imap_list {
	struct arena arena;
	struct imap_listed *at; /* in order of UID */
	size_t n, room;
	struct failure doubt; /* why messages may be missing from the list; FAIL_NONE: it is complete */
};

void imap_list_init(struct imap_list *l);
void imap_list_finish(struct imap_list *l);
/* Replaces the list with that of the selected mailbox.  Fails as imap_client_command does.  Blocks. */
enum fail imap_list_read(struct imap_list *l, struct imap_client *s, struct failure *why);
/* Returns NULL if the UID is not listed. */
struct imap_listed *imap_list_find(const struct imap_list *l, uint32_t uid);

#endif
