/* conf/conf_hold.h - the configuration section `hold`, which makes a node thin (replicate/hold.h).
 *
 *     hold { first = {INBOX, Drafts}  skip = {Archive, Junk}  newer = 90d  smaller = 1M  disk = 5G } */
#ifndef CONF_CONF_HOLD_H
#define CONF_CONF_HOLD_H

#include "conf/conf_text.h"
#include "replicate/hold.h"

/* Parses a setting of the section, or its start, into *p.  FAIL_REFUSED: a value is invalid; *line is its line. */
enum fail conf_hold_take(struct hold_policy *p, const struct conf_setting *s, struct arena *arena, unsigned *line,
			 struct failure *why);

#endif
