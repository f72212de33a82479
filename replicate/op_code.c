/* replicate/op_code.c - ops as octets.
 *
 *     kind + 1 (0 is a join, see wire.c), marks, then what the marks and the kind say, in the order of the functions
 * below
 *
 * Marks tell what differs from the op before or is there at all; a mark without need is refused, so that an op has one
 * form.  Fields of a kind without a mark are always there. */
#include <assert.h>

#include "replicate/op_code.h"
#include "replicate/step_bodies.h"

#include "lib/base/banned.h"

#define KIND_IN_RUN 128u /* added to the kind: the op's run follows its marks */
#define MESSAGE_NAMED 32u /* added to the flags of a message: its id and length follow, not its bytes */
#define MESSAGE_SEALED 64u /* likewise: its id, length and key follow, then its only piece, or the id and length of that */
#define MESSAGE_REFERENCE 128u /* likewise, and alone: its id, length and tree of pieces follow (step_bodies.h) */
#define PLACE_CREATE 8u /* added to the special use of a place */
#define RUN_SHORTENS (UINT64_C(1) << 32) /* added to `born` */

enum mark {
	MARK_MAILBOX = 1, /* another than the last op's that has one */
	MARK_TIME = 2,    /* another than the last op's */
	MARK_MAKER = 4,   /* lane and node are not both the last op's */
	MARK_NOTE = 8,
	MARK_NAME = 16,
	MARK_KEYWORDS = 32,
	MARK_PLACES = 32, /* of `deliver`: each message has a mailbox of its own */
	MARK_SINCE = 64, /* of `flags`: if_unchanged; … */
	MARK_ASKED = 64, /* … of ops that bring messages in: a lane that can be asked for UIDs */
	MARK_ON = 128,   /* `on` itself, nothing follows */
};

enum field {
	HAS_MAILBOX = 1,
	HAS_NAME = 2,
	HAS_SEED = 4,
	HAS_TARGET = 8,
	HAS_UIDS = 16,
	HAS_FLAGS = 32,
	HAS_SPECIAL_USE = 64,
	HAS_VALUE = 128,
	HAS_WRITER = 256,
	HAS_MESSAGES = 512,
	HAS_ON = 1024,
	HAS_ASKED = 2048,
	HAS_KEEPS = 4096, /* `on` */
	HAS_BEFORE = 8192,
	HAS_BLOBS = 16384,
	HAS_EDITS = 32768,
	HAS_PLACES = 1 << 24,
};

#define SELECTED (HAS_MAILBOX | HAS_NAME) /* by id, or by name without one */

/* By kind.  Those that make messages or mailboxes have a seed. */
static const unsigned kind_fields[] = {
	[OP_DELIVER] = HAS_NAME | HAS_SEED | HAS_MESSAGES | HAS_ASKED | HAS_PLACES,
	[OP_APPEND] = HAS_NAME | HAS_SEED | HAS_MESSAGES | HAS_ASKED,
	[OP_COPY] = SELECTED | HAS_SEED | HAS_TARGET | HAS_UIDS | HAS_ASKED,
	[OP_MOVE] = SELECTED | HAS_TARGET | HAS_UIDS | HAS_ASKED | HAS_KEEPS,
	[OP_FLAGS] = SELECTED | HAS_UIDS | HAS_FLAGS,
	[OP_EXPUNGE] = SELECTED | HAS_UIDS | HAS_KEEPS,
	[OP_CREATE] = HAS_NAME | HAS_SEED | HAS_SPECIAL_USE,
	[OP_DELETE] = HAS_NAME | HAS_KEEPS,
	[OP_RENAME] = HAS_NAME | HAS_SEED | HAS_TARGET,
	[OP_SUBSCRIBE] = HAS_NAME | HAS_ON,
	[OP_SPECIAL_USE] = HAS_NAME | HAS_SPECIAL_USE,
	[OP_SETTING] = HAS_NAME | HAS_VALUE,
	[OP_FIRST] = 0, /* never sent: each node makes it for itself */
	[OP_SETTLE] = SELECTED | HAS_WRITER,
	[OP_SHARE] = 0,
	[OP_FORMAT] = 0,
	[OP_UNDELETE] = SELECTED | HAS_SEED | HAS_UIDS | HAS_ASKED | HAS_KEEPS,
	[OP_FORGET] = HAS_BEFORE,
	[OP_PURGE] = HAS_NAME | HAS_SEED | HAS_KEEPS | HAS_BLOBS,
	[OP_PURGED] = HAS_NAME | HAS_VALUE,
	[OP_RECORD] = HAS_NAME | HAS_TARGET | HAS_EDITS | HAS_MESSAGES,
};
#define KINDS (sizeof(kind_fields) / sizeof(kind_fields[0]))

