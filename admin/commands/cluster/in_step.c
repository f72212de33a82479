/* admin/commands/cluster/in_step.c - compares the mail of the nodes (in_step.h). */
#include "admin/commands/cluster/in_step.h"

#include <stdio.h>
#include <xxhash.h>

#include "lib/base/json_get.h"
#include "mailbox/account_ref.h"
#include "objstore/oid_list.h"
#include "objstore/oid_set.h"
#include "objstore/repair.h"

#include "lib/base/banned.h"

/* Answering. ------------------------------------------------------------------------------------------------------- */

/* The heads of this node's accounts, summed up for each other full member that holds them. */
struct head_sums {
	const struct directory *directory;
	struct head_sum {
		struct node_id member;
		uint64_t sum;
	} *at;
	size_t n;
	struct oid_set unused; /* heads that are left out */
};

/* A former holder's copy counts until it is erased: it may have mail that the holders lack. */
static void add_head(void *sums, const char *ref, const struct oid *id)
{
	const uint64_t hash = XXH3_64bits_withSeed(id->at, OID_LEN, XXH3_64bits(ref, strlen(ref)));
	struct head_sums *s = sums;
	struct buf user;

	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(ref, &user) && !oid_set_find(&s->unused, id))
		for (struct head_sum *each = s->at; each && each < s->at + s->n; each++)
			each->sum += directory_holds(s->directory, &each->member, buf_view(&user)) ? hash : 0;
	buf_finish(&user);
}

static void list_head(void *heads, const char *ref, const struct oid *id)
{
	(void)ref;
	oid_list_add(heads, id);
}

/* An account's first state is never sent, so only the nodes on which the account was opened have it. */
static void find_first_states(struct objstore *store, struct oid_set *out)
{
	struct oid_list heads = { 0 };
	struct commit commit;
	struct buf bytes;

	objstore_each_ref(store, OBJSTORE_MAIL, list_head, &heads);
	buf_init(&bytes, COMMIT_LEN_MAX);
	for (size_t i = 0; i < heads.n; i++) {
		buf_clear(&bytes);
		if (objstore_read(store, &heads.at[i], NULL, &bytes, NULL) == FAIL_NONE &&
		    commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE &&
		    view_search(commit.message, 0, VIEW("\nOp: first\n")) != SIZE_MAX)
			(void)oid_set_add(out, &heads.at[i], NULL);
	}
	buf_finish(&bytes);
	oid_list_finish(&heads);
}

static json_t *sum_heads(struct node_host *h, bool skips_unused)
{
	struct directory *d = h->directory(h);
	const size_t n_nodes = directory_count(d, DIRECTORY_NODES);
	struct head_sums sums = { d, mem_array(n_nodes + 1, sizeof(sums.at[0])), 0 };
	json_t *json = json_object();
	struct directory_node n;

	for (size_t i = 0; i < n_nodes; i++)
		if (directory_node_at(d, i, &n) && !n.left && n.n_grants == 0 &&
		    !node_id_equal(&n.id, identity_id(h->identity)))
			sums.at[sums.n++] = (struct head_sum){ n.id, 0 };
	oid_set_init(&sums.unused, rng_u64(h->rng));
	if (skips_unused)
		find_first_states(h->store, &sums.unused);
	objstore_each_ref(h->store, OBJSTORE_MAIL, add_head, &sums);
	oid_set_finish(&sums.unused);
	for (const struct head_sum *each = sums.at; each && each < sums.at + sums.n; each++)
		(void)json_object_set_new(json, node_hex(&each->member).s,
					  json_sprintf("%016llx", (unsigned long long)each->sum));
	mem_free(sums.at);
	directory_unref(&d);
	return json;
}

static void count_incomplete(void *count, const char *ref, const struct oid *id)
{
	(void)id;
	*(unsigned *)count += ref[strlen(OBJSTORE_PARTIAL)] != '%'; /* those are no user's */
}

static void inspect_store(struct objstore *store, struct in_step *out)
{
	objstore_each_ref(store, OBJSTORE_PARTIAL, count_incomplete, &out->incomplete);
	out->is_damaged = objstore_known_damage(store) == DAMAGE_OBJECTS;
}

static bool is_complete(const struct in_step *s)
{
	return s->incomplete == 0 && !s->is_damaged;
}

