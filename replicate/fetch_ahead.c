/* replicate/fetch_ahead.c - bodies that must be stored before the state that names them is integrated.
 *
 * These are the bodies that a limited peer must prove (fetch_proof.c), and those of an account that was ever sealed.
 * Sealing and unsealing replace stored forms, and a sweep frees the old ones, so the new ones must be here first.  The
 * message may also have been moved or deleted since it was converted, so this is not limited to entries that stayed in
 * place.
 *
 * (A1) Plain forms win no merge in an account that is sealed here, unless the peer has a newer line `current`.  They
 *      follow the state as usual, under refs/partial/USER, for which the erasure of plaintext waits.
 * (A2) Stored bodies stay pinned for the next attempt until a fetched state of the account is integrated, and no
 *      longer: an erasure would spare them.
 * (A3) If a form has not arrived, and our state has the message in another form, refs/partial/USER retains our state.
 *      Which form wins is not asked: a newer state replaces ours without a merge.
 * (A4) Such a state of a thin peer waits if it has changes of a server that are unknown here.  That server has the
 *      forms, and until it has sent them, this node serves its own.
 * (A5) In any account, our state is also retained if a message has not arrived, and is here with other content under
 *      the same guid, or as the attachment of the same record (cluster/displaced_retry.h).
 * (A6) All bodies come first if the keeper asks for that, because it is to retain messages that the peer may be about
 *      to sweep (keeper_rollback.c). */
#include <utlist.h>

#include "mailbox/attachments.h"
#include "mailbox/directory.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/tree.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

#define HELD_BLOBS_MAX 16384u /* in memory, and so in one tree that lists them; ours */
#define COMPARED_MAX   65536u /* (A5) new objects, beyond which our state is retained without a comparison; ours */

/* (A2) */
struct kept_bodies {
	struct kept_bodies *next;
	char *user;
	struct oid list; /* pinned */
};

/* Our state and the peer's. */
struct state_pair {
	struct source store;
	struct fetched_source both;
	struct home *ours, *theirs;
	struct seal_state newer;
	bool is_theirs_newer;
};

/* Call state_pair_finish whatever the result. */
static enum fail state_pair_init(struct state_pair *p, const struct fetch *f, struct failure *why)
{
	struct seal_state there;
	enum fail fail;

	*p = (struct state_pair){ 0 };
	source_blocking(&p->store, f->store);
	fetched_source(f->fetched, &p->store, &p->both);
	fail = home_load(&p->store, &f->fetched->held, &p->ours, why);
	if (fail == FAIL_NONE)
		fail = home_load_after(&p->both.source, &f->commit, p->ours, &p->theirs, why);
	if (fail == FAIL_NONE)
		fail = seal_read_state(p->ours, &p->store, &p->newer, why);
	if (fail == FAIL_NONE)
		fail = seal_read_state(p->theirs, &p->both.source, &there, why);
	p->is_theirs_newer = fail == FAIL_NONE && stamp_is_newer(there.stamp, p->newer.stamp);
	if (p->is_theirs_newer)
		p->newer = there;
	return fail;
}

static void state_pair_finish(struct state_pair *p)
{
	home_unref(&p->theirs);
	home_unref(&p->ours);
}

/* Choosing. -------------------------------------------------------------------------------------------------------- */

static bool has_seal_table(struct view root)
{
	struct tree_entry e;
	bool bad = false;

	while (tree_next(&root, &e, &bad))
		if (view_equal(e.name, SEAL_TABLE))
			return true;
	return false;
}

void ahead_note_roots(struct fetch *f, struct view theirs, struct view ours)
{
	f->may_displace = ours.len > 0 && !f->leaves_bodies && (has_seal_table(theirs) || has_seal_table(ours));
	f->bodies_first = (f->may_displace || f->fetched->bodies_first) && !f->proof;
}

enum fail ahead_choose(struct fetch *f, struct failure *why)
{
	struct state_pair p;
	bool defers_plain;
	enum fail fail;

	if (!f->bodies_first || f->fetched->bodies_first || f->blob_octets <= FETCH_SMALL_MAX)
		return FAIL_NONE;
	fail = state_pair_init(&p, f, why);
	defers_plain = !p.is_theirs_newer && !seal_key_id_is_none(&p.newer.key); /* (A1) */
	state_pair_finish(&p);
	for (size_t i = 0; defers_plain && i < f->n_blobs; i++)
		f->blobs[i].rank |= f->blobs[i].is_sealed ? 0 : RANK_DEFERRED;
	return fail;
}

bool ahead_has_next_body(const struct fetch *f)
{
	return f->next_blob < f->n_blobs && (f->phase == FETCH_FILL || !(f->blobs[f->next_blob].rank & RANK_DEFERRED));
}

