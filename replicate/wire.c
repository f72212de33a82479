/* replicate/wire.c - frames, and the messages in them; ops are in op_code.c. */
#include <assert.h>

#include "objstore/octets.h"
#include "replicate/op_code.h"
#include "replicate/query.h"

#include "lib/base/banned.h"

#define KEEP_MAX   (64u << 10) /* octets of scratch that an idle link keeps */
#define JOIN_OCTET 0u          /* where an op has its kind + 1 */
#define FORM_BITS  2u          /* of a want, below its offset */
#define TYPE_UNAVAILABLE TYPE_DELTA /* that bit without a type */
#define TYPE_DELTA 4u          /* added to a piece's type */
#define ACK_COMPLETE 1u        /* the optional last byte of an ACK is this … */
#define ACK_PARTIAL  2u        /* … or this */
#define LANES_LEN_MAX (2 + WIRE_LANES_MAX * 3)

/* Hello and small ones. -------------------------------------------------------------------------------------------- */

bool wire_hello_has_our_version(const struct wire_hello *h)
{
	return h->version_least <= WIRE_VERSION && WIRE_VERSION <= h->version;
}

static void put_hello(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	const struct wire_hello *h = &m->hello;

	(void)c;
	code_put_varint(b, h->version);
	code_put_varint(b, h->version_least);
	code_put_varint(b, h->format);
	code_put_id(b, &h->directory);
	code_put_varint(b, (uint16_t)lane_set_bits(m->lanes)); /* redundant, but release 1.1 checks it */
	code_put_lanes(b, m->lanes);
	code_put_varint(b, h->lane);
	code_put_varint(b, h->format_max);
	buf_putc(b, h->thin);
}

static void take_hello(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	struct wire_hello *h = &m->hello;

	(void)c;
	h->version = (unsigned)code_take_varint(r, UINT32_MAX);
	h->version_least = (unsigned)code_take_varint(r, h->version);
	h->format = (unsigned)code_take_varint(r, UINT32_MAX);
	h->directory = code_take_id(r);
	if (wire_hello_has_our_version(h)) {
		(void)code_take_varint(r, UINT16_MAX);
		m->lanes = code_take_lanes(r);
		h->lane = (uint32_t)code_take_varint(r, WIRE_LANE_MAX);
		h->format_max = (unsigned)code_take_varint(r, UINT32_MAX);
		h->thin = code_take_octet(r, 1);
	}
	r->rest = VIEW_NONE; /* what other versions say more */
}

static void put_bye(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_text(b, view_sub(m->text, 0, FAILURE_TEXT_MAX), FAILURE_TEXT_MAX);
}

static void take_bye(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->text = arena_copy(&m->arena, code_take_text(r, FAILURE_TEXT_MAX));
}

static void put_ping(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_varint(b, m->number);
	code_put_varint(b, m->clock_s);
}

static void take_ping(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->number = code_take_varint(r, UINT64_MAX);
	m->clock_s = code_take_varint(r, UINT64_MAX);
}

static void put_reach(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_lanes(b, m->lanes);
}

static void take_reach(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->lanes = code_take_lanes(r);
}

static void put_pong(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_varint(b, m->number);
	code_put_varint(b, m->lacking);
	code_put_varint(b, m->clock_s);
}

static void take_pong(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->number = code_take_varint(r, UINT64_MAX);
	m->lacking = code_take_varint(r, UINT64_MAX);
	m->clock_s = code_take_varint(r, UINT64_MAX);
}

/* The buckets are packed: most are empty unless there are hundreds of users. */
static void put_digest(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	unsigned n = m->digest.level ? WIRE_BUCKETS : 1;
	uint64_t sums[WIRE_BUCKETS];

	assert(m->digest.level <= 1);
	buf_putc(b, (uint8_t)m->digest.level);
	for (unsigned i = 0; i < n; i++)
		sums[i] = htole64(m->digest.sums[i]);
	if (m->digest.level)
		context_put_packed(c, b, view_of(sums, n * sizeof(sums[0])));
	else
		buf_put(b, view_of(sums, n * sizeof(sums[0])));
}

