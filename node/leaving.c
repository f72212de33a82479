/* node/leaving.c - before a node leaves (leaving.h): the steps of replicate/membership.h, "Leaving". */
#include "node/leaving.h"

#include <unistd.h>

#include "lib/base/progname.h"
#include "lib/base/resumable.h"
#include "mailbox/users/placement.h"
#include "replicate/account_copy.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/links.h"
#include "replicate/query.h"
#include "replicate/verifier.h"
#include "mailbox/escape.h"
#include "node/worker_peers.h"

#include "lib/base/banned.h"

#define USERS_PREFIX   "refs/mail/"
#define LOOK_MS        20    /* between looks */
#define VERDICT_MS     100   /* between queries while the heir reads */
#define LOOKS_MAX      500u  /* in which no user more was found there */
#define QUERIES_MAX    3u    /* attempts, because a busy heir may answer late */
#define USERS_OPEN_MAX 256u  /* kept in memory for this at a time by a worker; ours */

struct user {
	char *name;
	bool there;
	struct worker_user *at; /* while it is looked at */
	unsigned looks;
};

struct hand_over {
	struct node *node;
	const struct node_id *heir;
	struct directory *directory;
	struct user *users;
	size_t n;
	size_t missing;   /* that the heir did not have at the last look … */
	const char *one;  /* … such as this one */
	bool unlinked;
	struct oid occasion; /* random; for the query `verify` */
	bool is_unverified; /* the heir had nothing to read yet of some account */
	int64_t linked_ms; /* steady: since when the link of L1 stands */
};

static void note_user(void *ctx, const char *ref, const struct oid *id)
{
	struct hand_over *h = ctx;
	struct buf name;

	(void)id;
	buf_init(&name, USER_NAME_MAX);
	if (unescape_name(&name, view_from(view_str(ref), strlen(USERS_PREFIX))) &&
	    directory_may_have(h->directory, &h->node->id, buf_view(&name))) {
		h->users = mem_grow(h->users, h->n + 1, sizeof(h->users[0]));
		h->users[h->n++] = (struct user){ .name = mem_str(buf_view(&name)) };
	}
	buf_finish(&name);
}

/* All that have mail here, also those that the directory has no more; and those that have yet to be handed over. */
static void begin(struct hand_over *h, struct node *n, const struct node_id *heir)
{
	*h = (struct hand_over){ .node = n, .heir = heir, .directory = node_directory(n) };
	objstore_each_ref(n->store, USERS_PREFIX, note_user, h);
}

static void finish(struct hand_over *h)
{
	for (size_t i = 0; i < h->n; i++)
		mem_free(h->users[i].name);
	mem_free(h->users);
	directory_unref(&h->directory);
}

/* The heir's confirmation counts only for an account that it is meant to keep. */
static enum fail check_account(const struct hand_over *h, const struct directory *d, struct view name, struct failure *why)
{
	const enum placement_role own = placement_role(d, &h->node->id, name);
	const char *me = h->node->host->name;

	if (own != PLACEMENT_NONE && placement_role(d, h->heir, name) >= own)
		return FAIL_NONE;
	if (directory_is_thin(d, &h->node->id)) /* which cannot be drained */
		return fail_with(why, FAIL_REFUSED,
				 "it does not hold %.*s.  When `%s cluster status` shows 0 under BEHIND, stop this node, and "
				 "run on a server: posthorn cluster remove %s",
				 VIEW_FMT(name), called(), me);
	if (own == PLACEMENT_NONE)
		return fail_with(why, FAIL_REFUSED, "this node has yet to hand over %.*s; to wait for that: %s cluster drain %s",
				 VIEW_FMT(name), called(), me);
	return fail_with(why, FAIL_REFUSED, "it does not hold %.*s; move the users first: %s cluster drain %s",
			 VIEW_FMT(name), called(), me);
}

/* Includes this node's users without an account, who may get mail at any moment. */
static enum fail check_placement(const struct hand_over *h, struct failure *why)
{
	struct directory *d = node_directory(h->node);
	const bool is_used = placement_is_used(d);
	enum fail f = FAIL_NONE;

	for (size_t i = 0; is_used && f == FAIL_NONE && i < h->n; i++)
		f = check_account(h, d, view_str(h->users[i].name), why);
	for (size_t i = 0; is_used && f == FAIL_NONE && i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view name = directory_record(d, DIRECTORY_USERS, i)->name;

		if (directory_holds(d, &h->node->id, name))
			f = check_account(h, d, name, why);
	}
	directory_unref(&d);
	return f;
}

