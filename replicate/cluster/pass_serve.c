/* replicate/cluster/pass_serve.c - reads the header of a call, answers it, and runs the service's handler (pass.h). */
#include <assert.h>

#include "lib/base/log.h"
#include "mailbox/thin/leaver.h"
#include "mailbox/users/released.h"
#include "objstore/writable.h"
#include "replicate/cluster/pass_state.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define NEXT_CALL_MS (2 * PASS_IDLE_MS) /* the calling side closes first */
#define LIMITED_MAX  32u                /* connections of a limited node; ours */

struct handling {
	struct job job;
	struct pass *pass;
	const struct pass_service *service;
	struct pass_conn *conn;
};

void pass_add_service(struct pass *p, struct pass_service service)
{
	pthread_mutex_lock(&p->lock);
	assert(p->n_services < PASS_SERVICES_MAX);
	p->services[p->n_services++] = service;
	pthread_mutex_unlock(&p->lock);
}

void pass_serve(struct pass *p, const char *service, pass_handler *handler, void *ctx)
{
	pass_add_service(p, (struct pass_service){ service, handler, ctx, PASS_FULL_MEMBERS });
}

void pass_serve_limited(struct pass *p, const char *service, pass_handler *handler, void *ctx)
{
	pass_add_service(p, (struct pass_service){ service, handler, ctx, PASS_ALSO_FOR_OWN_USERS });
}

static const struct pass_service *find_service(struct pass *p, const char *name)
{
	const struct pass_service *found = NULL;

	pthread_mutex_lock(&p->lock);
	for (unsigned i = 0; i < p->n_services; i++)
		if (strcmp(p->services[i].name, name) == 0)
			found = &p->services[i];
	pthread_mutex_unlock(&p->lock);
	return found;
}

static bool read_request(json_t *header, struct pass_request *r)
{
	const char *user;

	*r = (struct pass_request){ 0 };
	if (!json_object_get(header, "fields"))
		(void)json_object_set_new(header, "fields", json_object());
	if (json_unpack(header, "{s:s, s:s, s?s, s:o}", "service", &r->service, "user", &user, "client", &r->client,
			"fields", &r->fields) != 0)
		return false;
	r->user = view_str(user);
	return json_is_object(r->fields) && r->user.len <= USER_NAME_MAX;
}

static bool serves(struct node_host *h, struct view user)
{
	struct directory *d = h->directory(h);
	const bool is_served = user.len > 0 && account_is_served(h->store, d, identity_id(h->identity), user);

	directory_unref(&d);
	return is_served;
}

static bool is_between_full_members(struct pass_conn *c)
{
	return pass_may_talk_to(c->member->pass, tls_peer_key(c->tls));
}

static bool admit_limited(struct pass *p, struct pass_conn *c, const struct pass_service *service)
{
	struct directory *d = p->host->directory(p->host);
	const bool has_user = directory_may_have(d, pass_peer(c), c->request.user) && !leaver_is(d, c->request.user);

	directory_unref(&d);
	c->request.client = c->source;
	if (!service || !pass_may_serve(p, tls_peer_key(c->tls)))
		return false;
	return service->callers == PASS_ALL_MEMBERS || (service->callers == PASS_ALSO_FOR_OWN_USERS && has_user);
}

/* Returns why the call is declined; or NULL, and its service. */
static const char *admit(struct pass *p, struct pass_conn *c, const struct pass_service **service)
{
	if (!read_request(c->header, &c->request))
		return "it cannot read the request";
	*service = find_service(p, c->request.service);
	if (!is_between_full_members(c) && !admit_limited(p, c, *service)) /* (P1) */
		return "it accepts this call only between full members";
	if (json_is_true(json_object_get(c->header, "holder")) && !serves(p->host, c->request.user))
		return "it does not serve the user";
	if (json_is_true(json_object_get(c->header, "brings_mail")) && objstore_is_read_only(p->host->store))
		return "its disk is full or failing";
	return *service ? NULL : "it is starting, or runs an older release";
}

static void run_handler(struct job *j)
{
	struct handling *h = (struct handling *)j;

	h->service->handler(h->service->ctx, h->conn, &h->conn->request);
}

static void handler_done(struct job *j)
{
	pass_leave(((struct handling *)j)->pass);
	mem_free(j);
}

/* True if a handler was started, which then calls pass_leave. */
static bool answer_call(struct pass *p, struct pass_conn *c)
{
	const struct pass_service *service = NULL;
	const char *reason = admit(p, c, &service);
	json_t *answer = json_pack("{s:b, s:s*}", "accepted", reason == NULL, "reason", reason);
	struct handling *h;
	enum fail f;

	pass_conn_use(c, PASS_IN_CALL);
	f = pass_write_json(c, answer, NULL);
	json_decref(answer);
	if (f != FAIL_NONE || reason) {
		pass_release(&c);
		return false;
	}
	h = mem_alloc(sizeof(*h));
	*h = (struct handling){ { .work = run_handler, .done = handler_done, .home = p->home }, p, service, c };
	pass_submit(p, &h->job);
	return true;
}

static void forget_header(struct pass_conn *c)
{
	json_decref(c->header);
	c->header = NULL;
}

static void serve_next_call(void *conn)
{
	struct pass_conn *c = conn;
	struct pass *p = c->member->pass;

	pass_set_timeout(c, NEXT_CALL_MS);
	if (pass_read_json(c, PASS_HEADER_MAX, &c->header, NULL) != FAIL_NONE) {
		pass_close(&c);
	} else if (json_is_true(json_object_get(c->header, "reverse")) && is_between_full_members(c)) {
		forget_header(c);
		pass_pool_put(c);
	} else if (answer_call(p, c)) {
		return;
	}
	pass_leave(p);
}

static void refuse(struct pass_conn *c, const char *reason)
{
	log_say(LOG_INFO, "pass-refused", "node", node_hex(pass_peer(c)).s, "reason", reason, NULL);
	pass_close(&c);
}

void pass_await_call(struct pass_conn *c)
{
	struct pass *p = c->member->pass;
	struct failure why;

	forget_header(c);
	pass_conn_use(c, PASS_BETWEEN_CALLS);
	if (pass_enter(p, &why) == FAIL_NONE)
		fiber_start(p->loop, serve_next_call, c);
	else
		refuse(c, why.text);
}

static unsigned count_connections(struct pass_member *m)
{
	unsigned n = 0;

	pthread_mutex_lock(&m->pass->lock);
	for (const struct pass_conn *c = m->conns; c; c = c->next)
		n++;
	pthread_mutex_unlock(&m->pass->lock);
	return n;
}

void pass_accept(struct pass *p, struct tls *tls, int fd, const struct host_port *source)
{
	const struct node_id peer = node_id_of_key(tls_peer_key(tls));
	struct pass_conn *c = pass_conn_create(p, &peer, tls, fd);
	char port[6];

	c->origin = *source;
	host_port_split(source, c->source, port);
	if (!pass_may_serve(p, tls_peer_key(tls))) /* (P1) */
		refuse(c, "calls are passed only from a member to a full member");
	else if (!is_between_full_members(c) && count_connections(c->member) > LIMITED_MAX)
		refuse(c, "the limited node has too many connections");
	else
		pass_await_call(c);
}
