/* lib/dnspublish/backend.h - what each kind of provider implements, and what they share.  Private to lib/dnspublish/.
 */
#ifndef LIB_DNSPUBLISH_BACKEND_H
#define LIB_DNSPUBLISH_BACKEND_H

#include <curl/curl.h>
#include <jansson.h>

#include "lib/dnspublish/provider.h"

#define DNS_TYPE_NS ((enum dns_type)2) /* read only to find delegations */

struct provider_zone {
	const struct provider_backend *backend;
	const struct provider_account *account;
	struct cancel cancel;
	struct arena arena;
	struct view apex;
	struct provider_name *names; /* that have been read */
	int fd;                      /* RFC 2136: the connection, or -1 */
	CURL *curl;                  /* HTTP APIs, as the following: */
	const char *records_path;
	struct provider_record *listing; /* the whole zone */
	bool is_listed;
};

struct provider_backend {
	const char *name, *title; /* "cloudflare", "Cloudflare" */
	enum fail (*check)(const struct provider_account *a, struct failure *why);
	/* FAIL_NOTFOUND: z->apex is not a zone of the account. */
	enum fail (*find)(struct provider_zone *z, struct failure *why);
	enum fail (*read)(struct provider_zone *z, struct view name, struct provider_record **first,
			  struct failure *why);
	enum fail (*apply)(struct provider_zone *z, const struct provider_change *first, struct failure *why);
	const struct rest_api *api; /* NULL: it has no HTTP API */
};

extern const struct provider_backend provider_rfc2136, provider_cloudflare, provider_digitalocean;

/* Formats a string in `arena`. */
const char *provider_print(struct arena *arena, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Returns a name in lower case and without its final dot; the root stays ".". */
struct view provider_plain_name(struct arena *arena, struct view name);
/* Prepends a copy of `r` to a list. */
void provider_prepend(struct provider_zone *z, struct provider_record r, struct provider_record **first);
/* Returns the TTL for the new record of a change: that of its record set, which has only one (RFC 2181 5.2). */
unsigned provider_ttl_s(struct provider_zone *z, const struct provider_change *c);

/* The value of an MX, SRV or CNAME record, in its parts. */
struct provider_target {
	unsigned priority, weight, port;
	struct view host;
};
struct provider_target provider_target_read(const struct provider_record *r);
struct view provider_target_value(struct arena *arena, enum dns_type type, struct provider_target t);

/* Joins the quoted strings of a TXT record (RFC 1035 5.1).  Other text is returned as it is. */
struct view rfc2136_unquote(struct arena *arena, const char *text);

/* JSON over HTTPS, with a bearer token (rest.c). */
struct rest_api {
	const char *url;
	unsigned page_size;
	const char *list_key;                                  /* the member of a page that holds its records */
	bool (*has_next)(const json_t *page, unsigned number); /* true if another page follows */
	/* Fills in all but the type and TTL.  False: the record is to be ignored. */
	bool (*read_record)(struct provider_zone *z, const json_t *json, struct provider_record *out);
	const char *(*error_text)(const json_t *response);
};

/* Sends `body`, which may be NULL and is consumed.  `out` may be NULL.  FAIL_NOTFOUND: HTTP status 404. */
enum fail rest_call(struct provider_zone *z, const char *method, const char *path, json_t *body, json_t **out,
		    struct failure *why);
/* The `check` and `read` of a backend with an HTTP API. */
enum fail rest_check(const struct provider_account *a, struct failure *why);
enum fail rest_read(struct provider_zone *z, struct view name, struct provider_record **first, struct failure *why);
/* Returns a member of an object that is a positive number, or 0. */
unsigned rest_number(const json_t *object, const char *key);

#endif
