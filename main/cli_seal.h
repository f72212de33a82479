/* main/cli_seal.h - reads the secrets that commands on sealed accounts need, from the terminal or from standard input
 * (admin/commands/seal/seal.h).  Each call appends one line to a command's input, and blocks. */
#ifndef MAIN_CLI_SEAL_H
#define MAIN_CLI_SEAL_H

#include "admin/command_table.h"

/* True if secrets are read from standard input: an option says so, or it is not a terminal. */
bool cli_seal_reads_stdin(const struct command_args *args);

/* Appends a secret.  `again`: a terminal asks twice.  FAIL_NOTFOUND: standard input has no more lines. */
enum fail cli_seal_read(const struct command_args *args, const char *prompt, bool again, struct buf *input,
			struct failure *why);
/* Makes a recovery key, prints it, and appends it once the user has typed it back.  FAIL_REFUSED: the user has not. */
enum fail cli_seal_confirm_key(struct buf *input, struct failure *why);

#endif
