/* cluster/place.c - the note "place" in the data folder (place.h). */
#include "replicate/cluster/place.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "lib/base/progname.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define PLACE     "place"
#define PLACE_MAX 128u /* octets */
#define FORGOTTEN "none\n"
#define RENEWED   "renewed\n"
#define UNFILLED  "incomplete\n"

/* The key is written once: in a copy it is another file, with another i-node.  An image of the whole disk looks like the
 * original; that one is told by a peer (links.c).  The change time behind the i-node is for programs of before, who compare it
 * as well: it moves whenever somebody touches the file, so a change of it says nothing. */
enum fail place_describe(const char *data, struct buf *out, struct failure *why)
{
	struct stat st;
	char path[4096];

	if ((size_t)snprintf(path, sizeof(path), "%s/node.key", data) >= sizeof(path) || stat(path, &st) != 0)
		return fail_errno(why, errno, "%s", path);
	buf_printf(out, "%ju %lld.%09ld\n", (uintmax_t)st.st_ino, (long long)st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
	return FAIL_NONE;
}

static bool is_same_file(struct view a, struct view b)
{
	return view_equal(view_cut(&a, ' '), view_cut(&b, ' '));
}

/* A copy that is put where the original was deleted often gets its i-node; but it was born after the change that is noted.
 * False, too: the file system does not tell. */
static bool is_younger(const char *data, struct view noted)
{
	uint64_t s, ns;
	struct statx st;
	char path[4096];

	(void)view_cut(&noted, ' ');
	(void)snprintf(path, sizeof(path), "%s/node.key", data); /* it fits: place_describe */
	if (!view_decimal(view_cut(&noted, '.'), INT64_MAX, &s) || !view_decimal(view_cut(&noted, '\n'), UINT32_MAX, &ns) ||
	    statx(AT_FDCWD, path, 0, STATX_BTIME, &st) != 0 || !(st.stx_mask & STATX_BTIME))
		return false;
	return st.stx_btime.tv_sec > (int64_t)s || (st.stx_btime.tv_sec == (int64_t)s && st.stx_btime.tv_nsec > ns);
}

bool place_matches(const char *data, struct view noted)
{
	struct buf here;
	bool matches;

	buf_init(&here, PLACE_MAX);
	matches = place_describe(data, &here, NULL) == FAIL_NONE && is_same_file(buf_view(&here), noted) && !is_younger(data, noted);
	buf_finish(&here);
	return matches;
}

enum fail place_note(const char *data, struct failure *why)
{
	struct buf here;
	enum fail f;

	buf_init(&here, PLACE_MAX);
	f = place_describe(data, &here, why);
	if (f == FAIL_NONE)
		f = datafile_replace(data, PLACE, buf_view(&here), why);
	buf_finish(&here);
	return f;
}

enum fail place_forget(const char *data, struct failure *why)
{
	return datafile_replace(data, PLACE, VIEW(FORGOTTEN), why);
}

enum fail place_renew(const char *data, struct failure *why)
{
	return datafile_replace(data, PLACE, VIEW(RENEWED), why);
}

enum fail place_has_moved(const char *data, bool *out, struct failure *why)
{
	struct buf noted;
	enum fail f;

	buf_init(&noted, PLACE_MAX);
	*out = false;
	f = datafile_read(data, PLACE, &noted, why);
	if (f == FAIL_NONE)
		*out = !place_matches(data, buf_view(&noted));
	else if (f == FAIL_NOTFOUND)
		f = place_note(data, why);
	buf_finish(&noted);
	return f;
}

static enum fail place_says(const char *data, struct view text, bool *out, struct failure *why)
{
	struct buf noted;
	enum fail f;

	buf_init(&noted, PLACE_MAX);
	f = datafile_read(data, PLACE, &noted, why);
	*out = f == FAIL_NONE && view_equal(buf_view(&noted), text);
	buf_finish(&noted);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail place_is_renewed(const char *data, bool *out, struct failure *why)
{
	return place_says(data, VIEW(RENEWED), out, why);
}

enum fail place_is_forgotten(const char *data, bool *out, struct failure *why)
{
	return place_says(data, VIEW(FORGOTTEN), out, why);
}

enum fail place_mark_incomplete(const char *data, struct failure *why)
{
	return datafile_replace(data, PLACE, VIEW(UNFILLED), why);
}

/* A file that cannot be read is reported by whoever needs it next. */
enum fail place_check_complete(const char *data, struct failure *why)
{
	bool is_incomplete;

	if (place_says(data, VIEW(UNFILLED), &is_incomplete, NULL) != FAIL_NONE || !is_incomplete)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "a recovery into %s is still running, or was interrupted; to give it up, empty that "
			 "directory; to repeat it: %s setup --recover TARGET",
			 data, called());
}
