#include "admin/audit/entry.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/rfc3339.h"
#include "mailbox/record.h"

#include "lib/base/banned.h"

#define TIME_DIGITS 14u
#define TIME_END_MS 100000000000000ull

struct audit_id audit_id_create(int64_t unix_ms, struct rng *rng)
{
	struct audit_id id;

	(void)snprintf(id.s, sizeof(id.s), "%014llu-%016llx", (uint64_t)unix_ms % TIME_END_MS,
		       (unsigned long long)rng_u64(rng));
	return id;
}

bool audit_id_read(struct view line, struct audit_id *out)
{
	const struct view id = view_cut(&line, ' ');

	if (id.len != sizeof(out->s) - 1 || !record_may_hold(id))
		return false;
	memcpy(out->s, id.at, id.len);
	out->s[id.len] = '\0';
	return true;
}

int64_t audit_entry_time_s(struct view line)
{
	struct view digits = view_sub(line, 0, TIME_DIGITS);
	uint64_t time_ms;

	while (view_starts(digits, VIEW("0")))
		digits = view_from(digits, 1);
	return view_decimal(digits, TIME_END_MS, &time_ms) ? (int64_t)(time_ms / 1000) : 0;
}

void audit_entry_put(struct buf *out, const struct audit_id *id, const json_t *fields)
{
	char *text = json_dumps(fields, JSON_COMPACT);

	buf_printf(out, "%s %s", id->s, text);
	free(text);
}

json_t *audit_entry_read(struct view line)
{
	static const char *const texts[] = { "node", "via", "user", "client", "command", NULL };
	json_t *fields, *entry, *code;
	struct audit_id id;

	if (line.len <= sizeof(id.s) || line.len > AUDIT_LINE_MAX || !record_may_hold(line) ||
	    !audit_id_read(line, &id))
		return NULL;
	fields = json_loadb((const char *)line.at + sizeof(id.s), line.len - sizeof(id.s), 0, NULL);
	if (!fields)
		return NULL;
	entry = json_pack("{s:s, s:s}", "id", id.s, "time", rfc3339_format(audit_entry_time_s(line)).s);
	for (const char *const *key = texts; *key; key++)
		(void)json_object_set_new(entry, *key, json_make_text(json_get_text(fields, *key)));
	code = json_object_get(fields, "exit");
	(void)json_object_set(entry, "exit", json_is_integer(code) ? code : json_null());
	json_decref(fields);
	return entry;
}
