#include "pages/pages.h"

#include "node/worker.h"
#include "pages/api.h"

#include "base/banned.h"

#define API(name, run)                                                                                                 \
	{                                                                                                              \
		.path = "/api/" name, .methods = HTTP_POST, .body_max = API_REQUEST_MAX, .begin = api_begin,           \
		.body = api_body, .end = (run), .gone = api_gone                                                       \
	}

/* Also for pages of other nodes (pages/elsewhere.h). */
#define API_ELSEWHERE(name, run)                                                                                       \
	{                                                                                                              \
		.path = "/api/" name, .methods = HTTP_POST | HTTP_OPTIONS, .body_max = API_REQUEST_MAX,                \
		.begin = api_begin_elsewhere, .body = api_body, .end = (run), .gone = api_gone                         \
	}

#define JMAP(where, how)                                                                                               \
	{                                                                                                              \
		.path = (where), .methods = (how) | HTTP_OPTIONS, .body_max = MESSAGE_LEN_DEFAULT,                     \
		.begin = page_jmap_begin, .body = page_jmap_body, .end = page_jmap_end, .gone = page_jmap_gone         \
	}

const struct http_route page_routes[] = {
	{ .path = "/", .methods = HTTP_GET, .begin = page_mail_front },
	{ .path = "/admin", .methods = HTTP_GET, .begin = page_admin_front },
	{ .path = "/admin/", .methods = HTTP_GET, .begin = page_file },
	{ .path = "/mail", .methods = HTTP_GET, .begin = page_mail_front },
	{ .path = "/mail/", .methods = HTTP_GET, .begin = page_mail_file },
	API("login", page_login),
	API_ELSEWHERE("logout", page_logout),
	API_ELSEWHERE("me", page_me),
	API("run", page_run),
	JMAP("/.well-known/jmap", HTTP_GET),
	JMAP("/jmap/api", HTTP_POST),
	JMAP("/jmap/download/", HTTP_GET),
	JMAP("/jmap/upload/", HTTP_POST),
	{ .path = "/jmap/events",
	  .methods = HTTP_GET | HTTP_OPTIONS,
	  .endless = true,
	  .begin = page_jmap_begin,
	  .end = page_jmap_end,
	  .gone = page_jmap_gone },
	{ .path = "/.well-known/acme-challenge/", .methods = HTTP_GET, .in_clear = true, .begin = page_challenge },
	{ .path = "/health", .methods = HTTP_GET, .in_clear = true, .begin = page_health },
	{ .path = "/metrics", .methods = HTTP_GET, .begin = page_metrics },
	/* In clear, too: whoever asks so can be misled anyway, and few have a certificate for autoconfig.DOMAIN. */
	{ .path = "/mail/config-v1.1.xml", .methods = HTTP_GET, .in_clear = true, .begin = page_autoconfig },
	{ .path = "/.well-known/autoconfig/mail/config-v1.1.xml",
	  .methods = HTTP_GET,
	  .in_clear = true,
	  .begin = page_autoconfig },
	{ .path = "/mail/profile.mobileconfig", .methods = HTTP_GET, .begin = page_profile },
	{ .path = AUTODISCOVER_PATH,
	  .any_case = true,
	  .methods = HTTP_GET | HTTP_POST,
	  .in_clear = true,
	  .body_max = AUTODISCOVER_MAX,
	  .begin = page_autodiscover,
	  .body = page_autodiscover_body,
	  .end = page_autodiscover_end,
	  .gone = page_autodiscover_gone },
};
const unsigned page_n_routes = sizeof(page_routes) / sizeof(page_routes[0]);

struct making {
	struct job job;
	struct node *node;
	struct http_exchange *x;
	void (*make)(struct node *n, struct page_answer *out);
	struct page_answer answer;
	bool is_command;
};

struct worker *page_worker(const struct http_exchange *x)
{
	return ((struct page_host *)http_host(x))->worker;
}

struct node *page_node(const struct http_exchange *x)
{
	return page_worker(x)->node;
}

static void make(struct job *j)
{
	struct making *m = (struct making *)j;

	m->make(m->node, &m->answer);
	if (m->is_command)
		atomic_fetch_sub(&m->node->page_commands, 1);
}

static void made(struct job *j)
{
	struct making *m = (struct making *)j;

	if (m->answer.cookie.len > 0)
		http_set_field(m->x, "Set-Cookie", buf_view(&m->answer.cookie));
	http_answer(m->x, m->answer.status, m->answer.type, &m->answer.body);
	http_release(m->x);
	atomic_fetch_sub(&m->node->pages, 1);
	buf_finish(&m->answer.body);
	buf_finish(&m->answer.cookie);
	mem_free(m);
}

static struct making *begin(struct http_exchange *x, void (*make_answer)(struct node *n, struct page_answer *out),
			    void *ctx)
{
	struct worker *w = page_worker(x);
	struct making *m = mem_zalloc(sizeof(*m));

	*m = (struct making){
		.job = { .work = make, .done = made, .home = &w->q, .group = (uint64_t)(uintptr_t)page_routes },
		.node = w->node,
		.x = x,
		.make = make_answer,
		.answer = { .status = 200, .ctx = ctx }
	};
	buf_init(&m->answer.body, SIZE_MAX);
	buf_init(&m->answer.cookie, SIZE_MAX);
	http_hold(x);
	atomic_fetch_add(&w->node->pages, 1);
	return m;
}

void page_answer_later(struct http_exchange *x, void (*make_answer)(struct node *n, struct page_answer *out), void *ctx)
{
	struct making *m = begin(x, make_answer, ctx);

	jobs_submit(m->node->jobs, &m->job);
}

/* The count comes first: whoever stops the node sets `draining`, and then waits for it (node.c). */
bool page_answer_slowly(struct http_exchange *x, void (*make_answer)(struct node *n, struct page_answer *out),
			void *ctx)
{
	struct node *n = page_node(x);
	struct making *m;

	atomic_fetch_add(&n->page_commands, 1);
	if (atomic_load(&n->draining)) {
		atomic_fetch_sub(&n->page_commands, 1);
		return false;
	}
	m = begin(x, make_answer, ctx);
	m->is_command = true;
	jobs_submit(n->commanding, &m->job);
	return true;
}
