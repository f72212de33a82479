/* Parses a script into nodes (RFC 5228 8.2), and checks each against its row in the tables of commands and tests. */
#include "filter/sieve/parse.h"

#include <stdarg.h>

#include "lib/base/array.h"
#include "lib/base/text.h"
#include "lib/base/units.h"

#include "lib/base/banned.h"
#include "lib/base/limits.h"

const struct view extension_names[EXTENSIONS_COUNT] = {
#define X(name, text) [EXT_##name] = { (const uint8_t *)(text), sizeof(text) - 1 },
	EXTENSIONS(X)
#undef X
};

/* A tag's value: s a string, l a string list, n a number. */
static const struct {
	const char *name;
	enum extension needs;
	char value;
} tags[TAGS_COUNT] = {
	[TAG_IS] = { "is", EXTENSIONS_COUNT, 0 },
	[TAG_CONTAINS] = { "contains", EXTENSIONS_COUNT, 0 },
	[TAG_MATCHES] = { "matches", EXTENSIONS_COUNT, 0 },
	[TAG_REGEX] = { "regex", EXT_REGEX, 0 },
	[TAG_VALUE] = { "value", EXT_RELATIONAL, 's' },
	[TAG_COUNT] = { "count", EXT_RELATIONAL, 's' },
	[TAG_COMPARATOR] = { "comparator", EXTENSIONS_COUNT, 's' },
	[TAG_ALL] = { "all", EXTENSIONS_COUNT, 0 },
	[TAG_LOCALPART] = { "localpart", EXTENSIONS_COUNT, 0 },
	[TAG_DOMAIN] = { "domain", EXTENSIONS_COUNT, 0 },
	[TAG_USER] = { "user", EXT_SUBADDRESS, 0 },
	[TAG_DETAIL] = { "detail", EXT_SUBADDRESS, 0 },
	[TAG_INDEX] = { "index", EXT_INDEX, 'n' },
	[TAG_LAST] = { "last", EXT_INDEX, 0 },
	[TAG_EDIT_INDEX] = { "index", EXTENSIONS_COUNT, 'n' },
	[TAG_EDIT_LAST] = { "last", EXTENSIONS_COUNT, 0 },
	[TAG_OVER] = { "over", EXTENSIONS_COUNT, 0 },
	[TAG_UNDER] = { "under", EXTENSIONS_COUNT, 0 },
	[TAG_COPY] = { "copy", EXT_COPY, 0 },
	[TAG_CREATE] = { "create", EXT_MAILBOX, 0 },
	[TAG_FLAGS] = { "flags", EXT_FLAGS, 'l' },
	[TAG_SPECIAL] = { "specialuse", EXT_SPECIAL, 's' },
	[TAG_DAYS] = { "days", EXTENSIONS_COUNT, 'n' },
	[TAG_SECONDS] = { "seconds", EXT_SECONDS, 'n' },
	[TAG_SUBJECT] = { "subject", EXTENSIONS_COUNT, 's' },
	[TAG_FROM] = { "from", EXTENSIONS_COUNT, 's' },
	[TAG_ADDRESSES] = { "addresses", EXTENSIONS_COUNT, 'l' },
	[TAG_MIME] = { "mime", EXTENSIONS_COUNT, 0 },
	[TAG_HANDLE] = { "handle", EXTENSIONS_COUNT, 's' },
	[TAG_ZONE] = { "zone", EXTENSIONS_COUNT, 's' },
	[TAG_ORIGINALZONE] = { "originalzone", EXTENSIONS_COUNT, 0 },
	[TAG_RAW] = { "raw", EXTENSIONS_COUNT, 0 },
	[TAG_CONTENT] = { "content", EXTENSIONS_COUNT, 'l' },
	[TAG_TEXT] = { "text", EXTENSIONS_COUNT, 0 },
	[TAG_LOWER] = { "lower", EXTENSIONS_COUNT, 0 },
	[TAG_UPPER] = { "upper", EXTENSIONS_COUNT, 0 },
	[TAG_LOWERFIRST] = { "lowerfirst", EXTENSIONS_COUNT, 0 },
	[TAG_UPPERFIRST] = { "upperfirst", EXTENSIONS_COUNT, 0 },
	[TAG_QUOTEWILDCARD] = { "quotewildcard", EXTENSIONS_COUNT, 0 },
	[TAG_QUOTEREGEX] = { "quoteregex", EXT_REGEX, 0 },
	[TAG_ENCODEURL] = { "encodeurl", EXT_ENOTIFY, 0 },
	[TAG_LENGTH] = { "length", EXTENSIONS_COUNT, 0 },
	[TAG_HEADER] = { "header", EXTENSIONS_COUNT, 's' },
	[TAG_UNIQUEID] = { "uniqueid", EXTENSIONS_COUNT, 's' },
	[TAG_EXPIRE] = { "seconds", EXTENSIONS_COUNT, 'n' },
	[TAG_PERSONAL] = { "personal", EXTENSIONS_COUNT, 0 },
	[TAG_GLOBAL] = { "global", EXTENSIONS_COUNT, 0 },
	[TAG_ONCE] = { "once", EXTENSIONS_COUNT, 0 },
	[TAG_OPTIONAL] = { "optional", EXTENSIONS_COUNT, 0 },
	[TAG_PERCENT] = { "percent", EXT_SPAMTESTPLUS, 0 },
	[TAG_IMPORTANCE] = { "importance", EXTENSIONS_COUNT, 's' },
	[TAG_OPTIONS] = { "options", EXTENSIONS_COUNT, 'l' },
	[TAG_MESSAGE] = { "message", EXTENSIONS_COUNT, 's' },
	[TAG_MIME_PART] = { "mime", EXT_MIME, 0 },
	[TAG_ANYCHILD] = { "anychild", EXT_MIME, 0 },
	[TAG_TYPE] = { "type", EXT_MIME, 0 },
	[TAG_SUBTYPE] = { "subtype", EXT_MIME, 0 },
	[TAG_CONTENTTYPE] = { "contenttype", EXT_MIME, 0 },
	[TAG_PARAM] = { "param", EXT_MIME, 'l' },
	[TAG_NAME] = { "name", EXTENSIONS_COUNT, 's' },
	[TAG_FIRST] = { "first", EXTENSIONS_COUNT, 'n' },
};

