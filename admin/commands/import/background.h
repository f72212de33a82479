/* admin/commands/import/background.h - IMAP imports that the node runs itself, so that they outlive the command or the
 * page that started them.
 *
 * They use the same import records as `posthorn import imap`, so either one continues what the other began.  The list
 * and the passwords exist only in this node's memory, and a password is erased when its import ends.  All calls are for
 * any thread that may block. */
#ifndef ADMIN_COMMANDS_IMPORT_BACKGROUND_H
#define ADMIN_COMMANDS_IMPORT_BACKGROUND_H

#include "admin/command_table.h"
#include "import/imap_connection.h"

#define IMPORTS_RUNNING_MAX 4u    /* each has two threads, and holds a message twice; ours */
#define IMPORTS_LISTED_MAX  1000u /* the oldest ended import makes room for a new one; ours */

struct import_request {
	const char *user;
	const char *host, *login;
	const char *master, *folder, *tls_word; /* each may be NULL */
	enum import_tls tls;
	bool any_certificate, follows;
	struct view password;
};

struct background_imports;

struct background_imports *background_imports_create(struct node_host *host);
/* Cancels all imports and waits for them.  No command may be running, and the node must still be able to commit. */
void background_imports_destroy(struct background_imports **b);

/* Queues an import, with a copy of the request.  FAIL_EXISTS: the user has one that has not ended.  FAIL_LATER: too
 * many are waiting. */
enum fail background_imports_start(struct background_imports *b, const struct import_request *request,
				   struct failure *why);
/* Cancels the user's import; it ends a moment later.  FAIL_NOTFOUND: none is waiting or running. */
enum fail background_imports_cancel(struct background_imports *b, const char *user, struct failure *why);
/* Returns a new array with each user's latest import, newest first (docs/reference/import.md). */
json_t *background_imports_list(struct background_imports *b);
/* Returns the user's entry of that list, or NULL. */
json_t *background_imports_find(struct background_imports *b, const char *user);

#endif
