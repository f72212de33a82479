/* node/http/pages.h - the node's HTTP routes, and helpers for their handlers. */
#ifndef NODE_HTTP_PAGES_H
#define NODE_HTTP_PAGES_H

#include "httpd/exchange.h"
#include "node/node_state.h"

struct api_call;

extern const struct http_route page_routes[];
extern const unsigned page_n_routes;
/* So many of the first routes are open to requests that a laptop passes on (relay.h). */
#define PAGE_LAPTOP_ROUTES 5u

/* The host of each session that serves these routes. */
struct page_host {
	struct http_host http;
	struct worker *worker; /* on which the session stays */
	bool has_logged_in;    /* a request of the session was authenticated */
	/* If another node has passed the request on (relay.h): the URL that the client uses for that node.  Else NULL.
	 */
	const char *passed_base_url;
	struct view laptop_user; /* if that node is a laptop: the only user for whom it speaks */
};

bool page_node_is_laptop(struct node *n);
/* As refuses_name of struct http_host: a laptop answers only to its own names. */
bool page_refuses_name(struct http_host *h, struct view name);

struct page_answer {
	unsigned status;
	const char *type;
	struct buf body;   /* initially empty */
	struct buf cookie; /* of Set-Cookie; empty: none is sent */
	char *location;    /* of a redirect, on the heap; freed automatically */
	size_t reserved;   /* bytes that `make` has reserved in the memory budget; released automatically */
	void *ctx;
	void (*set_fields)(struct http_exchange *x, void *ctx); /* sets more header fields; may be NULL */
};

/* Of a page that needs no login, and no script. */
enum page_language { PAGE_ENGLISH, PAGE_GERMAN, PAGE_SPANISH, PAGE_FRENCH, PAGE_LANGUAGES };
/* Returns the one that the browser prefers. */
enum page_language page_language(struct http_exchange *x);
/* Begins such a page. */
void page_put_heading(struct page_answer *out, enum page_language language, const char *title);

#define PAGE_NO_MEMORY "the server is short of memory; try again in a moment" /* with 503 */

/* Keeps the exchange, and its worker's loop, until page_release, which may free the exchange.  On its thread. */
void page_hold(struct http_exchange *x);
void page_release(struct node *n, struct http_exchange *x);
/* Makes a shutdown wait until page_end_slow_work.  False: the node is stopping.  Any thread. */
bool page_begin_slow_work(struct node *n);
void page_end_slow_work(struct node *n);

/* Runs `work` on another thread, where it may block on disk, then `done` on this one, even if the client has gone. */
void page_work(struct http_exchange *x, void (*work)(void *ctx), void (*done)(struct http_exchange *x, void *ctx),
	       void *ctx);

/* Runs `make` on another thread, where it may block on disk and peer links, to build the response.  out->ctx is `ctx`.
 * A long response is spooled to a temporary file (spool.h). */
void page_answer_later(struct http_exchange *x, void (*make)(struct node *n, struct page_answer *out), void *ctx);
/* Like page_answer_later, for work that may wait, or take minutes.  `make` is a resumable job (node/requests.h), and
 * runs to completion even if the client disconnects.  False: the node is stopping, and `make` is not called. */
bool page_answer_slowly(struct http_exchange *x, void (*make)(struct node *n, struct page_answer *out), void *ctx);
/* These return the worker that runs an exchange, and its node.  Valid while the client is connected. */
struct worker *page_worker(const struct http_exchange *x);
struct node *page_node(const struct http_exchange *x);
/* True if another node has authenticated the request, and passed it on. */
bool page_is_passed(const struct http_exchange *x);
/* Returns the user if that node is a laptop; else an empty view. */
struct view page_laptop_user(const struct http_exchange *x);
/* Notes that the client has authenticated: its connection no longer counts as anonymous (node/budget.h). */
void page_note_login(struct http_exchange *x);

/* A request's pending login, in its worker's list.  Embed this struct. */
struct page_login {
	struct login *login;
	struct page_login *prev, *next;
};
/* Ends the queued logins of a worker that is draining. */
void page_abort_logins(struct worker *w);

