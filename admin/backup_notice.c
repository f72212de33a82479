#include "admin/backup_notice.h"

#include "base/limits.h"
#include "mailbox/op.h"
#include "queue/bounce.h"

#include "base/banned.h"

#define DAY_S    86400
#define TEXT_MAX 4096u /* octets */

static struct guid seed_of(int64_t now_s)
{
	char text[64];

	(void)snprintf(text, sizeof(text), "backups are late %lld", (long long)(now_s / DAY_S));
	return guid_of_text(view_str(text));
}

static void put_header(struct view domain, const struct guid *id, int64_t now_s, struct buf *out)
{
	buf_puts(out, "Return-Path: <>\r\nDate: ");
	bounce_put_date(out, now_s);
	buf_puts(out, " +0000\r\nMessage-ID: <");
	guid_put(out, id);
	buf_printf(
		out,
		"@%.*s>\r\nFrom: Mail system <postmaster@%.*s>\r\nTo: <postmaster@%.*s>\r\n"
		"Subject: Backups of the mail fail\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
		"Content-Transfer-Encoding: 8bit\r\nAuto-Submitted: auto-generated\r\n\r\n",
		VIEW_FMT(domain), VIEW_FMT(domain), VIEW_FMT(domain));
}

static enum fail deliver_to(struct node_host *host, struct view user, struct view text, const struct guid *seed,
			    struct failure *why)
{
	struct op *op = op_create(OP_DELIVER);
	unsigned came;

	op->name = VIEW("INBOX");
	op->note = VIEW("from postmaster: backups fail");
	op->seed = *seed;
	op->on = true; /* it comes once */
	op_add_message(op, blob_create(text), clock_unix_s(host->clock), 0, NULL, 0);
	return host->change_home(host, user, op, &came, why);
}

enum fail backup_notice_send(struct node_host *host, const char *late, const char *trouble, struct failure *why)
{
	struct directory *d = host->directory(host);
	struct view domain =
		directory_count(d, DIRECTORY_DOMAINS) > 0 ? directory_record(d, DIRECTORY_DOMAINS, 0)->name : VIEW_NONE;
	int64_t now_s = clock_unix_s(host->clock);
	struct guid seed = seed_of(now_s);
	struct directory_targets to = { 0 };
	struct buf address, text;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	buf_init(&address, USER_NAME_MAX);
	buf_init(&text, TEXT_MAX);
	buf_printf(&address, "postmaster@%.*s", VIEW_FMT(domain));
	put_header(domain, &seed, now_s, &text);
	buf_printf(
		&text,
		"%s could not make a backup:\r\n\r\n  %s\r\n  %s\r\n\r\nYou are told once a day, until it works.\r\n",
		host->name, trouble, late);
	f = directory_resolve(d, buf_view(&address), &arena, &to, why);
	for (unsigned i = 0; i < to.n && f == FAIL_NONE; i++)
		if (to.at[i].user.len > 0)
			f = deliver_to(host, to.at[i].user, buf_view(&text), &seed, why);
	buf_finish(&text);
	buf_finish(&address);
	arena_finish(&arena);
	directory_unref(&d);
	return f;
}