/* Storing. --------------------------------------------------------------------------------------------------------- */

static enum fail store_bodies(struct fetch *f, struct failure *why)
{
	struct change *c = change_create();
	const struct oid list = fetched_put_blobs_ahead(f->fetched, c);
	const enum fail fail = objstore_commit(f->store, c, why);

	if (fail == FAIL_NONE && f->proof)
		proof_note_stored(f, c, &list);
	else if (fail == FAIL_NONE)
		f->stored = list;
	change_destroy(&c);
	return fail;
}

enum fail ahead_store_if_full(struct fetch *f, struct failure *why)
{
	const struct change *held;
	size_t size = 0;

	if (f->phase != FETCH_SMALL || !(f->bodies_first || proof_is_running(f)))
		return FAIL_NONE;
	held = f->fetched->objects;
	for (size_t i = 0; i < held->n_blobs; i++)
		size += held->blobs[i]->len;
	return size < FETCH_SMALL_MAX && held->n_blobs < HELD_BLOBS_MAX ? FAIL_NONE : store_bodies(f, why);
}

/* PIN_FETCH alone would expire an hour after the first sweep. */
void ahead_keep(struct fetch *f)
{
	struct kept_bodies *k;
	bool is_kept = false;

	if (oid_is_none(&f->stored))
		return;
	LL_FOREACH(f->peers->kept_bodies, k) {
		if (strcmp(k->user, f->user) != 0)
			continue;
		objstore_renew_pin(f->store, &k->list, PIN_IMPORT);
		is_kept |= oid_equal(&k->list, &f->stored);
	}
	if (!is_kept && objstore_pin_if_held(f->store, &f->stored, PIN_FETCH, PIN_IMPORT)) {
		k = mem_alloc(sizeof(*k));
		*k = (struct kept_bodies){ .user = mem_str(view_str(f->user)), .list = f->stored };
		LL_PREPEND(f->peers->kept_bodies, k);
	}
	f->stored = (struct oid){ 0 };
}

void ahead_release(struct peers *p, struct view user)
{
	struct kept_bodies **at = &p->kept_bodies;

	while (*at) {
		struct kept_bodies *k = *at;

		if (user.len > 0 && !view_equal(view_str(k->user), user)) {
			at = &k->next;
			continue;
		}
		*at = k->next;
		objstore_unpin(p->o.store, &k->list, PIN_IMPORT);
		mem_free(k->user);
		mem_free(k);
	}
}

/* Forms that have not arrived. ------------------------------------------------------------------------------------- */

struct form_check {
	struct source *source;
	struct oid_set lacking; /* ids of the peer's messages whose form is not here */
	struct oid_set guids;   /* of those, padded with zeros */
	struct oid displaced;   /* one of those that is here in another form; zeros: none is */
	bool has_retry;         /* (A5) */
};

static struct oid pad_guid(const struct guid *guid)
{
	struct oid padded = { 0 };

	memcpy(padded.at, guid->at, GUID_LEN);
	return padded;
}

static enum fail note_lacking_form(void *ctx, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	const struct oid guid = pad_guid(&m->guid);
	struct form_check *c = ctx;

	(void)mailbox;
	(void)why;
	if (seal_form_is_stored(c->source, m))
		return FAIL_NONE;
	(void)oid_set_add(&c->lacking, &m->blob, NULL);
	(void)oid_set_add(&c->guids, &guid, NULL);
	return FAIL_NONE;
}

static enum fail note_held_form(void *ctx, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	const struct oid guid = pad_guid(&m->guid);
	struct form_check *c = ctx;

	(void)mailbox;
	(void)why;
	if (!oid_set_find(&c->lacking, &m->blob))
		c->has_retry |= oid_set_find(&c->guids, &guid) && seal_form_is_stored(c->source, m);
	else if (oid_is_none(&c->displaced) && seal_form_is_stored(c->source, m))
		c->displaced = m->blob;
	return FAIL_NONE;
}

static enum fail note_lacking_attachment(void *ctx, const struct record_attachment *a, struct failure *why)
{
	return note_lacking_form(ctx, NULL, &a->message, why);
}

static enum fail note_held_attachment(void *ctx, const struct record_attachment *a, struct failure *why)
{
	const struct oid guid = pad_guid(&a->message.guid);
	struct form_check *c = ctx;

	(void)why;
	c->has_retry |= oid_set_find(&c->guids, &guid) && seal_form_is_stored(c->source, &a->message);
	return FAIL_NONE;
}

