/* objstore/format.c - reads and raises posthorn-format (format.h). */
#include "objstore/format.h"

#include "objstore/store.h"

#include "lib/base/banned.h"

#define PREFIX   "posthorn store "
#define FILE_MAX 4096u /* bytes */

static bool parse(struct view text, uint64_t *out)
{
	struct view line = view_cut(&text, '\n'), prefix = VIEW(PREFIX);

	return view_starts(line, prefix) && view_decimal(view_from(line, prefix.len), UINT32_MAX, out) && *out > 0;
}

enum fail format_file_read(struct disk *d, unsigned *out, struct failure *why)
{
	uint64_t format = 0;
	struct buf text;
	enum fail f;

	buf_init(&text, FILE_MAX);
	f = file_read(d, FORMAT_FILE, &text, why);
	if (f == FAIL_NOTFOUND)
		f = fail_with(why, FAIL_NOTFOUND, "there is no store here");
	else if (f == FAIL_NONE && !parse(buf_view(&text), &format))
		f = fail_with(why, FAIL_CORRUPT, FORMAT_FILE " is damaged");
	else if (f == FAIL_NONE && format > FORMAT_MAX)
		f = fail_with(why, FAIL_REFUSED,
			      "the store has format %llu, but this program supports only %u: install a newer "
			      "posthorn.  If no newer version has run here, " FORMAT_FILE " is damaged: remove it",
			      (unsigned long long)format, FORMAT_MAX);
	else if (f == FAIL_NONE)
		*out = (unsigned)format;
	buf_finish(&text);
	return f;
}

enum fail format_file_raise(struct disk *d, unsigned *known, struct failure *why)
{
	char text[sizeof(PREFIX "4294967295\n")];
	enum fail f;

	if (*known == FORMAT_MAX)
		return FAIL_NONE;
	(void)snprintf(text, sizeof(text), PREFIX "%u\n", FORMAT_MAX);
	f = file_write(d, ".", FORMAT_FILE, view_str(text), why);
	if (f == FAIL_NONE)
		*known = FORMAT_MAX;
	return f;
}

enum fail objstore_raise_format(struct objstore *s, struct failure *why)
{
	enum fail f;

	pthread_mutex_lock(&s->commit_lock);
	f = format_file_raise(s->disk, &s->format, why);
	pthread_mutex_unlock(&s->commit_lock);
	return f;
}