/* Sets of mutually exclusive tags. */
static const uint64_t alternatives[] = {
	TAGS_MATCH & ~BIT(TAG_COMPARATOR),
	TAGS_PART,
	TAGS_MIME_VALUE,
	BIT(TAG_OVER) | BIT(TAG_UNDER),
	BIT(TAG_DAYS) | BIT(TAG_SECONDS),
	BIT(TAG_ZONE) | BIT(TAG_ORIGINALZONE),
	BIT(TAG_RAW) | BIT(TAG_CONTENT) | BIT(TAG_TEXT),
	BIT(TAG_LOWER) | BIT(TAG_UPPER),
	BIT(TAG_LOWERFIRST) | BIT(TAG_UPPERFIRST),
	BIT(TAG_QUOTEWILDCARD) | BIT(TAG_QUOTEREGEX),
	BIT(TAG_HEADER) | BIT(TAG_UNIQUEID),
	BIT(TAG_PERSONAL) | BIT(TAG_GLOBAL),
};

bool parse_refuse(struct parser *p, unsigned line, const char *fmt, ...)
{
	struct failure said;
	va_list args;

	if (p->refused)
		return false;
	va_start(args, fmt);
	(void)vsnprintf(said.text, sizeof(said.text), fmt, args);
	va_end(args);
	(void)fail_with(p->why, FAIL_REFUSED, "line %u: %s", line, said.text);
	p->refused = true;
	return false;
}

const struct option *node_option(const struct node *n, enum tag tag)
{
	const struct option *o = node_has(n, tag) ? n->options : NULL;

	while (o && o->tag != tag)
		o = o->next;
	return o;
}

/* Tokens. ---------------------------------------------------------------------------------------------------------- */

static void next(struct parser *p)
{
	p->token = lex_next(&p->lexer);
	if (p->token.kind == TOKEN_WRONG)
		(void)parse_refuse(p, p->token.line, "%s", p->token.wrong);
}

