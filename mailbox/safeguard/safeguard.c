/* mailbox/safeguard/safeguard.c - amends a state from a peer (safeguard.h): the order of the rules, and the commit. */
#include "lib/base/limits.h"
#include "mailbox/change_source.h"
#include "mailbox/safeguard/safeguard_state.h"
#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

struct edit amending_edit(struct amending *a, const struct message *m)
{
	struct edit edit = { .uid = m->uid, .blob = *message_stored(m) };
	struct buf name;

	buf_init(&name, TREE_LEN_MAX);
	message_put_again(&name, m);
	edit.name = arena_copy(&a->arena, buf_view(&name));
	buf_finish(&name);
	return edit;
}

void amending_note(struct amending *a, const struct held_message *m, enum verdict_outcome outcome,
		   enum verdict_rule rule)
{
	verdicts_add(&a->report.verdicts, (struct message_verdict){ .outcome = outcome,
								    .rule = rule,
								    .mailbox = m->container->mailbox->info.name,
								    .uid = m->message.uid,
								    .guid = m->message.guid,
								    .origin = m->message.origin });
}

void safeguard_report_finish(struct safeguard_report *r)
{
	mem_free(r->dropped.at);
	verdicts_finish(&r->verdicts);
	*r = (struct safeguard_report){ 0 };
}

const struct record *amending_find_record(const struct table_records *all, struct view name)
{
	for (size_t i = 0; i < all->n; i++)
		if (view_equal(all->at[i]->name, name))
			return all->at[i];
	return NULL;
}

static void write_commit(struct amending *a, const struct oid *parent)
{
	const struct safeguard *by = a->by;
	struct buf subject, trailers;

	buf_init(&subject, COMMIT_LEN_MAX);
	buf_init(&trailers, COMMIT_LEN_MAX);
	if (a->is_trusted)
		buf_printf(&subject, "amend a state that lacks mail: %u retained", a->report.retained);
	else
		buf_printf(&subject, "amend a limited node's changes: %u retained, %zu dropped, %u purge%s declined",
			   a->report.retained, a->report.dropped.n, a->report.purges, a->report.purges == 1 ? "" : "s");
	if (a->report.returned > 0)
		buf_printf(&subject, ", %u returned", a->report.returned);
	if (a->report.purged > 0)
		buf_printf(&subject, ", %u purged", a->report.purged);
	if (a->report.undone > 0)
		buf_printf(&subject, ", %u undone", a->report.undone);
	if (a->report.seal_changes > 0)
		buf_puts(&subject, ", keys restored");
	buf_puts(&trailers, "Op: amend\nStamp: ");
	put_stamp_text(&trailers, a->stamp);
	buf_putc(&trailers, '\n');
	home_write_commit(a->next, parent, oid_is_none(parent) ? 0 : 1, by->user, by->node, by->time,
			  buf_view(&subject), buf_view(&trailers), a->change);
	buf_finish(&trailers);
	buf_finish(&subject);
}

/* Notes the sides of which `is` may have lost a message without a trace. */
static enum fail find_suspects(struct amending *a, struct home *is, struct failure *why)
{
	struct home *const sides[2] = { a->was, a->is_trusted && is != a->by->theirs ? a->by->theirs : NULL };
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < 2 && f == FAIL_NONE; i++) {
		if (!sides[i] || sides[i] == is)
			continue;
		a->may_lack[i] = sides[i] == a->was && a->by->lists_all_drops;
		if (!a->may_lack[i])
			f = containers_may_lack(sides[i], is, a->source, &a->may_lack[i], why);
		if (f == FAIL_NONE)
			f = amending_lacks_queued(a, sides[i], is, &a->lacks_queued[i], why);
	}
	return f;
}

static bool has_suspects(const struct amending *a, const struct home *is)
{
	return a->may_lack[0] || a->may_lack[1] || a->lacks_queued[0] || a->lacks_queued[1] ||
	       (is != a->was && is != a->by->theirs && amending_purges_differ(a));
}

static enum fail keep_mail(struct amending *a, struct failure *why)
{
	struct home *const sides[2] = { a->was, a->by->theirs };
	enum fail f = FAIL_NONE;

