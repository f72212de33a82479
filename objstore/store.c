/* objstore/store.c - the folder: laying it out, opening and closing it; reading from wherever an object is.
 *
 * The folder is a bare git repository: HEAD, config, objects/pack, packed-refs, shallow.  Ours beside it:
 * posthorn-format, posthorn.lock, journal/. */
#include <assert.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/units.h"
#include "objstore/cold_tier.h"
#include "objstore/collect.h"
#include "objstore/evict.h"
#include "objstore/packed_refs.h"
#include "objstore/promise.h"
#include "objstore/reserve.h"
#include "objstore/spares.h"
#include "objstore/stock_git.h"
#include "objstore/swept.h"
#include "objstore/writable.h"

#include "lib/base/banned.h"

#define HEAD_TEXT       "ref: refs/heads/none\n"
#define SEGMENT_LEN     (128u << 20)
#define PIECE_MAX       (32u << 20) /* octets of a segment of the reserve */
#define PIECE_MIN       (4u << 20)
#define PIECE_SHARE     48u
#define HISTORY         256u
#define SMALL_FILE_MAX  4096u

enum fail file_write_as(struct disk *d, unsigned how, const char *folder, const char *path, struct view octets,
			struct failure *why)
{
	char tmp[PACK_PATH_MAX + sizeof(".tmp")];
	struct disk_file *f;
	enum fail result;

	snprintf(tmp, sizeof(tmp), "%s.tmp", path);
	result = d->remove(d, tmp, why);
	if (result && result != FAIL_NOTFOUND)
		return result;
	result = disk_create_reserved(d, tmp, DISK_WRITE | how, &f, why);
	if (result)
		return result;
	result = disk_write_reserved(d, f, octets, 0, why);
	if (!result)
		result = d->sync(d, f, why);
	d->close(d, &f);
	if (!result)
		result = disk_rename_reserved(d, tmp, path, why);
	if (result)
		(void)!d->remove(d, tmp, NULL);
	return result ? result : d->sync_folder(d, folder, why);
}

enum fail file_write(struct disk *d, const char *folder, const char *path, struct view octets, struct failure *why)
{
	return file_write_as(d, 0, folder, path, octets, why);
}

enum fail file_read(struct disk *d, const char *path, struct buf *out, struct failure *why)
{
	struct disk_file *f;
	uint64_t len;
	uint8_t *to;
	enum fail result = d->open(d, path, DISK_READ, &f, why);

	if (result)
		return result;
	result = d->length(d, f, &len, why);
	if (!result && len > out->max - out->len)
		result = fail_with(why, FAIL_REFUSED, "%s is larger than %s", path, units_size(out->max).s);
	if (!result && len) {
		to = buf_reserve(out, (size_t)len);
		result = d->read(d, f, to, (size_t)len, 0, why);
		out->len += result ? 0 : (size_t)len;
	}
	d->close(d, &f);
	return result;
}

/* Laying out ------------------------------------------------------------------------------------------------------ */

static enum fail make_folders(struct disk *d, struct failure *why)
{
	static const char *const folders[] = { "objects", "objects/info", "objects/pack", "refs", "journal" };
	enum fail result = FAIL_NONE;

	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]) && !result; i++) {
		result = d->make_folder(d, folders[i], why);
		if (result == FAIL_EXISTS) /* an objstore_init before this one was cut off */
			result = FAIL_NONE;
	}
	return result ? result : d->sync_folder(d, "objects", why);
}

static enum fail write_head(struct disk *d, struct failure *why)
{
	return file_write(d, ".", "HEAD", VIEW(HEAD_TEXT), why);
}

static void note_file(void *found, const char *name)
{
	(void)name;
	*(bool *)found = true;
}

/* True if a store has been used here, whatever has become of its format file. */
static bool was_used(struct disk *d)
{
	bool found = false;

	return d->list(d, JOURNAL_FOLDER, note_file, &found, NULL) == FAIL_NONE && found;
}

static enum fail make_files(struct disk *d, struct failure *why)
{
	static const struct refs_snapshot none;
	unsigned format = 0;
	enum fail result = write_head(d, why);

	if (!result)
		result = stock_git_instruct(d, false, why);
	if (!result)
		result = packed_refs_write(d, &none, 0, why);
	if (!result)
		result = format_file_raise(d, &format, why); /* with it, the store is there */
	return result;
}

