/* backup/run.c - one backup run: lists the target, plans, and uploads packs and refs (backup.h).
 *
 * (R1) All states that a run stores are pinned before it reads them, and until they are uploaded.
 * (R2) The upload order is: packs, each followed by its list; the refs; the serial number; the run marker.
 * (R3) A pack counts as soon as its list is stored, so the run after an interrupted one uploads only the rest.
 * (R4) A partial run inherits accounts only within its generation.  So a run that lacks an account is not the first of
 *      a new generation: it is repeated in the old one. */
#include <malloc.h>
#include <stdlib.h>

#include "backup/lists.h"
#include "backup/prune.h"

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"

#include "lib/base/banned.h"

#define PACK_LEN_MAX   (64u << 20)  /* bytes, roughly; ours: lost if a run is interrupted, fetched for one message */
#define GROWTH         3u           /* start a new generation if the old one is this many times the mail's size … */
#define GROWTH_LEAST   (256u << 20) /* … and larger by this many bytes; ours */
#define PACKS_EVER_MAX 10000u       /* … or has this many packs per server (14 months): each run reads their lists */
#define PLANNED_MAX    65536u       /* objects, from which they are uploaded before the next account is planned */
#define REFS_LEN_MAX   (64u << 20)

struct run {
	struct backup *backup;
	struct catalog catalog;
	struct backup_share *share;
	struct backup_name serial; /* the file with the run's serial number */
	struct plan plan;
	struct backup_result result;
	unsigned packs;       /* uploaded so far */
	uint64_t done, total; /* bytes of messages; the total is an estimate until all accounts are planned */
};

/* Tips. ------------------------------------------------------------------------------------------------------------ */

void backup_share_add(struct backup_share *s, const char *ref, const struct oid *id)
{
	ARRAY_RESERVE(s->tips, s->n_tips, s->room_tips, 64);
	s->tips[s->n_tips++] = (struct backup_tip){ .ref = mem_str(view_str(ref)), .id = *id };
}

void backup_share_finish(struct backup_share *s)
{
	for (size_t i = 0; i < s->n_tips; i++)
		mem_free(s->tips[i].ref);
	mem_free(s->tips);
	s->tips = NULL;
	s->n_tips = s->room_tips = 0;
}

static void add_tip(void *share, const char *name, const struct oid *id)
{
	backup_share_add(share, name, id);
}

/* (R1) */
static void begin_plan(struct run *r)
{
	const struct backup *b = r->backup;

	plan_init(&r->plan, b->store, b->rng);
	r->plan.ends = b->ends;
	r->plan.ctx = b->ctx;
	for (size_t i = 0; i < r->share->n_tips; i++) {
		struct backup_tip *tip = &r->share->tips[i];

		if (!objstore_pin_ref(b->store, tip->ref, PIN_BACKUP, &tip->id))
			*tip = (struct backup_tip){ .ref = tip->ref, .is_skipped = true };
	}
}

static void end_plan(struct run *r)
{
	for (size_t i = 0; i < r->share->n_tips; i++)
		if (!oid_is_none(&r->share->tips[i].id))
			objstore_unpin(r->backup->store, &r->share->tips[i].id, PIN_BACKUP);
	plan_finish(&r->plan);
}

/* Planning. -------------------------------------------------------------------------------------------------------- */

uint64_t backup_mail_size(struct objstore *s)
{
	struct objstore_stats st;
	uint64_t mail;

	objstore_stats(s, &st);
	mail = st.room.mail + st.journal_octets;
	return mail - (st.room.history + st.room.deleted < mail ? st.room.history + st.room.deleted : 0);
}

/* True if a new generation is due.  Much of an old one is deleted mail, which cannot be removed from it. */
static bool has_grown_old(const struct run *r, const struct backup_cluster *cluster,
			  const struct catalog_stem *generation)
{
	const uint64_t mail = cluster ? cluster->mail : backup_mail_size(r->backup->store);
	unsigned n;
	const uint64_t there = catalog_pack_bytes(&r->catalog, generation, NULL, &n);

	if (cluster && mail == 0)
		return false;
	return n > PACKS_EVER_MAX * (cluster ? cluster->servers : 1) ||
	       (there > GROWTH * mail && there - mail > GROWTH_LEAST);
}

