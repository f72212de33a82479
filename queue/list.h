/* queue/list.h - the mail that outside members get from a group that is a list (mailbox/users/groups.h).
 *
 * It has the fields of RFC 2369, 2919 and 8058.  We cannot sign for an outside author, so From names the list, and the
 * message passes DMARC by the list's signature.  Subject and body never change.  Nothing here blocks. */
#ifndef QUEUE_LIST_H
#define QUEUE_LIST_H

#include "lib/base/buf.h"
#include "lib/base/mem.h"

#define LIST_LEAVE_PATH "/unsubscribe/"

struct list_post {
	struct view list;      /* its address */
	struct view name;      /* its name; may be empty */
	struct view leave_url; /* of this member */
	bool keeps_author;     /* who is a local user */
};

/* Appends `header`, which has no empty line, as a member gets it. */
void list_put_header(const struct list_post *post, struct view header, struct buf *out);
/* Returns why the list must not pass the message on, after an enhanced status code; NULL if it may. */
const char *list_objection(struct view list, struct view reverse_path, struct view message);

struct list_member {
	struct view list, address;
};

/* Appends the token with which a member unsubscribes: a MAC and both addresses, in base64url.  It does not expire. */
void list_put_token(struct view secret, const struct list_member *member, struct buf *out);
/* Reads a token into the arena.  False: it was not made with this secret. */
bool list_read_token(struct view secret, struct view token, struct arena *arena, struct list_member *out);

#endif
