#include "queue/outbound/port_check.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/clock_steady.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/resumable.h"
#include "lib/net/tls.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define DIALOGUE_TIMEOUT_MS 20000 /* ours, like the next two */
#define GREETING_TIMEOUT_MS 5000
#define REPLY_LINE_MAX      4096u /* bytes */
#define CHECKS_AT_ONCE      16u   /* ours: well below the default of limits.connections_address */
#define SHUTDOWN_POLL_MS    200
#define STEPS_MAX           4u
#define NO_TLS              STEPS_MAX
#define EHLO                "EHLO drill.invalid\r\n"

static const struct dialogue {
	const char *service;
	unsigned tls_from; /* the first step that uses TLS */
	struct dialogue_step {
		const char *command, *reply; /* how the reply's last line begins */
	} steps[STEPS_MAX];
} dialogues[] = {
	{ PORT_CHECK_CONNECT, NO_TLS, {} },
	{ PORT_CHECK_GREETING, NO_TLS, { { "", "220" }, { "QUIT\r\n", "221" } } },
	{ "smtp", 3, { { "", "220" }, { EHLO, "250" }, { "STARTTLS\r\n", "220" }, { "QUIT\r\n", "221" } } },
	{ "submission", 3, { { "", "220" }, { EHLO, "250" }, { "STARTTLS\r\n", "220" }, { "QUIT\r\n", "221" } } },
	{ "submissions", 0, { { "", "220" }, { "QUIT\r\n", "221" } } },
	{ "imap", 2, { { "", "* OK" }, { "a STARTTLS\r\n", "a OK" }, { "b LOGOUT\r\n", "* BYE" } } },
	{ "imaps", 0, { { "", "* OK" }, { "a LOGOUT\r\n", "* BYE" } } },
	{ "pop3", 2, { { "", "+OK" }, { "STLS\r\n", "+OK" }, { "QUIT\r\n", "+OK" } } },
	{ "pop3s", 0, { { "", "+OK" }, { "QUIT\r\n", "+OK" } } },
	{ "https", 0, { { "GET /health HTTP/1.0\r\n\r\n", "HTTP/" } } },
};

struct checked_port {
	int fd, cancel_fd;
	struct tls *tls; /* NULL: cleartext */
	int64_t timeout_ms, deadline_ms;
	struct buf in, line;
	struct failure failure; /* once it is set, all I/O ends */
};

static bool is_usable(const struct checked_port *p)
{
	return p->failure.class == FAIL_NONE;
}

/* Waits for what a read or write has asked for, or records its failure. */
static void follow(struct checked_port *p, enum tls_result result, const struct failure *why)
{
	const int64_t left_ms = p->deadline_ms - clock_system_steady_ms();

	if (result == TLS_CLOSED)
		(void)fail_with(&p->failure, FAIL_LATER, "the server closed the connection");
	else if (result == TLS_BROKEN)
		(void)fail_with(&p->failure, FAIL_LATER, "%s", why->text);
	else if (left_ms <= 0)
		(void)fail_with(&p->failure, FAIL_LATER, "the server did not answer in time");
	else if (result != TLS_MOVED &&
		 dial_await(p->fd, result == TLS_WANT_READ ? POLLIN : POLLOUT, p->cancel_fd, (int)left_ms) == ECANCELED)
		(void)fail_with(&p->failure, FAIL_LATER, "the check was canceled");
}

static enum tls_result read_cleartext(struct checked_port *p)
{
	const ssize_t n = recv(p->fd, buf_reserve(&p->in, REPLY_LINE_MAX), REPLY_LINE_MAX, 0);

	if (n <= 0)
		return n < 0 && (errno == EAGAIN || errno == EINTR) ? TLS_WANT_READ : TLS_CLOSED;
	p->in.len += (size_t)n;
	return TLS_MOVED;
}

/* A command always fits the socket's empty buffer. */
static void send_command(struct checked_port *p, const char *command)
{
	struct failure why;
	struct buf out;

	buf_init(&out, SIZE_MAX);
	buf_puts(&out, command);
	if (!p->tls && out.len > 0 && send(p->fd, out.at, out.len, MSG_NOSIGNAL) < 0)
		follow(p, TLS_CLOSED, NULL);
	while (p->tls && out.len > 0 && is_usable(p))
		follow(p, tls_write(p->tls, &out, &why), &why);
	buf_finish(&out);
}

