#include "node/http/pages.h"

#include "admin/commands/cluster/download.h"
#include "davd/davd.h"
#include "node/budget.h"
#include "node/http/api.h"
#include "node/http/cors.h"
#include "node/http/page_sso.h"
#include "node/http/transfer.h"
#include "node/requests.h"
#include "node/worker.h"
#include "queue/list.h"

#include "lib/base/banned.h"

/* Routes whose body is short enough to read without a login. */
#define API_OPEN(name, how, cors, start, run)                                                                          \
	{ .path = "/api/" name,                                                                                        \
	  .methods = (how),                                                                                            \
	  .body_max = API_OPEN_MAX,                                                                                    \
	  .set_fields = (cors),                                                                                        \
	  .begin = (start),                                                                                            \
	  .end = (run) }

#define JMAP(where, how, max)                                                                                          \
	{ .path = (where),                                                                                             \
	  .methods = (how) | HTTP_OPTIONS,                                                                             \
	  .body_max = (max),                                                                                           \
	  .set_fields = cors_allow_clients,                                                                            \
	  .begin = page_jmap_begin,                                                                                    \
	  .body = page_jmap_body,                                                                                      \
	  .end = page_jmap_end,                                                                                        \
	  .gone = page_jmap_gone }

#define DAV(where, how)                                                                                                \
	{ .path = (where),                                                                                             \
	  .methods = (how),                                                                                            \
	  .body_max = DAV_BODY_MAX,                                                                                    \
	  .set_fields = page_dav_set_fields,                                                                           \
	  .begin = page_dav_begin,                                                                                     \
	  .body = page_dav_body,                                                                                       \
	  .end = page_dav_end,                                                                                         \
	  .gone = page_dav_gone }

const struct http_route page_routes[] = {
	JMAP("/.well-known/jmap", HTTP_GET, 0),
	JMAP("/jmap/api", HTTP_POST, JMAP_BODY_MAX),
	JMAP("/jmap/download/", HTTP_GET, 0),
	JMAP("/jmap/upload/", HTTP_POST, JMAP_BODY_MAX),
	DAV(DAV_ROOT_PATH, DAV_METHODS),
	/* PAGE_LAPTOP_ROUTES end here. */
	DAV("/dav", DAV_METHODS),
	DAV("/", HTTP_PROPFIND),
	{ .path = "/.well-known/caldav", .methods = HTTP_GET | HTTP_PROPFIND, .begin = page_dav_well_known },
	{ .path = "/.well-known/carddav", .methods = HTTP_GET | HTTP_PROPFIND, .begin = page_dav_well_known },
	{ .path = DAV_LINK_PATH,
	  .methods = HTTP_GET,
	  .begin = page_published_begin,
	  .end = page_published_end,
	  .gone = page_dav_gone },
	{ .path = "/", .methods = HTTP_GET, .begin = page_mail_front },
	{ .path = "/admin", .methods = HTTP_GET, .begin = page_admin_front },
	{ .path = "/admin/", .methods = HTTP_GET, .begin = page_file },
	{ .path = "/mail", .methods = HTTP_GET, .begin = page_mail_front },
	{ .path = "/mail/", .methods = HTTP_GET, .begin = page_mail_file },
	{ .path = "/manual", .methods = HTTP_GET, .begin = page_manual_front },
	{ .path = "/manual/", .methods = HTTP_GET, .begin = page_manual },
	{ .path = "/download", .methods = HTTP_GET, .begin = page_download },
	{ .path = DOWNLOAD_PATH, .methods = HTTP_GET, .endless = true, .begin = page_download },
	API_OPEN("login", HTTP_POST, NULL, api_begin, page_login),
	API_OPEN("logout", HTTP_POST | HTTP_OPTIONS, cors_allow_nodes, api_begin_failover, page_logout),
	API_OPEN("me", HTTP_POST | HTTP_OPTIONS, cors_allow_nodes, api_begin_failover, page_me),
	API_OPEN("passkey/challenge", HTTP_POST, NULL, api_begin, page_passkey_challenge),
	API_OPEN("passkey/prepare", HTTP_POST, NULL, page_passkey_begin, page_passkey_prepare),
	API_OPEN("passkey/add", HTTP_POST, NULL, page_passkey_begin, page_passkey_add),
	{ .path = "/api/sso/start", .methods = HTTP_GET, .begin = page_sso_start },
	{ .path = SSO_CALLBACK_PATH, .methods = HTTP_GET, .begin = page_sso_callback },
	{ .path = "/api/sso/logout", .methods = HTTP_GET, .begin = page_sso_logout },
	{ .path = "/api/run",
	  .methods = HTTP_POST,
	  .body_max = API_REQUEST_MAX,
	  .begin = page_run_begin,
	  .end = page_run },
	{ .path = "/api/export",
	  .methods = HTTP_GET,
	  .begin = page_export_begin,
	  .end = page_export,
	  .gone = page_mail_transfer_gone },
	{ .path = "/api/import",
	  .methods = HTTP_POST,
	  .body_max = IMPORT_UPLOAD_MAX,
	  .begin = page_import_begin,
	  .body = page_import_body,
	  .end = page_import,
	  .gone = page_mail_transfer_gone },
	{ .path = "/jmap/events",
	  .methods = HTTP_GET | HTTP_OPTIONS,
	  .endless = true,
	  .set_fields = cors_allow_clients,
	  .begin = page_jmap_begin,
	  .end = page_jmap_end,
	  .gone = page_jmap_gone },
	{ .path = "/.well-known/acme-challenge/", .methods = HTTP_GET, .in_clear = true, .begin = page_challenge },
	{ .path = "/.well-known/mta-sts.txt", .methods = HTTP_GET, .begin = page_mta_sts },
	{ .path = "/.well-known/webauthn", .methods = HTTP_GET, .begin = page_passkey_origins },
	{ .path = LIST_LEAVE_PATH, .methods = HTTP_GET | HTTP_POST, .body_max = 4096, .end = page_unsubscribe },
	{ .path = "/health", .methods = HTTP_GET, .in_clear = true, .begin = page_health },
	{ .path = "/metrics", .methods = HTTP_GET, .begin = page_metrics },
	/* Also without TLS: a client that asks this way can be misled anyway, and few sites have a certificate for
	 * autoconfig.DOMAIN. */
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
	  .end = page_autodiscover_end },
};
const unsigned page_n_routes = sizeof(page_routes) / sizeof(page_routes[0]);

