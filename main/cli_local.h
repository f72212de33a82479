/* main/cli_local.h - commands that need no node, such as `init`, `serve` and `config test`. */
#ifndef MAIN_CLI_LOCAL_H
#define MAIN_CLI_LOCAL_H

#include "main/cli_state.h"

#define KEY_PROMPT "Backup key: "

/* Reads all of standard input: a key may have several lines, or comments before it. */
enum fail cli_read_key(struct buf *out, struct failure *why);

#endif
