/* cluster/tls_peer.c - TLS between nodes, by OpenSSL (tls_peer.h). */
#include "replicate/cluster/tls_peer.h"

#include <assert.h>
#include <errno.h>
#include <openssl/err.h>

#include "lib/base/mem.h"
#include "replicate/cluster/identity_state.h"
#include "lib/net/tls_state.h"

#include "lib/base/banned.h"

#define CERTIFICATE_MAX 1024u /* octets of what the other side sends of certificates; ours: one has 175 */

/* As in ClientHello: an octet of length, the name. */
static const struct view protocols[] = {
	[TLS_MEMBER] = { (const uint8_t *)"\012posthorn/1", 11 },
	[TLS_JOINING] = { (const uint8_t *)"\017posthorn-join/1", 16 },
	[TLS_PASSING] = { (const uint8_t *)"\017posthorn-pass/1", 16 },
	[TLS_RETURNING] = { (const uint8_t *)"\021posthorn-return/1", 18 },
	[TLS_FINDING] = { (const uint8_t *)"\017posthorn-find/1", 16 },
};

#define N_PROTOCOLS (sizeof(protocols) / sizeof(protocols[0]))

struct known { /* of a context */
	struct node_key own;
	bool (*is_member)(void *ctx, const struct node_key *key);
	void *ctx;
	bool (*has_record)(void *ctx, const struct node_key *key); /* may be NULL */
};

struct other { /* of a connection */
	bool pinned;              /* dialled, and … */
	struct key_hash expected; /* … the key with this hash must be there */
	struct node_key key;
	bool is_unrecorded; /* this node has no record of it */
	bool has_forgotten; /* it has no record of this node */
	bool is_unexpected; /* its key is not the pinned one */
};

static struct other *other_of(const struct tls *tls)
{
	return tls->extra;
}

static bool purpose_of(const SSL *ssl, enum tls_purpose *out)
{
	const unsigned char *name;
	unsigned len;

	SSL_get0_alpn_selected(ssl, &name, &len);
	for (unsigned i = 0; i < N_PROTOCOLS; i++) {
		if (!view_equal(view_of(name, len), view_from(protocols[i], 1)))
			continue;
		*out = i;
		return true;
	}
	return false;
}

/* Who is it? ------------------------------------------------------------------------------------------------------- */

static bool read_key(const X509 *certificate, struct node_key *out)
{
	EVP_PKEY *key = certificate ? X509_get0_pubkey(certificate) : NULL;
	size_t len = sizeof(out->at);

	return key && EVP_PKEY_get_id(key) == EVP_PKEY_ED25519 &&
	       EVP_PKEY_get_raw_public_key(key, out->at, &len) == 1 && len == sizeof(out->at);
}

/* NULL: it is welcome. */
static const char *why_not(struct tls *tls, const X509 *certificate)
{
	const struct known *known = tls->context->extra;
	struct other *other = other_of(tls);
	enum tls_purpose purpose;
	struct key_hash hash;

	if (!purpose_of(tls->ssl, &purpose))
		return "the peer did not state the purpose of the connection";
	if (!read_key(certificate, &other->key))
		return "the peer has no Ed25519 key";
	if (memcmp(other->key.at, known->own.at, sizeof(known->own.at)) == 0)
		return "the peer has this node's own key";
	hash = key_hash_of(&other->key);
	other->is_unexpected = other->pinned && memcmp(hash.at, other->expected.at, sizeof(hash.at)) != 0;
	if (other->is_unexpected)
		return "a different node answered at this address";
	if (purpose == TLS_JOINING || purpose == (tls->dialled ? TLS_FINDING : TLS_RETURNING)) /* proof comes later */
		return NULL;
	other->is_unrecorded = known->has_record && !known->has_record(known->ctx, &other->key);
	if (other->is_unrecorded || !known->is_member(known->ctx, &other->key))
		return "the peer is not a member of this cluster";
	return NULL;
}

/* OpenSSL has checked, or will, that the other side has the key; the rest of the certificate says nothing. */
static int verify(X509_STORE_CTX *store, void *unused)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct tls *tls = SSL_get_app_data(ssl);
	int error;

	(void)unused;
	tls->refused = why_not(tls, X509_STORE_CTX_get0_cert(store));
	/* These select the alerts unknown_ca and bad_certificate (RFC 8446 6.2). */
	error = other_of(tls)->is_unrecorded ? X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT : X509_V_ERR_CERT_REJECTED;
	X509_STORE_CTX_set_error(store, tls->refused ? error : X509_V_OK);
	return tls->refused == NULL;
}

static void explain_alert(const SSL *ssl, int where, int alert)
{
	struct tls *tls = SSL_get_app_data(ssl);

	if (where == SSL_CB_READ_ALERT && (alert & 0xff) == SSL_AD_UNKNOWN_CA && tls->dialled) {
		tls->refused = TLS_PEER_NO_RECORD;
		other_of(tls)->has_forgotten = true;
	}
}

