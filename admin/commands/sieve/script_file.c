#include "admin/commands/sieve/script_file.h"

#include <errno.h>
#include <stdio.h>

#include "admin/command_table.h"
#include "filter/sieve/sieve.h"
#include "lib/base/limits.h"
#include "lib/base/text.h"
#include "lib/base/units.h"
#include "mailbox/scripts.h"

#include "lib/base/banned.h"

#define FILE_MAX (2 * (size_t)SIEVE_SCRIPT_MAX) /* bytes: a script in UTF-16 */

static bool is_standard_input(const char *path)
{
	return !path || strcmp(path, "-") == 0;
}

static enum fail read_all(FILE *file, const char *path, struct buf *out, struct failure *why)
{
	uint8_t *to = buf_reserve(out, FILE_MAX + 1);
	size_t len = fread(to, 1, FILE_MAX + 1, file);

	if (ferror(file))
		return fail_errno(why, errno, "cannot read %s", path);
	out->len += len;
	return len > FILE_MAX ? fail_with(why, FAIL_REFUSED, "%s: a script can be at most %s", path,
					  units_size(SIEVE_SCRIPT_MAX).s)
			      : FAIL_NONE;
}

enum fail script_file_read(const char *path, struct buf *out, struct failure *why)
{
	const char *called = is_standard_input(path) ? "standard input" : path;
	FILE *file = is_standard_input(path) ? stdin : fopen(path, "re");
	enum fail f;

	if (!file)
		return fail_errno(why, errno, "cannot read %s", called);
	f = read_all(file, called, out, why);
	if (file != stdin)
		(void)fclose(file);
	if (f != FAIL_NONE)
		return f;
	if (!text_convert(out, TEXT_BY_CHARACTER) || view_find(buf_view(out), 0, '\0') < out->len)
		return fail_with(why, FAIL_REFUSED, "%s: not a text file", called);
	return FAIL_NONE;
}

int script_file_check(const char *path)
{
	struct failure why;
	struct buf text;
	enum fail f;

	buf_init(&text, FILE_MAX + 1);
	f = script_file_read(path, &text, &why);
	if (f == FAIL_NONE)
		f = sieve_check(buf_view(&text), &why);
	buf_finish(&text);
	if (f == FAIL_NONE)
		(void)printf("the script is valid\n");
	else
		(void)fprintf(stderr, "posthorn: %s\n", why.text);
	return f == FAIL_NONE ? COMMAND_DONE : COMMAND_FAILED;
}
