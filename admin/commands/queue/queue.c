/* admin/commands/queue/queue.c - `queue list` and `queue show`. */
#include "admin/commands/queue/queue.h"

#include <stdlib.h>

#include "admin/commands/queue/queue_heading.h"
#include "admin/commands/queue/queue_status.h"
#include "admin/paging.h"
#include "lib/base/limits.h"
#include "lib/base/units.h"
#include "mailbox/table.h"
#include "queue/schedule.h"
#include "queue/steps.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

#define ID_SHOWN 10u         /* digits of an id in a list: collisions are rare among 100,000 messages */
#define PIECE    (64u << 10) /* minimum bytes of a list that are written together */

/* The list. -------------------------------------------------------------------------------------------------------- */

void queue_listing_flush(struct queue_listing *l)
{
	l->ctx->out(l->ctx, buf_view(&l->out));
	buf_clear(&l->out);
}

void queue_listing_begin(struct queue_listing *l, struct command_ctx *ctx, bool json)
{
	*l = (struct queue_listing){ .ctx = ctx, .now = clock_unix_s(ctx->host->clock), .json = json };
	buf_init(&l->out, PIECE + 16 * RECORD_LEN_MAX); /* one message may be that long as JSON */
	if (json)
		buf_puts(&l->out, "[");
}

void queue_listing_end(struct queue_listing *l)
{
	if (l->json)
		buf_puts(&l->out, l->shown ? "\n]\n" : "]\n");
	queue_listing_flush(l);
	buf_finish(&l->out);
}

void queue_listing_put_json(struct queue_listing *l, json_t *json)
{
	char *text = json_dumps(json, JSON_COMPACT);

	buf_puts(&l->out, l->shown ? ",\n" : "\n");
	buf_puts(&l->out, text);
	free(text);
	json_decref(json);
}

void queue_listing_count(struct queue_listing *l)
{
	l->shown++;
	if (l->out.len >= PIECE)
		queue_listing_flush(l);
}

/* Appends the recipient's status.  The record shows an attempt only from the final dot on, so the node is asked. */
static void put_status(struct node_host *host, const struct queue_found *f, const struct queue_recipient *r,
		       int64_t now, struct buf *b)
{
	if (r->state == QUEUE_PENDING && queue_due(r, now) <= now && queue_found_is_sending(host, f, r))
		buf_printf(b, "sending: attempt %u is in progress", r->tries + 1);
	else if (f->entry.spool.len > 0 && r->state == QUEUE_PENDING && r->tries == 0)
		buf_puts(b, "spooled: waiting for a server that holds the user");
	else
		queue_put_status(r, now, b);
}

static json_t *json_recipient(struct node_host *host, const struct queue_found *f, const struct queue_recipient *r,
			      int64_t now)
{
	struct buf text;
	json_t *json;

	buf_init(&text, RECORD_LEN_MAX);
	put_status(host, f, r, now, &text);
	json = json_pack("{s:o, s:s, s:o, s:I, s:o, s:o, s:o, s:o}", "address", json_make_text(r->address), "state",
			 queue_state_name(r->state), "at", json_make_time(r->at), "tries", (json_int_t)r->tries,
			 "route", json_make_text(r->route), "through", json_make_optional(r->through), "answer",
			 json_make_text(r->answer), "text", json_make_text(buf_view(&text)));
	buf_finish(&text);
	return json;
}

/* Returns the address whose alias or script has forwarded the message; empty if it is no forward. */
static struct view forwarded_for(struct node_host *host, const struct queue_entry *e, struct user_address *room)
{
	if (e->passed.by_alias)
		return e->passed.address;
	*room = user_address(host, e->passed.address);
	return view_str(room->s);
}

static json_t *json_entry(struct node_host *host, const struct queue_found *f, int64_t now)
{
	struct user_address room;
	const struct view alias = forwarded_for(host, &f->entry, &room);
	json_t *to = json_array();

	for (unsigned i = 0; i < f->entry.n; i++)
		(void)json_array_append_new(to, json_recipient(host, f, &f->entry.to[i], now));
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "id", json_make_text(f->entry.id), "user",
			 json_make_text(view_str(user_address(host, f->user).s)), "from", json_make_text(f->entry.from),
			 "created", json_make_time(f->entry.created), "node", json_make_text(f->entry.owner),
			 "forwarded_for", json_make_optional(alias), "to", to);
}

