#include "replicate/cluster/public_url.h"

#include "lib/base/banned.h"

void public_url_put(const struct node_host *h, struct buf *out)
{
	buf_printf(out, "https://%s", h->name);
	for (unsigned i = 0; i < h->n_services; i++)
		if (strcmp(h->services[i].name, "https") == 0 && h->services[i].port != 443)
			buf_printf(out, ":%u", h->services[i].port);
}
