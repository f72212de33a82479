/* import/host/plan_packet.c - each function here writes its part of a plan, or reads it, so the two cannot differ. */
#include "import/host/plan_packet.h"

#include "import/sources/source.h"

#include "lib/base/banned.h"

struct passing {
	struct host_plan *plan;
	struct buf *out;          /* either this, */
	struct packet_reader *in; /* or this */
};

/* Values. ---------------------------------------------------------------------------------------------------------- */

static void require(struct passing *c, bool condition)
{
	if (c->in)
		packet_require(c->in, condition);
}

/* Passes whether something follows; `is_there` counts only for writing. */
static bool follows(struct passing *c, bool is_there)
{
	if (c->in)
		return packet_bool(c->in) && !c->in->is_malformed;
	packet_put_u32(c->out, is_there);
	return is_there;
}

static void pass_flag(struct passing *c, bool *flag)
{
	*flag = follows(c, *flag);
}

static void pass_number(struct passing *c, uint64_t *n)
{
	if (c->in)
		*n = (uint64_t)packet_i64(c->in, INT64_MIN, INT64_MAX);
	else
		packet_put_i64(c->out, (int64_t)*n);
}

static void pass_text(struct passing *c, const char **text)
{
	if (c->in)
		*text = arena_str(&c->plan->arena, packet_bytes(c->in, UINT32_MAX));
	else
		packet_put_bytes(c->out, view_str(*text));
}

static void pass_optional(struct passing *c, const char **text)
{
	if (follows(c, *text != NULL))
		pass_text(c, text);
}

/* Returns item `i` of a list, which for reading is a new one at its end; NULL after the last. */
static void *next_item(struct passing *c, GPtrArray **list, unsigned i, size_t size)
{
	if (!*list)
		*list = host_list(c->plan);
	if (!follows(c, i < (*list)->len))
		return NULL;
	if (c->in)
		g_ptr_array_add(*list, arena_alloc(&c->plan->arena, size));
	return (*list)->pdata[c->in ? (*list)->len - 1 : i];
}

static void pass_name(struct passing *c, struct host_table *t, void *item, const char **name)
{
	pass_text(c, name);
	if (c->in)
		require(c, g_hash_table_insert(t->by_name, (char *)*name, item));
}

/* The parts of a plan. --------------------------------------------------------------------------------------------- */

static void pass_targets(struct passing *c, struct host_alias *a)
{
	for (unsigned i = 0; next_item(c, &a->targets, i, 1); i++)
		pass_text(c, (const char **)&a->targets->pdata[i]);
}

static void pass_mail(struct passing *c, struct host_mail *m)
{
	pass_text(c, &m->format);
	require(c, strcmp(m->format, "maildir") == 0 || strcmp(m->format, "mbox") == 0 ||
			   strcmp(m->format, HOST_CALDAV) == 0);
	pass_text(c, &m->path);
	pass_optional(c, &m->identity);
	pass_optional(c, &m->folder);
	pass_text(c, &m->fence.root);
	pass_flag(c, &m->fence.has_other_users);
	for (const struct import_role **at = &m->roles; follows(c, *at != NULL);) {
		struct import_role *r = c->in ? arena_alloc(&c->plan->arena, sizeof(*r)) : (struct import_role *)*at;

		pass_text(c, &r->mailbox);
		pass_text(c, &r->special_use);
		*at = r;
		at = &r->next;
	}
}

static void pass_user(struct passing *c, struct host_user *u)
{
	struct host_script *s;
	struct host_mail *m;

	pass_name(c, &c->plan->users, u, &u->name);
	pass_optional(c, &u->password);
	pass_optional(c, &u->full_name);
	pass_flag(c, &u->is_suspended);
	pass_number(c, &u->quota_bytes);
	pass_number(c, &u->quota_messages);
	for (unsigned i = 0; (m = next_item(c, &u->mail, i, sizeof(*m))); i++)
		pass_mail(c, m);
	if (follows(c, u->collections.path != NULL))
		pass_mail(c, &u->collections);
	for (unsigned i = 0; (s = next_item(c, &u->scripts, i, sizeof(*s))); i++) {
		pass_text(c, &s->name);
		pass_text(c, &s->text);
		if (follows(c, s->name == u->active_script))
			u->active_script = s->name;
	}
	if (follows(c, u->forwards != NULL)) {
		if (c->in)
			u->forwards = arena_alloc(&c->plan->arena, sizeof(*u->forwards));
		pass_targets(c, (struct host_alias *)u->forwards);
	}
}

static void pass_omissions(struct passing *c)
{
	struct host_omission *o;

	for (unsigned i = 0; (o = next_item(c, &c->plan->omissions, i, sizeof(*o))); i++) {
		pass_text(c, &o->what);
		pass_text(c, &o->reason);
		pass_flag(c, &o->is_error);
	}
}

static void pass_plan(struct passing *c)
{
	struct host_plan *p = c->plan;
	struct host_domain *d;
	struct host_alias *a;
	struct host_user *u;

	for (unsigned i = 0; (d = next_item(c, &p->domains.items, i, sizeof(*d))); i++) {
		pass_name(c, &p->domains, d, &d->name);
		pass_optional(c, &d->alias_of);
	}
	for (unsigned i = 0; (u = next_item(c, &p->users.items, i, sizeof(*u))); i++)
		pass_user(c, u);
	for (unsigned i = 0; (a = next_item(c, &p->aliases.items, i, sizeof(*a))); i++) {
		pass_name(c, &p->aliases, a, &a->name);
		pass_targets(c, a);
		require(c, a->targets->len > 0);
	}
	pass_optional(c, &p->delimiters);
	pass_optional(c, &p->short_logins);
	pass_omissions(c);
}

void host_plan_put(struct host_plan *p, struct buf *out)
{
	pass_plan(&(struct passing){ p, .out = out });
}

void host_plan_take(struct host_plan *p, struct packet_reader *r)
{
	pass_plan(&(struct passing){ p, .in = r });
}

void host_mail_put(struct host_plan *p, const struct host_mail *m, struct buf *out)
{
	struct host_mail copy = *m;

	pass_mail(&(struct passing){ p, .out = out }, &copy);
}

void host_mail_take(struct host_plan *p, struct host_mail *m, struct packet_reader *r)
{
	pass_mail(&(struct passing){ p, .in = r }, m);
}

void host_omissions_put(struct host_plan *p, struct buf *out)
{
	pass_omissions(&(struct passing){ p, .out = out });
}

void host_omissions_take(struct host_plan *p, struct packet_reader *r)
{
	unsigned i = p->omissions->len;

	pass_omissions(&(struct passing){ p, .in = r });
	for (; i < p->omissions->len; i++) { /* the reader does not know where archives were unpacked */
		struct host_omission *o = p->omissions->pdata[i];

		o->reason = host_shown(p, o->reason);
	}
}
