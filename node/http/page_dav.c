/* node/http/page_dav.c - CalDAV and CardDAV over HTTP: gives authenticated requests (client_request.h) to davd/. */
#include "davd/davd.h"
#include "groupware/share.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/grantees.h"
#include "node/budget.h"
#include "node/catch_up.h"
#include "node/http/client_request.h"
#include "node/http/cors.h"
#include "node/http/relay.h"
#include "node/http/transfer.h"
#include "node/requests.h"
#include "node/sharing.h"

#include "lib/base/banned.h"

#define WITH_BODY (DAV_METHODS & ~(HTTP_GET | HTTP_DELETE | HTTP_MOVE))

struct dav_exchange {
	struct client_request client; /* first: it is cast back */
	struct davd_request request;
	struct davd_response response;
	enum fail link_result; /* of verifying request.link */
};

struct dav_node_host {
	struct davd_host dav; /* first: it is cast back */
	struct node *node;
	size_t *reserved;
	size_t request_bytes; /* the part of that which is for the request's body */
};

/* The host. -------------------------------------------------------------------------------------------------------- */

static bool reserve(struct davd_host *dav, size_t total)
{
	const struct dav_node_host *h = (struct dav_node_host *)dav;

	return budget_await(h->node, h->reserved, h->request_bytes + total);
}

struct sharer_walk {
	void (*each)(void *ctx, struct view owner);
	void *ctx;
	struct sharing *sharing;
};

static void pass_sharer(void *ctx, struct view owner, unsigned rights)
{
	const struct sharer_walk *walk = ctx;

	(void)rights;
	walk->each(walk->ctx, owner);
}

static void walk_group(void *ctx, const struct record *alias)
{
	struct sharer_walk *walk = ctx;
	struct acl_person group;
	struct arena arena;

	arena_init(&arena);
	group = grantee_of_group(alias, &arena);
	sharing_each_collection_owner(walk->sharing, &group, pass_sharer, walk);
	arena_finish(&arena);
}

