/* lib/net/dns_route.c - DNS queries through libunbound (dns_route.h).
 *
 * libunbound resolves on its own thread and signals results through a descriptor. The caller that has waited longest
 * is the reader: it reads the descriptor on behalf of all, and wakes each caller whose answer has come. Once the reader
 * has its own answer, the next one takes over. */
#include "lib/net/dns_route.h"

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/fiber.h"

#include "lib/base/banned.h"

#define DEBIAN_ANCHORS "/usr/share/dns/root.key" /* of the package dns-root-data */

/* The root's keys, as https://data.iana.org/root-anchors/root-anchors.xml has them. */
static const char *const root_anchors[] = {
	". IN DS 20326 8 2 E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D",
	". IN DS 38696 8 2 683D2D0ACB8C9B712A1948B27F741219298D0A450D612C483AF444A4C0FB2B16",
};

#define DESCRIPTORS_SPARE 12u   /* descriptors that a context and its thread open, plus a margin */
#define CANCEL_MS         50    /* polling interval for `cancelled` */
#define QUERIES_MAX       4096u /* UDP queries in flight, each with a socket; further ones wait in libunbound */

struct dns_route {
	struct dns_route *nearby; /* the local resolvers, which may know private names; or NULL */
	struct ub_ctx *ctx;       /* NULL: out of file descriptors, so every query fails */
	pthread_mutex_t lock;
	TAILQ_HEAD(, question) waiting; /* the first is the reader */
	const atomic_bool *cancelled;   /* or NULL */
	unsigned refs;                  /* atomically */
};

struct question {
	TAILQ_ENTRY(question) link;
	struct dns_route *route;
	struct fiber_cond changed; /* the answer has come, or this caller is now the reader */
	struct ub_result *result;
	int error;
	bool done;
};

static void add_anchors(struct ub_ctx *ctx, const char *file)
{
	if (!file && access(DEBIAN_ANCHORS, R_OK) == 0)
		file = DEBIAN_ANCHORS;
	if (file) {
		(void)ub_ctx_add_ta_file(ctx, file);
		return;
	}
	for (unsigned i = 0; i < sizeof(root_anchors) / sizeof(root_anchors[0]); i++)
		(void)ub_ctx_add_ta(ctx, root_anchors[i]);
}

static void add_servers(struct ub_ctx *ctx, const char *const *servers, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		(void)ub_ctx_set_fwd(ctx, servers[i]);
}

static void set_servers(struct ub_ctx *ctx, const struct dns_settings *s, enum dns_route_kind way)
{
	if (way == DNS_DIRECTLY && s->n_others > 0)
		add_servers(ctx, s->others, s->n_others);
	else if (way == DNS_DIRECTLY) /* an untrusted zone may name this host as its server */
		(void)ub_ctx_set_option(ctx, "do-not-query-localhost:", "yes");
	else if (s->n_servers > 0)
		add_servers(ctx, s->servers, s->n_servers);
	else
		(void)ub_ctx_resolvconf(ctx, NULL);
}

/* Keeps names whose servers never answer from delaying other names. */
static void isolate_queries(struct ub_ctx *ctx, enum dns_route_kind way)
{
	struct rlimit files;
	rlim_t sockets = QUERIES_MAX;
	char number[24];

	/* The defaults are 16 and 2. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur / 4 < sockets)
		sockets = files.rlim_cur / 4;
	(void)snprintf(number, sizeof(number), "%u", (unsigned)sockets);
	(void)ub_ctx_set_option(ctx, "outgoing-range:", number);
	(void)ub_ctx_set_option(ctx, "outgoing-num-tcp:", "16");
	/* libunbound blames such timeouts on the resolver, and would stop asking it for up to 15 minutes. */
	if (way != DNS_DIRECTLY)
		(void)ub_ctx_set_option(ctx, "infra-host-ttl:", "2");
}

/* libunbound's event library ends the process if it gets no file descriptor. */
static bool has_spare_descriptors(void)
{
	int fds[DESCRIPTORS_SPARE];
	unsigned n = 0;

	while (n < DESCRIPTORS_SPARE && (fds[n] = eventfd(0, EFD_CLOEXEC)) >= 0)
		n++;
	for (unsigned i = 0; i < n; i++)
		(void)close(fds[i]);
	return n == DESCRIPTORS_SPARE;
}

/* Returns NULL if the process is short of file descriptors. */
static struct ub_ctx *create_context(const struct dns_settings *s, enum dns_route_kind way)
{
	struct ub_ctx *ctx = has_spare_descriptors() ? ub_ctx_create() : NULL;

	if (!ctx)
		return NULL;
	(void)ub_ctx_debugout(ctx, NULL);
	(void)ub_ctx_async(ctx, 1);
	/* Local resolvers know the names of private addresses. */
	(void)ub_ctx_set_option(ctx, "unblock-lan-zones:", "yes");
	(void)ub_ctx_set_option(ctx, "insecure-lan-zones:", "yes");
	if (way != DNS_UNCHECKED)
		add_anchors(ctx, s->anchors);
	isolate_queries(ctx, way);
	set_servers(ctx, s, way);
	return ctx;
}

