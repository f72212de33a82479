#include "node/tls/acme_challenge.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "replicate/gossip.h"

#include "lib/base/banned.h"

#define SHOWN_S     3600 /* how long a response is served */
#define SUBJECT_LEN 32u  /* bytes: a SHA-256 */

/* Hashes the key, since a token may be longer than a subject.  A name cannot collide with a token: its prefix has a
 * space. */
static struct view subject_of(const char *kind, struct view text, uint8_t out[SUBJECT_LEN])
{
	struct buf whole;

	buf_init(&whole, SIZE_MAX);
	buf_puts(&whole, kind);
	for (size_t i = 0; i < text.len; i++)
		buf_putc(&whole, kind[0] ? ascii_lower(text.at[i]) : text.at[i]);
	if (EVP_Digest(whole.at, whole.len, out, NULL, EVP_sha256(), NULL) != 1)
		abort();
	buf_finish(&whole);
	return view_of(out, SUBJECT_LEN);
}

#define TOKEN ""
#define NAME  "tls "

/* The newer of two responses for a name wins, since a failed order leaves a stale one. */
void proofs_show(struct node *n, const struct acme_challenge *proof)
{
	const int64_t now = clock_unix_s(n->clock);
	uint8_t subject[SUBJECT_LEN], digest[ACME_DIGEST_LEN];
	struct fact fact = { .kind = FACT_CHALLENGE, .until_s = now + SHOWN_S };

	if (proof->by_tls) {
		acme_digest(proof->token, proof->thumbprint, digest);
		fact.subject = subject_of(NAME, view_str(proof->name), subject);
		fact.text = view_of(digest, sizeof(digest));
		fact.rank = (uint64_t)n->clock->unix_ms(n->clock);
	} else {
		fact.subject = subject_of(TOKEN, proof->token, subject);
		fact.text = proof->thumbprint;
	}
	(void)facts_note(n->facts, &fact, now);
}

static bool find(struct node *n, const char *kind, struct view text, struct known_fact *out)
{
	uint8_t subject[SUBJECT_LEN];

	return facts_find(n->facts, FACT_CHALLENGE, subject_of(kind, text, subject), clock_unix_s(n->clock), out);
}

bool proofs_answer(struct node *n, struct view token, struct buf *out)
{
	struct known_fact known;

	if (!find(n, TOKEN, token, &known))
		return false;
	acme_put_key_authorization(out, token, view_of(known.text, known.text_len));
	return true;
}

bool proofs_find(void *ctx, struct view name, uint8_t digest[TLS_PROOF_LEN])
{
	struct known_fact known;

	if (!find(ctx, NAME, name, &known) || known.text_len != TLS_PROOF_LEN)
		return false;
	memcpy(digest, known.text, TLS_PROOF_LEN);
	return true;
}
