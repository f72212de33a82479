/* backup/fetch.c - downloads packs and refs, and indexes the packs (fetch.h).
 *
 * A backup stores commits without their parents, so the `shallow` file names all of them. */
#include "backup/fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <git2.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"

#define PATH_LEN 4096u
#define REFS_MAX (64u << 20)

/* Returns the size in bytes of the packs that a run needs, both to download and on disk. */
static uint64_t fetch_size(const struct catalog *c, const struct catalog_file *run)
{
	unsigned n;

	return catalog_pack_bytes(c, &run->generation, NULL, &n);
}

/* Decryption. ------------------------------------------------------------------------------------------------------ */

struct opening {
	struct backup_sink sink; /* must be first */
	struct age_open *age;
	struct buf octets; /* plaintext */
	/* Consumes `octets`.  If NULL, the plaintext accumulates there. */
	enum fail (*take)(struct opening *o, struct failure *why);
	git_indexer *indexer;
	git_indexer_progress progress;
	struct backup *backup;
	struct fetch_progress *sum;
};

static enum fail open_some(struct backup_sink *sink, struct view sealed, struct failure *why)
{
	struct opening *o = (struct opening *)sink;

	while (sealed.len > 0) {
		struct view piece = view_sub(sealed, 0, AGE_CHUNK_LEN);
		enum fail f = age_open_add(o->age, piece, &o->octets, why);

		if (f == FAIL_NONE && o->take)
			f = o->take(o, why);
		if (f != FAIL_NONE)
			return f;
		sealed = view_from(sealed, piece.len);
	}
	return FAIL_NONE;
}

static enum fail get_opened(struct backup *b, const char *name, const struct age_key *secret, struct opening *o,
			    struct failure *why)
{
	enum fail f, end;

	o->sink.write = open_some;
	o->age = age_open_begin(secret);
	f = backup_target_get(b->target, name, &o->sink, why);
	end = age_open_end(&o->age, f == FAIL_NONE ? &o->octets : NULL, why);
	if (f == FAIL_NONE)
		f = end;
	if (f == FAIL_NONE && o->take)
		f = o->take(o, why);
	if (f != FAIL_NONE)
		fail_prefix(why, "%s", name);
	return f;
}

/* Packs. ----------------------------------------------------------------------------------------------------------- */

static enum fail fail_git(struct failure *why, const char *what)
{
	const git_error *e = git_error_last();
	int error = errno;

	if (error == ENOSPC || error == EDQUOT)
		return fail_errno(why, error, "%s", what);
	return fail_with(why, FAIL_CORRUPT, "%s: %s", what, e ? e->message : "not a git pack");
}

static enum fail index_some(struct opening *o, struct failure *why)
{
	errno = 0;
	if (o->octets.len > 0 && git_indexer_append(o->indexer, o->octets.at, o->octets.len, &o->progress) < 0)
		return fail_git(why, "cannot index the pack");
	o->sum->done += o->octets.len;
	buf_clear(&o->octets);
	if (o->backup->progress)
		o->backup->progress(o->backup->ctx, o->sum->done, o->sum->total);
	if (o->backup->ends && o->backup->ends(o->backup->ctx))
		return fail_with(why, FAIL_LATER, "interrupted");
	return FAIL_NONE;
}

struct pack_name {
	char s[64];
};

static struct pack_name name_pack(const char *hex, const char *suffix)
{
	struct pack_name out;

	(void)snprintf(out.s, sizeof(out.s), "pack-%s.%s", hex, suffix);
	return out;
}

static bool read_sum(int folder, const char *name, struct oid *out)
{
	int fd = openat(folder, name, O_RDONLY | O_CLOEXEC);
	bool good = fd >= 0 && lseek(fd, -(off_t)OID_LEN, SEEK_END) > 0 && read(fd, out->at, OID_LEN) == OID_LEN;

	if (fd >= 0)
		(void)close(fd);
	return good;
}

/* Renames a pack after its trailing checksum, as the object store expects. */
static enum fail rename_pack(const char *path, const git_oid *made, struct oid *name, struct failure *why)
{
	int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char hex[GIT_OID_HEXSZ + 1];
	struct oid sum;
	bool good;

	(void)git_oid_tostr(hex, sizeof(hex), made);
	good = folder >= 0 && read_sum(folder, name_pack(hex, "pack").s, &sum) &&
	       renameat(folder, name_pack(hex, "idx").s, folder, name_pack(oid_hex(&sum).s, "idx").s) == 0 &&
	       renameat(folder, name_pack(hex, "pack").s, folder, name_pack(oid_hex(&sum).s, "pack").s) == 0;
	if (!good)
		(void)fail_errno(why, errno, "cannot name a pack in %s", path);
	if (folder >= 0)
		(void)close(folder);
	if (good)
		*name = sum;
	return good ? FAIL_NONE : FAIL_LATER;
}

