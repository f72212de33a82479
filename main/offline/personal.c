#include "main/offline/personal.h"

#include <errno.h>
#include <ftw.h>
#include <glib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/command.h"
#include "lib/base/progname.h"
#include "lib/base/version.h"
#include "main/offline/init.h"
#include "main/offline/setup.h"
#include "main/offline/subprocess.h"

#include "lib/base/banned.h"

#define SELF             "/proc/self/exe"
#define UNIT             "posthorn.service"
#define POLL_US          100000u
#define OPEN_FOLDERS_MAX 16
#define UNQUOTABLE       "\"\\$%`\n" /* units and desktop entries escape these differently */

/* Places. ---------------------------------------------------------------------------------------------------------- */

const char *personal_path(enum personal_file file)
{
	static const struct {
		const char *(*base)(void);
		const char *name;
	} places[PERSONAL_FILES] = {
		[PERSONAL_CONF] = { g_get_user_config_dir, "posthorn/posthorn.conf" },
		[PERSONAL_DATA] = { g_get_user_data_dir, "posthorn" },
		[PERSONAL_SPOOL] = { g_get_user_data_dir, "posthorn-spool" }, /* conf_spool.h */
		[PERSONAL_PROGRAM] = { g_get_home_dir, ".local/bin/posthorn" },
		[PERSONAL_UNIT] = { g_get_user_config_dir, "systemd/user/" UNIT },
		[PERSONAL_AUTOSTART] = { g_get_user_config_dir, "autostart/posthorn.desktop" },
		[PERSONAL_MENU_ENTRY] = { g_get_user_data_dir, "applications/posthorn.desktop" },
		[PERSONAL_LOG] = { g_get_user_state_dir, "posthorn.log" },
		[PERSONAL_OLD_LOG] = { g_get_user_state_dir, "posthorn.log.1" },
	};
	static char *paths[PERSONAL_FILES];

	if (!paths[file])
		paths[file] = g_build_filename(places[file].base(), places[file].name, NULL);
	return paths[file];
}

bool personal_is_possible(void)
{
	return geteuid() != 0 && access("/etc/posthorn", W_OK) < 0 && access(CONF_DATA_DEFAULT, W_OK) < 0;
}

/* Returns the program that is to run at each login.  A package upgrades its own, so that is not copied. */
static const char *program(void)
{
	static char *self;

	self = self ? self : g_file_read_link(SELF, NULL);
	return self && g_str_has_prefix(self, "/usr/") ? self : personal_path(PERSONAL_PROGRAM);
}

static bool has_content(const char *path, struct view content)
{
	g_autoptr(GMappedFile) file = g_mapped_file_new(path, false, NULL);

	return file && view_equal(view_of(g_mapped_file_get_contents(file), g_mapped_file_get_length(file)), content);
}

static enum fail replace_file(const char *path, struct view content, int mode, struct failure *why)
{
	g_autoptr(GError) error = NULL;
	const enum fail f = init_make_parents(path, why);

	if (f != FAIL_NONE ||
	    g_file_set_contents_full(path, (const char *)content.at, (gssize)content.len,
				     G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, mode, &error))
		return f;
	return fail_with(why, FAIL_LATER, "%s", error->message);
}

static enum fail have_file(enum personal_file file, const char *text, const char *what, struct failure *why)
{
	const char *path = personal_path(file);
	const bool is_there = has_content(path, view_str(text));
	const enum fail f = is_there ? FAIL_NONE : replace_file(path, view_str(text), 0644, why);

	if (f == FAIL_NONE)
		setup_tell(is_there ? "there" : "made", "%s, %s", path, what);
	return f;
}

/* Other processes. ------------------------------------------------------------------------------------------------- */

/* On failure, `why` has the program's output. */
static enum fail run(const char *const *argv, struct failure *why)
{
	struct view words;
	struct buf said;
	enum fail f = FAIL_NONE;

	buf_init(&said, SIZE_MAX);
	if (subprocess_run(argv, &said) != COMMAND_DONE) {
		words = view_trim(buf_view(&said));
		words = view_from(words, view_starts(words, VIEW("posthorn: ")) ? strlen("posthorn: ") : 0);
		f = fail_with(why, FAIL_LATER, "%.*s", VIEW_FMT(words));
	}
	buf_finish(&said);
	return f;
}

#define RUN_POSTHORN(path, why, ...) run(WORDS(path, "-c", personal_path(PERSONAL_CONF), __VA_ARGS__), why)
#define RUN_SYSTEMCTL(why, ...)      run(WORDS("systemctl", "--user", __VA_ARGS__), why)

/* The program. ----------------------------------------------------------------------------------------------------- */

/* An earlier release may not open the data of a later one. */
static enum fail check_release(const char *installed, struct failure *why)
{
	g_autofree char *release = NULL;
	struct view text;
	struct buf said;

