#include "main/offline/import_collections.h"

#include <glib.h>
#include <signal.h>
#include <sys/wait.h>

#include "admin/control.h"
#include "import/collections/dav.h"
#include "import/collections/files.h"
#include "import/engine/collections_sender.h"
#include "import/report.h"
#include "lib/auth/ask_password.h"
#include "lib/auth/password.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

struct collections_import {
	struct collections_sender sender; /* first: it is cast back */
	const struct command_args *args;
	const char *const *paths;
	size_t n_paths;
	enum collection_files wanted;
	struct dav_login login;
	unsigned n_errors;
};

static void print_omission(struct collection_sink *sink, const char *text, bool is_error)
{
	((struct collections_import *)sink)->n_errors += is_error;
	import_print_notice("%s", text);
}

static enum fail read_password(const struct command_args *args, const char *prompt, struct buf *out,
			       struct failure *why)
{
	return args->given[OPTION_PASSWORD_STDIN] ? password_from_stdin(out, why)
						  : password_prompt(prompt, false, "--password-stdin", out, why);
}

static enum fail get_secret(struct collections_sender *s, struct buf *out, struct failure *why)
{
	const enum fail f = read_password(((struct collections_import *)s)->args,
					  "The user's password or recovery key: ", out, why);

	if (f != FAIL_NONE)
		fail_prefix(why, "the account of %s is sealed, and needs the user's password or recovery key", s->user);
	return f;
}

static enum fail read_files(struct collections_sender *s, struct failure *why)
{
	const struct collections_import *i = (struct collections_import *)s;
	enum fail f = FAIL_NONE;

	for (size_t k = 0; k < i->n_paths && f == FAIL_NONE; k++)
		f = collection_files_read(&s->sink, i->paths[k], i->wanted, why);
	return f;
}

static enum fail read_server(struct collections_sender *s, struct failure *why)
{
	return dav_collections_read(&s->sink, &((struct collections_import *)s)->login, why);
}

/* False: something is missing, and was named. */
static bool transfer(struct collections_import *i, const struct conf *conf, const char *kind)
{
	struct collections_sender *s = &i->sender;
	struct failure why;
	pid_t stand_in = 0;
	int fd = -1;
	enum fail f = import_connect(conf, &fd, &stand_in, &why);

	s->sink.omit = print_omission;
	if (f == FAIL_NONE)
		f = control_talk_on(fd, COLLECTIONS_WORDS(kind, s->user), &s->talk, &why);
	if (f == FAIL_NONE)
		f = collections_send(s, &why);
	import_progress_end();
	if (f != FAIL_NONE)
		import_print_notice("%s", why.text);
	control_talk_close(&s->talk);
	if (stand_in > 0)
		(void)waitpid(stand_in, NULL, 0);
	return f == FAIL_NONE && i->n_errors == 0;
}

/* The commands. ---------------------------------------------------------------------------------------------------- */

static bool transfer_from_server(struct collections_import *i, const struct conf *conf)
{
	const struct command_args *args = i->args;
	struct buf password;
	struct failure why;
	bool is_complete = false;

	(void)signal(SIGPIPE, SIG_IGN); /* TLS may write to a closed connection */
	buf_init(&password, PASSWORD_MAX + 2);
	if (read_password(args, "Password at the old server: ", &password, &why) == FAIL_NONE) {
		buf_putc(&password, '\0');
		i->login = (struct dav_login){ args->words[1], args->as ? args->as : args->words[0],
					       (const char *)password.at, args->given[OPTION_ANY_CERTIFICATE],
					       import_progress };
		i->sender.read = read_server;
		is_complete = transfer(i, conf, "dav");
	} else {
		import_print_notice("%s", why.text);
	}
	password_wipe(&password);
	buf_finish(&password);
	return is_complete;
}

int import_collections_run(const struct import_call *call, const struct conf *conf)
{
	const struct command_args *args = call->args;
	const enum command_format format = call->command->format;
	struct collections_import i = { .sender = { .user = args->words[0],
						    .into = args->folder,
						    .former_address =
							    args->as && strchr(args->as, '@') ? args->as : NULL,
						    .get_secret = get_secret,
						    .read = read_files,
						    .results = json_array() },
					.args = args,
					.paths = args->words + 1,
					.n_paths = (size_t)args->n - 1,
					.wanted = format == COLLECTIONS_IN_ICS ? FILES_ICS : FILES_VCF };
	const bool is_complete =
		format == COLLECTIONS_IN_DAV ? transfer_from_server(&i, conf) : transfer(&i, conf, call->argv[1]);

	if (args->given[OPTION_JSON])
		import_print_json(json_pack("{s:o, s:O, s:I}", "user", json_make_text(view_str(i.sender.user)),
					    "collections", i.sender.results, "unreadable", (json_int_t)i.n_errors));
	else
		import_print_collections(i.sender.results);
	json_decref(i.sender.results);
	return is_complete ? COMMAND_DONE : COMMAND_FAILED;
}

/* Takeout. --------------------------------------------------------------------------------------------------------- */

/* Adds the file itself, or the archive that it is in. */
static void add_holder(GPtrArray *paths, const char *member)
{
	char *path = g_strdup(member), *slash;

	while (!g_file_test(path, G_FILE_TEST_EXISTS) && (slash = strrchr(path, '/')))
		*slash = '\0';
	if (g_ptr_array_find_with_equal_func(paths, path, g_str_equal, NULL))
		g_free(path);
	else
		g_ptr_array_add(paths, path);
}

bool import_collections_of_takeout(const struct conf *conf, const char *user, const struct skipped_files *skipped,
				   struct skipped_files *left, json_t *results)
{
	struct collections_import i = { .sender = { .user = user, .read = read_files, .results = results },
					.wanted = FILES_OF_TAKEOUT };
	GPtrArray *paths = g_ptr_array_new_with_free_func(g_free);
	bool is_complete;

	for (size_t k = 0; skipped && k < skipped->n; k++)
		if (collection_file_is_from_takeout(view_str(skipped->at[k].path)))
			add_holder(paths, skipped->at[k].path);
		else
			skipped_add(left, skipped->at[k].path, skipped->at[k].reason, skipped->at[k].has_mail);
	i.paths = (const char *const *)paths->pdata;
	i.n_paths = paths->len;
	is_complete = paths->len == 0 || transfer(&i, conf, "ics");
	g_ptr_array_unref(paths);
	return is_complete;
}