struct dns_route *dns_route_create(const struct dns_settings *s, enum dns_route_kind way)
{
	struct dns_route *r = mem_zalloc(sizeof(*r));

	r->ctx = create_context(s, way);
	if (way == DNS_DIRECTLY)
		r->nearby = dns_route_create(s, DNS_UNCHECKED);
	TAILQ_INIT(&r->waiting);
	pthread_mutex_init(&r->lock, NULL);
	r->cancelled = s->cancelled;
	r->refs = 1;
	return r;
}

struct dns_route *dns_route_ref(struct dns_route *r)
{
	__atomic_add_fetch(&r->refs, 1, __ATOMIC_RELAXED);
	return r;
}

void dns_route_unref(struct dns_route **at)
{
	struct dns_route *r = *at;

	*at = NULL;
	if (!r || __atomic_sub_fetch(&r->refs, 1, __ATOMIC_ACQ_REL) > 0)
		return;
	dns_route_unref(&r->nearby);
	ub_ctx_delete(r->ctx);
	pthread_mutex_destroy(&r->lock);
	mem_free(r);
}

/* Runs in the reader. */
static void take_answer(void *arg, int error, struct ub_result *result)
{
	struct question *q = arg;
	struct dns_route *r = q->route;

	pthread_mutex_lock(&r->lock);
	q->error = error;
	q->result = result;
	q->done = true;
	fiber_cond_signal(&q->changed);
	pthread_mutex_unlock(&r->lock);
}

/* Called with the lock held; releases it temporarily. */
static void read_for_all(struct dns_route *r, int64_t wait_ms)
{
	struct pollfd p = { .fd = ub_fd(r->ctx), .events = POLLIN };

	pthread_mutex_unlock(&r->lock);
	if (fiber_poll(&p, 1, (int)wait_ms) > 0)
		(void)ub_process(r->ctx);
	pthread_mutex_lock(&r->lock);
}

/* Waits for the answer or the deadline. */
static bool wait_for_answer(struct question *q, int64_t deadline)
{
	struct dns_route *r = q->route;
	int64_t left;
	bool done, was_reader;

	pthread_mutex_lock(&r->lock);
	TAILQ_INSERT_TAIL(&r->waiting, q, link);
	while (!q->done && (left = deadline - clock_system()->steady_ms(clock_system())) > 0 &&
	       !(r->cancelled && atomic_load(r->cancelled))) {
		if (q == TAILQ_FIRST(&r->waiting))
			read_for_all(r, r->cancelled && left > CANCEL_MS ? CANCEL_MS : left);
		else
			(void)fiber_cond_wait(&q->changed, &r->lock, deadline);
	}
	was_reader = q == TAILQ_FIRST(&r->waiting);
	TAILQ_REMOVE(&r->waiting, q, link);
	if (was_reader && !TAILQ_EMPTY(&r->waiting))
		fiber_cond_signal(&TAILQ_FIRST(&r->waiting)->changed);
	done = q->done;
	pthread_mutex_unlock(&r->lock);
	return done;
}

/* The query can no longer be cancelled: the reader has its answer and is about to deliver it. */
static void wait_for_hand_over(struct question *q)
{
	struct dns_route *r = q->route;

	pthread_mutex_lock(&r->lock);
	while (!q->done)
		(void)fiber_cond_wait(&q->changed, &r->lock, FIBER_FOREVER);
	pthread_mutex_unlock(&r->lock);
}

static int ask(struct dns_route *r, const char *name, int type, int64_t deadline, struct ub_result **result)
{
	struct question q = { .route = r };
	int id = 0, error = r->ctx ? ub_resolve_async(r->ctx, name, type, 1, &q, take_answer, &id) : UB_SOCKET;

	*result = NULL;
	if (error != 0)
		return error;
	if (!wait_for_answer(&q, deadline) && ub_cancel(r->ctx, id) != 0)
		wait_for_hand_over(&q);
	*result = q.result;
	return q.error;
}

/* True for a negative answer: no error and no data. */
static bool is_denied(const struct ub_result *r)
{
	return r && !r->havedata && !r->bogus && (r->rcode == 0 || r->nxdomain);
}

int dns_route_ask(struct dns_route *r, const char *name, int type, int64_t deadline, struct ub_result **result)
{
	int error = ask(r, name, type, deadline, result);
	struct ub_result *other;

	/* Without signatures TLSA records mean nothing. */
	if (!r->nearby || !is_denied(*result) || type == DNS_TLSA)
		return error;
	(void)ask(r->nearby, name, type, deadline, &other);
	if (other && other->havedata) {
		struct ub_result *denial = *result;

		*result = other;
		other = denial;
	}
	ub_resolve_free(other);
	return 0;
}
