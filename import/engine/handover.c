/* import/engine/handover.c - continues a file import by IMAP (handover.h).
 *
 * Files and IMAP give a message different keys.  So the file record's entries are copied to the IMAP source's record,
 * under the IMAP key if the server still has the message.  The others then count as vanished.
 *
 *  (H1) Exactly one file record has the mailbox's UIDVALIDITY, and its name or a name that the server no longer has.
 *  (H2) Mailboxes that were created in the same second share a UIDVALIDITY.  So a message must be on both sides, in
 *       this mailbox or another of the same files, and no UID may stand for two different messages.
 *  (H3) A mailbox that the server does not list is kept: it may only be hidden.
 *  (H4) The file record stays, so that a repeated file import brings back nothing.  If that import changes the record,
 *       it is handed over again. */
#include "import/engine/handover.h"

#include <stdlib.h>

#include "import/engine/folders.h"
#include "mailbox/imports.h"

#include "lib/base/banned.h"

#define CONTINUED_KEY "continued"

/* A message of the file record. */
struct filed_message {
	uint64_t guid;
	const struct imported_message *entry;
	const struct import_local_message *local; /* NULL: it was deleted or moved here */
	struct import_message *match;             /* the same message at the server, if it was just received */
	bool is_recorded;                         /* i->was has it already */
};

struct handover {
	struct imported files;
	struct import_local_list here;
	struct filed_message *at; /* in order of guid */
	size_t n;
	bool *is_matched; /* for each of i->at */
	bool has_common_message;
};

/* Records. --------------------------------------------------------------------------------------------------------- */

static bool is_of_files(const struct record *r)
{
	const struct view from = record_value(r, "from");

	return view_equal(from, VIEW("maildir")) || view_equal(from, VIEW("mbox"));
}

/* Returns the source that continues the record in its present state (H4), or 0. */
static uint64_t continued_by(const struct record *r)
{
	struct view blob = record_value(r, CONTINUED_KEY);
	const struct view source = view_cut(&blob, ' ');
	uint64_t of;

	return view_hex(source, UINT64_MAX, &of) && view_equal(blob, record_value(r, "blob")) ? of : 0;
}

bool import_handover_includes(const struct import *i, const struct record *r)
{
	return (i->handed_over && view_equal(i->handed_over->name, r->name)) || (i->of && continued_by(r) == i->of);
}

static bool has_target(const struct record *r, uint64_t wanted)
{
	uint64_t target;

	return view_hex(record_value(r, "target"), UINT64_MAX, &target) && target == wanted;
}

/* An import with --folder is a separate copy. */
static bool may_be_renamed(struct import *i, const struct record *r)
{
	const struct view name = record_value(r, "mailbox");

	return has_target(r, import_key(import_valid_name(i, name))) && !import_folders_has(i, name);
}

/* (H1) */
static struct record *find_file_record(struct import *i)
{
	struct record *namesake = NULL, *renamed = NULL;
	size_t n_namesakes = 0, n_renamed = 0;

	for (size_t k = 0; k < i->records.n; k++) {
		struct record *r = i->records.at[k];

		if (!is_of_files(r) || imported_uidvalidity(r) != i->uidvalidity)
			continue;
		if (has_target(r, i->target)) {
			namesake = r;
			n_namesakes++;
		} else if (may_be_renamed(i, r)) {
			renamed = r;
			n_renamed++;
		}
	}
	if (n_namesakes > 0)
		return n_namesakes == 1 ? namesake : NULL;
	return n_renamed == 1 ? renamed : NULL;
}

static bool has_continued_sibling(const struct import *i, const struct record *r)
{
	for (size_t k = 0; k < i->records.n; k++)
		if (continued_by(i->records.at[k]) == i->of &&
		    view_equal(record_value(i->records.at[k], "of"), record_value(r, "of")))
			return true;
	return false;
}

/* Matching messages. ----------------------------------------------------------------------------------------------- */

static int by_guid(const void *a, const void *b)
{
	const struct filed_message *x = a, *y = b;

	return (x->guid > y->guid) - (x->guid < y->guid);
}

static struct filed_message *find_filed(const struct handover *h, uint64_t guid)
{
	const struct filed_message wanted = { .guid = guid };

	return bsearch(&wanted, h->at, h->n, sizeof(wanted), by_guid);
}

