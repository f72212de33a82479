/* node/tls/acme_state.h - the ACME client's state that survives restarts: DATA/acme-tries.
 *
 * The first line is "FAILED LAST NAME": `failed`, `last_s` and the node's name.  The second line is a JSON object with
 * the other fields; older releases neither write nor read it.  Times are Unix seconds.  Calls block on disk. */
#ifndef NODE_TLS_ACME_STATE_H
#define NODE_TLS_ACME_STATE_H

#include "lib/acme/acme.h"

struct acme_state {
	unsigned failed; /* failed orders since the last success */
	int64_t last_s;  /* when the last order began; 0: never */

	unsigned incomplete;               /* orders in a row in which some names failed */
	char name_error[FAILURE_TEXT_MAX]; /* why the first such name failed in the last one */

	int64_t hold_from_s, hold_until_s; /* Retry-After: no request goes to the CA in between; 0: none */

	/* Renewal information about the current certificate (RFC 9773). */
	int64_t window_from_s, window_to_s;
	int64_t renew_s; /* chosen in that window; 0: the CA has given none */
	int64_t ask_s;   /* when to ask again */
};

/* Reads the state of the node `name` with the CA `server`.  What is missing or damaged, or was written for another name
 * or CA, is zero. */
void acme_state_read(const char *data, const char *name, const char *server, struct acme_state *out);
/* Replaces the file, durably. */
enum fail acme_state_write(const char *data, const char *name, const char *server, const struct acme_state *s,
			   struct failure *why);

#endif
