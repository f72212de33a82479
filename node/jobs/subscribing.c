#include "node/jobs/subscribing.h"

#include "groupware/subscription.h"
#include "lib/base/log.h"
#include "lib/net/fetch.h"
#include "mailbox/users/released.h"
#include "node/jobs/waking.h"

#include "lib/base/banned.h"

#define SOON_MS       50
#define REST_MS       500
#define ROUND_MS      (20 * 60000) /* between looks for subscriptions that have aged */
#define REDIRECTS_MAX 5u

/* What is remembered of an account between visits.  Times are steady. */
struct subscriber {
	int64_t round_ms;     /* of the next round */
	int64_t due_since_ms; /* 0: nothing was due */
};

struct due_subscription {
	struct view name;
	const char *url;
	bool is_sealed;
	int64_t patience_ms;
	struct arena arena;
};

static enum fail find_due(struct node *n, struct view user, bool with_aged, struct due_subscription *out,
			  struct failure *why)
{
	struct groupware_account *a = NULL;
	struct mailbox *inbox;
	struct view name, url;
	enum fail f = groupware_open(n->host, &(struct groupware_access){ .owner = user }, &a, why);

	if (f == FAIL_NONE)
		f = subscription_find_due(a, with_aged, &name, &url, why);
	if (f == FAIL_NONE)
		f = home_find(a->home, a->source, VIEW("INBOX"), &inbox, why);
	if (f == FAIL_NONE) {
		out->name = arena_copy(&out->arena, name);
		out->url = arena_str(&out->arena, url);
		out->is_sealed = a->is_sealed;
		out->patience_ms = waking_patience_ms(a->directory, &n->id, user, mailbox_writer(inbox));
	}
	groupware_close(&a);
	return f;
}

static bool is_stopping(void *node)
{
	return atomic_load(&((struct node *)node)->draining);
}

static enum fail update(struct node *n, struct view user, const struct due_subscription *due, struct failure *why)
{
	struct conf *conf = node_conf(n);
	const struct fetch request = { .url = due->url,
				       .guard = &conf->outbound_guard,
				       .headers = (const char *const[]){ "User-Agent: Posthorn", NULL },
				       .redirects_max = REDIRECTS_MAX,
				       .is_url_secret = true,
				       .is_cancelled = is_stopping,
				       .ctx = n };
	struct buf feed;
	enum fail f;

	buf_init(&feed, SUBSCRIPTION_LEN_MAX);
	f = due->is_sealed ? fail_with(why, FAIL_LOCKED, "the account is sealed") : fetch_text(&request, &feed, why);
	conf_unref(&conf);
	f = is_stopping(n) ? FAIL_NONE
			   : subscription_store(n->host, user, due->name, f == FAIL_NONE ? &feed : NULL, why);
	buf_finish(&feed);
	return f;
}

static void log_failure(struct view user, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "subscription-failed");
	log_view(&l, "user", user);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", "a subscribed calendar is not up to date; the node retries");
	log_end(&l);
}

/* Returns the time of the next visit. */
static int64_t visit_subscriber(struct node *n, struct view user, struct subscriber *s, int64_t now_ms)
{
	struct due_subscription due = { 0 };
	struct failure why;
	enum fail f = find_due(n, user, now_ms >= s->round_ms, &due, &why);
	int64_t next_ms;

	s->due_since_ms = s->due_since_ms ? s->due_since_ms : now_ms;
	next_ms = s->due_since_ms + due.patience_ms;
	if (f == FAIL_NONE && next_ms <= now_ms)
		f = update(n, user, &due, &why);
	arena_finish(&due.arena);
	if (f == FAIL_NONE)
		return next_ms;
	if (f != FAIL_NOTFOUND)
		log_failure(user, &why);
	s->due_since_ms = 0;
	s->round_ms = s->round_ms > now_ms ? s->round_ms : now_ms + ROUND_MS;
	return s->round_ms;
}

static void forget_subscriber(void *ctx, void *own)
{
	(void)ctx;
	mem_free(own);
}

static int64_t look_at_subscriber(void *node, struct view user, void **own)
{
	struct node *n = node;
	struct directory *d = node_directory(n);
	const int64_t now_ms = n->clock->steady_ms(n->clock);
	struct directory_node me;
	const bool is_server = !directory_node(d, &n->id, &me) || directory_node_is_server(&me);
	const bool is_served = account_is_served(n->store, d, &n->id, user);

	directory_unref(&d);
	if (!is_server || !account_index_may_have(n->host->accounts, user, ACCOUNT_SUBSCRIBES)) {
		mem_free(*own);
		*own = NULL;
		return WATCH_NEVER;
	}
	if (!*own)
		*own = mem_zalloc(sizeof(struct subscriber));
	return is_served ? visit_subscriber(n, user, *own, now_ms) : now_ms + ROUND_MS;
}

struct watch *subscribing_start(struct node *n)
{
	return watch_start(&(struct watch_owner){ .host = n->host,
						  .name = "subscribing",
						  .traits = ACCOUNT_SUBSCRIBES,
						  .look = look_at_subscriber,
						  .forget = forget_subscriber,
						  .ctx = n,
						  .soon_ms = SOON_MS,
						  .rest_ms = REST_MS });
}
