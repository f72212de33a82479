/* admin/audit/words.h - which commands are recorded, and with which words.  Nothing here blocks. */
#ifndef ADMIN_AUDIT_WORDS_H
#define ADMIN_AUDIT_WORDS_H

#include "admin/command_table.h"

/* True unless the command is known to change nothing: see struct command_audit. */
bool audit_covers(const struct command *c, const struct command_args *args);
/* Appends the command without its secrets.  `argv` are the words after its name, from which `args` was parsed. */
void audit_put_words(struct buf *out, const struct command *c, const struct command_args *args, int argc,
		     const char *const *argv);

#endif