	buf_init(&said, SIZE_MAX);
	if (subprocess_run(WORDS(installed, "version"), &said) == COMMAND_DONE) {
		text = buf_view(&said);
		(void)view_cut(&text, ' ');
		release = g_strndup((const char *)text.at, view_find(text, 0, '\n'));
	}
	buf_finish(&said);
	if (!release || strverscmp(release, version_name) <= 0)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "release %s is installed, and this program is the older %s; run instead: %s setup", release,
			 version_name, installed);
}

/* Only the installed program is sure to speak its node's control protocol. */
static enum fail prepare_upgrade(const char *installed, struct failure *why)
{
	enum fail f = check_release(installed, why);
	struct conf *conf = NULL;

	if (f != FAIL_NONE || access(personal_path(PERSONAL_CONF), F_OK) < 0)
		return f;
	f = conf_load(personal_path(PERSONAL_CONF), &conf, why);
	conf_unref(&conf);
	if (f == FAIL_NONE && RUN_POSTHORN(installed, why, "stop") != FAIL_NONE &&
	    subprocess_is_running(personal_path(PERSONAL_CONF)))
		f = FAIL_LATER;
	return f;
}

static void tell_if_not_in_path(void)
{
	g_autofree char *found = g_find_program_in_path("posthorn");
	g_autofree char *folder = g_path_get_dirname(program());

	if (!found || strcmp(found, program()) != 0)
		setup_tell("found", "for commands, type %s, or have %s first in your PATH", program(), folder);
}

/* The copy is complete before the node is stopped, so a full disk does no harm. */
enum fail personal_install_program(struct failure *why)
{
	g_autoptr(GMappedFile) self = g_mapped_file_new(SELF, false, NULL);
	g_autofree char *copy = g_strconcat(program(), ".new", NULL);
	const bool is_upgrade = access(program(), X_OK) == 0;
	struct view content;
	enum fail f;

	if (strpbrk(program(), UNQUOTABLE) || strpbrk(personal_path(PERSONAL_CONF), UNQUOTABLE))
		return fail_with(why, FAIL_REFUSED,
				 "cannot install in a home whose path has one of these: \" \\ $ %% `");
	if (!self)
		return fail_with(why, FAIL_LATER, "cannot read this program from " SELF);
	content = view_of(g_mapped_file_get_contents(self), g_mapped_file_get_length(self));
	if (has_content(program(), content)) {
		setup_tell("there", "%s, release %s", program(), version_name);
		return FAIL_NONE;
	}
	f = replace_file(copy, content, 0755, why);
	if (f == FAIL_NONE && is_upgrade)
		f = prepare_upgrade(program(), why);
	if (f == FAIL_NONE && rename(copy, program()) < 0)
		f = fail_errno(why, errno, "cannot write %s", program());
	if (f != FAIL_NONE) {
		(void)unlink(copy);
		return f;
	}
	setup_tell("made", "%s, release %s%s", program(), version_name,
		   is_upgrade ? ", in place of the earlier one" : "");
	tell_if_not_in_path();
	return FAIL_NONE;
}

/* Starting. -------------------------------------------------------------------------------------------------------- */

static enum fail start_by_unit(bool runs, struct failure *why)
{
	g_autofree char *text =
		g_strdup_printf("[Unit]\nDescription=Posthorn mail node\nStartLimitIntervalSec=0\n\n"
				"[Service]\nType=notify\nExecStart=\"%s\" -c \"%s\" serve\n"
				"ExecReload=kill -HUP $MAINPID\nTimeoutStartSec=600\nTimeoutStopSec=60\n"
				"Restart=on-failure\nRestartSec=2\nNoNewPrivileges=yes\nUMask=0077\n\n"
				"[Install]\nWantedBy=default.target\n",
				program(), personal_path(PERSONAL_CONF));
	enum fail f = have_file(PERSONAL_UNIT, text, "which starts the node at each login", why);

	if (f == FAIL_NONE)
		f = RUN_SYSTEMCTL(why, "enable", UNIT);
	if (f == FAIL_NONE)
		(void)unlink(personal_path(PERSONAL_AUTOSTART));
	if (f == FAIL_NONE && !runs && RUN_SYSTEMCTL(why, "start", UNIT) != FAIL_NONE)
		f = fail_with(why, FAIL_LATER,
			      "the node does not start; to see why: journalctl --user -u posthorn -n 20");
	return f;
}

static enum fail start_in_background(struct failure *why)
{
	const char *log = personal_path(PERSONAL_LOG);
	const enum fail f = init_make_parents(log, why);
	pid_t node;

	if (f != FAIL_NONE)
		return f;
	(void)rename(log, personal_path(PERSONAL_OLD_LOG));
	node = subprocess_detach(WORDS(program(), "-c", personal_path(PERSONAL_CONF), "serve"), log);
	while (node > 0 && waitpid(node, NULL, WNOHANG) == 0) {
		if (subprocess_is_running(personal_path(PERSONAL_CONF)))
			return FAIL_NONE;
		(void)usleep(POLL_US);
	}
	return fail_with(why, FAIL_LATER, "the node does not start; to see why, read %s", log);
}

