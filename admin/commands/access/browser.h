/* admin/commands/access/browser.h - links to the web pages, for the commands that make them. */
#ifndef ADMIN_COMMANDS_ACCESS_BROWSER_H
#define ADMIN_COMMANDS_ACCESS_BROWSER_H

#include "admin/command_table.h"

#define INVITATION_S (7 * 86400) /* how long an invitation's link is valid; ours */

/* Returns the host name under which browsers reach that server. */
const char *command_link_host(struct node_host *h, const struct conf *conf, const struct node_id *id, const char *name);
/* Appends a new link, and the value of the line BROWSER_LOGIN_LINK that makes it valid for so long. */
void command_make_link(struct node_host *h, int64_t lifetime_s, struct buf *link, struct buf *value);

#endif
