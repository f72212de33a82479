/* admin/command_output.c - text and JSON output for commands (command_table.h). */
#include <assert.h>
#include <glib.h>
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>

#include "admin/command_table.h"

#include "lib/base/banned.h"

#define MESSAGE_MAX 4096u

static void put_formatted(struct command_ctx *ctx, void (*put)(struct command_ctx *ctx, struct view octets),
			  const char *fmt, va_list args)
{
	char *text = g_strdup_vprintf(fmt, args);

	if (text[0])
		put(ctx, view_str(text));
	g_free(text);
}

void command_out(struct command_ctx *ctx, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	put_formatted(ctx, ctx->out, fmt, args);
	va_end(args);
}

void command_err(struct command_ctx *ctx, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	put_formatted(ctx, ctx->err, fmt, args);
	va_end(args);
}

static void put_line(struct command_ctx *ctx, const char *prefix, const char *line)
{
	struct buf text;

	buf_init(&text, MESSAGE_MAX);
	command_put_plain(&text, view_str(line));
	command_err(ctx, "%s: %.*s\n", prefix, VIEW_FMT(buf_view(&text)));
	buf_finish(&text);
}

int command_failed(struct command_ctx *ctx, const struct failure *why)
{
	put_line(ctx, "posthorn", why->text);
	return COMMAND_FAILED;
}

int command_refused(struct command_ctx *ctx, const struct failure *why)
{
	(void)command_failed(ctx, why);
	return why->class == FAIL_REFUSED ? COMMAND_USAGE : COMMAND_FAILED;
}

static int report(struct command_ctx *ctx, bool is_error, const char *fmt, va_list args)
{
	char line[MESSAGE_MAX / 2];

	(void)vsnprintf(line, sizeof(line), fmt, args);
	put_line(ctx, is_error ? "posthorn" : "note", line);
	return is_error ? COMMAND_FAILED : COMMAND_DONE;
}

int command_error(struct command_ctx *ctx, const char *fmt, ...)
{
	va_list args;
	int code;

	va_start(args, fmt);
	code = report(ctx, true, fmt, args);
	va_end(args);
	return code;
}

int command_usage(struct command_ctx *ctx, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)report(ctx, true, fmt, args);
	va_end(args);
	return COMMAND_USAGE;
}

int command_doubt(struct command_ctx *ctx, const char *fmt, ...)
{
	va_list args;
	int code;

	va_start(args, fmt);
	code = report(ctx, ctx->strict, fmt, args);
	va_end(args);
	return code;
}

int command_json(struct command_ctx *ctx, json_t *json)
{
	char *text = json_dumps(json, JSON_INDENT(2));

	assert(text); /* command_json_text makes all strings UTF-8 */
	ctx->out(ctx, view_str(text));
	ctx->out(ctx, VIEW("\n"));
	free(text);
	json_decref(json);
	return COMMAND_DONE;
}

json_t *command_json_text(struct view text)
{
	json_t *json;
	struct buf b;

	if (view_is_utf8(text))
		return json_stringn(text.len > 0 ? (const char *)text.at : "", text.len);
	buf_init(&b, 3 * text.len + 1);
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] < 0x80)
			buf_putc(&b, text.at[i]);
		else
			buf_puts(&b, "\xef\xbf\xbd");
	}
	json = json_stringn((const char *)b.at, b.len);
	buf_finish(&b);
	return json;
}

json_t *command_json_optional(struct view text)
{
	return text.len > 0 ? command_json_text(text) : json_null();
}

json_t *command_json_time(int64_t unix_s)
{
	struct buf b;
	json_t *json;

	if (unix_s <= 0)
		return json_null();
	buf_init(&b, 64);
	command_put_time(&b, unix_s);
	json = command_json_text(buf_view(&b));
	buf_finish(&b);
	return json;
}

void command_put_plain(struct buf *b, struct view text)
{
	while (text.len) {
		size_t n = view_char(text);

		if (n == 0 || view_steers(text))
			buf_putc(b, '?');
		else
			buf_put(b, view_sub(text, 0, n));
		text = view_from(text, n ? n : 1);
	}
}

void command_put_time(struct buf *b, int64_t unix_s)
{
	time_t t = (time_t)unix_s;
	char text[40];
	struct tm tm;

	if (gmtime_r(&t, &tm) && strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm) > 0)
		buf_puts(b, text);
}
