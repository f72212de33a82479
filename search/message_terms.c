#include "search/message_terms.h"

#include "lib/base/limits.h"
#include "mime/accents.h"
#include "mime/field.h"
#include "mime/noise.h"
#include "mime/text.h"
#include "mime/text_reader.h"
#include "search/term_set.h"
#include "search/terms.h"

#include "lib/base/banned.h"

#define ASCII_END 0x80u

struct collector {
	struct text_reader reader;         /* first: it is cast back */
	struct term_set terms;             /* the values are places */
	uint8_t characters[UINT8_MAX + 1]; /* the places of each byte */
	uint8_t place, loose_place;        /* of the text that is being read; 0: none */
	const atomic_bool *stop;
	bool keeps_noise, has_noise; /* the former: it is cut into tokens as other text is */
	bool has_given_up;
};

void parsed_message_init(struct parsed_message *m, struct view bytes)
{
	m->bytes = bytes;
	buf_init(&m->summary, MIME_SUMMARY_MAX);
	buf_init(&m->texts, MIME_SUMMARY_MAX);
	summary_build(bytes, &m->summary, &m->texts);
}

void parsed_message_finish(struct parsed_message *m)
{
	buf_finish(&m->texts);
	buf_finish(&m->summary);
}

/* One text. -------------------------------------------------------------------------------------------------------- */

static void add_tagged(struct collector *c, enum term_tag tag, struct view text, uint8_t places)
{
	uint8_t key[1 + WORD_LEN_MAX];

	key[0] = (uint8_t)tag;
	memcpy(key + 1, text.at, text.len);
	term_set_add(&c->terms, view_of(key, 1 + text.len))->value |= places;
}

static void add_text(struct collector *c, struct view text, uint8_t places)
{
	if (places == 0)
		return;
	for (size_t i = 0; i < text.len; i++)
		c->characters[text.at[i]] |= places;
	while (text.len > 0) {
		struct search_token t;

		if (terms_is_separator(text.at[0])) {
			text = view_from(text, 1);
			continue;
		}
		t = terms_cut_token(&text);
		if (t.kind == WORD_TOKEN)
			term_set_add(&c->terms, t.text)->value |= places;
		while ((t.kind == CODE_TOKEN || t.kind == IDEOGRAPHS_TOKEN) && t.text.len > 0)
			add_tagged(c, TAG_GRAM, terms_cut_gram(&t, NULL), places);
	}
}

/* True if the message is left unindexed. */
static bool gives_up(struct collector *c)
{
	c->has_given_up |= c->terms.keys.len + (size_t)2 * c->terms.n > MESSAGE_TERMS_LEN_MAX || atomic_load(c->stop);
	return c->has_given_up;
}

static void add_signal(struct collector *c, struct buf *text, size_t len, uint8_t places)
{
	if (places != 0 && !c->keeps_noise && noise_blank(text, len)) {
		add_tagged(c, TAG_NOISE, VIEW(""), places);
		c->has_noise = true;
	}
	add_text(c, view_sub(buf_view(text), 0, len), places);
}

/* Takes the first `len` bytes, and may overwrite them. */
static bool collect(struct collector *c, struct buf *text, size_t len)
{
	const struct view folded = view_sub(buf_view(text), 0, len);
	struct buf loose;

	buf_init(&loose, len);
	if (!view_is_ascii(folded))
		buf_put(&loose, folded);
	if (accents_strip(&loose)) {
		add_signal(c, text, len, c->place);
		add_signal(c, &loose, loose.len, c->loose_place);
	} else {
		add_signal(c, text, len, c->place | c->loose_place);
	}
	buf_finish(&loose);
	return gives_up(c);
}

/* The parts of a message. ------------------------------------------------------------------------------------------ */

static bool take_header(struct text_reader *r, struct buf *window)
{
	return collect((struct collector *)r, window, window->len);
}

/* Leaves an unfinished word or run in the window. */
static bool take_chunk(struct text_reader *r, struct buf *window)
{
	struct collector *c = (struct collector *)r;
	const size_t len = r->is_last_chunk ? window->len : noise_finished_len(buf_view(window));

	c->has_given_up |= window->len - len > NOISE_UNBROKEN_MAX;
	if (len > 0 && !collect(c, window, len))
		buf_consume(window, len);
	return c->has_given_up;
}

static bool take_ascii(struct text_reader *r, struct view text)
{
	r->ambiguous |= text_is_unsure(text);
	return text_reader_fold_ascii(r, text);
}

