/* mime/ordering.c - the binary format of an ordering.
 *
 * Integers are big-endian:
 *
 *      0  4  magic "PHO1": the last byte is the version
 *      4  8  the instant of the Date field, signed; -2^63 if there is none
 *     12  8  id of the message
 *     20  8  id of its base subject
 *     28 16  id of its thread
 *     44  4  n: references; the highest bit is set for a reply
 *     48 24  end offsets of the six texts (enum ordering_text); the first text starts after the references
 *     72 8n  ids of the references
 *            the texts, in that order, up to the end
 *
 * An ordering is a function of the header: any change to a field's content requires a new version, here or of the whole
 * cache.  A thread id must never change, because clients store it (RFC 8474 5.2).  So it is a hash of the subject in
 * its registered charset, whatever readers are shown. */
#include "mime/ordering.h"

#include <assert.h>
#include <xxhash.h>

#include "lib/base/limits.h"
#include "mime/address.h"
#include "mime/date.h"
#include "mime/field.h"
#include "mime/text.h"
#include "mime/words.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define REFERENCES_AT 44u
#define ENDS_AT       48u
#define HEAD_LEN      (ENDS_AT + 4 * ORDERING_TEXTS)
#define REPLY_BIT     (1u << 31)
#define ID_LEN        8u

static const struct view magic = { (const uint8_t *)"PHO1", 4 };

/* Fields. ---------------------------------------------------------------------------------------------------------- */

enum wanted { W_DATE, W_SUBJECT, W_FROM, W_TO, W_CC, W_MESSAGE_ID, W_IN_REPLY_TO, W_REFERENCES, W_FIELDS };

/* Finds the raw value of the first of each field; .at is NULL if there is none. */
static void find_fields(struct view header, struct view found[W_FIELDS])
{
	static const char *const names[W_FIELDS] = { "Date", "Subject",    "From",        "To",
						     "Cc",   "Message-ID", "In-Reply-To", "References" };
	struct field f;
	size_t at = 0;

	header = view_sub(header, 0, MIME_HEADER_MAX);
	while (field_next(header, &at, &f)) {
		if (f.name.len == 0 || !is_one_of(f.name.at[0], VIEW("DSFTCMIRdsftcmir")))
			continue;
		for (unsigned i = 0; i < W_FIELDS; i++)
			if (!found[i].at && view_equal_nocase(f.name, view_str(names[i])))
				found[i] = f.value;
	}
}

/* Message ids. ----------------------------------------------------------------------------------------------------- */

static uint64_t id_of(struct view text)
{
	uint64_t hash = XXH3_64bits(text.at, text.len);

	return hash ? hash : 1;
}

/* Reads a [msg-id] from after its "<" to its ">", without quotes, comments and whitespace.  False: it is invalid. */
static bool read_id(struct view *v, struct buf *id)
{
	bool has_at = false;

	buf_clear(id);
	for (;;) {
		uint8_t c;

		lex_skip(v, NULL);
		if (v->len == 0 || v->at[0] == '<')
			return false;
		c = v->at[0];
		if (c == '"') {
			lex_quoted(v, id);
			continue;
		}
		*v = view_from(*v, 1);
		if (c == '>')
			return has_at;
		has_at |= c == '@';
		buf_putc(id, c);
	}
}

/* Returns the next id in a field value, or 0. */
static uint64_t next_id(struct view *v, struct buf *scratch)
{
	while (v->len > 0) {
		*v = view_from(*v, view_find(*v, 0, '<') + 1);
		if (v->len > 0 && read_id(v, scratch))
			return id_of(buf_view(scratch));
	}
	return 0;
}

struct references {
	uint64_t at[ORDERING_REFERENCES_MAX];
	uint32_t n;
};

static void add_reference(struct references *r, uint64_t id)
{
	if (r->n == ORDERING_REFERENCES_MAX) {
		memmove(&r->at[1], &r->at[2], (ORDERING_REFERENCES_MAX - 2) * sizeof(*r->at));
		r->n--;
	}
	r->at[r->n++] = id;
}

/* RFC 5256 3 REFERENCES (1): without a valid id in References, the first of In-Reply-To counts. */
static void find_references(const struct view *fields, struct references *r, struct buf *scratch)
{
	struct view v = fields[W_REFERENCES];
	uint64_t id;

	while ((id = next_id(&v, scratch)))
		add_reference(r, id);
	if (r->n > 0)
		return;
	v = fields[W_IN_REPLY_TO];
	if ((id = next_id(&v, scratch)))
		add_reference(r, id);
}

