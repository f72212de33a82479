/* groupware/share.h - gives others access to a collection: colleagues by a grant, and anybody by a published link.
 *
 * A link's token names the owner and is signed, so any node can verify it.  It is valid while it is a property of the
 * calendar.  Calls block. */
#ifndef GROUPWARE_SHARE_H
#define GROUPWARE_SHARE_H

#include "groupware/collection.h"

/* The tokens of a calendar's two links. */
#define PROPERTY_PUBLISHED      NODE_PROPERTY("published")
#define PROPERTY_PUBLISHED_BUSY NODE_PROPERTY("published-busy")

/* True if the account's user may share its collections.  As with mail, the members of a shared mailbox may not. */
bool share_is_allowed(const struct groupware_account *a);

/* Replaces the rights of a grantee (mailbox/users/grantees.h); 0 revokes them.  FAIL_REFUSED: the account is sealed, or
 * a limit. */
enum fail share_set_rights(struct collection *c, const struct acl_person *person, unsigned rights, bool *has_changed,
			   struct failure *why);
/* Calls each() for the collection's grants, with the grantee's address or @DOMAIN. */
enum fail share_each(struct collection *c, void (*each)(void *ctx, struct view address, unsigned rights), void *ctx,
		     struct failure *why);

/* Creates a link, unless it exists; or revokes it.  `property` is one of the two above. */
enum fail share_publish(struct collection *c, const char *property, bool is_on, struct failure *why);
/* Revokes both links of a collection that is to be deleted, since its properties would come back with it. */
enum fail share_end_links(struct collection *c, struct failure *why);
/* Verifies a token, and gets its owner's key.  FAIL_NOTFOUND: it is not ours. */
enum fail share_read_token(struct node_host *host, struct view token, struct arena *arena, struct view *owner,
			   struct failure *why);
/* Finds a token's calendar in an account that the node has opened, which from then on shows what a guest sees.
 * FAIL_NOTFOUND: the link was revoked, or the account is sealed or suspended. */
enum fail share_find_published(struct groupware_account *a, struct view token, struct collection **out,
			       bool *is_busy_only, struct failure *why);

#endif