/* (L3) of replicate/membership.h */
static void look_at(struct hand_over *h, struct worker *w, struct user *u, unsigned slot)
{
	if (!u->at)
		u->at = worker_use(w, view_str(u->name));
	u->there = parting_look(worker_user_keeper(u->at), slot, &u->looks);
	if (u->there) {
		worker_release(w, &u->at);
		return;
	}
	h->missing++;
	h->one = u->name;
}

static void look(struct worker *w, void *ctx)
{
	struct hand_over *h = ctx;
	unsigned slot = exchange_slot(&w->exchange, h->heir), open = 0;

	h->unlinked |= slot == PEERS_MAX;
	for (size_t i = 0; !h->unlinked && i < h->n && open < USERS_OPEN_MAX; i++) {
		struct user *u = &h->users[i];

		if (u->there || worker_of_user(h->node, view_str(u->name)) != w)
			continue;
		look_at(h, w, u, slot);
		open += !u->there;
	}
}

static void let_go(struct worker *w, void *ctx)
{
	struct hand_over *h = ctx;

	for (size_t i = 0; i < h->n; i++)
		if (worker_of_user(h->node, view_str(h->users[i].name)) == w)
			worker_release(w, &h->users[i].at);
}

static size_t count_there(const struct hand_over *h)
{
	size_t n = 0;

	for (size_t i = 0; i < h->n; i++)
		n += h->users[i].there;
	return n;
}

static enum fail wait_for_states(struct hand_over *h, struct failure *why)
{
	size_t there = 0;
	unsigned looks = 0;

	do {
		if (looks)
			resumable_sleep(LOOK_MS);
		h->missing = 0;
		worker_peers_ask(h->node, look, h);
		looks = count_there(h) > there ? 1 : looks + 1;
		there = count_there(h);
	} while (!h->unlinked && h->missing && looks < LOOKS_MAX);
	worker_peers_ask(h->node, let_go, h);
	if (h->unlinked)
		return fail_with(why, FAIL_LATER, "the connection to it was closed");
	if (h->missing)
		return fail_with(why, FAIL_LATER, "it lacks the latest state of %zu of %zu users, including %s",
				 h->n - there, h->n, h->one);
	return FAIL_NONE;
}

/* Asks the heir about the next users, from number `first` on, whose names follow `head`.  The caller finishes the
 * answer's body. */
static struct peer_answer query_heir(const struct hand_over *h, struct view kind, struct view head, size_t first)
{
	struct peer_answer answer = { .id = *h->heir };
	struct peer_query query = { .kind = kind, .answers = &answer, .n = 1 };
	struct buf request;

	buf_init(&request, QUERY_REQUEST_MAX);
	buf_put(&request, head);
	for (size_t i = first; i < h->n && i < first + COPIES_USERS_MAX; i++)
		account_copy_put_name(&request, view_str(h->users[i].name));
	query.request = buf_view(&request);
	h->node->host->query(h->node->host, &query);
	buf_finish(&request);
	return answer;
}

static enum fail fail_unreliable(struct failure *why)
{
	return fail_with(why, FAIL_LATER, "its store is damaged, or its bucket is failing");
}

/* FAIL_AGAIN: the heir is still reading.  FAIL_CORRUPT: it has met damage that this node cannot repair. */
static enum fail ask_verdicts(struct hand_over *h, size_t first, struct failure *why)
{
	struct peer_answer answer = query_heir(h, VERIFY_QUERY, view_of(h->occasion.at, OID_LEN), first);
	unsigned worst = VERDICT_INTACT;

	for (size_t i = 0; i < answer.body.len; i++)
		worst = answer.body.at[i] > worst ? answer.body.at[i] : worst;
	buf_finish(&answer.body);
	h->is_unverified |= worst == VERDICT_INCOMPLETE;
	if (answer.why.class != FAIL_NONE)
		return fail_with(why, FAIL_LATER, "%s", answer.why.text);
	if (worst == VERDICT_READING)
		return FAIL_AGAIN;
	return worst < VERDICT_READING ? FAIL_NONE : FAIL_CORRUPT;
}

/* Waits until the heir has read all accounts (V1). */
static enum fail await_verdicts(struct hand_over *h, struct failure *why)
{
	unsigned failures = 0;

