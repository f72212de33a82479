/* The JSON that full nodes send each other: queries (admin/cluster_query.h), tasks (admin/remote/call.h) and reports
 * (services/system/node_report.h).  The node has a real store, and two peers that say what the input says.
 *
 * The first byte is 'q', 't' or 'c', and the first section (fuzz.h) goes with it:
 *
 *     q KIND     the next section is the request of a query.  An answer is JSON, and a failure has a text.
 *     t          the next sections are the frames of a call.  Its last frame, if it is an answer, is a JSON object.
 *     c N REPORT the Nth of `commands` runs, while both peers have published that report.  The next sections are their
 *                answers to queries, and their frames in calls.  With --json, the command prints JSON or nothing.
 *
 * Whatever dials another host, or runs a peer's command, is replaced. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "admin/cluster_query.h"
#include "admin/commands/import/background.h"
#include "admin/remote/protocol.h"
#include "lib/base/log.h"
#include "mailbox/users/placement.h"
#include "main/offline/stopped.h"
#include "replicate/cluster/user_stats.h"
#include "services/system/node_report.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define PEERS     2u
#define WORDS_MAX 5u
#define NULL_TEXT VIEW("(null)") /* what printf makes of a missing string */
#define HERE      "ada@example.org"
#define ELSEWHERE "bob@example.org"

static const char *const commands[][WORDS_MAX] = {
	{ "cluster", "status" },
	{ "cluster", "status", "--json" },
	{ "status" },
	{ "status", "--json" },
	{ "stats" },
	{ "stats", "--json" },
	{ "trace" },
	{ "trace", "--json" },
	{ "user", "list" },
	{ "user", "list", "--json" },
	{ "queue", "list" },
	{ "queue", "list", "--json" },
	{ "queue", "show", "00000000000000000000000000000001" },
	{ "queue", "drop", "00000000000000000000000000000001" },
	{ "share", "list" },
	{ "share", "list", "--json" },
	{ "seal", "status" },
	{ "seal", "status", "--json" },
	{ "import", "list" },
	{ "import", "list", "--json" },
	{ "split", "--dry-run" },
	{ "user", "where", ELSEWHERE },
	{ "sieve", "list", ELSEWHERE },
};

static const struct node_key peer_keys[PEERS] = { { { 1 } }, { { 2 } } };
static struct node_id peer_ids[PEERS];
static char folder[] = "/tmp/posthorn-fuzz-XXXXXX";
static struct conf *conf;
static struct node_host *host;
static struct limiter *limiter;
static struct view sections; /* that the peers have yet to send */
static struct buf printed, last_frame;

/* The peers. ------------------------------------------------------------------------------------------------------- */

enum fail open_to_holder(struct pass *p, const struct pass_request *r, struct pass_conn **out, struct failure *why)
	REPLACES(pass_open);
enum fail open_to_node(struct pass *p, const struct node_id *node, const struct pass_request *r, struct pass_conn **out,
		       struct failure *why) REPLACES(pass_open_node);
bool is_never_failing(struct pass *p, const struct node_id *node, struct failure *why) REPLACES(pass_is_failing);
const struct node_id *peer_of(const struct pass_conn *c) REPLACES(pass_peer);
enum fail keep_frame(struct pass_conn *c, struct view bytes, struct failure *why) REPLACES(pass_write_frame);
enum fail next_frame(struct pass_conn *c, struct buf *out, struct failure *why) REPLACES(pass_read_frame);
bool has_input(struct pass_conn *c, int timeout_ms) REPLACES(pass_await_input);
void release_call(struct pass_conn **c) REPLACES(pass_release);
void close_call(struct pass_conn **c) REPLACES(pass_close);
void skip_sleep(int ms) REPLACES(resumable_sleep);

/* A connection is the peer's id. */
enum fail open_to_node(struct pass *p, const struct node_id *node, const struct pass_request *r, struct pass_conn **out,
		       struct failure *why)
{
	(void)p, (void)r, (void)why;
	*out = (struct pass_conn *)&peer_ids[node_id_equal(node, &peer_ids[1])];
	return FAIL_NONE;
}

enum fail open_to_holder(struct pass *p, const struct pass_request *r, struct pass_conn **out, struct failure *why)
{
	return open_to_node(p, peer_ids, r, out, why);
}

bool is_never_failing(struct pass *p, const struct node_id *node, struct failure *why)
{
	(void)p, (void)node, (void)why;
	return false;
}

const struct node_id *peer_of(const struct pass_conn *c)
{
	return (const struct node_id *)c;
}

