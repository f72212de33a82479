#include "admin/audit/audit.h"

#include <stdlib.h>
#include <unistd.h>

#include "admin/audit/file.h"
#include "admin/audit/writer.h"
#include "admin/health/monitor.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/printable.h"
#include "msgtrace/msgtrace.h"
#include "replicate/cluster/user_address.h"
#include "sendmail/account.h"

#include "lib/base/banned.h"

#define WORDS_BYTES_MAX (AUDIT_LINE_MAX / 4) /* JSON may double them */

static struct audit_actor shell;

void audit_identify_shell(void)
{
	static struct local_account account;
	const char *person = getenv("SUDO_USER"), *ssh = getenv("SSH_CONNECTION");
	struct view connection = view_str(ssh ? ssh : "");
	struct failure why;

	if (person && *person)
		shell.user = view_str(person);
	else if (local_account_by_uid(getuid(), &account, &why) == FAIL_NONE || account.name[0])
		shell.user = view_str(account.name); /* "uid1234" after a failure */
	shell.client = view_cut(&connection, ' ');
}

const struct audit_actor *audit_shell(void)
{
	return &shell;
}

static json_t *printable_json(struct view text, size_t max)
{
	json_t *json;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	printable_put(&b, view_head(text, max));
	if (text.len > max)
		buf_puts(&b, "…");
	json = json_make_text(buf_view(&b));
	buf_finish(&b);
	return json;
}

static void write_line(struct audit_action *a, bool syncs)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	audit_entry_put(&line, &a->id, a->fields);
	if (a->host->health)
		audit_writer_add(health_monitor_audit(a->host->health), &a->id, buf_view(&line), syncs);
	else
		a->failure.class = audit_file_append(a->host->data, buf_view(&line), syncs, &a->failure);
	buf_finish(&line);
}

void audit_begin(struct audit_action *a, struct node_host *host, const struct audit_actor *actor, struct view words)
{
	const int64_t now_ms = host->msgtrace ? msgtrace_now_ms(host->msgtrace) : host->clock->unix_ms(host->clock);
	const struct user_address address =
		actor->is_browser ? user_address(host, actor->user) : (struct user_address){ "" };

	*a = (struct audit_action){ .host = host, .id = audit_id_create(now_ms, host->rng) };
	a->fields = json_pack("{s:o, s:s, s:o, s:o, s:o}", "node", printable_json(view_str(host->name), NODE_NAME_MAX),
			      "via", actor->is_browser ? "browser" : "shell", "user",
			      printable_json(actor->is_browser ? view_str(address.s) : actor->user, USER_NAME_MAX),
			      "client", printable_json(actor->client, NODE_NAME_MAX), "command",
			      printable_json(words, WORDS_BYTES_MAX));
	write_line(a, true);
}

void audit_note(struct audit_action *a, char sign, struct view address)
{
	struct buf words;

	if (!a || json_get_text(a->fields, "command").len > WORDS_BYTES_MAX)
		return;
	buf_init(&words, SIZE_MAX);
	buf_printf(&words, "%s (%c%.*s)", json_get_string(a->fields, "command"), sign, VIEW_FMT(address));
	(void)json_object_set_new(a->fields, "command", printable_json(buf_view(&words), WORDS_BYTES_MAX));
	buf_finish(&words);
}

void audit_end(struct audit_action *a, int code)
{
	(void)json_object_set_new(a->fields, "exit", json_integer(code));
	write_line(a, false);
	json_decref(a->fields);
	audit_flush(a->host);
}

void audit_flush(struct node_host *host)
{
	if (host->health)
		audit_writer_flush(health_monitor_audit(host->health));
}
