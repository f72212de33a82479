/* import/engine/origin.c - which import record belongs to a source (origin.h).
 *
 *  (O1) The record of another source never keeps a message from being transferred.  Exchange gives every INBOX the
 *       same UIDVALIDITY, so equal keys prove nothing.  Content does: a guid is derived from it (account.c).
 *  (O2) A record of another source is only read.  Nothing is deleted because of it.
 *  (O3) Older releases wrote no `target` line, and left the target out of `of`.  Such a record passes to the first
 *       import from the same place, unless it was evidently made for another target. */
#include "import/engine/origin.h"

#include <stdlib.h>

#include "import/engine/handover.h"
#include "mailbox/imports.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

/* Sets *out if the record has the same target as this import.  The mailbox may have been renamed locally, so for (O3)
 * the only evidence is the name that an import without --folder gives. */
static enum fail has_same_target(struct import *i, const struct imported *was, bool *out, struct failure *why)
{
	struct mailbox *m;
	enum fail f;

	*out = was->target == 0 || was->target == i->target;
	if (was->target || view_equal(i->here, i->name))
		return FAIL_NONE;
	f = home_find_id(i->home, &i->source.source, &was->into, &m, why);
	if (f == FAIL_NONE)
		*out = !view_equal(mailbox_info(m)->name, import_valid_name(i, i->name));
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static void use_record(struct import *i, struct imported *was)
{
	imported_finish(&i->was);
	i->was = *was;
	*was = (struct imported){ 0 };
}

/* (O3) A second source shared the mailbox of the first in older releases, so its record is no evidence of a target. */
static enum fail inherit_old_record(struct import *i, struct failure *why)
{
	struct imported was;
	enum fail f = imported_read(i->home, &i->source.source, i->from, i->name, i->place, &was, why);
	bool inherits = f == FAIL_NONE && was.exists && was.target == 0;

	if (inherits && !was.is_shared_name)
		f = has_same_target(i, &was, &inherits, why);
	if (f == FAIL_NONE && inherits) {
		if (was.is_shared_name)
			i->superseded = was.record;
		else
			i->record = was.record;
		use_record(i, &was);
	}
	imported_finish(&was);
	return f;
}

enum fail import_origin_find(struct import *i, struct failure *why)
{
	struct view target = import_valid_name(i, i->here);
	enum fail f = imported_read(i->home, &i->source.source, i->from, i->name, i->of, &i->was, why);

	i->record = i->was.record;
	i->target = import_key(view_equal_nocase(target, VIEW("INBOX")) ? VIEW("INBOX") : target);
	if (f == FAIL_NONE && !i->was.exists && i->place && i->place != i->of)
		f = inherit_old_record(i, why);
	return f;
}

/* Recognizing. ----------------------------------------------------------------------------------------------------- */

/* Another source's record, and its local mailbox. */
struct candidate {
	struct imported was;
	struct import_local_list here;
	size_t same, different; /* messages whose key is in the record */
};

/* (O1) The keys of files are file names or hashes, which other mail does not have by chance. */
static bool is_same_message(const struct import *i, const struct candidate *c, const struct import_message *m,
			    const struct imported_message *was)
{
	const struct import_local_message *h = import_find_guid(&c->here, was->guid);

	if (m->stored && (m->guid_here == was->guid || (h && oid_equal(&h->blob, &m->blob))))
		return true;
	return !view_equal(i->from, VIEW("imap")) && (!h || h->date == m->listed.date);
}

static enum fail read_candidate(struct import *i, const struct record *r, struct candidate *c, struct failure *why)
{
	struct view here = i->here;
	bool fits = false;
	enum fail f = imported_read_record(&i->source.source, r, &c->was, why);

