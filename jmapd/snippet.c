/* jmapd/snippet.c - SearchSnippet/get (RFC 8621 5): highlights the search terms in Emails.
 *
 * Terms are matched in folded text and marked in the original, so each folded byte is mapped to its source
 * character. */
#include "jmapd/email.h"
#include "jmapd/overview.h"
#include "jmapd/query_terms.h"
#include "mime/accents.h"
#include "mime/preview.h"

#include "lib/base/banned.h"

#define PREVIEW_MAX 255u       /* octets including markup; RFC 8621 5 */
#define BEFORE_MAX  60u        /* bytes of context before the first match */
#define TEXT_MAX    (1u << 17) /* characters searched per text; ours */
#define SUBJECT_MAX 1000u
#define OPEN        "<mark>"
#define CLOSE       "</mark>"

/* The search terms for the subject and for the body. */
struct wanted {
	struct arena arena;
	struct query_term *subject[WORDS_MAX], *body[WORDS_MAX];
	unsigned n_subject, n_body;
};

/* Search terms. ---------------------------------------------------------------------------------------------------- */

static void add_words(struct wanted *w, const json_t *text, struct query_term **list, unsigned *n)
{
	struct query_term *words;
	const unsigned more = query_terms_parse(text_of_json(text), &w->arena, &words);

	for (unsigned i = 0; i < more && *n < WORDS_MAX; i++)
		list[(*n)++] = &words[i];
}

/* Collects the filter's terms, except those under NOT. */
static void collect(struct wanted *w, const json_t *filter, int depth)
{
	const json_t *one;
	size_t i;

	if (depth > 16 || view_equal(text_of_json(json_object_get(filter, "operator")), VIEW("NOT")))
		return;
	add_words(w, json_object_get(filter, "text"), w->subject, &w->n_subject);
	add_words(w, json_object_get(filter, "subject"), w->subject, &w->n_subject);
	add_words(w, json_object_get(filter, "text"), w->body, &w->n_body);
	add_words(w, json_object_get(filter, "body"), w->body, &w->n_body);
	json_array_foreach(json_object_get(filter, "conditions"), i, one)
		collect(w, one, depth + 1);
}

/* Highlighting. ---------------------------------------------------------------------------------------------------- */

struct marked {
	struct view text;
	struct buf folded;
	size_t room;    /* capacity of `from` */
	uint32_t *from; /* for each folded byte, the offset of its character in `text` */
	bool *marks;    /* for each byte of `text` */
	size_t first;   /* offset of the first mark; text.len: none */
};

static void put_folded(struct marked *m, struct view character, struct buf *scratch)
{
	buf_clear(scratch);
	if (character.len == 1 && character.at[0] < 0x80)
		buf_putc(scratch, ascii_lower(character.at[0]));
	else if (mime_fold(VIEW("utf-8"), character, scratch) != FAIL_NONE)
		return;
	(void)accents_strip(scratch);
	if (m->folded.len + scratch->len > m->room) {
		m->room = 2 * (m->folded.len + scratch->len) + m->text.len;
		m->from = mem_grow(m->from, m->room, sizeof(m->from[0]));
	}
	for (size_t i = 0; i < scratch->len; i++)
		m->from[m->folded.len + i] = (uint32_t)(character.at - m->text.at);
	buf_put(&m->folded, buf_view(scratch));
}

static void fold_all(struct marked *m)
{
	struct buf scratch;

	buf_init(&scratch, SIZE_MAX);
	for (size_t at = 0, len; at < m->text.len; at += len) {
		len = view_char(view_from(m->text, at));
		len = len ? len : 1;
		put_folded(m, view_sub(m->text, at, len), &scratch);
	}
	buf_finish(&scratch);
}

static void mark_word(struct marked *m, struct view word)
{
	const struct view folded = buf_view(&m->folded);

	for (size_t at = 0; (at = view_search(folded, at, word)) != SIZE_MAX; at += word.len) {
		const size_t past = at + word.len, begin = m->from[at];
		size_t end = past < folded.len ? m->from[past] : m->text.len;

		if (end == m->from[past - 1]) /* the match ends within a character */
			end += view_char(view_from(m->text, end));
		memset(&m->marks[begin], true, end - begin);
		m->first = begin < m->first ? begin : m->first;
	}
}

static void mark_all(struct marked *m, struct view text, struct query_term *const *words, unsigned n)
{
	*m = (struct marked){ .text = text, .marks = mem_zalloc(text.len + 1), .first = text.len };
	buf_init(&m->folded, SIZE_MAX);
	if (n > 0)
		fold_all(m);
	for (unsigned i = 0; i < n; i++)
		mark_word(m, words[i]->joined);
}

