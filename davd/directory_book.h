/* davd/directory_book.h - the address book of the user's colleagues and groups (mailbox/users/colleagues.h).
 *
 * It is generated from the directory alone, so all nodes give the same bytes.  All that is returned lives as long as
 * the call. */
#ifndef DAVD_DIRECTORY_BOOK_H
#define DAVD_DIRECTORY_BOOK_H

#include "davd/call.h"

struct dav_card {
	struct resource resource;
	struct view text;
};

struct resources directory_book_list(struct dav_call *call);
/* NULL: there is no such card. */
const struct dav_card *directory_book_find(struct dav_call *call, struct view name);
struct view directory_book_token(struct dav_call *call);
/* As resource_list_changes. */
enum fail directory_book_changes(struct dav_call *call, struct view token, struct resource_changes *out);

#endif
