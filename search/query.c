#include "search/query.h"

#include <assert.h>

#include "lib/base/array.h"
#include "mime/accents.h"
#include "mime/isolation.h"
#include "search/term_match.h"

#include "lib/base/banned.h"

/* Building. -------------------------------------------------------------------------------------------------------- */

void query_init(struct query *q, unsigned slots_max)
{
	*q = (struct query){ .slots_max = slots_max };
	buf_init(&q->header_values, OBJECT_LEN_MAX);
}

void query_finish(struct query *q)
{
	mem_free(q->nodes);
	buf_finish(&q->header_values);
}

enum fail query_term_fold(struct view charset, struct view text, size_t max, struct arena *arena,
			  struct query_term *out)
{
	struct buf folded;
	enum fail fail;

	buf_init(&folded, max);
	if ((fail = mime_fold(charset, text, &folded)) == FAIL_NONE) {
		*out = (struct query_term){ .folded = arena_copy(arena, buf_view(&folded)) };
		mime_join_blanks(&folded, 0);
		out->joined = arena_copy(arena, buf_view(&folded));
	}
	buf_finish(&folded);
	return fail;
}

static struct view without_accents(struct view folded, struct arena *arena)
{
	struct buf copy;

	buf_init(&copy, folded.len);
	buf_put(&copy, folded);
	if (accents_strip(&copy))
		folded = arena_copy(arena, buf_view(&copy));
	buf_finish(&copy);
	return folded;
}

void query_term_loosen(struct query_term *term, struct arena *arena)
{
	term->folded = without_accents(term->folded, arena);
	term->joined = without_accents(term->joined, arena);
	term->is_loose = true;
}

static enum query_cost cost_of_op(enum query_op op)
{
	switch (op) {
	case QUERY_SENT:
	case QUERY_SUMMARY:
		return QUERY_COST_SUMMARY;
	case QUERY_HEADER:
		return QUERY_COST_HEADER;
	case QUERY_BODY:
	case QUERY_TEXT:
		return QUERY_COST_TEXT;
	default:
		return QUERY_COST_METADATA;
	}
}

static void raise_cost(struct query_node *node, enum query_cost cost)
{
	if (node->cost < cost)
		node->cost = cost;
}

unsigned query_add(struct query *q, const struct query_node *node)
{
	assert(q->n == 0 || node->parent < q->n);
	ARRAY_RESERVE(q->nodes, q->n, q->capacity, 8);
	q->nodes[q->n] = *node;
	raise_cost(&q->nodes[q->n], cost_of_op(node->op));
	for (unsigned i = 0; i < node->n_terms; i++) {
		struct query_term *term = &node->terms[i];
		bool indexed = q->n_slots < q->slots_max && search_text_is_indexable(term->folded);

		term->slot = indexed ? q->n_slots++ : QUERY_UNINDEXED;
	}
	return q->n++;
}

/* Chains the operands of each operator, cheapest first; those of equal cost keep their order. */
static void order_operands(struct query_node *nodes, unsigned n)
{
	for (unsigned i = n - 1; i > 0; i--)
		raise_cost(&nodes[nodes[i].parent], nodes[i].cost);
	for (unsigned cost = nodes[0].cost + 1; cost-- > 0;)
		for (unsigned i = n - 1; i > 0; i--) {
			if (nodes[i].cost != cost)
				continue;
			nodes[i].sibling = nodes[nodes[i].parent].first;
			nodes[nodes[i].parent].first = i;
		}
}

/* Derives the successors of the operands from those of their operator. */
static void link_operands(struct query_node *nodes, const struct query_node *parent)
{
	const bool decisive = parent->op != QUERY_AND; /* the operand's result that ends the operator early … */
	const bool result = parent->op == QUERY_OR;    /* … and the operator's result in that case */

	for (unsigned i = parent->first; i > 0; i = nodes[i].sibling) {
		nodes[i].required = parent->required && parent->op == QUERY_AND;
		nodes[i].next[decisive] = parent->next[result];
		nodes[i].next[!decisive] = nodes[i].sibling ? nodes[i].sibling : parent->next[!result];
	}
}

void query_link(struct query *q)
{
	assert(q->n > 0);
	order_operands(q->nodes, q->n);
	q->nodes[0].next[false] = QUERY_MISMATCH;
	q->nodes[0].next[true] = QUERY_MATCH;
	q->nodes[0].required = true;
	for (unsigned i = 0; i < q->n; i++) /* operands follow their operator */
		link_operands(q->nodes, &q->nodes[i]);
}