static void set_places(struct collector *c, uint8_t place, uint8_t loose_place)
{
	c->place = place;
	c->loose_place = loose_place;
}

/* HEADER finds any string in noise, and so has to read the messages that have some in that field. */
static void name_noisy_fields(struct collector *c, struct view header)
{
	struct buf text;
	struct field f;

	buf_init(&text, SIZE_MAX);
	for (size_t at = 0; field_next(header, &at, &f); buf_clear(&text)) {
		mime_header_values(f.whole, f.name, &text);
		(void)accents_strip(&text); /* that only lengthens runs */
		if (!noise_blank(&text, text.len))
			continue;
		buf_clear(&text);
		text_fold_utf8(f.name, &text);
		add_tagged(c, TAG_NOISE, view_sub(buf_view(&text), 0, WORD_LEN_MAX), IN_OTHER_HEADER);
	}
	buf_finish(&text);
}

/* SUBJECT, FROM and similar keys are matched against these, with their noise. */
static void collect_summary_texts(struct collector *c, const struct parsed_message *m)
{
	struct summary_texts texts;
	struct buf text;

	if (summary_texts_open(buf_view(&m->texts), &texts) != FAIL_NONE)
		return;
	set_places(c, IN_OTHER_HEADER, IN_OTHER_HEADER);
	c->keeps_noise = true;
	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < SUMMARY_TEXTS; i++, buf_clear(&text)) {
		buf_put(&text, texts.text[i]);
		(void)collect(c, &text, text.len);
	}
	buf_finish(&text);
	c->keeps_noise = false;
}

static void collect_headers(struct collector *c, const struct parsed_message *m, const struct summary *summary)
{
	c->reader = (struct text_reader){ .take = take_header };
	set_places(c, IN_HEADER, IN_OTHER_HEADER);
	(void)headers_read(m->bytes, summary, &c->reader);
	c->reader.visible_only = true;
	set_places(c, 0, IN_VISIBLE_HEADER);
	(void)headers_read(m->bytes, summary, &c->reader);
	if (c->has_noise)
		name_noisy_fields(c, header_of_message(view_sub(m->bytes, 0, MIME_HEADER_MAX)));
	collect_summary_texts(c, m);
}

static void collect_body(struct collector *c, const struct parsed_message *m, const struct summary *summary)
{
	c->reader = (struct text_reader){ take_chunk, take_ascii, .ascii = true, .keeps_max = NOISE_UNBROKEN_MAX };
	set_places(c, IN_BODY, IN_LOOSE_BODY);
	if (texts_read(m->bytes, summary, &c->reader) || !c->reader.ambiguous)
		return;
	c->reader.ascii = false;
	set_places(c, IN_GUESSED_BODY, IN_GUESSED_BODY);
	(void)texts_read(m->bytes, summary, &c->reader);
}

/* The list. -------------------------------------------------------------------------------------------------------- */

/* Each combination of places is a term of its own, so those are left out that no search needs. */
static uint8_t needed_places(uint32_t places)
{
	if ((places & IN_BODY) && (places & IN_LOOSE_BODY))
		places &= ~(uint32_t)IN_GUESSED_BODY;
	if (places & (IN_HEADER | IN_VISIBLE_HEADER))
		places &= ~(uint32_t)IN_OTHER_HEADER;
	return (uint8_t)places;
}

static void put_list(const struct term_set *terms, struct buf *out)
{
	for (uint32_t i = 0; i < terms->n; i++) {
		const struct view key = term_set_key(terms, i);

		buf_putc(out, (uint8_t)(key.len + 1));
		buf_put(out, key);
		buf_putc(out, needed_places(terms->entries[i].value));
	}
}

void message_terms_put(const struct parsed_message *m, const atomic_bool *stop, struct buf *out)
{
	struct collector c = { .stop = stop };
	struct summary summary;

	if (summary_open(buf_view(&m->summary), &summary) == FAIL_NONE) {
		collect_headers(&c, m, &summary);
		collect_body(&c, m, &summary);
	}
	for (uint8_t byte = ' ' + 1; byte < ASCII_END; byte++)
		if (c.characters[byte])
			add_tagged(&c, TAG_CHARACTER, view_of(&byte, 1), c.characters[byte]);
	if (gives_up(&c))
		buf_put(out, TERMS_UNINDEXED);
	else
		put_list(&c.terms, out);
	term_set_finish(&c.terms);
}