/* Sets p->line, without its line end.  A longer line is cut. */
static void read_line(struct checked_port *p)
{
	struct failure why;
	struct view rest, line;

	while (is_usable(p) && p->in.len < REPLY_LINE_MAX && view_find(buf_view(&p->in), 0, '\n') >= p->in.len)
		follow(p, p->tls ? tls_read(p->tls, &p->in, REPLY_LINE_MAX, &why) : read_cleartext(p), &why);
	rest = buf_view(&p->in);
	line = view_cut(&rest, '\n');
	buf_clear(&p->line);
	buf_put(&p->line, view_cut(&line, '\r'));
	buf_consume(&p->in, p->in.len - rest.len);
}

static void take_step(struct checked_port *p, const struct dialogue_step *step)
{
	send_command(p, step->command);
	do
		read_line(p);
	while (is_usable(p) && p->line.len > 3 && p->line.at[3] == '-'); /* RFC 5321 4.2.1 */
	if (is_usable(p) && !view_starts(buf_view(&p->line), view_str(step->reply)))
		(void)fail_with(&p->failure, FAIL_LATER, "unexpected reply: %.*s", VIEW_FMT(buf_view(&p->line)));
}

static void start_tls(struct checked_port *p, struct view name)
{
	struct tls_context *context = tls_dial_context();

	buf_clear(&p->in);
	p->tls = tls_dial(context, p->fd, &(struct tls_demand){ .trust = TLS_AUDIT, .name = name });
	tls_context_unref(&context);
}

/* JSON between nodes has no NUL. */
static void set_text(json_t *result, const char *key, struct view text)
{
	(void)json_object_set_new(result, key, json_make_text(view_cut(&text, '\0')));
}

static void converse(struct checked_port *p, const struct dialogue *d, struct view name, json_t *result)
{
	const char *fault;

	p->deadline_ms = clock_system_steady_ms() + p->timeout_ms;
	buf_init(&p->in, SIZE_MAX);
	buf_init(&p->line, SIZE_MAX);
	for (unsigned i = 0; i < STEPS_MAX && d->steps[i].command && is_usable(p); i++) {
		if (i == d->tls_from)
			start_tls(p, name);
		take_step(p, &d->steps[i]);
		if (i == 0 && p->line.len > 0)
			(void)json_object_set_new(result, "replied", json_true());
		if (i == 0 && is_usable(p))
			set_text(result, "greeting", buf_view(&p->line));
	}
	if (p->tls && tls_dial_fault(p->tls, &fault) != TLS_FAULT_NONE)
		set_text(result, "certificate", view_str(fault));
	tls_destroy(&p->tls);
	(void)close(p->fd);
	buf_finish(&p->line);
	buf_finish(&p->in);
}

static const struct dialogue *find_dialogue(const char *service)
{
	for (size_t i = 0; i < sizeof(dialogues) / sizeof(dialogues[0]); i++)
		if (strcmp(dialogues[i].service, service) == 0)
			return &dialogues[i];
	return NULL;
}

/* Equal failures on several ports are reported as one, so the text does not name the port. */
static struct view without_address(const struct failure *why, const struct host_port *to)
{
	const struct view text = view_str(why->text), address = view_str(to->text);

	return view_starts(text, address) ? view_from(text, address.len + strlen(": ")) : text;
}

json_t *port_check(const struct dial_policy *policy, const struct host_port *to, const char *service, struct view name)
{
	const struct dialogue *d = find_dialogue(service);
	json_t *result = json_object();
	struct checked_port p = { .cancel_fd = policy->cancel_fd, .timeout_ms = DIALOGUE_TIMEOUT_MS };
	struct failure why;

	if (!d || name.len == 0)
		(void)fail_with(&p.failure, FAIL_REFUSED, "this release cannot check the service");
	else if (dial_by_policy(policy, to, &p.fd, &why) != FAIL_NONE)
		p.failure = why;
	else
		converse(&p, d, name, result);
	set_text(result, "error", without_address(&p.failure, to));
	return result;
}

