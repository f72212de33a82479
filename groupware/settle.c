#include "groupware/settle.h"

#include <stdlib.h>

#include "groupware/account.h"
#include "groupware/conflict_notice.h"
#include "groupware/schedule.h"
#include "groupware/stored.h"
#include "lib/base/log.h"

#include "lib/base/banned.h"

#define BATCH_MAX       500u       /* resources in one commit; ours */
#define BATCH_BYTES_MAX (8u << 20) /* ours */
#define ROUNDS_MAX      8u         /* ours: merging, renaming, and some that other writers get in the way of */

/* Finding. --------------------------------------------------------------------------------------------------------- */

static int by_guid(const void *a, const void *b)
{
	return memcmp(((const struct resource_place *)a)->guid.at, ((const struct resource_place *)b)->guid.at,
		      GUID_LEN);
}

/* A contact without a UID has only its name to identify it. */
static bool is_sibling(const struct index_entry *e, const struct index_entry *other, enum index_key key)
{
	return key == BY_UID || other->resource.uid.len + e->resource.uid.len == 0;
}

struct siblings *siblings_of(const struct resource_index *x, const struct index_entry *e, struct arena *arena)
{
	const enum index_key key = e->resource.uid.len > 0 ? BY_UID : BY_NAME;
	const struct view text = key == BY_UID ? e->resource.uid : e->resource.name;
	struct siblings *s;
	size_t n = 0;

	INDEX_EACH_WITH(other, x, key, text) {
		if (is_sibling(e, other, key) && index_is_newer(other, e))
			return NULL;
		n++;
	}
	s = arena_alloc(arena, sizeof(*s));
	s->at = arena_alloc(arena, n * sizeof(s->at[0]));
	INDEX_EACH_WITH(other, x, key, text)
		if (is_sibling(e, other, key))
			s->at[s->n++] = other->resource.place;
	qsort(s->at, s->n, sizeof(s->at[0]), by_guid);
	s->needs_name = !index_is_shown(x, e);
	return s;
}

static bool are_copies(const struct resource_index *x, const struct siblings *s, const struct index_entry *e)
{
	for (size_t i = 0; i < s->n; i++)
		if (!oid_equal(&index_find_place(x, &s->at[i])->blob, &e->blob))
			return false;
	return true;
}

static struct siblings *find_unsettled(const struct resource_index *x, struct arena *arena)
{
	struct siblings *first = NULL;

	INDEX_EACH(e, x) {
		struct siblings *s = index_has_rival(x, e) ? siblings_of(x, e, arena) : NULL;

		if (s && (s->needs_name || !are_copies(x, s, e))) {
			s->next = first;
			first = s;
		}
	}
	return first;
}

/* Merging. --------------------------------------------------------------------------------------------------------- */

struct settlement {
	struct version *versions; /* the newest first */
	struct version_merge merge;
	struct guid seed;
};

static enum fail read_and_merge(struct collection *c, const struct siblings *s, struct arena *arena,
				struct settlement *out, struct failure *why)
{
	struct guid *guids = arena_alloc(arena, s->n * sizeof(guids[0]));
	enum fail f = FAIL_NONE;

	out->versions = arena_alloc(arena, s->n * sizeof(out->versions[0]));
	for (size_t i = 0; i < s->n && f == FAIL_NONE; i++) {
		guids[i] = s->at[i].guid;
		f = stored_read(c, &s->at[i], arena, &out->versions[i], why);
	}
	if (f != FAIL_NONE)
		return f;
	version_merge(out->versions, s->n, arena, &out->merge);
	out->seed = guid_of_text(view_of(guids, s->n * sizeof(guids[0])));
	return FAIL_NONE;
}

enum fail siblings_merge(struct collection *c, const struct siblings *s, struct arena *arena, struct version *out,
			 struct failure *why)
{
	struct settlement t;
	enum fail f;

	if (s->n == 1)
		return stored_read(c, s->at, arena, out, why);
	f = read_and_merge(c, s, arena, &t, why);
	if (f == FAIL_NONE)
		*out = t.merge.result;
	return f;
}

static void rename_result(struct version *v, struct arena *arena)
{
	char name[40];

	(void)snprintf(name, sizeof(name), "%016llx.%s", (unsigned long long)version_derived_stamp(v),
		       v->resource.kind == ICAL_CONTACT ? "vcf" : "ics");
	v->name = arena_copy(arena, view_str(name));
}

static void log_failure(const struct collection *c, const char *event, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, event);
	log_view(&l, "user", c->account->owner);
	log_view(&l, "mailbox", c->name);
	log_view(&l, "why", view_str(why->text));
	log_end(&l);
}

