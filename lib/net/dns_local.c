#include "lib/net/dns_local.h"

#include "lib/base/clock_steady.h"
#include "lib/net/dns_record.h"
#include "lib/net/dns_route.h"

#include "lib/base/banned.h"

#define TIMEOUT_MS 3000 /* per query; ours */

static void read_answer(const struct ub_result *r, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	out->at = arena_alloc(arena, DNS_RECORDS_MAX * sizeof(out->at[0]));
	for (size_t i = 0; r->havedata && i < DNS_RECORDS_MAX && r->data[i]; i++) {
		const struct view data = arena_copy(arena, view_of(r->data[i], (size_t)r->len[i]));

		if (dns_record_read(type, data, arena, &out->at[out->n]))
			out->n++;
	}
	out->outcome = out->n > 0 ? DNS_FOUND : r->nxdomain ? DNS_NO_NAME : DNS_NO_DATA;
}

static void ask(void *cancelled, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct dns_route *route = dns_route_create(&(struct dns_settings){ .cancelled = cancelled }, DNS_UNCHECKED);
	struct ub_result *result;

	*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL };
	(void)dns_route_ask(route, arena_str(arena, name), (int)type, clock_system_steady_ms() + TIMEOUT_MS, &result);
	if (result && (result->rcode == 0 || result->nxdomain))
		read_answer(result, type, arena, out);
	ub_resolve_free(result);
	dns_route_unref(&route);
}

struct dns_source dns_local_source(const atomic_bool *cancelled)
{
	return (struct dns_source){ ask, (void *)cancelled };
}