const struct query_node *query_required_uids(const struct query *q)
{
	for (unsigned i = 0; i < q->n; i++)
		if (q->nodes[i].required && q->nodes[i].op == QUERY_UIDS)
			return &q->nodes[i];
	return NULL;
}

/* The index. ------------------------------------------------------------------------------------------------------- */

void query_fill_question(const struct query *q, struct arena *arena, struct search_question *out)
{
	out->n = q->n_slots;
	out->texts = arena_alloc(arena, out->n * sizeof(*out->texts));
	for (unsigned i = 0; i < q->n; i++)
		for (unsigned j = 0; j < q->nodes[i].n_terms; j++) {
			const struct query_term *term = &q->nodes[i].terms[j];
			const enum query_op op = q->nodes[i].op;

			if (term->slot != QUERY_UNINDEXED)
				out->texts[term->slot] =
					(struct search_text){ .folded = term->folded,
							      .in_headers = op != QUERY_BODY,
							      .is_loose = term->is_loose,
							      .in_summary = op == QUERY_SUMMARY,
							      .field =
								      op == QUERY_HEADER ? q->nodes[i].name : VIEW_NONE,
							      .in_body = op == QUERY_BODY || op == QUERY_TEXT };
		}
}

static bool has_uid(const struct uid_range *ranges, unsigned n, uint32_t uid)
{
	unsigned low = 0, high = n;

	while (low < high) {
		const unsigned middle = low + (high - low) / 2;

		if (ranges[middle].last < uid)
			low = middle + 1;
		else
			high = middle;
	}
	return low < n && ranges[low].first <= uid;
}

enum query_hint query_index_hint(const struct search_question *answer, unsigned slot, uint32_t uid)
{
	const struct search_text *text;

	if (!answer->answered || !has_uid(answer->known.at, answer->known.n, uid))
		return QUERY_UNKNOWN;
	text = &answer->texts[slot];
	if (has_uid(text->sure.at, text->sure.n, uid))
		return QUERY_PRESENT;
	return has_uid(text->may.at, text->may.n, uid) ? QUERY_UNKNOWN : QUERY_ABSENT;
}

/* The index does not tell header fields apart, so it can prove a match only for BODY and TEXT. */
static enum query_hint hint_of(const struct query_node *node, const struct query_message *m)
{
	bool all = node->n_terms > 0 && (node->op == QUERY_BODY || node->op == QUERY_TEXT);

	for (unsigned i = 0; i < node->n_terms; i++) {
		const unsigned slot = node->terms[i].slot;
		const enum query_hint hint = slot == QUERY_UNINDEXED ? QUERY_UNKNOWN : m->reader->hint(m->ctx, slot);

		if (hint == QUERY_ABSENT)
			return hint;
		all &= hint == QUERY_PRESENT;
	}
	return all ? QUERY_PRESENT : QUERY_UNKNOWN;
}

/* Evaluating. ------------------------------------------------------------------------------------------------------ */

bool query_in_range(struct query_range range, int64_t value)
{
	return value > range.above && value < range.below;
}

static bool field_has_term(const struct query_term *term, struct view value)
{
	return term->is_loose ? accents_ignored_contains(value, term->joined)
			      : view_search(value, 0, term->joined) != SIZE_MAX;
}

static bool field_has_terms(const struct query_node *node, struct view value)
{
	for (unsigned i = 0; i < node->n_terms; i++)
		if (!field_has_term(&node->terms[i], value))
			return false;
	return true;
}

/* Clients search for hundreds of Message-IDs at once, so the last decoded field is kept. */
static bool header_matches(struct query *q, const struct query_node *node, struct view header)
{
	if (!q->header_name.at || !view_equal_nocase(q->header_name, node->name)) {
		buf_clear(&q->header_values);
		mime_header_values(header, node->name, &q->header_values);
		q->header_name = parse_check(NULL) == FAIL_NONE ? node->name : VIEW_NONE;
	}
	return q->header_values.len > 0 && field_has_terms(node, buf_view(&q->header_values));
}

static bool text_has_terms(const struct query_node *node, struct view bytes, const struct summary *summary)
{
	for (unsigned i = 0; i < node->n_terms; i++)
		if (!term_matches(&node->terms[i], node->op == QUERY_TEXT, bytes, summary))
			return false;
	return true;
}

