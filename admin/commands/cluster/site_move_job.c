#include "admin/commands/cluster/site_move_job.h"

#include <pthread.h>

#include "admin/commands/cluster/departure.h"
#include "admin/commands/cluster/site_move_steps.h"
#include "admin/health/monitor.h"
#include "lib/base/clock_steady.h"
#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "mailbox/users/placement.h"
#include "services/dns/dns_table.h"

#include "lib/base/banned.h"

#define IDLE_S      10    /* between looks for a move that has come by replication; ours */
#define UNLINKED_MS 20000 /* without the new server, after which clients are to come back here; ours */

struct site_move_job {
	struct node_host *host;
	struct periodic *periodic;
	struct stamp began; /* of the line `hands-to` to which the memory belongs */
	struct site_move_memory memory;
	pthread_mutex_t lock; /* for `report` */
	json_t *report;
};

/* Reports. --------------------------------------------------------------------------------------------------------- */

/* A server that has never had a peer is not in the directory. */
static json_t *name_of(struct node_host *host, const struct directory *d, const struct node_id *id)
{
	struct directory_node node;

	return json_make_text(directory_node(d, id, &node) ? node.name : view_str(host->name));
}

/* Returns what the stored lines say, without any steps. */
static json_t *outline(struct node_host *host, const struct site_move *m)
{
	struct directory *d = host->directory(host);
	const bool is_known = m->phase != SITE_MOVE_NONE;
	const char *state = m->phase == SITE_MOVE_RUNNING ? "running" : is_known ? "done" : "none";
	struct directory_node from;
	const bool is_drained = is_known && directory_node(d, &m->from, &from) && placement_drain(&from) == DRAIN_DONE;
	json_t *report = json_pack("{s:s, s:o, s:o, s:b, s:b, s:n, s:[], s:[], s:[], s:n, s:[]}", "state", state,
				   "from", is_known ? name_of(host, d, &m->from) : json_null(), "to",
				   is_known && m->has_target ? name_of(host, d, &m->to) : json_null(), "stays",
				   m->phase == SITE_MOVE_STAYED, "drained", is_drained, "step", "steps", "waits",
				   "records", "progress", "notes");

	directory_unref(&d);
	return report;
}

static bool is_needed(const struct site_move_round *r, enum site_step step)
{
	if (!r->memory->stays)
		return true;
	if (step == SITE_STEP_DRAIN)
		return record_has(r->move.record, SITE_MOVE_DRAIN_KEY, VIEW("yes"));
	return !site_steps[step].is_for_leaving;
}

static bool is_skipped(const struct site_move_round *r, enum site_step step)
{
	return site_steps[step].may_skip &&
	       record_has(r->move.record, SITE_MOVE_SKIP_KEY, view_str(site_steps[step].name));
}

static json_t *list_steps(const struct site_move_round *r)
{
	const enum site_step current = r->memory->step;
	json_t *steps = json_array();

	for (enum site_step i = 0; i < SITE_STEPS; i++) {
		const char *state = i == current       ? "current"
				    : is_skipped(r, i) ? "skipped"
				    : i < current      ? "done"
						       : "pending";

		if (is_needed(r, i))
			(void)json_array_append_new(steps,
						    json_pack("{s:s, s:s, s:b}", "name", site_steps[i].name, "state",
							      state, "may_skip", site_steps[i].may_skip));
	}
	return steps;
}

/* Takes over `notes`, which has the note on laptops. */
static json_t *make_report(struct site_move_round *r, json_t *notes)
{
	const enum site_step step = r->memory->step;
	json_t *report = outline(r->host, &r->move), *unused;
	const char *note;

	if (r->memory->stays) /* the laptops keep their server */
		(void)json_array_clear(notes);
	json_object_foreach(r->memory->notes, note, unused)
		(void)json_array_append_new(notes, json_string(note));
	(void)json_object_update_new(
		report, json_pack("{s:s, s:b, s:s?, s:o, s:O, s:O, s:O?, s:o}", "state",
				  step < SITE_STEPS ? "running" : "done", "stays", r->memory->stays, "step",
				  step < SITE_STEPS ? site_steps[step].name : NULL, "steps", list_steps(r), "waits",
				  r->waits, "records", r->records, "progress", r->progress, "notes", notes));
	return report;
}

/* Takes over `report`, which may be NULL. */
static void publish(struct site_move_job *job, json_t *report)
{
	pthread_mutex_lock(&job->lock);
	json_decref(job->report);
	job->report = report;
	pthread_mutex_unlock(&job->lock);
}

json_t *site_move_own_report(struct node_host *host)
{
	struct site_move_job *job = host->health ? health_monitor_site_move(host->health) : NULL;
	json_t *copy;

	if (!job)
		return NULL;
	pthread_mutex_lock(&job->lock);
	copy = json_deep_copy(job->report);
	pthread_mutex_unlock(&job->lock);
	return copy;
}

