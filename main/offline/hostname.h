/* main/offline/hostname.h - chooses the node's fully qualified host name, such as mail.example.org. */
#ifndef MAIN_OFFLINE_HOSTNAME_H
#define MAIN_OFFLINE_HOSTNAME_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* Returns this host's FQDN if it is within `domain`; otherwise prompts on the terminal or, without a terminal, accepts
 * any public FQDN of this host.  FAIL_REFUSED: there is no name, or it is invalid.  May query the DNS; blocks. */
enum fail hostname_choose(const char *domain, struct arena *arena, const char **out, struct failure *why);
/* Chooses the name of a node that joins with `token`, and suggests one like the inviter's: mail2 beside mail.  On entry
 * *name is the name that the user gave, or NULL.  FAIL_REFUSED: as above, or the name is the inviter's. */
enum fail hostname_choose_for_join(const char *token, struct arena *arena, const char **name, struct failure *why);

#endif