	h->is_unverified = false;
	for (size_t first = 0; first < h->n;) {
		const enum fail f = ask_verdicts(h, first, why);

		failures = f == FAIL_LATER ? failures + 1 : 0;
		if (f == FAIL_CORRUPT)
			return fail_unreliable(why);
		if (failures == QUERIES_MAX)
			return f;
		if (f == FAIL_NONE)
			first += COPIES_USERS_MAX;
		else
			resumable_sleep(VERDICT_MS);
	}
	return FAIL_NONE;
}

/* The heir's condition is the same for all accounts that it has, so one query is enough. */
static enum fail ask_condition(const struct hand_over *h, bool *is_unreliable, struct failure *why)
{
	struct peer_answer answer = query_heir(h, COPIES_QUERY, VIEW_NONE, 0);
	struct account_copy copy;

	for (struct view rest = buf_view(&answer.body); rest.len > 0 && account_copy_take(&rest, &copy);) {
		*is_unreliable |= copy.condition == COPY_UNRELIABLE;
		account_copy_finish(&copy);
	}
	buf_finish(&answer.body);
	return answer.why.class == FAIL_NONE ? FAIL_NONE : fail_with(why, FAIL_LATER, "%s", answer.why.text);
}

/* An heir confirms states even if it cannot read their messages. */
static enum fail check_store(const struct hand_over *h, struct failure *why)
{
	bool is_unreliable = false;
	enum fail f = ask_condition(h, &is_unreliable, why);

	for (unsigned i = 1; f != FAIL_NONE && i < QUERIES_MAX; i++)
		f = ask_condition(h, &is_unreliable, why);
	return is_unreliable ? fail_unreliable(why) : f;
}

static enum fail ask_heir(struct hand_over *h, struct failure *why)
{
	uint64_t users;
	int64_t linked_ms;
	enum fail f = check_placement(h, why);

	if (f != FAIL_NONE)
		return f;
	f = links_lacking(h->node->links, h->heir, &users, &linked_ms, why);
	return f == FAIL_NONE ? parting_check(&h->linked_ms, users, linked_ms, why) : f;
}

/* An account may have been created, or have arrived, before changes were held back. */
static void list_again(struct hand_over *h)
{
	const int64_t linked_ms = h->linked_ms;
	const bool is_unverified = h->is_unverified;
	const struct oid occasion = h->occasion;

	finish(h);
	begin(h, h->node, h->heir);
	h->linked_ms = linked_ms;
	h->is_unverified = is_unverified;
	h->occasion = occasion;
}

static void hold(struct worker *w, void *ctx)
{
	(void)ctx;
	exchange_hold_leaving(&w->exchange, true);
}

static void go_on(struct worker *w, void *ctx)
{
	(void)ctx;
	exchange_hold_leaving(&w->exchange, false);
}

static enum fail take_step(struct hand_over *h, enum parting step, struct failure *why)
{
	switch (step) {
	case PARTING_ASK:
		if (ask_heir(h, why) != FAIL_NONE || await_verdicts(h, why) != FAIL_NONE)
			return why->class;
		return check_store(h, why);
	case PARTING_ASK_AGAIN:
		if (h->is_unverified && await_verdicts(h, why) != FAIL_NONE)
			return why->class;
		return ask_heir(h, why);
	case PARTING_HOLD:
		worker_peers_ask(h->node, hold, NULL);
		list_again(h);
		return FAIL_NONE;
	case PARTING_STATES:
		return wait_for_states(h, why);
	case PARTING_LEAVE:
		break;
	}
	return FAIL_NONE;
}

enum fail leaving_hand_over(struct node *n, const struct node_id *heir, struct failure *why)
{
	struct hand_over h;
	enum fail f = FAIL_NONE;

	if (atomic_exchange(&n->leaving, true))
		return fail_with(why, FAIL_CONFLICT, "another `posthorn cluster leave` is already waiting for it");
	begin(&h, n, heir);
	n->rng->fill(n->rng, h.occasion.at, OID_LEN);
	for (enum parting step = PARTING_ASK; f == FAIL_NONE && step < PARTING_LEAVE; step++)
		f = take_step(&h, step, why);
	if (f != FAIL_NONE)
		leaving_take_back(n);
	finish(&h);
	return f;
}

void leaving_take_back(struct node *n)
{
	worker_peers_ask(n, go_on, NULL);
	atomic_store(&n->leaving, false);
}
