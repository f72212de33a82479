/* search/segment_find.c - finds the messages of a segment that contain a text (segment.h).
 *
 * A message must have each token of the text (terms.h).  The first token may be the end of a longer one in the message,
 * and the last may be the start of one.  So only the first needs a scan of the whole dictionary. */
#include "lib/base/mem.h"
#include "mime/noise.h"
#include "search/index.h"
#include "search/postings.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

/* The rest would hardly narrow the search further; ours. */
#define TEXT_LEN_MAX 128u /* bytes */
#define GRAMS_MAX    16u  /* of a token */

struct term_lookup {
	const struct segment *segment;
	unsigned places, proving_places;
	struct buf terms, lists;
	uint32_t *numbers;
	uint8_t *token, *gram; /* the verdicts on the current ones */
	struct failure why;    /* after a failure, nothing more is read */
};

/* The terms that are looked for. */
struct term_pattern {
	enum term_tag tag;
	struct view text;
	bool at_start, at_end; /* of the term's text */
};

/* One pattern. ----------------------------------------------------------------------------------------------------- */

static bool matches(const struct term_pattern *p, struct view term)
{
	const bool is_word = term.at[0] > TAG_GRAM;
	const struct view text = view_from(view_of(term.at, term.len - 1), !is_word);

	if ((is_word ? TAG_NONE : term.at[0]) != p->tag || text.len < p->text.len)
		return false;
	if (p->at_end)
		return view_equal(p->at_start ? text : view_from(text, text.len - p->text.len), p->text);
	return p->at_start ? view_starts(text, p->text) : view_search(text, 0, p->text) != SIZE_MAX;
}

/* With `pad` 0, returns the least segment_prefix of a matching term; with UINT8_MAX, the greatest. */
static uint32_t bound_of(const struct term_pattern *p, uint8_t pad)
{
	const uint32_t prefix = segment_prefix(p->at_start ? p->text : VIEW_NONE, pad);

	if (p->tag != TAG_NONE)
		return (uint32_t)p->tag << 24 | prefix >> 8;
	return prefix ? prefix : (TAG_GRAM + 1u) << 24;
}

static bool add_entry(struct term_lookup *l, const struct segment_entry *e, uint8_t *verdicts)
{
	const uint8_t places = e->term.at[e->term.len - 1];
	const bool proves =
		(places & l->proving_places) && e->term.at[0] != TAG_UNINDEXED && e->term.at[0] != TAG_NOISE;

	if (!(places & l->places))
		return true;
	if (!postings_get(e->numbers, l->numbers, e->count, l->segment->n_messages))
		return false;
	for (uint32_t i = 0; i < e->count; i++)
		verdicts[l->numbers[i]] |= proves ? VERDICT_PROVEN : VERDICT_POSSIBLE;
	return true;
}

static void scan_block(struct term_lookup *l, uint32_t block, const struct term_pattern *p, uint8_t *verdicts)
{
	struct view terms, lists;
	struct segment_entry e;
	size_t hit;

	if (segment_read_block(l->segment, block, &l->terms, &l->why) != FAIL_NONE)
		return;
	terms = buf_view(&l->terms);
	hit = view_search(terms, 0, p->text);
	if (hit == SIZE_MAX || segment_read_block(l->segment, block + 1, &l->lists, &l->why) != FAIL_NONE)
		return;
	for (lists = buf_view(&l->lists); hit != SIZE_MAX && terms.len > 0;) {
		const bool is_valid = segment_entry_cut(&terms, &lists, &e);
		const size_t end = l->terms.len - terms.len;

		if (!is_valid || (hit < end && matches(p, e.term) && !add_entry(l, &e, verdicts))) {
			(void)segment_invalid_entry(&l->why);
			return;
		}
		if (hit < end)
			hit = view_search(buf_view(&l->terms), end, p->text);
	}
}

/* Raises the verdicts of the messages that have a matching term. */
static void add_matches(struct term_lookup *l, struct term_pattern p, uint8_t *verdicts)
{
	const struct segment *s = l->segment;
	const uint32_t low = bound_of(&p, 0), high = bound_of(&p, UINT8_MAX);

	for (uint32_t i = 0; i < s->n_blocks && s->blocks[i].first <= high && l->why.class == FAIL_NONE; i += 2)
		if (i + 2 == s->n_blocks || s->blocks[i + 2].first >= low)
			scan_block(l, i, &p, verdicts);
}

/* A text. ---------------------------------------------------------------------------------------------------------- */

