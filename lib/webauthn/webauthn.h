/* lib/webauthn/webauthn.h - the relying party's checks of Web Authentication (W3C WebAuthn Level 3, 7.1 and 7.2).
 *
 * No attestation is requested, so no CBOR is parsed: the browser supplies the authenticator data, and the public key as
 * a SubjectPublicKeyInfo (5.2.1.1).  The key's type implies the algorithm: ES256, EdDSA or RS256.  Binary values are in
 * base64url, as the page sends them.  Nothing here blocks or reads a clock. */
#ifndef LIB_WEBAUTHN_WEBAUTHN_H
#define LIB_WEBAUTHN_WEBAUTHN_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* COSE algorithm identifiers. */
#define WEBAUTHN_ES256 (-7)
#define WEBAUTHN_EDDSA (-8)
#define WEBAUTHN_RS256 (-257)

enum webauthn_ceremony { WEBAUTHN_CREATE, WEBAUTHN_GET };

/* What the browser and the authenticator state. */
struct webauthn_response {
	struct view challenge;     /* in base64url */
	struct view host;          /* of the page's origin */
	struct view credential_id; /* in base64url; only for WEBAUTHN_CREATE */
	struct view signed_data;   /* the authenticator data, then the hash of the client data */
	uint32_t counter;
	bool is_verified; /* the user gave a PIN or a fingerprint, and was not merely present */
	bool is_synced;   /* backup eligible: the credential may be on several devices */
};

/* Parses a response; the views live in `arena`.  FAIL_REFUSED: it is malformed, of the other ceremony, from an insecure
 * or embedded page, or made without the user. */
enum fail webauthn_read(enum webauthn_ceremony ceremony, struct view client_data, struct view authenticator_data,
			struct arena *arena, struct webauthn_response *out, struct failure *why);
/* True if the credential is bound to this relying party ID. */
bool webauthn_is_for(const struct webauthn_response *r, struct view rp_id);
/* True if `signature` was made over the response with the private half of `key`. */
bool webauthn_is_signed(const struct webauthn_response *r, struct view key, struct view signature);

/* True if the key is one of P-256, Ed25519, or RSA with 2048 to 4096 bits. */
bool webauthn_key_is_valid(struct view key);
/* True if the text is a user handle: 1 to 64 bytes (5.4.3). */
bool webauthn_handle_is_valid(struct view handle);

/* Returns the widest relying party ID that a page on `host` may use, in lower case: its registrable domain, by the
 * Public Suffix List.  Empty if `host` is no domain name, such as an IP address. */
struct view webauthn_rp_id(struct view host, struct arena *arena);

#endif
