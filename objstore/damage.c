/* objstore/damage.c - remembers damage until it is repaired.
 *
 * The file "damaged" holds the ids, 20 bytes each, and exists only while there are any. */
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/cold_tier.h"
#include "objstore/collect.h"
#include "objstore/promise.h"
#include "objstore/repair.h"

#include "lib/base/banned.h"

#define RECORD_FILE "damaged"

static size_t find_id(const struct damage_ids *l, const struct oid *id)
{
	size_t i = 0;

	while (i < l->n && !oid_equal(&l->at[i], id))
		i++;
	return i;
}

void damage_ids_add(struct damage_ids *l, const struct oid *id)
{
	if (find_id(l, id) == l->n && l->n < DAMAGE_IDS_MAX)
		l->at[l->n++] = *id;
}

void damage_init(struct damage_record *r)
{
	pthread_mutex_init(&r->lock, NULL);
	pthread_mutex_init(&r->saving, NULL);
}

void damage_finish(struct damage_record *r)
{
	pthread_mutex_destroy(&r->lock);
	pthread_mutex_destroy(&r->saving);
}

void damage_note(struct objstore *s, const struct oid *id)
{
	pthread_mutex_lock(&s->damage.lock);
	damage_ids_add(&s->damage.ids, id);
	pthread_mutex_unlock(&s->damage.lock);
}

/* The caller cannot tell a body from other objects.  Collections and fsck can, and note those that are missing. */
void objstore_note_damage(struct objstore *s, const struct oid *id)
{
	if (!objstore_is_promisor(s) || objstore_has(s, id))
		damage_note(s, id);
}

void damage_forget(struct objstore *s, const struct oid *id)
{
	struct damage_record *r = &s->damage;
	size_t i;

	pthread_mutex_lock(&r->lock);
	i = find_id(&r->ids, id);
	if (i < r->ids.n)
		r->ids.at[i] = r->ids.at[--r->ids.n];
	pthread_mutex_unlock(&r->lock);
}

static struct damage_ids copy_ids(struct damage_record *r)
{
	struct damage_ids copy;

	pthread_mutex_lock(&r->lock);
	copy = r->ids;
	pthread_mutex_unlock(&r->lock);
	return copy;
}

bool objstore_has_damage_record(struct objstore *s)
{
	return copy_ids(&s->damage).n > 0 || s->cold->is_damaged;
}

/* The file. -------------------------------------------------------------------------------------------------------- */

static void note_missing_tips(struct objstore *s)
{
	struct refs_snapshot refs;

	refs_snapshot_take(s->refs, &refs);
	for (size_t i = 0; i < refs.n; i++)
		if (!objstore_has(s, &refs.at[i].id))
			damage_note(s, &refs.at[i].id);
	refs_snapshot_finish(&refs);
}

void damage_load(struct objstore *s)
{
	struct damage_ids *saved = &s->damage.saved;
	struct buf file;

	buf_init(&file, sizeof(saved->at));
	if (file_read(s->disk, RECORD_FILE, &file, NULL) == FAIL_NONE && file.len > 0) {
		memcpy(saved->at, file.at, file.len);
		saved->n = file.len / OID_LEN;
	}
	buf_finish(&file);
	for (size_t i = 0; i < saved->n; i++)
		damage_note(s, &saved->at[i]);
	note_missing_tips(s);
}

static enum fail write_record(struct disk *d, const struct damage_ids *ids, struct failure *why)
{
	if (ids->n == 0)
		return d->remove(d, RECORD_FILE, why);
	return file_write(d, ".", RECORD_FILE, view_of(ids->at, ids->n * OID_LEN), why);
}

void damage_save(struct objstore *s)
{
	struct damage_record *r = &s->damage;
	struct damage_ids ids;
	struct failure why;

	pthread_mutex_lock(&r->saving);
	ids = copy_ids(r);
	if (ids.n != r->saved.n || memcmp(ids.at, r->saved.at, ids.n * OID_LEN) != 0) {
		enum fail f = write_record(s->disk, &ids, &why);

		if (f == FAIL_NONE || f == FAIL_NOTFOUND)
			r->saved = ids;
		else
			log_say(LOG_WARN, "damage-not-recorded", "error", why.text, NULL);
	}
	pthread_mutex_unlock(&r->saving);
}

void damage_replace(struct objstore *s, const struct damage_ids *found)
{
	pthread_mutex_lock(&s->damage.lock);
	s->damage.ids = *found;
	pthread_mutex_unlock(&s->damage.lock);
	damage_save(s);
}

/* What is still damaged. ------------------------------------------------------------------------------------------- */

/* Forgets the objects that have come back, up to the first that has not. */
static enum known_damage recheck(struct objstore *s)
{
	struct damage_ids ids = copy_ids(&s->damage);
	enum known_damage worst = DAMAGE_NONE;
	struct buf object;

	buf_init(&object, OBJECT_LEN_MAX);
	for (size_t i = 0; i < ids.n && worst != DAMAGE_OBJECTS; i++) {
		buf_clear(&object);
		if (oid_is_none(&ids.at[i]))
			worst = DAMAGE_FILES;
		else if (objstore_read_local(s, &ids.at[i], NULL, &object, NULL) && !objstore_is_cold(s, &ids.at[i]))
			worst = DAMAGE_OBJECTS;
		else
			damage_forget(s, &ids.at[i]);
	}
	buf_finish(&object);
	return worst;
}

/* A record that is full may have left the object out. */
static bool is_suspect(struct objstore *s, const struct oid *id)
{
	struct damage_record *r = &s->damage;
	bool is_listed;

	pthread_mutex_lock(&r->lock);
	is_listed = r->ids.n == DAMAGE_IDS_MAX || find_id(&r->ids, id) < r->ids.n;
	pthread_mutex_unlock(&r->lock);
	return is_listed || cold_has(s, id);
}

bool objstore_is_intact(struct objstore *s, const struct oid *id)
{
	struct buf object;
	enum fail f;

	if (!objstore_has(s, id))
		return false;
	if (!is_suspect(s, id) || objstore_is_cold(s, id))
		return true;
	buf_init(&object, OBJECT_LEN_MAX);
	f = objstore_read_local(s, id, NULL, &object, NULL);
	buf_finish(&object);
	return f == FAIL_NONE;
}

enum known_damage objstore_known_damage(struct objstore *s)
{
	enum known_damage worst = recheck(s);
	struct oid restoring;

	damage_save(s);
	if (worst == DAMAGE_NONE && (packs_any_damaged(&s->packs) || journal_is_damaged(&s->journal) ||
				     objstore_ref(s, RESTORE_REF, &restoring)))
		worst = DAMAGE_FILES;
	return worst;
}
