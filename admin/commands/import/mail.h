/* admin/commands/import/mail.h - `posthorn import maildir|mbox|eml|imap`, as the node runs them. */
#ifndef ADMIN_COMMANDS_IMPORT_MAIL_H
#define ADMIN_COMMANDS_IMPORT_MAIL_H

#include "admin/command.h"
#include "import/engine/client.h"

/* Returns the caller of a command as the client of an import. */
struct import_client command_import_client(struct command_ctx *ctx);

#endif