enum fail objstore_init(struct disk *d, struct failure *why)
{
	struct disk_file *f;
	enum fail result = d->lock(d, why);

	if (result)
		return result;
	result = d->open(d, FORMAT_FILE, DISK_READ, &f, why);
	if (result == FAIL_NONE)
		d->close(d, &f);
	if (result == FAIL_NONE || was_used(d))
		return fail_with(why, FAIL_EXISTS, "a store already exists");
	if (result != FAIL_NOTFOUND)
		return result;
	result = make_folders(d, why);
	return result ? result : make_files(d, why);
}

/* Opening --------------------------------------------------------------------------------------------------------- */

static void log_rebuilt(const char *file, enum fail written, const struct failure *why)
{
	if (written)
		log_say(LOG_WARN, "file-not-rebuilt", "file", file, "error", why->text, NULL);
	else
		log_say(LOG_WARN, "file-rebuilt", "file", file, "meaning", "it was damaged or missing", NULL);
}

static enum fail check_format(struct objstore *s, struct failure *why)
{
	enum fail result = format_file_read(s->disk, &s->format, why);
	struct failure unwritten;

	if ((result != FAIL_NOTFOUND && result != FAIL_CORRUPT) || !was_used(s->disk))
		return result;
	log_rebuilt(FORMAT_FILE, format_file_raise(s->disk, &s->format, &unwritten), &unwritten);
	return FAIL_NONE;
}

/* Git needs HEAD and the empty directories; copying tools drop those. */
static void restore_layout(struct disk *d)
{
	struct failure why;
	struct buf head;

	if (make_folders(d, &why))
		log_say(LOG_WARN, "file-not-rebuilt", "error", why.text, NULL);
	buf_init(&head, SMALL_FILE_MAX);
	if (file_read(d, "HEAD", &head, NULL) || !view_equal(buf_view(&head), VIEW(HEAD_TEXT)))
		log_rebuilt("HEAD", write_head(d, &why), &why);
	buf_finish(&head);
}

/* The journal must go on where the refs files end.  `packed` is their sequence; `no_refs`: they had none. */
static enum fail check_continuity(struct objstore *s, uint64_t packed, bool no_refs, struct failure *why)
{
	static const struct oid in_a_file;
	uint64_t oldest = s->journal.oldest;

	if (packed == 0 && no_refs && oldest > 1) /* a collection would delete all mail */
		return fail_with(why, FAIL_CORRUPT,
				 "posthorn-refs and packed-refs are both empty or missing.  Move the data directory away; "
				 "then join the cluster again, or restore a backup: posthorn init --from TARGET");
	if (packed > 1 && (oldest == 0 || oldest > packed)) { /* peers send the changes again */
		log_say(LOG_ERROR, "journal-damaged", "what",
			"a segment is missing, with changes since the last checkpoint", "remedy",
			"on a single node, stop it and run: posthorn restored", NULL);
		damage_note(s, &in_a_file);
	}
	return FAIL_NONE;
}

static enum fail read_packed_refs(struct objstore *s, uint64_t *sequence, struct failure *why)
{
	enum fail result = packed_refs_read(s->disk, s->refs, sequence, why);
	struct refs_snapshot packed;

	refs_snapshot_take(s->refs, &packed);
	collector_note_tips(s->collector, &packed);
	refs_snapshot_finish(&packed);
	return result;
}

static void replay_move(void *ctx, struct view ref, const struct oid *old, const struct oid *new)
{
	struct objstore *s = ctx;
	char name[REF_NAME_MAX + 1];
	struct oid now = { 0 };

	if (ref.len > REF_NAME_MAX)
		return;
	memcpy(name, ref.at, ref.len);
	name[ref.len] = '\0';
	(void)!refs_get(s->refs, name, &now);
	if (!oid_equal(&now, old)) /* damage before it took moves along; the last one still counts */
		log_say(LOG_WARN, "ref-gap", "ref", name, "at", oid_hex(&now).s, "expected", oid_hex(old).s, NULL);
	refs_set(s->refs, name, new);
}

/* All of the reserve takes a twelfth of a small disk, and 128 MiB of others. */
static size_t choose_piece(struct disk *d)
{
	size_t len = PIECE_MAX;
	struct disk_room room;

	if (d->room(d, &room, NULL))
		return len;
	while (len > PIECE_MIN && len > room.total / PIECE_SHARE)
		len /= 2;
	return len;
}

