/* replicate/fetch.c - a peer's state, as far as it differs from ours, and its messages.
 *
 * Trees come first (walk.c); those that would take too much memory go to the store ahead of the state (partial.c).  Where the
 * messages that differ are few, they come next, and all of it is handed to the user's keeper at once.  Where they are many, or
 * the peer lacks some, a ref refs/partial/USER is made durable, which says that messages of that user may be lacking
 * (objstore.h); the state is handed over without them, so that the user's mailboxes are there at once; and then they come:
 * INBOX before others, the newest first, large ones last.  When all are here, and packed, the ref goes.  After an interruption
 * the ref is found, and what still lacks is asked for: nothing comes twice.  Sealed accounts differ: see fetch_ahead.c.
 *
 *  (F1) The peer answers in the order in which it was asked, so each want is numbered.  Several fetches of a link are at work at a
 *       time (fetch_queue.c); they go before all messages that are still to come, once the batch that is under way is here.
 *  (F2) What waits for a job or for octets of the peer belongs to that alone; a link that closes leaves it to the job.
 *  (F3) A ref goes when nothing is lacking.  A fetch that finds one standing knows only of its own messages; so does one whose ref
 *       another moves: what may be lacking after both is looked for in all of the user's trees (resume.c).  That begins with
 *       moving the ref, so that a state which comes to be ours meanwhile is either seen, or moves the ref in its turn.
 *  (F4) A state that was compared with one of ours that lacked messages may name some of those, which were removed here since and
 *       never come.  It comes to be ours while the ref stands, and before the store is packed for the last time with it: then
 *       history is cut there (objstore/mark.c, K3).  So who would take the ref away waits for those that the keepers have, and
 *       others that come from then on are fetched anew, and compared with a state that lacks nothing.
 *  (F5) A full disk still takes trees.  The state is then handed over without its messages, however few:
 *       no mailbox goes backwards, and a deletion on another node frees space here. */
#include <assert.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mime/isolation.h"
#include "objstore/cold.h"
#include "objstore/promise.h"
#include "replicate/derive.h"
#include "replicate/peers_state.h"
#include "replicate/projections.h"

#include "lib/base/banned.h"

#define BATCH_OCTETS (1u << 20) /* of messages asked for at a time */
#define BATCH_WANTS  1024u

/* Life. -------------------------------------------------------------------------------------------------------------- */

static void forget_wants(struct fetch *f)
{
	for (size_t i = 0; i < f->n_wants; i++) {
		buf_finish(&f->wants[i].octets);
		buf_finish(&f->wants[i].base);
	}
	f->n_wants = f->next_want = f->asked_want = 0;
}

static void fetch_destroy(struct fetch *f)
{
	forget_wants(f);
	mem_free(f->wants);
	proof_destroy(&f->proof);
	fetched_destroy(&f->fetched);
	change_destroy(&f->change);
	change_destroy(&f->offered);
	mem_free(f->places);
	mem_free(f->blobs);
	mem_free(f->user);
	mem_free(f);
}

static struct view user_of(const struct fetch *f)
{
	return view_str(f->user);
}

/* Whether a keeper waits to hear of its trees. */
static bool is_keepers(const struct fetch *f)
{
	return f->phase <= FETCH_SMALL && f->user[0] && !f->resumed;
}

/* One that was resumed has looked at all: whatever was fetched before over any link is filled. */
static void tell_filled(struct fetch *f)
{
	static const struct oid all;
	struct peers *p = f->peers;
	struct peers_host *h = p->o.host;

	if (!f->resumed)
		h->filled(h, f->link->slot, user_of(f), &f->commit);
	for (unsigned slot = 0; f->resumed && slot < PEERS_MAX; slot++)
		if (p->slots[slot])
			h->filled(h, slot, user_of(f), &all);
}

static void say_failed(const struct fetch *f)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "fetch-failed");
	log_text(&line, "user", f->user[0] ? f->user : "refs/cluster");
	peers_log_node(&line, f->peers->o.host, &f->link->id);
	log_text(&line, "error", f->why.text);
	log_end(&line);
}