static void put_recipient(const struct queue_listing *l, const struct queue_found *f, const struct queue_recipient *r,
			  struct buf *b)
{
	buf_puts(b, "  ");
	printable_put(b, r->address);
	buf_puts(b, "  ");
	put_status(l->ctx->host, f, r, l->now, b);
	buf_putc(b, '\n');
}

static bool is_open(const struct queue_recipient *r)
{
	return r->state == QUEUE_PENDING || r->state == QUEUE_HELD || r->state == QUEUE_DOT || queue_needs_dsn(r);
}

static void put_text(struct queue_listing *l, const struct queue_found *f)
{
	struct buf *b = &l->out;

	buf_put(b, view_sub(f->entry.id, 0, ID_SHOWN));
	buf_puts(b, "  from ");
	printable_put(b, f->entry.from.len ? f->entry.from : VIEW("<>"));
	buf_puts(b, ", ");
	queue_put_time(f->entry.created, l->now, b);
	buf_putc(b, '\n');
	for (unsigned i = 0; i < f->entry.n; i++)
		if (is_open(&f->entry.to[i]))
			put_recipient(l, f, &f->entry.to[i], b);
}

static void list_one(void *arg, const struct queue_found *f)
{
	struct queue_listing *l = arg;

	if (queue_entry_is_complete(&f->entry))
		return;
	if (l->json)
		queue_listing_put_json(l, json_entry(l->ctx->host, f, l->now));
	else
		put_text(l, f);
	queue_listing_count(l);
}

/* Selecting messages. ---------------------------------------------------------------------------------------------- */

static void note_named(void *arg, const struct queue_found *f)
{
	struct queue_named *named = arg;

	if (named->n++ == 0)
		queue_place_init(&named->place, f, &named->arena);
}

/* True if the word is a queue id or a prefix of one. */
static bool is_id(const char *word)
{
	size_t len = strlen(word);

	return len > 0 && len <= QUEUE_ID_LEN && strspn(word, "0123456789abcdefABCDEF") == len;
}

enum fail queue_find_named(struct command_ctx *ctx, const char *word, struct queue_named *out, struct failure *why)
{
	uint8_t id[QUEUE_ID_LEN];
	size_t len = strlen(word);
	struct failure trouble;
	enum fail f;

	for (size_t i = 0; i < len && i < sizeof(id); i++)
		id[i] = ascii_lower((uint8_t)word[i]);
	if (!is_id(word))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a queue ID; to list the queue: %s queue list", word,
				 called());
	f = queue_gather(ctx, NULL, view_of(id, len), note_named, out, &trouble);
	if (out->n > 1)
		return fail_with(why, FAIL_REFUSED, "%u messages begin with %s: give more digits", out->n, word);
	if (out->n == 1)
		return FAIL_NONE;
	if (f != FAIL_NONE)
		return fail_with(why, f, "%s", trouble.text);
	return fail_with(why, FAIL_NOTFOUND, "no message %s in the queue; to list the queue: %s queue list", word,
			 called());
}

/* Calls each() for the message that the word names. */
static enum fail each_named(struct command_ctx *ctx, const char *word,
			    void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why)
{
	struct queue_named named = { 0 };
	enum fail f;

	arena_init(&named.arena);
	f = queue_find_named(ctx, word, &named, why);
	if (f == FAIL_NONE)
		f = queue_place_visit(ctx, &named.place, each, arg, why);
	queue_place_finish(&named.place);
	arena_finish(&named.arena);
	return f;
}

/* Calls each() for the messages that the words name, or for all.  A word is a user, an alias or an id; "ada" can be
 * both, and then the user wins.  Returns the exit code. */
