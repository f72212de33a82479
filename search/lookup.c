/* search/lookup.c - answers a question from the segments of a mailbox (index.h). */
#include "lib/base/array.h"
#include "mailbox/uid_ranges.h"
#include "search/index_state.h"
#include "search/segment.h"

#include "lib/base/banned.h"

#define ASK_TRIES 5 /* attempts per lookup, since a merge may remove files */

static void add_uid(struct search_uids *u, uint32_t uid)
{
	if (u->n > 0 && u->at[u->n - 1].last + 1 == uid) {
		u->at[u->n - 1].last = uid;
		return;
	}
	ARRAY_RESERVE(u->at, u->n, u->room, 8);
	u->at[u->n++] = (struct uid_range){ uid, uid };
}

/* Merges the sorted ranges of several segments into one set. */
static void put_in_order(struct search_uids *u)
{
	bool in_order = true;

	for (unsigned i = 1; i < u->n; i++)
		in_order &= u->at[i - 1].last < u->at[i].first;
	if (!in_order)
		u->n = uid_ranges_normalize(u->at, u->n);
}

/* One segment. ----------------------------------------------------------------------------------------------------- */

static void add_verdicts(struct search_text *text, const struct segment *s, const uint8_t *verdicts)
{
	const struct segment_message *messages = segment_messages(s);

	for (uint32_t i = 0, n = segment_count(s); i < n; i++) {
		if (verdicts[i] != VERDICT_ABSENT)
			add_uid(&text->may, messages[i].uid);
		if (verdicts[i] == VERDICT_PROVEN)
			add_uid(&text->sure, messages[i].uid);
	}
}

static enum fail ask_segment(struct segment *s, struct search_question *q, struct failure *why)
{
	const struct segment_message *messages = segment_messages(s);
	const uint32_t n = segment_count(s);
	uint8_t *verdicts = mem_alloc((size_t)n + 1);
	enum fail f = FAIL_NONE;

	for (uint32_t i = 0; i < n; i++)
		add_uid(&q->known, messages[i].uid);
	for (unsigned i = 0; i < q->n && (f = segment_find(s, &q->texts[i], verdicts, why)) == FAIL_NONE; i++)
		add_verdicts(&q->texts[i], s, verdicts);
	mem_free(verdicts);
	return f;
}

/* A mailbox. ------------------------------------------------------------------------------------------------------- */

bool search_text_is_indexable(struct view folded)
{
	for (struct view rest = folded; rest.len > 0;)
		if (terms_cut_token(&rest).kind != BLANK_TOKEN)
			return view_is_utf8(folded);
	return false;
}

void search_question_finish(struct search_question *q)
{
	for (unsigned i = 0; i < q->n; i++) {
		mem_free(q->texts[i].may.at);
		mem_free(q->texts[i].sure.at);
		q->texts[i].may = q->texts[i].sure = (struct search_uids){ 0 };
	}
	mem_free(q->known.at);
	q->known = (struct search_uids){ 0 };
}

/* Returns the paths of the mailbox's segments, or NULL if it has no usable index.  Sets *key to theirs. */
static char (*paths_of(struct search_index *ix, const struct search_question *q, unsigned *n,
		       const struct age_key **key)) [SEARCH_PATH_MAX] {
	char (*paths)[SEARCH_PATH_MAX] = NULL;
	struct indexed_mailbox *m;
	struct indexed_user *u;

	pthread_mutex_lock(&ix->lock);
	if ((u = search_find_user(ix, q->user)))
		search_load_user(ix, u);
	m = u ? search_find_mailbox(u, &q->mailbox) : NULL;
	*key = m ? search_segment_key(u, q->keys) : NULL;
	if (m && m->useful && !m->damaged && m->uidvalidity == q->uidvalidity &&
	    (*key || seal_key_id_is_none(&u->key))) {
		paths = mem_array(m->n_files + 1, sizeof(*paths));
		*n = m->n_files;
		for (unsigned i = 0; i < m->n_files; i++)
			search_path(ix, m, m->files[i], paths[i]);
	}
	pthread_mutex_unlock(&ix->lock);
	return paths;
}

static enum fail ask_all(struct search_index *ix, struct search_question *q, struct failure *why)
{
	const struct age_key *key;
	unsigned n = 0;
	char (*paths)[SEARCH_PATH_MAX] = paths_of(ix, q, &n, &key);
	enum fail f = paths ? FAIL_NONE : fail_with(why, FAIL_LATER, "not indexed");

	for (unsigned i = 0; i < n && f == FAIL_NONE; i++) {
		struct segment *s = NULL;

		f = segment_open(paths[i], key, &s, why);
		if (f == FAIL_NONE)
			f = ask_segment(s, q, why);
		segment_close(&s);
	}
	mem_free(paths);
	return f;
}

static void note_damage(struct search_index *ix, const struct search_question *q)
{
	struct indexed_mailbox *m;

	pthread_mutex_lock(&ix->lock);
	m = search_find_mailbox(search_find_user(ix, q->user), &q->mailbox);
	if (m)
		m->damaged = true;
	pthread_mutex_unlock(&ix->lock);
	if (m && ix->on_damage)
		ix->on_damage(ix->damage_ctx, q->user);
}

void search_index_ask(struct search_index *ix, struct search_question *q)
{
	struct failure why;
	enum fail f = FAIL_NOTFOUND;

	for (int i = 0; i < ASK_TRIES && f == FAIL_NOTFOUND; i++) {
		search_question_finish(q);
		f = ask_all(ix, q, &why);
	}
	if (f == FAIL_NOTFOUND || f == FAIL_CORRUPT || f == FAIL_REFUSED)
		note_damage(ix, q);
	put_in_order(&q->known);
	for (unsigned i = 0; i < q->n; i++) {
		put_in_order(&q->texts[i].may);
		put_in_order(&q->texts[i].sure);
	}
	q->answered = f == FAIL_NONE;
}