static void finish_marked(struct marked *m)
{
	buf_finish(&m->folded);
	mem_free(m->from);
	mem_free(m->marks);
}

static void put_escaped(struct view character, struct buf *out)
{
	switch (character.at[0]) {
	case '&':
		buf_puts(out, "&amp;");
		break;
	case '<':
		buf_puts(out, "&lt;");
		break;
	case '>':
		buf_puts(out, "&gt;");
		break;
	case '"':
		buf_puts(out, "&quot;");
		break;
	default:
		buf_put(out, character);
	}
}

/* Returns the text from `at` as HTML of at most `max` bytes. */
static json_t *put_marked(const struct marked *m, size_t at, size_t max)
{
	struct buf out, next;
	bool is_open = false;
	json_t *j;

	buf_init(&out, SIZE_MAX);
	buf_init(&next, SIZE_MAX);
	for (size_t len; at < m->text.len; at += len) {
		const bool opens = m->marks[at];

		len = view_char(view_from(m->text, at));
		len = len ? len : 1;
		buf_clear(&next);
		if (opens != is_open)
			buf_puts(&next, opens ? OPEN : CLOSE);
		put_escaped(view_sub(m->text, at, len), &next);
		if (out.len + next.len + (opens ? strlen(CLOSE) : 0) > max)
			break;
		buf_put(&out, buf_view(&next));
		is_open = opens;
	}
	if (is_open)
		buf_puts(&out, CLOSE);
	j = json_of_text(buf_view(&out));
	buf_finish(&next);
	buf_finish(&out);
	return j;
}

/* Returns the start of a word shortly before the first match. */
static size_t begin_of_preview(const struct marked *m)
{
	size_t at = m->first > BEFORE_MAX ? m->first - BEFORE_MAX : 0;

	while (at > 0 && at < m->first && m->text.at[at - 1] != ' ')
		at++;
	return at;
}

/* SearchSnippet/get. ----------------------------------------------------------------------------------------------- */

static json_t *show(struct view text, struct query_term *const *words, unsigned n, bool is_preview)
{
	struct marked m;
	json_t *j;

	mark_all(&m, text, words, n);
	if (m.first == text.len)
		j = json_null();
	else
		j = put_marked(&m, is_preview ? begin_of_preview(&m) : 0, is_preview ? PREVIEW_MAX : SIZE_MAX);
	finish_marked(&m);
	return j;
}

/* NULL: there is no such Email, or the call has failed. */
static json_t *put_snippet(struct call *c, struct view id, void *ctx)
{
	const struct wanted *w = ctx;
	struct buf summary, texts, subject, body;
	struct overview overview;
	struct failure why;
	enum fail f;
	json_t *snippet = NULL;
	struct summary s;
	struct email e;

	if (!email_find_id(c->mails, id, &e))
		return NULL;
	overview_init(&overview);
	buf_init(&summary, SIZE_MAX);
	buf_init(&texts, SIZE_MAX);
	buf_init(&subject, SIZE_MAX);
	buf_init(&body, SIZE_MAX);
	f = overview_read_local(c->host, e.copies, w->n_body > 0, &overview, &why);
	if (f != FAIL_NONE && !(f == FAIL_NOTFOUND && source_is_thin(c->host->source))) {
		call_fail_with(c, f, &why);
	} else {
		const struct view message = overview_message(&overview);

		summary_build(message, &summary, &texts);
		if (summary_open(buf_view(&summary), &s) == FAIL_NONE) {
			mime_subject(message, SUBJECT_MAX, &subject);
			if (w->n_body > 0)
				mime_words(message, &s, TEXT_MAX, &body);
		}
		snippet = json_pack("{s:o, s:o, s:o}", "emailId", id_of_email(&e.copies->blob), "subject",
				    show(buf_view(&subject), w->subject, w->n_subject, false), "preview",
				    show(buf_view(&body), w->body, w->n_body, true));
	}
	overview_finish(&overview);
	buf_finish(&summary);
	buf_finish(&texts);
	buf_finish(&subject);
	buf_finish(&body);
	return snippet;
}

void snippet_get(struct call *c)
{
	struct wanted *w = mem_zalloc(sizeof(*w));

	arena_init(&w->arena);
	collect(w, call_arg(c, "filter", JSON_OBJECT), 0);
	(void)json_object_set(c->args, "ids", json_object_get(c->args, "emailIds"));
	call_get(c, &(struct getting){ .put = put_snippet, .ctx = w });
	(void)json_object_del(c->out, "state");
	arena_finish(&w->arena);
	mem_free(w);
}
