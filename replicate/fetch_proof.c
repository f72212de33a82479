/* replicate/fetch_proof.c - has a limited peer prove that it has the objects which its state names (access.h).
 *
 * An object that the account does not reach yet must come from the peer before the state is integrated, whether or not
 * the store has it.  So the peer learns nothing by guessing an id.  A message in parts must give back the id in its
 * entry, because caches are keyed by that id.  Bodies that the peer lacks are reported as `unproven` (fetched.h).
 * A sealed message can only be checked against the key and the size in its entry.  So no cache is keyed by its id, and
 * it never counts as a copy of another message (mailbox/safeguard/safeguard.h).
 *
 * After the trees, a fetch takes only those objects, as it takes few messages (FETCH_SMALL).  Then it goes on as usual
 * with the messages that the account already reaches. */
#include "lib/base/array.h"
#include "mailbox/parts.h"
#include "mailbox/table.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

struct proof {
	struct access *access;
	enum { PROOF_DUE, PROOF_RUNNING, PROOF_DONE } stage;
	struct oid_set received; /* from the peer, in this fetch */
	struct claim {           /* that `stored` is this message, or attachment of a record */
		struct oid blob; /* zeros: not stated */
		struct oid stored;
		uint64_t size; /* LEN_UNKNOWN: of an attachment */
		struct seal_key_id key;
	} *claims;
	size_t n_claims, claims_capacity;
	struct fetch_blob *reached; /* set aside while the proof runs */
	size_t n_reached;
};

struct proof *proof_create(struct access *a, const struct fetch *f)
{
	struct proof *p = mem_zalloc(sizeof(*p));

	p->access = access_ref(a);
	access_note(a, view_str(f->user), NULL);
	oid_set_init(&p->received, (uint64_t)(uintptr_t)p);
	return p;
}

void proof_destroy(struct proof **at)
{
	struct proof *p = *at;

	*at = NULL;
	if (!p)
		return;
	access_unref(&p->access);
	oid_set_finish(&p->received);
	mem_free(p->claims);
	mem_free(p->reached);
	mem_free(p);
}

bool proof_is_due(const struct fetch *f)
{
	return f->proof && f->proof->stage == PROOF_DUE;
}

bool proof_is_running(const struct fetch *f)
{
	return f->proof && f->proof->stage == PROOF_RUNNING;
}

/* During the walk. ------------------------------------------------------------------------------------------------- */

bool proof_may_reuse(const struct fetch *f, const struct oid *id)
{
	return !f->proof || access_allows_in(f->proof->access, view_str(f->user), id);
}

void proof_note_received(struct fetch *f, const struct oid *id)
{
	if (f->proof)
		(void)oid_set_add(&f->proof->received, id, NULL);
}

static void add_claim(struct proof *p, struct claim c)
{
	ARRAY_RESERVE(p->claims, p->n_claims, p->claims_capacity, 16);
	p->claims[p->n_claims++] = c;
}

void proof_note_message(struct fetch *f, const struct message *m)
{
	if (f->proof && !access_has_form(f->proof->access, view_str(f->user), m))
		add_claim(f->proof, (struct claim){ m->blob, m->parts, m->size, m->key });
}

void proof_note_attachment(struct fetch *f, const struct oid *stored)
{
	if (f->proof && !oid_is_none(stored))
		add_claim(f->proof, (struct claim){ .stored = *stored, .size = LEN_UNKNOWN });
}

void proof_note_record(struct fetch *f, const struct record *r)
{
	const struct table_attachment named = table_attachment_read(record_value(r, "blob"));
	const struct message m = { .blob = named.id, .parts = named.stored };

	if (f->proof && !oid_is_none(&named.stored) && !access_has_form(f->proof->access, view_str(f->user), &m))
		add_claim(f->proof, (struct claim){ named.id, named.stored, LEN_UNKNOWN });
}

/* Fetching. -------------------------------------------------------------------------------------------------------- */

static void count_blobs(struct fetch *f)
{
	f->next_blob = 0;
	f->blob_octets = 0;
	for (size_t i = 0; i < f->n_blobs; i++)
		f->blob_octets += f->blobs[i].len;
}

/* True if the blob need not come from the peer before the claims are verified.  What the account reached earlier, or
 * what the peer sent earlier, may have been purged or collected since. */
static bool can_wait(const struct fetch *f, const struct fetch_blob *b)
{
	return b->len == 0 ||
	       (proof_may_reuse(f, &b->id) && (f->proof->n_claims == 0 || objstore_has(f->store, &b->id)));
}

void proof_begin(struct fetch *f)
{
	struct proof *p = f->proof;
	size_t n = 0;

	p->reached = mem_array(f->n_blobs + 1, sizeof(p->reached[0]));
	for (size_t i = 0; i < f->n_blobs; i++) {
		if (can_wait(f, &f->blobs[i]))
			p->reached[p->n_reached++] = f->blobs[i];
		else
			f->blobs[n++] = f->blobs[i];
	}
	f->n_blobs = n;
	count_blobs(f);
	p->stage = PROOF_RUNNING;
}