struct port_checks {
	const struct node_host *host;
	struct dial_policy policy;
	const json_t *ports;
	json_t *results; /* the fibers share one thread */

	pthread_mutex_t lock;
	struct fiber_cond ended;
	unsigned n_running; /* under the lock */
};

static void run_checks(void *checks)
{
	struct port_checks *c = checks;

	for (size_t i; (i = json_array_size(c->results)) < json_array_size(c->ports);) {
		const json_t *port = json_array_get(c->ports, i);
		struct host_port to;

		(void)json_array_append_new(c->results, json_null());
		if (host_port_read(json_get_text(port, "to"), &to, NULL) == FAIL_NONE)
			(void)json_array_set_new(c->results, i,
						 port_check(&c->policy, &to, json_get_string(port, "service"),
							    json_get_text(port, "name")));
	}
	pthread_mutex_lock(&c->lock);
	c->n_running--;
	fiber_cond_signal(&c->ended);
	pthread_mutex_unlock(&c->lock);
}

static void await_checks(void *checks)
{
	struct port_checks *c = checks;

	pthread_mutex_lock(&c->lock);
	while (c->n_running > 0) {
		if (node_host_is_draining(c->host))
			(void)eventfd_write(c->policy.cancel_fd, 1);
		(void)fiber_cond_wait(&c->ended, &c->lock, clock_system_steady_ms() + SHUTDOWN_POLL_MS);
	}
	pthread_mutex_unlock(&c->lock);
}

enum fail port_check_all(const struct node_host *host, const json_t *ports, json_t **results, struct failure *why)
{
	const unsigned n_fibers =
		json_array_size(ports) < CHECKS_AT_ONCE ? (unsigned)json_array_size(ports) : CHECKS_AT_ONCE;
	struct port_checks c = { .host = host,
				 .policy.cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
				 .ports = ports,
				 .lock = PTHREAD_MUTEX_INITIALIZER,
				 .n_running = n_fibers };
	struct fiber_loop *loop;

	if (c.policy.cancel_fd < 0)
		return fail_errno(why, errno, "eventfd");
	c.results = json_array();
	loop = fiber_loop_create("port-checks");
	for (unsigned i = 0; i < n_fibers; i++)
		fiber_start(loop, run_checks, &c);
	resumable_wait(await_checks, &c);
	fiber_loop_destroy(&loop);
	pthread_mutex_destroy(&c.lock);
	(void)close(c.policy.cancel_fd);
	if (node_host_is_draining(host)) {
		json_decref(c.results);
		return fail_with(why, FAIL_LATER, "this node is shutting down");
	}
	*results = c.results;
	return FAIL_NONE;
}

/* Returns the shortest dialogue with a service whose greeting names the host; NULL for other services. */
static const struct dialogue *find_greeting(const char *service)
{
	if (strcmp(service, "smtp") == 0 || strcmp(service, "submission") == 0)
		return find_dialogue(PORT_CHECK_GREETING);
	return strcmp(service, "submissions") == 0 || strcmp(service, "imaps") == 0 ? find_dialogue(service) : NULL;
}

bool port_greeting_names(struct view greeting, struct view name)
{
	while (greeting.len > 0)
		if (view_equal_nocase(view_cut(&greeting, ' '), name))
			return true;
	return false;
}

bool port_greets_as(const struct dial_policy *policy, const struct node_service *service, const char *name)
{
	const struct dialogue *d = find_greeting(service->name);
	struct checked_port p = { .cancel_fd = policy->cancel_fd, .timeout_ms = GREETING_TIMEOUT_MS };
	struct host_port to;
	struct failure why;
	json_t *result;
	bool greets;

	(void)snprintf(to.text, sizeof(to.text), "%s:%u", name, service->port);
	if (!d || dial_by_policy(policy, &to, &p.fd, &why) != FAIL_NONE)
		return false;
	result = json_object();
	converse(&p, d, view_str(name), result);
	greets = port_greeting_names(json_get_text(result, "greeting"), view_str(name));
	json_decref(result);
	return greets;
}
