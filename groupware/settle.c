#include "groupware/settle.h"

#include <stdlib.h>

#include "groupware/account.h"
#include "groupware/conflict_notice.h"
#include "groupware/recall.h"
#include "groupware/schedule.h"
#include "groupware/stored.h"
#include "lib/base/log.h"

#include "lib/base/banned.h"

#define BATCH_MAX       500u       /* resources in one commit; ours */
#define BATCH_BYTES_MAX (8u << 20) /* ours */
#define ROUNDS_MAX      10u /* ours: merging, renaming, recalling, and some that other writers get in the way of */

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

/* `op` gets the mail that the merge calls for; it may be NULL. */
static enum fail read_and_merge(struct collection *c, const struct siblings *s, struct op *op, struct arena *arena,
				struct settlement *out, struct failure *why)
{
	struct itip_merging events = { .n = s->n };
	struct guid *guids = arena_alloc(arena, s->n * sizeof(guids[0]));
	enum fail f = FAIL_NONE;

	out->versions = arena_alloc(arena, s->n * sizeof(out->versions[0]));
	for (size_t i = 0; i < s->n && f == FAIL_NONE; i++) {
		guids[i] = s->at[i].guid;
		f = stored_read(c, &s->at[i], arena, &out->versions[i], why);
	}
	if (f != FAIL_NONE)
		return f;
	out->seed = guid_of_text(view_of(guids, s->n * sizeof(guids[0])));
	events.versions = out->versions;
	if (c->is_calendar)
		f = schedule_merge(c, &events, op, arena, why);
	else
		version_merge(out->versions, s->n, arena, &events.merge);
	out->merge = events.merge;
	return f;
}

enum fail siblings_merge(struct collection *c, const struct siblings *s, struct arena *arena, struct version *out,
			 struct failure *why)
{
	struct settlement t;
	enum fail f;

	if (s->n == 1)
		return stored_read(c, s->at, arena, out, why);
	f = read_and_merge(c, s, NULL, arena, &t, why);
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

static void log_failure(const struct collection *c, const struct failure *why)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "resource-merge-failed");
	log_view(&l, "user", c->account->owner);
	log_view(&l, "mailbox", c->name);
	log_view(&l, "why", view_str(why->text));
	log_end(&l);
}

static enum fail add_settlement(struct collection *c, const struct siblings *s, struct op *op, struct arena *arena,
				struct failure *why)
{
	struct blob *message;
	struct settlement t;
	enum fail f = read_and_merge(c, s, op, arena, &t, why);

	if (f == FAIL_NONE)
		f = conflict_notice_send(c, t.versions, s->n, &t.merge, why); /* (S1) */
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
static bool settle_all(struct collection *c, struct siblings *all, const struct recalled *recalled, bool *is_recalled)
{
	struct failure why;
	enum fail f = recall_apply(c, recalled, &why);

	*is_recalled = f == FAIL_NONE;
	while (all && f == FAIL_NONE)
		f = settle_batch(c, &all, &why);
	if (f == FAIL_NONE || f == FAIL_EXISTS || f == FAIL_CONFLICT)
		return true;
	log_failure(c, &why);
	return false;
}

static void recall_again(struct resource_index *x)
{
	x->recalled_table = (struct oid){ 0 };
	memset(x->recalled, 0, sizeof(x->recalled));
}

/* The memory is about merged versions, so it comes after the rivals. */
enum fail settle_and_enter(struct collection *c, struct resource_index **out, struct failure *why)
{
	unsigned rounds = c->account->host->send_notice && !c->is_unsettled ? ROUNDS_MAX : 0;
	bool is_recalled = true;
	enum fail f;

	while ((f = index_enter(c, out, why)) == FAIL_NONE) {
		struct resource_index *x = *out;
		struct siblings *all = rounds > 0 && x->may_have_rivals ? find_unsettled(x, &c->account->arena) : NULL;
		struct recalled *recalled = NULL;

		if (!is_recalled)
			recall_again(x);
		if (!all && rounds > 0 && recall_find(c, x, &recalled, NULL) != FAIL_NONE)
			recall_again(x);
		x->may_have_rivals &= all || rounds == 0;
		c->is_unsettled = rounds == 0;
		if (!all && !recalled)
			break;
		index_leave(c);
		rounds = settle_all(c, all, recalled, &is_recalled) ? rounds - 1 : 0;
	}
	return f;
}