	if (a->may_lack[0] && a->may_lack[1]) /* what the peer's mail proves of a lane holds for ours too */
		f = amending_retain(a, sides[1], RETAIN_NONE, why);
	for (unsigned i = 0; i < 2 && f == FAIL_NONE; i++) {
		if (a->may_lack[i])
			f = amending_retain(a, sides[i], a->by->retains_doubtful[i] ? RETAIN_DOUBTFUL : RETAIN_NONE,
					    why);
		if (f == FAIL_NONE && (a->lacks_queued[i] || (a->forked.n > 0 && a->is_trusted)))
			f = amending_return_queued(a, sides[i], why);
	}
	if (f == FAIL_NONE && !a->is_trusted)
		f = amending_retain(a, a->was, RETAIN_ALL, why);
	return f;
}

static enum fail amend(struct amending *a, const struct home *is, struct failure *why)
{
	enum fail f = amending_check_purges(a, why);

	if (f == FAIL_NONE && !a->all_purged && !a->is_trusted)
		f = amending_keep_seal(a, why);
	if (f == FAIL_NONE && !a->all_purged)
		f = amending_drop_missed_purges(a, is, why);
	if (f == FAIL_NONE && a->by->unproven)
		f = amending_drop_unproven(a, why);
	if (f == FAIL_NONE && !a->all_purged && !a->is_trusted)
		f = amending_undo_for_leaver(a, why);
	if (f == FAIL_NONE && !a->all_purged)
		f = keep_mail(a, why);
	return f;
}

/* Applies the rules to a copy of `is`, and commits that if they have changed it. */
static enum fail make_amendment(struct amending *a, struct home *is, struct home **amended,
				struct safeguard_report *report, struct failure *why)
{
	const struct safeguard *by = a->by;
	bool is_amended;
	enum fail f;

	if (is->clock >= CLOCK_MAX)
		return fail_with(why, FAIL_REFUSED, "the account's change counter is exhausted");
	arena_init(&a->arena);
	oid_set_init(&a->purged, 0); /* servers chose these ids */
	a->next = home_copy(is);
	(void)home_advance(a->next, by->lane, &by->run);
	a->stamp = (struct stamp){ a->next->clock, by->lane };
	f = amend(a, is, why);
	is_amended = by->unproven || a->report.retained > 0 || a->report.returned > 0 || a->report.purges > 0 ||
		     a->report.seal_changes > 0 || a->report.undone > 0 || a->report.purged > 0;
	if (f == FAIL_NONE && is_amended)
		f = home_write(a->next, a->change, why);
	if (f == FAIL_NONE && is_amended) /* history must not name unproven bodies either */
		write_commit(a, by->unproven ? &a->was->commit : &is->commit);
	if (f == FAIL_NONE) {
		*amended = is_amended ? home_ref(a->next) : NULL;
		*report = a->report;
	} else {
		safeguard_report_finish(&a->report);
	}
	home_unref(&a->next);
	lanes_finish(&a->forked);
	oid_set_finish(&a->purged);
	arena_finish(&a->arena);
	return f;
}

enum fail home_safeguard(struct home *was, struct home *is, const struct safeguard *by, struct source *s,
			 struct home **amended, struct change *c, struct safeguard_report *report, struct failure *why)
{
	struct change_source over = change_source_over(s, c, by->n_readable);
	struct amending a = { .by = by, .was = was, .source = &over.source, .change = c };
	enum fail f;

	if (home_is_marked(was) && !home_is_marked(is))
		return fail_with(why, FAIL_REFUSED, "it returns the account to an older format");
	f = find_suspects(&a, is, why);
	return f == FAIL_NONE ? make_amendment(&a, is, amended, report, why) : f;
}

enum fail home_retain_untraced(struct home *was, struct home *is, const struct safeguard *by, struct source *s,
			       struct home **amended, struct change *c, struct safeguard_report *report,
			       struct failure *why)
{
	struct change_source over = change_source_over(s, c, by->n_readable);
	struct amending a = { .by = by, .was = was, .source = &over.source, .change = c, .is_trusted = true };
	const enum fail f = find_suspects(&a, is, why);

	*amended = NULL;
	return f == FAIL_NONE && has_suspects(&a, is) ? make_amendment(&a, is, amended, report, why) : f;
}

enum fail home_contradicts(struct home *was, struct home *is, struct source *s, const struct change *c,
			   size_t n_readable, bool *out, struct failure *why)
{
	struct change_source over = change_source_over(s, c, n_readable);

	return containers_contradict(was, is, &over.source, out, why);
}
