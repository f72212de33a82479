/* replicate/serve.c - objects for a peer that wants them: read in jobs, a little at a time.
 *
 * A want is answered by one piece of at most WIRE_PIECE_MAX octets; the peer asks for the rest, so an object that is not
 * through stays in memory for a moment.  No more is read ahead than what goes out in one answer, and none while much is on its
 * way already.  Answers are in the order of the wants. */
#include "mime/isolation.h"
#include "mime/outline.h"
#include "replicate/delta.h"
#include "replicate/peers_state.h"
#include "objstore/cold.h"

#include "lib/base/banned.h"

#define ANSWER_MAX  (512u << 10) /* octets read for one answer, and at least one piece */
#define WAITING_MAX (2u << 20)   /* octets on their way out, past which nothing is read */
#define KEPT_MS     10000        /* how long an object waits for the peer to ask for more of it */

static bool read_object(struct serving *s, const struct oid *id)
{
	struct failure why;

	if (s->octets.len > 0 && oid_equal(&s->id, id))
		return true;
	buf_clear(&s->octets);
	s->id = *id;
	if (s->access ? access_read(s->access, id, &s->type, &s->octets)
		      : objstore_read(s->peers->o.store, id, &s->type, &s->octets, &why) == FAIL_NONE)
		return true;
	buf_clear(&s->octets);
	return false;
}

/* A base stays out of the cache of read_object: the peer may not be allowed to fetch it. */
static bool read_base(const struct serving *s, const struct oid *id, struct buf *out)
{
	return s->access ? access_read_base(s->access, id, out)
			 : objstore_read(s->peers->o.store, id, NULL, out, NULL) == FAIL_NONE;
}

/* Replaces a whole object by its delta, if the peer's base is here too. */
static void make_delta(struct serving *s, const struct oid *base, struct wire_object *o)
{
	struct buf delta, bytes;

	buf_init(&bytes, DELTA_OBJECT_MAX);
	buf_init(&delta, DELTA_OBJECT_MAX);
	if (o->len <= DELTA_OBJECT_MAX && read_base(s, base, &bytes) && delta_create(buf_view(&bytes), o->octets, &delta)) {
		o->is_delta = true;
		o->len = delta.len;
		o->octets = arena_copy(&s->arena, buf_view(&delta));
	}
	buf_finish(&bytes);
	buf_finish(&delta);
}

/* Replaces a message's stored form by its outline. */
static void make_outline(struct serving *s, struct wire_object *o)
{
	struct source source;
	struct failure why;
	struct parse_scope scope;
	struct buf user; /* a want names none, so it is known only for a limited peer; empty: PARSE_ALONE */

	buf_init(&user, USER_NAME_MAX);
	if (s->access)
		access_put_owner(s->access, &o->id, &user);
	source_blocking(&source, s->peers->o.store);
	buf_clear(&s->octets);
	parse_scope_enter(&scope, buf_view(&user));
	o->lacking = outline_produce(&source, &o->id, &s->octets, &why) != FAIL_NONE;
	parse_scope_leave(&scope);
	buf_finish(&user);
	o->type = OBJECT_BLOB;
	o->octets = o->lacking ? VIEW_NONE : arena_copy(&s->arena, buf_view(&s->octets));
	o->len = o->octets.len;
	buf_clear(&s->octets);
}

static void read_piece(struct serving *s, const struct wire_want *w, size_t *total)
{
	struct wire_object *o = &s->objects[s->n_objects++];
	size_t max = w->form == WANT_RANGE ? w->max : WIRE_PIECE_MAX;

	*o = (struct wire_object){ .id = w->id, .lacking = true };
	if (!read_object(s, &w->id) || (w->from > 0 && w->from >= s->octets.len))
		return; /* there is nothing of it */
	o->lacking = false;
	o->type = s->type;
	o->len = s->octets.len;
	o->from = w->from;
	o->octets = arena_copy(&s->arena, view_sub(view_from(buf_view(&s->octets), w->from), 0, max));
	*total += o->octets.len;
	if (o->from + o->octets.len == o->len)
		buf_clear(&s->octets);
	if (w->form == WANT_DELTA)
		make_delta(s, &w->base, o);
	if (w->form == WANT_OUTLINE)
		make_outline(s, o);
}

