/* replicate/cluster/pass_serve.c - reads the header of a call, answers it, and runs the service's handler (pass.h). */
#include <assert.h>

#include "lib/base/log.h"
#include "mailbox/users/released.h"
#include "objstore/writable.h"
#include "replicate/cluster/pass_state.h"
#include "replicate/cluster/tls_peer.h"

#include "lib/base/banned.h"

#define NEXT_CALL_MS (2 * PASS_IDLE_MS) /* the calling side closes first */

struct handling {
	struct job job;
	struct pass *pass;
	const struct pass_service *service;
	struct pass_conn *conn;
};

void pass_serve(struct pass *p, const char *service, pass_handler *handler, void *ctx)
{
	pthread_mutex_lock(&p->lock);
	assert(p->n_services < PASS_SERVICES_MAX);
	p->services[p->n_services++] = (struct pass_service){ service, handler, ctx };
	pthread_mutex_unlock(&p->lock);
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

/* Returns why the call is declined; or NULL, and its service. */
static const char *admit(struct pass *p, struct pass_conn *c, const struct pass_service **service)
{
	if (!pass_may_talk_to(p, tls_peer_key(c->tls))) /* (P1) */
		return "it accepts calls only between full members";
	if (!read_request(c->header, &c->request))
		return "it cannot read the request";
	if (json_is_true(json_object_get(c->header, "holder")) && !serves(p->host, c->request.user))
		return "it does not serve the user";
	if (json_is_true(json_object_get(c->header, "brings_mail")) && objstore_is_read_only(p->host->store))
		return "its disk is full or failing";
	*service = find_service(p, c->request.service);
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
	} else if (json_is_true(json_object_get(c->header, "reverse"))) {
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

void pass_accept(struct pass *p, struct tls *tls, int fd)
{
	const struct node_id peer = node_id_of_key(tls_peer_key(tls));
	struct pass_conn *c = pass_conn_create(p, &peer, tls, fd);

	if (pass_may_talk_to(p, tls_peer_key(tls))) /* (P1) */
		pass_await_call(c);
	else
		refuse(c, "calls are passed only between full members");
}
