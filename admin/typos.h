/* admin/typos.h - finds the typing mistake in an address, a domain or a host, so that an error can name the fix. */
#ifndef ADMIN_TYPOS_H
#define ADMIN_TYPOS_H

#include "mailbox/directory.h"

/* Checks for text pasted along with an address or a domain: a display name, a list, a URL scheme, a final dot.
 * FAIL_REFUSED: `why` says what to leave out. */
enum fail typos_check_form(struct view typed, struct failure *why);

/* Checks a host to connect to, given without its port.  FAIL_REFUSED: a bare port, a malformed IP address, or a
 * wildcard address such as 0.0.0.0. */
enum fail typos_check_host(struct view host, struct failure *why);

/* Returns the user or alias that an unknown local address resembles, in `arena`, or NULL. */
const char *typos_similar_name(const struct directory *d, struct view address, struct arena *arena);

/* Improves `why` of a directory op that failed, if one of the op's addresses has such a mistake. */
void typos_explain(const struct directory *d, const struct directory_op *op, struct failure *why);

/* FAIL_REFUSED if an outside address is one of our users or aliases, but for a typo in the domain. */
enum fail typos_check_outside(const struct directory *d, struct view address, struct arena *arena, struct failure *why);

#endif
