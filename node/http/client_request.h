/* node/http/client_request.h - a JMAP or DAV request: its login, its body, and the job that answers it.
 *
 * Clients log in with each request (credentials.h).  The web interface sends its cookie or, to other nodes, a token.
 * No body is read before the login is verified.  Long request and response bodies go through temporary files (spool.h),
 * and the memory to process a request is reserved first (node/budget.h).
 *
 * A route's context begins with this struct.  Its `begin` calls client_request_init and client_request_authenticate,
 * its `end` client_request_answer, and its `gone` client_request_finish. */
#ifndef NODE_HTTP_CLIENT_REQUEST_H
#define NODE_HTTP_CLIENT_REQUEST_H

#include "node/http/pages.h"
#include "node/http/spool.h"
#include "node/push/store.h"

struct client_request;
struct seal_keys;

struct client_protocol {
	const char *name; /* for the log */
	/* These respond with an error: at once, and from the job. */
	void (*refuse)(struct http_exchange *x, unsigned status, const char *text);
	void (*put_error)(struct page_answer *out, unsigned status, const char *text);
	/* Builds the response, in a resumable job.  `keys`: to the user's account, if it is sealed. */
	void (*answer)(struct client_request *r, const struct push_owner *who, struct seal_keys *keys,
		       struct page_answer *out);
	bool has_browser_clients; /* such as Thunderbird, which need Basic although they send a page's header fields */
};

struct client_request {
	struct page_login place; /* first: it is cast back */
	const struct client_protocol *protocol;
	struct http_exchange *x;
	struct worker *worker;
	struct arena arena;              /* holds the views */
	struct spool *body;              /* NULL: the route takes none */
	struct view address;             /* of the client, in SMTP's notation */
	struct view cookie, token, user; /* one of them is set */
	struct view person;              /* whose password was verified; set with `user` */
	struct view password_hash;       /* that it matched */
	struct view laptop_user;         /* as page_laptop_user */
};

/* `body_max`: in bytes; 0 if the request has no body. */
void client_request_init(struct client_request *r, struct http_exchange *x, const struct client_protocol *protocol,
			 size_t body_max);
void client_request_finish(struct client_request *r);

/* Pauses the exchange until the login is verified, and then continues as relay_or_resume decides (relay.h). */
void client_request_authenticate(struct client_request *r);
/* Starts the job, which checks the login again, opens a sealed account's keys, and calls the protocol's `answer`. */
void client_request_answer(struct client_request *r);

/* For `answer`: gets the body, and reserves `times` its length for the work on it, *reserved bytes in all.  False:
 * `out` has the response. */
bool client_request_open_body(struct client_request *r, size_t times, struct view *body, size_t *reserved,
			      struct page_answer *out);

#endif
