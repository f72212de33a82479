#include "imapd/search_query.h"

#include "imapd/resync.h"

#include "lib/base/banned.h"

#define DAY_S 86400

/* Translating keys. ------------------------------------------------------------------------------------------------ */

/* Keys that are not listed are QUERY_CUSTOM. */
static const struct {
	enum imap_search_kind kind;
	enum query_op op;
	const char *header;
	enum summary_text field;
} translations[] = {
	{ KEY_ALL, QUERY_AND },
	{ KEY_AND, QUERY_AND },
	{ KEY_OR, QUERY_OR },
	{ KEY_NOT, QUERY_NOT },
	{ KEY_RECENT, QUERY_UIDS },
	{ KEY_SEQ, QUERY_UIDS },
	{ KEY_UID, QUERY_UIDS },
	{ KEY_LARGER, QUERY_SIZE },
	{ KEY_SMALLER, QUERY_SIZE },
	{ KEY_BEFORE, QUERY_RECEIVED },
	{ KEY_ON, QUERY_RECEIVED },
	{ KEY_SINCE, QUERY_RECEIVED },
	{ KEY_OLDER, QUERY_RECEIVED },
	{ KEY_YOUNGER, QUERY_RECEIVED },
	{ KEY_SENTBEFORE, QUERY_SENT },
	{ KEY_SENTON, QUERY_SENT },
	{ KEY_SENTSINCE, QUERY_SENT },
	{ KEY_FROM, QUERY_SUMMARY, "From", SUMMARY_FROM },
	{ KEY_TO, QUERY_SUMMARY, "To", SUMMARY_TO },
	{ KEY_CC, QUERY_SUMMARY, "Cc", SUMMARY_CC },
	{ KEY_BCC, QUERY_SUMMARY, "Bcc", SUMMARY_BCC },
	{ KEY_SUBJECT, QUERY_SUMMARY, "Subject", SUMMARY_SUBJECT },
	{ KEY_HEADER, QUERY_HEADER },
	{ KEY_BODY, QUERY_BODY },
	{ KEY_TEXT, QUERY_TEXT },
};

/* RFC 7162 3.1.5: a client that asks for "this or later" knows that state or the one before it.  If neither is in this
 * node's history, any message may have changed. */
static uint64_t least_modseq(const struct imap_session *s, uint64_t asked)
{
	return resync_covers(s, asked) || (asked > 0 && resync_covers(s, asked - 1)) ? asked : 0;
}

static struct query_range range_of_key(struct imap_session *s, const struct imap_search_key *key)
{
	switch (key->kind) {
	case KEY_BEFORE:
	case KEY_SENTBEFORE:
	case KEY_SAVEDBEFORE:
	case KEY_SMALLER:
		return QUERY_BELOW(key->number);
	case KEY_ON:
	case KEY_SENTON:
	case KEY_SAVEDON:
		return (struct query_range){ key->number - 1, key->number + DAY_S };
	case KEY_SINCE:
	case KEY_SENTSINCE:
	case KEY_SAVEDSINCE:
		return QUERY_ABOVE(key->number - 1);
	case KEY_LARGER:
		return QUERY_ABOVE(key->number);
	case KEY_OLDER:
		return QUERY_BELOW(clock_unix_s(s->clock) - key->number + 1);
	case KEY_YOUNGER:
		return QUERY_ABOVE(clock_unix_s(s->clock) - key->number - 1);
	case KEY_MODSEQ:
		return QUERY_ABOVE((int64_t)least_modseq(s, (uint64_t)key->number) - 1);
	default:
		return (struct query_range){ 0 };
	}
}

static enum fail set_uids(struct imap_session *s, const struct imap_search_key *key, struct query_node *node,
			  struct failure *why)
{
	struct uid_range *uids = s->recent.at;
	enum fail fail = FAIL_NONE;

	node->n_uids = s->recent.n;
	if (key->kind != KEY_RECENT)
		fail = shown_resolve(&s->shown, s->host->source(s->host), &key->set, key->kind == KEY_UID, &s->saved,
				     &s->command.arena, &uids, &node->n_uids, why);
	node->uids = uids;
	return fail;
}

static enum fail set_term(struct imap_session *s, struct view text, struct query_node *node, struct failure *why)
{
	struct view charset = s->command.search.charset;
	struct query_term *term = arena_alloc(&s->command.arena, sizeof(*term));

	if (query_term_fold(charset.len > 0 ? charset : VIEW("UTF-8"), text, 8 * IMAP_LITERAL_MAX, &s->command.arena,
			    term) != FAIL_NONE)
		return fail_with(why, FAIL_EXISTS, "Unknown charset or invalid search string");
	node->terms = term;
	node->n_terms = term->folded.len > 0;
	if (node->op == QUERY_SUMMARY && term->joined.len == 0)
		node->op = QUERY_HEADER; /* the summary does not record whether the field exists */
	return FAIL_NONE;
}