static enum fail recover(struct objstore *s, const struct objstore_options *o, struct failure *why)
{
	struct disk *d = s->disk;
	struct journal_lens lens = { o->segment_len, o->piece_len };
	uint64_t packed = 0;
	bool no_refs;
	enum fail result = d->lock(d, why);

	if (!result)
		result = check_format(s, why);
	if (!result)
		restore_layout(d);
	if (!result)
		result = read_packed_refs(s, &packed, why);
	no_refs = refs_count(s->refs) == 0;
	if (!lens.segment)
		lens = (struct journal_lens){ SEGMENT_LEN, lens.piece ? lens.piece : choose_piece(d) };
	if (!result)
		result = journal_open(&s->journal, d, s->rng, &lens, packed, replay_move, s, why);
	if (!result) {
		s->journal.usual_len = s->pressure.bound / SEGMENTS_IN_BOUND;
		reserve_offer(&s->journal);
		backpressure_update(s, 0);
	}
	if (!result)
		result = packs_open(&s->packs, d, o->pack_len ? o->pack_len : PACK_LEN_DEFAULT, why);
	if (!result) /* what a killed process had renamed and not synced */
		result = d->sync_folder(d, PACK_FOLDER, why);
	if (!result)
		result = promises_load(s, why);
	if (!result)
		result = collector_open(s, packed, why);
	if (!result)
		damage_load(s);
	if (!result)
		result = check_continuity(s, packed, no_refs, why);
	return result;
}

static void start(struct objstore *s)
{
	int error = pthread_create(&s->committer, NULL, commit_loop, s);

	assert(error == 0);
	pthread_setname_np(s->committer, "committer");
	housekeepers_start(s);
	s->running = true;
}

static void init_locks(struct objstore *s)
{
	pthread_condattr_t steady;

	pthread_mutex_init(&s->queue.lock, NULL);
	pthread_condattr_init(&steady);
	pthread_condattr_setclock(&steady, CLOCK_MONOTONIC);
	pthread_cond_init(&s->queue.wake, &steady);
	pthread_condattr_destroy(&steady);
	pthread_mutex_init(&s->commit_lock, NULL);
	pthread_mutex_init(&s->borrowed.lock, NULL);
	s->queue.last = &s->queue.first;
}

enum fail objstore_open(const struct objstore_options *o, struct objstore **out, struct failure *why)
{
	struct objstore *s = mem_zalloc(sizeof(*s));
	struct failure own;
	enum fail result;

	s->disk = o->disk;
	s->rng = o->rng;
	s->history = o->history ? o->history : HISTORY;
	s->manual = o->manual;
	s->serves = o->serves;
	backpressure_init(&s->pressure, o->journal_len ? o->journal_len : JOURNAL_LEN_DEFAULT);
	s->refs = refs_create();
	pins_init(&s->pins, o->manual ? o->clock : clock_system());
	s->collector = mem_zalloc(sizeof(*s->collector));
	collector_init(s->collector);
	damage_init(&s->damage);
	reads_init(&s->reads, o->manual && o->clock ? o->clock : clock_system());
	s->cold = cold_tier_create(s->reads.clock);
	run_state_init(s, s->reads.clock);
	init_locks(s);
	result = recover(s, o, why ? why : &own);
	if (result) {
		objstore_close(&s);
		return result;
	}
	swept_load(s);
	if (objstore_is_promisor(s))
		reads_load(s);
	objstore_set_bound(s, o->bound);
	if (o->serves)
		stock_git_tell(s);
	if (!s->manual)
		start(s);
	*out = s;
	return FAIL_NONE;
}

static void stop(struct objstore *s)
{
	pthread_mutex_lock(&s->queue.lock);
	s->queue.ending = true;
	pthread_cond_broadcast(&s->queue.wake);
	pthread_mutex_unlock(&s->queue.lock);
	pthread_join(s->committer, NULL);
	__atomic_store_n(&s->journal.closing, true, __ATOMIC_RELAXED);
	housekeepers_stop(s);
	if (s->batches)
		journal_seal(&s->journal, &s->batch);
	swept_save(s);
}

