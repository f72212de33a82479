/* admin/in_step.c - compares the mail of the nodes (in_step.h). */
#include "admin/in_step.h"

#include <stdio.h>
#include <xxhash.h>

#include "mailbox/account_ref.h"
#include "objstore/repair.h"

#include "lib/base/banned.h"

/* Answering. ------------------------------------------------------------------------------------------------------- */

/* The heads of this node's accounts, summed up for each other full member that holds them. */
struct head_sums {
	const struct directory *directory;
	struct head_sum {
		struct node_id member;
		uint64_t sum;
	} * at;
	size_t n;
};

/* A former holder's copy counts until it is erased: it may have mail that the holders lack. */
static void add_head(void *sums, const char *ref, const struct oid *id)
{
	const uint64_t hash = XXH3_64bits_withSeed(id->at, OID_LEN, XXH3_64bits(ref, strlen(ref)));
	struct head_sums *s = sums;
	struct buf user;

	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(ref, &user))
		for (struct head_sum *each = s->at; each && each < s->at + s->n; each++)
			each->sum += directory_holds(s->directory, &each->member, buf_view(&user)) ? hash : 0;
	buf_finish(&user);
}

static json_t *sum_heads(struct node_host *h)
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
	objstore_each_ref(h->store, OBJSTORE_MAIL, add_head, &sums);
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
	json_t *sums = sum_heads(h); /* first: a state is committed with its bodies, or after the mark */
	struct in_step own = { 0 };

	(void)request;
	(void)why;
	inspect_store(h->store, &own);
	*answer = json_pack("{s:s, s:b, s:o}", "id", node_hex(identity_id(h->identity)).s, "complete",
			    is_complete(&own), "sums", sums);
	return FAIL_NONE;
}

/* Comparing. ------------------------------------------------------------------------------------------------------- */

/* Returns the id of the node that gave the answer; "" if it is no valid answer. */
static const char *id_of(const json_t *answer)
{
	const char *id = json_string_value(json_object_get(answer, "id"));

	return id ? id : "";
}

static const json_t *answer_of(const struct cluster_answers *answers, const struct node_id *id)
{
	for (unsigned i = 0; i < answers->n; i++)
		if (strcmp(id_of(answers->at[i].json), node_hex(id).s) == 0)
			return answers->at[i].json;
	return NULL;
}

static bool have_same_heads(const json_t *a, const json_t *b)
{
	return json_equal(json_object_get(json_object_get(a, "sums"), id_of(b)),
			  json_object_get(json_object_get(b, "sums"), id_of(a)));
}

static bool do_others_differ(const struct cluster_answers *answers)
{
	for (unsigned i = 1; i < answers->n; i++)
		for (unsigned k = 1; k < i; k++)
			if (answers->at[i].json && answers->at[k].json &&
			    !have_same_heads(answers->at[i].json, answers->at[k].json))
				return true;
	return false;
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

	cluster_query(h, IN_STEP_QUERY, NULL, &answers);
	for (const struct peer_status *p = peers; p && p < peers + n; p++) {
		const json_t *theirs = answer_of(&answers, &p->id);

		needs_ping |= !theirs && is_quiet(p);
		if (is_quiet(p) && json_is_true(json_object_get(theirs, "complete")) &&
		    have_same_heads(answers.at[0].json, theirs))
			out->same[out->n_same++] = p->id;
	}
	if (needs_ping)
		compare_by_link(h, &answers, n, out);
	out->others_differ = do_others_differ(&answers);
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