enum fail in_step_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	/* The sums come first: a state is committed with its bodies, or after the mark. */
	json_t *sums = sum_heads(h, json_is_true(json_object_get(request, "used")));
	struct in_step own = { 0 };

	(void)why;
	inspect_store(h->store, &own);
	*answer = json_pack("{s:s, s:b, s:o}", "id", node_hex(identity_id(h->identity)).s, "complete",
			    is_complete(&own), "sums", sums);
	return FAIL_NONE;
}

/* Comparing. ------------------------------------------------------------------------------------------------------- */

static const json_t *answer_of(const struct cluster_answers *answers, const struct node_id *id)
{
	for (unsigned i = 0; i < answers->n; i++)
		if (strcmp(json_get_string(answers->at[i].json, "id"), node_hex(id).s) == 0)
			return answers->at[i].json;
	return NULL;
}

static bool have_same_heads(const json_t *a, const json_t *b)
{
	return json_equal(json_object_get(json_object_get(a, "sums"), json_get_string(b, "id")),
			  json_object_get(json_object_get(b, "sums"), json_get_string(a, "id")));
}

/* Compares the answers from number `first` on; 0 is this node's. */
static bool do_differ(const struct cluster_answers *answers, unsigned first)
{
	for (unsigned i = first; i < answers->n; i++)
		for (unsigned k = first; k < i; k++)
			if (answers->at[i].json && answers->at[k].json &&
			    !have_same_heads(answers->at[i].json, answers->at[k].json))
				return true;
	return false;
}

/* Leaving out the unused accounts costs a read for each account, so that is asked for only if the heads differ. */
static void query_heads(struct node_host *h, struct cluster_answers *out)
{
	json_t *request;

	cluster_query(h, IN_STEP_QUERY, NULL, out);
	if (!do_differ(out, 0))
		return;
	cluster_answers_finish(out);
	request = json_pack("{s:b}", "used", true);
	cluster_query(h, IN_STEP_QUERY, request, out);
	json_decref(request);
}

/* True if, as far as this node knows, nothing is on its way in either direction. */
static bool is_quiet(const struct peer_status *p)
{
	return p->connected && !p->is_comparing && p->behind_changes == 0 && p->incoming_users == 0 &&
	       p->incoming_messages == 0;
}

/* Adds the peers that have not answered the query, if their answer to a PING shows them in step. */
static void compare_by_link(struct node_host *h, const struct cluster_answers *answers, unsigned room,
			    struct in_step *out)
{
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	unsigned n;

	h->ping(h);
	n = h->peers(h, peers, room);
	for (const struct peer_status *p = peers; p && p < peers + n; p++)
		if (!answer_of(answers, &p->id) && is_quiet(p) && p->differing_users == 0 && p->is_complete)
			out->same[out->n_same++] = p->id;
	mem_free(peers);
}

static void compare_quiet(struct node_host *h, const struct peer_status *peers, unsigned n, struct in_step *out)
{
	struct cluster_answers answers;
	bool needs_ping = false;

	query_heads(h, &answers);
	for (const struct peer_status *p = peers; p && p < peers + n; p++) {
		const json_t *theirs = answer_of(&answers, &p->id);

		needs_ping |= !theirs && is_quiet(p);
		if (is_quiet(p) && json_is_true(json_object_get(theirs, "complete")) &&
		    have_same_heads(answers.at[0].json, theirs))
			out->same[out->n_same++] = p->id;
	}
	if (needs_ping)
		compare_by_link(h, &answers, n, out);
	out->others_differ = do_differ(&answers, 1);
	cluster_answers_finish(&answers);
}

void in_step_compare(struct node_host *h, const struct peer_status *peers, unsigned n, struct in_step *out)
{
	bool any_quiet = false;

	*out = (struct in_step){ .same = mem_array(2 * (size_t)n + 1, sizeof(out->same[0])) };
	inspect_store(h->store, out);
	for (unsigned i = 0; i < n; i++)
		any_quiet |= is_quiet(&peers[i]);
	if (any_quiet && is_complete(out))
		compare_quiet(h, peers, n, out);
	out->is_everywhere = is_complete(out) && !out->others_differ;
	for (unsigned i = 0; i < n; i++)
		out->is_everywhere &= in_step_with(out, &peers[i].id);
}

void in_step_finish(struct in_step *s)
{
	mem_free(s->same);
	*s = (struct in_step){ 0 };
}

bool in_step_with(const struct in_step *s, const struct node_id *peer)
{
	for (unsigned i = 0; i < s->n_same; i++)
		if (node_id_equal(&s->same[i], peer))
			return true;
	return false;
}