static void take_digest(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	struct view sums;
	size_t len;

	m->digest.level = code_take_octet(r, 1);
	len = (m->digest.level ? WIRE_BUCKETS : 1) * sizeof(uint64_t);
	sums = m->digest.level ? context_take_packed(c, r, len) : code_take_octets(r, len);
	for (size_t i = 0; i < sums.len / sizeof(uint64_t); i++)
		m->digest.sums[i] = get_le64(sums.at + i * sizeof(uint64_t));
}

/* Heads. ----------------------------------------------------------------------------------------------------------- */

static void put_head(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	context_put_ref(c, b, m->ref);
	code_put_id(b, &m->commit);
	if (m->type == WIRE_HEAD)
		buf_putc(b, m->want);
	else if (m->type == WIRE_ACK && m->complete)
		buf_putc(b, ACK_COMPLETE);
	else if (m->type == WIRE_ACK && m->partial)
		buf_putc(b, ACK_PARTIAL);
}

static void take_head(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	m->ref = arena_copy(&m->arena, context_take_ref(c, r));
	m->commit = code_take_id(r);
	if (m->type == WIRE_HEAD)
		m->want = code_take_octet(r, 1);
	m->complete = m->type == WIRE_ACK && r->rest.len > 0 && r->rest.at[0] == ACK_COMPLETE &&
		      code_take_octet(r, ACK_COMPLETE);
	m->partial = m->type == WIRE_ACK && !m->complete && r->rest.len > 0 &&
		     r->rest.at[0] == ACK_PARTIAL && code_take_octet(r, ACK_PARTIAL);
}

static void put_others(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	put_head(c, b, m);
	code_put_text(b, m->text, WIRE_LANES_MAX / 8);
}

static void take_others(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	take_head(c, r, m);
	m->text = arena_copy(&m->arena, code_take_text(r, WIRE_LANES_MAX / 8));
}

static void put_facts(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_text(b, m->text, FACTS_FRAME_MAX);
}

static void take_facts(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->text = arena_copy(&m->arena, code_take_text(r, FACTS_FRAME_MAX));
}

/* Queries. --------------------------------------------------------------------------------------------------------- */

static void put_query(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	code_put_varint(b, m->number);
	code_put_text(b, m->kind, QUERY_KIND_MAX);
	code_put_text(b, m->text, QUERY_REQUEST_MAX);
}

static void take_query(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->number = code_take_varint(r, UINT64_MAX);
	m->kind = arena_copy(&m->arena, code_take_text(r, QUERY_KIND_MAX));
	m->text = arena_copy(&m->arena, code_take_text(r, QUERY_REQUEST_MAX));
}

static void put_answer(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	b->refused |= m->text.len > QUERY_ANSWER_MAX;
	code_put_varint(b, m->number);
	buf_putc(b, m->failed);
	code_put_varint(b, m->text.len);
	for (size_t at = 0; at < m->text.len && buf_fits(b); at += WIRE_PIECE_MAX)
		context_put_packed(c, b, view_sub(m->text, at, WIRE_PIECE_MAX));
}

static void take_answer(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	struct buf text;
	size_t len;

	m->number = code_take_varint(r, UINT64_MAX);
	m->failed = code_take_octet(r, 1);
	len = (size_t)code_take_varint(r, QUERY_ANSWER_MAX);
	buf_init(&text, len);
	for (size_t at = 0; at < len && !r->bad; at += WIRE_PIECE_MAX)
		buf_put(&text, context_take_packed(c, r, len - at < WIRE_PIECE_MAX ? len - at : WIRE_PIECE_MAX));
	m->text = arena_copy(&m->arena, buf_view(&text));
	buf_finish(&text);
}

