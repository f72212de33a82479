#include "lib/net/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/fiber.h"
#include "lib/base/mem.h"
#include "lib/base/network.h"
#include "lib/net/dns.h"
#include "lib/net/host_lookup.h"

#include "lib/base/banned.h"

#define UNCANCELED_MS 200 /* how long a wait goes on before it also watches for cancellation */

/* Thousands of fibers may share `cancel_fd`, and libev walks all watchers of a descriptor whenever one starts or stops.
 * So only a wait that takes long adds one. */
int dial_await(int fd, short events, int cancel_fd, int timeout_ms)
{
	struct pollfd p[] = { { .fd = fd, .events = events }, { .fd = cancel_fd, .events = POLLIN } };
	const int first_ms = timeout_ms < UNCANCELED_MS ? timeout_ms : UNCANCELED_MS;
	int n = fiber_poll(p, 1, first_ms);

	if (n == 0 && timeout_ms > first_ms)
		n = fiber_poll(p, 2, timeout_ms - first_ms);
	else if (n > 0)
		n = poll(p, 2, 0);
	if (n < 0)
		return errno;
	return p[1].revents ? ECANCELED : p[0].revents ? 0 : ETIMEDOUT;
}

/* Waits for a connect in progress. Returns 0 or an errno. */
static int wait_connected(int fd, int cancel_fd)
{
	int error;
	socklen_t len = sizeof(error);

	do
		error = dial_await(fd, POLLOUT, cancel_fd, DIAL_TIMEOUT_MS);
	while (error == EINTR);
	return error == 0 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 ? errno : error;
}

/* Returns 0 with a connected, non-blocking socket in *out, or an errno. */
static int connect_one(const struct addrinfo *a, int cancel_fd, int *out)
{
	struct pollfd canceled = { .fd = cancel_fd, .events = POLLIN };
	int fd, error;

	if (poll(&canceled, 1, 0) > 0)
		return ECANCELED;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return errno;
	error = connect(fd, a->ai_addr, a->ai_addrlen) == 0 ? 0 : errno;
	if (error == EINPROGRESS)
		error = wait_connected(fd, cancel_fd);
	if (error == 0)
		*out = fd;
	else
		(void)close(fd);
	return error;
}

static unsigned count(const struct addrinfo *list)
{
	unsigned n = 0;

	for (; list; list = list->ai_next)
		n++;
	return n;
}

static const struct addrinfo *pick(const struct addrinfo *list, unsigned i)
{
	while (i-- > 0)
		list = list->ai_next;
	return list;
}

/* Fails as host_lookup_run, or with FAIL_LATER. */
static enum fail dial_host(const struct host_lookup *host, unsigned first, int *fd, struct failure *why)
{
	struct addrinfo *list;
	int error = EHOSTUNREACH;
	unsigned n;
	enum fail f = host_lookup_run(host, &list, why);

	if (f != FAIL_NONE)
		return f;
	n = count(list);
	for (unsigned i = 0; i < n && error != 0; i++)
		error = connect_one(pick(list, (first + i) % n), host->cancel_fd, fd);
	freeaddrinfo(list);
	if (error == 0)
		return FAIL_NONE;
	(void)fail_errno(why, error, "%s", host->to.text);
	return FAIL_LATER;
}

enum fail dial_and_wait(const struct host_port *to, unsigned first, int *fd, struct failure *why)
{
	return dial_host(&(struct host_lookup){ .to = *to, .family = AF_UNSPEC, .cancel_fd = -1 }, first, fd, why);
}

/* By a policy. ----------------------------------------------------------------------------------------------------- */

struct host_port dial_address(struct view address, unsigned port)
{
	char text[INET6_ADDRSTRLEN] = "";
	struct host_port out;

	(void)inet_ntop(address.len == 4 ? AF_INET : AF_INET6, address.at, text, sizeof(text));
	(void)snprintf(out.text, sizeof(out.text), address.len == 4 ? "%s:%u" : "[%s]:%u", text, port);
	return out;
}

bool dial_allows(enum dial_versions versions, struct view address)
{
	return versions != (address.len == 4 ? DIAL_IPV6_ONLY : DIAL_IPV4_ONLY);
}

enum fail dial_fail_version(enum dial_versions versions, struct view host, struct failure *why)
{
	return fail_with(why, FAIL_LATER, "%.*s has only %s addresses, which outbound_ip disables on this node",
			 VIEW_FMT(host), versions == DIAL_IPV4_ONLY ? "IPv6" : "IPv4");
}

