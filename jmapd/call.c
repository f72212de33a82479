/* jmapd/call.c - the arguments and the errors of a method call (method.h). */
#include <stdarg.h>
#include <stdio.h>

#include "jmapd/method.h"

#include "lib/base/banned.h"

void call_fail(struct call *c, const char *type, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(c->text, sizeof(c->text), fmt, args);
	va_end(args);
	c->error = type;
}

void call_fail_with(struct call *c, enum fail f, const struct failure *why)
{
	const bool is_temporary = f == FAIL_LATER || f == FAIL_FULL || f == FAIL_AGAIN;

	call_fail(c,
		  is_temporary       ? "serverUnavailable"
		  : f == FAIL_LOCKED ? "forbidden"
				     : "serverFail",
		  "%s", why->text);
}

bool call_mails(struct call *c)
{
	struct failure why;
	enum fail f = c->host->mails(c->host, &c->mails, &why);

	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

json_t *call_arg(struct call *c, const char *name, json_type type)
{
	json_t *value = json_object_get(c->args, name);

	if (!value || json_is_null(value))
		return NULL;
	if (json_typeof(value) == type || (type == JSON_TRUE && json_is_boolean(value)))
		return value;
	call_fail(c, "invalidArguments", "%s is of the wrong type", name);
	return NULL;
}

uint64_t call_number(struct call *c, const char *name, uint64_t otherwise)
{
	const json_t *value = call_arg(c, name, JSON_INTEGER);

	if (!value)
		return otherwise;
	if (json_integer_value(value) >= 0)
		return (uint64_t)json_integer_value(value);
	call_fail(c, "invalidArguments", "%s must not be negative", name);
	return otherwise;
}

bool call_flag(struct call *c, const char *name, bool otherwise)
{
	const json_t *value = call_arg(c, name, JSON_TRUE);

	return value ? json_is_true(value) : otherwise;
}

struct view call_id(const struct call *c, struct view id)
{
	const json_t *made;

	if (!view_starts(id, VIEW("#")))
		return id;
	made = id.len > 1 ? json_object_getn(c->request->created, (const char *)id.at + 1, id.len - 1) : NULL;
	return text_of_json(made);
}

const struct email_index_mailbox *call_find_mailbox(const struct call *c, struct view id)
{
	struct guid guid;

	return box_of_id(call_id(c, id), &guid) ? email_index_find_mailbox(c->mails, &guid) : NULL;
}
