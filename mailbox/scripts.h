/* mailbox/scripts.h - a user's Sieve scripts (docs/internals/format.md, "Sieve scripts").
 *
 * Each script is a record in a table of the account, with its whole text in one line: of two concurrent edits the newer
 * wins, and they never mix.  A setting names the active script, which filters the user's mail.  Nothing here blocks,
 * except the source. */
#ifndef MAILBOX_SCRIPTS_H
#define MAILBOX_SCRIPTS_H

#include "mailbox/op.h"
#include "mailbox/table.h"

#define SCRIPTS_TABLE  VIEW(".sieve")
#define SCRIPTS_ACTIVE VIEW("sieve/active") /* the setting */
/* The start of a script that webmail has generated (web/src/rules.ts). */
#define SCRIPT_OF_WEBMAIL "# Made by the pages of Posthorn."

/* Returns the name of the active script, which may no longer exist; empty if none is active.  Lives as long as `h`. */
struct view home_active_script(const struct home *h);
/* Return the stamp of the change that activated that script, or that wrote a script's text; zeros if there is none. */
struct stamp home_activation_stamp(const struct home *h);
struct stamp script_stamp(const struct record *r);
/* Returns when the script was last saved, in Unix time; or, if its record does not tell, when it was created. */
int64_t script_saved_at(const struct record *r);
/* Reads all scripts: one record each, named after the script.  Otherwise like home_read_table. */
enum fail home_read_scripts(const struct home *h, struct source *s, struct table_records *out, struct failure *why);
/* Appends the text of the script; `text` must have room for SIEVE_SCRIPT_MAX more.  False, and `text` unchanged: the
 * record has none. */
bool script_text(const struct record *r, struct buf *text);
/* Like script_text, by name.  FAIL_NOTFOUND: no such script.  May return FAIL_AGAIN. */
enum fail home_read_script(const struct home *h, struct source *s, struct view name, struct buf *text,
			   struct failure *why);

/* Checks that the script may be stored in addition to `all`.  FAIL_REFUSED: invalid name, or the text is too long.
 * FAIL_FULL: too many scripts.  text.at is NULL if only the length is known. */
enum fail script_check_new(const struct table_records *all, struct view name, struct view text, struct failure *why);

/* Return ops that change the scripts. */
struct op *script_put_op(struct view name, struct view text, int64_t now_s);
struct op *script_remove_op(struct view name);
struct op *script_activate_op(struct view name); /* an empty name deactivates */

#endif
