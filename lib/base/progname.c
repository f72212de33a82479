/* lib/base/progname.c - how to invoke this program (progname.h). */
#include "lib/base/progname.h"

#include <glib.h>
#include <unistd.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define NAME    "posthorn"
#define SPECIAL " \t\n\"'\\$`;&|<>()*?[]{}!~#" /* to a shell */

static char *text;            /* NULL: just NAME */
static char *serve, *restart; /* `text`, and the commands */

static bool is_personal;

static _Thread_local const char *callers_text; /* overrides `text` */

/* In '…', with each ' as '\'' (POSIX shell). */
void called_put_quoted(struct buf *b, struct view word)
{
	buf_putc(b, '\'');
	for (size_t i = 0; i < word.len; i++) {
		if (word.at[i] == '\'')
			buf_puts(b, "'\\'");
		buf_putc(b, word.at[i]);
	}
	buf_putc(b, '\'');
}

const char *called(void)
{
	if (callers_text)
		return callers_text;
	return text ? text : NAME;
}

void progname_use_callers(const char *invocation)
{
	callers_text = invocation;
}

/* The unit serves the default configuration; systemd(1) reads units from these directories. */
bool called_has_unit(void)
{
	static const char *const units[] = {
		"/etc/systemd/system/posthorn.service",
		"/usr/local/lib/systemd/system/posthorn.service",
		"/usr/lib/systemd/system/posthorn.service",
		"/lib/systemd/system/posthorn.service",
	};

	if (text || is_personal || access("/run/systemd/system", F_OK) < 0)
		return false;
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (access(units[i], F_OK) == 0)
			return true;
	return false;
}

const char *progname_share(void)
{
	static char *share;

	if (g_once_init_enter(&share)) {
		g_autofree char *program = g_file_read_link("/proc/self/exe", NULL);

		g_once_init_leave(&share,
				  g_canonicalize_filename("../../share/" NAME, program ? program : "/usr/bin/" NAME));
	}
	return share;
}

const char *called_start(void)
{
	if (called_has_unit())
		return "systemctl start " NAME;
	return serve ? serve : NAME " serve";
}

const char *called_restart(void)
{
	if (called_has_unit())
		return "systemctl restart " NAME;
	return restart ? restart : NAME " stop, then " NAME " serve";
}

const char *progname_log(void)
{
	return called_has_unit() ? "for details: journalctl -u " NAME " | grep " : "for details, see the node's log: ";
}

/* Takes over the invocation in `b`.  `start` is the command that starts the node. */
static void set_texts(struct buf *b, const char *start)
{
	mem_free(text);
	mem_free(serve);
	mem_free(restart);
	text = mem_str(buf_view(b));
	buf_printf(b, " %s", start);
	serve = mem_str(buf_view(b));
	buf_clear(b);
	buf_printf(b, "%s stop, then %s", text, serve);
	restart = mem_str(buf_view(b));
	buf_finish(b);
}

/* Many systems add ~/.local/bin to PATH only at the next login. */
void progname_set_personal(void)
{
	g_autofree char *found = g_find_program_in_path(NAME);
	struct buf b;

	is_personal = true;
	buf_init(&b, SIZE_MAX);
	buf_puts(&b, found ? NAME : "~/.local/bin/" NAME);
	set_texts(&b, "setup");
}

bool progname_is_personal(void)
{
	return is_personal;
}

void called_with(const char *conf_path)
{
	struct buf b;

	mem_free(text);
	mem_free(serve);
	mem_free(restart);
	text = serve = restart = NULL;
	if (!conf_path)
		return;
	buf_init(&b, SIZE_MAX);
	buf_puts(&b, NAME " -c ");
	if (conf_path[strcspn(conf_path, SPECIAL)] == '\0')
		buf_puts(&b, conf_path);
	else
		called_put_quoted(&b, view_str(conf_path));
	set_texts(&b, "serve");
}