bool ordering_has_references(struct view header)
{
	struct view fields[W_FIELDS] = { VIEW_NONE };

	find_fields(header, fields);
	return fields[W_IN_REPLY_TO].at || fields[W_REFERENCES].at;
}

uint64_t ordering_in_reply_to(struct view header)
{
	struct view fields[W_FIELDS] = { VIEW_NONE };
	struct buf scratch;
	uint64_t id;

	find_fields(header, fields);
	buf_init(&scratch, (size_t)4 * MIME_HEADER_MAX);
	id = next_id(&fields[W_IN_REPLY_TO], &scratch);
	buf_finish(&scratch);
	return id;
}

/* Texts. ----------------------------------------------------------------------------------------------------------- */

/* Collapses each run of whitespace to one space. */
static void pack_blanks(struct buf *text)
{
	for (size_t i = 0; i < text->len; i++)
		if (is_one_of(text->at[i], VIEW("\t\r\n")))
			text->at[i] = ' ';
	mime_join_blanks(text, 0);
}

static void put_subject(struct view value, void (*decode)(struct view, struct buf *), struct buf *decoded,
			struct buf *out)
{
	struct buf raw;

	buf_init(&raw, MIME_HEADER_MAX);
	field_unfold(value, &raw);
	buf_clear(decoded);
	buf_clear(out);
	decode(buf_view(&raw), decoded);
	text_title_utf8(buf_view(decoded), out);
	pack_blanks(out);
	buf_finish(&raw);
}

static void put_mailbox(const struct first_address *a, struct buf *out)
{
	text_title_utf8(buf_view(&a->mailbox), out);
}

/* RFC 5957 3: a group has no host. */
static void put_display(const struct first_address *a, struct buf *decoded, struct buf *out)
{
	buf_clear(decoded);
	words_decode(buf_view(&a->name), decoded);
	if (decoded->len == 0) {
		buf_put(decoded, buf_view(&a->mailbox));
		if (!a->is_group)
			buf_putc(decoded, '@');
		buf_put(decoded, buf_view(&a->host));
	}
	text_title_utf8(buf_view(decoded), out);
}

/* Truncates at a character boundary, so that the text stays valid. */
static void put_text(uint8_t *head, enum ordering_text which, struct view text, struct buf *out)
{
	buf_put(out, view_head(text, ORDERING_TEXT_MAX));
	put_be32(head + ENDS_AT + (size_t)4 * which, (uint32_t)out->len);
}

/* Builds the sort texts of a field's first address. */
static void build_address(struct view value, struct buf *mailbox, struct buf *display, struct buf *decoded)
{
	struct first_address a;

	if (!value.at)
		return;
	first_address_init(&a);
	if (address_first(value, &a)) {
		put_mailbox(&a, mailbox);
		if (display)
			put_display(&a, decoded, display);
	}
	first_address_finish(&a);
}

static void build_texts(const struct view *fields, struct view subject, uint8_t *head, struct buf *out)
{
	struct buf texts[ORDERING_TEXTS], decoded;

	buf_init(&decoded, (size_t)4 * MIME_HEADER_MAX);
	for (unsigned i = 0; i < ORDERING_TEXTS; i++)
		buf_init(&texts[i], (size_t)16 * MIME_HEADER_MAX);
	build_address(fields[W_FROM], &texts[ORDERING_FROM], &texts[ORDERING_DISPLAYFROM], &decoded);
	build_address(fields[W_TO], &texts[ORDERING_TO], &texts[ORDERING_DISPLAYTO], &decoded);
	build_address(fields[W_CC], &texts[ORDERING_CC], NULL, &decoded);
	for (unsigned i = 0; i < ORDERING_TEXTS; i++)
		put_text(head, i, i == ORDERING_SUBJECT ? subject : buf_view(&texts[i]), out);
	for (unsigned i = 0; i < ORDERING_TEXTS; i++)
		buf_finish(&texts[i]);
	buf_finish(&decoded);
}

/* The whole ordering. ---------------------------------------------------------------------------------------------- */

/* Messages of a thread share their subject and their oldest reference, which is the thread's first message.  A message
 * without any id is a thread of its own. */
static void put_thread(uint64_t oldest, struct view subject, struct view header, uint8_t *out)
{
	XXH3_state_t *state = XXH3_createState();
	XXH128_canonical_t hash;
	uint8_t id[ID_LEN];

	assert(state);
	put_be64(id, oldest);
	XXH3_128bits_reset(state);
	XXH3_128bits_update(state, id, sizeof(id));
	if (oldest)
		XXH3_128bits_update(state, subject.at, subject.len);
	else
		XXH3_128bits_update(state, header.at, header.len);
	XXH128_canonicalFromHash(&hash, XXH3_128bits_digest(state));
	XXH3_freeState(state);
	memcpy(out, hash.digest, THREAD_ID_LEN);
}