enum fail fetch_pack(struct backup *b, const struct catalog_file *pack, const struct age_key *secret,
		     const char *folder, struct fetch_progress *sum, struct oid *name, struct failure *why)
{
	struct opening o = { .take = index_some, .backup = b, .sum = sum };
	git_indexer_options options = GIT_INDEXER_OPTIONS_INIT;
	enum fail f;

	if (git_indexer_new(&o.indexer, folder, 0600, NULL, &options) < 0)
		return fail_git(why, folder);
	buf_init(&o.octets, AGE_OUT_MAX(AGE_CHUNK_LEN) + AGE_CHUNK_LEN);
	f = get_opened(b, pack->name, secret, &o, why);
	errno = 0;
	if (f == FAIL_NONE && git_indexer_commit(o.indexer, &o.progress) < 0)
		f = fail_git(why, pack->name);
	if (f == FAIL_NONE)
		f = rename_pack(folder, git_indexer_hash(o.indexer), name, why);
	git_indexer_free(o.indexer);
	buf_finish(&o.octets);
	return f;
}

static enum fail fetch_packs(struct backup *b, const struct catalog *c, const struct catalog_file *run,
			     const struct age_key *secret, const char *folder, struct failure *why)
{
	struct fetch_progress sum = { .total = fetch_size(c, run) };
	char packs[PATH_LEN];
	struct oid name;
	enum fail f = FAIL_NONE;

	(void)snprintf(packs, sizeof(packs), "%s/objects/pack", folder);
	(void)git_libgit2_init();
	for (size_t i = 0; i < c->n && f == FAIL_NONE; i++) {
		if (c->at[i].kind != BACKUP_PACK || !catalog_stem_equal(&c->at[i].generation, &run->generation))
			continue;
		f = fetch_pack(b, &c->at[i], secret, packs, &sum, &name, why);
		if (f == FAIL_CORRUPT) { /* other packs may have the objects; readers detect missing ones */
			log_say(LOG_WARN, "backup-pack-damaged", "file", c->at[i].name, "error", why->text, NULL);
			f = FAIL_NONE;
		}
	}
	(void)git_libgit2_shutdown();
	return f;
}

/* Refs. ------------------------------------------------------------------------------------------------------------ */

static enum fail write_file(const char *folder, const char *name, struct view text, struct failure *why)
{
	char path[PATH_LEN];
	FILE *f;
	bool good;

	(void)snprintf(path, sizeof(path), "%s/%s", folder, name);
	f = fopen(path, "we");
	good = f && fwrite(text.at, 1, text.len, f) == text.len && fflush(f) == 0 && fsync(fileno(f)) == 0;
	if (f)
		good &= fclose(f) == 0;
	return good ? FAIL_NONE : fail_errno(why, errno, "cannot write %s", path);
}

static void put_shallow(struct view refs, struct buf *out)
{
	while (refs.len > 0) {
		struct view line = view_cut(&refs, '\n');

		if (line.len <= OID_HEX_LEN || line.at[0] == '#')
			continue;
		buf_put(out, view_sub(line, 0, OID_HEX_LEN));
		buf_putc(out, '\n');
	}
}

/* Returns the format that a program must support to read the run. */
static unsigned format_of_refs(struct view refs)
{
	struct view first = view_cut(&refs, '\n'), word = VIEW(REFS_FORMAT_WORD);
	size_t at = view_search(first, 0, word);
	uint64_t format;

	if (at == SIZE_MAX)
		return 1;
	first = view_from(first, at + word.len);
	return view_decimal(view_cut(&first, ' '), UINT32_MAX, &format) ? (unsigned)format : 1;
}

static enum fail fetch_own_refs(struct backup *b, const struct catalog *c, const struct catalog_file *run,
				const struct age_key *secret, struct buf *out, struct failure *why)
{
	const struct catalog_file *refs = catalog_sibling(c, run, BACKUP_REFS);
	struct opening o = { .backup = b };
	enum fail f;

	if (!refs)
		return fail_with(why, FAIL_CORRUPT, "the refs of %s are missing", run->name);
	buf_init(&o.octets, REFS_MAX);
	f = get_opened(b, refs->name, secret, &o, why);
	if (f == FAIL_NONE && format_of_refs(buf_view(&o.octets)) > FORMAT_MAX)
		f = fail_with(why, FAIL_REFUSED,
			      "the backup has format %u, but this program supports only %u: install a newer posthorn",
			      format_of_refs(buf_view(&o.octets)), FORMAT_MAX);
	if (f == FAIL_NONE)
		buf_put(out, buf_view(&o.octets));
	buf_finish(&o.octets);
	return f;
}

static bool is_partial(struct view refs)
{
	return view_search(view_cut(&refs, '\n'), 0, VIEW(REFS_PARTIAL_WORD " ")) != SIZE_MAX;
}

static struct view first_ref(struct view lines)
{
	struct view line = view_cut(&lines, '\n');