static int each_listed(struct command_ctx *ctx, const struct command_args *args,
		       void (*each)(void *arg, const struct queue_found *f), void *arg)
{
	int code = COMMAND_DONE;
	struct failure why;

	if (args->n == 0 && queue_gather(ctx, NULL, VIEW_NONE, each, arg, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	for (int i = 0; i < args->n; i++) {
		enum fail f = queue_gather(ctx, args->words[i], VIEW_NONE, each, arg, &why);

		if (f == FAIL_NOTFOUND && is_id(args->words[i]))
			f = each_named(ctx, args->words[i], each, arg, &why);
		if (f != FAIL_NONE)
			code = command_refused(ctx, &why);
	}
	return code;
}

static void put_message(struct command_ctx *ctx, const struct queue_found *f, struct buf *b)
{
	struct queue_heading h;

	queue_heading_init(&h);
	if (queue_heading_read(ctx, f, &h)) {
		buf_puts(b, h.is_private ? "subject: (not shown for a sealed user)" : "subject: ");
		printable_put(b, buf_view(&h.subject));
		buf_printf(b, "\nsize: %s\n", units_size(h.size).s);
		if (h.id.len > 0) {
			buf_puts(b, "Message-ID: ");
			printable_put(b, buf_view(&h.id));
			buf_putc(b, '\n');
		}
	} else if (!oid_is_none(&f->entry.blob)) {
		buf_puts(b, "the message itself is not on this node yet\n");
	}
	queue_heading_finish(&h);
}

/* As json_entry, plus details from the message, which are null if it is not on this node. */
static json_t *json_message(struct command_ctx *ctx, const struct queue_found *f)
{
	json_t *json = json_entry(ctx->host, f, clock_unix_s(ctx->host->clock));
	struct queue_heading h;
	bool is_here;

	queue_heading_init(&h);
	is_here = queue_heading_read(ctx, f, &h);
	(void)json_object_set_new(json, "message_id", json_make_optional(buf_view(&h.id)));
	(void)json_object_set_new(json, "subject",
				  is_here && !h.is_private ? json_make_text(buf_view(&h.subject)) : json_null());
	(void)json_object_set_new(json, "size", is_here ? json_integer((json_int_t)h.size) : json_null());
	queue_heading_finish(&h);
	return json;
}

static void put_node(struct command_ctx *ctx, struct view owner, struct buf *b)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_node node;
	struct node_id id;

	buf_puts(b, "node: ");
	if (owner.len == 0)
		buf_puts(b, "any sending node");
	else if (node_id_of_hex(owner, &id) && directory_node(d, &id, &node))
		printable_put(b, node.name);
	else
		printable_put(b, owner);
	buf_putc(b, '\n');
	directory_unref(&d);
}

static void show_one(void *arg, const struct queue_found *f)
{
	struct queue_listing *l = arg;
	struct buf b;

	if (l->json) {
		queue_listing_put_json(l, json_message(l->ctx, f));
		queue_listing_count(l);
		return;
	}
	buf_init(&b, 4 * RECORD_LEN_MAX);
	buf_printf(&b, "%sid: %.*s\nfrom: ", l->shown ? "\n" : "", VIEW_FMT(f->entry.id));
	printable_put(&b, f->entry.from.len ? f->entry.from : VIEW("<>"));
	if (f->entry.passed.address.len > 0) {
		struct user_address room;

		buf_puts(&b, "\nforwarded for: ");
		printable_put(&b, forwarded_for(l->ctx->host, &f->entry, &room));
	}
	buf_puts(&b, "\naccepted: ");
	queue_put_time(f->entry.created, l->now, &b);
	buf_putc(&b, '\n');
	put_node(l->ctx, f->entry.owner, &b);
	put_message(l->ctx, f, &b);
	for (unsigned i = 0; i < f->entry.n; i++) {
		put_recipient(l, f, &f->entry.to[i], &b);
		if (f->entry.to[i].answer.len == 0)
			continue;
		buf_puts(&b, "    ");
		printable_put(&b, f->entry.to[i].answer);
		answer_put_stage(&b, f->entry.to[i].answer, f->entry.to[i].stage);
		buf_putc(&b, '\n');
	}
	buf_put(&l->out, buf_view(&b));
	buf_finish(&b);
	queue_listing_count(l);
}

/* A single message is printed as an object, not as an array. */
static void show_json(void *arg, const struct queue_found *f)
{
	(void)command_json(arg, json_message(arg, f));
}

static int run_queue_show(struct command_ctx *ctx, const struct command_args *args)
{
	int code = COMMAND_DONE;
	struct failure why;
	struct queue_listing l;

	if (args->n == 1 && args->given[OPTION_JSON])
		return each_named(ctx, args->words[0], show_json, ctx, &why) == FAIL_NONE ? code
											  : command_refused(ctx, &why);
	queue_listing_begin(&l, ctx, args->given[OPTION_JSON]);
	for (int i = 0; i < args->n; i++)
		if (each_named(ctx, args->words[i], show_one, &l, &why) != FAIL_NONE)
			code = command_refused(ctx, &why);
	queue_listing_end(&l);
	return code;
}

COMMAND(queue_show, "queue show", HELP_QUEUE, NO_HOLDER,
	.run = run_queue_show, .words = "ID…", .least = 1, .most = IDS_MAX,
	.options = TAKES(OPTION_JSON),
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ADMINS },
	.summary = "show the delivery status for each recipient",
	.details = "ID is an ID from queue list, or a prefix of it.");