void objstore_close(struct objstore **at)
{
	struct objstore *s = *at;

	*at = NULL;
	if (!s)
		return;
	if (s->running)
		stop(s);
	else
		while (commit_some(s))
			;
	run_state_finish(s);
	damage_save(s);
	damage_finish(&s->damage);
	objstore_save_reads(s);
	reads_finish(&s->reads);
	journal_close(&s->journal);
	packs_close(&s->packs);
	cold_tier_destroy(&s->cold);
	collector_finish(s->collector);
	mem_free(s->collector);
	batch_finish(&s->batch);
	refs_destroy(&s->refs);
	pins_finish(&s->pins);
	objstore_drop_borrowed(s);
	pthread_mutex_destroy(&s->borrowed.lock);
	pthread_mutex_destroy(&s->queue.lock);
	pthread_cond_destroy(&s->queue.wake);
	pthread_mutex_destroy(&s->commit_lock);
	s->disk->close_disk(&s->disk);
	mem_free(s);
}

bool objstore_step(struct objstore *s)
{
	bool any;

	assert(s->manual);
	any = commit_some(s);
	if (s->due)
		housekeepers_work(s);
	return any;
}

/* Reading --------------------------------------------------------------------------------------------------------- */

/* The journal first: a collection puts objects into a pack before it takes them out of the index. */
static enum fail read_disk(struct objstore *s, const struct oid *id, bool nowait, enum object_type *type,
 			  struct buf *out, struct failure *why)
{
	enum fail result = journal_read(&s->journal, id, nowait, type, out, why), other;

	if (result != FAIL_NOTFOUND && result != FAIL_CORRUPT && result != FAIL_LATER)
		return result;
	other = packs_read(&s->packs, id, nowait, type, out, result == FAIL_NOTFOUND ? why : NULL);
	result = other == FAIL_NOTFOUND ? result : other;
	if (result == FAIL_CORRUPT || result == FAIL_LATER)
		damage_note(s, id);
	return result;
}

/* An object may be downloaded between the look at the disk and the look at the cold packs. */
static enum fail read_any(struct objstore *s, const struct oid *id, enum read_patience patience, enum object_type *type,
			  struct buf *out, struct failure *why)
{
	enum fail result;

	do {
		result = read_disk(s, id, patience == READ_NOWAIT, type, out, why);
		if (!__atomic_load_n(&s->packs.had_cold, __ATOMIC_ACQUIRE) ||
		    (result != FAIL_NOTFOUND && !(result == FAIL_CORRUPT && objstore_is_cold(s, id))))
			return result;
		result = cold_read(s, id, patience, out, why);
	} while (result == FAIL_NOTFOUND && packs_have(&s->packs, id));
	if (type && !result)
		*type = OBJECT_BLOB;
	return result;
}

enum fail objstore_read_local(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	return read_any(s, id, READ_DISK, type, out, why);
}

enum fail objstore_read(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out,
			struct failure *why)
{
	return read_any(s, id, READ_BUCKET, type, out, why);
}

enum fail objstore_read_nowait(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out,
			       struct failure *why)
{
	enum object_type found = OBJECT_BLOB;
	enum fail result = read_any(s, id, READ_NOWAIT, &found, out, why);

	if (type && !result)
		*type = found;
	if (objstore_is_promisor(s) && (result == FAIL_NOTFOUND || (!result && found == OBJECT_BLOB)))
		reads_note(&s->reads, id, result == FAIL_NOTFOUND);
	return result;
}

bool objstore_page_in(struct objstore *s, const struct oid *id)
{
	return !journal_has(&s->journal, id) && packs_page_in(&s->packs, id);
}

bool objstore_has(struct objstore *s, const struct oid *id)
{
	return journal_has(&s->journal, id) || packs_have(&s->packs, id);
}

bool objstore_ref(struct objstore *s, const char *name, struct oid *out)
{
	return refs_get(s->refs, name, out);
}

void objstore_each_ref(struct objstore *s, const char *prefix,
		       void (*each)(void *ctx, const char *name, const struct oid *id), void *ctx)
{
	refs_each(s->refs, prefix, each, ctx);
}

void objstore_pin(struct objstore *s, const struct oid *id, enum pin_owner owner)
{
	pins_add(&s->pins, id, owner);
}

