#include "conf/conf_trust.h"

#include "lib/net/port_forwarder.h"

#include "lib/base/banned.h"

/* Also in a list of the administrator's own, which usually begins as a copy of the default. */
static bool is_default_range(const struct network *n)
{
	struct view rest = VIEW(CONF_TRUSTED_DEFAULT);
	struct network range;

	while (rest.len > 0)
		if (network_read(view_trim(view_cut(&rest, ',')), &range) && range.bits == n->bits &&
		    network_overlaps(&range, n))
			return true;
	return false;
}

enum client_trust conf_trust_of(const struct conf *conf, const struct network *client)
{
	enum client_trust trust = CLIENT_UNTRUSTED;

	for (unsigned i = 0; trust != CLIENT_TRUSTED && i < conf->n_trusted; i++)
		if (network_overlaps(client, &conf->trusted[i]))
			trust = is_default_range(&conf->trusted[i]) && port_forwarder_may_use(client) ? CLIENT_HIDDEN
												      : CLIENT_TRUSTED;
	return trust;
}
