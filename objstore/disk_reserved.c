/* objstore/disk_reserved.c - writing with space from the reserve (disk.h).
 *
 * No file system moves space from one file to another, so another program may take what the reserve frees before we do.
 * Then that step is repeated, and what was lost is small. */
#include "objstore/disk.h"

#include "lib/base/banned.h"

#define STEP_LEN  (512u << 10) /* bytes that are freed and written at a time */
#define SLACK_LEN 4096u        /* for the file system's own records; grows fourfold with each attempt */
#define ATTEMPTS  5u           /* for one step */

/* True if a call that needs `len` bytes and ended in `result` is to be repeated. */
static bool borrow(struct disk *d, enum fail result, size_t len, unsigned *attempts)
{
	unsigned lost;

	if (result != FAIL_FULL || !d->lend || *attempts == ATTEMPTS)
		return false;
	lost = (*attempts)++;
	return d->lend(d->lender, len + ((uint64_t)SLACK_LEN << lost * 2), lost);
}

enum fail disk_create_reserved(struct disk *d, const char *path, unsigned how, struct disk_file **out,
			       struct failure *why)
{
	unsigned attempts = 0;
	enum fail result;

	do
		result = d->open(d, path, DISK_CREATE | how, out, why);
	while (borrow(d, result, 0, &attempts));
	return result;
}

/* Reserving takes all the space at once; a write takes it page by page, in turns with other writers. */
static enum fail write_step(struct disk *d, struct disk_file *f, struct view octets, uint64_t at, struct failure *why)
{
	unsigned attempts = 0;
	enum fail result;
	bool kept;

	do {
		result = d->reserve(d, f, at + octets.len, &kept, why);
		if (!result)
			result = d->write(d, f, octets, at, why);
	} while (borrow(d, result, octets.len, &attempts));
	return result;
}

enum fail disk_write_reserved(struct disk *d, struct disk_file *f, struct view octets, uint64_t at, struct failure *why)
{
	enum fail result = d->write(d, f, octets, at, why);

	if (result != FAIL_FULL)
		return result;
	result = FAIL_NONE;
	for (size_t done = 0; done < octets.len && !result; done += STEP_LEN)
		result = write_step(d, f, view_sub(octets, done, STEP_LEN), at + done, why);
	return result;
}

enum fail disk_rename_reserved(struct disk *d, const char *from, const char *to, struct failure *why)
{
	unsigned attempts = 0;
	enum fail result;

	do
		result = d->rename(d, from, to, why);
	while (borrow(d, result, 0, &attempts));
	return result;
}