void ordering_build(struct view header, struct buf *out)
{
	struct view fields[W_FIELDS] = { VIEW_NONE }, subject, own;
	struct references references = { .n = 0 };
	struct buf scratch, title, octets;
	uint8_t head[HEAD_LEN] = { 0 };
	bool is_reply = false;
	uint64_t id;

	find_fields(header, fields);
	buf_init(&scratch, (size_t)4 * MIME_HEADER_MAX);
	buf_init(&title, (size_t)16 * MIME_HEADER_MAX);
	buf_init(&octets, ORDERING_LEN_MAX);
	find_references(fields, &references, &scratch);
	own = fields[W_MESSAGE_ID];
	id = next_id(&own, &scratch);
	put_subject(fields[W_SUBJECT], words_decode, &scratch, &title);
	subject = subject_base(buf_view(&title), &is_reply);

	memcpy(head, magic.at, magic.len);
	put_be64(head + 4, (uint64_t)(fields[W_DATE].at ? date_instant(fields[W_DATE]) : INT64_MIN));
	put_be64(head + 12, id);
	put_be64(head + 20, subject.len ? id_of(subject) : 0);
	put_be32(head + REFERENCES_AT, references.n | (is_reply ? REPLY_BIT : 0));
	buf_put(&octets, view_of(head, HEAD_LEN));
	for (uint32_t i = 0; i < references.n; i++)
		buf_put_be64(&octets, references.at[i]);
	build_texts(fields, subject, head, &octets);
	put_subject(fields[W_SUBJECT], words_decode_registered, &scratch, &title);
	put_thread(references.n ? references.at[0] : id, subject_base(buf_view(&title), &is_reply), header, head + 28);
	assert(buf_fits(&octets));
	memcpy(octets.at, head, HEAD_LEN);
	buf_put(out, buf_view(&octets));
	buf_finish(&octets);
	buf_finish(&title);
	buf_finish(&scratch);
}

enum fail ordering_open(struct view octets, struct ordering *out)
{
	struct ordering o;
	uint32_t references;
	size_t at;

	if (octets.len < HEAD_LEN || !view_starts(octets, magic))
		return FAIL_CORRUPT;
	references = get_be32(octets.at + REFERENCES_AT);
	o.is_reply = references & REPLY_BIT;
	o.references = references & ~REPLY_BIT;
	at = HEAD_LEN + (size_t)ID_LEN * o.references;
	if (at > octets.len)
		return FAIL_CORRUPT;
	o.sent = (int64_t)get_be64(octets.at + 4);
	o.id = get_be64(octets.at + 12);
	o.subject = get_be64(octets.at + 20);
	o.thread = view_sub(octets, 28, THREAD_ID_LEN);
	o.reference_octets = view_sub(octets, HEAD_LEN, at - HEAD_LEN);
	for (unsigned i = 0; i < ORDERING_TEXTS; i++) {
		size_t end = get_be32(octets.at + ENDS_AT + (size_t)4 * i);

		if (end < at || end > octets.len)
			return FAIL_CORRUPT;
		o.text[i] = view_sub(octets, at, end - at);
		at = end;
	}
	*out = o;
	return at == octets.len ? FAIL_NONE : FAIL_CORRUPT;
}

uint64_t ordering_reference(const struct ordering *o, uint32_t i)
{
	assert(i < o->references);
	return get_be64(o->reference_octets.at + (size_t)ID_LEN * i);
}

/* Topics. ---------------------------------------------------------------------------------------------------------- */

/* Only the start counts, because prefixes shift the point at which a long subject is truncated. */
uint64_t ordering_topic(const struct ordering *o)
{
	return id_of(view_sub(subject_topic(o->text[ORDERING_SUBJECT]), 0, ORDERING_TEXT_MAX / 2));
}

void ordering_topic_thread(const struct ordering *o, uint8_t out[THREAD_ID_LEN])
{
	const struct view base = o->text[ORDERING_SUBJECT], topic = subject_topic(base);

	if (o->references > 0 && topic.len < base.len)
		put_thread(ordering_reference(o, 0), topic, VIEW_NONE, out);
	else
		memcpy(out, o->thread.at, THREAD_ID_LEN);
}