static enum fail start_by_desktop(bool runs, struct failure *why)
{
	g_autofree char *text = g_strdup_printf(
		"[Desktop Entry]\nType=Application\nName=Posthorn\nExec=\"%s\" setup\nNoDisplay=true\n", program());
	const enum fail f = have_file(PERSONAL_AUTOSTART, text, "which starts the node with the desktop", why);

	return f != FAIL_NONE || runs ? f : start_in_background(why);
}

static enum fail have_menu_entry(const char *url, struct failure *why)
{
	g_autofree char *text = g_strdup_printf("[Desktop Entry]\nType=Application\nName=Mail\nName[de]=E-Mail\n"
						"Name[es]=Correo\nName[fr]=Courrier\nComment=Posthorn\n"
						"Icon=internet-mail\nCategories=Network;Email;\nExec=xdg-open %s\n",
						url);

	return have_file(PERSONAL_MENU_ENTRY, text, "the menu entry Mail", why);
}

enum fail personal_start(bool runs, const char *webmail_url, struct failure *why)
{
	const bool has_systemd = RUN_SYSTEMCTL(why, "daemon-reload") == FAIL_NONE;
	const enum fail f = has_systemd ? start_by_unit(runs, why) : start_by_desktop(runs, why);

	if (f == FAIL_NONE)
		setup_tell(runs ? "there" : "made", "the node is running");
	return f == FAIL_NONE && webmail_url ? have_menu_entry(webmail_url, why) : f;
}

/* Removing. -------------------------------------------------------------------------------------------------------- */

static json_t *ask(const char *const *words)
{
	return subprocess_ask(personal_path(PERSONAL_CONF), words);
}

static bool has_never_joined(void)
{
	json_t *users = ask(WORDS("user", "list", "--json"));
	const bool has = json_is_array(users) && json_array_size(users) == 0;

	json_decref(users);
	return has;
}

/* A laptop that is no member any more cannot know that. */
static bool has_handed_in_all(void)
{
	json_t *self = subprocess_ask_self(personal_path(PERSONAL_CONF));
	const json_t *users = json_object_get(self, "users");
	bool has = json_array_size(users) > 0 || has_never_joined();

	for (size_t i = 0; i < json_array_size(users) && has; i++) {
		json_t *status = ask(WORDS("laptop", "status", "--json", json_string_value(json_array_get(users, i))));

		has = json_is_false(json_object_get(status, "unsent_changes"));
		json_decref(status);
	}
	json_decref(self);
	return has;
}

static enum fail check_changes(bool is_forced, struct failure *why)
{
	if (is_forced || has_handed_in_all())
		return FAIL_NONE;
	return fail_with(
		why, FAIL_LATER,
		"nothing was removed, because some changes may be only on this laptop; repeat this while it is online and "
		"running (%s), or add --force to lose them",
		called_start());
}

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
	return remove(path);
}

static enum fail remove_tree(const char *path, struct failure *why)
{
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread */
	if (nftw(path, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS) == 0)
		setup_tell("removed", "%s", path);
	else if (errno != ENOENT)
		return fail_errno(why, errno, "cannot remove %s", path);
	return FAIL_NONE;
}

/* A laptop cannot change the list of nodes.  A directory that the user has chosen may have other files. */
static void tell_what_remains(void)
{
	struct conf *conf = NULL;
	struct failure why;

	if (conf_load(personal_path(PERSONAL_CONF), &conf, &why) != FAIL_NONE)
		return;
	if (!has_never_joined())
		setup_tell("to do", "ask the administrator to run on a server: posthorn cluster remove %s", conf->name);
	if (strcmp(conf->data, personal_path(PERSONAL_DATA)) != 0)
		setup_tell("to do", "remove the data directory that you have chosen: %s", conf->data);
	conf_unref(&conf);
}

/* A client may make a change until the node has stopped.  The program and its configuration go last, so that this can
 * be repeated. */
enum fail personal_uninstall(bool is_forced, struct failure *why)
{
	g_autofree char *conf_folder = g_path_get_dirname(personal_path(PERSONAL_CONF));
	enum fail f = check_changes(is_forced, why);
	struct failure ignored;

	if (f == FAIL_NONE && RUN_POSTHORN(SELF, why, "stop") != FAIL_NONE &&
	    subprocess_is_running(personal_path(PERSONAL_CONF)))
		f = FAIL_LATER;
	if (f != FAIL_NONE || (f = check_changes(is_forced, why)) != FAIL_NONE)
		return f;
	(void)RUN_SYSTEMCTL(&ignored, "disable", "--now", UNIT); /* there may be no systemd */
	tell_what_remains();
	for (enum personal_file file = PERSONAL_FILES; file-- > 0 && f == FAIL_NONE;)
		f = remove_tree(personal_path(file), why);
	(void)rmdir(conf_folder);
	return f;
}
