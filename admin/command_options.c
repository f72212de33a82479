/* admin/command_options.c - the table of options, and the parser of a command's arguments (command_table.h). */
#include <stddef.h>

#include "admin/command_table.h"
#include "lib/base/suggest.h"

#include "lib/base/banned.h"

#define FIELD(name)     .field = offsetof(struct command_args, name)
#define OPTION_ROW(...) { __VA_ARGS__ },

static const struct option_word option_words[] = { OPTION_LIST(OPTION_ROW) };

#define N_OPTIONS (sizeof(option_words) / sizeof(option_words[0]))

const struct option_word *command_option_at(size_t i)
{
	return i < N_OPTIONS ? &option_words[i] : NULL;
}

bool command_takes(const struct command *c, enum option option)
{
	for (const enum option *o = c->options; o && *o != OPTION_NONE; o++)
		if (*o == option)
			return true;
	return option == OPTION_HELP;
}

/* "--name", and "--name=VALUE" where it has one. */
static bool is_option(const struct option_word *o, const char *word)
{
	size_t len = strlen(o->word);

	return strncmp(o->word, word, len) == 0 && (word[len] == '\0' || (word[len] == '=' && o->value));
}

static const struct option_word *find_option(const struct command *c, const char *word)
{
	for (size_t i = 0; i < N_OPTIONS; i++)
		if (is_option(&option_words[i], word) && command_takes(c, option_words[i].option))
			return &option_words[i];
	if (strcmp(word, "-h") == 0)
		return &option_words[0];
	return NULL;
}

static enum fail refuse_option(const struct command *c, const char *word, struct failure *why)
{
	struct near near = { .typed = view_str(word) };

	if (strncmp(word, "-c", 2) == 0)
		return fail_with(why, FAIL_REFUSED, "-c FILE goes before the command: posthorn -c FILE %s", c->name);
	for (size_t i = 0; i < N_OPTIONS; i++)
		if (option_words[i].summary && command_takes(c, option_words[i].option))
			near_look(&near, option_words[i].word);
	if (near.word)
		return fail_with(why, FAIL_REFUSED, "%s: no option %s; is it %s?", c->name, word, near.word);
	if (c->most == 0)
		return fail_with(why, FAIL_REFUSED, "%s: no option %s; --help lists the options", c->name, word);
	return fail_with(why, FAIL_REFUSED, "%s: no option %s; if it is an argument, put -- before it", c->name, word);
}

static enum fail add_value(const struct option_word *o, const char *value, const char **list, unsigned *n, unsigned max,
			   struct failure *why)
{
	if (*n == max)
		return fail_with(why, FAIL_REFUSED, "%s may be given at most %u times", o->word, max);
	list[(*n)++] = value;
	return FAIL_NONE;
}

static enum fail take_value(const struct option_word *o, const char *value, struct command_args *out,
			    struct failure *why)
{
	const char **place = o->field ? (const char **)((char *)out + o->field) : NULL;

	if (!value)
		return fail_with(why, FAIL_REFUSED, "%s needs a value, %s", o->word, o->value);
	if (o->option == OPTION_USER)
		return add_value(o, value, out->users, &out->n_users, NODE_GRANTS_MAX, why);
	if (o->option == OPTION_ADDRESS)
		return add_value(o, value, out->addresses, &out->n_addresses, NODE_ADDRESSES_MAX, why);
	if (o->option == OPTION_MOVE_TO)
		return add_value(o, value, out->targets, &out->n_targets, TARGETS_MAX, why);
	if (o->option == OPTION_UID)
		return add_value(o, value, out->uids, &out->n_uids, UIDS_MAX, why);
	if (place && *place && strcmp(*place, value) != 0 && o->once)
		return fail_with(why, FAIL_REFUSED, "%s may be given only once; %s", o->word,
				 o->option == OPTION_VIA ? "put commas between routes"
							 : "run the command once for each");
	if (place)
		*place = value;
	else if (!view_decimal(view_str(value), UINT32_MAX, &out->count))
		return fail_with(why, FAIL_REFUSED, "%s needs a number, not '%s'", o->word, value);
	return FAIL_NONE;
}

/* "-from:ada" in a query is no option, but "-n5" is meant as one. */
static bool is_negated_term(const struct command *c, const char *word)
{
	return c->takes_query && word[1] != '-' && word[2 + strspn(word + 2, "=0123456789")] != '\0';
}

enum fail command_parse(const struct command *c, int argc, const char *const *argv, const char **words,
			struct command_args *out, struct failure *why)
{
	bool options_end = false;

	*out = (struct command_args){ .words = words };
	for (int i = 0; i < argc; i++) {
		const struct option_word *o = NULL;
		const char *value;

		if (options_end || argv[i][0] != '-' || argv[i][1] == '\0' || is_negated_term(c, argv[i])) {
			words[out->n++] = argv[i];
			continue;
		}
		if (strcmp(argv[i], "--") == 0) {
			options_end = true;
			continue;
		}
		o = find_option(c, argv[i]);
		if (!o)
			return refuse_option(c, argv[i], why);
		out->given[o->option] = true;
		if (!o->value)
			continue;
		value = strchr(argv[i], '=');
		if (value)
			value++;
		else if (i + 1 < argc && !find_option(c, argv[i + 1]))
			value = argv[++i];
		if (take_value(o, value, out, why) != FAIL_NONE)
			return FAIL_REFUSED;
	}
	if (out->given[OPTION_HELP])
		return FAIL_NONE;
	if (out->given[OPTION_MAKE_PASSWORD] + out->given[OPTION_PASSWORD_STDIN] + out->given[OPTION_HASH_STDIN] > 1)
		return fail_with(why, FAIL_REFUSED,
				 "%s: give only one of --password-stdin, --hash-stdin and --make-password", c->name);
	if (out->n < c->least || out->n > c->most)
		return fail_with(why, FAIL_REFUSED, "usage: posthorn %s%s%s%s", c->name, c->options ? " [OPTION…]" : "",
				 c->words ? " " : "", c->words ? c->words : "");
	return FAIL_NONE;
}