	if (f == FAIL_NONE)
		f = has_same_target(i, &c->was, &fits, why);
	if (f != FAIL_NONE || !fits)
		return f;
	i->was.into = c->was.into;
	f = import_list_local(i, &c->here, why);
	i->was.into = (struct guid){ { 0 } };
	i->here = here;
	for (size_t k = 0; f == FAIL_NONE && k < i->n; k++) {
		const struct imported_message *was = imported_find(&c->was, i->at[k].listed.key);

		if (was && is_same_message(i, c, &i->at[k], was))
			c->same++;
		else if (was)
			c->different++;
	}
	return f;
}

static void candidate_finish(struct candidate *c)
{
	imported_finish(&c->was);
	mem_free(c->here.at);
	*c = (struct candidate){ 0 };
}

static void continue_from(struct import *i, struct candidate *c)
{
	for (size_t k = 0; k < i->n; k++) {
		struct import_message *m = &i->at[k];
		struct imported_message *was = imported_find(&c->was, m->listed.key);

		if (!was || !is_same_message(i, c, m, was))
			continue;
		was->listed = true;
		m->was = was;
		m->stored = false;
	}
	i->is_borrowed = c->was.of != 0 || c->different > 0; /* (O2); the oldest records name no source */
	if (!i->is_borrowed)
		i->record = imported_first_record_name(i->from, i->name);
	use_record(i, &c->was);
}

static bool is_namesake(const struct import *i, const struct record *r, const struct oid_hex *first)
{
	return view_equal(r->name, view_str(first->s)) ||
	       (view_equal(record_value(r, "from"), i->from) && view_equal(record_value(r, "mailbox"), i->name));
}

enum fail import_origin_recognize(struct import *i, struct failure *why)
{
	struct oid_hex first = imported_first_record_name(i->from, i->name);
	const struct table_records *all = &i->records;
	struct candidate best = { 0 };
	enum fail f;

	if (i->was.exists || !i->was.is_shared_name)
		return FAIL_NONE;
	f = import_load_records(i, why);
	for (size_t k = 0; f == FAIL_NONE && k < all->n; k++) {
		struct candidate c = { 0 };

		if (is_namesake(i, all->at[k], &first))
			f = read_candidate(i, all->at[k], &c, why);
		if (c.same > best.same) {
			candidate_finish(&best);
			best = c;
		} else {
			candidate_finish(&c);
		}
	}
	if (f == FAIL_NONE && best.same)
		continue_from(i, &best);
	candidate_finish(&best);
	return f;
}

/* Sharing a mailbox. ----------------------------------------------------------------------------------------------- */

static int guid_order(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static bool is_sharer(const struct import *i, const struct record *r)
{
	const bool is_old = record_value(r, "target").len == 0; /* (O3) */
	struct guid into;
	uint64_t of;

	return guid_of_hex(record_value(r, "into"), &into) && guid_equal(&into, &i->was.into) &&
	       view_hex(record_value(r, "of"), UINT64_MAX, &of) && of != i->was.of && of != i->of &&
	       !(is_old && of == i->place) && !import_handover_includes(i, r);
}

static enum fail add_sharer(struct import *i, const struct record *r, struct import_sharers *s, struct failure *why)
{
	struct imported theirs;
	enum fail f = imported_read_record(&i->source.source, r, &theirs, why);

	s->any = true;
	s->guids = mem_grow(s->guids, s->n + theirs.n + 1, sizeof(s->guids[0]));
	for (size_t k = 0; k < theirs.n; k++)
		s->guids[s->n++] = theirs.at[k].guid;
	imported_finish(&theirs);
	return f;
}

enum fail import_sharers_read(struct import *i, struct import_sharers *out, struct failure *why)
{
	const struct table_records *all = &i->records;
	enum fail f = import_load_records(i, why);

	*out = (struct import_sharers){ 0 };
	for (size_t k = 0; f == FAIL_NONE && k < all->n; k++)
		if (is_sharer(i, all->at[k]))
			f = add_sharer(i, all->at[k], out, why);
	if (f != FAIL_NONE)
		import_sharers_finish(out);
	else if (out->n)
		qsort(out->guids, out->n, sizeof(out->guids[0]), guid_order);
	return f;
}

bool import_sharers_have(const struct import_sharers *s, uint64_t guid)
{
	return s->n && bsearch(&guid, s->guids, s->n, sizeof(guid), guid_order);
}

void import_sharers_finish(struct import_sharers *s)
{
	mem_free(s->guids);
	*s = (struct import_sharers){ 0 };
}