static bool is_sign(const struct parser *p, uint8_t sign)
{
	return p->token.kind == TOKEN_SIGN && p->token.sign == sign;
}

static bool skip_sign(struct parser *p, uint8_t sign)
{
	if (!is_sign(p, sign))
		return false;
	next(p);
	return true;
}

static bool refuse_form(struct parser *p, const struct node *n)
{
	return parse_refuse(p, n->line, "invalid arguments for \"%s\"; example: %s", n->word->name, n->word->example);
}

/* Arguments. ------------------------------------------------------------------------------------------------------- */

static bool read_string(struct parser *p, struct string *out)
{
	if (p->token.kind != TOKEN_STRING || !parse_string(p, p->token.line, p->token.text, out))
		return false;
	next(p);
	return !p->refused;
}

/* "a", or ["a", "b"].  `is_list`: it was in brackets. */
static bool read_list(struct parser *p, struct list *out, bool *is_list)
{
	struct string *kept = NULL;
	size_t room = 0;
	bool good;

	*is_list = skip_sign(p, '[');
	*out = (struct list){ 0 };
	do {
		ARRAY_RESERVE(kept, out->n, room, *is_list ? 4 : 1);
		good = read_string(p, &kept[out->n]);
		out->n += good;
	} while (good && *is_list && skip_sign(p, ','));
	good = good && (!*is_list || skip_sign(p, ']'));
	out->at = arena_room(p->script->arena, out->n * sizeof(*kept) + 1);
	if (out->n)
		memcpy(out->at, kept, out->n * sizeof(*kept));
	mem_free(kept);
	return good;
}

static bool read_value(struct parser *p, struct node *n, enum tag tag)
{
	struct option *o = arena_alloc(p->script->arena, sizeof(*o));
	bool is_list = false, good;

	*o = (struct option){ .tag = tag, .next = n->options };
	n->options = o;
	if (tags[tag].value == 'n') {
		good = p->token.kind == TOKEN_NUMBER;
		o->number = p->token.number;
		if (good)
			next(p);
	} else {
		good = read_list(p, &o->text, &is_list) && (tags[tag].value == 'l' || !is_list);
	}
	return good || parse_refuse(p, p->token.line, ":%s must be followed by a %s", tags[tag].name,
				    tags[tag].value == 'n' ? "number" : "quoted string");
}

static bool needs(struct parser *p, unsigned line, const char *mark, const char *name, enum extension e)
{
	return e == EXTENSIONS_COUNT || script_has(p->script, e) ||
	       parse_refuse(p, line, "%s%s needs this at the top of the script: require \"%.*s\";", mark, name,
			    VIEW_FMT(extension_names[e]));
}

static bool read_tag(struct parser *p, struct node *n)
{
	struct token t = p->token;
	enum tag tag = 0;

	while (tag < TAGS_COUNT &&
	       (!(n->word->tags & BIT(tag)) || !view_equal_nocase(t.text, view_str(tags[tag].name))))
		tag++;
	if (tag == TAGS_COUNT)
		return parse_refuse(p, t.line, "\"%s\" has no :%.*s", n->word->name, VIEW_FMT(view_head(t.text, 60)));
	if (!needs(p, t.line, ":", tags[tag].name, tags[tag].needs))
		return false;
	if (node_has(n, tag))
		return parse_refuse(p, t.line, ":%s is given twice", tags[tag].name);
	n->tags |= BIT(tag);
	for (size_t i = 0; i < sizeof(alternatives) / sizeof(*alternatives); i++)
		if (__builtin_popcountll(n->tags & alternatives[i]) > 1)
			return parse_refuse(p, t.line, ":%s conflicts with another tag", tags[tag].name);
	next(p);
	return !tags[tag].value || read_value(p, n, tag);
}

/* Counts the letters of word->arguments that stand for strings. */
static size_t count_strings(const char *arguments)
{
	size_t n = 0;

	for (; *arguments; arguments++)
		n += *arguments == 's' || *arguments == 'l';
	return n;
}