/* It is over: what became of it goes to the keeper. */
static void end(struct fetch *f)
{
	struct link *l = f->link;
	struct peers_host *h = f->peers->o.host;
	struct peers *p = f->peers;
	bool doubted = f->doubted;
	bool again = f->class == FAIL_AGAIN || f->class == FAIL_CONFLICT; /* (F3) */
	bool lacks = f->class == FAIL_NOTFOUND && f->phase > FETCH_SMALL, resumed = f->resumed;

	if (f->class != FAIL_NONE && !again && !(lacks && l->thin))
		say_failed(f);
	if (lacks && !l->thin)
		resume_admit_thin(p);
	if (f->class == FAIL_FULL && !is_keepers(f))
		resume_await_space(p);
	if (f->phase <= FETCH_SMALL) {
		fetch_queue_remove(f);
		if (is_keepers(f))
			h->fetched(h, l->slot, user_of(f), f->fetched, false);
		else
			fetched_destroy(&f->fetched);
		f->fetched = NULL;
	} else {
		DL_DELETE(l->fills, f);
		if (l->filling == f)
			l->filling = NULL;
		if (f->class == FAIL_NONE)
			tell_filled(f);
	}
	if (lacks && resumed)
		resume_from_next(l, user_of(f));
	fetch_destroy(f);
	if (again || (lacks && !resumed))
		p->resume_ms = 0; /* another link may be at it still, or have its turn */
	if (again && !l->over)
		resume_link(l);
	if (doubted) /* a state for which others waited is ours, or will never be (F4) */
		fetch_seal_run(p);
	fetch_queue_run(l);
}

static void fail_fetch(struct fetch *f, const struct failure *why)
{
	f->class = why->class;
	f->why = *why;
	end(f);
}

/* Jobs. -------------------------------------------------------------------------------------------------------------- */

static void start_job(struct fetch *f, void (*work)(struct job *j), void (*done)(struct job *j))
{
	assert(!f->working);
	f->working = true;
	f->peers->jobs++;
	f->job = (struct job){ .work = work, .done = done, .home = f->peers->o.home };
	jobs_submit(f->peers->o.jobs, &f->job);
}

/* False: the link has gone meanwhile, and so does the fetch. */
static bool job_is_back(struct job *j, struct fetch **out)
{
	struct fetch *f = (struct fetch *)((uint8_t *)j - offsetof(struct fetch, job));

	f->peers->jobs--;
	f->working = false;
	ahead_keep(f);
	if (!f->link) {
		fetch_destroy(f);
		return false;
	}
	*out = f;
	return true;
}

/* Trees. ------------------------------------------------------------------------------------------------------------- */

static void work_walk(struct job *j)
{
	struct fetch *f = (struct fetch *)((uint8_t *)j - offsetof(struct fetch, job));

	f->class = f->leaves_bodies ? objstore_begin_promises(f->store, &f->why) : FAIL_NONE;
	if (f->class != FAIL_NONE)
		return;
	do {
		f->class = walk_on(f, &f->why);
		if (walk_needs_large_slot(f))
			return;
		if (f->class == FAIL_AGAIN && walk_is_full(f) && partial_put_ahead(f, &f->why) != FAIL_NONE)
			f->class = f->why.class;
	} while (f->class == FAIL_AGAIN && f->n_wants == 0);
}

static void walked(struct job *j);
static void begin_messages(struct fetch *f);

void fetch_walk(struct fetch *f)
{
	forget_wants(f);
	start_job(f, work_walk, walked);
}

static void walked(struct job *j)
{
	struct fetch *f;

	if (!job_is_back(j, &f))
		return;
	f->large = f->marked;
	if (f->class == FAIL_AGAIN && f->n_wants)
		fetch_ask_batch(f);
	else if (f->class == FAIL_AGAIN)
		fetch_queue_park(f);
	else if (f->class != FAIL_NONE)
		end(f);
	else
		begin_messages(f);
}

/* Messages. ---------------------------------------------------------------------------------------------------------- */

static void work_mark(struct job *j)
{
	struct fetch *f = (struct fetch *)((uint8_t *)j - offsetof(struct fetch, job));

	f->class = ahead_check_forms(f, &f->why);
	if (f->class == FAIL_NONE)
		f->class = partial_mark(f, &f->why);
}

static void hand_over(struct fetch *f)
{
	struct link *l = f->link;
	struct peers_host *h = f->peers->o.host;
	struct fetched *fetched = f->fetched;

	f->fetched = NULL;
	fetch_queue_remove(f);
	if (!f->user[0]) {
		bool newer = !oid_equal(&l->directory, &f->commit);

		link_directory_came(l, &f->commit);
		h->directory(h, fetched);
		fetch_destroy(f);
		if (newer)
			link_fetch_directory(l);
		fetch_queue_run(l);
		return;
	}
	f->phase = FETCH_HANDED;
	fetched->lacks_bodies = f->large;
	fetch_share_offer(f, fetched->objects);
	DL_APPEND(l->fills, f);
	step_transfer_note_fetched(l, user_of(f));
	h->fetched(h, l->slot, user_of(f), fetched, true);
	fetch_queue_run(l);
}