/* (A5) */
static enum fail compare_attachments(const struct state_pair *p, struct form_check *c, struct failure *why)
{
	const struct attachment_walk theirs = { c->source, p->ours, note_lacking_attachment, c };
	const struct attachment_walk ours = { c->source, p->theirs, note_held_attachment, c };
	const enum fail fail = attachment_walk_run(&theirs, home_tree(p->theirs), why);

	return fail == FAIL_NONE ? attachment_walk_run(&ours, home_tree(p->ours), why) : fail;
}

/* Sets *out to the id of a message for which (A3) applies, or to zeros; and *has_retry if (A5) applies. */
static enum fail find_displaced(struct state_pair *p, struct oid *out, bool *has_retry, struct failure *why)
{
	struct form_check c = { .source = &p->both.source };
	enum fail fail;

	oid_set_init(&c.lacking, (uint64_t)(uintptr_t)&c);
	oid_set_init(&c.guids, c.lacking.secret);
	fail = seal_each_message(p->theirs, p->ours, c.source, note_lacking_form, &c, why);
	if (fail == FAIL_NONE)
		fail = seal_each_message(p->ours, p->theirs, c.source, note_held_form, &c, why);
	if (fail == FAIL_NONE && !c.has_retry)
		fail = compare_attachments(p, &c, why);
	oid_set_finish(&c.guids);
	oid_set_finish(&c.lacking);
	if (fail != FAIL_NONE)
		return fail;
	*out = c.displaced;
	*has_retry = c.has_retry;
	return FAIL_NONE;
}

/* (A4) A server that has left, or was restored from an old copy, cannot send the changes of its former lanes.  If this
 * node is such a server, it must merge the state to find out. */
static bool awaits_server(const struct fetch *f, const struct state_pair *p, const struct directory *d)
{
	const struct lanes *seen = home_seen(p->theirs);
	bool awaits = false;

	for (unsigned i = 0; i < seen->n; i++) {
		struct directory_node n;

		if (seen->at[i].number <= lanes_get(home_seen(p->ours), seen->at[i].lane) ||
		    !directory_node_of_lane(d, seen->at[i].lane, &n))
			continue;
		if (node_id_equal(&n.id, &f->peers->o.me))
			return false;
		awaits |=
			!n.left && n.lane == seen->at[i].lane && n.lane != f->thin_lane && directory_node_is_server(&n);
	}
	return awaits;
}

static enum fail check_may_displace(const struct fetch *f, const struct state_pair *p, const struct oid *message,
				    struct failure *why)
{
	struct directory *d = NULL;
	enum fail fail;

	if (!f->from_thin || !f->bodies_first || f->n_lacking == 0)
		return FAIL_NONE;
	fail = directory_load(f->store, &d, why);
	if (fail == FAIL_NONE && awaits_server(f, p, d))
		fail = fail_with(why, FAIL_LATER,
				 "the peer lacks a new stored form of message %s; waiting for the server that has it",
				 oid_hex(message).s);
	directory_unref(&d);
	return fail;
}

/* (A3) and (A5) for an account that was never sealed.  States that cannot be compared are left to the merge, which says
 * why. */
static void check_unsealed(struct fetch *f)
{
	bool has_retry = f->n_blobs > COMPARED_MAX;
	struct state_pair p;
	struct oid message = { 0 };
	struct failure why;
	enum fail fail;

	if (!f->fetched || f->resumed || f->leaves_bodies || !f->user[0] || oid_is_none(&f->fetched->held))
		return;
	fail = state_pair_init(&p, f, &why);
	if (fail == FAIL_NONE && !has_retry)
		fail = find_displaced(&p, &message, &has_retry, &why);
	if (fail == FAIL_NONE && (has_retry || !oid_is_none(&message)))
		f->displaced = *home_tree(p.ours);
	state_pair_finish(&p);
}

enum fail ahead_check_forms(struct fetch *f, struct failure *why)
{
	struct oid message = { 0 };
	bool has_retry = false;
	struct state_pair p;
	enum fail fail;

	fail = f->bodies_first && f->fetched->objects->n_blobs > 0 ? store_bodies(f, why) : FAIL_NONE;
	if (fail != FAIL_NONE)
		return fail;
	if (!f->may_displace) {
		check_unsealed(f);
		return FAIL_NONE;
	}
	fail = state_pair_init(&p, f, why);
	if (fail == FAIL_NONE)
		fail = find_displaced(&p, &message, &has_retry, why);
	if (has_retry || !oid_is_none(&message))
		f->displaced = *home_tree(p.ours);
	if (!oid_is_none(&message))
		fail = check_may_displace(f, &p, &message, why);
	state_pair_finish(&p);
	return fail;
}