/* Assigns the parsed lists to their positions, allowing for an omitted optional argument. */
static bool place_lists(struct parser *p, struct node *n, const bool *is_list, size_t found)
{
	const char *arguments = n->word->arguments;
	size_t wanted = count_strings(arguments);
	bool shifts = *arguments == 'O' && found + 1 == wanted;

	if (found != wanted && !shifts && (*arguments != 'E' || found + 1 != wanted))
		return refuse_form(p, n);
	if (shifts) {
		memmove(n->text + 1, n->text, found * sizeof(*n->text));
		n->text[0] = (struct list){ 0 };
	}
	arguments += *arguments == 'O' || *arguments == 'E';
	for (size_t i = 0; i < found; i++)
		if (is_list[i] && arguments[i + shifts] == 's')
			return parse_refuse(p, n->line, "expected a string, not a string list: %s", n->word->example);
	if (n->word->tags & BIT(TAG_IS))
		n->keys = n->text[wanted - 1];
	return true;
}

static bool read_arguments(struct parser *p, struct node *n)
{
	bool is_list[NODE_TEXTS], has_number = false;
	size_t found = 0;

	while (!p->refused) {
		if (p->token.kind == TOKEN_TAG) {
			if (!read_tag(p, n))
				return false;
		} else if (p->token.kind == TOKEN_NUMBER && !has_number) {
			has_number = true;
			n->number = p->token.number;
			next(p);
		} else if ((p->token.kind == TOKEN_STRING || is_sign(p, '[')) &&
			   found < count_strings(n->word->arguments)) {
			if (!read_list(p, &n->text[found], &is_list[found]))
				return refuse_form(p, n);
			found++;
		} else {
			break;
		}
	}
	if (p->refused || has_number != (strchr(n->word->arguments, 'n') != NULL))
		return refuse_form(p, n);
	return place_lists(p, n, is_list, found);
}

/* Match types. ----------------------------------------------------------------------------------------------------- */

static bool read_relation(struct parser *p, struct node *n, enum tag tag)
{
	static const char names[] = "gtgeltleeqne";
	const struct string *s = node_option(n, tag)->text.at;

	for (size_t i = 0; i < 6; i++)
		if (view_equal_nocase(s->text, view_of(names + 2 * i, 2))) {
			n->match.relation = (enum relation)i;
			return true;
		}
	return parse_refuse(p, s->line, ":%s must be followed by one of \"gt\", \"ge\", \"lt\", \"le\", \"eq\", \"ne\"",
			    tags[tag].name);
}

static bool read_comparator(struct parser *p, struct node *n)
{
	static const struct {
		const char *name;
		enum extension needs;
	} comparators[] = {
		[COMPARE_CASEMAP] = { "i;ascii-casemap", EXTENSIONS_COUNT },
		[COMPARE_OCTET] = { "i;octet", EXTENSIONS_COUNT },
		[COMPARE_NUMERIC] = { "i;ascii-numeric", EXT_NUMERIC },
		[COMPARE_UNICODE] = { "i;unicode-casemap", EXTENSIONS_COUNT },
	};
	const struct string *s = node_option(n, TAG_COMPARATOR)->text.at;

	for (size_t i = 0; i < sizeof(comparators) / sizeof(*comparators); i++)
		if (view_equal_nocase(s->text, view_str(comparators[i].name))) {
			n->match.comparator = (enum comparator)i;
			return needs(p, s->line, "", comparators[i].name, comparators[i].needs);
		}
	return parse_refuse(p, s->line, "unknown comparator \"%.*s\"", VIEW_FMT(view_head(s->text, 60)));
}

static bool read_keys(struct parser *p, struct node *n)
{
	struct failure why;

	for (size_t i = 0; i < n->keys.n; i++) {
		struct string *s = &n->keys.at[i];

		if (p->script->arena->used - p->memory > SIEVE_MEMORY_MAX)
			return parse_refuse(p, s->line, "the script needs more than %s of memory",
					    units_size(SIEVE_MEMORY_MAX).s);
		if (!s->pieces && key_init(&s->key, n->match, s->text, p->script->arena, &why) != FAIL_NONE)
			return parse_refuse(p, s->line, "%s", why.text);
	}
	return true;
}

