/* lib/auth/ask_password.h - reads a password from the terminal or from standard input. */
#ifndef LIB_AUTH_ASK_PASSWORD_H
#define LIB_AUTH_ASK_PASSWORD_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Prompts on the terminal without echo, twice if `again`.  FAIL_NOTFOUND: no terminal; `why` then suggests
 * `instead`.  FAIL_REFUSED: the two entries differ, the user cancelled, or password_check failed.  Blocks. */
enum fail password_prompt(const char *prompt, bool again, const char *instead, struct buf *out, struct failure *why);
/* Reads the first line of standard input, in UTF-8 or UTF-16.  FAIL_REFUSED: no input, or
 * password_check failed.  Blocks. */
enum fail password_from_stdin(struct buf *out, struct failure *why);
/* The same for an access token of up to out->max bytes. */
enum fail token_from_stdin(struct buf *out, struct failure *why);

#endif
