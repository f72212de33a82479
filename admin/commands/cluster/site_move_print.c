/* admin/commands/cluster/site_move_print.c - prints the report of a site's move, which may be another server's. */
#include "admin/commands/cluster/site_move_steps.h"
#include "lib/base/json_get.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define INDENT     "          "
#define CLEAR_LINE "\r\033[K"

static void put_line(struct buf *b, const char *prefix, struct view text)
{
	buf_puts(b, prefix);
	printable_put(b, text);
	buf_putc(b, '\n');
}

static const char *title_of(struct view name)
{
	const struct site_step_row *step = site_step_named(name);

	return step ? step->title : "A step of a newer release";
}

/* Returns the current step, and its number from 1; NULL if there is none. */
static const json_t *find_current(const json_t *report, size_t *number)
{
	const json_t *step;
	size_t i;

	json_array_foreach(json_object_get(report, "steps"), i, step) {
		*number = i + 1;
		if (view_equal(json_get_text(step, "state"), VIEW("current")))
			return step;
	}
	return NULL;
}

static void put_waits(struct buf *b, const json_t *report)
{
	const json_t *each, *step;
	bool needs_action = false;
	size_t i;

	json_array_foreach(json_object_get(report, "waits"), i, each) {
		put_line(b, INDENT "waiting: ", json_get_text(each, "problem"));
		if (json_get_text(each, "fix").len == 0)
			continue;
		put_line(b, INDENT "to do:   ", json_get_text(each, "fix"));
		needs_action = true;
	}
	json_array_foreach(json_object_get(report, "records"), i, each) {
		buf_printf(b, INDENT "  %-7s ", json_get_string(each, "action"));
		printable_put(b, json_get_text(each, "name"));
		buf_printf(b, "  %s", json_get_string(each, "type"));
		put_line(b, "  ", json_get_text(each, "value"));
	}
	step = find_current(report, &i);
	if (needs_action && json_get_bool(step, "may_skip"))
		buf_printf(b, INDENT "To go on without that: %s site move --skip %s\n", called(),
			   json_get_string(step, "name"));
}

static void put_progress(struct buf *b, const json_t *progress)
{
	const long long done = json_get_number(progress, "done"), total = json_get_number(progress, "total");

	if (json_object_get(progress, "bytes"))
		buf_printf(b, INDENT "%lld of %lld accounts; %s sent", done, total,
			   units_size((uint64_t)json_get_number(progress, "bytes")).s);
	else
		buf_printf(b, INDENT "%lld of %lld seconds", done, total);
}

static bool has_note(const json_t *report, const json_t *note)
{
	const json_t *each;
	size_t i;

	json_array_foreach(json_object_get(report, "notes"), i, each)
		if (json_equal(each, note))
			return true;
	return false;
}

static void put_new_notes(struct buf *b, const json_t *before, const json_t *report)
{
	const json_t *note;
	size_t i;

	json_array_foreach(json_object_get(report, "notes"), i, note)
		if (!has_note(before, note))
			put_line(b, "note: ", json_text_of(note));
}

static void put_ending(struct buf *b, const json_t *report)
{
	const char *from = json_get_string(report, "from"), *to = json_get_string(report, "to");

	if (!json_get_bool(report, "stays")) {
		buf_printf(b,
			   "The site has moved to %s, and %s has left the cluster.\n"
			   "Stop it, and erase its data directory.  If DNS records still name it,\n"
			   "`posthorn status` on %s lists them.\n",
			   to, from, to);
		return;
	}
	buf_printf(b,
		   "%s has joined, but the Internet cannot reach it.  So %s stays:\n"
		   "mail and clients from outside come through it.\n",
		   to, from);
	if (json_get_bool(report, "drained"))
		buf_printf(b, "%s keeps no mailboxes.\n", from);
	else
		buf_printf(b, "%s keeps its copy of the mail.  To erase that: posthorn cluster drain %s\n", from, from);
	buf_printf(b, "If %s is meant to be reachable, open its ports, and run on %s: posthorn site move %s\n", to,
		   from, to);
}

static void put_steps(struct buf *b, const json_t *report)
{
	const json_t *step, *progress = json_object_get(report, "progress");
	size_t i;

	buf_printf(b, "The site is moving from %s to %s.\n", json_get_string(report, "from"),
		   json_get_text(report, "to").len > 0 ? json_get_string(report, "to") : "a new server");
	if (!find_current(report, &i))
		put_waits(b, report);
	json_array_foreach(json_object_get(report, "steps"), i, step) {
		buf_printf(b, "  %-8s%s\n", json_get_string(step, "state"), title_of(json_get_text(step, "name")));
		if (!view_equal(json_get_text(step, "state"), VIEW("current")))
			continue;
		put_waits(b, report);
		if (json_is_object(progress)) {
			put_progress(b, progress);
			buf_putc(b, '\n');
		}
	}
}

void site_move_print(struct command_ctx *ctx, const json_t *report)
{
	const struct view state = json_get_text(report, "state");
	struct buf b;

	buf_init(&b, SIZE_MAX);
	if (view_equal(state, VIEW("running")))
		put_steps(&b, report);
	else if (view_equal(state, VIEW("done")))
		put_ending(&b, report);
	else
		buf_printf(&b, "No move is under way.  To begin one, run on the old server: posthorn site move\n");
	put_new_notes(&b, NULL, report);
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
}

static bool has_changed(const json_t *before, const json_t *report, const char *key)
{
	return !json_equal(json_object_get(before, key), json_object_get(report, key));
}

/* On a terminal, the progress stays in the last line. */
void site_move_print_news(struct command_ctx *ctx, const json_t *before, const json_t *report)
{
	const json_t *progress = json_object_get(report, "progress");
	const bool is_next_step = has_changed(before, report, "step");
	size_t number;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	put_new_notes(&b, before, report);
	if (is_next_step && find_current(report, &number))
		buf_printf(&b, "Step %zu of %zu: %s\n", number, json_array_size(json_object_get(report, "steps")),
			   title_of(json_get_text(report, "step")));
	if (is_next_step || has_changed(before, report, "waits") || has_changed(before, report, "records"))
		put_waits(&b, report);
	if (view_equal(json_get_text(report, "state"), VIEW("done")))
		put_ending(&b, report);
	if (ctx->tty)
		command_err(ctx, CLEAR_LINE);
	command_out(ctx, "%.*s", VIEW_FMT(buf_view(&b)));
	buf_clear(&b);
	if (ctx->tty && json_is_object(progress))
		put_progress(&b, progress);
	command_err(ctx, "%.*s", VIEW_FMT(buf_view(&b)));
	buf_finish(&b);
}