static bool read_match(struct parser *p, struct node *n)
{
	enum tag type = TAG_IS;

	while (type < TAG_COUNT && !node_has(n, type))
		type++;
	n->match.type = node_has(n, type) ? (enum match_type)type : MATCH_IS;
	if (n->match.type >= MATCH_VALUE && !read_relation(p, n, type))
		return false;
	if (node_has(n, TAG_COMPARATOR) && !read_comparator(p, n))
		return false;
	if (n->match.comparator == COMPARE_NUMERIC && n->match.type != MATCH_IS && n->match.type < MATCH_VALUE)
		return parse_refuse(p, n->line, "numbers cannot be compared by :%s", tags[type].name);
	return read_keys(p, n);
}

/* Commands and tests. ---------------------------------------------------------------------------------------------- */

static const struct word *find_word(const struct word *words, struct view name)
{
	while (words->name && !view_equal_nocase(name, view_str(words->name)))
		words++;
	return words->name ? words : NULL;
}

static struct node *read_test(struct parser *p);

/* "(test, test)" */
static struct node *read_tests(struct parser *p)
{
	struct node *first = NULL, **end = &first;

	if (!skip_sign(p, '('))
		return NULL;
	do {
		*end = read_test(p);
		if (!*end)
			return NULL;
		end = &(*end)->next;
	} while (skip_sign(p, ','));
	return skip_sign(p, ')') ? first : NULL;
}

static bool read_commands(struct parser *p, struct node **first);

/* What follows the arguments: tests, and a block. */
static bool read_inner(struct parser *p, struct node *n)
{
	const char *arguments = n->word->arguments;
	bool good = true;

	if (++p->depth > SIEVE_DEPTH_MAX)
		return parse_refuse(p, n->line, "blocks and tests are nested more than %u deep", SIEVE_DEPTH_MAX);
	if (strchr(arguments, 't'))
		good = (n->tests = read_test(p)) != NULL;
	if (strchr(arguments, 'T'))
		good = (n->tests = read_tests(p)) != NULL;
	if (good && strchr(arguments, 'b')) {
		good = skip_sign(p, '{') && read_commands(p, &n->block);
		if (good && !skip_sign(p, '}'))
			return parse_refuse(p, n->line, "the { after \"%s\" has no matching }", n->word->name);
	}
	p->depth--;
	if (p->loop == n)
		p->loop = n->made;
	return good || refuse_form(p, n);
}

static bool read_node(struct parser *p, struct node *n)
{
	if (!needs(p, n->line, "", n->word->name, n->word->needs))
		return false;
	next(p);
	if (!read_arguments(p, n))
		return false;
	if ((n->word->tags & BIT(TAG_IS)) && !read_match(p, n))
		return false;
	if (node_has(n, TAG_LAST) && !node_has(n, TAG_INDEX))
		return parse_refuse(p, n->line, ":last requires :index");
	if ((n->tags & (TAGS_MIME | TAGS_MIME_VALUE)) && !node_has(n, TAG_MIME_PART))
		return parse_refuse(p, n->line, ":anychild, :type, :subtype, :contenttype and :param require :mime");
	return (!n->word->check || n->word->check(p, n)) && read_inner(p, n);
}

static struct node *begin_node(struct parser *p, const struct word *words, const char *kind)
{
	const struct word *other = words == test_words ? command_words : test_words;
	struct view name = view_head(p->token.text, 60);
	struct node *n;

	if (p->refused)
		return NULL;
	if (p->token.kind != TOKEN_WORD) {
		(void)parse_refuse(p, p->token.line, "expected a %s", kind);
		return NULL;
	}
	n = arena_alloc(p->script->arena, sizeof(*n));
	n->line = p->token.line;
	n->word = find_word(words, p->token.text);
	if (!n->word && find_word(other, p->token.text))
		(void)parse_refuse(p, n->line, "\"%.*s\" is not a %s; example: %s", VIEW_FMT(name), kind,
				   find_word(other, p->token.text)->example);
	else if (!n->word)
		(void)parse_refuse(p, n->line, "unknown %s \"%.*s\"", kind, VIEW_FMT(name));
	return n->word ? n : NULL;
}