/* Kinds are sent by their numbers: new ones come last. */
_Static_assert(OP_DELIVER == 0 && OP_FLAGS == 4 && OP_RENAME == 8 && OP_FIRST == 12 && OP_SHARE == 14,
	       "the numbers of ops are part of the protocol");

/* A step names at most one reachable lane: home_apply asks for no other (op_keep_asked). */
static bool lanes_fit(const struct op *op)
{
	unsigned n = op->reachable ? op->reachable->n : 0;

	return op->lane <= WIRE_LANE_MAX && op->writer <= WIRE_LANE_MAX &&
	       (n == 0 || (n == 1 && op->reachable->at[0] <= WIRE_LANE_MAX));
}

/* Marks that an op with these fields may have. */
static unsigned marks_allowed(unsigned fields)
{
	return MARK_TIME | MARK_MAKER | MARK_NOTE | (fields & HAS_MAILBOX ? MARK_MAILBOX : 0u) |
	       (fields & HAS_NAME ? MARK_NAME : 0u) | (fields & HAS_FLAGS ? MARK_KEYWORDS | MARK_SINCE : 0u) |
	       (fields & (HAS_ON | HAS_KEEPS) ? MARK_ON : 0u) | (fields & HAS_ASKED ? MARK_ASKED : 0u) |
	       (fields & HAS_PLACES ? MARK_PLACES : 0u);
}

static size_t name_max(enum op_kind kind)
{
	return kind == OP_SETTING ? SETTING_LEN_MAX : MAILBOX_NAME_MAX;
}

static bool same_maker(const struct wire_context *c, const struct op *op)
{
	const struct recent *recent = &c->recent;

	return recent->lane == op->lane && view_equal(view_of(recent->node.at, recent->node.len), op->node);
}