static void know(void *ctx, const struct catalog_file *pack, struct view ids)
{
	struct oid id;

	(void)pack;
	for (; ids.len >= OID_LEN; ids = view_from(ids, OID_LEN)) {
		memcpy(id.at, ids.at, OID_LEN);
		plan_mark_stored(ctx, &id);
	}
}

/* Ignores the objects of other nodes, so that memory does not grow with the cluster. */
static void know_own(void *ctx, const struct catalog_file *pack, struct view ids)
{
	struct plan *plan = ctx;
	struct oid id;

	(void)pack;
	for (; ids.len >= OID_LEN; ids = view_from(ids, OID_LEN)) {
		memcpy(id.at, ids.at, OID_LEN);
		if (objstore_has(plan->store, &id))
			plan_mark_stored(plan, &id);
	}
}

static enum fail choose_generation(struct run *r, const struct backup_cluster *cluster, struct failure *why)
{
	struct backup *b = r->backup;
	const struct catalog_stem *newest;
	enum fail f = catalog_read(b->target, r->result.time, &r->catalog, why);

	if (f != FAIL_NONE)
		return f;
	newest = catalog_newest_generation(&r->catalog, &b->mail);
	r->result.generation = !newest || has_grown_old(r, cluster, newest);
	r->share->generation =
		r->result.generation ? catalog_stem_make(r->result.time, catalog_stem_tag(&b->mail)) : *newest;
	return FAIL_NONE;
}

static enum fail plan_tip(struct run *r, struct backup_tip *tip, struct failure *why)
{
	const struct backup *b = r->backup;
	const bool is_account = view_starts(view_str(tip->ref), VIEW(OBJSTORE_MAIL));
	enum fail f = b->filter && is_account ? b->filter(b->filter_ctx, &tip->id, why) : FAIL_NONE;

	if (f == FAIL_NONE)
		f = plan_add(&r->plan, &tip->id, why);
	if (r->share->skips_gaps) {
		tip->is_skipped = !plan_is_whole(&r->plan, &tip->id);
		r->plan.lacking = 0;
	}
	if (f != FAIL_CORRUPT)
		return f;
	log_say(LOG_ERROR, "backup-lacks-user", "ref", tip->ref, "error", why->text, "meaning",
		"this user is skipped until the damage is repaired: posthorn fsck --repair", NULL);
	tip->is_skipped = true;
	r->result.damaged++;
	return FAIL_NONE;
}

/* Sending. --------------------------------------------------------------------------------------------------------- */

static void note_done(void *ctx, uint32_t len)
{
	struct run *r = ctx;

	r->done += len;
	if (r->backup->progress)
		r->backup->progress(r->backup->ctx, r->done, r->total);
}

/* Returns how many of the `n` items go into the next pack. */
static uint32_t cut_pack(const struct plan_item *items, size_t n)
{
	uint64_t len = 0;
	uint32_t i = 0;

	while (i < n && i < PACK_OBJECTS_MAX && len < PACK_LEN_MAX)
		len += items[i++].len;
	return i;
}

/* Uploads the planned items, and takes them out of the plan.  (R2) */
static enum fail send_packs(struct run *r, struct failure *why)
{
	struct plan_item *items = r->plan.items;
	size_t left = r->plan.n;

	r->result.objects += left;
	r->result.lacking += r->plan.lacking;
	r->plan.n = r->plan.lacking = 0;
	while (left > 0) {
		unsigned number = ++r->packs;
		struct backup_name pack = backup_name_of(&r->share->generation, &r->share->run, number, BACKUP_PACK);
		struct backup_name list = backup_name_of(&r->share->generation, &r->share->run, number, BACKUP_LIST);
		uint32_t n = cut_pack(items, left);
		struct sent sent, sent_list;
		enum fail f = send_pack(r->backup, pack.s, items, n, &r->result.lacking, note_done, r, &sent, why);

		if (f == FAIL_NONE)
			f = lists_upload(r->backup, list.s, items, n, &sent, &sent_list, why);
		if (f != FAIL_NONE)
			return f;
		r->result.octets += sent.len + sent_list.len;
		items += n;
		left -= n;
	}
	return FAIL_NONE;
}