static void list_filed(struct handover *h)
{
	h->at = mem_array(h->files.n + 1, sizeof(h->at[0]));
	for (size_t k = 0; k < h->files.n; k++) {
		const struct imported_message *e = &h->files.at[k];

		h->at[k] = (struct filed_message){ .guid = e->guid,
						   .entry = e,
						   .local = import_find_guid(&h->here, e->guid) };
	}
	qsort(h->at, h->files.n, sizeof(h->at[0]), by_guid);
	for (size_t k = 0; k < h->files.n; k++)
		if (h->n == 0 || h->at[h->n - 1].guid != h->at[k].guid)
			h->at[h->n++] = h->at[k];
}

static void match_recorded(const struct import *i, struct handover *h)
{
	for (size_t k = 0; k < i->was.n; k++) {
		struct filed_message *filed = find_filed(h, i->was.at[k].guid);

		if (filed)
			filed->is_recorded = h->has_common_message = true;
	}
}

static void match_by_uid(struct import *i, struct handover *h)
{
	for (size_t k = 0; k < i->n; k++) {
		struct import_message *m = &i->at[k];
		struct filed_message *filed =
			m->stored ? find_filed(h, import_guid_for(i, h->files.there, m->listed.uid, &m->blob)) : NULL;

		if (!filed || filed->is_recorded)
			continue;
		filed->match = m;
		h->is_matched[k] = h->has_common_message = true;
	}
}

struct indexed_blob {
	struct oid blob;
	size_t index;
};

static int by_blob(const void *a, const void *b)
{
	return memcmp(((const struct indexed_blob *)a)->blob.at, ((const struct indexed_blob *)b)->blob.at, OID_LEN);
}

/* A file has no UID until the server has seen it. */
static void match_by_content(struct import *i, struct handover *h)
{
	struct indexed_blob *ours = mem_array(h->n + 1, sizeof(*ours)), *theirs = mem_array(i->n + 1, sizeof(*theirs));
	size_t n_ours = 0, n_theirs = 0;

	for (size_t k = 0; k < h->n; k++)
		if (h->at[k].local && !h->at[k].match && !h->at[k].is_recorded)
			ours[n_ours++] = (struct indexed_blob){ h->at[k].local->blob, k };
	for (size_t k = 0; k < i->n; k++)
		if (i->at[k].stored && !h->is_matched[k])
			theirs[n_theirs++] = (struct indexed_blob){ i->at[k].blob, k };
	qsort(ours, n_ours, sizeof(*ours), by_blob);
	qsort(theirs, n_theirs, sizeof(*theirs), by_blob);
	for (size_t a = 0, b = 0; a < n_ours && b < n_theirs;) {
		const int order = by_blob(&ours[a], &theirs[b]);

		if (order == 0) {
			h->at[ours[a].index].match = &i->at[theirs[b].index];
			h->has_common_message = true;
		}
		a += order <= 0;
		b += order >= 0;
	}
	mem_free(ours);
	mem_free(theirs);
}

static int by_uid(const void *a, const void *b)
{
	const struct import_message *x = a, *y = b;

	return (x->listed.uid > y->listed.uid) - (x->listed.uid < y->listed.uid);
}

/* True if the server has never assigned the UID that the message had in the files, or has another message under it. */
static bool is_foreign(const struct import *i, const struct handover *h, const struct filed_message *filed)
{
	const struct import_local_message *local = filed->local;
	const struct import_message wanted = { .listed.uid = local ? local->uid : 0 }, *m;

	if (!local || filed->match || filed->is_recorded ||
	    import_guid_for(i, h->files.there, local->uid, &local->blob) != filed->guid)
		return false;
	m = i->n ? bsearch(&wanted, i->at, i->n, sizeof(wanted), by_uid) : NULL;
	return m ? m->stored || m->was : local->uid >= i->uidnext;
}

/* (H2) */
static bool is_same_mailbox(struct import *i, const struct record *r, struct handover *h)
{
	list_filed(h);
	h->is_matched = mem_zalloc((i->n + 1) * sizeof(h->is_matched[0]));
	match_recorded(i, h);
	match_by_uid(i, h);
	match_by_content(i, h);
	for (size_t k = 0; k < h->n; k++)
		if (is_foreign(i, h, &h->at[k]))
			return false;
	return h->has_common_message || ((h->n == 0 || has_target(r, i->target)) && has_continued_sibling(i, r));
}