/* What the next op is told by. */
static void remember(struct wire_context *c, const struct op *op, unsigned fields)
{
	struct recent *recent = &c->recent;

	if (fields & HAS_MAILBOX)
		recent->mailbox = op->mailbox;
	if (op->n_uids && fields & HAS_UIDS)
		recent->uid = op->uids[op->n_uids - 1].last;
	recent->time = op->time;
	recent->lane = op->lane;
	recent->node.len = (uint8_t)op->node.len;
	if (op->node.len)
		memcpy(recent->node.at, op->node.at, op->node.len);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static unsigned marks_of(const struct wire_context *c, const struct op *op, unsigned fields)
{
	const struct recent *recent = &c->recent;
	unsigned marks = 0;

	if (!guid_equal(&op->mailbox, &recent->mailbox))
		marks |= MARK_MAILBOX;
	if (op->time != recent->time)
		marks |= MARK_TIME;
	if (!same_maker(c, op))
		marks |= MARK_MAKER;
	if (op->note.len)
		marks |= MARK_NOTE;
	if (op->name.len)
		marks |= MARK_NAME;
	if (op->n_keywords && fields & HAS_FLAGS)
		marks |= MARK_KEYWORDS;
	if (op->places)
		marks |= MARK_PLACES;
	if (op->if_unchanged)
		marks |= MARK_SINCE;
	if (op->on)
		marks |= MARK_ON;
	if (fields & HAS_ASKED && op->reachable)
		marks |= MARK_ASKED;
	return marks & marks_allowed(fields);
}

static void put_keywords(struct buf *b, const struct view *keywords, unsigned n)
{
	if (n > KEYWORDS_MESSAGE_MAX) {
		b->refused = true;
		return;
	}
	code_put_varint(b, n);
	for (unsigned i = 0; i < n; i++)
		code_put_text(b, keywords[i], KEYWORD_LEN_MAX);
}

/* Each range: twice its distance, and whether it has more than one UID, which are then counted.  The first one's
 * distance is from the last UID that passed, to either side; the others' from the range before. */
static void put_uids(struct buf *b, const struct uid_range *uids, unsigned n, uint32_t from)
{
	uint32_t before = 0;

	code_put_varint(b, n);
	for (unsigned i = 0; i < n && buf_fits(b); i++) {
		struct uid_range u = uids[i];
		int64_t distance = (int64_t)u.first - (i ? before : from);
		bool several = u.last > u.first;

		if (u.first <= before || u.first > u.last || u.last > UID_LAST) {
			b->refused = true;
			return;
		}
		if (i == 0)
			code_put_signed(b, distance * 2 + several);
		else
			code_put_varint(b, ((uint64_t)distance - 1) * 2 + several);
		if (several)
			code_put_varint(b, u.last - u.first - 1);
		before = u.last;
	}
}

static void put_flagging(struct buf *b, const struct op *op, unsigned marks)
{
	buf_putc(b, (uint8_t)((unsigned)op->flag_mode << 5 | (op->flags & FLAGS_SYSTEM)));
	if (marks & MARK_KEYWORDS)
		put_keywords(b, op->keywords, op->n_keywords);
	if (marks & MARK_SINCE)
		code_put_varint(b, op->unchanged_since);
}

/* The attachment of a record is never promised, nor sealed. */
static bool may_name_messages(const struct op *op)
{
	return op->kind != OP_RECORD;
}

bool op_code_lacks_body(const struct op_message *m)
{
	return m->parts ? m->parts->is_promised : m->promised;
}

static void put_name(struct buf *b, const struct blob *blob)
{
	code_put_id(b, &blob->id);
	code_put_varint(b, blob->len);
	b->refused |= !wire_blob_fits(blob->len);
}

static void put_reference(struct buf *b, const struct op_message *m)
{
	buf_putc(b, (uint8_t)((m->flags & FLAGS_SYSTEM) | MESSAGE_REFERENCE));
	put_keywords(b, m->keywords, m->n_keywords);
	code_put_id(b, &m->blob->id);
	code_put_varint(b, m->blob->len);
	code_put_text(b, m->parts ? buf_view(&m->parts->tree) : VIEW_NONE, WIRE_BLOB_MAX);
}

static void put_places(struct buf *b, const struct op *op)
{
	for (unsigned i = 0; i < op->n_messages && buf_fits(b); i++) {
		code_put_text(b, op->places[i].name, MAILBOX_NAME_MAX);
		buf_putc(b, (uint8_t)(op->places[i].special_use | (op->places[i].create ? PLACE_CREATE : 0)));
	}
}

static void put_messages(struct wire_context *c, struct buf *b, const struct op *op)
{
	if (op->n_messages > WIRE_MESSAGES_MAX)
		b->refused = true;
	code_put_varint(b, op->n_messages);
	for (unsigned i = 0; i < op->n_messages && buf_fits(b); i++) {
		const struct op_message *m = &op->messages[i];
		bool named = c->names_messages && may_name_messages(op);
		const struct blob *body = m->parts ? m->parts->pieces[0] : m->blob;

		code_put_signed(b, code_delta(m->date, op->time));
		if (step_is_reference(m)) {
			b->refused |= c->names_messages;
			put_reference(b, m);
			continue;
		}
		b->refused |= m->parts && !may_name_messages(op);
		buf_putc(b, (uint8_t)((m->flags & FLAGS_SYSTEM) | (named ? MESSAGE_NAMED : 0) | (m->parts ? MESSAGE_SEALED : 0)));
		put_keywords(b, m->keywords, m->n_keywords);
		if (m->parts) {
			put_name(b, m->blob);
			buf_put(b, view_of(m->parts->key.at, sizeof(m->parts->key.at)));
		}
		if (named)
			put_name(b, body);
		else if (op_code_lacks_body(m))
			b->refused = true;
		else
			context_put_blob(c, b, body);
	}
}

static void put_blobs(struct buf *b, const struct op *op)
{
	if (op->n_blobs > PURGE_MAX)
		b->refused = true;
	code_put_varint(b, op->n_blobs);
	for (unsigned i = 0; i < op->n_blobs && buf_fits(b); i++)
		code_put_id(b, &op->blobs[i]);
}

static void put_marked(struct wire_context *c, struct buf *b, const struct op *op, unsigned marks, unsigned fields)
{
	if (marks & MARK_MAILBOX)
		code_put_guid(b, &op->mailbox);
	if (marks & MARK_TIME)
		code_put_signed(b, code_delta(op->time, c->recent.time));
	if (marks & MARK_MAKER)
		context_put_node(c, b, op->lane, op->node);
	if (marks & MARK_NOTE)
		code_put_text(b, op->note, OP_NOTE_MAX);
	if (marks & MARK_NAME)
		code_put_text(b, op->name, name_max(op->kind));
	if (marks & MARK_ASKED && fields & HAS_ASKED)
		code_put_varint(b, op->reachable->at[0]);
}

void op_code_put(struct wire_context *c, struct buf *b, const struct op *op)
{
	unsigned fields, marks;

	if (!lanes_fit(op)) {
		b->refused = true;
		return;
	}
	assert(op->kind < KINDS && op->kind != OP_FIRST);
	fields = kind_fields[op->kind];
	marks = marks_of(c, op, fields);
	buf_putc(b, (uint8_t)(op->kind + 1 + (op->run.id ? KIND_IN_RUN : 0)));
	buf_putc(b, (uint8_t)marks);
	if (op->run.id) {
		code_put_varint(b, op->run.id);
		code_put_varint(b, op->run.floor);
		code_put_varint(b, op->run.born + (op->run.shortens ? RUN_SHORTENS : 0));
	}
	put_marked(c, b, op, marks, fields);
	if (fields & HAS_SEED)
		code_put_guid(b, &op->seed);
	if (fields & HAS_TARGET)
		code_put_text(b, op->target, MAILBOX_NAME_MAX);
	if (fields & HAS_UIDS)
		put_uids(b, op->uids, op->n_uids, c->recent.uid);
	if (fields & HAS_FLAGS)
		put_flagging(b, op, marks);
	if (fields & HAS_SPECIAL_USE)
		buf_putc(b, (uint8_t)op->special_use);
	if (fields & HAS_VALUE)
		code_put_text(b, op->value, SETTING_LEN_MAX);
	if (fields & HAS_WRITER)
		code_put_varint(b, op->writer);
	if (fields & HAS_BEFORE)
		code_put_signed(b, code_delta(op->before, op->time));
	if (fields & HAS_BLOBS)
		put_blobs(b, op);
	if (fields & HAS_EDITS)
		code_put_text(b, op->edits, RECORD_LEN_MAX);
	if (fields & HAS_MESSAGES)
		put_messages(c, b, op);
	if (fields & HAS_PLACES && marks & MARK_PLACES)
		put_places(b, op);
	if (buf_fits(b))
		remember(c, op, fields);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* A text that a mark says is there. */
static struct view take_text(struct reader *r, struct arena *arena, size_t max)
{
	struct view text = code_take_text(r, max);

	if (text.len == 0)
		reader_refuse(r, "an unnecessary mark");
	return arena_copy(arena, text);
}

/* Lent from the frame, into `keywords` of KEYWORDS_MESSAGE_MAX. */
static unsigned take_keywords(struct reader *r, struct view *keywords)
{
	unsigned n = code_take_count(r, KEYWORDS_MESSAGE_MAX, 1);

	for (unsigned i = 0; i < n; i++)
		keywords[i] = code_take_text(r, KEYWORD_LEN_MAX);
	return n;
}

/* One range past `before`; its distance is from `from`. */
static struct uid_range take_range(struct reader *r, bool is_first, uint32_t from, uint32_t before)
{
	int64_t number = is_first ? code_take_signed(r) : (int64_t)code_take_varint(r, UINT64_C(1) << 33);
	bool several = number & 1;
	int64_t distance = (number - several) / 2 + (is_first ? 0 : 1), first, last;

	if (distance > (int64_t)UID_LAST || distance < -(int64_t)UID_LAST) {
		reader_refuse(r, "a UID is out of range");
		return (struct uid_range){ 0, 0 };
	}
	first = from + distance;
	last = first + (several ? (int64_t)code_take_varint(r, UID_LAST) + 1 : 0);
	if (first <= (int64_t)before || last > (int64_t)UID_LAST)
		reader_refuse(r, "a UID is out of range");
	return (struct uid_range){ (uint32_t)first, (uint32_t)last };
}

static void take_uids(struct reader *r, struct op *op, uint32_t from)
{
	uint32_t before = 0;

	op->n_uids = code_take_count(r, WIRE_FRAME_MAX, 1);
	op->uids = arena_alloc(&op->arena, op->n_uids * sizeof(*op->uids));
	for (unsigned i = 0; i < op->n_uids && !r->bad; i++) {
		op->uids[i] = take_range(r, i == 0, i ? before : from, before);
		before = op->uids[i].last;
	}
}

static void take_flagging(struct reader *r, struct op *op, unsigned marks)
{
	uint8_t octet = code_take_octet(r, FLAGS_REPLACE << 5 | FLAGS_SYSTEM);
	struct view keywords[KEYWORDS_MESSAGE_MAX];

	op->flag_mode = octet >> 5;
	op->flags = octet & FLAGS_SYSTEM;
	if (marks & MARK_KEYWORDS) {
		op->n_keywords = take_keywords(r, keywords);
		if (op->n_keywords == 0)
			reader_refuse(r, "an unnecessary mark");
		op->keywords = arena_alloc(&op->arena, op->n_keywords * sizeof(*op->keywords));
		for (unsigned i = 0; i < op->n_keywords; i++)
			op->keywords[i] = arena_copy(&op->arena, keywords[i]);
	}
	op->if_unchanged = marks & MARK_SINCE && kind_fields[op->kind] & HAS_FLAGS;
	if (op->if_unchanged)
		op->unchanged_since = code_take_varint(r, UINT64_MAX);
}

/* Returns a blob without bytes, for a promised message. */
static struct blob *take_name(struct reader *r)
{
	struct oid id = code_take_id(r);

	return step_blob_without_bytes(&id, (size_t)code_take_varint(r, WIRE_BLOB_MAX));
}

/* Returns a blob without bytes for a reference, and its stored form if it is in parts.  NULL: refused. */
static struct blob *take_reference(struct reader *r, unsigned flags, struct parts **parts)
{
	struct oid id = code_take_id(r);
	struct blob *message = step_blob_without_bytes(&id, (size_t)code_take_varint(r, OBJECT_LEN_MAX));
	struct view tree = code_take_text(r, WIRE_BLOB_MAX);

	*parts = tree.len ? step_parts_without_bytes(tree, message->len) : NULL;
	if (!r->bad && !(flags & (MESSAGE_NAMED | MESSAGE_SEALED)) && (*parts || !tree.len) &&
	    step_is_reference(&(struct op_message){ .blob = message, .parts = *parts }))
		return message;
	reader_refuse(r, "a malformed reference to a message");
	parts_unref(parts);
	blob_unref(&message);
	return NULL;
}

/* Returns a blob without bytes for a sealed message, and its stored form.  NULL: refused. */
static struct blob *take_sealed(struct wire_context *c, struct reader *r, bool named, struct parts **parts)
{
	struct blob *message = take_name(r), *piece = NULL;
	struct seal_key_id key = { 0 };
	struct view id = code_take_octets(r, sizeof(key.at));

	if (!r->bad) {
		memcpy(key.at, id.at, sizeof(key.at));
		piece = named ? take_name(r) : context_take_blob(c, r);
	}
	if (!r->bad && piece && piece->len > 0 && message->len > 0 && !seal_key_id_is_none(&key)) {
		*parts = parts_of_sealed_piece(piece, named, message->len, &key);
		return message;
	}
	reader_refuse(r, "a malformed sealed message");
	blob_unref(&piece);
	blob_unref(&message);
	return NULL;
}

static void take_messages(struct wire_context *c, struct reader *r, struct op *op)
{
	unsigned n = code_take_count(r, WIRE_MESSAGES_MAX, 4);
	struct view keywords[KEYWORDS_MESSAGE_MAX];

	for (unsigned i = 0; i < n && !r->bad; i++) {
		int64_t date = code_apply_delta(op->time, code_take_signed(r));
		unsigned flags = code_take_octet(r, FLAGS_SYSTEM | MESSAGE_REFERENCE |
							    (may_name_messages(op) ? MESSAGE_NAMED | MESSAGE_SEALED : 0));
		unsigned n_keywords = take_keywords(r, keywords);
		struct parts *parts = NULL;
		struct blob *blob;

		if (flags & (MESSAGE_NAMED | MESSAGE_SEALED) && !may_name_messages(op))
			reader_refuse(r, "a record's attachment is only named");
		if (flags & MESSAGE_REFERENCE)
			blob = take_reference(r, flags, &parts);
		else if (flags & MESSAGE_SEALED)
			blob = take_sealed(c, r, flags & MESSAGE_NAMED, &parts);
		else
			blob = flags & MESSAGE_NAMED ? take_name(r) : context_take_blob(c, r);
		if (!blob)
			break;
		op_add_message(op, blob, date, flags & FLAGS_SYSTEM, keywords, n_keywords);
		op->messages[op->n_messages - 1].promised = flags & (MESSAGE_NAMED | MESSAGE_SEALED | MESSAGE_REFERENCE);
		op->messages[op->n_messages - 1].parts = parts;
	}
}

static void take_places(struct reader *r, struct op *op)
{
	if (op->n_messages == 0)
		reader_refuse(r, "an unnecessary mark");
	op->places = arena_alloc(&op->arena, (op->n_messages + 1) * sizeof(op->places[0]));
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct view name = arena_copy(&op->arena, code_take_text(r, MAILBOX_NAME_MAX));
		uint8_t use = code_take_octet(r, PLACE_CREATE | SPECIAL_TRASH);

		op->places[i] = (struct op_place){ name, use & PLACE_CREATE, use & ~PLACE_CREATE };
	}
}

static void take_blobs(struct reader *r, struct op *op)
{
	op->n_blobs = code_take_count(r, PURGE_MAX, OID_LEN);
	op->blobs = arena_alloc(&op->arena, op->n_blobs * sizeof(op->blobs[0]));
	for (unsigned i = 0; i < op->n_blobs; i++)
		op->blobs[i] = code_take_id(r);
}

static uint32_t take_lane(struct reader *r)
{
	return (uint32_t)code_take_varint(r, WIRE_LANE_MAX);
}

static void take_maker(struct wire_context *c, struct reader *r, struct op *op)
{
	op->node = arena_copy(&op->arena, context_take_node(c, r, &op->lane));
	if (same_maker(c, op))
		reader_refuse(r, "an unnecessary mark");
}

static void take_marked(struct wire_context *c, struct reader *r, struct op *op, unsigned marks, unsigned fields)
{
	const struct recent *recent = &c->recent;

	if (fields & HAS_MAILBOX)
		op->mailbox = marks & MARK_MAILBOX ? code_take_guid(r) : recent->mailbox;
	if (marks & MARK_MAILBOX && guid_equal(&op->mailbox, &recent->mailbox))
		reader_refuse(r, "an unnecessary mark");
	op->time = marks & MARK_TIME ? code_apply_delta(recent->time, code_take_signed(r)) : recent->time;
	if (marks & MARK_TIME && op->time == recent->time)
		reader_refuse(r, "an unnecessary mark");
	if (marks & MARK_MAKER) {
		take_maker(c, r, op);
	} else {
		op->lane = recent->lane;
		op->node = arena_copy(&op->arena, view_of(recent->node.at, recent->node.len));
	}
	if (marks & MARK_NOTE)
		op->note = take_text(r, &op->arena, OP_NOTE_MAX);
	if (marks & MARK_NAME)
		op->name = take_text(r, &op->arena, name_max(op->kind));
	op->on = marks & MARK_ON;
	if (marks & MARK_ASKED && fields & HAS_ASKED)
		op->reachable = lane_set_create(&(uint32_t){ take_lane(r) }, 1);
}

static void take_fields(struct wire_context *c, struct reader *r, struct op *op, unsigned marks, unsigned fields)
{
	take_marked(c, r, op, marks, fields);
	if (fields & HAS_SEED)
		op->seed = code_take_guid(r);
	if (fields & HAS_TARGET)
		op->target = arena_copy(&op->arena, code_take_text(r, MAILBOX_NAME_MAX));
	if (fields & HAS_UIDS)
		take_uids(r, op, c->recent.uid);
	if (fields & HAS_FLAGS)
		take_flagging(r, op, marks);
	if (fields & HAS_SPECIAL_USE)
		op->special_use = code_take_octet(r, SPECIAL_TRASH);
	if (fields & HAS_VALUE)
		op->value = arena_copy(&op->arena, code_take_text(r, SETTING_LEN_MAX));
	if (fields & HAS_WRITER)
		op->writer = take_lane(r);
	if (fields & HAS_BEFORE)
		op->before = code_apply_delta(op->time, code_take_signed(r));
	if (fields & HAS_BLOBS)
		take_blobs(r, op);
	if (fields & HAS_EDITS)
		op->edits = arena_copy(&op->arena, code_take_text(r, RECORD_LEN_MAX));
	if (fields & HAS_MESSAGES)
		take_messages(c, r, op);
	if (fields & HAS_PLACES && marks & MARK_PLACES)
		take_places(r, op);
}

static void take_run(struct reader *r, struct run_start *run)
{
	uint64_t born;

	run->id = code_take_varint(r, UINT64_MAX);
	run->floor = (uint32_t)code_take_varint(r, RUN_FLOOR_MAX);
	born = code_take_varint(r, RUN_SHORTENS + UINT32_MAX);
	run->born = (uint32_t)born;
	run->shortens = born >= RUN_SHORTENS;
	if (run->id == 0)
		reader_refuse(r, "a run without an id");
}

struct op *op_code_take(struct wire_context *c, struct reader *r, struct view author)
{
	uint8_t first = code_take_octet(r, KINDS + KIND_IN_RUN), marks = code_take_octet(r, UINT8_MAX);
	unsigned kind = first & ~KIND_IN_RUN;
	unsigned fields;
	struct op *op;

	if (kind == 0 || kind == OP_FIRST + 1 || kind > KINDS)
		reader_refuse(r, "no such op");
	if (r->bad)
		return NULL;
	fields = kind_fields[kind - 1];
	if (marks & ~marks_allowed(fields)) {
		reader_refuse(r, "a mark that the op cannot have");
		return NULL;
	}
	op = op_create(kind - 1);
	op->author = arena_copy(&op->arena, author);
	if (first & KIND_IN_RUN)
		take_run(r, &op->run);
	take_fields(c, r, op, marks, fields);
	if (r->bad)
		op_unref(&op);
	else
		remember(c, op, fields);
	return op;
}
