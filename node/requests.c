#include "node/requests.h"

#include "lib/base/limits.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

/* More than there are cores, so that a short request shares a core with long ones instead of waiting behind them. */
#define POOL_THREADS 16u

static const struct limiter_limits limits[REQUEST_KINDS] = {
	[REQUEST_INBOUND] = { "inbound checks", REQUESTS_INBOUND_MAX, REQUESTS_INBOUND_MAX },
	[REQUEST_SUBMISSION] = { "submissions", REQUESTS_SUBMISSIONS_MAX, REQUESTS_SUBMISSIONS_PER_USER_MAX },
	[REQUEST_HOLDER] = { "deliveries to holders", REQUESTS_HOLDER_MAX, REQUESTS_HOLDER_PER_SET_MAX },
	[REQUEST_CALLOUT] = { "recipient callouts", REQUESTS_CALLOUTS_MAX, REQUESTS_CALLOUTS_PER_CLIENT_MAX },
	[REQUEST_OLD_LOGIN] = { "logins at old servers", REQUESTS_OLD_LOGINS_MAX, REQUESTS_OLD_LOGINS_PER_USER_MAX },
	[REQUEST_TOKEN] = { "token checks", REQUESTS_TOKENS_MAX, REQUESTS_TOKENS_MAX },
	[REQUEST_LDAP] = { "LDAP logins", REQUESTS_LDAP_MAX, REQUESTS_LDAP_MAX },
	[REQUEST_JMAP] = { "JMAP requests", REQUESTS_JMAP_MAX, JMAP_REQUESTS_MAX },
	[REQUEST_DAV] = { "CalDAV and CardDAV requests", REQUESTS_DAV_MAX, REQUESTS_DAV_PER_USER_MAX },
	[REQUEST_PASSED_HTTP] = { "passed HTTP requests", REQUESTS_PASSED_HTTP_MAX, REQUESTS_PASSED_HTTP_PER_USER_MAX },
	[REQUEST_SSO] = { "single sign-ons", REQUESTS_SSO_MAX, REQUESTS_SSO_PER_ADDRESS_MAX },
	[REQUEST_COMMAND] = { "web commands", REQUESTS_COMMANDS_MAX, API_COMMANDS_OF_ONE_MAX },
	[REQUEST_SLOW_COMMAND] = { "slow web commands", REQUESTS_SLOW_MAX, REQUESTS_SLOW_PER_USER_MAX },
	[REQUEST_SECRET] = { "password checks", REQUESTS_SECRETS_MAX, 1 },
	[REQUEST_URL] = { "URL requests", REQUESTS_URLS_MAX, REQUESTS_URLS_PER_USER_MAX },
	[REQUEST_MAIL_TRANSFER] = { "imports and exports", REQUESTS_TRANSFERS_MAX, REQUESTS_TRANSFERS_PER_USER_MAX },
	[REQUEST_CONTROL] = { "commands", REQUESTS_CONTROL_MAX, REQUESTS_CONTROL_PER_COMMAND_MAX },
};

struct requests *requests_create(struct clock *clock)
{
	struct requests *r = mem_zalloc(sizeof(*r));

	r->check_loop = fiber_loop_create("checks");
	r->page_loop = fiber_loop_create("pages");
	r->command_loop = fiber_loop_create("commands");
	r->checks = resumable_pool_create(POOL_THREADS, r->check_loop);
	r->pages = resumable_pool_create(POOL_THREADS, r->page_loop);
	r->slow_commands = resumable_pool_create(REQUESTS_SLOW_MAX + REQUESTS_TRANSFERS_MAX, r->command_loop);
	for (unsigned i = 0; i < REQUEST_KINDS; i++)
		r->limiters[i] = limiter_create(&limits[i], clock);
	return r;
}

void requests_destroy(struct requests **at)
{
	struct requests *r = *at;

	*at = NULL;
	if (!r)
		return;
	resumable_pool_destroy(&r->slow_commands);
	resumable_pool_destroy(&r->pages);
	resumable_pool_destroy(&r->checks);
	fiber_loop_destroy(&r->command_loop);
	fiber_loop_destroy(&r->page_loop);
	fiber_loop_destroy(&r->check_loop);
	for (unsigned i = 0; i < REQUEST_KINDS; i++)
		limiter_destroy(&r->limiters[i]);
	mem_free(r);
}

const char *requests_overloaded(struct requests *r)
{
	for (unsigned i = 0; i < REQUEST_KINDS; i++)
		if (limiter_was_full(r->limiters[i]))
			return limits[i].name;
	return NULL;
}
