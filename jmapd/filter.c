#include "jmapd/filter.h"

#include "jmapd/overview.h"
#include "jmapd/query_terms.h"
#include "mime/accents.h"
#include "mime/listing.h"
#include "search/query.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 16    /* nesting of filters; ours */
#define FEW_MAX   2048u /* candidates looked up individually; with more, all Emails are scanned; ours */

#define PATTERN_SEARCH_MS 30000 /* of a filter with regular expressions, which no index can speed up; ours */

/* The argument of a QUERY_CUSTOM node. */
struct test {
	const struct condition *how;
	int64_t number;   /* a flag, or a boolean */
	struct view name; /* of a keyword, in lower case */
	bool *boxes;      /* by mailbox index: the condition names the mailbox */
	struct query_term *terms;
	unsigned n_terms;
	const struct pattern *pattern;
};

struct filter {
	struct call *call;
	struct arena arena;
	struct query query;
	int64_t deadline_ms; /* steady; set if the query has patterns */
	bool asks_threads;
	bool is_incomplete;                /* a condition needed something that is absent or unreadable */
	struct search_question *questions; /* one per mailbox; NULL: no term can use the index */

	/* The current Email, and the data read for it so far. */
	const struct email *email;
	struct overview overview;
	struct buf texts, summary, listing;
	bool has_overview, has_sought_text, has_texts;
};

struct condition {
	const char *name;
	json_type type;
	enum query_op op;
	/* Completes `node`, or for QUERY_CUSTOM its argument `t`.  False: the value is invalid. */
	bool (*read)(struct filter *f, struct query_node *node, struct test *t, const json_t *want);
	bool (*meets)(struct filter *f, const struct test *t, const struct email *e); /* for QUERY_CUSTOM */
	enum query_cost cost;
	bool opposite; /* of `meets`; for a range, the value is the minimum instead of the upper bound */
	enum summary_text field;
};

/* Reading an Email. ------------------------------------------------------------------------------------------------ */

static bool read_overview(struct filter *f, bool wants_text)
{
	struct jmap_host *h = f->call->host;
	struct failure why;
	enum fail fail;

	if (!f->has_overview || (wants_text && f->overview.is_outline && !f->has_sought_text)) {
		fail = overview_read_local(h, f->email->copies, wants_text, &f->overview, &why);
		f->has_overview = fail == FAIL_NONE;
		f->has_sought_text = wants_text;
		buf_clear(&f->summary);
		if (fail == FAIL_NOTFOUND && source_is_thin(h->source))
			f->is_incomplete = true;
		else if (fail != FAIL_NONE)
			call_fail_with(f->call, fail, &why);
	}
	f->is_incomplete |= f->has_overview && wants_text && f->overview.is_outline;
	return f->has_overview;
}

static enum fail email_texts(void *ctx, struct summary_texts *out, struct failure *why)
{
	struct filter *f = ctx;

	(void)why;
	if (!f->has_texts) {
		buf_clear(&f->texts);
		f->call->host->read_cached(f->call->host, &f->email->copies[0], CACHED_TEXTS, &f->texts);
		f->has_texts = true;
		if (f->texts.len == 0) {
			overview_fail_if_unavailable(f->call, f->email->copies);
			f->is_incomplete = true;
		}
	}
	return summary_texts_open(buf_view(&f->texts), out);
}

static enum fail summarize(struct filter *f, bool wants_text, struct view *bytes, struct summary *summary,
			   struct failure *why)
{
	struct buf texts;

	if (!read_overview(f, wants_text))
		return fail_with(why, FAIL_LATER, "the message cannot be read");
	*bytes = overview_message(&f->overview);
	if (f->summary.len == 0) {
		buf_init(&texts, SIZE_MAX);
		summary_build(*bytes, &f->summary, &texts);
		buf_finish(&texts);
	}
	return summary_open(buf_view(&f->summary), summary);
}

static enum fail email_header(void *ctx, struct view *out, struct failure *why)
{
	struct summary summary = { 0 };
	struct view bytes = VIEW_NONE;
	const enum fail fail = summarize(ctx, false, &bytes, &summary, why);

	if (fail == FAIL_NONE)
		*out = view_sub(bytes, 0, summary.header_len);
	return fail;
}