struct worker *page_worker(const struct http_exchange *x)
{
	return ((struct page_host *)http_host(x))->worker;
}

struct node *page_node(const struct http_exchange *x)
{
	return page_worker(x)->node;
}

bool page_node_is_laptop(struct node *n)
{
	struct directory *d = node_directory(n);
	const bool is = directory_is_limited(d, &n->id);

	directory_unref(&d);
	return is;
}

/* A web page can have its own name resolve to loopback, and then read the responses (DNS rebinding).  It cannot do
 * that with an IP address, or over TLS. */
bool page_refuses_name(struct http_host *h, struct view name)
{
	struct node *n = ((struct page_host *)h)->worker->node;
	struct network address;

	if (name.len == 0 || name.at[0] == '[' || network_read(name, &address))
		return false;
	return !view_equal_nocase(name, VIEW("localhost")) && !view_equal_nocase(name, view_str(n->name)) &&
	       page_node_is_laptop(n);
}

bool page_is_passed(const struct http_exchange *x)
{
	return ((struct page_host *)http_host(x))->passed_base_url != NULL;
}

struct view page_laptop_user(const struct http_exchange *x)
{
	return ((struct page_host *)http_host(x))->laptop_user;
}

void page_note_login(struct http_exchange *x)
{
	((struct page_host *)http_host(x))->has_logged_in = true;
}

static const char *const language_tags[PAGE_LANGUAGES] = { "en", "de", "es", "fr" };

enum page_language page_language(struct http_exchange *x)
{
	enum page_language language = PAGE_LANGUAGES - 1;

	while (language != PAGE_ENGLISH &&
	       !view_starts_nocase(http_field(x, "accept-language"), view_str(language_tags[language])))
		language--;
	return language;
}

void page_put_heading(struct page_answer *out, enum page_language language, const char *title)
{
	out->type = "text/html; charset=utf-8";
	buf_printf(
		&out->body,
		"<!doctype html><html lang=%s><meta name=viewport content='width=device-width'><title>%s</title><h1>%s</h1>",
		language_tags[language], title, title);
}

/* Work on other threads. ------------------------------------------------------------------------------------------- */

void page_hold(struct http_exchange *x)
{
	http_hold(x);
	atomic_fetch_add(&page_node(x)->pages, 1);
}

void page_release(struct node *n, struct http_exchange *x)
{
	http_release(x);
	atomic_fetch_sub(&n->pages, 1);
}

