/* mailbox/parts.c - cuts a message into pieces, and joins them again.
 *
 * (P1) A piece is decoded only if encoding it again gives the same bytes.  Any other body is stored as it came.
 * (P2) No piece is empty.
 * (P3) The pieces of a message stand for at most OBJECT_LEN_MAX bytes, however often they name one blob. */
#include "mailbox/parts.h"

#include <assert.h>
#include <stdckdint.h>

#include "lib/base/array.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/seal/seal_piece.h"
#include "mailbox/seal/sender_label.h"
#include "objstore/cold.h"
#include "objstore/promise.h"

#include "lib/base/banned.h"

#define INDEX_DIGITS   3u
#define PIECE_NAME_MAX 96u          /* bytes */
#define BLOCK_DIGITS   4096u        /* base64 characters that are encoded or decoded at a time */
#define KEPT_MIN       (256u << 10) /* bytes of a piece that is worth keeping in memory */
#define TRAILER_MAX    4096u /* bytes that may follow the base64 in its body, such as a mailing list's footer; ours */

/* The bytes that may separate lines of base64, and their letters in a name. */
static const char separator_bytes[] = "\r\n \t", separator_letters[] = "rnst";

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Pieces. ---------------------------------------------------------------------------------------------------------- */

/* Translates the start of `text` into `out`, as tr(1) does, up to the first byte that is not in `from`. */
static void translate(struct view text, const char *from, const char *to, char out[PIECE_SEPARATOR_MAX + 1])
{
	size_t n = 0, at;

	while (n < smaller(text.len, PIECE_SEPARATOR_MAX) && (at = view_find(view_str(from), 0, text.at[n]), from[at]))
		out[n++] = to[at];
	out[n] = '\0';
}

struct view piece_separator(const struct message_piece *p)
{
	return p->separator[0] ? view_str(p->separator) : VIEW("\r\n");
}

uint64_t piece_content_size(const struct message_piece *p)
{
	return p->plain_size ? p->plain_size : p->size;
}

static void put_piece_name(struct buf *b, size_t index, const struct message_piece *p)
{
	char letters[PIECE_SEPARATOR_MAX + 1];

	buf_printf(b, "%03zx,S=", index);
	buf_decimal(b, p->size);
	if (p->plain_size) {
		buf_puts(b, ",P=");
		buf_decimal(b, p->plain_size);
		buf_puts(b, ",K=");
		buf_hex(b, view_of(p->key.at, sizeof(p->key.at)));
	}
	if (!p->width)
		return;
	buf_puts(b, ",W=");
	buf_decimal(b, p->width);
	if (!view_equal(piece_separator(p), VIEW("\r\n"))) {
		translate(piece_separator(p), separator_bytes, separator_letters, letters);
		buf_printf(b, ",E=%s", letters);
	}
	if (p->is_unpadded && piece_content_size(p) % 3)
		buf_puts(b, ",U");
}

static bool parse_field(struct view field, struct view key, uint64_t *out)
{
	return view_starts(field, key) && view_decimal(view_from(field, key.len), OBJECT_LEN_MAX, out) && *out > 0;
}

static bool parse_key(struct view field, struct seal_key_id *out)
{
	struct buf id = { .at = out->at, .room = sizeof(out->at), .max = sizeof(out->at) };

	return view_starts(field, VIEW("K=")) && buf_unhex(&id, view_from(field, 2)) && !seal_key_id_is_none(out);
}

bool piece_parse(const struct tree_entry *e, unsigned index, struct message_piece *out)
{
	struct view rest = view_from(e->name, INDEX_DIGITS + 1);
	struct message_piece p = { .blob = e->id };
	uint8_t bytes[PIECE_NAME_MAX];
	struct buf name = { .at = bytes, .room = sizeof(bytes), .max = sizeof(bytes) };

	if (e->is_tree || index >= MESSAGE_PIECES_MAX || !parse_field(view_cut(&rest, ','), VIEW("S="), &p.size))
		return false;
	if (view_starts(rest, VIEW("P=")) &&
	    !(parse_field(view_cut(&rest, ','), VIEW("P="), &p.plain_size) && parse_key(view_cut(&rest, ','), &p.key)))
		return false;
	if (rest.len && !parse_field(view_cut(&rest, ','), VIEW("W="), &p.width))
		return false;
	if (view_starts(rest, VIEW("E=")))
		translate(view_from(view_cut(&rest, ','), 2), separator_letters, separator_bytes, p.separator);
	p.is_unpadded = rest.len > 0;
	put_piece_name(&name, index, &p);
	if (!view_equal(buf_view(&name), e->name))
		return false;
	*out = p;
	return true;
}