enum fail search_add_key(struct imap_session *s, const struct imap_search_key *key, struct query *q,
			 struct failure *why)
{
	struct query_node node = { .op = QUERY_CUSTOM, .parent = key->parent, .arg = key };
	enum fail fail = FAIL_NONE;

	for (size_t i = 0; i < sizeof(translations) / sizeof(*translations); i++) {
		if (translations[i].kind != key->kind)
			continue;
		node.op = translations[i].op;
		node.name = translations[i].header ? view_str(translations[i].header) : key->field;
		node.field = translations[i].field;
		break;
	}
	node.range = range_of_key(s, key);
	if (key->kind == KEY_THREADID)
		node.cost = QUERY_COST_SUMMARY;
	else if (node.op == QUERY_UIDS)
		fail = set_uids(s, key, &node, why);
	else if (node.op == QUERY_SUMMARY || node.op == QUERY_HEADER || node.op == QUERY_BODY || node.op == QUERY_TEXT)
		fail = set_term(s, key->text, &node, why);
	if (fail == FAIL_NONE)
		query_add(q, &node);
	return fail;
}

/* Reading messages. ------------------------------------------------------------------------------------------------ */

struct search_candidate {
	struct reading *reading;
	const struct search_question *index;
};

static enum fail candidate_texts(void *ctx, struct summary_texts *out, struct failure *why)
{
	struct search_candidate *c = ctx;
	enum fail fail = reading_texts(c->reading, why);

	if (fail == FAIL_NONE)
		*out = c->reading->texts;
	return fail;
}

static enum fail candidate_content(void *ctx, struct view *bytes, struct summary *summary, struct failure *why)
{
	struct search_candidate *c = ctx;

	return reading_searchable(c->reading, bytes, summary, why);
}

static enum fail candidate_header(void *ctx, struct view *out, struct failure *why)
{
	struct search_candidate *c = ctx;

	return reading_header(c->reading, out, why);
}

static enum query_hint candidate_hint(void *ctx, unsigned slot)
{
	const struct search_candidate *c = ctx;

	return query_index_hint(c->index, slot, c->reading->message->uid);
}

/* A THREADID is "T" and the thread's id in hexadecimal, as FETCH returns it. */
static bool is_in_thread(const uint8_t thread[THREAD_ID_LEN], struct view thread_id)
{
	struct buf id;
	bool match;

	buf_init(&id, THREAD_ID_LEN);
	match = view_starts(thread_id, VIEW("T")) && buf_unhex(&id, view_from(thread_id, 1)) &&
		view_equal(buf_view(&id), view_of(thread, THREAD_ID_LEN));
	buf_finish(&id);
	return match;
}

static bool metadata_matches(const struct query_node *node, const struct reading *r)
{
	const struct imap_search_key *key = node->arg;
	const struct message *m = r->message;
	struct oid id;
	int64_t saved;

	switch (key->kind) {
	case KEY_FLAG:
		return m->flags & key->flag;
	case KEY_KEYWORD:
		return message_has_keyword(m, key->text);
	case KEY_MODSEQ:
		return query_in_range(node->range, (int64_t)m->modseq);
	case KEY_EMAILID:
		return oid_of_hex(key->text, &id) && oid_equal(&id, &m->blob);
	case KEY_SAVEDATESUPPORTED:
		return session_time_saved(r->session, m) != 0;
	default: /* SAVEDBEFORE, SAVEDON, SAVEDSINCE.  RFC 8514 4.3: without a save date, INTERNALDATE counts. */
		saved = session_time_saved(r->session, m);
		return query_in_range(node->range, saved ? saved : m->date);
	}
}

static enum fail candidate_test(void *ctx, const struct query_node *node, bool *match, struct failure *why)
{
	const struct imap_search_key *key = node->arg;
	struct search_candidate *c = ctx;
	uint8_t thread[THREAD_ID_LEN];
	enum fail fail = FAIL_NONE;

	if (key->kind != KEY_THREADID)
		*match = metadata_matches(node, c->reading);
	else if ((fail = reading_thread(c->reading, thread, why)) == FAIL_NONE)
		*match = is_in_thread(thread, key->text);
	return fail;
}

enum fail search_step(struct query *q, const struct search_question *index, struct reading *r, unsigned *at,
		      struct failure *why)
{
	static const struct query_reader reader = { candidate_texts, candidate_header, candidate_content,
						    candidate_hint, candidate_test };
	struct search_candidate candidate = { r, index };
	const struct query_message m = { r->message->uid, r->message->size, r->message->date, &reader, &candidate };

	return query_step(q, &m, at, why);
}
