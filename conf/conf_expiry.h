/* conf/conf_expiry.h - the configuration key `expire`: the mailboxes in which mail expires (mailbox/expiry.h).
 *
 *     expire = {"Trash 30 days", "Junk 30 days"}     the default
 *     expire += {"Lists/News 90 days", "Junk never"} adds rules; the last rule for a mailbox wins
 *     expire = off                                   no mail expires
 *
 * Trash, Junk, Sent, Drafts and Archive stand for the mailboxes with that special use, whatever they are called. */
#ifndef CONF_CONF_EXPIRY_H
#define CONF_CONF_EXPIRY_H

#include "conf/conf_text.h"
#include "mailbox/expiry.h"

#define EXPIRY_MAX_S (INT64_C(3650) * 86400)

/* Returns the special use that a mailbox name in the configuration stands for, or SPECIAL_NONE. */
enum special_use conf_special_use(struct view name);

/* True if the setting is `expire = off`. */
bool conf_expiry_is_off(const struct conf_setting *s);
/* Parses the setting into *e.  FAIL_REFUSED: a value is invalid; *line is its line. */
enum fail conf_expiry_take(struct expiry *e, const struct conf_setting *s, struct arena *arena, unsigned *line,
			   struct failure *why);

#endif