uint64_t piece_length(const struct message_piece *p)
{
	const uint64_t size = piece_content_size(p), digits = p->is_unpadded ? (4 * size + 2) / 3 : (size + 2) / 3 * 4;

	return p->width ? digits + (digits - 1) / p->width * piece_separator(p).len : size;
}

/* Gives any range of the base64 of `content`, without encoding all of it. */
struct encoder {
	struct view content;
	struct buf block; /* its characters from `block_at` on */
	uint64_t block_at;
};

static void put_digits(struct encoder *e, uint64_t at, uint64_t len, struct buf *out)
{
	while (len > 0) {
		struct view digits;

		if (at >= e->block_at + e->block.len) {
			e->block_at = at - at % 4;
			buf_clear(&e->block);
			buf_base64(&e->block, view_sub(e->content, at / 4 * 3, (size_t)BLOCK_DIGITS / 4 * 3));
		}
		digits = view_sub(buf_view(&e->block), at - e->block_at, len);
		buf_put(out, digits);
		at += digits.len;
		len -= digits.len;
	}
}

/* Appends the bytes from `at` to `end` of what the piece stands for. */
static void piece_expand(const struct message_piece *p, struct view content, uint64_t at, uint64_t end, struct buf *out)
{
	uint8_t block[BLOCK_DIGITS];
	struct encoder e = { content, { .at = block, .room = sizeof(block), .max = sizeof(block) }, 0 };
	struct view separator = piece_separator(p);
	uint64_t pitch = p->width + separator.len;

	assert(content.len == piece_content_size(p) && end <= piece_length(p));
	if (!p->width) {
		buf_put(out, view_sub(content, at, end - at));
		return;
	}
	if (!buf_reserve(out, end - at))
		return;
	while (at < end) {
		uint64_t column = at % pitch, len = smaller((column < p->width ? p->width : pitch) - column, end - at);

		if (column < p->width)
			put_digits(&e, at / pitch * p->width + column, len, out);
		else
			buf_put(out, view_sub(separator, column - p->width, len));
		at += len;
	}
}

/* Decoding. -------------------------------------------------------------------------------------------------------- */

static size_t count_digits(struct view text)
{
	static const bool is_digit[256] = {
		['0' ... '9'] = true, ['A' ... 'Z'] = true, ['a' ... 'z'] = true, ['+'] = true, ['/'] = true
	};
	size_t n = 0;

	while (n < text.len && is_digit[text.at[n]])
		n++;
	return n;
}

/* Takes the width and the separator from the first line. */
static void measure_lines(struct view text, struct message_piece *p)
{
	p->width = count_digits(text);
	while (p->width < text.len && text.at[p->width] == '=')
		p->width++;
	translate(view_from(text, p->width), separator_bytes, separator_bytes, p->separator);
	if (!count_digits(view_from(text, p->width + strlen(p->separator))))
		p->separator[0] = '\0'; /* a single line */
}

/* Decodes the digits in `block`, and empties it.  Only the last block may lack a multiple of four. */
static void decode_block(struct buf *block, struct buf *content)
{
	bool is_base64;

	block->len -= block->len % 4 == 1; /* six bits are no byte */
	buf_put(block, view_sub(VIEW("=="), 0, -block->len % 4));
	is_base64 = buf_unbase64(content, buf_view(block));
	assert(is_base64);
	buf_clear(block);
}

