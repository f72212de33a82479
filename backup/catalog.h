/* backup/catalog.h - the names and roles of a target's files (docs/internals/format.md, "Backups").
 *
 *     GENERATION.RUN.0001.pack.age     a git pack with objects that no earlier pack of the generation has
 *     GENERATION.RUN.0001.list.age     the pack's object ids, encrypted to a key that all nodes have
 *     GENERATION.RUN.0001.damaged      in an append-only target: the list counts as removed
 *     GENERATION.RUN.refs.age          refs as of that run, as git's packed-refs
 *     GENERATION.RUN.0042.serial       the run's serial number: one more than the highest in the target
 *     GENERATION.RUN.run               the run marker: plain text, written last; commits the run
 *     GENERATION.RUN.incomplete        the run marker of a run with missing data
 *
 * GENERATION and RUN are stems: a start time and a tag, as in "20261224t012300z-3f2a91bc".  A generation's tag
 * identifies its encryption key.  A run's tag is the milliseconds (three digits), then random digits.  A run needs all
 * packs of its generation, and no others.
 *
 * Because a clock may be wrong, the serial number decides which run is the newest.  Runs made by older versions have
 * none; for those, a date in the future counts as unknown.  Only catalog_read blocks. */
#ifndef BACKUP_CATALOG_H
#define BACKUP_CATALOG_H

#include "backup/target.h"
#include "lib/age/age.h"

#define CATALOG_STEM_LEN  25u
#define REFS_FORMAT_WORD  " posthorn-format=" /* in the first line of a run's refs; git ignores it */
#define REFS_PARTIAL_WORD " posthorn-partial" /* likewise: absent refs are those of the run before */

enum backup_kind {
	BACKUP_PACK,
	BACKUP_LIST,
	BACKUP_DAMAGED,
	BACKUP_REFS,
	BACKUP_SERIAL,
	BACKUP_RUN,
	BACKUP_INCOMPLETE
};
#define BACKUP_KINDS (BACKUP_INCOMPLETE + 1u) /* as a kind: the file was removed after listing */

struct catalog_stem {
	char s[CATALOG_STEM_LEN + 1];
};

struct catalog_stem catalog_stem_make(int64_t unix_s, uint32_t tag);
uint32_t catalog_stem_tag(const struct age_key *public);
/* Returns the stem's time in seconds since 1970; 0 if the stem is invalid. */
int64_t catalog_stem_time(struct view stem);
/* False: the word is not a stem. */
bool catalog_stem_read(struct view word, struct catalog_stem *out);

struct backup_name {
	char s[BACKUP_NAME_MAX + 1];
};
/* Returns a file name.  `number` is used only for the kinds that have one. */
struct backup_name backup_name_of(const struct catalog_stem *generation, const struct catalog_stem *run,
				  unsigned number, enum backup_kind kind);

struct catalog_file {
	struct catalog_stem generation, run;
	unsigned number; /* for a run marker: its serial number, or 0 */
	enum backup_kind kind;
	uint64_t len;     /* bytes */
	const char *name; /* borrowed */
	int64_t stored_s; /* as in struct backup_file */
};

struct catalog {
	struct backup_files files;
	struct catalog_file *at; /* the recognized files, sorted by generation, then run */
	size_t n;
	int64_t now;          /* time of the listing */
	unsigned last_serial; /* the highest; 0: none */
};

/* True if the name is one of those above. */
bool catalog_is_name(const char *name);
/* Lists the target into `out`, which must be zeroed.  Blocks, and fails as backup_target_list does. */
enum fail catalog_read(struct backup_target *t, int64_t now, struct catalog *out, struct failure *why);
void catalog_finish(struct catalog *c);

bool catalog_stem_equal(const struct catalog_stem *a, const struct catalog_stem *b);
/* True if the generation's tag matches the key. */
bool catalog_stem_has_key(const struct catalog_stem *generation, const struct age_key *public);
static inline bool catalog_is_run(const struct catalog_file *f)
{
	return f->kind == BACKUP_RUN || f->kind == BACKUP_INCOMPLETE;
}
/* True if the generation or run is dated in the future. */
bool catalog_is_future(const struct catalog *c, const struct catalog_stem *stem);
/* Returns the file of that kind with the same generation, run and number as `f`, or NULL. */
const struct catalog_file *catalog_sibling(const struct catalog *c, const struct catalog_file *f,
					   enum backup_kind kind);
/* Returns the marker of the run that `f` belongs to, complete or not, or NULL. */
const struct catalog_file *catalog_run_of(const struct catalog *c, const struct catalog_file *f);
/* Returns the file of that name, or NULL. */
const struct catalog_file *catalog_find(const struct catalog *c, const char *name);
/* Returns the newest generation encrypted to the key, or NULL.  A generation dated in the future is chosen only if
 * there is no other. */
const struct catalog_stem *catalog_newest_generation(const struct catalog *c, const struct age_key *public);
/* Returns the newest run encrypted to `public` (NULL: any key) and made no later than `at` (0: any time), or NULL. */
const struct catalog_file *catalog_run(const struct catalog *c, int64_t at, const struct age_key *public);
/* Returns the run of the same generation that was made before `run`, or NULL. */
const struct catalog_file *catalog_run_before(const struct catalog *c, const struct catalog_file *run);
/* Returns the total bytes of a generation's packs, or only of those of `run` if not NULL.  Sets *n to their count. */
uint64_t catalog_pack_bytes(const struct catalog *c, const struct catalog_stem *generation,
			    const struct catalog_stem *run, unsigned *n);

#endif
