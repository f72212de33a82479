#include "search/syntax.h"

#include <time.h>

#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define NESTING_MAX   16u                 /* of parentheses; ours */
#define SIZE_TERM_MAX (UINT64_C(1) << 53) /* bytes */
#define DECIMALS_MAX  6u

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

struct syntax_parser {
	struct typed_query *out;
	struct view rest, me;
	struct failure why; /* the first error */
};

struct typed_term {
	const struct search_operator *op;
	struct view value;
	bool is_pattern;
	unsigned parent;
};

struct search_operator {
	const char *name;
	bool (*add)(struct syntax_parser *p, const struct typed_term *t); /* false: the value is invalid */
	bool takes_pattern, is_minimum;
	enum query_op op;
	enum summary_text field;
	enum typed_kind kind;
};

static unsigned add_node(struct syntax_parser *p, unsigned parent, struct query_node node)
{
	node.parent = parent;
	return query_add(&p->out->query, &node);
}

static bool is_word(struct view value, const char *word)
{
	return view_equal_nocase(value, view_str(word));
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

static bool compile(struct syntax_parser *p, struct view text, struct query_node *node)
{
	return pattern_compile(&p->out->query.work, text, &p->out->arena, &node->pattern, &p->why) == FAIL_NONE;
}

static bool fold(struct syntax_parser *p, struct view text, struct query_term *out)
{
	return query_term_fold(VIEW("utf-8"), text, SIZE_MAX, &p->out->arena, out) == FAIL_NONE;
}

static bool add_text_of(struct syntax_parser *p, const struct typed_term *t, unsigned parent, enum summary_text field)
{
	const bool is_me = t->op->op == QUERY_SUMMARY && field != SUMMARY_SUBJECT && is_word(t->value, "me");
	struct query_node node = { .op = t->op->op, .field = field, .n_terms = t->is_pattern ? 0 : 1 };

	node.terms = arena_alloc(&p->out->arena, sizeof(*node.terms));
	if (t->is_pattern ? !compile(p, t->value, &node) : !fold(p, is_me ? p->me : t->value, node.terms))
		return false;
	if (!t->is_pattern)
		query_term_loosen(node.terms, &p->out->arena);
	add_node(p, parent, node);
	return true;
}

static bool add_text(struct syntax_parser *p, const struct typed_term *t)
{
	return add_text_of(p, t, t->parent, t->op->field);
}

static bool add_recipient(struct syntax_parser *p, const struct typed_term *t)
{
	const unsigned either = add_node(p, t->parent, (struct query_node){ .op = QUERY_OR });

	return add_text_of(p, t, either, SUMMARY_TO) && add_text_of(p, t, either, SUMMARY_CC);
}

/* Conditions that the caller evaluates. ---------------------------------------------------------------------------- */

static bool add_condition(struct syntax_parser *p, const struct typed_term *t, struct typed_condition condition)
{
	struct typed_condition *arg = arena_alloc(&p->out->arena, sizeof(*arg));
	struct query_node node = { .op = QUERY_CUSTOM, .arg = arg };

	*arg = condition;
	if (arg->kind == TYPED_ATTACHMENT || arg->kind == TYPED_FILE_NAME)
		node.cost = QUERY_COST_STRUCTURE;
	if (t->is_pattern && !compile(p, t->value, &node))
		return false;
	add_node(p, t->parent, node);
	return true;
}

static struct view without_wildcards(struct view name)
{
	while (view_starts(name, VIEW("*")))
		name = view_from(name, 1);
	while (name.len > 0 && name.at[name.len - 1] == '*')
		name.len--;
	return name;
}

static bool add_name(struct syntax_parser *p, const struct typed_term *t)
{
	const struct view name = t->op->kind == TYPED_FILE_NAME ? without_wildcards(t->value) : t->value;
	struct query_term term;

	if (!fold(p, name, &term))
		return false;
	if (t->op->kind == TYPED_FILE_NAME)
		query_term_loosen(&term, &p->out->arena);
	return add_condition(p, t,
			     (struct typed_condition){ .kind = t->op->kind, .name = name, .folded = term.folded });
}

static bool add_attachment(struct syntax_parser *p, const struct typed_term *t)
{
	return (is_word(t->value, "attachment") || is_word(t->value, "attachments") || is_word(t->value, "file") ||
		is_word(t->value, "files")) &&
	       add_condition(p, t, (struct typed_condition){ .kind = TYPED_ATTACHMENT });
}

static bool add_state(struct syntax_parser *p, const struct typed_term *t)
{
	static const struct {
		const char *name;
		enum typed_kind kind;
		unsigned flag;
	} states[] = {
		{ "unread", TYPED_NO_FLAG, FLAG_SEEN },
		{ "read", TYPED_FLAG, FLAG_SEEN },
		{ "unanswered", TYPED_NO_FLAG, FLAG_ANSWERED },
		{ "answered", TYPED_FLAG, FLAG_ANSWERED },
		{ "draft", TYPED_FLAG, FLAG_DRAFT },
		{ "starred", TYPED_FLAG, FLAG_FLAGGED },
		{ "flagged", TYPED_FLAG, FLAG_FLAGGED },
		{ "important", TYPED_FLAG, FLAG_FLAGGED },
	};

	for (size_t i = 0; i < COUNT_OF(states); i++)
		if (is_word(t->value, states[i].name))
			return add_condition(
				p, t, (struct typed_condition){ .kind = states[i].kind, .flag = states[i].flag });
	return false;
}

/* Sizes and dates. ------------------------------------------------------------------------------------------------- */

static void add_bound(struct syntax_parser *p, const struct typed_term *t, int64_t bound)
{
	const struct query_range range = t->op->is_minimum ? QUERY_ABOVE(bound - 1) : QUERY_BELOW(bound);

	add_node(p, t->parent, (struct query_node){ .op = t->op->op, .range = range });
}

/* "1.5M" and "1,5M" are read as "15M", and divided. */
static bool add_size(struct syntax_parser *p, const struct typed_term *t)
{
	char *text = arena_str(&p->out->arena, t->value), *point = strpbrk(text, ".,");
	size_t decimals = point ? strspn(point + 1, "0123456789") : 0;
	uint64_t bytes;

	if (decimals > 0)
		memmove(point, point + 1, strlen(point));
	if (decimals > DECIMALS_MAX || !user_input_size(view_str(text), SIZE_TERM_MAX, &bytes))
		return false;
	for (; decimals > 0; decimals--)
		bytes /= 10;
	add_bound(p, t, (int64_t)bytes);
	return true;
}

/* The start of a day, month or year. */
static bool add_date(struct syntax_parser *p, const struct typed_term *t)
{
	static const char *const formats[] = { "%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%Y-%m", "%Y/%m", "%Y" };
	const char *text = arena_str(&p->out->arena, t->value);

	for (size_t i = 0; i < COUNT_OF(formats); i++) {
		struct tm tm = { .tm_mday = 1, .tm_isdst = -1 };
		const char *end = strptime(text, formats[i], &tm);
		const int month = tm.tm_mon;

		if (end && !*end && tm.tm_year >= 0) {
			add_bound(p, t, mktime(&tm));
			return tm.tm_mon == month; /* not February 30 */
		}
	}
	return false;
}

static const struct search_operator plain_text = { "", add_text, true, .op = QUERY_TEXT };
static const struct search_operator operators[] = {
	{ "from", add_text, true, .op = QUERY_SUMMARY, .field = SUMMARY_FROM },
	{ "to", add_recipient, true, .op = QUERY_SUMMARY },
	{ "cc", add_text, true, .op = QUERY_SUMMARY, .field = SUMMARY_CC },
	{ "bcc", add_text, true, .op = QUERY_SUMMARY, .field = SUMMARY_BCC },
	{ "subject", add_text, true, .op = QUERY_SUMMARY, .field = SUMMARY_SUBJECT },
	{ "body", add_text, true, .op = QUERY_BODY },
	{ "filename", add_name, true, .kind = TYPED_FILE_NAME },
	{ "in", add_name, .kind = TYPED_FOLDER },
	{ "label", add_name, .kind = TYPED_LABEL },
	{ "has", add_attachment },
	{ "is", add_state },
	{ "larger", add_size, .op = QUERY_SIZE, .is_minimum = true },
	{ "smaller", add_size, .op = QUERY_SIZE },
	{ "before", add_date, .op = QUERY_RECEIVED },
	{ "after", add_date, .op = QUERY_RECEIVED, .is_minimum = true },
	{ "since", add_date, .op = QUERY_RECEIVED, .is_minimum = true },
};

/* Tokens. ---------------------------------------------------------------------------------------------------------- */

static size_t blank_len(struct view text)
{
	if (text.len == 0)
		return 0;
	return text.at[0] <= ' ' ? 1 : user_input_blank(text);
}

static void skip_blanks(struct syntax_parser *p)
{
	while (blank_len(p->rest) > 0)
		p->rest = view_from(p->rest, blank_len(p->rest));
}

static bool ends_word(struct view rest)
{
	return rest.len == 0 || blank_len(rest) > 0 || rest.at[0] == '(' || rest.at[0] == ')';
}

static bool take(struct syntax_parser *p, const char *text)
{
	if (!view_starts(p->rest, view_str(text)))
		return false;
	p->rest = view_from(p->rest, strlen(text));
	return true;
}

static bool take_keyword(struct syntax_parser *p, const char *word)
{
	return ends_word(view_from(p->rest, strlen(word))) && take(p, word);
}

static const struct search_operator *take_operator(struct syntax_parser *p)
{
	struct view name = view_sub(p->rest, 0, 0), after;

	while (name.len < p->rest.len && ascii_lower(p->rest.at[name.len]) != ascii_upper(p->rest.at[name.len]))
		name.len++;
	after = view_from(p->rest, name.len);
	if (!view_starts(after, VIEW(":")))
		return &plain_text;
	for (size_t i = 0; i < COUNT_OF(operators); i++)
		if (is_word(name, operators[i].name)) {
			p->rest = view_from(after, 1);
			skip_blanks(p);
			return &operators[i];
		}
	if (name.len > 1 && !view_starts(after, VIEW("://")) && !ends_word(view_from(after, 1)))
		p->out->unknown_operator = name;
	return &plain_text;
}

/* Returns the length of the slash that ends a pattern here, with the flag "i", which changes nothing; or 0. */
static size_t closing_slash_len(struct view text)
{
	const size_t len = view_starts_nocase(text, VIEW("/i")) ? 2 : 1;
	const struct view after = view_from(text, len);

	return view_starts(text, VIEW("/")) && ends_word(after) && !view_starts(after, VIEW("(")) ? len : 0;
}

/* "/usr/bin" and "a / b / c" are no patterns. */
static bool take_pattern(struct syntax_parser *p, struct view *out)
{
	const struct view text = view_from(p->rest, 1);
	size_t len = 0;

	if (!view_starts(p->rest, VIEW("/")))
		return false;
	while (len < text.len && closing_slash_len(view_from(text, len)) == 0)
		len += text.at[len] == '\\' ? 2 : 1;
	if (len == 0 || len >= text.len || (text.at[0] == ' ' && text.at[len - 1] == ' '))
		return false;
	*out = view_sub(text, 0, len);
	p->rest = view_from(text, len + closing_slash_len(view_from(text, len)));
	return true;
}

static bool take_closing_quote(struct syntax_parser *p)
{
	return p->rest.len == 0 || take(p, "\"") || take(p, "“") || take(p, "”") || take(p, "»");
}

static struct view take_value(struct syntax_parser *p)
{
	const bool is_quoted = take(p, "\"") || take(p, "“") || take(p, "„") || take(p, "«");
	struct view value = view_sub(p->rest, 0, 0);

	while (is_quoted ? !take_closing_quote(p) : !ends_word(p->rest)) {
		const size_t len = view_char(p->rest);

		p->rest = view_from(p->rest, len);
		value.len += len;
	}
	return typed_trim(value);
}

/* The grammar.  Each function returns false if it has found no term. ----------------------------------------------- */

static bool read_query(struct syntax_parser *p, unsigned parent, unsigned depth);

static bool read_condition(struct syntax_parser *p, unsigned parent)
{
	struct typed_term t = { .op = take_operator(p), .parent = parent };

	t.is_pattern = take_pattern(p, &t.value);
	if (!t.is_pattern)
		t.value = take_value(p);
	if (t.value.len == 0 && t.op == &plain_text)
		return false;
	if (t.is_pattern && !t.op->takes_pattern)
		(void)fail_with(&p->why, FAIL_REFUSED, "%s: takes no regular expression", t.op->name);
	else if ((t.value.len == 0 || !t.op->add(p, &t)) && p->why.class == FAIL_NONE)
		(void)fail_with(&p->why, FAIL_REFUSED,
				"'%.*s' is not a valid value for %s:", VIEW_FMT(view_head(t.value, 100)), t.op->name);
	return true;
}

static bool read_term(struct syntax_parser *p, unsigned parent, unsigned depth)
{
	bool is_negated = !view_equal(p->rest, VIEW("NOT")) && take_keyword(p, "NOT");

	skip_blanks(p);
	if (p->rest.len > 1 && blank_len(view_from(p->rest, 1)) == 0 && take(p, "-"))
		is_negated = !is_negated;
	if (is_negated)
		parent = add_node(p, parent, (struct query_node){ .op = QUERY_NOT });
	if (take(p, "("))
		return read_query(p, parent, depth + 1);
	return !take(p, ")") && read_condition(p, parent);
}

/* Reads up to the end, or past the parenthesis that closes this level. */
static bool read_query(struct syntax_parser *p, unsigned parent, unsigned depth)
{
	const unsigned all = add_node(p, parent, (struct query_node){ .op = QUERY_AND });
	bool continues_choice = false;
	unsigned choice = 0;

	if (depth > NESTING_MAX)
		(void)fail_with(&p->why, FAIL_REFUSED, "the parentheses are nested too deeply");
	for (skip_blanks(p); p->rest.len > 0 && p->why.class == FAIL_NONE && !(depth > 0 && take(p, ")"));
	     skip_blanks(p)) {
		const bool is_or = take_keyword(p, "OR");

		if (!is_or && !take_keyword(p, "AND")) {
			const unsigned before = p->out->query.n;
			const unsigned next =
				continues_choice ? choice : add_node(p, all, (struct query_node){ .op = QUERY_OR });

			if (read_term(p, next, depth))
				choice = next;
			else
				p->out->query.n = before; /* drops operators without operands */
		}
		continues_choice = is_or && choice > 0;
	}
	return choice > 0;
}

enum fail typed_query_init(struct typed_query *q, struct view text, struct view me, struct failure *why)
{
	struct syntax_parser p = { .out = q, .me = me };
	bool has_terms;

	*q = (struct typed_query){ 0 };
	arena_init(&q->arena);
	query_init(&q->query, UINT_MAX);
	if (text.len > TYPED_QUERY_MAX || !view_is_utf8(text))
		return fail_with(why, FAIL_REFUSED, "the query must be UTF-8, and at most %u bytes long",
				 TYPED_QUERY_MAX);
	p.rest = arena_copy(&q->arena, typed_trim(text));
	has_terms = read_query(&p, 0, 0);
	if (p.why.class != FAIL_NONE)
		return fail_with(why, FAIL_REFUSED, "%s", p.why.text);
	if (!has_terms)
		return fail_with(why, FAIL_REFUSED, "the query is empty; to list all messages, use in:anywhere");
	query_link(&q->query);
	return FAIL_NONE;
}

void typed_query_finish(struct typed_query *q)
{
	query_finish(&q->query);
	arena_finish(&q->arena);
}