static void marked(struct job *j)
{
	struct fetch *f;

	if (!job_is_back(j, &f))
		return;
	if (f->class == FAIL_NONE)
		hand_over(f);
	else
		end(f);
}

/* True if the piece need not be asked for.  Adds the bytes that this took to *work. */
static bool take_derived(struct fetch *f, struct deriver *d, const struct fetch_blob *m, size_t *work)
{
	const struct blob *piece;
	struct parse_scope scope;

	if (oid_is_none(&m->whole) || proof_is_running(f) || objstore_has(f->store, &m->id))
		return false;
	parse_scope_enter(&scope, view_str(f->user));
	piece = derive_piece(d, &m->whole, &m->id);
	parse_scope_leave(&scope);
	if (!piece || piece->len != m->len)
		return false;
	fetch_take_blob(f, view_of(piece->at, piece->len));
	*work += piece->len;
	return true;
}

/* Of the next messages: what is here already is brought along while the state is not ours, and passed over once it is. */
static void work_choose(struct job *j)
{
	struct fetch *f = (struct fetch *)((uint8_t *)j - offsetof(struct fetch, job));
	struct deriver deriver = { .store = f->store };
	size_t octets = 0, wants_max = f->phase == FETCH_FILL || f->has_large_slot ? BATCH_WANTS : SMALL_FETCH_WANTS;
	struct buf b;

	f->class = ahead_store_if_full(f, &f->why);
	f->chosen_octets = 0;
	buf_init(&b, OBJECT_LEN_MAX);
	for (; ahead_has_next_body(f) && octets < BATCH_OCTETS && f->n_wants < wants_max; f->next_blob++) {
		struct fetch_blob *m = &f->blobs[f->next_blob];

		f->chosen_octets += m->len;
		if (take_derived(f, &deriver, m, &octets))
			continue;
		if (m->len == 0) { /* what is only a name: nobody needs to be asked */
			fetch_take_blob(f, VIEW_NONE);
			continue;
		}
		if (m->rank & RANK_FOREIGN && !proof_is_running(f) && !objstore_has(f->store, &m->id)) {
			f->n_lacking++; /* resume.c asks a server */
			continue;
		}
		if (proof_is_running(f) || !objstore_has(f->store, &m->id)) {
			fetch_want(f, &m->id, m->len);
			octets += m->len;
			continue;
		}
		buf_clear(&b);
		octets += f->bodies_first && f->phase == FETCH_SMALL ? m->len : 0;
		if (f->phase == FETCH_FILL || objstore_read(f->store, &m->id, NULL, &b, NULL) != FAIL_NONE) {
			/* collected just now, damaged, or in a bucket that is down */
			if (f->phase == FETCH_SMALL)
				fetch_want(f, &m->id, m->len);
			continue;
		}
		if (b.len != m->len) {
			f->class = fail_with(&f->why, FAIL_REFUSED, "message %s does not have its declared size",
					     oid_hex(&m->id).s);
			break;
		}
		fetch_take_blob(f, buf_view(&b));
	}
	deriver_finish(&deriver);
	buf_finish(&b);
}

static void seal(struct fetch *f);
static void chosen(struct job *j);

void fetch_next_messages(struct fetch *f)
{
	forget_wants(f);
	start_job(f, work_choose, chosen);
}

/* Begins or ends the proof of a limited peer (fetch_proof.c). */
static void work_proof(struct job *j)
{
	struct fetch *f = (struct fetch *)((uint8_t *)j - offsetof(struct fetch, job));

	if (proof_is_due(f))
		proof_begin(f);
	else
		f->class = proof_end(f, &f->why);
}

static void proof_went_on(struct job *j)
{
	struct fetch *f;

	if (!job_is_back(j, &f))
		return;
	f->phase = FETCH_TREES;
	if (f->class == FAIL_NONE)
		begin_messages(f);
	else
		end(f);
}

/* Continues in FETCH_SMALL while no message is awaited. */
static void go_on_small(struct fetch *f)
{
	if (ahead_has_next_body(f)) {
		fetch_next_messages(f);
	} else if (proof_is_running(f)) {
		start_job(f, work_proof, proof_went_on);
	} else if (f->n_lacking || f->large || f->next_blob < f->n_blobs) {
		f->large = true;
		start_job(f, work_mark, marked);
	} else if (f->doubted && partial_is_going(f)) { /* (F4) */
		f->class = FAIL_AGAIN;
		end(f);
	} else {
		hand_over(f);
	}
}