static struct node *read_test(struct parser *p)
{
	const struct parser start = *p;
	struct node *n = begin_node(p, test_words, "test");

	return n && read_node(p, n) ? n : parse_defer_error(p, &start, true);
}

/* `elsif` and `else` must follow `if` or `elsif`; `require` must precede all other commands. */
static bool check_place(struct parser *p, const struct node *n, const struct node *before)
{
	bool behind_if = before && (view_equal(view_str(before->word->name), VIEW("if")) ||
				    view_equal(view_str(before->word->name), VIEW("elsif")));
	bool requires = view_equal(view_str(n->word->name), VIEW("require"));

	if (view_starts(view_str(n->word->name), VIEW("els")) && !behind_if)
		return parse_refuse(p, n->line, "\"%s\" must directly follow the } of an \"if\"", n->word->name);
	if (requires && (p->begun || p->depth > 0))
		return parse_refuse(p, n->line, "\"require\" must precede all other commands");
	p->begun |= !requires;
	return true;
}

/* Up to a '}' or the end. */
static bool read_commands(struct parser *p, struct node **first)
{
	struct node *before = NULL, **end = first;

	while (!p->refused && p->token.kind != TOKEN_END && !is_sign(p, '}')) {
		const struct parser start = *p;
		struct node *n = begin_node(p, command_words, "command");

		if (n && !check_place(p, n, before))
			return false;
		if (!n || !read_node(p, n))
			n = parse_defer_error(p, &start, false);
		else if (!strchr(n->word->arguments, 'b') && !skip_sign(p, ';'))
			return parse_refuse(p, p->token.line, "expected ; after \"%s\" and its arguments",
					    n->word->name);
		if (!n)
			return false;
		*end = before = n;
		end = &n->next;
	}
	return !p->refused;
}

static bool read_script(struct parser *p, struct view text)
{
	if (text.len > SIEVE_SCRIPT_MAX)
		return parse_refuse(p, 1, "the script is larger than the limit of %s", units_size(SIEVE_SCRIPT_MAX).s);
	if (view_find(text, 0, '\0') < text.len)
		return parse_refuse(p, 1, "the script must be UTF-8 text");
	next(p);
	if (!read_commands(p, &p->script->commands))
		return false;
	return p->token.kind == TOKEN_END || parse_refuse(p, p->token.line, "unmatched }");
}

enum fail script_read(struct view text, struct sieve_script *out, struct failure *why)
{
	struct failure error;
	struct parser p = { .script = out, .why = &error, .memory = out->arena->used };
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	text_put_8_bit(view_sub(text, 0, SIEVE_SCRIPT_MAX), TEXT_BY_CHARACTER, &utf8);
	lex_init(&p.lexer, buf_view(&utf8), out->arena);
	buf_finish(&utf8);
	return read_script(&p, text) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "%s", error.text);
}

enum fail sieve_parse(struct view text, struct sieve_script **out, struct failure *why)
{
	struct sieve_script *s = mem_zalloc(sizeof(*s));
	enum fail f;

	arena_init(&s->own);
	s->arena = &s->own;
	f = script_read(text, s, why);
	if (f != FAIL_NONE)
		sieve_script_destroy(&s);
	else
		*out = s;
	return f;
}

void sieve_script_destroy(struct sieve_script **s)
{
	if (!*s)
		return;
	arena_finish(&(*s)->own);
	mem_free(*s);
	*s = NULL;
}

enum fail sieve_check(struct view text, struct failure *why)
{
	struct sieve_script *s;
	enum fail f = sieve_parse(text, &s, why);

	if (f == FAIL_NONE)
		sieve_script_destroy(&s);
	return f;
}

#define X(name, text) " " text
static const char all_extensions[] = EXTENSIONS(X);
#undef X
const char *const sieve_extensions = all_extensions + 1;
const char *const sieve_notify_methods = "mailto";

bool sieve_tests_spam(const struct sieve_script *s)
{
	return script_has(s, EXT_SPAMTEST) || script_has(s, EXT_SPAMTESTPLUS);
}