enum fail site_move_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	(void)request;
	(void)why;
	*answer =
		json_pack("{s:s, s:o?}", "id", node_hex(identity_id(h->identity)).s, "report", site_move_own_report(h));
	return FAIL_NONE;
}

/* Replaces the outline by the old server's own report, if it has one. */
static void ask_old_server(struct node_host *host, const struct site_move *m, json_t *report)
{
	const char *from = json_get_string(report, "from");
	struct cluster_answers answers;
	const json_t *answer;
	json_t *theirs;

	cluster_query(host, SITE_MOVE_QUERY, NULL, &answers);
	answer = departure_find_answer(&answers, &m->from);
	theirs = json_object_get(answer, "report");
	if (!host->peers)
		(void)json_object_set_new(report, "waits",
					  json_pack("[{s:s, s:o}]", "problem", "this node is stopped", "fix",
						    json_sprintf("start it: %s", called_start())));
	else if (!answer)
		(void)json_object_set_new(
			report, "waits",
			json_pack(
				"[{s:o, s:s}]", "problem", json_sprintf("%s is not connected", from), "fix",
				"start it, and the move goes on; if it is lost, or says that it has left, remove it"));
	else if (strcmp(json_get_string(theirs, "state"), "running") == 0)
		(void)json_object_update_existing(report, theirs);
	cluster_answers_finish(&answers);
}

/* A node that has left cannot read the stored lines any more. */
enum fail site_move_report(struct node_host *host, json_t **out, struct failure *why)
{
	struct site_move m;
	const enum fail f = site_move_read(host, &m, why);
	json_t *report = f == FAIL_NONE             ? outline(host, &m)
			 : site_move_has_left(host) ? site_move_own_report(host)
						    : NULL;

	if (f == FAIL_NONE && m.phase == SITE_MOVE_RUNNING)
		ask_old_server(host, &m, report);
	site_move_finish(&m);
	if (!report)
		return f;
	*out = report;
	return FAIL_NONE;
}

/* A round. --------------------------------------------------------------------------------------------------------- */

static void forget(struct site_move_memory *memory)
{
	json_decref(memory->notes);
	*memory = (struct site_move_memory){ .notes = json_object() };
}

static void find_new_server(struct site_move_round *r)
{
	const unsigned room = (unsigned)directory_count(r->directory, DIRECTORY_NODES);
	struct peer_status *peers = arena_alloc(&r->arena, (room + 1) * sizeof(peers[0]));
	struct directory_node node;

	if (!r->move.has_target || !directory_node(r->directory, &r->move.to, &node))
		return;
	r->to = arena_str(&r->arena, node.name);
	r->to_id = arena_str(&r->arena, view_str(node_hex(&node.id).s));
	for (unsigned i = 0, n = r->host->peers(r->host, peers, room); i < n; i++)
		if (node_id_equal(&peers[i].id, &node.id) && peers[i].connected && directory_node_is_server(&node))
			r->link = &peers[i];
}

static void go_back(struct site_move_memory *memory, enum site_step step)
{
	if (memory->step > step)
		memory->step = step;
}

/* While the new server is away, the shared name must lead here again. */
static void await_link(struct site_move_round *r)
{
	const int64_t now_ms = clock_steady_ms(r->host->clock);
	struct directory_node node;

	if (r->memory->unlinked_ms == 0)
		r->memory->unlinked_ms = now_ms;
	if (now_ms - r->memory->unlinked_ms >= UNLINKED_MS && site_move_set(r, '-', DNS_UNLISTED_KEY, "yes")) {
		r->memory->published_ms = 0;
		go_back(r->memory, SITE_STEP_DNS);
	}
	if (directory_node(r->directory, &r->move.to, &node) && directory_node_is_server(&node)) {
		site_move_wait(r, "%s is not connected", r->to);
		site_move_fix(r, "check that it runs and can be reached; the move then goes on");
	} else {
		site_move_wait(r, "%s is no longer a server of this cluster", r->to);
		site_move_fix(r, "cancel the move: %s site move --cancel", called());
	}
}

/* A verdict may arrive at any step. */
static void decide_staying(struct site_move_round *r)
{
	const struct departure_abilities needed =
		departure_find_abilities(r->host, &r->move.from, DEPARTURE_IF_LACKING);
	const bool stays = r->link && (needed.accepts || needed.serves);

	if (stays != r->memory->stays)
		go_back(r->memory, SITE_STEP_SETTINGS);
	r->memory->stays = stays;
}

