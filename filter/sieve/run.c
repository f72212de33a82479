#include "filter/sieve/run.h"

#include <stdarg.h>

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/isolation.h"

#define PASSES_MAX 200u /* comparisons with the whole message that a run may make beyond SIEVE_STEPS_MAX */

void run_fail(struct run *r, unsigned line, const char *fmt, ...)
{
	struct failure said;
	va_list args;

	if (r->state == RUN_FAILED)
		return;
	va_start(args, fmt);
	(void)vsnprintf(said.text, sizeof(said.text), fmt, args);
	va_end(args);
	(void)fail_with(&r->failure, FAIL_REFUSED, "line %u: %s", line, said.text);
	if (r->frame->name.len)
		fail_prefix(&r->failure, "in the script \"%.*s\"", VIEW_FMT(view_head(r->frame->name, 60)));
	r->state = RUN_FAILED;
}

void run_fail_unparsed(struct run *r, unsigned line)
{
	if (r->state == RUN_FAILED)
		return;
	run_fail(r, line, "the server cannot parse this message");
	r->failure.class = FAIL_CORRUPT;
}

void run_remark(struct run *r, const char *remark)
{
	for (size_t i = 0; i < r->n_remarks; i++)
		if (r->remarks[i] == remark)
			return;
	r->remarks = list_grow(r->arena, r->remarks, r->n_remarks, &r->room_remarks, sizeof(*r->remarks));
	r->remarks[r->n_remarks++] = remark;
}

bool run_charge(struct run *r, const struct node *n, uint64_t steps)
{
	if (r->steps <= steps)
		run_fail(r, n->line, "the script takes too long for this message");
	else if (r->arena->used - r->memory > SIEVE_MEMORY_MAX)
		run_fail(r, n->line, "the script needs too much memory for this message");
	else
		r->steps -= steps;
	return r->state != RUN_FAILED;
}

bool run_test(struct run *r, const struct node *n)
{
	bool outcome = run_charge(r, n, 1) && n->word->test(r, n);

	if (r->steps == 0)
		(void)run_charge(r, n, 1);
	return outcome && r->state != RUN_FAILED;
}

/* `if`, `elsif` and `else`.  `done`: an earlier branch has run. */
static void run_block(struct run *r, const struct node *n, bool *done)
{
	if (view_equal(view_str(n->word->name), VIEW("if")))
		*done = false;
	if (*done || (n->tests && !run_test(r, n->tests)))
		return;
	*done = true;
	run_commands(r, n->block);
}

void run_commands(struct run *r, const struct node *first)
{
	const unsigned substitutes = parse_substitutes();
	const struct node *outer = r->block;
	bool done = false;

	r->block = first;
	for (const struct node *n = first; n && r->state == RUN_ON && run_charge(r, n, 1); n = n->next) {
		if (n->word->run)
			n->word->run(r, n);
		else
			run_block(r, n, &done);
		if (parse_substitutes() != substitutes) /* no rule may discard mail for text that it did not see */
			run_fail_unparsed(r, n->line);
	}
	r->block = outer;
}

/* Strings. --------------------------------------------------------------------------------------------------------- */

static struct view piece_text(const struct run *r, const struct piece *p)
{
	if (p->kind == PIECE_TEXT)
		return p->text;
	if (p->kind == PIECE_VARIABLE)
		return *r->frame->variables[p->number];
	return p->number < r->matched.n ? r->matched.at[p->number] : VIEW_NONE;
}

struct view run_text(struct run *r, const struct string *s)
{
	size_t len = 0, at = 0;
	uint8_t *to;

	if (!s->pieces)
		return s->text;
	for (size_t i = 0; i < s->n_pieces; i++)
		len += piece_text(r, &s->pieces[i]).len;
	if (len > SIEVE_MEMORY_MAX) {
		run_fail(r, s->line, "a string is too long after variable expansion");
		return VIEW("");
	}
	to = arena_room(r->arena, len + 1);
	for (size_t i = 0; i < s->n_pieces; i++) {
		struct view text = piece_text(r, &s->pieces[i]);

		if (text.len)
			memcpy(to + at, text.at, text.len);
		at += text.len;
	}
	return view_of(to, len);
}

struct view run_option(struct run *r, const struct node *n, enum tag tag)
{
	const struct option *o = node_option(n, tag);

	return o && o->text.n ? run_text(r, o->text.at) : VIEW_NONE;
}

/* Matching. -------------------------------------------------------------------------------------------------------- */

bool list_is_constant(const struct list *l)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->at[i].pieces)
			return false;
	return true;
}