/* Handing over. ---------------------------------------------------------------------------------------------------- */

static void copy_entries(struct import *i, const struct handover *h)
{
	for (size_t k = 0; k < h->n; k++) {
		struct imported_message entry = *h->at[k].entry;

		if (h->at[k].match) {
			entry.key = h->at[k].match->listed.key;
			h->at[k].match->stored = false;
		}
		if (!h->at[k].is_recorded)
			imported_add(&i->was, &entry);
	}
	imported_sort(&i->was);
	for (size_t k = 0; k < i->n; k++)
		(void)import_match(i, &i->at[k]);
}

static enum fail take_over(struct import *i, struct record *r, const struct handover *h, struct failure *why)
{
	i->handed_over = record_ref(r);
	copy_entries(i, h);
	if (i->was.exists)
		return FAIL_NONE;
	i->was.into = h->files.into;
	i->was.there = arena_copy(&i->was.arena, h->files.there);
	return has_target(r, i->target) ? FAIL_NONE : import_folders_rename(i, why);
}

static enum fail list_copies(struct import *i, struct handover *h, struct failure *why)
{
	const struct guid into = i->was.into;
	const struct view name = i->here;
	enum fail f;

	i->was.into = h->files.into;
	f = import_list_local(i, &h->here, why);
	i->was.into = into;
	i->here = name;
	return f;
}

enum fail import_handover_begin(struct import *i, struct failure *why)
{
	struct handover h = { 0 };
	struct record *r;
	enum fail f;

	if (!view_equal(i->from, VIEW("imap")) || i->uidvalidity == 0 || i->of != i->place || i->is_borrowed)
		return FAIL_NONE;
	f = import_load_records(i, why);
	r = f == FAIL_NONE ? find_file_record(i) : NULL;
	if (!r || continued_by(r) == i->of)
		return f;
	f = imported_read_record(&i->source.source, r, &h.files, why);
	if (f == FAIL_NONE)
		f = list_copies(i, &h, why);
	if (f == FAIL_NONE && (!i->was.exists || guid_equal(&i->was.into, &h.files.into)) && is_same_mailbox(i, r, &h))
		f = take_over(i, r, &h, why);
	mem_free(h.is_matched);
	mem_free(h.at);
	mem_free(h.here.at);
	imported_finish(&h.files);
	return f;
}

enum fail import_handover_commit(struct import *i, struct failure *why)
{
	char edit[128];

	(void)snprintf(edit, sizeof(edit), "+" CONTINUED_KEY " %016llx %.*s\n", (unsigned long long)i->of,
		       VIEW_FMT(record_value(i->handed_over, "blob")));
	return import_change(i, op_create_record(IMPORTS_TABLE, i->handed_over->name, view_str(edit)), why);
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

static enum fail report_record(struct import *i, const struct record *r, struct failure *why)
{
	const struct oid empty = object_id(OBJECT_BLOB, VIEW(""));
	struct mailbox *m;
	struct guid into;
	struct failure note;
	struct oid list;
	enum fail f;

	if (!is_of_files(r) || continued_by(r) || !guid_of_hex(record_value(r, "into"), &into) ||
	    !oid_of_hex(record_value(r, "blob"), &list) || oid_equal(&list, &empty))
		return FAIL_NONE;
	f = home_find_id(i->home, &i->source.source, &into, &m, why);
	if (f == FAIL_NONE && mailbox_info(m)->messages > 0) {
		(void)fail_with(
			&note, FAIL_NONE,
			"%.*s: mail that was imported from files is kept as it was; deletions, flags and renames at "
			"the old server were not applied to it",
			VIEW_FMT(mailbox_info(m)->name));
		i->client->note(i->client->ctx, note.text);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail import_handover_report(struct node_host *host, const struct import_client *client, struct view user,
				 struct failure *why)
{
	struct import i = { .host = host, .client = client, .user = user };
	enum fail f;

	(void)node_host_source(&i.source, host);
	arena_init(&i.arena);
	f = import_load(&i, why);
	if (f == FAIL_NONE)
		f = import_load_records(&i, why);
	for (size_t k = 0; f == FAIL_NONE && k < i.records.n; k++)
		f = report_record(&i, i.records.at[k], why);
	import_end(&i);
	return f;
}