/* Takes the first that is ours of what the other side offers. */
static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *len, const unsigned char *in,
			   unsigned in_len, void *unused)
{
	struct view rest = view_of(in, in_len);

	(void)ssl;
	(void)unused;
	while (rest.len > 0) {
		struct view name = view_sub(rest, 0, 1u + rest.at[0]);

		rest = view_from(rest, name.len);
		for (unsigned i = 0; i < N_PROTOCOLS; i++) {
			if (!view_equal(name, protocols[i]))
				continue;
			*out = protocols[i].at + 1;
			*len = protocols[i].at[0];
			return SSL_TLSEXT_ERR_OK;
		}
	}
	return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* The context. ----------------------------------------------------------------------------------------------------- */

static bool set_up(SSL_CTX *ctx, const struct identity *me)
{
	(void)SSL_CTX_clear_options(ctx, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
	(void)SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
					       SSL_OP_IGNORE_UNEXPECTED_EOF);
	(void)SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					    SSL_MODE_RELEASE_BUFFERS);
	(void)SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_max_cert_list(ctx, CERTIFICATE_MAX);
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_CTX_set_cert_verify_callback(ctx, verify, NULL);
	SSL_CTX_set_info_callback(ctx, explain_alert);
	SSL_CTX_set_alpn_select_cb(ctx, choose_protocol, NULL);
	return SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) == 1 &&
	       SSL_CTX_set_ciphersuites(ctx, "TLS_AES_128_GCM_SHA256") == 1 &&
	       SSL_CTX_set1_groups_list(ctx, "X25519") == 1 && SSL_CTX_set1_sigalgs_list(ctx, "ed25519") == 1 &&
	       SSL_CTX_set1_client_sigalgs_list(ctx, "ed25519") == 1 && SSL_CTX_set_num_tickets(ctx, 0) == 1 &&
	       SSL_CTX_use_certificate(ctx, me->certificate) == 1 && SSL_CTX_use_PrivateKey(ctx, me->key) == 1;
}

struct tls_context *tls_peer_context(const struct identity *me,
				     bool (*is_member)(void *ctx, const struct node_key *key), void *ctx)
{
	struct tls_context *made = mem_zalloc(sizeof(*made));
	struct known *known = mem_zalloc(sizeof(*known));

	*known = (struct known){ me->public, is_member, ctx, NULL };
	made->refs = 1;
	made->ctx = SSL_CTX_new(TLS_method());
	made->unwelcome = "the peer does not know this node: this node has left, was removed, or belongs to another "
			  "cluster";
	made->extra = known;
	/* All of it is fixed, and known to this library: only without memory does it fail (base/fail.h). */
	if (!made->ctx || !set_up(made->ctx, me))
		abort();
	return made;
}

/* Links. ----------------------------------------------------------------------------------------------------------- */

static struct tls *create(struct tls_context *ctx, int fd)
{
	struct tls *tls = tls_create(ctx, fd);

	tls->extra = mem_zalloc(sizeof(struct other));
	(void)SSL_set_app_data(tls->ssl, tls);
	return tls;
}

struct tls *tls_peer_accept(struct tls_context *ctx, int fd)
{
	return create(ctx, fd);
}

void tls_peer_set_records(struct tls_context *ctx, bool (*has_record)(void *ctx, const struct node_key *key))
{
	((struct known *)ctx->extra)->has_record = has_record;
}

static struct tls *dial(struct tls_context *ctx, int fd, enum tls_purpose purpose, const struct key_hash *expected)
{
	struct tls *tls = create(ctx, fd);

	tls->dialled = true;
	other_of(tls)->pinned = expected != NULL;
	if (expected)
		other_of(tls)->expected = *expected;
	SSL_set_connect_state(tls->ssl);
	if (SSL_set_alpn_protos(tls->ssl, protocols[purpose].at, (unsigned)protocols[purpose].len) != 0)
		abort(); /* 0 is its success */
	return tls;
}

struct tls *tls_peer_dial(struct tls_context *ctx, int fd, const struct node_key *expected)
{
	const struct key_hash hash = expected ? key_hash_of(expected) : (struct key_hash){ 0 };

	return dial(ctx, fd, TLS_MEMBER, expected ? &hash : NULL);
}

struct tls *tls_peer_dial_pass(struct tls_context *ctx, int fd, const struct node_key *expected)
{
	const struct key_hash hash = key_hash_of(expected);

	return dial(ctx, fd, TLS_PASSING, &hash);
}

struct tls *tls_peer_dial_return(struct tls_context *ctx, int fd, const struct node_key *expected)
{
	const struct key_hash hash = key_hash_of(expected);

	return dial(ctx, fd, TLS_RETURNING, &hash);
}

struct tls *tls_peer_dial_join(struct tls_context *ctx, int fd, const struct key_hash *expected)
{
	return dial(ctx, fd, TLS_JOINING, expected);
}

struct tls *tls_peer_dial_find(struct tls_context *ctx, int fd)
{
	return dial(ctx, fd, TLS_FINDING, NULL);
}

enum tls_result tls_peer_shake(struct tls *tls, struct failure *why)
{
	int code;

	ERR_clear_error();
	errno = 0;
	code = SSL_do_handshake(tls->ssl);
	return code == 1 ? TLS_MOVED : tls_result_of(tls, code, why);
}

bool tls_peer_end_output(struct tls *tls)
{
	int code;

	ERR_clear_error();
	code = SSL_shutdown(tls->ssl);
	return code >= 0 || SSL_get_error(tls->ssl, code) != SSL_ERROR_WANT_WRITE;
}

void tls_peer_abandon(struct tls *tls)
{
	tls->broken = true;
}

enum tls_purpose tls_peer_purpose(const struct tls *tls)
{
	enum tls_purpose purpose = TLS_JOINING;
	bool known = purpose_of(tls->ssl, &purpose);

	assert(known); /* why_not has seen it */
	return purpose;
}

const struct node_key *tls_peer_key(const struct tls *tls)
{
	return &other_of(tls)->key;
}

bool tls_peer_is_forgotten(const struct tls *tls)
{
	return other_of(tls)->has_forgotten;
}

bool tls_peer_is_unexpected(const struct tls *tls)
{
	return other_of(tls)->is_unexpected;
}

bool tls_peer_is_for(const struct tls *tls, enum tls_purpose purpose)
{
	enum tls_purpose agreed;

	return purpose_of(tls->ssl, &agreed) && agreed == purpose;
}

bool tls_peer_is_unknown(const struct tls *tls)
{
	return tls->unwelcome;
}