/* Steps. ----------------------------------------------------------------------------------------------------------- */

static void put_steps(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	const struct wire_steps *s = &m->steps;
	const struct oid *known;
	bool tells_base;

	context_put_ref(c, b, m->ref);
	known = context_commit(c);
	tells_base = !known || !oid_equal(known, &s->base);
	if (s->n == 0 || s->n > WIRE_STEPS_MAX)
		b->refused = true;
	code_put_varint(b, s->n * 2 + tells_base);
	if (tells_base)
		code_put_id(b, &s->base);
	code_put_id(b, &s->result);
	for (unsigned i = 0; i < s->n && buf_fits(b); i++) {
		if (s->steps[i].kind == STEP_OP) {
			op_code_put(c, b, s->steps[i].op);
			continue;
		}
		buf_putc(b, JOIN_OCTET);
		code_put_id(b, &s->steps[i].other);
	}
}

static void take_step(struct wire_context *c, struct reader *r, struct view ref, struct wire_step *step)
{
	if (r->rest.len && r->rest.at[0] == JOIN_OCTET) {
		(void)code_take_octet(r, JOIN_OCTET);
		step->kind = STEP_JOIN;
		step->other = code_take_id(r);
		return;
	}
	step->kind = STEP_OP;
	step->op = op_code_take(c, r, ref);
}

static void take_steps(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	struct wire_steps *s = &m->steps;
	const struct oid *known;
	unsigned head, n;

	m->ref = arena_copy(&m->arena, context_take_ref(c, r));
	known = context_commit(c);
	head = (unsigned)code_take_varint(r, WIRE_STEPS_MAX * 2 + 1);
	n = head / 2;
	if (head & 1)
		s->base = code_take_id(r);
	else if (known)
		s->base = *known;
	if (n == 0 || (known ? head & 1 && oid_equal(known, &s->base) : !(head & 1)))
		reader_refuse(r, "steps without a base state");
	s->result = code_take_id(r);
	s->steps = arena_alloc(&m->arena, n * sizeof(*s->steps));
	for (unsigned i = 0; i < n && !r->bad; i++)
		take_step(c, r, m->ref, &s->steps[s->n++]);
}

/* Objects. --------------------------------------------------------------------------------------------------------- */

static void put_want(struct buf *b, const struct wire_want *w)
{
	code_put_id(b, &w->id);
	code_put_varint(b, w->from << FORM_BITS | w->form);
	if (w->form == WANT_RANGE)
		code_put_varint(b, w->max);
	if (w->form == WANT_DELTA)
		code_put_id(b, &w->base);
}

static void take_want(struct reader *r, struct wire_want *w)
{
	const unsigned mask = (1u << FORM_BITS) - 1;
	uint64_t both;

	*w = (struct wire_want){ .id = code_take_id(r) };
	both = code_take_varint(r, (uint64_t)OBJECT_LEN_MAX << FORM_BITS | mask);
	w->from = both >> FORM_BITS;
	w->form = (enum wire_form)(both & mask);
	if (w->form == WANT_RANGE)
		w->max = (uint32_t)code_take_varint(r, WIRE_PIECE_MAX);
	if (w->form == WANT_DELTA)
		w->base = code_take_id(r);
	if (w->form == WANT_RANGE ? w->max < WIRE_RANGE_MIN : w->form != WANT_WHOLE && w->from > 0)
		reader_refuse(r, "a range is invalid");
}

static void put_wants(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	(void)c;
	if (m->n == 0 || m->n > WIRE_WANTS_MAX)
		b->refused = true;
	code_put_varint(b, m->n);
	for (unsigned i = 0; i < m->n && buf_fits(b); i++)
		put_want(b, &m->wants[i]);
}

static unsigned take_some(struct reader *r)
{
	unsigned n = code_take_count(r, WIRE_WANTS_MAX, OID_LEN + 1);

	if (n == 0)
		reader_refuse(r, "nothing is named");
	return n;
}