/* True if one version has all that attendees are told, as when the others have only got replies. */
static bool is_known_to_attendees(const struct settlement *t, size_t n, struct arena *arena)
{
	for (size_t i = 0; i < n; i++)
		if (itip_tells_the_same(t->versions[i].resource.root, t->merge.result.resource.root, arena))
			return true;
	return false;
}

static struct schedule_change change_from(const struct settlement *t, size_t version, struct arena *arena)
{
	return (struct schedule_change){ .before = &t->versions[version],
					 .after = ical_copy(t->merge.result.resource.root, arena),
					 .stamp = version_derived_stamp(&t->merge.result),
					 .is_merged = true,
					 .only_cancels = version > 0 };
}

/* Each side has told the attendees only of its own change, and may have invited one again whom another has removed.  A
 * refusal would last, so it does not hold up the merge. */
static enum fail reschedule(struct collection *c, struct settlement *t, size_t n, struct op *op, struct arena *arena,
			    struct failure *why)
{
	struct version *result = &t->merge.result;
	struct schedule_change change = change_from(t, 0, arena);
	struct ical_resource edited;
	enum fail f = schedule_add_messages(c, &change, op, arena, why);

	for (size_t i = 1; i < n && f == FAIL_NONE; i++) {
		struct schedule_change other = change_from(t, i, arena);

		f = schedule_add_messages(c, &other, op, arena, why);
	}
	if (f == FAIL_REFUSED)
		log_failure(c, "merged-event-unsent", why);
	if (f == FAIL_NONE && change.is_edited &&
	    ical_resource_parse(ical_write(change.after, arena), arena, &edited, NULL) == FAIL_NONE)
		*result = version_edit(result, result->name, &edited, change.stamp, arena);
	return f == FAIL_REFUSED ? FAIL_NONE : f;
}

static enum fail add_settlement(struct collection *c, const struct siblings *s, struct op *op, struct arena *arena,
				struct failure *why)
{
	struct blob *message;
	struct settlement t;
	enum fail f = read_and_merge(c, s, arena, &t, why);

	if (f == FAIL_NONE)
		f = conflict_notice_send(c, t.versions, s->n, &t.merge, why); /* (S1) */
	if (f == FAIL_NONE && t.merge.is_mixed && c->is_calendar && !is_known_to_attendees(&t, s->n, arena))
		f = reschedule(c, &t, s->n, op, arena, why);
	if (f != FAIL_NONE)
		return f;
	if (s->needs_name)
		rename_result(&t.merge.result, arena);
	message = stored_write(&t.merge.result);
	if (!message)
		return fail_with(why, FAIL_REFUSED, "a merged resource is too large");
	stored_add(c, &t.merge.result, message, t.seed, op);
	for (size_t i = 0; i < s->n; i++)
		op_add_removal(op, &s->at[i].guid, s->at[i].uid);
	return FAIL_NONE;
}

/* Settles some from the front of the list. */
static enum fail settle_batch(struct collection *c, struct siblings **rest, struct failure *why)
{
	struct op *op = op_create_replace(c->name, COLLECTION_CHANGE);
	enum fail f = FAIL_NONE;
	struct arena arena;
	size_t bytes = 0;

	arena_init(&arena);
	for (; *rest && f == FAIL_NONE && op->n_messages < BATCH_MAX && bytes < BATCH_BYTES_MAX;
	     *rest = (*rest)->next) {
		f = add_settlement(c, *rest, op, &arena, why);
		bytes += (*rest)->at->size;
		arena_reset(&arena);
	}
	arena_finish(&arena);
	if (f == FAIL_NONE)
		return groupware_apply(c->account, op, why);
	op_unref(&op);
	return f;
}

/* False: another round is of no use. */
static bool settle_all(struct collection *c, struct siblings *all)
{
	enum fail f = FAIL_NONE;
	struct failure why;

	while (all && f == FAIL_NONE)
		f = settle_batch(c, &all, &why);
	if (f == FAIL_NONE || f == FAIL_EXISTS || f == FAIL_CONFLICT)
		return true;
	log_failure(c, "resource-merge-failed", &why);
	return false;
}

enum fail settle_and_enter(struct collection *c, struct resource_index **out, struct failure *why)
{
	unsigned rounds = c->account->host->send_notice && !c->is_unsettled ? ROUNDS_MAX : 0;
	enum fail f;

	while ((f = index_enter(c, out, why)) == FAIL_NONE && (*out)->may_have_rivals) {
		struct siblings *all = rounds > 0 ? find_unsettled(*out, &c->account->arena) : NULL;

		if (!all) {
			(*out)->may_have_rivals = c->is_unsettled = rounds == 0;
			break;
		}
		index_leave(c);
		rounds = settle_all(c, all) ? rounds - 1 : 0;
	}
	return f;
}
