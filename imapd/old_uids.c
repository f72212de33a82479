#include "imapd/old_uids.h"

#include "mailbox/old_uids.h"
#include "mailbox/uid_ranges.h"

#include "lib/base/banned.h"

struct following {
	struct imap_session *session;
	const struct imap_set *set; /* NULL: the client has written no UIDs */
	struct uid_range *covered;  /* all that the set spans */
	unsigned n_covered;
	struct renumberings listed; /* those of them in any record; `to` is 1 if that record says to follow */
};

/* (O1), (O2): returns the part of one range that is followed, given a record's UIDs; { 0, 0 } for none. */
static struct uid_range meant_of(struct uid_range written, const struct ranges *record)
{
	const uint32_t low = written.first < written.last ? written.first : written.last;
	const uint32_t high = written.first < written.last ? written.last : written.first;

	if (low == IMAP_STAR) /* the range has the new UIDs anyway */
		return (struct uid_range){ 0 };
	if (uid_ranges_have(record->at, record->n, high))
		return (struct uid_range){ low, high };
	return low == 1 ? (struct uid_range){ 0 } : (struct uid_range){ low, low };
}

static void take_record(void *ctx, const struct renumberings *record)
{
	struct following *f = ctx;
	const struct imap_session *s = f->session;
	unsigned n_meant = f->set ? f->set->n : 0;
	struct uid_range *meant = mem_array(n_meant + 1, sizeof(*meant));
	struct ranges uids = { 0 };

	for (size_t i = 0; i < record->n; i++)
		if (i == 0 || record->at[i].from != record->at[i - 1].from)
			ranges_add(&uids, record->at[i].from);
	for (unsigned i = 0; i < n_meant; i++)
		meant[i] = meant_of(f->set->ranges[i], &uids);
	n_meant = uid_ranges_normalize(meant, n_meant);
	for (size_t i = 0; i < record->n; i++) {
		struct renumbering e = record->at[i];

		e.to = shown_is_ghost(&s->shown, e.from) || (uid_ranges_have(meant, n_meant, e.from) &&
							     !uid_ranges_have(s->removed.at, s->removed.n, e.from));
		if (uid_ranges_have(f->covered, f->n_covered, e.from))
			renumberings_add(&f->listed, e);
	}
	ranges_finish(&uids);
	mem_free(meant);
}

/* Keeps each UID on which all records agree.  They name different messages if clones have assigned it twice. */
static void keep_undisputed(struct renumberings *r)
{
	size_t kept = 0;

	renumberings_sort_by_from(r);
	for (size_t i = 0, end; i < r->n; i = end) {
		bool is_agreed = true;

		for (end = i; end < r->n && r->at[end].from == r->at[i].from; end++)
			is_agreed &= r->at[end].to && guid_equal(&r->at[end].guid, &r->at[i].guid);
		if (is_agreed)
			r->at[kept++] = (struct renumbering){ r->at[i].guid, r->at[i].from };
	}
	r->n = kept;
}

/* Leaves the messages to follow in f->listed, with their UIDs in the session's state. */
static enum fail find_followed(struct following *f, struct failure *why)
{
	struct imap_session *s = f->session;
	struct source *source = s->host->source(s->host);
	enum fail fail = old_uids_each(s->host->home(s->host), source, &s->mailbox, f->covered, f->n_covered,
				       take_record, f, why);

	keep_undisputed(&f->listed);
	if (fail != FAIL_NONE || f->listed.n == 0)
		return fail;
	fail = mailbox_load(s->shown.state, source, why);
	return fail == FAIL_NONE ? renumberings_locate(&f->listed, s->shown.state, f->listed.at[0].from, source, why)
				 : fail;
}

enum fail old_uids_resolve(struct imap_session *s, const struct imap_set *set, bool uids, struct uid_range **out,
			   unsigned *n, struct failure *why)
{
	struct following f = { s, uids && !set->saved ? set : NULL };
	struct renumberings added = { 0 };
	enum fail fail = session_resolve(s, set, uids, out, n, why);

	if (fail != FAIL_NONE || !home_has_old_uids(s->host->home(s->host)))
		return fail;
	f.covered = *out; /* an old UID is below its new one, so none was cut off */
	f.n_covered = *n;
	fail = find_followed(&f, why);
	for (size_t i = 0; fail == FAIL_NONE && i < f.listed.n; i++)
		if (f.listed.at[i].to && !uid_ranges_have(*out, *n, f.listed.at[i].to)) {
			renumberings_add(&added, f.listed.at[i]);
			renumberings_add(&s->followed, f.listed.at[i]);
		}
	renumberings_add_new_uids(&added, &s->command.arena, out, n);
	renumberings_sort_by_to(&s->followed);
	s->has_followed |= added.n > 0;
	renumberings_finish(&added);
	renumberings_finish(&f.listed);
	return fail;
}

bool old_uids_is_replaced(const struct imap_session *s, const struct message *m)
{
	for (size_t i = 0; i < s->followed.n && shown_is_ghost(&s->shown, m->uid); i++)
		if (s->followed.at[i].from == m->uid)
			return true;
	return false;
}

void old_uids_note_removed(struct imap_session *s, const struct ranges *removed)
{
	if (!s->has_followed && home_has_old_uids(s->host->home(s->host)))
		ranges_add_all(&s->removed, removed);
}
