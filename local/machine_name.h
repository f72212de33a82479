/* local/machine_name.h - the full name by which others find this machine, such as mail.example.org. */
#ifndef LOCAL_MACHINE_NAME_H
#define LOCAL_MACHINE_NAME_H

#include "base/fail.h"
#include "base/mem.h"

/* Takes the machine's own full name if it is below `domain`; else asks on the terminal; without one, any public name
 * will do. `domain` NULL: it is not known. FAIL_REFUSED: there is none, or no host can have it. May ask the DNS.
 * Blocks. */
FAIL_CHECK enum fail machine_find_name(const char *domain, struct arena *arena, const char **out, struct failure *why);

#endif
