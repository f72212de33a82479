/* main/offline/import_host_report.c - prints the plan of a host's import (import_host.h).  It shows no password. */
#include "import/report.h"
#include "lib/base/units.h"
#include "main/offline/import_host.h"

#include "lib/base/banned.h"

/* What may differ from the old host, whatever its files say. */
static const char *const rules[] = {
	"Here, every user and alias accepts subaddresses, and their detail is not forwarded to other servers.",
	"Every domain accepts mail for postmaster.",
	"A user whom a message reaches through several aliases gets one copy.",
	"An alias delivers to the local targets that exist, and sends no bounce for the others.",
	"An alias that would close a loop is left out.",
};

/* Prints a line without control characters, which the old host's users could put into names. */
__attribute__((format(printf, 1, 2))) static void print_line(const char *fmt, ...)
{
	struct buf plain;
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = g_strdup_vprintf(fmt, ap);
	va_end(ap);
	buf_init(&plain, SIZE_MAX);
	printable_put(&plain, view_str(text));
	(void)printf("%.*s\n", VIEW_FMT(buf_view(&plain)));
	buf_finish(&plain);
	g_free(text);
}

static const char *joined(struct host_plan *p, const GPtrArray *texts)
{
	const char *all;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (unsigned i = 0; i < texts->len; i++)
		buf_printf(&b, "%s%s", i > 0 ? ", " : "", (const char *)texts->pdata[i]);
	all = arena_str(&p->arena, buf_view(&b));
	buf_finish(&b);
	return all;
}

static void print_domain(const struct host_import *h, const void *item)
{
	const struct host_domain *d = item;

	print_line("  %-7s %s%s", d->state, d->name,
		   d->alias_of ? host_text(h->plan, " (alias of %s)", d->alias_of) : "");
}

static void print_detail(const char *label, const char *text)
{
	print_line("            %s: %s", label, text);
}

static void print_user(const struct host_import *h, const void *item)
{
	const struct host_user *u = item;
	struct host_plan *p = h->plan;

	print_line("  %-7s %s%s: %llu message%s%s", u->state, u->name, u->is_suspended ? " (suspended)" : "",
		   (unsigned long long)u->messages, u->messages == 1 ? "" : "s",
		   h->is_dry_run ? "" : host_text(p, ", %llu new", (unsigned long long)u->imported));
	for (unsigned i = 0; i < u->mail->len; i++) {
		const struct host_mail *m = u->mail->pdata[i];

		print_detail(m->format, host_shown(p, m->path));
	}
	if (u->entries > 0)
		print_detail("events and contacts",
			     host_text(p, "%llu%s", (unsigned long long)u->entries,
				       h->is_dry_run
					       ? ""
					       : host_text(p, ", %llu new", (unsigned long long)u->entries_imported)));
	if (strcmp(u->state, "exists") == 0)
		print_detail("password", "unchanged");
	if (u->quota_bytes > 0)
		print_detail("quota", units_size(u->quota_bytes).s);
	if (u->quota_messages > 0)
		print_detail("quota", host_text(p, "%llu messages", (unsigned long long)u->quota_messages));
	for (unsigned i = 0; i < u->scripts->len; i++) {
		const struct host_script *s = u->scripts->pdata[i];

		print_detail(s->name == u->active_script ? "active Sieve script" : "Sieve script", s->name);
	}
	if (u->forwards)
		print_detail("forwards to", joined(p, u->forwards->targets));
}

static void print_alias(const struct host_import *h, const void *item)
{
	const struct host_alias *a = item;

	print_line("  %-7s %s: %s", a->state, a->name, joined(h->plan, a->targets));
}

static void print_omission(const struct host_import *h, const void *item)
{
	const struct host_omission *o = item;

	(void)h;
	print_line("  %-7s %s: %s", o->is_error ? "error" : "note", o->what, o->reason);
}

static void print_list(const struct host_import *h, const char *title, const GPtrArray *items,
		       void (*print)(const struct host_import *h, const void *item))
{
	print_line("%s: %u", title, items->len);
	for (unsigned i = 0; i < items->len; i++)
		print(h, items->pdata[i]);
}