/* A grant to the domain or to a group also applies to users who were created after it. */
static void each_sharer(struct davd_host *dav, void (*each)(void *ctx, struct view owner), void *ctx)
{
	struct node *n = ((struct dav_node_host *)dav)->node;
	struct sharer_walk walk = { each, ctx, n->sharing };
	struct directory_user user;
	const struct record *owner;
	struct directory *d;

	sharing_wait(n->sharing);
	d = node_directory(n);
	for (size_t at = 0; (owner = directory_next_user_with_delegate(d, dav->user, &at));)
		if (directory_may_open(d, owner->name, dav->user))
			each(ctx, owner->name);
	if (directory_user(d, dav->user, &user)) {
		const struct acl_person domain = { view_from(user.address, view_find(user.address, 0, '@')) };

		sharing_each_collection_owner(n->sharing, &(struct acl_person){ user.name, user.created }, pass_sharer,
					      &walk);
		sharing_each_collection_owner(n->sharing, &domain, pass_sharer, &walk);
		directory_each_alias_above(d, user.address, walk_group, &walk);
	}
	directory_unref(&d);
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

static void put_error(struct page_answer *out, unsigned status, const char *text)
{
	struct davd_response response = { .body = &out->body };

	davd_put_error(&response, status, NULL, text);
	out->status = status;
	out->type = response.type;
}

static void refuse(struct http_exchange *x, unsigned status, const char *text)
{
	struct page_answer out = { 0 };

	buf_init(&out.body, SIZE_MAX);
	put_error(&out, status, text);
	http_answer(x, status, out.type, &out.body);
	buf_finish(&out.body);
}

static void set_if_given(struct http_exchange *x, const char *name, const char *value)
{
	if (value && *value)
		http_set_field(x, name, view_str(value));
}

static void set_response_fields(struct http_exchange *x, void *ctx)
{
	const struct davd_response *r = &((struct dav_exchange *)ctx)->response;

	set_if_given(x, "ETag", r->etag);
	set_if_given(x, "Schedule-Tag", r->schedule_tag);
	set_if_given(x, "Allow", r->allow);
	set_if_given(x, "Preference-Applied", r->preference_applied);
}

/* A client deletes what a listing lacks, so a listing waits for what the linked servers have. */
static void run_request(struct dav_exchange *e, struct dav_node_host *h, struct page_answer *out)
{
	struct failure why;

	if (e->request.method & (HTTP_PROPFIND | HTTP_REPORT) &&
	    node_catch_up(h->node, h->dav.user, false, &why) != FAIL_NONE) {
		put_error(out, 503, why.text);
		return;
	}
	if (e->client.body &&
	    !client_request_open_body(&e->client, DAV_BODY_GROWTH, &e->request.body, &h->request_bytes, out))
		return;
	e->response.body = &out->body;
	davd_run(&h->dav, &e->request, &e->response);
	if (e->client.body)
		spool_release_view(e->client.body);
	out->status = e->response.status;
	out->type = e->response.type;
	out->set_fields = set_response_fields;
}

static void answer(struct client_request *r, const struct push_owner *who, struct seal_keys *keys,
		   struct page_answer *out)
{
	struct node *n = r->worker->node;
	struct limiter *limiter = n->requests->limiters[REQUEST_DAV];
	struct dav_node_host h = { { .node = n->host,
				     .user = who->user,
				     .is_delegate = !view_equal(who->user, who->person),
				     .is_restricted = r->laptop_user.len > 0,
				     .keys = keys,
				     .each_sharer = each_sharer,
				     .reserve = reserve },
				   n,
				   &out->reserved };
	const struct view link = ((struct dav_exchange *)r)->request.link;
	const struct view key = link.len > 0 ? link : who->user; /* a link's readers must not lock out its owner */
	struct failure why;
	const enum fail f = limiter_acquire(limiter, key, &why);

	if (f != FAIL_NONE) {
		put_error(out, f == FAIL_FULL ? 503 : 429, why.text);
		return;
	}
	run_request((struct dav_exchange *)r, &h, out);
	limiter_release(limiter, key);
}

/* The routes. ------------------------------------------------------------------------------------------------------ */

static const struct client_protocol dav_protocol = { "dav", refuse, put_error, answer, .has_browser_clients = true };

void page_dav_set_fields(struct http_exchange *x)
{
	http_set_field(x, "DAV", VIEW(DAV_CLASSES));
	cors_allow_nodes_dav(x);
}

void page_dav_begin(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	struct dav_exchange *e = mem_zalloc(sizeof(*e));

	client_request_init(&e->client, x, &dav_protocol, r->method & WITH_BODY ? DAV_BODY_MAX : 0);
	e->request = (struct davd_request){ .method = r->method,
					    .target = r->target,
					    .depth = http_field(x, "depth"),
					    .destination = http_field(x, "destination"),
					    .overwrite = http_field(x, "overwrite"),
					    .prefer = http_field(x, "prefer"),
					    .brief = http_field(x, "brief"),
					    .schedule_reply = http_field(x, "schedule-reply"),
					    .user_agent = http_field(x, "user-agent"),
					    .accept = http_field(x, "accept"),
					    .if_match = http_field(x, "if-match"),
					    .if_none_match = http_field(x, "if-none-match"),
					    .if_schedule_tag_match = http_field(x, "if-schedule-tag-match") };
	http_set_ctx(x, e);
	client_request_authenticate(&e->client);
}

void page_dav_body(struct http_exchange *x, struct view piece)
{
	const struct client_request *r = http_ctx(x);

	if (r->body)
		transfer_receive(x, r->body, piece, refuse);
}

void page_dav_end(struct http_exchange *x)
{
	client_request_answer(http_ctx(x));
}

void page_dav_gone(struct http_exchange *x)
{
	struct dav_exchange *e = http_ctx(x);

	if (e)
		client_request_finish(&e->client);
	mem_free(e);
}

void page_dav_well_known(struct http_exchange *x)
{
	http_set_field(x, "Location", VIEW(DAV_ROOT_PATH));
	http_answer_text(x, 301, "CalDAV and CardDAV are at " DAV_ROOT_PATH ".");
}

/* Published calendars.  The token stands in for a login. ----------------------------------------------------------- */

static void verify_link(void *dav_exchange)
{
	struct dav_exchange *e = dav_exchange;
	struct failure why;

	e->link_result = share_read_token(e->client.worker->node->host, e->request.link, &e->client.arena,
					  &e->client.user, &why);
}

static void link_verified(struct http_exchange *x, void *dav_exchange)
{
	const struct dav_exchange *e = dav_exchange;

	if (http_is_answered(x))
		return;
	if (e->link_result == FAIL_NONE)
		relay_or_resume(x, e->client.user);
	else if (e->link_result == FAIL_NOTFOUND)
		http_answer_text(x, 404, "This link is incomplete or not valid.");
	else
		http_answer_text(x, 503, "Try again in a moment.");
}

void page_published_begin(struct http_exchange *x)
{
	struct dav_exchange *e = mem_zalloc(sizeof(*e));
	struct view name = http_request(x)->rest;

	client_request_init(&e->client, x, &dav_protocol, 0);
	e->request =
		(struct davd_request){ .method = HTTP_GET, .link = arena_copy(&e->client.arena, view_cut(&name, '.')) };
	http_set_ctx(x, e);
	http_pause(x);
	page_work(x, verify_link, link_verified, e);
}

static void answer_link(struct node *n, struct page_answer *out)
{
	struct client_request *r = out->ctx;

	(void)n;
	answer(r, &(struct push_owner){ .user = r->user, .person = r->user }, NULL, out);
}

void page_published_end(struct http_exchange *x)
{
	if (!page_answer_slowly(x, answer_link, http_ctx(x)))
		http_answer_text(x, 503, "This node is shutting down; try again in a moment.");
}