static void work(struct job *j)
{
	struct serving *s = (struct serving *)((uint8_t *)j - offsetof(struct serving, job));
	size_t total = 0;

	s->n_objects = 0;
	s->objects = arena_alloc(&s->arena, (s->n - s->done) * sizeof(s->objects[0]));
	while (s->done < s->n && total < ANSWER_MAX)
		read_piece(s, &s->wants[s->done++], &total);
	if (s->octets.len == 0)
		buf_release(&s->octets);
}

static void serving_destroy(struct serving **at)
{
	access_unref(&(*at)->access);
	arena_finish(&(*at)->arena);
	buf_finish(&(*at)->octets);
	mem_free((*at)->wants);
	mem_free((*at)->more);
	mem_free(*at);
	*at = NULL;
}

/* Nothing is wanted. */
static bool is_idle(const struct serving *s)
{
	return !s->working && s->done == s->n && s->more_n == 0;
}

static void put_answer(struct link *l, const struct serving *s)
{
	size_t octets = 0;
	unsigned first = 0;

	for (unsigned i = 0; i < s->n_objects; i++) {
		s->objects[i].is_unavailable = s->objects[i].lacking && !s->access &&
					       objstore_is_cold(s->peers->o.store, &s->objects[i].id);
		octets += s->objects[i].octets.len + 64;
		if (i + 1 < s->n_objects && octets + s->objects[i + 1].octets.len < WIRE_PIECE_MAX &&
		    i + 1 - first < WIRE_WANTS_MAX)
			continue;
		link_put(l, &(struct wire_message){
				    .type = WIRE_OBJECTS, .objects = s->objects + first, .n = i + 1 - first });
		first = i + 1;
		octets = 0;
	}
}

static void worked(struct job *j)
{
	struct serving *s = (struct serving *)((uint8_t *)j - offsetof(struct serving, job));
	struct link *l = s->link;

	s->peers->jobs--;
	s->working = false;
	if (!l) {
		serving_destroy(&s);
		return;
	}
	put_answer(l, s);
	arena_reset(&s->arena);
	s->worked_ms = s->peers->o.clock->steady_ms(s->peers->o.clock);
	if (is_idle(s) && s->octets.len == 0)
		serving_destroy(&l->serving);
	else
		serve_go_on(l);
}

/* What came meanwhile is next. */
static void take_more(struct serving *s)
{
	mem_free(s->wants);
	s->wants = s->more;
	s->n = s->more_n;
	s->more = NULL;
	s->done = s->more_n = 0;
}

void serve_go_on(struct link *l)
{
	struct serving *s = l->serving;

	if (!s || s->working || is_idle(s) || l->over || l->out.len > WAITING_MAX)
		return;
	if (s->done == s->n)
		take_more(s);
	s->working = true;
	s->peers->jobs++;
	s->job = (struct job){ .work = work, .done = worked, .home = s->peers->o.home };
	jobs_submit(s->peers->o.jobs, &s->job);
}

void serve_wants(struct link *l, const struct wire_want *wants, unsigned n)
{
	struct serving *s = l->serving;

	if (!s) {
		s = l->serving = mem_zalloc(sizeof(*s));
		s->link = l;
		s->peers = l->peers;
		s->access = access_ref(l->access);
		arena_init(&s->arena);
		buf_init(&s->octets, OBJECT_LEN_MAX);
	}
	if (s->more_n + n > PEER_WANTS_MAX) {
		link_end(l, true, "no more than %u objects may be requested at once", PEER_WANTS_MAX);
		return;
	}
	s->more = mem_grow(s->more, s->more_n + n, sizeof(s->more[0]));
	memcpy(s->more + s->more_n, wants, n * sizeof(s->more[0]));
	s->more_n += n;
	serve_go_on(l);
}

void serve_tick(struct link *l, int64_t now)
{
	if (l->serving && is_idle(l->serving) && now - l->serving->worked_ms > KEPT_MS)
		serving_destroy(&l->serving);
}

void serve_link_closed(struct link *l)
{
	if (!l->serving)
		return;
	if (l->serving->working)
		l->serving->link = NULL;
	else
		serving_destroy(&l->serving);
	l->serving = NULL;
}
