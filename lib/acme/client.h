/* lib/acme/client.h - signed requests to an ACME server, retried if the nonce is stale (RFC 8555 6). */
#ifndef LIB_ACME_CLIENT_H
#define LIB_ACME_CLIENT_H

#include <curl/curl.h>

#include "lib/acme/key.h"

struct client {
	const struct acme_order *order;
	EVP_PKEY *key;     /* the account's */
	json_t *directory; /* the URLs of the server's resources (RFC 8555 7.1.1) */
	char *account;     /* account URL; NULL: requests carry the key itself */
	char *nonce;       /* for the next request; NULL: fetch a new one */
	CURL *curl;
	char words[CURL_ERROR_SIZE];
};

struct reply {
	struct buf body;
	json_t *json;          /* NULL: the body is not JSON */
	char *location;        /* URL of the created resource, or NULL */
	long status;           /* of HTTP; 0: there was no response */
	int64_t retry_after_s; /* 0: the response has no Retry-After */
};

/* Fetches the directory. FAIL_REFUSED also if the account key is invalid. */
enum fail acme_client_open(struct client *c, const struct acme_order *o, struct failure *why);
void acme_client_close(struct client *c);

/* Sets c->account. */
enum fail acme_account_open(struct client *c, struct failure *why);

/* Waits before an order or authorization is polled: as long as `last` asks for, else for `default_ms`. FAIL_LATER: the
 * node stops, or the delay is too long to wait for. */
enum fail acme_client_pause(struct client *c, const struct reply *last, unsigned default_ms, struct failure *why);

/* Sends an unauthenticated GET. Always free *out with acme_reply_finish. */
enum fail acme_client_get(struct client *c, const char *url, struct reply *out, struct failure *why);
/* Posts `payload` and takes over its reference; NULL means POST-as-GET (RFC 8555 6.3). Always free *out with
 * acme_reply_finish. */
enum fail acme_client_post(struct client *c, const char *url, json_t *payload, struct reply *out, struct failure *why);
/* As acme_client_post, to the URL that the directory gives for `service`. */
enum fail acme_client_post_to(struct client *c, const char *service, json_t *payload, struct reply *out,
			      struct failure *why);
void acme_reply_finish(struct reply *r);

/* Describes a problem document (RFC 7807) and its remedy in `why`. Returns its failure class. */
enum fail acme_fail_problem(const struct client *c, const json_t *problem, struct failure *why);

#endif