/* Decodes lines up to the first that differs from the shape of `p`, including the digits with which it begins. */
static void decode_lines(struct view text, const struct message_piece *p, struct buf *content)
{
	uint8_t bytes[BLOCK_DIGITS];
	struct buf block = { .at = bytes, .room = sizeof(bytes), .max = sizeof(bytes) };
	struct view separator = piece_separator(p);
	bool continues = true;

	for (; continues; text = view_from(text, p->width + separator.len)) {
		struct view digits = view_sub(text, 0, count_digits(view_sub(text, 0, p->width)));

		continues = digits.len == p->width && view_starts(view_from(text, p->width), separator);
		while (digits.len) {
			struct view part = view_sub(digits, 0, BLOCK_DIGITS - block.len);

			buf_put(&block, part);
			digits = view_from(digits, part.len);
			if (block.len == BLOCK_DIGITS)
				decode_block(&block, content);
		}
	}
	decode_block(&block, content);
}

/* (P1) True if `text` begins with what the piece stands for. */
static bool gives_back(const struct message_piece *p, struct view content, struct view text)
{
	uint8_t bytes[BLOCK_DIGITS];
	struct buf block = { .at = bytes, .room = sizeof(bytes), .max = sizeof(bytes) };
	uint64_t length = piece_length(p);
	bool is_same = true;

	for (uint64_t at = 0; at < length && is_same; at += sizeof(bytes)) {
		buf_clear(&block);
		piece_expand(p, content, at, smaller(at + sizeof(bytes), length), &block);
		is_same = view_starts(view_from(text, at), buf_view(&block));
	}
	return is_same;
}