void host_import_print(const struct host_import *h)
{
	print_list(h, "Domains", h->plan->domains.items, print_domain);
	print_list(h, "Users", h->plan->users.items, print_user);
	print_list(h, "Aliases", h->plan->aliases.items, print_alias);
	if (h->new_delimiters)
		print_line("New setting: recipient_delimiter = %s", h->new_delimiters);
	print_list(h, "Not carried over", h->plan->omissions, print_omission);
	for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
		print_line("%s", rules[i]);
	if (h->is_dry_run)
		print_line("This was a dry run: nothing was changed.");
	else
		print_line("For each new domain, publish the records that `%s dns DOMAIN` prints.", called());
}

/* JSON. ------------------------------------------------------------------------------------------------------------ */

static json_t *text_json(struct host_plan *p, const void *text)
{
	return text ? json_make_text(view_str(host_shown(p, text))) : json_null();
}

static json_t *limit_json(uint64_t limit)
{
	return limit > 0 ? json_integer((json_int_t)limit) : json_null();
}

static json_t *list_json(struct host_plan *p, const GPtrArray *items,
			 json_t *(*convert)(struct host_plan *p, const void *item))
{
	json_t *all = json_array();

	for (unsigned i = 0; items && i < items->len; i++)
		(void)json_array_append_new(all, convert(p, items->pdata[i]));
	return all;
}

static json_t *domain_json(struct host_plan *p, const void *item)
{
	const struct host_domain *d = item;

	return json_pack("{s:s, s:s, s:o}", "name", d->name, "state", d->state, "alias_of", text_json(p, d->alias_of));
}

static json_t *mail_json(struct host_plan *p, const void *item)
{
	const struct host_mail *m = item;

	return json_pack("{s:s, s:o}", "format", m->format, "path", text_json(p, m->path));
}

static json_t *script_json(struct host_plan *p, const void *item)
{
	return text_json(p, ((const struct host_script *)item)->name);
}

static json_t *user_json(struct host_plan *p, const void *item)
{
	const struct host_user *u = item;

	return json_pack("{s:s, s:s, s:b, s:{s:o, s:o}, s:o, s:o, s:o, s:o, s:I, s:I, s:I, s:I}", "name", u->name,
			 "state", u->state, "suspended", (int)u->is_suspended, "quota", "storage",
			 limit_json(u->quota_bytes), "messages", limit_json(u->quota_messages), "scripts",
			 list_json(p, u->scripts, script_json), "active_script", text_json(p, u->active_script),
			 "forwards", list_json(p, u->forwards ? u->forwards->targets : NULL, text_json), "mail",
			 list_json(p, u->mail, mail_json), "messages", (json_int_t)u->messages, "imported",
			 (json_int_t)u->imported, "entries", (json_int_t)u->entries, "entries_imported",
			 (json_int_t)u->entries_imported);
}

static json_t *alias_json(struct host_plan *p, const void *item)
{
	const struct host_alias *a = item;

	return json_pack("{s:s, s:s, s:o}", "name", a->name, "state", a->state, "targets",
			 list_json(p, a->targets, text_json));
}

static json_t *omission_json(struct host_plan *p, const void *item)
{
	const struct host_omission *o = item;

	return json_pack("{s:o, s:o, s:b}", "what", text_json(p, o->what), "reason", text_json(p, o->reason), "error",
			 (int)o->is_error);
}

static json_t *rules_json(void)
{
	json_t *all = json_array();

	for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
		(void)json_array_append_new(all, json_string(rules[i]));
	return all;
}

void host_import_print_json(const struct host_import *h)
{
	struct host_plan *p = h->plan;

	import_print_json(json_pack(
		"{s:b, s:s?, s:o, s:o, s:o, s:o, s:o}", "dry_run", (int)h->is_dry_run, "recipient_delimiter",
		h->new_delimiters, "domains", list_json(p, p->domains.items, domain_json), "users",
		list_json(p, p->users.items, user_json), "aliases", list_json(p, p->aliases.items, alias_json),
		"not_carried", list_json(p, p->omissions, omission_json), "rules", rules_json()));
}
