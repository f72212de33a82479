/* conf/conf_client_policy.h - the configuration of limits and checks for remote clients (node/client_policy.h). */
#ifndef CONF_CONF_CLIENT_POLICY_H
#define CONF_CONF_CLIENT_POLICY_H

#include "conf/conf_text.h"
#include "filter/score/dnsbl.h"

struct conf_strangers {
	/* Per address and hour; 0: unlimited. */
	unsigned messages;
	unsigned wrong_passwords, refused_mail; /* before a ban */

	struct dnsbl_list *lists; /* DNS lists, queried for each client */
	unsigned n_lists;
	int64_t greylist_ms; /* delay for mail with a poor score (node/greylist.h); 0: off */
};

/* Parses the setting "lists" of `spam`.  On failure, *line is the line of the invalid value. */
enum fail conf_strangers_take_lists(struct conf_strangers *c, const struct conf_setting *s, struct arena *arena,
				    unsigned *line, struct failure *why);

#endif
