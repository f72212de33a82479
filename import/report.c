#include "import/report.h"

#include <stdarg.h>
#include <unistd.h>

#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/printable.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define NAME_COLUMNS 40
#define STEP         100u /* messages between progress updates */

static bool is_shown; /* a progress line is visible, which the next output must replace */

void import_progress(struct view mailbox, uint64_t done, uint64_t all)
{
	struct buf name;

	if (!isatty(STDERR_FILENO) || (done % STEP && done < all))
		return;
	buf_init(&name, 4 * NAME_COLUMNS + 8);
	printable_put(&name, view_head(mailbox, NAME_COLUMNS));
	(void)fprintf(stderr, "\r\033[K%.*s: %llu of %llu", VIEW_FMT(buf_view(&name)), (unsigned long long)done,
		      (unsigned long long)all);
	buf_finish(&name);
	is_shown = true;
}

void import_progress_end(void)
{
	if (is_shown)
		(void)fputs("\r\033[K", stderr);
	is_shown = false;
}

void import_print_notice(const char *fmt, ...)
{
	char text[4096];
	struct buf plain;
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	import_progress_end();
	buf_init(&plain, sizeof(text));
	printable_put(&plain, view_str(text));
	(void)fprintf(stderr, "posthorn: %.*s\n", VIEW_FMT(buf_view(&plain)));
	buf_finish(&plain);
}

static uint64_t total(const json_t *mailboxes, const char *key)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < json_array_size(mailboxes); i++)
		sum += (uint64_t)json_get_number(json_array_get(mailboxes, i), key);
	return sum;
}

uint64_t import_count_missing(const json_t *mailboxes)
{
	return total(mailboxes, "lacking");
}

static unsigned columns(struct view text)
{
	unsigned n = 0;

	for (size_t i = 0; i < text.len; i++)
		n += (text.at[i] & 0xc0) != 0x80;
	return n;
}

static void print_row(const char *name, uint64_t there, uint64_t here, uint64_t fresh, uint64_t deleted,
		      uint64_t lacking)
{
	unsigned width = columns(view_str(name));

	(void)printf("%s%*s %9llu %9llu %9llu %12llu %9llu\n", name,
		     width < NAME_COLUMNS ? (int)(NAME_COLUMNS - width) : 0, "", (unsigned long long)there,
		     (unsigned long long)here, (unsigned long long)fresh, (unsigned long long)deleted,
		     (unsigned long long)lacking);
}

static void print_mailbox(const json_t *m)
{
	const char *mailbox = json_string_value(json_object_get(m, "mailbox"));
	const char *name = json_string_value(json_object_get(m, "name"));
	struct buf shown;

	buf_init(&shown, 8192);
	printable_put(&shown, view_str(name));
	if (!user_input_is_mailbox(view_str(name), view_str(mailbox))) {
		buf_puts(&shown, " -> ");
		printable_put(&shown, view_str(mailbox));
	}
	if (json_get_bool(m, "gone_there"))
		buf_puts(&shown, " (deleted there)");
	buf_putc(&shown, '\0');
	print_row((const char *)shown.at, (uint64_t)json_get_number(m, "there"), (uint64_t)json_get_number(m, "here"),
		  (uint64_t)json_get_number(m, "new"), (uint64_t)json_get_number(m, "deleted_here"),
		  (uint64_t)json_get_number(m, "lacking"));
	buf_finish(&shown);
}

void import_print(const json_t *mailboxes)
{
	(void)printf("%-*s %9s %9s %9s %12s %9s\n", NAME_COLUMNS, "mailbox", "there", "here", "new", "deleted here",
		     "missing");
	for (size_t i = 0; i < json_array_size(mailboxes); i++)
		print_mailbox(json_array_get(mailboxes, i));
	if (json_array_size(mailboxes) > 1)
		print_row("all", total(mailboxes, "there"), total(mailboxes, "here"), total(mailboxes, "new"),
			  total(mailboxes, "deleted_here"), total(mailboxes, "lacking"));
	if (total(mailboxes, "deleted_there") > 0)
		import_print_notice(
			"--follow has deleted messages that are gone from the old server: %llu; `undelete` restores "
			"them",
			(unsigned long long)total(mailboxes, "deleted_there"));
}

void import_print_collections(const json_t *collections)
{
	struct buf name;

	buf_init(&name, SIZE_MAX);
	if (json_array_size(collections) > 0)
		(void)printf("%-*s %9s %9s %9s %12s %9s\n", NAME_COLUMNS, "collection", "there", "new", "updated",
			     "kept here", "missing");
	for (size_t i = 0; i < json_array_size(collections); i++) {
		const json_t *c = json_array_get(collections, i);

		buf_clear(&name);
		printable_put(&name, json_get_text(c, "collection"));
		buf_putc(&name, '\0');
		print_row((const char *)name.at, (uint64_t)json_get_number(c, "there"),
			  (uint64_t)json_get_number(c, "new"), (uint64_t)json_get_number(c, "updated"),
			  (uint64_t)json_get_number(c, "kept"), (uint64_t)json_get_number(c, "missing"));
	}
	buf_finish(&name);
}

void import_print_json(json_t *result)
{
	(void)json_dumpf(result, stdout, JSON_INDENT(2));
	(void)puts("");
	json_decref(result);
}

uint64_t import_print_skipped(const struct skipped_files *skipped)
{
	uint64_t with_mail = 0;
	struct buf path;

	buf_init(&path, SIZE_MAX);
	for (size_t i = 0; skipped && i < skipped->n; i++) {
		buf_clear(&path);
		printable_put(&path, view_str(skipped->at[i].path));
		(void)fprintf(stderr, "posthorn: skipped %.*s: %s\n", VIEW_FMT(buf_view(&path)), skipped->at[i].reason);
		with_mail += skipped->at[i].has_mail;
	}
	buf_finish(&path);
	return with_mail;
}

json_t *import_skipped_json(const struct skipped_files *skipped)
{
	json_t *all = json_array();

	for (size_t i = 0; skipped && i < skipped->n; i++) {
		const struct skipped_file *file = &skipped->at[i];

		(void)json_array_append_new(all,
					    json_pack("{s:o, s:s, s:b}", "path", json_make_text(view_str(file->path)),
						      "reason", file->reason, "has_mail", (int)file->has_mail));
	}
	return all;
}
