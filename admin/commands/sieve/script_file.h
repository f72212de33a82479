/* admin/commands/sieve/script_file.h - reads a Sieve script from a file, for `posthorn sieve check` and `sieve put`. */
#ifndef ADMIN_COMMANDS_SIEVE_SCRIPT_FILE_H
#define ADMIN_COMMANDS_SIEVE_SCRIPT_FILE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Appends the script as UTF-8.  A NULL or "-" path reads standard input.  FAIL_REFUSED: not text, or too long. */
enum fail script_file_read(const char *path, struct buf *out, struct failure *why);
/* Reads and validates the script, prints the result, and returns the exit code. */
int script_file_check(const char *path);

#endif