static enum fail email_content(void *ctx, struct view *bytes, struct summary *summary, struct failure *why)
{
	return summarize(ctx, true, bytes, summary, why);
}

static enum query_hint email_hint(void *ctx, unsigned slot)
{
	const struct filter *f = ctx;
	const struct email *e = f->email;
	enum query_hint hint = QUERY_UNKNOWN;

	for (size_t i = 0; i < e->n && hint == QUERY_UNKNOWN; i++)
		hint = query_index_hint(&f->questions[e->copies[i].box], slot, e->copies[i].uid);
	return hint;
}

static enum fail email_test(void *ctx, const struct query_node *node, bool *match, struct failure *why)
{
	const struct test *t = node->arg;
	struct filter *f = ctx;

	(void)why;
	*match = t->how->meets(f, t, f->email) != t->how->opposite;
	return FAIL_NONE;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

static void note_box(struct filter *f, struct test *t, const json_t *id)
{
	const struct email_index_mailbox *box = call_find_mailbox(f->call, text_of_json(id));

	if (box)
		t->boxes[box - f->call->mails->boxes] = true;
}

static bool read_boxes(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	const json_t *one;
	size_t i;

	(void)node;
	t->boxes = arena_alloc(&f->arena, f->call->mails->n_boxes + 1);
	if (json_is_string(want))
		note_box(f, t, want);
	json_array_foreach(want, i, one)
		note_box(f, t, one);
	return true;
}

static bool is_in(struct filter *f, const struct test *t, const struct email *e)
{
	(void)f;
	for (size_t i = 0; i < e->n; i++)
		if (t->boxes[e->copies[i].box])
			return true;
	return false;
}

static bool is_elsewhere(struct filter *f, const struct test *t, const struct email *e)
{
	(void)f;
	for (size_t i = 0; i < e->n; i++)
		if (!t->boxes[e->copies[i].box])
			return true;
	return false;
}

/* Numbers. --------------------------------------------------------------------------------------------------------- */

/* A UTCDate or a size. */
static bool read_bound(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	int64_t bound = json_integer_value(want);

	(void)f;
	if (json_is_string(want) ? !time_of_json(want, &bound) : bound < 0)
		return false;
	node->range = t->how->opposite ? QUERY_ABOVE(bound - 1) : QUERY_BELOW(bound);
	return true;
}

static bool read_boolean(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	(void)f;
	(void)node;
	t->number = json_is_true(want);
	return true;
}

/* Keywords. -------------------------------------------------------------------------------------------------------- */

static bool read_keyword(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	const struct view keyword = text_of_json(want);
	uint8_t *small = arena_room(&f->arena, keyword.len + 1);

	(void)node;
	for (size_t i = 0; i < keyword.len; i++)
		small[i] = ascii_lower(keyword.at[i]);
	small[keyword.len] = '\0';
	t->name = view_of(small, keyword.len);
	t->number = email_flag((const char *)small);
	return keyword.len > 0;
}

static bool is_marked(struct filter *f, const struct test *t, const struct email *e)
{
	bool has_others = false;
	json_t *all;

	for (size_t i = 0; i < e->n; i++) {
		if (e->copies[i].flags & (unsigned)t->number)
			return true;
		has_others |= e->copies[i].has_keywords;
	}
	if (t->number || !has_others)
		return false;
	all = email_keywords(f->call, e);
	has_others = json_object_getn(all, (const char *)t->name.at, t->name.len);
	json_decref(all);
	return has_others;
}

/* Returns how many Emails in the thread have the keyword, and sets *all to the thread's size. */
static size_t count_marked(struct filter *f, const struct test *t, const struct email *e, size_t *all)
{
	const struct mail_copy *const *copies;
	size_t n = 0, with = 0;

	*all = 0;
	copies = email_index_find_thread(f->call->mails, view_of(e->copies[0].thread, THREAD_ID_LEN), &n);
	for (size_t i = 0; copies && i < n; i++) {
		struct email other;

		if (!copies[i]->is_first)
			continue;
		other.copies = email_index_copies_of(f->call->mails, copies[i], &other.n);
		(*all)++;
		with += is_marked(f, t, &other);
	}
	return with;
}

static bool all_marked(struct filter *f, const struct test *t, const struct email *e)
{
	size_t all;

	return count_marked(f, t, e, &all) == all;
}

static bool some_marked(struct filter *f, const struct test *t, const struct email *e)
{
	size_t all;

	return count_marked(f, t, e, &all) > 0;
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

static bool read_words(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	node->field = t->how->field;
	node->n_terms = query_terms_parse(text_of_json(want), &f->arena, &node->terms);
	if (node->n_terms == 0 && node->op != QUERY_HEADER) { /* matches every Email without reading it */
		node->op = QUERY_AND;
		node->cost = QUERY_COST_SUMMARY; /* still a text search for filter_is_metadata_only */
	}
	return true;
}

static bool read_pattern(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	struct clock *clock = f->call->host->clock;
	struct failure why;

	if (pattern_compile(&f->query.work, text_of_json(want), &f->arena, &t->pattern, &why) != FAIL_NONE) {
		call_fail(f->call, "invalidArguments", "%s", why.text);
		return false;
	}
	node->field = t->how->field;
	node->pattern = t->pattern;
	f->deadline_ms = clock->steady_ms(clock) + PATTERN_SEARCH_MS;
	return true;
}

static void check_pattern_limits(struct filter *f)
{
	struct clock *clock = f->call->host->clock;
	struct failure why;

	if (pattern_check_work(&f->query.work, &why) != FAIL_NONE)
		call_fail(f->call, "unsupportedFilter", "%s", why.text);
	else if (clock->steady_ms(clock) > f->deadline_ms)
		call_fail(f->call, "unsupportedFilter", "the search takes too long; add a word, a folder or a date");
}

/* ["Name"], or ["Name", "text"] */
static bool read_header(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	node->name = arena_copy(&f->arena, text_of_json(json_array_get(want, 0)));
	return node->name.len > 0 && json_array_size(want) <= 2 &&
	       (json_array_size(want) == 1 || json_is_string(json_array_get(want, 1))) &&
	       read_words(f, node, t, json_array_get(want, 1));
}

/* False: the Email cannot be read. */
static bool read_listing(struct filter *f, struct listing *out)
{
	struct jmap_host *h = f->call->host;
	struct body body;

	if (f->listing.len == 0)
		h->read_cached(h, f->email->copies, CACHED_LISTING, &f->listing);
	if (listing_open(buf_view(&f->listing), out))
		return true;
	if (!read_overview(f, false))
		return false;
	overview_parse(&f->overview, VIEW(""), NULL, &body);
	buf_clear(&f->listing);
	listing_put(&body.scan, VIEW(""), &f->listing);
	body_finish(&body);
	return listing_open(buf_view(&f->listing), out);
}

static bool has_attachment(struct filter *f, const struct test *t, const struct email *)
{
	struct listing listing;

	return read_listing(f, &listing) && listing.has_attachment == t->number;
}

/* The terms stay out of the node, because the index does not have names that RFC 2231 encodes. */
static bool read_file_name(struct filter *f, struct query_node *node, struct test *t, const json_t *want)
{
	(void)node;
	t->n_terms = query_terms_parse(text_of_json(want), &f->arena, &t->terms);
	return true;
}

static bool has_file_name(struct filter *f, const struct test *t, const struct email *)
{
	struct listing listing;
	bool has = read_listing(f, &listing) && listing.file_names.len > 0 &&
		   (!t->pattern || pattern_matches(&f->query.work, t->pattern, listing.file_names));

	for (unsigned i = 0; i < t->n_terms && has; i++)
		has = accents_ignored_contains(listing.file_names, t->terms[i].folded);
	return has;
}

/* Conditions. ------------------------------------------------------------------------------------------------------ */

static const struct condition conditions[] = {
	{ "inMailbox", JSON_STRING, QUERY_CUSTOM, read_boxes, is_in },
	{ "inMailboxOtherThan", JSON_ARRAY, QUERY_CUSTOM, read_boxes, is_elsewhere },
	{ "before", JSON_STRING, QUERY_RECEIVED, read_bound },
	{ "after", JSON_STRING, QUERY_RECEIVED, read_bound, .opposite = true },
	{ "minSize", JSON_INTEGER, QUERY_SIZE, read_bound, .opposite = true },
	{ "maxSize", JSON_INTEGER, QUERY_SIZE, read_bound },
	{ "hasKeyword", JSON_STRING, QUERY_CUSTOM, read_keyword, is_marked, QUERY_COST_KEYWORDS },
	{ "notKeyword", JSON_STRING, QUERY_CUSTOM, read_keyword, is_marked, QUERY_COST_KEYWORDS, .opposite = true },
	{ "allInThreadHaveKeyword", JSON_STRING, QUERY_CUSTOM, read_keyword, all_marked, QUERY_COST_THREAD },
	{ "someInThreadHaveKeyword", JSON_STRING, QUERY_CUSTOM, read_keyword, some_marked, QUERY_COST_THREAD },
	{ "noneInThreadHaveKeyword", JSON_STRING, QUERY_CUSTOM, read_keyword, some_marked, QUERY_COST_THREAD,
	  .opposite = true },
	{ "from", JSON_STRING, QUERY_SUMMARY, read_words, .field = SUMMARY_FROM },
	{ "to", JSON_STRING, QUERY_SUMMARY, read_words, .field = SUMMARY_TO },
	{ "cc", JSON_STRING, QUERY_SUMMARY, read_words, .field = SUMMARY_CC },
	{ "bcc", JSON_STRING, QUERY_SUMMARY, read_words, .field = SUMMARY_BCC },
	{ "subject", JSON_STRING, QUERY_SUMMARY, read_words, .field = SUMMARY_SUBJECT },
	{ "header", JSON_ARRAY, QUERY_HEADER, read_header },
	{ "body", JSON_STRING, QUERY_BODY, read_words },
	{ "text", JSON_STRING, QUERY_TEXT, read_words },
	{ "hasAttachment", JSON_TRUE, QUERY_CUSTOM, read_boolean, has_attachment, QUERY_COST_STRUCTURE },
	/* Ours. */
	{ "attachmentName", JSON_STRING, QUERY_CUSTOM, read_file_name, has_file_name, QUERY_COST_STRUCTURE },
	{ "attachmentNameRegex", JSON_STRING, QUERY_CUSTOM, read_pattern, has_file_name, QUERY_COST_STRUCTURE },
	{ "fromRegex", JSON_STRING, QUERY_SUMMARY, read_pattern, .field = SUMMARY_FROM },
	{ "toRegex", JSON_STRING, QUERY_SUMMARY, read_pattern, .field = SUMMARY_TO },
	{ "ccRegex", JSON_STRING, QUERY_SUMMARY, read_pattern, .field = SUMMARY_CC },
	{ "bccRegex", JSON_STRING, QUERY_SUMMARY, read_pattern, .field = SUMMARY_BCC },
	{ "subjectRegex", JSON_STRING, QUERY_SUMMARY, read_pattern, .field = SUMMARY_SUBJECT },
	{ "bodyRegex", JSON_STRING, QUERY_BODY, read_pattern },
	{ "textRegex", JSON_STRING, QUERY_TEXT, read_pattern },
};
#define N_CONDITIONS (sizeof(conditions) / sizeof(conditions[0]))

bool filter_matches(struct filter *f, const struct email *e)
{
	static const struct query_reader reader = { email_texts, email_header, email_content, email_hint, email_test };
	const struct query_message m = {
		.size = e->copies[0].size, .received = email_received_at(e), .reader = &reader, .ctx = f
	};
	bool is_match;

	f->email = e;
	f->has_overview = f->has_sought_text = f->has_texts = false;
	buf_clear(&f->listing);
	is_match = query_matches(&f->query, &m);
	if (f->query.work.patterns > 0)
		check_pattern_limits(f);
	return is_match;
}

bool filter_is_metadata_only(const struct filter *f)
{
	return f->query.nodes[0].cost < QUERY_COST_SUMMARY;
}

bool filter_is_incomplete(const struct filter *f)
{
	return f->is_incomplete;
}

bool filter_depends_on_thread(const struct filter *f)
{
	return f->asks_threads;
}

/* Parsing a filter. ------------------------------------------------------------------------------------------------ */

/* False: the call has failed. */
static bool read_condition(struct filter *f, unsigned parent, const char *name, const json_t *want)
{
	struct test *t = arena_alloc(&f->arena, sizeof(*t));
	struct query_node node = { .parent = parent, .arg = t };
	size_t i = 0;

	while (i < N_CONDITIONS && strcmp(conditions[i].name, name) != 0)
		i++;
	if (i == N_CONDITIONS) {
		call_fail(f->call, "unsupportedFilter", "Emails cannot be filtered by %s", name);
		return false;
	}
	if (json_is_null(want))
		return true;
	t->how = &conditions[i];
	node.op = t->how->op;
	node.cost = t->how->cost;
	if ((json_typeof(want) != t->how->type && !(t->how->type == JSON_TRUE && json_is_false(want))) ||
	    !t->how->read(f, &node, t, want)) {
		if (!f->call->error)
			call_fail(f->call, "invalidArguments", "invalid value for filter condition %s", name);
		return false;
	}
	f->asks_threads = f->asks_threads || node.cost == QUERY_COST_THREAD;
	query_add(&f->query, &node);
	return true;
}

/* Adds a FilterCondition or a FilterOperator.  NULL is the empty condition.  False: the call has failed. */
static bool read_filter(struct filter *f, unsigned parent, const json_t *json, int depth)
{
	const json_t *how = json_object_get(json, "operator"), *parts = json_object_get(json, "conditions"), *one;
	const struct view is = text_of_json(how);
	const enum query_op op = view_equal(is, VIEW("OR"))    ? QUERY_OR
				 : view_equal(is, VIEW("NOT")) ? QUERY_NOT
							       : QUERY_AND;
	const unsigned self = query_add(&f->query, &(struct query_node){ .op = op, .parent = parent });
	const char *name;
	json_t *want;
	size_t i;

	if (!json)
		return true;
	if (!how && json_is_object(json)) {
		json_object_foreach((json_t *)json, name, want)
			if (!read_condition(f, self, name, want))
				return false;
		return true;
	}
	if ((op == QUERY_AND && !view_equal(is, VIEW("AND"))) || depth > DEPTH_MAX || !json_is_array(parts)) {
		call_fail(f->call, "unsupportedFilter", "the filter is malformed or nested too deeply");
		return false;
	}
	json_array_foreach(parts, i, one)
		if (!read_filter(f, self, one, depth + 1))
			return false;
	return true;
}

/* The index. ------------------------------------------------------------------------------------------------------- */

/* False if a top-level inMailbox names another mailbox.  Nested conditions are ignored: with two of them, no mailbox
 * would be left to take candidates from. */
static bool concerns_box(const struct query *q, unsigned box)
{
	for (unsigned i = q->nodes[0].first; i > 0; i = q->nodes[i].sibling) {
		const struct test *t = q->nodes[i].arg;

		if (q->nodes[i].required && t && t->how->meets == is_in && !t->boxes[box])
			return false;
	}
	return true;
}

static void ask_index(struct filter *f)
{
	const struct email_index *m = f->call->mails;

	f->questions = arena_alloc(&f->arena, (m->n_boxes + 1) * sizeof(f->questions[0]));
	for (unsigned i = 0; i < m->n_boxes; i++) {
		struct search_question *q = &f->questions[i];

		if (!m->boxes[i].mailbox || m->boxes[i].emails == 0 || !concerns_box(&f->query, i))
			continue;
		q->user = f->call->host->user;
		q->mailbox = m->boxes[i].id;
		q->uidvalidity = mailbox_info(m->boxes[i].mailbox)->uidvalidity;
		query_fill_question(&f->query, &f->arena, q);
		f->call->host->ask_index(f->call->host, q);
	}
}

/* Narrowing. ------------------------------------------------------------------------------------------------------- */

/* Candidates for a match. */
struct few {
	const struct mail_copy *at[FEW_MAX];
	size_t n;
};

/* False: there are too many, or a mailbox cannot be read. */
static bool add_message(const struct filter *f, struct few *few, const struct message *m)
{
	const struct mail_copy *copies;
	size_t n;

	if (m->flags & FLAG_DELETED || !(copies = email_index_find(f->call->mails, &m->blob, &n)))
		return true;
	if (few->n == FEW_MAX)
		return false;
	while (!copies->is_first)
		copies++;
	few->at[few->n++] = copies;
	return true;
}

static bool add_range(const struct filter *f, struct few *few, struct mailbox *m, uint32_t first, uint32_t last)
{
	struct source *source = f->call->host->source;
	struct mailbox_cursor at;
	struct message message;
	enum fail fail = FAIL_NONE;

	if (first > last)
		return true;
	mailbox_seek_uid(m, first, &at);
	while ((fail = mailbox_next(&at, source, &message, NULL, NULL)) == FAIL_NONE && message.uid <= last)
		if (!add_message(f, few, &message))
			return false;
	return fail == FAIL_NONE || fail == FAIL_NOTFOUND;
}

/* Adds the messages that may contain the term, and those that are not indexed. */
static bool add_box(const struct filter *f, struct few *few, struct mailbox *m, const struct search_question *q,
		    unsigned word)
{
	const struct search_uids *may = &q->texts[word].may, *known = &q->known;
	uint32_t next = 1;

	if (!q->answered || may->n > FEW_MAX || known->n > FEW_MAX)
		return false;
	for (unsigned i = 0; i < may->n; i++)
		if (!add_range(f, few, m, may->at[i].first, may->at[i].last))
			return false;
	for (unsigned i = 0; i < known->n; i++) {
		if (!add_range(f, few, m, next, known->at[i].first - 1))
			return false;
		next = known->at[i].last + 1;
	}
	return next == 0 || add_range(f, few, m, next, UINT32_MAX);
}

/* Returns the slot of the required term with the fewest candidates, or QUERY_UNINDEXED if there is none. */
static unsigned rarest_word(const struct filter *f)
{
	const struct query_node *nodes = f->query.nodes;
	unsigned best = QUERY_UNINDEXED;
	size_t least = SIZE_MAX;

	for (unsigned at = 1; at < f->query.n; at++)
		for (unsigned i = 0; nodes[at].required && i < nodes[at].n_terms; i++) {
			const unsigned slot = nodes[at].terms[i].slot;
			size_t n = 0;

			if (slot == QUERY_UNINDEXED)
				continue;
			for (unsigned box = 0; box < f->call->mails->n_boxes; box++)
				n += f->questions[box].n ? f->questions[box].texts[slot].may.n : 0;
			if (n < least)
				best = slot;
			least = n < least ? n : least;
		}
	return best;
}

const struct mail_copy **filter_narrow(struct filter *f, size_t *n)
{
	const struct email_index *m = f->call->mails;
	const unsigned word = f->questions ? rarest_word(f) : QUERY_UNINDEXED;
	const struct mail_copy **out;
	struct few few = { .n = 0 };

	if (word == QUERY_UNINDEXED)
		return NULL;
	for (unsigned i = 0; i < m->n_boxes; i++)
		if (f->questions[i].n && !add_box(f, &few, m->boxes[i].mailbox, &f->questions[i], word))
			return NULL;
	out = mem_array(few.n + 1, sizeof(out[0]));
	*n = 0;
	email_index_sort_by_date(few.at, few.n);
	for (size_t i = 0; i < few.n; i++)
		if (i == 0 || few.at[i] != few.at[i - 1]) /* skip duplicates from other mailboxes */
			out[(*n)++] = few.at[i];
	return out;
}

/* Creation and destruction. ---------------------------------------------------------------------------------------- */

struct filter *filter_create(struct call *c, const json_t *json)
{
	struct filter *f = mem_zalloc(sizeof(*f));

	f->call = c;
	arena_init(&f->arena);
	overview_init(&f->overview);
	buf_init(&f->texts, SIZE_MAX);
	buf_init(&f->summary, SIZE_MAX);
	buf_init(&f->listing, SIZE_MAX);
	query_init(&f->query, UINT_MAX);
	if (!read_filter(f, 0, json, 0)) {
		filter_destroy(&f);
		return NULL;
	}
	query_link(&f->query);
	if (f->query.n_slots > 0)
		ask_index(f);
	return f;
}

void filter_destroy(struct filter **at)
{
	struct filter *f = *at;

	*at = NULL;
	if (!f)
		return;
	for (unsigned i = 0; f->questions && i < f->call->mails->n_boxes; i++)
		search_question_finish(&f->questions[i]);
	overview_finish(&f->overview);
	buf_finish(&f->texts);
	buf_finish(&f->summary);
	buf_finish(&f->listing);
	query_finish(&f->query);
	arena_finish(&f->arena);
	mem_free(f);
}
