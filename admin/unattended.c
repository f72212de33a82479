#include "admin/unattended.h"

#include "lib/base/banned.h"

static void discard(struct command_ctx *ctx, struct view text)
{
	(void)ctx;
	(void)text;
}

static bool is_cancelled(struct command_ctx *ctx)
{
	return cancel_is_set(((struct unattended *)ctx)->cancel);
}

struct command_ctx *unattended_init(struct unattended *u, struct node_host *host, struct cancel cancel)
{
	*u = (struct unattended){ { .host = host, .out = discard, .err = discard, .gone = is_cancelled }, cancel };
	return &u->ctx;
}

struct captured_command {
	struct unattended base; /* first: it is cast back */
	struct buf *out, errors;
};

static void capture_output(struct command_ctx *ctx, struct view text)
{
	buf_put(((struct captured_command *)ctx)->out, text);
}

static void capture_errors(struct command_ctx *ctx, struct view text)
{
	buf_put(&((struct captured_command *)ctx)->errors, text);
}

/* Skips the notes and warnings before it. */
static struct view first_error(struct view errors)
{
	const struct view prefix = VIEW("posthorn: ");

	for (struct view rest = errors; rest.len > 0;) {
		const struct view line = view_cut(&rest, '\n');

		if (view_starts(line, prefix))
			return view_from(line, prefix.len);
	}
	return view_cut(&errors, '\n');
}

enum fail unattended_run(struct node_host *host, struct cancel cancel, struct view web_user, const char *const *argv,
			 struct buf *out, struct failure *why)
{
	struct captured_command c = { .out = out };
	struct command_ctx *ctx = unattended_init(&c.base, host, cancel);
	enum fail f = FAIL_NONE;
	int argc = 0;

	while (argv[argc])
		argc++;
	ctx->web_user = web_user;
	ctx->out = out ? capture_output : discard;
	ctx->err = capture_errors;
	buf_init(&c.errors, SIZE_MAX);
	if (command_run(ctx, argc, argv) != COMMAND_DONE)
		f = fail_with(why, FAIL_REFUSED, "%.*s", VIEW_FMT(first_error(buf_view(&c.errors))));
	buf_finish(&c.errors);
	return f;
}
