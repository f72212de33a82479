#include "admin/audit/words.h"

#include "lib/base/banned.h"

#define WORD_BYTES_MAX 2000u /* so that a long word does not crowd out the others */

static bool has_reading_verb(const struct command *c)
{
	static const char *const verbs[] = { "list", "show", "status", "get", "log", "check", "test", NULL };
	const char *space = strchr(c->name, ' ');

	for (const char *const *verb = verbs; space && *verb; verb++)
		if (strcmp(space + 1, *verb) == 0)
			return true;
	return false;
}

bool audit_covers(const struct command *c, const struct command_args *args)
{
	if (args->given[OPTION_ASK] || args->given[OPTION_DRY_RUN])
		return false;
	if (c->audit.only_with)
		return args->given[c->audit.only_with];
	return c->web.changes || !(c->audit.is_exempt || has_reading_verb(c));
}

/* Appends a word without the password of a URL, SCHEME://USER:PASSWORD@HOST.  A pasted one may contain / and @. */
static void put_word(struct buf *out, const char *word)
{
	const char *scheme_end = strstr(word, "://");
	const char *user_end = scheme_end ? strpbrk(scheme_end + strlen("://"), ":@") : NULL;
	const char *host = user_end && *user_end == ':' ? strrchr(user_end, '@') : NULL;
	const char *quote = !*word || strchr(word, ' ') ? "'" : "";
	const struct view head = view_head(view_str(word), WORD_BYTES_MAX);

	if (host)
		buf_printf(out, " %.*s:(password)%s", (int)(user_end - word), word, host);
	else
		buf_printf(out, " %s%.*s%s%s", quote, VIEW_FMT(head), word[head.len] ? "…" : "", quote);
}

/* A Message-ID is a part of the mail, which neither a purge nor sealing could erase from the log. */
static const char *public_word(const struct command *c, const char *previous, const char *word)
{
	if (strcmp(previous, "--message-id") == 0 && command_takes(c, OPTION_MESSAGE_ID))
		return "(ID)";
	return c->web.hides_urls && strchr(word, '/') ? "(URL)" : word;
}

/* Writes --NAME=VALUE as two words, so that a search finds the command however it was spelled. */
static void put_argument(struct buf *out, const struct command *c, const char *previous, const char *word)
{
	const char *shown = public_word(c, previous, word), *equals = strchr(shown, '=');
	char *option;

	if (!equals || !view_starts(view_str(shown), VIEW("--"))) {
		put_word(out, shown);
		return;
	}
	option = mem_str(view_of(shown, (size_t)(equals - shown)));
	put_word(out, option);
	put_word(out, public_word(c, option, equals + 1));
	mem_free(option);
}

void audit_put_words(struct buf *out, const struct command *c, const struct command_args *args, int argc,
		     const char *const *argv)
{
	const int logged = (int)c->web.logged;
	const char *const *words = logged ? args->words : argv;
	const int n = !logged ? argc : args->n < logged ? args->n : logged;

	buf_puts(out, c->name);
	for (int i = 0; i < n && !c->audit.hides_words; i++)
		if (strcmp(words[i], "--json") != 0 && strcmp(words[i], "--") != 0) /* the console adds these */
			put_argument(out, c, i > 0 ? words[i - 1] : "", words[i]);
	if (logged && args->given[OPTION_DRY_RUN])
		buf_puts(out, " --dry-run");
}
