/* mime/isolated_scan.c - scans a message here or in a helper.
 *
 * The answer is the number of entities, and for each its place, its type and its parameters.  Cut points, JMAP's body
 * parts and excerpts all follow from a scan, so the check is strict: the entities form one tree that covers the
 * message, each lies within its parent's body, and siblings do not overlap. */
#include "lib/base/limits.h"
#include "mime/isolated.h"

#include "lib/base/banned.h"

static void put_type(const struct typed *t, struct buf *out)
{
	packet_put_bytes(out, t->type);
	packet_put_bytes(out, t->subtype);
	for (const struct param *p = t->params; p; p = p->next) {
		packet_put_bytes(out, p->name);
		packet_put_bytes(out, p->value);
	}
	packet_put_bytes(out, VIEW_NONE);
}

static void serve_scan(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	struct scan s;

	scan_parse(&s, message, (enum scan_mode)packet_u32(arguments, SCAN_FLAT));
	packet_put_u32(answer, s.n);
	for (const struct entity *e = s.at; e < s.at + s.n; e++) {
		const uint32_t place[] = { e->kind, e->size, e->header_at, e->header_len, e->body_len, e->lines };

		buf_put(answer, view_of(place, sizeof(place)));
		put_type(&e->type, answer);
	}
	scan_finish(&s);
}

static struct view read_token(struct packet_reader *r)
{
	const struct view token = packet_bytes(r, MIME_HEADER_MAX);

	packet_require(r, token.len > 0);
	for (size_t i = 0; i < token.len; i++)
		packet_require(r, token.at[i] > ' ');
	return token;
}

static void read_type(struct packet_reader *r, struct arena *arena, struct typed *out)
{
	struct param **last = &out->params;
	struct view name;

	out->type = read_token(r);
	out->subtype = read_token(r);
	for (unsigned n = 0; !r->is_malformed && (name = packet_bytes(r, MIME_HEADER_MAX)).len > 0; n++) {
		packet_require(r, n < MIME_PARAMS_MAX);
		*last = arena_alloc(arena, sizeof(**last));
		**last = (struct param){ .name = name, .value = packet_bytes(r, (size_t)3 * MIME_HEADER_MAX) };
		last = &(*last)->next;
	}
}

/* Reads the next entity and those within it, which must lie between *at and `end`.  Moves *at behind it. */
static void read_tree(struct packet_reader *r, struct scan *s, unsigned depth, size_t *at, size_t end)
{
	const size_t index = s->n++;
	struct entity *e = &s->at[index];
	unsigned children = 0;

	e->kind = (enum entity_kind)packet_u32(r, ENTITY_ENCODED);
	e->size = packet_u32(r, s->room - index);
	e->header_at = packet_u32(r, end);
	e->header_len = packet_u32(r, end - e->header_at);
	e->body_at = e->header_at + e->header_len;
	e->body_len = packet_u32(r, end - e->body_at);
	e->lines = packet_u32(r, e->body_len);
	read_type(r, &s->memory, &e->type);
	packet_require(r, e->header_at >= *at && depth <= MIME_DEPTH_MAX);
	end = e->body_at + e->body_len;
	for (*at = e->body_at; !r->is_malformed && s->n < index + e->size; children++)
		read_tree(r, s, depth + 1, at, end);
	*at = end;
	packet_require(r, s->n == index + e->size);
	packet_require(r, e->kind == ENTITY_MULTIPART ? children > 0 : children == (e->kind == ENTITY_MESSAGE));
}

/* The types point into the answer.  The caller has set s->message and s->memory. */
static void read_scan(struct packet_reader *r, struct scan *s)
{
	size_t at = 0;

	s->room = packet_u32(r, MIME_PARTS_MAX);
	s->at = mem_zalloc((s->room + 1) * sizeof(*s->at));
	read_tree(r, s, 0, &at, s->message.len);
	packet_require(r, s->n == s->room && s->at[0].header_at == 0 && at == s->message.len);
}

static void check_scan(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	struct scan s = { .message = message };

	(void)arguments;
	arena_init(&s.memory);
	read_scan(answer, &s);
	scan_finish(&s);
}

const struct parse_handler parse_handler_scan = { serve_scan, check_scan };

void scan_init(struct scan *s, struct view message, enum scan_mode mode)
{
	struct parse_call c;

	if (!parsers_are_isolated()) {
		scan_parse(s, message, mode);
		return;
	}
	parse_call_init(&c, PARSE_SCAN, message);
	packet_put_u32(&c.arguments, mode);
	if (parse_call_run(&c) == FAIL_NONE) {
		*s = (struct scan){ .message = message };
		arena_init(&s->memory);
		read_scan(&(struct packet_reader){ arena_copy(&s->memory, c.reader.rest) }, s);
		for (struct entity *e = s->at; e < s->at + s->n; e++)
			entity_keep_fields(s, e);
	} else {
		scan_init_opaque(s, message);
	}
	parse_call_finish(&c);
}