/* A part of the list (paging.h). ----------------------------------------------------------------------------------- */

enum queue_key { QUEUE_KEY_CREATED, QUEUE_KEY_FROM, QUEUE_KEY_TO };

static bool is_match(const struct paging *p, const struct queue_entry *e)
{
	for (unsigned i = 0; i < e->n; i++)
		if (paging_matches(p, e->to[i].address) || paging_matches(p, e->to[i].answer))
			return true;
	return paging_matches(p, e->from) || paging_matches(p, e->id);
}

/* Only the messages on the page are read again, and formatted. */
static void add_match(void *arg, const struct queue_found *f)
{
	const struct queue_entry *e = &f->entry;
	struct paging *p = arg;
	struct queue_place *match;
	struct paging_row row = { 0 };

	if (queue_entry_is_complete(e) || !is_match(p, e))
		return;
	match = arena_alloc(&p->arena, sizeof(*match));
	queue_place_init(match, f, &p->arena);
	row.item = match;
	if (p->key == QUEUE_KEY_CREATED)
		row.number = e->created;
	else if (p->key == QUEUE_KEY_FROM)
		row.text = arena_copy(&p->arena, e->from);
	else if (p->key == QUEUE_KEY_TO && e->n > 0)
		row.text = arena_copy(&p->arena, e->to[0].address);
	paging_add(p, row);
}

struct queue_page {
	struct command_ctx *ctx;
	json_t *rows;
};

static void add_to_page(void *arg, const struct queue_found *f)
{
	struct queue_page *page = arg;

	(void)json_array_append_new(page->rows, json_message(page->ctx, f));
}

/* Calls each() for the messages on the page, except those that have left the queue since they were found. */
static int each_on_page(struct command_ctx *ctx, struct paging *p, void (*each)(void *arg, const struct queue_found *f),
			void *arg)
{
	const struct paging_row *rows;
	const size_t n = paging_select(p, &rows);
	struct failure why;

	for (size_t i = 0; i < n; i++) {
		const enum fail f = queue_place_visit(ctx, rows[i].item, each, arg, &why);

		if (f != FAIL_NONE && f != FAIL_NOTFOUND)
			return command_failed(ctx, &why);
	}
	return COMMAND_DONE;
}

static int print_page(struct command_ctx *ctx, struct paging *p, bool as_json)
{
	struct queue_page page = { .ctx = ctx };
	struct queue_listing l;
	int code;

	if (as_json && p->has_offset) {
		page.rows = json_array();
		code = each_on_page(ctx, p, add_to_page, &page);
		(void)command_json(ctx, paging_json(p, page.rows));
		return code;
	}
	queue_listing_begin(&l, ctx, as_json);
	code = each_on_page(ctx, p, list_one, &l);
	queue_listing_end(&l);
	return code;
}

static int list_part(struct command_ctx *ctx, const struct command_args *args)
{
	static const char *const keys[] = {
		[QUEUE_KEY_CREATED] = "created", [QUEUE_KEY_FROM] = "from", [QUEUE_KEY_TO] = "to", NULL
	};
	struct failure why;
	struct paging p;
	int found, printed;

	if (paging_init(&p, args, keys, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	found = each_listed(ctx, args, add_match, &p);
	printed = print_page(ctx, &p, args->given[OPTION_JSON]);
	for (size_t i = 0; i < p.total; i++)
		queue_place_finish((struct queue_place *)p.rows[i].item);
	paging_finish(&p);
	return found != COMMAND_DONE ? found : printed;
}

/* The whole list is printed as it is found, so its size does not matter. */
static int run_queue_list(struct command_ctx *ctx, const struct command_args *args)
{
	struct queue_listing l;
	int code;

	if (args->search || args->sort || args->offset || args->given[OPTION_COUNT])
		return list_part(ctx, args);
	queue_listing_begin(&l, ctx, args->given[OPTION_JSON]);
	code = each_listed(ctx, args, list_one, &l);
	queue_listing_end(&l);
	return code;
}

COMMAND(queue_list, "queue list", HELP_QUEUE, NO_HOLDER,
	.run = run_queue_list, .words = "[USER|ID…]", .most = IDS_MAX,
	.options = TAKES(OPTION_JSON, PAGING_OPTIONS),
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ADMINS },
	.summary = "list queued messages and why they are queued",
	.details = "Lists all messages, or those with the given users or IDs.  KEY is created, from\n"
		   "or to.");