static void chosen(struct job *j)
{
	struct fetch *f;

	if (!job_is_back(j, &f))
		return;
	f->blob_octets -= f->chosen_octets;
	f->blobs_left = f->n_blobs - f->next_blob;
	if (f->class != FAIL_NONE)
		end(f);
	else if (f->n_wants)
		fetch_ask_batch(f);
	else if (f->phase == FETCH_SMALL)
		go_on_small(f);
	else if (f->change)
		fetch_batch_came(f);
	else if (f->next_blob < f->n_blobs)
		fetch_next_messages(f);
	else
		seal(f);
}

static void begin_messages(struct fetch *f)
{
	if (proof_is_due(f)) {
		start_job(f, work_proof, proof_went_on);
		return;
	}
	f->blobs_left = f->n_blobs;
	if (f->fetched->bodies_later && f->n_blobs > 0 && !f->proof) { /* (F5) */
		f->large = true;
		start_job(f, work_mark, marked);
		return;
	}
	if (f->has_large_slot && !f->resumed && !f->proof && f->link->transfers.first)
		fetch_share_take(f); /* steps have brought them, and could not be applied */
	f->large |= f->user[0] && !proof_is_running(f) && !f->bodies_first && f->blob_octets > FETCH_SMALL_MAX;
	if (!f->has_large_slot && (f->blob_octets > SMALL_FETCH_BYTES || fetch_share_is_due(f))) {
		fetch_queue_park(f);
	} else if (f->resumed) {
		fetch_queue_remove(f);
		fetched_destroy(&f->fetched);
		f->phase = FETCH_FILL;
		f->large = true;
		DL_APPEND(f->link->fills, f);
		fetch_queue_run(f->link);
	} else if (f->large && !proof_is_running(f) && !f->bodies_first) {
		start_job(f, work_mark, marked);
	} else {
		f->phase = FETCH_SMALL;
		fetch_share_take(f);
		go_on_small(f);
	}
}

/* The ref has gone even if the link ended meanwhile, so nobody looks again: those who fetched over other links hear of it now. */
void fetch_sealed(struct fetch *f)
{
	f->working = false;
	if (f->link) {
		end(f);
		return;
	}
	if (f->resumed && f->class == FAIL_NONE)
		tell_filled(f);
	fetch_destroy(f);
}

static void seal(struct fetch *f)
{
	struct failure why;

	f->phase = FETCH_SEAL;
	if (f->link->filling == f)
		f->link->filling = NULL;
	if (f->large && f->n_lacking) {
		(void)fail_with(&why, FAIL_NOTFOUND, "%zu messages are also missing on the peer", f->n_lacking);
		fail_fetch(f, &why);
	} else if (f->large && f->beside) {
		f->class = FAIL_AGAIN;
		end(f);
	} else if (f->large) {
		fetch_queue_run(f->link);
		fetch_seal_run(f->peers);
	} else {
		end(f);
	}
}

/* Answers. ----------------------------------------------------------------------------------------------------------- */

static void filled_batch(struct task *t)
{
	struct change *c = (struct change *)((uint8_t *)t - offsetof(struct change, task));
	struct fetch *f = c->owner;
	enum fail class = c->result;
	struct failure why = c->why;

	f->peers->jobs--;
	f->working = false;
	change_destroy(&f->change);
	if (!f->link) {
		fetch_destroy(f);
	} else if (class != FAIL_NONE) {
		fail_fetch(f, &why);
	} else {
		f->link->filling = NULL;
		fetch_queue_run(f->link); /* (F1) */
	}
}

void fetch_batch_came(struct fetch *f)
{
	if (fetch_is_in_vain(f)) {
		fail_fetch(f, &f->why);
	} else if (f->phase == FETCH_TREES) {
		fetch_walk(f);
	} else if (f->phase == FETCH_SMALL) {
		go_on_small(f);
	} else {
		forget_wants(f);
		if (!f->change)
			f->change = change_create();
		partial_move(f, f->change);
		f->change->owner = f;
		f->change->task.run = filled_batch;
		f->change->home = f->peers->o.home;
		f->working = true;
		f->peers->jobs++;
		objstore_submit(f->store, f->change);
	}
}

/* Links. ------------------------------------------------------------------------------------------------------------- */

static struct fetch *fetch_create(struct peers *p, struct view user, const struct oid *commit)
{
	struct fetch *f = mem_zalloc(sizeof(*f));

	f->peers = p;
	f->number = ++p->begun;
	f->store = p->o.store;
	f->user = mem_str(user);
	f->commit = *commit;
	f->leaves_bodies = user.len > 0 && peers_leaves_bodies(p);
	return f;
}

