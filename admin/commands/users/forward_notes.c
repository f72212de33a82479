#include "admin/commands/users/forward_notes.h"

#include "admin/remote/tasks.h"
#include "filter/sieve/sieve.h"
#include "mailbox/scripts.h"

#include "lib/base/banned.h"

struct forward_noting {
	struct command_ctx *ctx;
	struct view address;
};

static void note_unknown(const struct forward_noting *n)
{
	command_err(n->ctx, "note: check whether the filters of %.*s forward to a former member\n",
		    VIEW_FMT(n->address));
}

static void note_forward(void *noting, const char *command, struct view to)
{
	const struct forward_noting *n = noting;
	struct buf shown;

	if (strcmp(command, "vacation") == 0)
		return;
	buf_init(&shown, SIZE_MAX);
	printable_put(&shown, to);
	if (to.len > 0)
		command_err(n->ctx, "note: the filters of %.*s still forward to %.*s\n", VIEW_FMT(n->address),
			    VIEW_FMT(buf_view(&shown)));
	else /* it is computed */
		note_unknown(n);
	buf_finish(&shown);
}

static enum fail note_active_script(struct forward_noting *n, struct view user, struct failure *why)
{
	struct table_records scripts = { 0 };
	struct home *home = NULL;
	struct source source;
	enum fail f;

	source_blocking(&source, n->ctx->host->store);
	f = home_load_user(&source, user, &home, why);
	if (home)
		f = home_read_scripts(home, &source, &scripts, why);
	for (size_t i = 0; i < scripts.n; i++)
		if (view_equal(scripts.at[i]->name, home_active_script(home)))
			forward_notes_each(scripts.at[i], note_forward, n);
	table_records_finish(&scripts);
	home_unref(&home);
	return f;
}

void forward_notes_each(const struct record *script, void (*each)(void *ctx, const char *command, struct view to),
			void *ctx)
{
	struct sieve_script *parsed = NULL;
	struct buf text;

	buf_init(&text, SIEVE_SCRIPT_MAX);
	if (script_text(script, &text) && sieve_parse(buf_view(&text), &parsed, NULL) == FAIL_NONE)
		sieve_each_sending(parsed, each, ctx);
	sieve_script_destroy(&parsed);
	buf_finish(&text);
}

void forward_notes_print(struct command_ctx *ctx, struct view user)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct forward_noting n = { ctx, directory_address(d, user) };
	struct failure why;

	if (!remote_is_assigned(ctx, d, user) || note_active_script(&n, user, &why) != FAIL_NONE)
		note_unknown(&n);
	directory_unref(&d);
}