enum fail keep_frame(struct pass_conn *c, struct view bytes, struct failure *why)
{
	(void)c, (void)why;
	buf_clear(&last_frame);
	buf_put(&last_frame, bytes);
	return FAIL_NONE;
}

enum fail next_frame(struct pass_conn *c, struct buf *out, struct failure *why)
{
	(void)c;
	if (sections.len == 0)
		return fail_with(why, FAIL_LATER, "the connection was closed");
	buf_put(out, fuzz_take_section(&sections));
	return FAIL_NONE;
}

/* A check without a timeout asks whether the caller has hung up, which it does only at the end of the frames. */
bool has_input(struct pass_conn *c, int timeout_ms)
{
	(void)c;
	return timeout_ms > 0;
}

void release_call(struct pass_conn **c)
{
	*c = NULL;
}

void close_call(struct pass_conn **c)
{
	*c = NULL;
}

void skip_sleep(int ms)
{
	(void)ms;
}

static unsigned list_peers(struct node_host *h, struct peer_status *out, unsigned room)
{
	unsigned n = 0;

	(void)h;
	for (; n < PEERS && n < room; n++)
		out[n] = (struct peer_status){ .id = peer_ids[n], .name = "peer", .connected = true, .compared = true };
	return n;
}

static void ignore_ping(struct node_host *h)
{
	(void)h;
}

static void answer_query(struct node_host *h, struct peer_query *q)
{
	(void)h;
	for (unsigned i = 0; i < q->n; i++) {
		buf_init(&q->answers[i].body, QUERY_ANSWER_MAX);
		buf_put(&q->answers[i].body, fuzz_take_section(&sections));
	}
}

static void publish_reports(struct view text)
{
	const int64_t now_s = clock_unix_s(host->clock);

	for (unsigned i = 0; i < PEERS * NODE_REPORT_PIECES_MAX; i++) {
		const unsigned piece = i / PEERS;
		uint8_t name[NODE_ID_LEN + 1] = { [NODE_ID_LEN] = (uint8_t)piece };
		const struct fact fact = {
			.kind = FACT_REPORT,
			.subject = view_of(name, sizeof(name)),
			.text = view_sub(view_from(text, (size_t)piece * FACT_TEXT_MAX), 0, FACT_TEXT_MAX),
			.until_s = now_s + 60,
		};

		memcpy(name, peer_ids[i % PEERS].at, NODE_ID_LEN);
		(void)facts_note(host->facts, &fact, now_s);
	}
}

/* Replaced tasks. -------------------------------------------------------------------------------------------------- */

int skip_command(struct command_ctx *ctx, int argc, const char *const *argv) REPLACES(command_run);
int run_command(struct command_ctx *ctx, int argc, const char *const *argv) ORIGINAL(command_run);
remote_task skip_ports REPLACES(task_drill_ports);
remote_task skip_server REPLACES(task_drill_server);
cluster_query_handler skip_dialling REPLACES(pass_answer_dial_back);

int skip_command(struct command_ctx *ctx, int argc, const char *const *argv)
{
	(void)ctx;
	for (int i = 0; i < argc; i++)
		assert(argv[i]);
	return COMMAND_DONE;
}

enum fail skip_ports(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	(void)ctx, (void)request, (void)answer;
	return fail_with(why, FAIL_LATER, "there is no network");
}

enum fail skip_server(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	return skip_ports(ctx, request, answer, why);
}

enum fail skip_dialling(struct node_host *h, const json_t *request, json_t **answer, struct failure *why)
{
	(void)h;
	return skip_ports(NULL, request, answer, why);
}

/* The node. -------------------------------------------------------------------------------------------------------- */

static void must(enum fail f, const struct failure *why)
{
	if (f == FAIL_NONE)
		return;
	(void)fprintf(stderr, "%s\n", why->text);
	abort();
}

static void change(struct directory_op op)
{
	struct failure why;

	must(host->change(host, &op, &why), &why);
}

static void place(const char *user, const struct node_id *holder)
{
	const struct placement_edit edits[] = { { PLACE_MOVE, view_str(user), { 1, { *holder } } },
						{ PLACE_COMPLETE, view_str(user), { 1, { *holder } } } };

	for (unsigned i = 0; i < 2; i++)
		change((struct directory_op){ DIRECTORY_PLACE, .edits = &edits[i], .n_edits = 1 });
}

static void report_running(struct node_host *h, struct node_status *out)
{
	(void)h;
	*out = (struct node_status){ .running = true };
}