void fetch_begin(struct link *l, const char *user, struct fetched *fetched)
{
	struct fetch *f = fetch_create(l->peers, view_str(user), &fetched->commit);

	f->link = l;
	f->fetched = fetched;
	f->doubted = fetched->doubted;
	f->background = fetched->background;
	if (l->access && projections_hold_more(l->peers->o.projections, &l->id))
		f->proof = proof_create(l->access, f);
	f->leaves_bodies &= !f->proof;
	f->uses_deltas = f->leaves_bodies || l->thin || !l->nearby;
	f->from_thin = l->thin;
	f->thin_lane = l->lane;
	walk_begin(f, &fetched->held);
	DL_APPEND(l->fetches, f);
	fetch_queue_run(l);
}

void peers_fetch(struct peers *p, unsigned slot, struct view user, struct fetched *fetched)
{
	struct link *l = p->slots[slot];
	char *name;

	if (!l) {
		p->o.host->fetched(p->o.host, slot, user, fetched, false);
		return;
	}
	name = mem_str(user);
	fetch_begin(l, name, fetched);
	mem_free(name);
}

/* The link ended before its state was ours: another fetch may have found nothing lacking meanwhile. */
static void mark_again(struct peers *p, struct view user)
{
	static const struct oid none;

	p->resume_ms = 0;
	start_job(fetch_create(p, user, &none), work_mark, marked); /* without a link it is for the ref alone */
}

void peers_fill(struct peers *p, unsigned slot, struct view user, const struct oid *commit, bool ours)
{
	struct link *l = p->slots[slot];
	struct fetch *f = l ? l->fills : NULL;

	while (f && !(f->phase == FETCH_HANDED && oid_equal(&f->commit, commit) && view_equal(user_of(f), user)))
		f = f->next;
	if (ours)
		ahead_release(p, user);
	if (!f && ours)
		mark_again(p, user);
	if (!f)
		return;
	if (!ours) {
		f->class = FAIL_AGAIN;
		end(f);
		return;
	}
	change_destroy(&f->offered);
	f->phase = f->large ? FETCH_FILL : FETCH_SEAL;
	if (f->large)
		fetch_queue_run(l);
	else
		seal(f);
}

bool fetch_brings(const struct link *l, struct view user)
{
	for (const struct fetch *f = l->fetches; f; f = f->next)
		if ((f->resumed || f->large) && view_equal(user_of(f), user))
			return true;
	for (const struct fetch *f = l->fills; f; f = f->next)
		if (f->large && view_equal(user_of(f), user))
			return true;
	return false;
}

/* What was submitted before the ref moved is in the user's state now; a fetch that is handed over later moves it again (F3). */
static void marked_again(struct job *j)
{
	static const struct oid none;
	struct fetch *f;

	if (!job_is_back(j, &f))
		return;
	if (f->class == FAIL_NONE && !account_head(f->store, user_of(f), &f->commit))
		f->class = fail_with(&f->why, FAIL_NOTFOUND, "there is no state for this user");
	if (f->class != FAIL_NONE) {
		end(f);
		return;
	}
	f->fetched = fetched_create(f->store, &f->commit, &f->commit);
	walk_begin(f, &none);
	fetch_queue_park(f);
}

void fetch_again(struct link *l, struct view user)
{
	static const struct oid none;
	struct fetch *f = fetch_create(l->peers, user, &none);

	f->link = l;
	f->resumed = true;
	f->run = FETCH_RUNNING;
	DL_APPEND(l->fetches, f);
	start_job(f, work_mark, marked_again);
}

static void leave(struct link *l, struct fetch **list)
{
	struct peers_host *h = l->peers->o.host;

	while (*list) {
		struct fetch *f = *list;

		*list = f->next;
		if (is_keepers(f) && !f->working) {
			h->fetched(h, l->slot, user_of(f), f->fetched, false);
			f->fetched = NULL;
		} else if (is_keepers(f)) {
			/* The job still reads it: the keeper is told with an empty one. */
			h->fetched(h, l->slot, user_of(f), fetched_create(f->store, &f->commit, &(struct oid){ { 0 } }),
				   false);
		}
		f->link = NULL;
		if (!f->working)
			fetch_destroy(f);
	}
}

void fetch_link_closed(struct link *l)
{
	bool had = l->fetches || l->fills;

	l->asked = l->filling = l->large_slot = NULL;
	leave(l, &l->fetches);
	leave(l, &l->fills);
	if (had) {
		fetch_seal_run(l->peers);
		resume_elsewhere(l);
	}
}