	(void)view_cut(&line, ' ');
	return line;
}

static void move_line(struct view *lines, struct buf *out)
{
	buf_put(out, view_cut(lines, '\n'));
	buf_putc(out, '\n');
}

/* Adds the refs that only `earlier` has, and returns their number.  Both are sorted. */
static size_t inherit_refs(struct buf *refs, struct view earlier)
{
	struct view own = buf_view(refs);
	struct buf merged;
	size_t added = 0;

	buf_init(&merged, SIZE_MAX);
	move_line(&own, &merged);
	(void)view_cut(&earlier, '\n');
	while (earlier.len > 0) {
		const int order = own.len > 0 ? view_compare(first_ref(own), first_ref(earlier)) : 1;

		if (order == 0)
			(void)view_cut(&earlier, '\n');
		move_line(order > 0 ? &earlier : &own, &merged);
		added += order > 0;
	}
	buf_put(&merged, own);
	buf_finish(refs);
	*refs = merged;
	return added;
}

enum fail fetch_refs(struct backup *b, const struct catalog *c, const struct catalog_file *run,
		     const struct age_key *secret, struct buf *out, struct failure *why)
{
	enum fail f = fetch_own_refs(b, c, run, secret, out, why);
	bool inherits = f == FAIL_NONE && is_partial(buf_view(out));
	struct buf earlier;

	b->inherited = 0;
	buf_init(&earlier, REFS_MAX);
	while (f == FAIL_NONE && inherits && (run = catalog_run_before(c, run))) {
		buf_clear(&earlier);
		f = fetch_own_refs(b, c, run, secret, &earlier, why);
		if (f == FAIL_NONE) {
			b->inherited += inherit_refs(out, buf_view(&earlier));
			inherits = is_partial(buf_view(&earlier));
		} else if (f == FAIL_CORRUPT || f == FAIL_NOTFOUND) {
			log_say(LOG_WARN, "backup-refs-damaged", "file", run->name, "error", why->text, NULL);
			f = FAIL_NONE;
		}
	}
	buf_finish(&earlier);
	return f;
}

static enum fail write_refs(const char *folder, struct view refs, struct failure *why)
{
	char path[PATH_LEN];
	struct buf shallow;
	enum fail f;

	buf_init(&shallow, REFS_MAX);
	put_shallow(refs, &shallow);
	f = write_file(folder, "shallow", buf_view(&shallow), why);
	(void)snprintf(path, sizeof(path), "%s/posthorn-refs", folder); /* empty, and would take precedence */
	if (f == FAIL_NONE && unlink(path) < 0 && errno != ENOENT)
		f = fail_errno(why, errno, "cannot remove %s", path);
	if (f == FAIL_NONE)
		f = write_file(folder, "packed-refs", refs, why);
	buf_finish(&shallow);
	return f;
}

/* A whole run. ----------------------------------------------------------------------------------------------------- */

/* Leaves a margin for the mail on that disk: a node that is low on free space discards history. */
enum fail fetch_check_free_space(uint64_t octets, const char *folder, struct failure *why)
{
	struct statvfs st;
	uint64_t needed;

	if (statvfs(folder, &st) < 0)
		return fail_errno(why, errno, "%s", folder);
	needed = octets + octets / 16 + (uint64_t)st.f_blocks * st.f_frsize / 20;
	if ((uint64_t)st.f_bavail * st.f_frsize < needed)
		return fail_with(why, FAIL_FULL, "the disk of %s needs %s of free space", folder, units_size(needed).s);
	return FAIL_NONE;
}

static enum fail make_store(const char *folder, struct failure *why)
{
	unsigned known;
	struct disk *disk;
	enum fail f = disk_open_folder(folder, &disk, why);

	if (f != FAIL_NONE)
		return f;
	f = objstore_init(disk, why);
	if (f == FAIL_NONE || f == FAIL_EXISTS) /* it may be resumed, after a start by an older program */
		f = format_file_read(disk, &known, why);
	if (f == FAIL_NONE)
		f = format_file_raise(disk, &known, why);
	disk->close_disk(&disk);
	return f;
}

enum fail backup_fetch(struct backup *b, const struct catalog *c, const struct catalog_file *run,
		       const struct age_key *secret, const char *folder, struct failure *why)
{
	struct buf refs;
	enum fail f;

	buf_init(&refs, REFS_MAX);
	f = fetch_refs(b, c, run, secret, &refs, why); /* first, to detect a wrong key early */

	if (f == FAIL_NONE)
		f = fetch_check_free_space(fetch_size(c, run), folder, why);
	if (f == FAIL_NONE)
		f = make_store(folder, why);
	if (f == FAIL_NONE)
		f = fetch_packs(b, c, run, secret, folder, why);
	if (f == FAIL_NONE)
		f = write_refs(folder, buf_view(&refs), why); /* last: until then the store is empty */
	buf_finish(&refs);
	return f;
}