static void note_blobs(struct fetch *f)
{
	for (size_t i = 0; i < f->fetched->objects->n_blobs; i++)
		proof_note_received(f, &f->fetched->objects->blobs[i]->id);
}

void proof_note_stored(struct fetch *f, const struct change *c, const struct oid *list)
{
	objstore_pin_until_deadline(f->store, list, PIN_FETCH, PIN_IMPORT_KEPT); /* should the link fail */
	for (size_t i = 0; i < c->n_blobs; i++) {
		proof_note_received(f, &c->blobs[i]->id);
		access_note_sent(f->proof->access, view_str(f->user), &c->blobs[i]->id);
	}
}

/* Verifying. ------------------------------------------------------------------------------------------------------- */

struct proven_source {
	struct source source;
	const struct fetch *fetch;
	bool unproven; /* a read failed for that reason */
};

bool proof_covers(const struct fetch *f, const struct oid *id)
{
	return proof_may_reuse(f, id) || oid_set_find(&f->proof->received, id);
}

static enum fail read_proven(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	struct proven_source *proven = (struct proven_source *)s;
	const struct change *held = proven->fetch->fetched->objects;

	if (!proof_covers(proven->fetch, id)) {
		proven->unproven = true;
		return fail_with(why, FAIL_NOTFOUND, "the peer does not have object %s", oid_hex(id).s);
	}
	for (size_t i = 0; i < held->n_blobs; i++) {
		if (!oid_equal(&held->blobs[i]->id, id))
			continue;
		*type = OBJECT_BLOB;
		buf_put(out, view_of(held->blobs[i]->at, held->blobs[i]->len));
		return FAIL_NONE;
	}
	return objstore_read(s->store, id, type, out, why);
}

static void note_unproven(struct fetch *f, const struct oid *id)
{
	(void)oid_set_add(&f->fetched->unproven, id, NULL);
}

static bool is_true(const struct claim *c, struct view content)
{
	const struct oid id = object_id(OBJECT_BLOB, content);

	return (oid_is_none(&c->blob) || oid_equal(&id, &c->blob)) &&
	       (c->size == LEN_UNKNOWN || c->size == content.len);
}

static enum fail check_sealed(struct source *s, struct proven_source *proven, const struct claim *c,
			      struct buf *scratch, struct failure *why)
{
	struct piece_list pieces = { 0 };
	enum fail fail = content_open(s, &c->stored, &pieces, scratch, why);
	bool has_key = true;
	uint64_t size = 0;

	for (size_t i = 0; i < pieces.n; i++) {
		has_key &= seal_key_id_equal(&pieces.at[i].key, &c->key);
		size += piece_length(&pieces.at[i]);
		proven->unproven |= !proof_covers(proven->fetch, &pieces.at[i].blob);
	}
	piece_list_finish(&pieces);
	if (fail == FAIL_NONE && (!has_key || size != c->size))
		return fail_with(why, FAIL_REFUSED, "object %s is not sealed as its entry says", oid_hex(&c->stored).s);
	return fail;
}

static enum fail verify(struct fetch *f, const struct claim *c, struct buf *content, struct failure *why)
{
	struct proven_source proven = { { .read = read_proven, .store = f->store }, f, false };
	const bool is_sealed = !seal_key_id_is_none(&c->key);
	struct fetched_source over;
	enum fail fail;

	if (!is_sealed && oid_equal(&c->blob, &c->stored) && proof_covers(f, &c->stored))
		return FAIL_NONE;
	fetched_source(f->fetched, &proven.source, &over);
	buf_clear(content);
	fail = is_sealed ? check_sealed(&over.source, &proven, c, content, why)
			 : content_read(&over.source, &c->stored, content, why);
	if (proven.unproven && c->size != LEN_UNKNOWN) {
		note_unproven(f, &c->stored);
		return FAIL_NONE;
	}
	if (fail == FAIL_LOCKED || (fail == FAIL_NONE && !is_sealed && !is_true(c, buf_view(content))))
		return fail_with(why, FAIL_REFUSED, "object %s is not the message %s", oid_hex(&c->stored).s,
				 oid_hex(&c->blob).s);
	return fail;
}

enum fail proof_end(struct fetch *f, struct failure *why)
{
	struct proof *p = f->proof;
	enum fail fail = FAIL_NONE;
	struct buf content;

	note_blobs(f);
	for (size_t i = 0; i < f->n_blobs; i++) {
		if (!proof_covers(f, &f->blobs[i].id))
			note_unproven(f, &f->blobs[i].id);
		else if (!oid_set_find(&p->received, &f->blobs[i].id))
			p->reached[p->n_reached++] = f->blobs[i];
	}
	buf_init(&content, OBJECT_LEN_MAX);
	for (size_t i = 0; i < p->n_claims && fail == FAIL_NONE; i++)
		fail = verify(f, &p->claims[i], &content, why);
	buf_finish(&content);
	if (p->n_reached > 0)
		memcpy(f->blobs, p->reached, p->n_reached * sizeof(f->blobs[0]));
	f->n_blobs = p->n_reached;
	f->n_lacking = 0;
	count_blobs(f);
	p->stage = PROOF_DONE;
	return fail;
}