/* Decodes the base64 with which `text` begins.  False if that is not reversible, or leaves too much behind. */
static bool decode(struct view text, struct message_piece *p, struct buf *content)
{
	measure_lines(text, p);
	if (!p->width)
		return false;
	decode_lines(text, p, content);
	p->size = content->len;
	if (!p->size || piece_length(p) + TRAILER_MAX < text.len)
		return false;
	if (gives_back(p, buf_view(content), text))
		return true;
	p->is_unpadded = true;
	return gives_back(p, buf_view(content), text);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* Takes over `blob`. */
static void add_blob(struct parts *parts, struct message_piece p, struct blob *blob)
{
	uint8_t bytes[PIECE_NAME_MAX];
	struct buf name = { .at = bytes, .room = sizeof(bytes), .max = sizeof(bytes) };

	assert(parts->n < MESSAGE_PIECES_MAX);
	p.size = blob->len;
	put_piece_name(&name, parts->n, &p);
	tree_put(&parts->tree, &(struct tree_entry){ false, buf_view(&name), blob->id });
	parts->pieces[parts->n++] = blob;
}

static void add_piece(struct parts *parts, struct message_piece p, struct view content)
{
	if (content.len > 0) /* (P2) */
		add_blob(parts, p, blob_create(content));
}

static struct view skip_space(struct view text)
{
	while (text.len && text.at[0] <= ' ')
		text = view_from(text, 1);
	return text;
}

/* Adds the bytes from `done` to the range, and the range.  Returns the offset of the first byte that is in no piece. */
static size_t add_range(struct parts *parts, struct view message, size_t done, const struct parts_range *r)
{
	static const struct message_piece verbatim;
	struct view body = view_sub(message, r->at, r->len), text = skip_space(body);
	struct message_piece p = { 0 };
	struct buf decoded;
	bool is_decoded;
	size_t at;

	buf_init(&decoded, text.len);
	is_decoded = r->is_base64 && decode(text, &p, &decoded);
	at = r->at + (is_decoded ? body.len - text.len : 0);
	add_piece(parts, verbatim, view_sub(message, done, at - done));
	add_piece(parts, is_decoded ? p : verbatim, is_decoded ? buf_view(&decoded) : body);
	buf_finish(&decoded);
	return at + (is_decoded ? piece_length(&p) : body.len);
}

static struct parts *create_empty(size_t pieces_max)
{
	struct parts *parts = mem_zalloc(sizeof(*parts));

	parts->refs = 1;
	parts->pieces = mem_grow(NULL, pieces_max, sizeof(struct blob *));
	buf_init(&parts->tree, TREE_LEN_MAX);
	return parts;
}

struct parts *parts_create(struct view message, const struct parts_range *ranges, size_t n)
{
	struct parts *parts = create_empty(2 * n + 1);
	size_t done = 0;

	for (size_t i = 0; i < n; i++) {
		assert(ranges[i].at >= done && ranges[i].len > 0 && ranges[i].at + ranges[i].len <= message.len);
		done = add_range(parts, message, done, &ranges[i]);
	}
	add_piece(parts, (struct message_piece){ 0 }, view_from(message, done));
	parts->id = object_id(OBJECT_TREE, buf_view(&parts->tree));
	return parts;
}

struct parts *parts_seal(const struct parts *plain, const struct age_key *public, struct rng *rng)
{
	return parts_seal_labelled(plain, public, VIEW_NONE, rng);
}

struct parts *parts_seal_labelled(const struct parts *plain, const struct age_key *public, struct view label,
				  struct rng *rng)
{
	struct parts *parts = create_empty(plain->n);
	struct view tree = buf_view(&plain->tree);
	struct tree_entry e;
	struct buf blob;
	bool bad = false;

	parts->key = seal_key_id_of(public);
	buf_init(&blob, SIZE_MAX);
	while (tree_next(&tree, &e, &bad)) {
		struct message_piece p;
		const bool is_piece = piece_parse(&e, (unsigned)parts->n, &p);
		const struct blob *content = plain->pieces[parts->n];

		assert(is_piece && !p.plain_size);
		p.plain_size = p.size;
		p.key = parts->key;
		buf_clear(&blob);
		seal_piece_encrypt(view_of(content->at, content->len), public, parts->n == 0 ? label : VIEW_NONE, rng,
				   &blob);
		add_piece(parts, p, buf_view(&blob));
	}
	buf_finish(&blob);
	parts->id = object_id(OBJECT_TREE, buf_view(&parts->tree));
	return parts;
}

struct parts *parts_of_sealed_piece(struct blob *piece, bool is_promised, uint64_t plain_size,
				    const struct seal_key_id *key)
{
	struct parts *parts = create_empty(1);

	assert(piece->len > 0 && plain_size > 0 && !seal_key_id_is_none(key));
	parts->key = *key;
	parts->is_promised = is_promised;
	add_blob(parts, (struct message_piece){ .plain_size = plain_size, .key = *key }, piece);
	parts->id = object_id(OBJECT_TREE, buf_view(&parts->tree));
	return parts;
}

/* The only piece of a message is never encoded, since it has the header. */
bool parts_is_sealed_piece(const struct parts *p)
{
	return p->n == 1 && !seal_key_id_is_none(&p->key);
}

struct parts *parts_ref(struct parts *p)
{
	__atomic_add_fetch(&p->refs, 1, __ATOMIC_RELAXED);
	return p;
}

void parts_unref(struct parts **at)
{
	struct parts *p = *at;

	*at = NULL;
	if (!p || __atomic_sub_fetch(&p->refs, 1, __ATOMIC_ACQ_REL) > 0)
		return;
	for (size_t i = 0; i < p->n; i++)
		blob_unref(&p->pieces[i]);
	mem_free(p->pieces);
	buf_finish(&p->tree);
	mem_free(p);
}

size_t parts_size(const struct parts *p)
{
	size_t bytes = p->tree.len;

	for (size_t i = 0; i < p->n && !p->is_promised; i++)
		bytes += p->pieces[i]->len;
	return bytes;
}

void parts_add_to_change(const struct parts *p, struct change *c)
{
	for (size_t i = 0; i < p->n && !p->is_promised; i++)
		change_add_blob(c, p->pieces[i]);
	(void)change_add(c, OBJECT_TREE, buf_view(&p->tree));
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Of the bytes of `out` from `start` on, keeps at most `len` from offset `at`. */
static void keep_range(struct buf *out, size_t start, uint64_t at, uint64_t len)
{
	struct view kept = view_sub(view_from(buf_view(out), start), at, len);

	if (kept.len && at)
		memmove(out->at + start, kept.at, kept.len);
	out->len = start + kept.len;
}

static enum fail read_blob(struct source *s, const struct message_piece *p, struct buf *out, struct failure *why)
{
	enum object_type type = OBJECT_BLOB;
	const size_t start = out->len;
	const enum fail f = s->read(s, &p->blob, &type, out, why);

	if (f != FAIL_NONE || (type == OBJECT_BLOB && out->len - start == p->size))
		return f;
	out->len = start;
	return fail_with(why, FAIL_CORRUPT, "object %s is not the piece that its name describes", oid_hex(&p->blob).s);
}

enum fail piece_fail_locked(struct failure *why)
{
	return fail_with(why, FAIL_LOCKED,
			 "the message is sealed with a key that is not open; the recovery key opens it");
}

static enum fail read_sealed(struct source *s, const struct message_piece *p, struct buf *out, struct failure *why)
{
	struct age_payload payload;
	struct buf blob;
	enum fail f;

	buf_init(&blob, OBJECT_LEN_MAX);
	f = read_blob(s, p, &blob, why);
	if (f == FAIL_NONE)
		f = seal_keys_unwrap(s->keys, &p->key, &p->blob, buf_view(&blob), &payload, why);
	if (f == FAIL_NONE)
		f = seal_piece_decrypt(buf_view(&blob), &payload, p->plain_size, out, why);
	age_forget(&payload.key);
	buf_finish(&blob);
	return f;
}

/* Returns the id under which source.keep has the piece's content.  For a sealed piece it is the id of no object, so
 * source.read never returns plaintext. */
static struct oid kept_id(const struct message_piece *p)
{
	return p->plain_size ? object_id(OBJECT_COMMIT, view_of(p->blob.at, OID_LEN)) : p->blob;
}

static enum fail read_content(struct source *s, const struct message_piece *p, struct buf *out, struct failure *why)
{
	if (!p->plain_size)
		return read_blob(s, p, out, why);
	if (!seal_keys_find(s->keys, &p->key))
		return piece_fail_locked(why);
	if (s->take && p->plain_size >= KEPT_MIN) {
		const struct oid id = kept_id(p);

		if (s->take(s, &id, out))
			return FAIL_NONE;
	}
	return read_sealed(s, p, out, why);
}

static enum fail read_piece_range(struct source *s, const struct message_piece *p, uint64_t at, uint64_t len, bool keep,
				  struct buf *out, struct failure *why)
{
	struct buf content;
	enum fail f;

	buf_init(&content, OBJECT_LEN_MAX);
	f = read_content(s, p, &content, why);
	if (f == FAIL_NONE) {
		piece_expand(p, buf_view(&content), at, at + len, out);
		if (keep && s->keep && content.len >= KEPT_MIN) {
			const struct oid id = kept_id(p);

			s->keep(s, &id, &content);
		}
		if (!buf_fits(out))
			f = fail_with(why, FAIL_REFUSED, "the message is too large");
	}
	buf_finish(&content);
	return f;
}

enum fail piece_read(struct source *s, const struct message_piece *p, struct buf *out, struct failure *why)
{
	return p->width ? read_piece_range(s, p, 0, piece_length(p), false, out, why) : read_content(s, p, out, why);
}

static uint64_t list_length(const struct piece_list *list)
{
	uint64_t length = 0;

	for (size_t i = 0; i < list->n; i++)
		length += piece_length(&list->at[i]);
	return length;
}

static uint64_t saturating_add(uint64_t a, uint64_t b)
{
	uint64_t sum;

	return ckd_add(&sum, a, b) ? UINT64_MAX : sum;
}

/* Continues after FAIL_AGAIN, so that the source notes as many missing pieces as it can. */
static enum fail read_pieces(struct source *s, const struct piece_list *list, uint64_t at, uint64_t len,
			     struct buf *out, struct failure *why)
{
	const uint64_t end = saturating_add(at, len);
	enum fail result = FAIL_NONE;
	uint64_t offset = 0;

	if (smaller(end, list_length(list)) > saturating_add(at, out->max - out->len))
		return fail_with(why, FAIL_REFUSED, "the message is too large");
	for (size_t i = 0; i < list->n && offset < end && (!result || result == FAIL_AGAIN); i++) {
		const struct message_piece *p = &list->at[i];
		const uint64_t length = piece_length(p), from = at > offset ? at - offset : 0;
		const uint64_t to = end - offset < length ? end - offset : length;
		enum fail f = FAIL_NONE;

		if (at == 0 && len == UINT64_MAX)
			f = piece_read(s, p, out, why);
		else if (from < to)
			f = read_piece_range(s, p, from, to - from, true, out, why);
		result = f ? f : result;
		offset += length;
	}
	return result;
}

bool source_has_bucket(const struct source *s)
{
	return s->store && objstore_has_bucket(s->store);
}

bool source_has_remote_bodies(const struct source *s)
{
	return source_is_thin(s) || source_has_bucket(s);
}

bool source_is_thin(const struct source *s)
{
	return s->store && objstore_is_promisor(s->store);
}

void piece_list_finish(struct piece_list *pieces)
{
	mem_free(pieces->at);
	*pieces = (struct piece_list){ 0 };
}

static bool parse_pieces(struct view tree, struct piece_list *list)
{
	struct tree_entry e;
	size_t capacity = 0;
	bool bad = false;

	while (tree_next(&tree, &e, &bad)) {
		ARRAY_RESERVE(list->at, list->n, capacity, 8);
		if (!piece_parse(&e, (unsigned)list->n, &list->at[list->n]))
			return false;
		list->n++;
	}
	return !bad && list->n > 0 && list_length(list) <= OBJECT_LEN_MAX; /* (P3) */
}

enum fail content_open(struct source *s, const struct oid *stored, struct piece_list *pieces, struct buf *whole,
		       struct failure *why)
{
	enum object_type type = OBJECT_BLOB;
	struct piece_list list = { 0 };
	const size_t start = whole->len;
	enum fail f = s->read(s, stored, &type, whole, why);

	if (f == FAIL_NONE && type != OBJECT_BLOB) {
		if (type != OBJECT_TREE || !parse_pieces(view_from(buf_view(whole), start), &list))
			f = fail_with(why, FAIL_CORRUPT, "the tree of a message's pieces is malformed");
		whole->len = start;
	}
	if (f == FAIL_NONE)
		*pieces = list;
	else
		piece_list_finish(&list);
	return f;
}

enum fail parts_read(struct source *s, const struct oid *stored, struct parts **out, struct failure *why)
{
	struct piece_list list = { 0 };
	struct parts *parts;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, OBJECT_LEN_MAX);
	f = content_open(s, stored, &list, &bytes, why);
	parts = create_empty(list.n + 1);
	for (size_t i = 0; i < list.n && f == FAIL_NONE; i++) {
		buf_clear(&bytes);
		f = read_blob(s, &list.at[i], &bytes, why);
		if (f == FAIL_NONE)
			add_piece(parts, list.at[i], buf_view(&bytes));
		parts->key = list.at[i].key;
	}
	parts->id = object_id(OBJECT_TREE, buf_view(&parts->tree));
	if (f == FAIL_NONE && !oid_equal(&parts->id, stored))
		f = fail_with(why, FAIL_CORRUPT, "object %s is not a message in parts", oid_hex(stored).s);
	if (f == FAIL_NONE)
		*out = parts_ref(parts);
	parts_unref(&parts);
	piece_list_finish(&list);
	buf_finish(&bytes);
	return f;
}

enum fail content_read_range(struct source *s, const struct oid *stored, uint64_t at, uint64_t len, struct buf *out,
			     struct failure *why)
{
	const size_t start = out->len;
	struct piece_list list;
	enum fail f = content_open(s, stored, &list, out, why);

	if (f != FAIL_NONE)
		return f;
	if (list.n == 0)
		keep_range(out, start, at, len);
	else if ((f = read_pieces(s, &list, at, len, out, why)) != FAIL_NONE)
		out->len = start;
	piece_list_finish(&list);
	return f;
}

enum fail content_read(struct source *s, const struct oid *stored, struct buf *out, struct failure *why)
{
	return content_read_range(s, stored, 0, UINT64_MAX, out, why);
}