/* A missing Date is INT64_MIN, which is in no range. */
static enum fail test_summary(const struct query_node *node, const struct query_message *m, bool *match,
			      struct failure *why)
{
	struct summary_texts texts;
	enum fail fail = m->reader->texts(m->ctx, &texts, why);

	if (fail == FAIL_NONE)
		*match = node->op == QUERY_SENT ? query_in_range(node->range, texts.sent)
						: field_has_terms(node, texts.text[node->field]);
	return fail;
}

static enum fail test_header(struct query *q, const struct query_node *node, const struct query_message *m, bool *match,
			     struct failure *why)
{
	struct view header;
	enum fail fail = m->reader->header(m->ctx, &header, why);

	if (fail == FAIL_NONE)
		*match = header_matches(q, node, header);
	return fail;
}

static enum fail test_content(const struct query_node *node, const struct query_message *m, bool *match,
			      struct failure *why)
{
	struct summary summary;
	struct view bytes;
	enum fail fail = m->reader->content(m->ctx, &bytes, &summary, why);

	if (fail == FAIL_NONE)
		*match = text_has_terms(node, bytes, &summary);
	return fail;
}

static bool pattern_matches_summary(struct query *q, const struct query_node *node, const struct summary_texts *texts)
{
	if (node->op == QUERY_SUMMARY)
		return pattern_matches_field(&q->work, node->pattern, texts, node->field);
	for (enum summary_text field = 0; field < SUMMARY_TEXTS; field++)
		if (texts->text[field].len > 0 && pattern_matches_field(&q->work, node->pattern, texts, field))
			return true;
	return false;
}

static enum fail test_pattern(struct query *q, const struct query_node *node, const struct query_message *m,
			      bool *match, struct failure *why)
{
	struct summary_texts texts;
	struct summary summary;
	struct view bytes;
	enum fail fail;

	if (node->op != QUERY_BODY) {
		fail = m->reader->texts(m->ctx, &texts, why);
		*match = fail == FAIL_NONE && pattern_matches_summary(q, node, &texts);
		if (*match || node->op == QUERY_SUMMARY)
			return fail;
	}
	fail = m->reader->content(m->ctx, &bytes, &summary, why);
	if (fail == FAIL_NONE)
		*match = pattern_matches_body(&q->work, node->pattern, bytes, &summary);
	return fail;
}

static enum fail test_leaf(struct query *q, const struct query_node *node, const struct query_message *m, bool *match,
			   struct failure *why)
{
	if (node->pattern && node->op != QUERY_CUSTOM)
		return test_pattern(q, node, m, match, why);
	switch (node->op) {
	case QUERY_AND: /* an operator without operands */
	case QUERY_OR:
	case QUERY_NOT:
		*match = node->op != QUERY_OR;
		break;
	case QUERY_UIDS:
		*match = has_uid(node->uids, node->n_uids, m->uid);
		break;
	case QUERY_SIZE:
		*match = query_in_range(node->range, (int64_t)m->size);
		break;
	case QUERY_RECEIVED:
		*match = query_in_range(node->range, m->received);
		break;
	case QUERY_SENT:
	case QUERY_SUMMARY:
		return test_summary(node, m, match, why);
	case QUERY_HEADER:
		return test_header(q, node, m, match, why);
	case QUERY_BODY:
	case QUERY_TEXT:
		return test_content(node, m, match, why);
	case QUERY_CUSTOM:
		return m->reader->test(m->ctx, node, match, why);
	}
	return FAIL_NONE;
}

unsigned query_begin(struct query *q)
{
	q->header_name = VIEW_NONE;
	return 0;
}

enum fail query_step(struct query *q, const struct query_message *m, unsigned *at, struct failure *why)
{
	const struct query_node *node = &q->nodes[*at];
	const enum query_hint hint = hint_of(node, m);
	bool match = hint == QUERY_PRESENT;
	enum fail fail = FAIL_NONE;

	if (node->first)
		*at = node->first;
	else if (hint != QUERY_UNKNOWN ||
		 ((fail = test_leaf(q, node, m, &match, why)) == FAIL_NONE && (fail = parse_check(why)) == FAIL_NONE))
		*at = node->next[match];
	return fail;
}

bool query_matches(struct query *q, const struct query_message *m)
{
	unsigned at = query_begin(q);
	struct failure why;

	while (at < QUERY_MISMATCH)
		if (query_step(q, m, &at, &why) != FAIL_NONE)
			at = q->nodes[at].next[false];
	return at == QUERY_MATCH;
}
