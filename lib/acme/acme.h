/* lib/acme/acme.h - obtains certificates from a CA by ACME (RFC 8555).
 *
 * The CA validates each name with one of three challenges. The caller serves the response; see `show` and `dns`.
 * - http-01 (RFC 8555 8.3): http://NAME/.well-known/acme-challenge/TOKEN returns the key authorization: the token,
 *   a dot, and the thumbprint of the account key.
 * - tls-alpn-01 (RFC 8737): port 443 presents a certificate for NAME with the SHA-256 of the key authorization to
 *   clients that ask for the protocol acme-tls/1.
 * - dns-01 (RFC 8555 8.4): a TXT record at _acme-challenge.NAME holds that SHA-256, in base64url.
 *
 * Nothing here writes files. Keys and certificates are PEM, in memory. */
#ifndef LIB_ACME_ACME_H
#define LIB_ACME_ACME_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define ACME_THUMBPRINT_LEN 32u /* octets: a SHA-256 (RFC 7638) */
#define ACME_DIGEST_LEN     32u /* octets: the SHA-256 of a key authorization (RFC 8737 3) */

struct acme_challenge {
	const char *name; /* the host that the CA validates */
	bool by_tls;      /* tls-alpn-01; else http-01 */
	struct view token, thumbprint;
};

/* The dns-01 challenge.  The callbacks get the `ctx` of the order. */
struct acme_dns {
	bool (*is_possible)(void *ctx, const char *name);
	/* Returns once the CA can see the record. */
	enum fail (*publish)(void *ctx, const char *name, struct view value, struct failure *why);
	void (*withdraw)(void *ctx, const char *name);
};

struct acme_order {
	const char *server;       /* "https://…": the directory URL */
	const char *authority;    /* CA file for verifying the server; NULL: the system trust store */
	const char *contact;      /* a mail address, or "" */
	const char *eab_id;       /* key identifier for external account binding (RFC 8555 7.3.4); NULL: none */
	const char *eab_key_file; /* with its MAC key in base64url; read only when an account is created */
	const char *const *names; /* of the hosts */
	unsigned n_names;
	bool http, tls;             /* the challenge types that can be served; http is preferred */
	const struct acme_dns *dns; /* preferred to both where it is possible; may be NULL */
	struct view account;        /* the account key, from acme_make_key */
	struct view before;         /* result of the last order, whose key is reused for DANE; empty: use a new key */
	void *ctx;
	/* Starts serving the response to this challenge. */
	void (*show)(void *ctx, const struct acme_challenge *proof);
	/* Sleeps for `ms`, which may be 0. False: the order is cancelled because the node is stopping. */
	bool (*wait)(void *ctx, unsigned ms);
	/* Reports a Retry-After delay. Short delays are waited out; after a long one the call fails, and the caller
	 * must honour the delay. */
	void (*hold)(void *ctx, int64_t seconds);
	/* The CA will not certify this name now. */
	void (*name_failed)(void *ctx, const char *name, const struct failure *why);
	/* Returns whether to order a certificate for the names that are left. */
	bool (*wants)(void *ctx, const char *const *names, unsigned n);
};

/* Appends a new key. */
void acme_make_key(struct buf *out);
/* True if `pem` is a valid key of that kind. */
bool acme_is_key(struct view pem);

/* Appends a private key, its certificate and the chain. If the server has no account for the account key, creates one
 * and agrees to the terms of service. May block for minutes. SIGPIPE must be ignored. If some names fail, the order is
 * repeated without them.
 * FAIL_LATER: the server is unreachable, has an internal error, or rate-limits us. FAIL_REFUSED: it issues no
 * certificate; `why` quotes it and says what to do. FAIL_CONFLICT: some names failed, and the caller does not want the
 * rest. */
enum fail acme_get_certificate(const struct acme_order *o, struct buf *out, struct failure *why);

/* Returns the Unix time at which to renew the first certificate in `pem`: after two thirds of its lifetime. 0: there is
 * no certificate. */
int64_t acme_renewal_s(struct view pem);
/* Returns the time at which that percentage of its lifetime is over (unix). 0: there is no certificate. */
int64_t acme_age_s(struct view pem, unsigned percent);
/* True if the certificate is valid for the host `name`. */
bool acme_names(struct view pem, const char *name);

/* The CA's suggested renewal window (ARI, RFC 9773). */
struct acme_window {
	int64_t from_s, to_s; /* unix */
	int64_t again_s;      /* delay until the next query; 0: not given */
};

/* Fetches the renewal window of the first certificate in `pem`, which this server issued; `o` needs no names. Blocks.
 * FAIL_NOTFOUND: the server offers none. FAIL_LATER, FAIL_REFUSED: as acme_get_certificate. */
enum fail acme_get_window(const struct acme_order *o, struct view pem, struct acme_window *out, struct failure *why);

/* Appends the key authorization for `token` (RFC 8555 8.1). */
void acme_put_key_authorization(struct buf *out, struct view token, struct view thumbprint);
void acme_digest(struct view token, struct view thumbprint, uint8_t out[ACME_DIGEST_LEN]);

#endif
