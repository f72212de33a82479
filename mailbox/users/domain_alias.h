/* mailbox/users/domain_alias.h - alias domains: second names for all addresses of a *primary* domain.
 *
 *     alias-of example.org 9.0        in the record of example.net
 *
 * An alias domain has its own DKIM keys and DNS records, and may have aliases, which take precedence (directory.h).  A
 * primary domain is not itself an alias domain, unless a merge made it one.  Nothing here blocks. */
#ifndef MAILBOX_USERS_DOMAIN_ALIAS_H
#define MAILBOX_USERS_DOMAIN_ALIAS_H

#include "mailbox/directory.h"

#define DOMAIN_ALIAS_NONE "none" /* as directory_op.alias_of: makes it an ordinary domain */

/* Returns the name of the primary domain.  Empty if `domain` is an ordinary domain, or NULL. */
struct view domain_alias_of(const struct record *domain);
/* Lends the next alias domain of `primary`.  Start with *at = 0.  NULL: there are no more. */
const struct record *directory_next_alias_domain(const struct directory *d, struct view primary, size_t *at);
/* Lends the only domain that is not an alias domain.  NULL: there are several, or none. */
const struct record *directory_only_domain(const struct directory *d);
/* Lends the domain of an address; NULL if it is not local. */
const struct record *directory_domain_of(const struct directory *d, struct view address);
/* The same, but an alias domain is replaced by its primary domain. */
const struct record *directory_primary_domain(const struct directory *d, struct view address);

#endif