/* GET /admin, /admin/…: the admin console, which is compiled into the program (web/). */
void page_admin_front(struct http_exchange *x);
void page_file(struct http_exchange *x);
/* GET /, /mail, /mail/…: web mail. */
void page_mail_front(struct http_exchange *x);
void page_mail_file(struct http_exchange *x);
/* Maps the manual's files, if they are installed.  Blocks; call it once, before the node is confined. */
void page_manual_load(void);
bool page_has_manual(void);
/* GET /manual, /manual/…: the manual. */
void page_manual_front(struct http_exchange *x);
void page_manual(struct http_exchange *x);
/* GET /download, /download/…: the program for laptops. */
void page_download(struct http_exchange *x);
/* POST /api/login, logout, me: api.h. */
void page_login(struct http_exchange *x);
void page_logout(struct http_exchange *x);
void page_me(struct http_exchange *x);
/* Verifies the password in `call` for the user of its cookie, throttled like a login, then responds as
 * api_answer_slowly does.  A wrong password gets 403.  The session must have been verified. */
void page_confirm_password(struct http_exchange *x, struct api_call *call,
			   void (*make)(struct node *n, struct api_call *call, struct page_answer *out));
/* POST /api/passkey/challenge; /api/passkey/prepare and /api/passkey/add, which share a `begin`. */
void page_passkey_challenge(struct http_exchange *x);
void page_passkey_begin(struct http_exchange *x);
void page_passkey_prepare(struct http_exchange *x);
void page_passkey_add(struct http_exchange *x);
/* GET /.well-known/webauthn: the origins that may use the passkeys of `passkey_domain` (WebAuthn 5.11). */
void page_passkey_origins(struct http_exchange *x);
/* POST /api/run: a command, as on the command line. */
void page_run_begin(struct http_exchange *x);
void page_run(struct http_exchange *x);

#define IMPORT_UPLOAD_MAX ((size_t)16 << 30) /* bytes of a file that a user imports; ours */

/* GET /api/export, POST /api/import: the user's own mail, as files. */
void page_export_begin(struct http_exchange *x);
void page_export(struct http_exchange *x);
void page_import_begin(struct http_exchange *x);
void page_import_body(struct http_exchange *x, struct view piece);
void page_import(struct http_exchange *x);
void page_mail_transfer_gone(struct http_exchange *x);

#define JMAP_BODY_MAX MESSAGE_LEN_DEFAULT /* bytes: maxSizeUpload */

/* JMAP (RFC 8620): /jmap/… */
void page_jmap_begin(struct http_exchange *x);
void page_jmap_body(struct http_exchange *x, struct view piece);
void page_jmap_end(struct http_exchange *x);
void page_jmap_gone(struct http_exchange *x);

/* CalDAV and CardDAV: /dav/…, and PROPFIND / */
void page_dav_set_fields(struct http_exchange *x);
void page_dav_begin(struct http_exchange *x);
void page_dav_body(struct http_exchange *x, struct view piece);
void page_dav_end(struct http_exchange *x);
void page_dav_gone(struct http_exchange *x);
/* GET /published/TOKEN.ics: a published calendar.  Its `gone` is page_dav_gone. */
void page_published_begin(struct http_exchange *x);
void page_published_end(struct http_exchange *x);
/* /.well-known/caldav, /.well-known/carddav: redirects to /dav/ (RFC 6764 5). */
void page_dav_well_known(struct http_exchange *x);

/* GET /.well-known/acme-challenge/TOKEN: the response to the CA's challenge. */
void page_challenge(struct http_exchange *x);
/* GET /.well-known/mta-sts.txt: the policy of the domain that the host name belongs to. */
void page_mta_sts(struct http_exchange *x);
/* GET, POST /unsubscribe/TOKEN: leaves a list (queue/list.h). */
void page_unsubscribe(struct http_exchange *x);
/* GET /health: 200 while this node accepts and serves mail; else 503 with the reason. */
void page_health(struct http_exchange *x);
/* GET /metrics: for Prometheus. */
void page_metrics(struct http_exchange *x);

#define AUTODISCOVER_PATH "/autodiscover/autodiscover.xml"
#define AUTODISCOVER_MAX  16384u /* bytes of Outlook's request, normally a few hundred; ours */

/* Mail client autoconfiguration: for Thunderbird, Apple Mail, and Outlook, which posts the address. */
void page_autoconfig(struct http_exchange *x);
void page_profile(struct http_exchange *x);
void page_autodiscover(struct http_exchange *x);
void page_autodiscover_end(struct http_exchange *x);

#endif
