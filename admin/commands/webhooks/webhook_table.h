/* admin/commands/webhooks/webhook_table.h - lets commands create and find webhooks (queue/webhook.h).  Calls may block.
 */
#ifndef ADMIN_COMMANDS_WEBHOOKS_WEBHOOK_TABLE_H
#define ADMIN_COMMANDS_WEBHOOKS_WEBHOOK_TABLE_H

#include "admin/command_table.h"
#include "queue/webhook.h"
#include "services/system/cluster_table.h"

/* True if the word, as typed, is meant as a URL and not as an address. */
bool webhook_table_is_url(struct view word);
/* Checks a typed URL, and returns its stored form: only the scheme changes its case.  FAIL_REFUSED; `why` does not
 * quote the URL. */
enum fail webhook_table_read_url(struct view word, struct arena *arena, struct view *out, struct failure *why);

/* Creates the webhook for a checked URL, unless it exists.  FAIL_LATER: as cluster_table_check.  FAIL_REFUSED: the URL
 * has a literal address that this node may not connect to. */
enum fail webhook_table_create(struct command_ctx *ctx, struct view url, struct failure *why);
/* Finds a webhook by its id, address or URL, as typed.  *record is a reference, which `out` borrows from.
 * FAIL_NOTFOUND: there is none. */
enum fail webhook_table_find(struct command_ctx *ctx, struct view word, struct record **record, struct webhook *out,
			     struct failure *why);

#endif