void run_begin_match(struct run *r, const struct node *n, struct matching *m)
{
	struct failure why;
	struct key *keys;

	*m = (struct matching){ .node = n, .match = n->match, .n_keys = n->keys.n, .arena = r->arena };
	if (script_has(r->frame->script, EXT_VARIABLES))
		m->values = &r->matched;
	if (list_is_constant(&n->keys)) {
		m->keys = n->keys.n ? &n->keys.at->key : NULL;
		m->stride = sizeof(*n->keys.at);
		return;
	}
	m->keys = keys = arena_alloc(r->arena, n->keys.n * sizeof(*keys));
	m->stride = sizeof(*keys);
	for (size_t i = 0; i < n->keys.n; i++)
		if (key_init(&keys[i], n->match, run_text(r, &n->keys.at[i]), r->arena, &why) != FAIL_NONE) {
			keys[i].ready = false;
			run_remark(r, "a regular expression matches nothing: it is invalid after variable expansion");
		}
}

static const struct key *key_at(const struct matching *m, size_t i)
{
	return (const struct key *)(const void *)((const uint8_t *)m->keys + i * m->stride);
}

bool run_match(struct run *r, struct matching *m, struct value *v)
{
	m->count++;
	if (m->match.type == MATCH_COUNT || r->state == RUN_FAILED)
		return false;
	for (size_t i = 0; i < m->n_keys; i++)
		if (key_at(m, i)->ready && match_key(m->match, v, key_at(m, i), m->arena, m->values, &r->steps))
			return true;
	return false;
}

bool run_match_text(struct run *r, struct matching *m, struct view text)
{
	struct value v = { .text = text };

	return run_match(r, m, &v);
}

bool run_end_match(struct run *r, struct matching *m)
{
	if (m->match.type != MATCH_COUNT || r->state == RUN_FAILED)
		return false;
	for (size_t i = 0; i < m->n_keys; i++)
		if (match_count(m->match, m->count, key_at(m, i)->text))
			return true;
	return false;
}

/* Frames. ---------------------------------------------------------------------------------------------------------- */

static struct view *global_value(struct run *r, struct view name)
{
	struct global *g = r->globals;

	while (g && !view_equal_nocase(g->name, name))
		g = g->next;
	if (!g) {
		g = arena_alloc(r->arena, sizeof(*g));
		*g = (struct global){ .name = name, .next = r->globals };
		r->globals = g;
	}
	return &g->value;
}

struct frame *run_frame(struct run *r, const struct sieve_script *s, struct view name)
{
	struct frame *f = arena_alloc(r->arena, sizeof(*f));
	struct view *locals = arena_alloc(r->arena, s->n_variables * sizeof(*locals));

	*f = (struct frame){ .script = s, .name = name, .outer = r->frame };
	f->variables = arena_alloc(r->arena, s->n_variables * sizeof(*f->variables));
	for (size_t i = 0; i < s->n_variables; i++)
		f->variables[i] = s->variables[i].global ? global_value(r, s->variables[i].name) : &locals[i];
	return f;
}

/* Actions. --------------------------------------------------------------------------------------------------------- */

struct sieve_action *run_act(struct run *r, enum sieve_action_kind kind, const struct node *n)
{
	struct sieve_action *a;

	r->actions = list_grow(r->arena, r->actions, r->n_actions, &r->room_actions, sizeof(*a));
	a = &r->actions[r->n_actions++];
	*a = (struct sieve_action){ .kind = kind, .line = n ? n->line : 0, .block = r->block };
	if (kind <= SIEVE_REDIRECT)
		a->header = mail_header(&r->mail);
	if (kind <= SIEVE_FILE)
		a->flags = flags_list(r->flags, r->arena, &a->n_flags);
	return a;
}

/* Replaces all actions with a plain keep, as without a script. */
static void keep_only(struct run *r)
{
	static const struct sieve_action plain = { .kind = SIEVE_KEEP };

	r->actions = arena_room(r->arena, sizeof(plain));
	*r->actions = plain;
	r->n_actions = 1;
	r->n_remember = 0;
	r->discard_block = NULL;
}

void sieve_run(const struct sieve_script *s, const struct sieve_input *in, struct sieve_host *host, struct arena *arena,
	       struct sieve_outcome *out)
{
	struct included self = { .name = in->script_name, .ran = true, .script = s }; /* RFC 6609 3.2 */
	struct run r = {
		.in = in, .host = host, .arena = arena, .keep = true, .steps = SIEVE_STEPS_MAX, .memory = arena->used
	};

	r.steps += PASSES_MAX * (uint64_t)(in->message.len / STEP_OCTETS);
	mail_init(&r.mail, in->message, arena);
	r.included = &self;
	r.frame = run_frame(&r, s, VIEW_NONE);
	run_commands(&r, s->commands);
	if (r.state == RUN_FAILED)
		keep_only(&r);
	else if (r.keep)
		run_implied_keep(&r);
	*out = (struct sieve_outcome){ .actions = r.actions,
				       .n_actions = r.n_actions,
				       .remember = r.remember,
				       .n_remember = r.n_remember,
				       .discard_block = r.discard_block,
				       .header_len = r.mail.header_len,
				       .failure = r.failure,
				       .remarks = r.remarks,
				       .n_remarks = r.n_remarks };
	mail_finish(&r.mail);
}