static void take_wants(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	(void)c;
	m->n = take_some(r);
	m->wants = arena_alloc(&m->arena, m->n * sizeof(*m->wants));
	for (unsigned i = 0; i < m->n && !r->bad; i++)
		take_want(r, &m->wants[i]);
}

/* A piece has an octet at least, unless the object has none. */
static bool piece_is_good(const struct wire_object *o)
{
	return o->len <= OBJECT_LEN_MAX && o->from <= o->len && o->octets.len <= o->len - o->from &&
	       o->octets.len <= WIRE_PIECE_MAX && (o->octets.len || o->len == 0);
}

/* All of a piece but its bytes. */
static void put_object(struct buf *b, const struct wire_object *o)
{
	code_put_id(b, &o->id);
	if (o->lacking) {
		buf_putc(b, o->is_unavailable ? TYPE_UNAVAILABLE : 0);
		return;
	}
	buf_putc(b, (uint8_t)(o->type | (o->is_delta ? TYPE_DELTA : 0)));
	assert(piece_is_good(o));
	code_put_varint(b, o->len);
	code_put_varint(b, o->from);
	code_put_varint(b, o->octets.len);
}

static void take_object(struct reader *r, struct wire_object *o)
{
	uint8_t type;

	*o = (struct wire_object){ .id = code_take_id(r) };
	type = code_take_octet(r, TYPE_DELTA | OBJECT_BLOB);
	o->type = type & ~TYPE_DELTA;
	o->is_unavailable = type == TYPE_UNAVAILABLE;
	o->lacking = o->type == 0;
	if (o->lacking)
		return;
	o->is_delta = type & TYPE_DELTA;
	o->len = code_take_varint(r, OBJECT_LEN_MAX);
	o->from = code_take_varint(r, o->len);
	o->octets.len = (size_t)code_take_varint(r, o->len - o->from);
	if (!piece_is_good(o))
		reader_refuse(r, "a piece is empty or too large");
	if (o->is_delta && o->octets.len != o->len)
		reader_refuse(r, "a delta is invalid");
}

/* The bytes of all pieces follow their fields, those of trees last. */
enum section { SECTION_PLAIN, SECTION_TREES };

static bool is_in(enum section section, const struct wire_object *o)
{
	return !o->lacking && (section == SECTION_TREES) == (o->type == OBJECT_TREE && !o->is_delta);
}

/* Runs of pieces are deflated together: headers and trees have much in common.  Returns the end of the section's run that
 * begins at `first`, and its bytes. */
static unsigned end_of_run(const struct wire_message *m, enum section section, unsigned first, size_t *len)
{
	unsigned end = first;

	for (*len = 0; end < m->n; end++) {
		size_t more = is_in(section, &m->objects[end]) ? m->objects[end].octets.len : 0;

		if (*len + more > WIRE_PIECE_MAX)
			break;
		*len += more;
	}
	return end;
}

static void put_runs(struct wire_context *c, struct buf *b, const struct wire_message *m, enum section section)
{
	struct buf run;
	size_t len;

	buf_init(&run, WIRE_PIECE_MAX);
	for (unsigned i = 0; i < m->n && buf_fits(b);) {
		buf_clear(&run);
		for (unsigned end = end_of_run(m, section, i, &len); i < end; i++)
			if (is_in(section, &m->objects[i]))
				buf_put(&run, m->objects[i].octets);
		if (section == SECTION_PLAIN)
			context_put_packed(c, b, buf_view(&run));
		else if (len > 0)
			context_put_trees(c, b, buf_view(&run));
	}
	buf_finish(&run);
}

