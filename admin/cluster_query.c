/* admin/cluster_query.c - the kinds of queries between nodes, and their encoding as JSON. */
#include "admin/cluster_query.h"

#include <stdio.h>

#include "admin/backup/share.h"
#include "admin/commands/cluster/departure.h"
#include "admin/commands/cluster/in_step.h"
#include "admin/commands/cluster/site_move_job.h"
#include "admin/commands/trace/trace_query.h"
#include "admin/commands/users/last_logins.h"
#include "admin/placement/copies.h"
#include "replicate/cluster/pass_node.h"
#include "replicate/erasure/erasure_query.h"
#include "services/system/stats.h"

#include "lib/base/banned.h"

static enum fail answer_ping(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	(void)h;
	(void)request;
	(void)why;
	*answer = json_true();
	return FAIL_NONE;
}

static const struct query_kind {
	const char *name;
	cluster_query_handler *answer;
} kinds[] = {
	{ PASS_DIAL_BACK_QUERY, pass_answer_dial_back },
	{ "ping", answer_ping },
	{ "copies", copies_answer },
	{ SUCCESSOR_QUERY, departure_answer_successor },
	{ SITE_MOVE_QUERY, site_move_answer },
	{ ERASURE_QUERY_KIND, erasure_query_answer },
	{ "trace", trace_query_answer },
	{ TRACE_SEARCH_QUERY, trace_query_answer },
	{ BACKUP_SIZE_QUERY, backup_size_answer },
	{ "logins", last_logins_answer },
	{ "stats", stats_answer },
	{ IN_STEP_QUERY, in_step_answer },
};

static enum fail answer_here(struct node_host *h, struct view kind, const json_t *request, json_t **answer,
			     struct failure *why)
{
	for (const struct query_kind *k = kinds; k < kinds + sizeof(kinds) / sizeof(kinds[0]); k++)
		if (view_equal(kind, view_str(k->name)))
			return k->answer(h, request, answer, why);
	return fail_with(why, FAIL_NOTFOUND, "it runs an older release; upgrade it");
}

static int append(const char *text, size_t len, void *out)
{
	buf_put(out, view_of(text, len));
	return buf_fits(out) ? 0 : -1;
}

/* Leaves `out` refused if the text does not fit. */
static void encode(const json_t *json, struct buf *out)
{
	(void)json_dump_callback(json, append, out, JSON_COMPACT | JSON_ENCODE_ANY);
}

static json_t *decode(struct view text)
{
	return text.len ? json_loadb((const char *)text.at, text.len, JSON_DECODE_ANY, NULL) : NULL;
}

enum fail cluster_query_answer(void *host, struct view kind, struct view request, struct buf *out, struct failure *why)
{
	json_t *decoded = decode(request), *answer = NULL;
	enum fail f = decoded ? answer_here(host, kind, decoded, &answer, why)
			      : fail_with(why, FAIL_REFUSED, "the query is not valid JSON");

	if (f == FAIL_NONE)
		encode(answer, out);
	json_decref(answer);
	json_decref(decoded);
	return f;
}

/* Appends the other full members to `out`, and to the query. */
static void list_peers(struct node_host *h, const struct directory *d, struct peer_query *q,
		       struct cluster_answers *out)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n) || n.left || n.n_grants > 0 ||
		    node_id_equal(&n.id, identity_id(h->identity)))
			continue;
		q->answers[q->n++].id = n.id;
		snprintf(out->at[out->n++].node, sizeof(out->at[0].node), "%.*s", VIEW_FMT(n.name));
	}
}

static void ask_peers(struct node_host *h, struct peer_query *q, const json_t *request, struct cluster_answer *out)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	encode(request ? request : json_null(), &text);
	q->request = buf_view(&text);
	h->query(h, q);
	for (unsigned i = 0; i < q->n; i++) {
		struct peer_answer *a = &q->answers[i];

		out[i].why = a->why;
		out[i].json = decode(buf_view(&a->body));
		if (a->why.class == FAIL_NONE && !out[i].json)
			(void)fail_with(&out[i].why, FAIL_REFUSED, "its answer is not valid JSON");
		buf_finish(&a->body);
	}
	buf_finish(&text);
}

void cluster_query(struct node_host *h, const char *kind, const json_t *request, struct cluster_answers *out)
{
	struct directory *d = h->directory(h);
	size_t room = directory_count(d, DIRECTORY_NODES) + 1;
	struct peer_query q = { .kind = view_str(kind), .answers = mem_zalloc(room * sizeof(q.answers[0])) };
	bool is_limited = directory_is_limited(d, identity_id(h->identity));

	*out = (struct cluster_answers){ .at = mem_zalloc(room * sizeof(out->at[0])), .n = 1 };
	snprintf(out->at[0].node, sizeof(out->at[0].node), "%s", h->name);
	list_peers(h, d, &q, out);
	directory_unref(&d);
	out->at[0].why.class =
		answer_here(h, q.kind, request ? request : json_null(), &out->at[0].json, &out->at[0].why);
	for (unsigned i = 1; i < out->n; i++) {
		if (!h->query)
			(void)fail_with(&out->at[i].why, FAIL_LATER, "this node is stopped");
		else if (is_limited)
			(void)fail_with(&out->at[i].why, FAIL_REFUSED, "it answers only nodes that hold all users");
	}
	if (h->query && !is_limited && q.n > 0)
		ask_peers(h, &q, request, out->at + 1);
	mem_free(q.answers);
}

void cluster_answers_finish(struct cluster_answers *answers)
{
	for (unsigned i = 0; i < answers->n; i++)
		json_decref(answers->at[i].json);
	mem_free(answers->at);
	*answers = (struct cluster_answers){ 0 };
}
