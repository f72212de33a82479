/* admin/alias_check.h - checks that mail still arrives after a change of the directory.
 *
 * What can never work is refused.  What may be one step of a script, such as an alias for a user who is added next, is
 * a doubt (command_doubt).  The checks return an exit code, and have said what there is to say. */
#ifndef ADMIN_ALIAS_CHECK_H
#define ADMIN_ALIAS_CHECK_H

#include "admin/command_table.h"

/* Checks the name and the targets of `alias add`, before the op is applied. */
int alias_check_add(struct command_ctx *ctx, const struct directory_op *op);

/* Checks for aliases and devices that depend on what the op removes, before it is applied. */
int alias_check_remove(struct command_ctx *ctx, const struct directory_op *op);

/* Notes the targets whose mail goes elsewhere since a domain was added to `before`, or removed from it. */
void alias_note_domain_change(struct command_ctx *ctx, const struct directory *before);

/* Appends the name of an alias as people write it: "*@example.org" for a catch-all. */
void alias_put_name(struct buf *out, const struct record *alias);

/* True if mail for the alias reaches no user and no outside address.  A wildcard target counts as a recipient. */
bool alias_leads_nowhere(const struct directory *d, const struct record *alias);

#endif