/* IPv4 first, as for MX hosts (queue/mx.c). */
static enum fail dial_by_dns(const struct dial_policy *policy, struct view host, unsigned port, struct arena *arena,
			     int *fd, struct failure *why)
{
	static const enum dns_type types[] = { DNS_A, DNS_AAAA };
	bool has_dialled = false;

	(void)fail_with(why, FAIL_LATER, "host %.*s not found in DNS", VIEW_FMT(host));
	for (size_t t = 0; t < sizeof(types) / sizeof(types[0]); t++) {
		struct dns_answer a;

		dns_ask(policy->dns, host, types[t], arena, &a);
		if (a.trouble && !has_dialled)
			(void)fail_with(why, FAIL_LATER, "the DNS lookup of %.*s failed: %s", VIEW_FMT(host),
					a.trouble);
		for (size_t i = 0; i < a.n; i++) {
			const struct host_lookup to = { .to = dial_address(a.at[i].data, port),
							.family = AF_UNSPEC,
							.cancel_fd = policy->cancel_fd };

			if (dial_allows(policy->versions, a.at[i].data)) {
				has_dialled = true;
				if (dial_host(&to, 0, fd, why) == FAIL_NONE)
					return FAIL_NONE;
			} else if (!has_dialled) {
				(void)dial_fail_version(policy->versions, host, why);
			}
		}
	}
	return FAIL_LATER;
}

enum fail dial_by_policy(const struct dial_policy *policy, const struct host_port *to, int *fd, struct failure *why)
{
	static const int families[] = { [DIAL_BOTH] = AF_UNSPEC,
					[DIAL_IPV4_ONLY] = AF_INET,
					[DIAL_IPV6_ONLY] = AF_INET6 };
	struct host_lookup lookup = { .to = *to, .family = AF_UNSPEC, .cancel_fd = policy->cancel_fd };
	char host[HOST_PORT_MAX + 1], port[6];
	struct network address;
	struct arena arena;
	uint64_t number = 0;
	enum fail f;

	host_port_split(to, host, port);
	if (to->text[0] == '[' || network_read(view_str(host), &address) || strcasecmp(host, "localhost") == 0)
		return dial_host(&lookup, 0, fd, why);
	lookup.family = families[policy->versions];
	lookup.only_hosts_file = policy->dns != NULL;
	f = dial_host(&lookup, 0, fd, why);
	if (f != FAIL_NOTFOUND)
		return f;
	(void)view_decimal(view_str(port), UINT16_MAX, &number);
	arena_init(&arena);
	f = dial_by_dns(policy, view_str(host), (unsigned)number, &arena, fd, why);
	arena_finish(&arena);
	return f;
}

/* On threads. ------------------------------------------------------------------------------------------------------ */

struct dialler {
	pthread_mutex_t lock;
	struct runq *home; /* NULL: the dialler was destroyed */
	unsigned refs;     /* the owner, and each thread */
};

struct dialler *dialler_create(struct runq *home)
{
	struct dialler *d = mem_zalloc(sizeof(*d));

	pthread_mutex_init(&d->lock, NULL);
	d->home = home;
	d->refs = 1;
	return d;
}

/* Drops a reference. Called with the lock held; releases it. */
static void leave(struct dialler *d)
{
	bool last = --d->refs == 0;

	pthread_mutex_unlock(&d->lock);
	if (!last)
		return;
	pthread_mutex_destroy(&d->lock);
	mem_free(d);
}

void dialler_destroy(struct dialler **at)
{
	struct dialler *d = *at;

	*at = NULL;
	if (!d)
		return;
	pthread_mutex_lock(&d->lock);
	d->home = NULL;
	leave(d);
}

static void *run(void *arg)
{
	struct dial_call *call = arg;
	struct dialler *d = call->dialler;

	if (dial_and_wait(&call->to, call->first, &call->fd, &call->why) != FAIL_NONE)
		call->fd = -1;
	pthread_mutex_lock(&d->lock);
	if (d->home) {
		runq_post(d->home, &call->done);
	} else {
		if (call->fd >= 0)
			(void)close(call->fd);
		mem_free(call);
	}
	leave(d);
	return NULL;
}

void dial_start(struct dialler *d, struct dial_call *call)
{
	pthread_t thread;
	int error;

	call->dialler = d;
	pthread_mutex_lock(&d->lock);
	d->refs++;
	pthread_mutex_unlock(&d->lock);
	error = pthread_create(&thread, NULL, run, call);
	if (error == 0) {
		pthread_setname_np(thread, "dial");
		pthread_detach(thread);
		return;
	}
	call->fd = -1;
	(void)fail_errno(&call->why, error, "%s", call->to.text);
	pthread_mutex_lock(&d->lock);
	runq_post(d->home, &call->done);
	leave(d);
}
