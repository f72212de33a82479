#include "admin/web_command.h"

#include "admin/audit/audit.h"

#include "lib/base/banned.h"

struct web_context {
	struct command_ctx ctx; /* first: it is cast back */
	struct web_command *command;
};

bool web_command_has_refused_option(const struct command_args *args)
{
	const struct option_word *o;

	for (size_t i = 0; (o = command_option_at(i)); i++)
		if (o->not_on_web && args->given[o->option])
			return true;
	return false;
}

static void put_output(struct command_ctx *ctx, struct view text)
{
	buf_put(&((struct web_context *)ctx)->command->output, text);
}

static void put_errors(struct command_ctx *ctx, struct view text)
{
	buf_put(&((struct web_context *)ctx)->command->errors, text);
}

/* Long commands poll this, and stop at a consistent point. */
static bool is_ending(struct command_ctx *ctx)
{
	const struct web_command *w = ((struct web_context *)ctx)->command;

	return atomic_load(w->is_stopping) || !buf_fits(&w->output) || !buf_fits(&w->errors);
}

int web_command_run(struct web_command *w, int argc, const char *const *argv)
{
	const struct audit_actor actor = { .is_browser = true, .user = w->user, .client = w->client };
	struct web_context c = {
		.ctx = { .host = w->host,
			 .input = w->input,
			 .strict = true,
			 .web_user = w->user,
			 .web_keys = w->keys,
			 .actor = &actor,
			 .out = put_output,
			 .err = put_errors,
			 .gone = is_ending },
		.command = w,
	};
	const int code = command_run(&c.ctx, argc, argv);

	w->has_wrong_secret = c.ctx.has_wrong_secret;
	return code;
}
