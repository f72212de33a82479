/* replicate/erasure/erased_level.c - the file `purge-levels` (erased_level.h).
 *
 * A line is `ACCOUNT CLOCK LANE`, followed by ` due` for has_merged_older.  ACCOUNT is a hash of the user's key, so
 * that the file names no removed user. */
#include "replicate/erasure/erased_level.h"

#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define LEVELS_FILE    "purge-levels"
#define LEVELS_LEN_MAX (64u << 20) /* bytes; ours: a million accounts */

static struct oid_hex hash_of(struct view user)
{
	const struct oid id = object_id(OBJECT_BLOB, user);

	return oid_hex(&id);
}

struct erased_level erased_level_read(const char *data, struct view user)
{
	const struct oid_hex account = hash_of(user);
	struct erased_level level = { 0 };
	struct view lines;
	struct buf file;

	buf_init(&file, LEVELS_LEN_MAX);
	lines = datafile_read(data, LEVELS_FILE, &file, NULL) == FAIL_NONE ? buf_view(&file) : VIEW_NONE;
	while (lines.len > 0) {
		struct view line = view_cut(&lines, '\n');
		uint64_t clock, lane;

		if (view_equal(view_cut(&line, ' '), view_str(account.s)) &&
		    view_decimal(view_cut(&line, ' '), UINT64_MAX, &clock) &&
		    view_decimal(view_cut(&line, ' '), UINT32_MAX, &lane))
			level = (struct erased_level){ { clock, (uint32_t)lane }, .has_merged_older = line.len > 0 };
	}
	buf_finish(&file);
	return level;
}

enum fail erased_level_write(const char *data, struct view user, struct erased_level level, struct failure *why)
{
	const struct oid_hex account = hash_of(user);
	struct buf was, is;
	enum fail f;

	buf_init(&was, LEVELS_LEN_MAX);
	buf_init(&is, LEVELS_LEN_MAX);
	f = datafile_read(data, LEVELS_FILE, &was, why);
	for (struct view lines = buf_view(&was); lines.len > 0;) {
		const struct view line = view_cut(&lines, '\n');

		if (!view_starts(line, view_str(account.s)))
			buf_printf(&is, "%.*s\n", VIEW_FMT(line));
	}
	buf_printf(&is, "%s %llu %u%s\n", account.s, (unsigned long long)level.origin.clock, level.origin.lane,
		   level.has_merged_older ? " due" : "");
	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = datafile_replace(data, LEVELS_FILE, buf_view(&is), why);
	buf_finish(&is);
	buf_finish(&was);
	return f;
}