/* True if the step is done.  A skipped step is still taken once, for what it can do by itself. */
static bool take_step(struct site_move_round *r, enum site_step step)
{
	if (is_needed(r, step))
		site_steps[step].take(r);
	if (r->move.phase != SITE_MOVE_RUNNING || (json_array_size(r->waits) > 0 && !is_skipped(r, step)))
		return false;
	(void)json_array_clear(r->waits);
	(void)json_array_clear(r->records);
	json_decref(r->progress);
	r->progress = NULL;
	return true;
}

static void take_steps(struct site_move_round *r)
{
	struct site_move_memory *memory = r->memory;
	const enum site_step before = memory->step;

	memory->unlinked_ms = 0;
	if (memory->step <= SITE_STEP_TTL) /* a new `client_host`, or a changed record, undoes these steps */
		go_back(memory, SITE_STEP_CERTIFICATE);
	while (memory->step < SITE_STEPS && !cancel_is_set(r->cancel)) {
		decide_staying(r);
		if (!take_step(r, memory->step))
			break;
		memory->step++;
	}
	if (memory->step < SITE_STEP_TTL)
		memory->published_ms = 0;
	if (memory->step != before && memory->step < SITE_STEPS)
		log_say(LOG_INFO, "site-move-step", "to", r->to, "step", site_steps[memory->step].name, NULL);
}

/* The move must end for good: a router that forwards the ports one day is no reason for this server to leave. */
static void end_by_staying(struct site_move_round *r)
{
	if (!site_move_set(r, '-', DNS_UNLISTED_KEY, "yes") || !site_move_set(r, '+', SITE_MOVE_STAGE_KEY, "stayed"))
		r->memory->step = SITE_STEP_SETTINGS;
}

/* The laptops are counted first, because leaving ends all links. */
static json_t *run_round(struct site_move_round *r)
{
	json_t *notes = json_array();

	find_new_server(r);
	departure_list_laptops(r->host, notes);
	if (!site_move_set(r, '-', SITE_MOVE_STAGE_KEY, "leave")) /* after a crash in that step */
		return make_report(r, notes);
	if (r->to && !r->link)
		await_link(r);
	else
		take_steps(r);
	if (r->memory->step == SITE_STEPS && r->memory->stays)
		end_by_staying(r);
	if (r->memory->step == SITE_STEPS)
		log_say(LOG_INFO, "site-moved", "to", r->to, "meaning",
			r->memory->stays ? "this server stays, since the Internet cannot reach the new one"
					 : "this server has left the cluster",
			NULL);
	return make_report(r, notes);
}

static struct stamp stamp_of_move(const struct record *record)
{
	const struct record_line *line = record->lines;

	while (!view_equal(line->key, VIEW(SITE_MOVE_TO_KEY)))
		line++;
	return line->stamp;
}

static void advance(struct site_move_job *job, struct site_move_round *r)
{
	const struct stamp began = stamp_of_move(r->move.record);
	const int64_t start_ms = clock_steady_ms(r->host->clock);

	if (!stamp_equal(began, job->began))
		forget(&job->memory);
	job->began = began;
	arena_init(&r->arena);
	r->directory = r->host->directory(r->host);
	r->waits = json_array();
	r->records = json_array();
	publish(job, run_round(r));
	if (job->memory.step < SITE_STEPS) /* with many domains or users, a round takes long */
		periodic_next_in(job->periodic, (site_steps[job->memory.step].pause_s * 1000L) +
							clock_steady_ms(r->host->clock) - start_ms);
	json_decref(r->progress);
	json_decref(r->records);
	json_decref(r->waits);
	directory_unref(&r->directory);
	arena_finish(&r->arena);
}

/* The last report of a node that has left stays until it is stopped. */
static void run_site_move_job(void *ctx)
{
	struct site_move_job *job = ctx;
	struct site_move_round r = { job->host, periodic_cancel(job->periodic), .memory = &job->memory };
	struct failure why;

	if (!node_host_is_draining(job->host) && site_move_read_own(job->host, &r.move, &why) == FAIL_NONE) {
		if (r.move.phase == SITE_MOVE_RUNNING)
			advance(job, &r);
		else
			publish(job, NULL);
	}
	site_move_finish(&r.move);
}

struct site_move_job *site_move_job_create(struct node_host *host)
{
	const struct periodic_job periodic = { .name = "site-move", .interval_s = IDLE_S, .run = run_site_move_job };
	struct site_move_job *job = mem_zalloc(sizeof(*job));

	job->host = host;
	forget(&job->memory);
	pthread_mutex_init(&job->lock, NULL);
	scheduler_add(host->scheduler, periodic, job, &job->periodic);
	return job;
}

void site_move_job_destroy(struct site_move_job **job)
{
	json_decref((*job)->report);
	json_decref((*job)->memory.notes);
	pthread_mutex_destroy(&(*job)->lock);
	mem_free(*job);
	*job = NULL;
}

void site_move_job_wake(struct site_move_job *job)
{
	periodic_wake(job->periodic);
}