static bool pin_ref_by(bool (*get)(struct objstore *s, const char *ref, struct oid *out), struct objstore *s,
		       const char *ref, enum pin_owner owner, struct oid *out)
{
	struct oid now;

	while (get(s, ref, out)) {
		objstore_pin(s, out, owner);
		if (get(s, ref, &now) && oid_equal(&now, out))
			return true; /* so the ref reached it when it was pinned */
		objstore_unpin(s, out, owner);
	}
	return false;
}

bool objstore_pin_ref(struct objstore *s, const char *ref, enum pin_owner owner, struct oid *out)
{
	return pin_ref_by(objstore_ref, s, ref, owner, out);
}

bool objstore_shown_ref(struct objstore *s, const char *ref, struct oid *out)
{
	return refs_get_shown(s->refs, ref, out);
}

bool objstore_pin_shown_ref(struct objstore *s, const char *ref, enum pin_owner owner, struct oid *out)
{
	return pin_ref_by(objstore_shown_ref, s, ref, owner, out);
}

void objstore_show_ref(struct objstore *s, const char *ref)
{
	refs_set_shown(s->refs, ref, &(struct oid){ 0 });
}

bool objstore_pin_if_held(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner)
{
	return pins_add_if_held(&s->pins, id, holder, owner);
}

void objstore_pass_pin(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner)
{
	pins_share(&s->pins, id, holder, owner);
	objstore_unpin(s, id, holder);
}

void objstore_pin_until_deadline(struct objstore *s, const struct oid *id, enum pin_owner holder, enum pin_owner owner)
{
	pins_add_unattended(&s->pins, id, holder, owner);
}

void objstore_renew_pin(struct objstore *s, const struct oid *id, enum pin_owner owner)
{
	pins_renew(&s->pins, id, owner);
}

void objstore_unpin(struct objstore *s, const struct oid *id, enum pin_owner owner)
{
	if (pins_remove(&s->pins, id, owner))
		housekeepers_sweep(s, objstore_is_short(s));
}

static void count_packs(struct objstore *s, struct objstore_stats *out)
{
	struct pack_list *l = packs_hold(&s->packs);

	out->packs = l->n - l->n_cold;
	for (size_t i = 0; i < l->n; i++) {
		uint64_t cut = __atomic_load_n(&l->at[i]->cut, __ATOMIC_RELAXED), len = cut ? cut + OID_LEN : l->at[i]->len;

		out->room.mail += l->at[i]->idx.len;
		if (l->at[i]->cold)
			continue;
		out->pack_objects += l->at[i]->n;
		out->pack_octets += len;
		out->room.mail += len;
	}
	packs_let_go(&l);
}

static void count_room(struct objstore *s, struct objstore_room *out)
{
	struct disk_room room;
	uint64_t other;

	out->history = __atomic_load_n(&s->history_octets, __ATOMIC_RELAXED);
	out->deleted = __atomic_load_n(&s->deleted_octets, __ATOMIC_RELAXED);
	other = out->history + out->deleted;
	out->mail -= other < out->mail ? other : out->mail; /* a merge of packs may have left out some since */
	journal_files(&s->journal, &out->journal, &out->held);
	if (s->disk->room(s->disk, &room, NULL) == FAIL_NONE)
		out->free = room.free;
}

bool objstore_is_short(struct objstore *s)
{
	return __atomic_load_n(&s->full, __ATOMIC_RELAXED) || spares_are_short(&s->journal);
}

bool objstore_is_read_only(struct objstore *s)
{
	return __atomic_load_n(&s->full, __ATOMIC_RELAXED) || __atomic_load_n(&s->read_only, __ATOMIC_RELAXED);
}

void objstore_stats(struct objstore *s, struct objstore_stats *out)
{
	*out = (struct objstore_stats){
		.journal_objects = index_count(s->journal.index),
		.journal_octets = journal_octets(&s->journal),
		.batches = __atomic_load_n(&s->batches, __ATOMIC_RELAXED),
		.changes = __atomic_load_n(&s->changes, __ATOMIC_RELAXED),
		.failed_syncs = __atomic_load_n(&s->failed_syncs, __ATOMIC_RELAXED),
		.full = __atomic_load_n(&s->full, __ATOMIC_RELAXED),
	};
	out->read_only = objstore_is_read_only(s);
	count_packs(s, out);
	count_room(s, &out->room);
	backpressure_stats(s, out);
}