static void take_runs(struct wire_context *c, struct reader *r, struct wire_message *m, enum section section)
{
	for (unsigned i = 0; i < m->n && !r->bad;) {
		size_t len;
		unsigned end = end_of_run(m, section, i, &len);
		struct view run = VIEW_NONE;

		if (section == SECTION_PLAIN)
			run = arena_copy(&m->arena, context_take_packed(c, r, len));
		else if (len > 0)
			run = context_take_trees(c, r, len, &m->arena);
		for (; i < end; i++) {
			struct wire_object *o = &m->objects[i];

			if (!is_in(section, o))
				continue;
			o->octets = view_sub(run, 0, o->octets.len);
			run = view_from(run, o->octets.len);
		}
	}
}

static void put_objects(struct wire_context *c, struct buf *b, const struct wire_message *m)
{
	if (m->n == 0 || m->n > WIRE_WANTS_MAX)
		b->refused = true;
	code_put_varint(b, m->n);
	for (unsigned i = 0; i < m->n && buf_fits(b); i++)
		put_object(b, &m->objects[i]);
	put_runs(c, b, m, SECTION_PLAIN);
	put_runs(c, b, m, SECTION_TREES);
}

static void take_objects(struct wire_context *c, struct reader *r, struct wire_message *m)
{
	m->n = take_some(r);
	m->objects = arena_alloc(&m->arena, m->n * sizeof(*m->objects));
	for (unsigned i = 0; i < m->n && !r->bad; i++)
		take_object(r, &m->objects[i]);
	take_runs(c, r, m, SECTION_PLAIN);
	take_runs(c, r, m, SECTION_TREES);
}

/* Frames. ---------------------------------------------------------------------------------------------------------- */

/* `max`: octets past the type; more are refused before they are there. */
static const struct wire_kind {
	const char *name;
	void (*put)(struct wire_context *c, struct buf *b, const struct wire_message *m);
	void (*take)(struct wire_context *c, struct reader *r, struct wire_message *m);
	size_t max;
} kinds[WIRE_TYPES] = {
	[WIRE_HELLO] = { "HELLO", put_hello, take_hello, 1024 },
	[WIRE_BYE] = { "BYE", put_bye, take_bye, FAILURE_TEXT_MAX + 2 },
	[WIRE_PING] = { "PING", put_ping, take_ping, 2 * VARINT_LEN_MAX },
	[WIRE_PONG] = { "PONG", put_pong, take_pong, 3 * VARINT_LEN_MAX },
	[WIRE_REACH] = { "REACH", put_reach, take_reach, LANES_LEN_MAX },
	[WIRE_DIGEST] = { "DIGEST", put_digest, take_digest, 2 + WIRE_BUCKETS * 8 },
	[WIRE_HEAD] = { "HEAD", put_head, take_head, 3 + USER_NAME_MAX + OID_LEN + 1 },
	[WIRE_STEPS] = { "STEPS", put_steps, take_steps, WIRE_FRAME_MAX - 1 },
	[WIRE_ACK] = { "ACK", put_head, take_head, 4 + USER_NAME_MAX + OID_LEN },
	[WIRE_WANT] = { "WANT", put_wants, take_wants, WIRE_FRAME_MAX - 1 },
	[WIRE_OBJECTS] = { "OBJECTS", put_objects, take_objects, WIRE_FRAME_MAX - 1 },
	[WIRE_OTHERS] = { "OTHERS", put_others, take_others, 3 + USER_NAME_MAX + OID_LEN + 1 + WIRE_LANES_MAX / 8 },
	[WIRE_FACTS] = { "FACTS", put_facts, take_facts, FACTS_FRAME_MAX + 3 },
	[WIRE_QUERY] = { "QUERY", put_query, take_query, VARINT_LEN_MAX + 1 + QUERY_KIND_MAX + 3 + QUERY_REQUEST_MAX },
	[WIRE_ANSWER] = { "ANSWER", put_answer, take_answer, WIRE_FRAME_MAX - 1 },
};

/* After a whole frame: notes what it told of a ref. */
static void tell(struct wire_context *c, const struct wire_message *m)
{
	if (m->type == WIRE_HEAD || m->type == WIRE_ACK)
		context_tell(c, m->ref, &m->commit);
	if (m->type == WIRE_STEPS)
		context_tell(c, m->ref, &m->steps.result);
}