static void fill_directory(void)
{
	const struct node_id *me = identity_id(host->identity);

	change((struct directory_op){ DIRECTORY_DOMAIN_ADD, VIEW("example.org") });
	change((struct directory_op){ DIRECTORY_USER_ADD, VIEW(HERE) });
	change((struct directory_op){ DIRECTORY_USER_ADD, VIEW(ELSEWHERE) });
	change((struct directory_op){ DIRECTORY_NODE_FOUND, VIEW("north"), .id = *me,
				      .key = *identity_key(host->identity) });
	for (unsigned i = 0; i < PEERS; i++) {
		peer_ids[i] = node_id_of_key(&peer_keys[i]);
		change((struct directory_op){ DIRECTORY_NODE_ADD, view_str(i ? "east" : "south"), .id = peer_ids[i],
					      .other = *me, .key = peer_keys[i] });
	}
	place(ELSEWHERE, peer_ids);
}

static void create_node(void)
{
	char path[sizeof(folder) + sizeof("/conf")];
	struct failure why;
	struct disk *disk;
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/conf", folder);
	file = fopen(path, "w");
	assert(file && fprintf(file, "name = north.example.org\ndata = %s/data\n", folder) > 0 && fclose(file) == 0);
	must(conf_load(path, &conf, &why), &why);
	assert(mkdir(conf->data, 0700) == 0);
	must(disk_open_folder(conf->data, &disk, &why), &why);
	must(objstore_init(disk, &why), &why);
	disk->close_disk(&disk);
	must(identity_make(conf->data, &why), &why);
	must(stopped_open(conf, &host, &why), &why);
}

static int remove_entry(const char *path, const struct stat *s, int type, struct FTW *where)
{
	(void)s, (void)type, (void)where;
	return remove(path);
}

static void remove_folder(void)
{
	(void)nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	static const struct limiter_limits limits = { "tasks", 1, 1 };

	(void)argc, (void)argv;
	log_set_level(LOG_ERROR);
	assert(mkdtemp(folder) && atexit(remove_folder) == 0);
	create_node();
	fill_directory();
	host->status = report_running;
	host->peers = list_peers;
	host->ping = ignore_ping;
	host->query = answer_query;
	host->pass = (struct pass *)host;
	host->user_stats = user_stats_open(host);
	host->imports = background_imports_create(host);
	limiter = limiter_create(&limits, host->clock);
	buf_init(&printed, SIZE_MAX);
	buf_init(&last_frame, SIZE_MAX);
	return 0;
}

/* One input. ------------------------------------------------------------------------------------------------------- */

static bool is_json(struct view text, size_t flags)
{
	json_t *json = text.len > 0 ? json_loadb((const char *)text.at, text.len, flags | JSON_ALLOW_NUL, NULL) : NULL;

	json_decref(json);
	return json != NULL;
}

static void serve_query(struct view kind)
{
	struct failure why = { 0 };

	if (cluster_query_answer(host, kind, fuzz_take_section(&sections), &printed, &why) == FAIL_NONE)
		assert(is_json(buf_view(&printed), JSON_DECODE_ANY));
	else
		assert(why.text[0]);
}

static void serve_call(void)
{
	remote_serve(host, limiter, (struct pass_conn *)peer_ids);
	if (last_frame.len > 0 && last_frame.at[0] == REMOTE_ANSWER)
		assert(is_json(view_from(buf_view(&last_frame), 1), 0));
}

static void keep_output(struct command_ctx *ctx, struct view text)
{
	(void)ctx;
	buf_put(&printed, text);
}

static void drop_output(struct command_ctx *ctx, struct view text)
{
	(void)ctx, (void)text;
}

static bool is_never_gone(struct command_ctx *ctx)
{
	(void)ctx;
	return false;
}

static void ask_peers(struct view head)
{
	const char *const *words = commands[fuzz_take_byte(&head) % (sizeof(commands) / sizeof(commands[0]))];
	struct command_ctx ctx = { host, .out = keep_output, .err = drop_output, .gone = is_never_gone };
	int n = 0;

	while (words[n])
		n++;
	publish_reports(head);
	(void)run_command(&ctx, n, words);
	if (printed.len > 0 && strcmp(words[n - 1], "--json") == 0)
		assert(is_json(buf_view(&printed), 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view head;
	uint8_t kind;

	sections = view_of(data, len);
	kind = fuzz_take_byte(&sections);
	head = fuzz_take_section(&sections);
	buf_clear(&printed);
	buf_clear(&last_frame);
	host->facts = facts_create();
	if (kind == 'q')
		serve_query(head);
	else if (kind == 't')
		serve_call();
	else
		ask_peers(head);
	facts_destroy(&host->facts);
	assert(view_search(buf_view(&printed), 0, NULL_TEXT) == SIZE_MAX ||
	       view_search(view_of(data, len), 0, NULL_TEXT) != SIZE_MAX);
	return 0;
}
