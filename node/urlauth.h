/* node/urlauth.h - answers the URLAUTH and BURL requests of sessions (mime/url_request.h).
 *
 * A request is a resumable job.  Content comes from this node's store or from a holder of the account, and never from a
 * host that a URL names. */
#ifndef NODE_URLAUTH_H
#define NODE_URLAUTH_H

#include "mime/url_request.h"
#include "node/worker.h"

struct url_caller {
	struct worker *worker;
	const char *session;    /* its id, for the log */
	struct seal_keys *keys; /* that its login has opened, or NULL */
	size_t reserved;        /* bytes of its reservation (node/budget.h), which must not change until `done` */
	void (*done)(void *ctx);
	void *ctx;
};

/* Fills in the answer in `r`, and calls done() on the worker, after this has returned.  Does not block. */
void urlauth_submit(const struct url_caller *caller, struct url_request *r);

/* Begins to answer other nodes' calls. */
void urlauth_serve(struct node *n);

#endif
