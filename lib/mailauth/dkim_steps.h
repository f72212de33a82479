/* lib/mailauth/dkim_steps.h - the steps of DKIM that ARC shares (RFC 8617 4.1.2, 4.1.3).  Internal to this module. */
#ifndef LIB_MAILAUTH_DKIM_STEPS_H
#define LIB_MAILAUTH_DKIM_STEPS_H

#include "lib/mailauth/dkim_verify.h"

/* Returns the text after the field's colon, on one line. */
struct view dkim_field_value(struct view field, struct arena *arena);

/* Hashes what `field`, an ARC-Message-Signature of the message, covers.  Unless out->needs_key, it has failed. */
void dkim_hash_arc_signature(struct view field, struct view message, int64_t unix_s, struct arena *arena,
			     struct dkim_check *out);
/* The same for an ARC-Seal, which is the last of the `n` fields that it covers. */
void dkim_hash_arc_seal(const struct view *fields, size_t n, struct arena *arena, struct dkim_check *out);
/* Looks up the key and verifies the signature, unless the result is final.  Returns the verdict. */
enum verdict dkim_check_key(const struct dns_source *dns, struct dkim_check *check, struct arena *arena);

/* Appends an ARC-Message-Signature field.  Fails as dkim_sign. */
enum fail dkim_sign_arc_message(struct view message, unsigned instance, const struct dkim_signer *signer,
				struct buf *out, struct failure *why);
/* Appends an ARC-Seal field that covers the `n` fields in `covered`, and itself. */
enum fail dkim_sign_arc_seal(const struct view *covered, size_t n, unsigned instance, enum verdict status,
			     const struct dkim_signer *signer, struct buf *out, struct failure *why);

#endif