/* Lowers each verdict to that in `other`.  False: no message is left. */
static bool intersect(uint8_t *verdicts, const uint8_t *other, uint32_t n)
{
	uint8_t any = 0;

	for (uint32_t i = 0; i < n; i++) {
		verdicts[i] &= other[i];
		any |= verdicts[i];
	}
	return any != 0;
}

/* Sets l->token.  Several grams prove nothing, since they may be apart. */
static void find_grams(struct term_lookup *l, struct search_token t)
{
	const uint32_t n = l->segment->n_messages;

	for (unsigned i = 0; t.text.len > 0 && i < GRAMS_MAX; i++) {
		bool is_short;
		const struct view gram = terms_cut_gram(&t, &is_short);

		if (i == 0)
			memset(l->token, t.text.len == 0 ? VERDICT_PROVEN : VERDICT_POSSIBLE, n);
		memset(l->gram, VERDICT_ABSENT, n);
		add_matches(l, (struct term_pattern){ TAG_GRAM, gram, !is_short, !is_short }, l->gram);
		if (!intersect(l->token, l->gram, n))
			return;
	}
}

/* Sets l->token.  A word that may go on in the message may be part of a code there. */
static void find_token(struct term_lookup *l, struct search_token t, bool at_start, bool at_end)
{
	memset(l->token, VERDICT_ABSENT, l->segment->n_messages);
	if (t.kind == CHARACTER_TOKEN)
		add_matches(l, (struct term_pattern){ TAG_CHARACTER, t.text, true, true }, l->token);
	else if (t.kind != WORD_TOKEN || !at_start || !at_end)
		find_grams(l, t);
	if (t.kind == WORD_TOKEN)
		add_matches(l, (struct term_pattern){ TAG_NONE, t.text, at_start, at_end }, l->token);
}

static void find_text(struct term_lookup *l, struct view folded, uint8_t *out)
{
	const uint32_t n = l->segment->n_messages;
	struct view rest = folded;
	const bool is_one_token = terms_cut_token(&rest).text.len == folded.len;

	memset(out, is_one_token ? VERDICT_PROVEN : VERDICT_POSSIBLE, n);
	for (rest = view_head(folded, TEXT_LEN_MAX); rest.len > 0;) {
		const struct search_token t = terms_cut_token(&rest);

		if (t.kind == BLANK_TOKEN)
			continue;
		find_token(l, t, t.text.at != folded.at, rest.len > 0);
		if (!intersect(out, l->token, n))
			break;
	}
	add_matches(l, (struct term_pattern){ TAG_UNINDEXED, VIEW(""), true, true }, out);
}

/* Noise is not indexed, so the messages in whose noise the text would be found have to be read. */
static void add_noisy(struct term_lookup *l, const struct search_text *text, uint8_t *out)
{
	uint8_t name[WORD_LEN_MAX];
	size_t len = 0;

	for (; len < text->field.len && len < sizeof(name) && text->field.at[len] < 0x80; len++)
		name[len] = ascii_lower(text->field.at[len]);
	if (text->in_body ? noise_is_searched(text->folded) : !text->in_summary)
		add_matches(l, (struct term_pattern){ TAG_NOISE, view_of(name, len), .at_start = true }, out);
}

static void choose_places(struct term_lookup *l, const struct search_text *text)
{
	if (text->in_body)
		l->proving_places |= text->is_loose ? IN_LOOSE_BODY : IN_BODY;
	if (text->in_headers)
		l->proving_places |= text->is_loose ? IN_VISIBLE_HEADER : IN_HEADER;
	l->places = l->proving_places;
	if (!text->in_body) /* the search names a field, which may be any */
		l->places = IN_HEADER | IN_VISIBLE_HEADER | IN_OTHER_HEADER;
	else if (!view_is_ascii(text->folded))
		l->places |= IN_GUESSED_BODY;
}

enum fail segment_find(struct segment *s, const struct search_text *text, uint8_t *out, struct failure *why)
{
	const size_t n = (size_t)s->n_messages + 1;
	struct term_lookup l = { s, .numbers = mem_array(n, sizeof(uint32_t)), .token = mem_alloc(n),
				 .gram = mem_alloc(n) };

	buf_init(&l.terms, SIZE_MAX);
	buf_init(&l.lists, SIZE_MAX);
	choose_places(&l, text);
	find_text(&l, text->folded, out);
	add_noisy(&l, text, out);
	buf_finish(&l.terms);
	buf_finish(&l.lists);
	mem_free(l.numbers);
	mem_free(l.token);
	mem_free(l.gram);
	return l.why.class == FAIL_NONE ? FAIL_NONE : fail_with(why, l.why.class, "%s", l.why.text);
}
