#include "queue/outbound/housekeeping.h"

#include "lib/base/clock_trust.h"
#include "mailbox/table.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/dsn.h"
#include "queue/outbound/handover.h"
#include "queue/outbound/outbox.h"
#include "queue/outbound/ownership.h"
#include "queue/outbound/sent_copy.h"

#include "lib/base/banned.h"

static bool is_to_be_filed(const struct queue_entry *e, int64_t now_s)
{
	bool is_misdated = clock_is_future(e->created, now_s) && queue_entry_is_complete(e);

	return !e->filed && (queue_is_canceled(e) || is_misdated || now_s >= queue_since(e) + COPY_WAIT_S);
}

bool housekeeping_is_due(struct view user, const struct queue_entry *e, int64_t now_s)
{
	return is_to_be_filed(e, now_s) || outbox_is_due(user, e, now_s) || dsn_is_due(e, now_s) ||
	       dsn_hold_is_due(e) || dsn_has_late_recall(e);
}

static enum fail run_due(const struct attempt_env *w, struct copy_ids *ids, struct view user, struct home *h,
			 struct source *s, const struct record *r, const struct queue_entry *e, struct failure *why)
{
	const bool has_message = !oid_is_none(&e->blob);
	const int64_t now_s = attempt_now(w, e);
	int64_t due_s = INT64_MAX;
	bool changed = false;
	enum fail f = FAIL_NONE;

	if (sent_copy_check_is_due(e, clock_unix_s(w->node.host->clock), &due_s))
		f = sent_copy_deduplicate(&w->node, ids, user, h, s, e, why);
	if (f == FAIL_NONE && has_message)
		f = outbox_update(w, user, h, s, e, now_s, &changed, why);
	if (f == FAIL_NONE && has_message && dsn_is_due(e, now_s))
		f = dsn_send(&w->node, user, r, e, why);
	if (f == FAIL_NONE && has_message && !changed && dsn_hold_is_due(e)) /* the notice refers to the Outbox copy */
		f = dsn_send_hold(&w->node, user, e, why);
	if (f != FAIL_NONE)
		return f;
	if (dsn_has_late_recall(e))
		return dsn_send_late_recall(&w->node, user, r, e, why); /* the rest follows after this change */
	if (dsn_awaits_recall(e) && ownership_is_synchronized(w->node.host, user))
		return dsn_send_canceled(&w->node, user, e, why);
	/* A message that leaves Outbox is filed at once; otherwise it would be in no mailbox for a while. */
	if (has_message && (is_to_be_filed(e, now_s) || (changed && e->shown && !e->filed)))
		return sent_copy_file(&w->node, ids, user, h, s, r, e, why);
	return FAIL_NONE;
}

enum fail housekeeping_run(const struct attempt_env *w, struct copy_ids *ids, struct view user, struct view id,
			   struct failure *why)
{
	struct queue_table table = queue_table_of(id);
	struct record *r = NULL;
	struct home *h = NULL;
	struct queue_entry e;
	struct arena arena;
	struct source s;
	enum fail f = account_io_load(w->node.host, user, &s, &h, why);

	arena_init(&arena);
	if (f == FAIL_NONE)
		f = home_read_record(h, &s, view_str(table.s), id, &r, why);
	if (f == FAIL_NONE && queue_entry_read(r, &arena, &e))
		f = handover_is_due(w->node.host, user, &e) ? handover_request(&w->node, user, r, &e, why)
							    : run_due(w, ids, user, h, &s, r, &e, why);
	record_unref(&r);
	home_unref(&h);
	arena_finish(&arena);
	return f;
}
