/* A DAV request: the first byte chooses the method, then come the URL, the value of the header fields, and the body.
 * No account can be opened, so it reaches the principals, the directory, the inbox and the outbox, and the parsers of
 * all methods.  Every response in XML must be well-formed.  A query's filter is also tested on an event. */
#include "davd/filter.h"
#include "groupware/free_busy.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define EVENT                                                                                                          \
	"BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:a\nDTSTAMP:20270101T000000Z\nSUMMARY:K\xc3\xb6ln\\, b\n"                   \
	"ATTENDEE;PARTSTAT=ACCEPTED;TYPE=a,b:mailto:a@example.org\nBEGIN:VALARM\nACTION:DISPLAY\nEND:VALARM\n"         \
	"END:VEVENT\nEND:VCALENDAR\n"

enum fail open_nothing(struct node_host *host, const struct groupware_access *access, struct groupware_account **out,
		       struct failure *why) REPLACES(groupware_open);
enum fail always_overlap(struct collection *c, const struct resource *r, const struct ical_window *window, bool *out,
			 struct failure *why) REPLACES(resource_overlaps);
enum fail find_all_free(struct node_host *host, const struct free_busy_question *q, struct arena *arena,
			struct busy_periods *out, struct failure *why) REPLACES(free_busy_of_address);
enum fail load_nothing(struct objstore *s, const struct oid *commit, const struct directory *known,
		       struct directory **out, struct failure *why) REPLACES(directory_load_commit);

static struct directory *directory;

enum fail open_nothing(struct node_host *host, const struct groupware_access *access, struct groupware_account **out,
		       struct failure *why)
{
	(void)host;
	(void)out;
	return fail_with(why, FAIL_LATER, "%.*s is unavailable", VIEW_FMT(access->owner));
}

enum fail always_overlap(struct collection *c, const struct resource *r, const struct ical_window *window, bool *out,
			 struct failure *why)
{
	(void)c;
	(void)r;
	(void)why;
	assert(window->range.from <= window->range.to);
	*out = true;
	return FAIL_NONE;
}

enum fail find_all_free(struct node_host *host, const struct free_busy_question *q, struct arena *arena,
			struct busy_periods *out, struct failure *why)
{
	(void)host;
	(void)arena;
	(void)why;
	assert(q->range.from < q->range.to);
	*out = (struct busy_periods){ 0 };
	return FAIL_NONE;
}

enum fail load_nothing(struct objstore *s, const struct oid *commit, const struct directory *known,
		       struct directory **out, struct failure *why)
{
	(void)s;
	(void)commit;
	(void)known;
	(void)out;
	return fail_with(why, FAIL_NOTFOUND, "there is no such commit");
}

static struct directory *lend_directory(struct node_host *h)
{
	(void)h;
	return directory_ref(directory);
}

static bool reserve(struct davd_host *h, size_t total)
{
	(void)h;
	(void)total;
	return true;
}

static void change_directory(struct directory_op op)
{
	struct change *c = change_create();
	struct directory *next;

	op.time = FUZZ_NOW_S;
	op.node = VIEW("node.example.org");
	assert(directory_apply(directory, &op, &next, c, NULL) == FAIL_NONE);
	directory_unref(&directory);
	directory = next;
	change_destroy(&c);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const struct view users[] = { VIEW("a@example.org"), VIEW("b@example.org") };

	(void)argc;
	(void)argv;
	directory = directory_empty();
	change_directory((struct directory_op){ DIRECTORY_DOMAIN_ADD, VIEW("example.org") });
	change_directory((struct directory_op){ DIRECTORY_USER_ADD, users[0] });
	change_directory((struct directory_op){ DIRECTORY_USER_ADD, users[1] });
	change_directory((struct directory_op){ DIRECTORY_ALIAS_ADD, VIEW("all@example.org"), .targets = users,
						.n_targets = 2 });
	return 0;
}

static void test_filter(struct view body)
{
	const struct resource event = { .uid = VIEW("a"), .kind = ICAL_EVENT };
	struct dav_call call = { .response = &(struct davd_response){ 0 } };
	struct dav_item item = { &call, &(struct dav_target){ DAV_CALENDAR }, &event, .text = VIEW(EVENT) };
	const struct xml_element *root;
	const struct dav_filter *filter;
	bool matches;

	arena_init(&call.arena);
	arena_init(&call.scratch);
	if (xml_read(body, &call.arena, &root, NULL) == FAIL_NONE &&
	    dav_filter_read(&call, xml_find(root, "filter"), true, &filter) == FAIL_NONE)
		assert(dav_filter_test(filter, NULL, &item, &matches) == FAIL_NONE);
	arena_finish(&call.scratch);
	arena_finish(&call.arena);
}

static void check_response(const struct davd_response *r)
{
	const struct xml_element *root;
	struct failure why;
	struct arena arena;

	assert(r->status >= 200 && r->status < 600 && (r->type || r->body->len == 0));
	arena_init(&arena);
	if (r->type && strcmp(r->type, TYPE_XML) == 0 && xml_read(buf_view(r->body), &arena, &root, &why) != FAIL_NONE)
		assert(!strstr(why.text, "malformed"));
	arena_finish(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static const enum http_method methods[] = { HTTP_PROPFIND,   HTTP_REPORT, HTTP_PROPPATCH, HTTP_MKCOL,
						    HTTP_MKCALENDAR, HTTP_POST,   HTTP_GET,       HTTP_PUT,
						    HTTP_DELETE,     HTTP_MOVE };
	struct node_host node = { .clock = clock_system(), .directory = lend_directory };
	struct davd_host host = { &node, VIEW("a@example.org"), .reserve = reserve };
	struct view input = view_of(data, len);
	struct davd_request r = { .method = methods[(fuzz_take_byte(&input) & 15) % 10] };
	struct buf body;
	struct davd_response response = { .body = &body };

	r.target = fuzz_take_section(&input);
	r.depth = r.destination = r.prefer = r.if_none_match = fuzz_take_section(&input);
	r.body = input;
	buf_init(&body, SIZE_MAX);
	davd_run(&host, &r, &response);
	check_response(&response);
	buf_finish(&body);
	if (r.method == HTTP_REPORT)
		test_filter(r.body);
	return 0;
}