static enum fail send_accounts(struct run *r, lists_read_fn *mark_stored, struct failure *why)
{
	enum fail f;

	lists_prune_cache(r->backup, &r->catalog);
	f = lists_read(r->backup, &r->catalog, &r->share->generation, mark_stored, &r->plan, why);
	for (size_t planned = 1; planned <= r->share->n_tips && f == FAIL_NONE; planned++) {
		struct backup_tip *tip = &r->share->tips[planned - 1];

		f = tip->is_skipped ? FAIL_NONE : plan_tip(r, tip, why);
		r->total = r->plan.octets + r->plan.octets / planned * (r->share->n_tips - planned);
		if (f == FAIL_NONE && (r->plan.n >= PLANNED_MAX || planned == r->share->n_tips))
			f = send_packs(r, why);
	}
	return f;
}

enum fail backup_send_share(struct backup *b, struct backup_share *s, struct backup_result *out, struct failure *why)
{
	struct run r = { .backup = b, .share = s };
	enum fail f;

	begin_plan(&r);
	f = catalog_read(b->target, clock_unix_s(b->clock), &r.catalog, why);
	if (f == FAIL_NONE) {
		(void)catalog_pack_bytes(&r.catalog, &s->generation, &s->run, &r.packs); /* the numbers continue */
		f = send_accounts(&r, know_own, why);
	}
	end_plan(&r);
	catalog_finish(&r.catalog);
	if (f == FAIL_NONE)
		*out = r.result;
	return f;
}

static enum fail send_store(struct run *r, struct failure *why)
{
	enum fail f;

	objstore_each_ref(r->backup->store, BACKUP_DIRECTORY_REF, add_tip, r->share);
	objstore_each_ref(r->backup->store, OBJSTORE_MAIL, add_tip, r->share);
	begin_plan(r);
	f = choose_generation(r, NULL, why);
	if (f == FAIL_NONE)
		f = send_accounts(r, know, why);
	end_plan(r);
	return f;
}

static int by_ref(const void *a, const void *b)
{
	return strcmp(((const struct backup_tip *)a)->ref, ((const struct backup_tip *)b)->ref);
}

static enum fail send_cluster(struct run *r, struct backup_cluster *cluster, struct failure *why)
{
	const struct catalog_file *last;
	enum fail f = choose_generation(r, cluster, why);

	if (f == FAIL_NONE)
		f = cluster->gather(cluster, r->share, &r->result, why);
	if (f != FAIL_NONE)
		return f;
	last = catalog_run(&r->catalog, 0, &r->backup->mail);
	if (r->result.damaged > 0 && last && !catalog_stem_equal(&last->generation, &r->share->generation)) { /* (R4) */
		backup_share_finish(r->share);
		r->share->generation = last->generation;
		r->result.generation = false;
		f = cluster->gather(cluster, r->share, &r->result, why);
	}
	if (r->share->n_tips > 0)
		qsort(r->share->tips, r->share->n_tips, sizeof(r->share->tips[0]), by_ref);
	return f;
}

static enum fail send_refs(struct run *r, struct sent *out, struct failure *why)
{
	struct backup_name name = backup_name_of(&r->share->generation, &r->share->run, 0, BACKUP_REFS);
	struct buf text;
	enum fail f;

	buf_init(&text, REFS_LEN_MAX);
	buf_printf(&text, "# pack-refs with: peeled fully-peeled sorted" REFS_FORMAT_WORD "%u%s \n", FORMAT_MAX,
		   r->result.is_partial ? REFS_PARTIAL_WORD : "");
	for (size_t i = 0; i < r->share->n_tips; i++)
		if (!r->share->tips[i].is_skipped)
			buf_printf(&text, "%s %s\n", oid_hex(&r->share->tips[i].id).s, r->share->tips[i].ref);
	f = send_bytes(r->backup, name.s, &r->backup->mail, buf_view(&text), out, why);
	buf_finish(&text);
	return f;
}

