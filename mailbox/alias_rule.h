/* mailbox/alias_rule.h - aliases whose name is a pattern, and targets that are actions.  Nothing here blocks. */
#ifndef MAILBOX_ALIAS_RULE_H
#define MAILBOX_ALIAS_RULE_H

#include "mailbox/directory.h"

/* Lends the alias with exactly this stored name, or NULL. */
const struct record *alias_named(const struct directory *d, struct view name);

/* True for a name such as shop-*@example.org.  A catch-all is stored without its '*', and is no pattern. */
bool alias_is_pattern(struct view name);
/* Lends the pattern with the most literal characters that matches the address and begins with at least `prefix_min` of
 * them; or NULL.  *end is the length of the local part that it matches: a delimiter and a detail may follow. */
const struct record *alias_find_pattern(const struct directory *d, const struct address *a, size_t prefix_min,
					size_t *end);

enum alias_action { ALIAS_DELIVERS, ALIAS_DISCARDS, ALIAS_REFUSES };

/* Returns what a target does, as typed or as stored. */
enum alias_action alias_action_of(struct view target);
/* True if every target of the alias is an action. */
bool alias_has_only_actions(const struct record *alias);
/* Gives an action its stored form, ":discard" or ":refuse:TEXT".  FAIL_REFUSED: the text does not fit an SMTP reply. */
enum fail alias_action_read(struct view typed, struct arena *arena, struct view *out, struct failure *why);

/* Returns FAIL_NOTFOUND, with the text of a refusing target in `why`. */
enum fail alias_refuse(struct view target, struct failure *why);
/* True for such a failure, whose text is meant for the sender. */
bool alias_has_refused(const struct failure *why);

#endif