/* Counts first: shutdown sets `draining`, then waits for the count to reach zero (main/node.c). */
bool page_begin_slow_work(struct node *n)
{
	atomic_fetch_add(&n->page_commands, 1);
	if (!atomic_load(&n->draining))
		return true;
	page_end_slow_work(n);
	return false;
}

void page_end_slow_work(struct node *n)
{
	atomic_fetch_sub(&n->page_commands, 1);
}

struct working {
	struct job job; /* first: it is cast back */
	struct node *node;
	struct http_exchange *x;
	void (*work)(void *ctx);
	void (*done)(struct http_exchange *x, void *ctx);
	void *ctx;
};

static void do_work(struct job *j)
{
	const struct working *w = (struct working *)j;

	w->work(w->ctx);
}

static void end_work(struct job *j)
{
	struct working *w = (struct working *)j;

	w->done(w->x, w->ctx);
	page_release(w->node, w->x);
	mem_free(w);
}

void page_work(struct http_exchange *x, void (*work)(void *ctx), void (*done)(struct http_exchange *x, void *ctx),
	       void *ctx)
{
	struct worker *worker = page_worker(x);
	struct working *w = mem_zalloc(sizeof(*w));

	*w = (struct working){ .job = { .work = do_work,
					.done = end_work,
					.home = &worker->q,
					.group = (uint64_t)(uintptr_t)page_routes },
			       .node = worker->node,
			       .x = x,
			       .work = work,
			       .done = done,
			       .ctx = ctx };
	page_hold(x);
	jobs_submit(w->node->jobs, &w->job);
}

/* Responses built on other threads. -------------------------------------------------------------------------------- */

struct making {
	struct job job;
	struct node *node;
	struct http_exchange *x;
	void (*make)(struct node *n, struct page_answer *out);
	struct page_answer answer;
	struct worker *worker;
	struct spool *spool; /* holds a long body */
	bool is_slow;
};

static void spool_answer(struct making *m)
{
	struct failure why;

	m->spool = spool_create(m->worker, SPOOL_ENCRYPTED, m->answer.body.len);
	if (spool_take(m->spool, &m->answer.body, &m->answer.reserved, &why) != FAIL_NONE)
		api_put_error(&m->answer, 503, PAGE_NO_MEMORY);
}

static void make(struct job *j)
{
	struct making *m = (struct making *)j;

	m->make(m->node, &m->answer);
	if (m->answer.body.len > SPOOL_PIECE)
		spool_answer(m);
	budget_release(m->node, &m->answer.reserved);
	if (m->is_slow)
		page_end_slow_work(m->node);
}

static void made(struct job *j)
{
	struct making *m = (struct making *)j;

	if (m->answer.cookie.len > 0)
		http_set_field(m->x, "Set-Cookie", buf_view(&m->answer.cookie));
	if (m->answer.location)
		http_set_field(m->x, "Location", view_str(m->answer.location));
	if (m->answer.set_fields)
		m->answer.set_fields(m->x, m->answer.ctx);
	if (m->spool && spool_len(m->spool) > 0)
		transfer_send(m->x, m->answer.status, m->answer.type, &m->spool);
	else
		http_answer(m->x, m->answer.status, m->answer.type, &m->answer.body);
	spool_destroy(&m->spool);
	page_release(m->node, m->x);
	buf_finish(&m->answer.body);
	buf_finish(&m->answer.cookie);
	mem_free(m->answer.location);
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
		.worker = w,
		.x = x,
		.make = make_answer,
		.answer = { .status = 200, .ctx = ctx }
	};
	buf_init(&m->answer.body, SIZE_MAX);
	buf_init(&m->answer.cookie, SIZE_MAX);
	page_hold(x);
	return m;
}

void page_answer_later(struct http_exchange *x, void (*make_answer)(struct node *n, struct page_answer *out), void *ctx)
{
	struct making *m = begin(x, make_answer, ctx);

	jobs_submit(m->node->jobs, &m->job);
}

bool page_answer_slowly(struct http_exchange *x, void (*make_answer)(struct node *n, struct page_answer *out),
			void *ctx)
{
	struct node *n = page_node(x);
	struct making *m;

	if (!page_begin_slow_work(n))
		return false;
	m = begin(x, make_answer, ctx);
	m->is_slow = true;
	resumable_submit(n->requests->pages, &m->job);
	return true;
}