/* An idle link keeps no scratch memory to speak of. */
static void rest(struct wire_context *c)
{
	if (c->body.room > KEEP_MAX)
		buf_release(&c->body);
	if (c->plain.room > KEEP_MAX)
		buf_release(&c->plain);
}

bool wire_put(struct wire_context *c, const struct wire_message *m, struct buf *out)
{
	struct recent before = c->recent;
	struct buf length = { .max = VARINT_LEN_MAX };
	bool good;

	assert(m->type > 0 && m->type < WIRE_TYPES);
	buf_clear(&c->body);
	c->room = WIRE_INFLATED_MAX;
	buf_putc(&c->body, (uint8_t)m->type);
	kinds[m->type].put(c, &c->body, m);
	code_put_varint(&length, c->body.len);
	good = buf_fits(&c->body) && c->body.len + length.len <= out->max - out->len;
	if (good) {
		buf_put(out, buf_view(&length));
		buf_put(out, buf_view(&c->body));
		tell(c, m);
	} else {
		c->recent = before;
	}
	buf_finish(&length);
	rest(c);
	return good;
}

/* The octets of the frame that `in` begins with: what follows its length.  FAIL_AGAIN: not all there. */
static enum fail cut_frame(struct view in, struct view *body, size_t *whole, struct failure *why)
{
	uint64_t n = 0;
	int len = varint_read(in, &n);

	if (len < 0 || (len > 0 && (n == 0 || n > WIRE_FRAME_MAX)))
		return fail_with(why, FAIL_REFUSED, "the peer sent a frame with an invalid length");
	if (len == 0 || in.len == (size_t)len)
		return FAIL_AGAIN;
	*body = view_sub(in, (size_t)len, (size_t)n);
	*whole = (size_t)len + (size_t)n;
	if (body->at[0] == 0 || body->at[0] >= WIRE_TYPES)
		return fail_with(why, FAIL_REFUSED, "the peer sent a frame of type %u", body->at[0]);
	if (n - 1 > kinds[body->at[0]].max)
		return fail_with(why, FAIL_REFUSED, "the peer sent an oversized %s", kinds[body->at[0]].name);
	return body->len < n ? FAIL_AGAIN : FAIL_NONE;
}

enum fail wire_cut(struct wire_context *c, struct view *in, struct wire_message *out, struct failure *why)
{
	struct wire_message m = { 0 };
	struct reader r = { 0 };
	struct view body = VIEW_NONE;
	size_t whole = 0;
	enum fail f = cut_frame(*in, &body, &whole, why);

	if (f != FAIL_NONE)
		return f;
	m.type = body.at[0];
	arena_init(&m.arena);
	r.rest = view_from(body, 1);
	c->room = WIRE_INFLATED_MAX;
	kinds[m.type].take(c, &r, &m);
	rest(c);
	if (r.rest.len)
		reader_refuse(&r, "it has trailing data");
	if (r.bad) {
		wire_message_finish(&m);
		return fail_with(why, FAIL_REFUSED, "the peer sent a bad %s: %s", kinds[body.at[0]].name, r.bad);
	}
	tell(c, &m);
	*in = view_from(*in, whole);
	*out = m;
	return FAIL_NONE;
}

enum fail wire_take(struct wire_context *c, struct buf *in, struct wire_message *out, struct failure *why)
{
	struct view left = buf_view(in);
	enum fail f = wire_cut(c, &left, out, why);

	buf_consume(in, in->len - left.len);
	return f;
}

void wire_message_finish(struct wire_message *m)
{
	for (unsigned i = 0; i < m->steps.n; i++)
		op_unref(&m->steps.steps[i].op);
	lane_set_unref(&m->lanes);
	arena_finish(&m->arena);
	*m = (struct wire_message){ 0 };
}
