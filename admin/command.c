/* admin/command.c - finds a command and runs it (command.h). */
#include "admin/command.h"

#include <assert.h>
#include <stdarg.h>
#include <time.h>

#include "admin/audit/audit.h"
#include "admin/audit/words.h"
#include "admin/command_help.h"
#include "admin/command_table.h"
#include "admin/remote/dispatch.h"
#include "admin/user_words.h"

#include "lib/base/banned.h"

#define HELP_MAX         65536u

const struct command *const node_commands[] = { COMMAND_LIST(COMMAND_INCLUDE, COMMAND_OMIT) NULL };

/* Finding. --------------------------------------------------------------------------------------------------------- */

/* How many words of argv the name has, all the same; 0: another command. */
static int names(const char *name, int argc, const char *const *argv)
{
	struct view rest = view_str(name);
	int used = 0;

	while (rest.len > 0) {
		struct view word = view_cut(&rest, ' ');

		if (used == argc || !view_equal(word, view_str(argv[used])))
			return 0;
		used++;
	}
	return used;
}

const struct command *command_find(const struct command *const *table, int argc, const char *const *argv, int *used)
{
	const struct command *found = NULL;

	*used = 0;
	for (; *table; table++) {
		const int n = names((*table)->name, argc, argv);

		if (n > *used) { /* `dns list` wins over `dns` */
			found = *table;
			*used = n;
		}
	}
	return found;
}

bool command_wants_password(const struct command *c, const struct command_args *args)
{
	const struct command_input *in = &c->input;

	return in->kind != READS_NOTHING && !args->given[OPTION_MAKE_PASSWORD] &&
	       (!in->only_with || args->given[in->only_with]) && (!in->only_if || in->only_if(args));
}

/* Running. --------------------------------------------------------------------------------------------------------- */

static int say_usage(struct command_ctx *ctx, const struct failure *why)
{
	(void)command_failed(ctx, why);
	return COMMAND_USAGE;
}

static int run_parsed(struct command_ctx *ctx, const struct command *c, struct command_args *args, int argc,
		      const char *const *argv)
{
	struct failure why;
	struct arena arena;
	int code;

	arena_init(&arena);
	if (user_words_read(ctx, c, &arena, args, &why) == FAIL_NONE)
		code = remote_dispatch(ctx, c, args, argc, argv);
	else
		code = command_failed(ctx, &why);
	arena_finish(&arena);
	return code;
}

static int run_audited(struct command_ctx *ctx, const struct command *c, struct command_args *args, int argc,
		       const char *const *argv)
{
	const struct audit_actor *actor = ctx->actor;
	struct audit_action action;
	struct buf words;
	int code;

	buf_init(&words, SIZE_MAX);
	audit_put_words(&words, c, args, argc, argv);
	audit_begin(&action, ctx->host, actor, buf_view(&words));
	buf_finish(&words);
	ctx->actor = NULL;
	ctx->audit = &action;
	code = run_parsed(ctx, c, args, argc, argv);
	ctx->actor = actor;
	ctx->audit = NULL;
	audit_end(&action, code);
	if (action.failure.class != FAIL_NONE)
		command_err(ctx, "note: this command is missing from the audit log: %s\n", action.failure.text);
	return code;
}

static int run_found(struct command_ctx *ctx, const struct command *c, int argc, const char *const *argv)
{
	const char **words = mem_array((size_t)argc + 1, sizeof(words[0]));
	struct command_args args;
	struct failure why;
	struct buf help;
	int code;

	if (command_parse(c, argc, argv, words, &args, &why) != FAIL_NONE) {
		code = say_usage(ctx, &why);
	} else if (args.given[OPTION_HELP]) {
		buf_init(&help, HELP_MAX);
		command_help(c, &help);
		ctx->out(ctx, buf_view(&help));
		buf_finish(&help);
		code = COMMAND_DONE;
	} else if (ctx->actor && audit_covers(c, &args)) {
		code = run_audited(ctx, c, &args, argc, argv);
	} else {
		code = run_parsed(ctx, c, &args, argc, argv);
	}
	mem_free(words);
	return code;
}

int command_run(struct command_ctx *ctx, int argc, const char *const *argv)
{
	struct failure why;
	int used;
	const struct command *c = command_find(node_commands, argc, argv, &used);

	if (!c) {
		(void)fail_with(&why, FAIL_REFUSED,
				"no such command: %s%s%s; the node may be running an older program, and need a restart",
				argc > 0 ? argv[0] : "", argc > 1 ? " " : "", argc > 1 ? argv[1] : "");
		return say_usage(ctx, &why);
	}
	return run_found(ctx, c, argc - used, argv + used);
}