static enum fail send_serial(struct run *r, struct failure *why)
{
	struct sent sent;
	enum fail f;

	r->serial = backup_name_of(&r->share->generation, &r->share->run, r->catalog.last_serial + 1, BACKUP_SERIAL);
	f = send_bytes(r->backup, r->serial.s, NULL, VIEW("posthorn serial 1\n"), &sent, why);
	if (f == FAIL_NONE)
		r->result.octets += sent.len;
	return f;
}

static enum fail send_end(struct run *r, const struct sent *refs, struct failure *why)
{
	bool whole = r->result.lacking + r->result.damaged == 0;
	struct backup_name name =
		backup_name_of(&r->share->generation, &r->share->run, 0, whole ? BACKUP_RUN : BACKUP_INCOMPLETE);
	struct sent sent;
	struct buf text;
	enum fail f;

	buf_init(&text, 4096);
	buf_printf(&text, "posthorn backup 1\ntime %lld\nnode %s\nkey ", (long long)r->result.time, r->backup->node);
	age_put_public(&r->backup->mail, &text);
	buf_printf(&text, "\nnew-objects %llu\nlacking %zu\nleft-out %zu\nrefs-sha256 ",
		   (unsigned long long)r->result.objects, r->result.lacking, r->result.damaged);
	buf_hex(&text, view_of(refs->sum, SUM_LEN));
	buf_putc(&text, '\n');
	f = send_bytes(r->backup, name.s, NULL, buf_view(&text), &sent, why);
	buf_finish(&text);
	r->result.octets += refs->len + sent.len;
	return f;
}

/* The milliseconds order runs within a second; the random part keeps the tags of two nodes distinct. */
static uint32_t tag_run(struct backup *b)
{
	return (uint32_t)(b->clock->unix_ms(b->clock) % 1000) << 20 | (uint32_t)rng_below(b->rng, 1u << 20);
}

/* Logs a pruning or compaction failure.  Only persistent failures are reported to the caller. */
static void note_upkeep(struct run *r, const char *event, const char *meaning, const struct failure *trouble)
{
	log_say(LOG_WARN, event, "error", trouble->text, "meaning", meaning, NULL);
	if (trouble->class != FAIL_LATER && trouble->class != FAIL_CONFLICT)
		r->result.upkeep = *trouble;
}

static void do_upkeep(struct run *r)
{
	struct backup *b = r->backup;
	struct failure trouble;

	backup_target_defer_removals(b->target);
	if (b->trust && r->result.lacking + r->result.damaged == 0 &&
	    backup_prune(b, &r->catalog, &trouble) != FAIL_NONE)
		note_upkeep(r, "backup-not-thinned-out", "old backups are kept until the next run", &trouble);
	/* Keep the serial file visible, so that a node of an earlier version numbers the next run correctly. */
	if (backup_target_compact(b->target, r->serial.s, &trouble) != FAIL_NONE)
		note_upkeep(r, "backup-not-compacted", "the backup is complete; the next run tries again", &trouble);
}

enum fail backup_run(struct backup *b, struct backup_cluster *cluster, struct backup_result *out, struct failure *why)
{
	struct backup_share all = { 0 };
	struct run r = { .backup = b, .share = &all, .result.is_placed = cluster != NULL };
	struct sent refs;
	enum fail f;

	r.result.time = clock_unix_s(b->clock);
	all.run = catalog_stem_make(r.result.time, tag_run(b));
	f = cluster ? send_cluster(&r, cluster, why) : send_store(&r, why);
	if (f == FAIL_NONE)
		f = send_refs(&r, &refs, why);
	if (f == FAIL_NONE)
		f = send_serial(&r, why);
	if (f == FAIL_NONE)
		f = send_end(&r, &refs, why);
	if (f == FAIL_NONE && backup_target_is_append_only(b->target))
		r.result.overdue = backup_count_overdue(&r.catalog);
	else if (f == FAIL_NONE)
		do_upkeep(&r);
	backup_share_finish(&all);
	catalog_finish(&r.catalog);
	(void)malloc_trim(0); /* the pins of all accounts would stay resident in this thread's arena */
	if (f == FAIL_NONE)
		*out = r.result;
	return f;
}
