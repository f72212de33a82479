/* mailbox/resolve.c - who gets the mail for an address (directory.h has the order).
 *
 * Aliases are a graph that people draw, so it may have loops and meet itself again.  Each alias is expanded once for an
 * address, or, if it has a wildcard target, once for each local part: that cuts loops and bounds the work by the size
 * of the directory.  There is no other bound, on depth or on recipients.  A merge can join aliases that were each
 * within one, and a limit here would then defer their mail until it bounces. */
#include <uthash.h>

#include "lib/base/limits.h"
#include "mailbox/alias_rule.h"
#include "mailbox/directory_state.h"
#include "mailbox/subaddress.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/references.h"
#include "mailbox/users/suspension.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

/* Looking up one address. ------------------------------------------------------------------------------------------ */

struct match {
	enum directory_match kind;
	const struct record *record; /* of the user or alias; NULL for the default postmaster (first_user) */
	struct view detail;          /* the address's own, if it was found without it */
};

static bool match_name(const struct directory *d, struct view name, struct match *out)
{
	const struct record *user = user_with_address(d, name);
	const struct record *alias = user ? NULL : directory_find(d, DIRECTORY_ALIASES, name);

	if (!user && !alias)
		user = user_given_address(d, name);
	out->kind = user ? DIRECTORY_MATCH_USER : DIRECTORY_MATCH_ALIAS;
	out->record = user ? user : alias;
	return out->record != NULL;
}

/* Returns what follows the delimiter at a->local.at[end], as it was written.  Normalization may have moved it. */
static struct view detail_after(const struct address *a, size_t end)
{
	struct view detail = a->spelled;

	for (size_t i = 0; i <= end; i++)
		if (a->local.at[i] == a->local.at[end])
			(void)view_cut(&detail, a->local.at[end]);
	return detail;
}

static bool match_pattern(const struct directory *d, const struct address *a, size_t prefix_min, struct match *out)
{
	size_t end;
	const struct record *alias = alias_find_pattern(d, a, prefix_min, &end);

	if (alias)
		*out = (struct match){ DIRECTORY_MATCH_ALIAS, alias, end < a->local.len ? detail_after(a, end) : VIEW_NONE };
	return alias != NULL;
}

/* As match_name, without the detail.  In the stored target of an alias, '+' is a delimiter under any setting. */
static bool match_base(const struct directory *d, const struct address *a, bool is_stored, struct arena *arena,
		       struct match *out)
{
	const struct view base = subaddress_base(d, is_stored ? address_base(a->local) : a->local, a->domain);
	uint8_t *name;

	if (base.len == a->local.len || base.len == 0 || a->domain.len == 0)
		return false;
	name = arena_alloc(arena, base.len + 1 + a->domain.len);
	memcpy(name, base.at, base.len);
	name[base.len] = '@';
	memcpy(name + base.len + 1, a->domain.at, a->domain.len);
	out->detail = detail_after(a, base.len);
	if (!match_name(d, view_of(name, base.len + 1 + a->domain.len), out))
		return false;
	if (!is_stored) /* ada+shop* is more specific than ada, but may itself lead to ada+Shop */
		(void)match_pattern(d, a, base.len + 1, out);
	return true;
}

static const struct record *older(const struct record *a, const struct record *b)
{
	struct stamp x, y;

	if (!a || !b)
		return a ? a : b;
	x = record_origin(a);
	y = record_origin(b);
	if (x.clock != y.clock)
		return x.clock < y.clock ? a : b;
	return x.lane <= y.lane ? a : b;
}

/* The oldest user of the domain, or of all; one who has left comes last.  NULL without any user who is served here.
 * Scans all users. */
static const struct record *first_user(const struct directory *d, struct view domain)
{
	const struct record *here = NULL, *anywhere = NULL, *leaver = NULL;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(d, DIRECTORY_USERS, i);
		const struct view address = directory_record_address(d, user);

		if (migration_state_of(d, user) != MIGRATION_DONE)
			continue;
		if (user_has_left(user)) {
			leaver = older(leaver, user);
			continue;
		}
		anywhere = older(anywhere, user);
		if (view_equal(view_from(address, view_find(address, 0, '@') + 1), domain))
			here = older(here, user);
	}
	if (here)
		return here;
	return anywhere ? anywhere : leaver;
}

static bool is_outside(const struct directory *d, const struct address *a)
{
	return a->domain.len > 0 && !directory_find(d, DIRECTORY_DOMAINS, a->domain);
}

/* Returns the same address in the primary domain, if it is in an alias domain; otherwise `a`. */
static struct address in_primary(const struct directory *d, const struct address *a, struct arena *arena)
{
	const struct view primary = domain_alias_of(directory_find(d, DIRECTORY_DOMAINS, a->domain));
	struct address same = *a;
	struct buf whole;

	if (primary.len == 0)
		return same;
	buf_init(&whole, SIZE_MAX);
	buf_put(&whole, view_sub(a->whole, 0, a->local.len + 1));
	buf_put(&whole, primary);
	same.whole = arena_copy(arena, buf_view(&whole));
	same.domain = primary;
	buf_finish(&whole);
	(void)directory_complete(d, arena, &same);
	return same;
}

static const struct record *catch_all(const struct directory *d, const struct address *a)
{
	return a->domain.len > 0 ? directory_find(d, DIRECTORY_ALIASES, view_from(a->whole, a->local.len)) : NULL;
}

static bool is_postmaster(const struct directory *d, const struct address *a)
{
	return view_equal(subaddress_base(d, a->local, a->domain), VIEW("postmaster"));
}

static struct match match_address(const struct directory *d, const struct address *a, bool is_stored, struct arena *arena)
{
	const struct record *r;
	struct address primary;
	struct match m = { 0 };

	if (is_outside(d, a))
		return (struct match){ DIRECTORY_MATCH_OUTSIDE };
	if (match_name(d, a->whole, &m) || match_base(d, a, is_stored, arena, &m))
		return m;
	primary = in_primary(d, a, arena);
	m = (struct match){ 0 };
	if (primary.whole.at != a->whole.at && (match_name(d, primary.whole, &m) || match_base(d, &primary, is_stored, arena, &m)))
		return m;
	if (!is_postmaster(d, a) && (match_pattern(d, a, 0, &m) || match_pattern(d, &primary, 0, &m)))
		return m;
	r = catch_all(d, a);
	if (!r)
		r = catch_all(d, &primary);
	if (r && !(is_postmaster(d, a) && alias_has_only_actions(r)))
		return (struct match){ DIRECTORY_MATCH_CATCH_ALL, r };
	if (is_postmaster(d, a) && directory_count(d, DIRECTORY_USERS) > 0)
		return (struct match){ DIRECTORY_MATCH_USER };
	return (struct match){ DIRECTORY_MATCH_NONE };
}

enum fail directory_read_address(const struct directory *d, struct view text, struct arena *arena, struct address *out,
			      struct failure *why)
{
	enum fail f = address_read(text, arena, out, why);

	if (f == FAIL_NONE && !directory_find(d, DIRECTORY_ALIASES, out->whole))
		(void)directory_complete(d, arena, out);
	return f;
}

enum directory_match directory_match(const struct directory *d, struct view address)
{
	enum directory_match kind = DIRECTORY_MATCH_NONE;
	struct arena arena;
	struct address a;

	arena_init(&arena);
	if (directory_read_address(d, address, &arena, &a, NULL) == FAIL_NONE)
		kind = match_address(d, &a, false, &arena).kind;
	arena_finish(&arena);
	return kind;
}

size_t directory_names_tried(const struct directory *d, const struct address *a, struct arena *arena,
			     struct view out[DIRECTORY_NAMES_TRIED])
{
	const struct address domains[2] = { *a, in_primary(d, a, arena) };
	size_t n = 0;
	struct match m;

	while (n < DIRECTORY_NAMES_TRIED && (n == 0 || !match_name(d, out[n - 1], &m))) {
		const struct address *in = &domains[n / 2];

		out[n] = n % 2 ? directory_join_address(subaddress_base(d, in->local, in->domain), in->domain, arena)
			       : in->whole;
		n++;
	}
	return n;
}

/* Wildcard targets. ------------------------------------------------------------------------------------------------ */

bool directory_is_wildcard(const struct directory *d, struct view target)
{
	struct directory_user user;

	return view_starts(target, VIEW("*@")) && !directory_user_by_address(d, target, &user);
}

static bool has_wildcard(const struct directory *d, const struct record *alias)
{
	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) && directory_is_wildcard(d, alias->lines[i].value))
			return true;
	return false;
}

struct view directory_join_address(struct view local, struct view domain, struct arena *arena)
{
	const char *quote = address_local_is_valid(local) ? "" : "\"";
	struct view address;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_puts(&b, quote);
	for (size_t i = 0; i < local.len; i++) {
		if (local.at[i] == '"' || local.at[i] == '\\')
			buf_putc(&b, '\\');
		buf_putc(&b, local.at[i]);
	}
	buf_puts(&b, quote);
	buf_putc(&b, '@');
	buf_put(&b, domain);
	address = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return address;
}

/* Targets of aliases. ---------------------------------------------------------------------------------------------- */

/* As match_address, but a target that a rename wrote leads to the renamed user (user_names.h, N4). */
static struct match match_target(const struct directory *d, const struct address *a, struct stamp stamp,
				 struct arena *arena)
{
	const struct view base = address_base(a->local);
	const struct record *user =
		user_renamed_by(d, base.len < a->local.len ? directory_join_address(base, a->domain, arena) : a->whole, stamp);

	return user ? (struct match){ DIRECTORY_MATCH_USER, user, address_detail(a->spelled) } : match_address(d, a, true, arena);
}

const struct record *directory_target_user(const struct directory *d, struct view target, struct stamp stamp,
					   struct arena *arena, struct view *detail)
{
	struct address a;
	struct match m;

	if (directory_read_address(d, target, arena, &a, NULL) != FAIL_NONE)
		return NULL;
	m = match_target(d, &a, stamp, arena);
	*detail = m.detail;
	return m.kind == DIRECTORY_MATCH_USER ? m.record : NULL;
}

/* Expanding. ------------------------------------------------------------------------------------------------------- */

/* An alias whose targets are being visited. */
struct expansion {
	const struct record *alias;
	const struct record *group; /* as `alias` in struct directory_target */
	size_t line;              /* the next one */
	struct view local;        /* of the address that led here, as it was written */
	struct view detail;       /* for targets without their own */
	struct expansion *parent; /* NULL: the address that was asked for led here */
};

struct seen {
	UT_hash_handle hh;
	uint8_t key[];
};

struct resolve {
	const struct directory *d;
	struct arena *arena; /* holds the targets, the expansions and what was seen */
	struct directory_targets targets;
	const struct group_poster *poster; /* NULL: closed groups are expanded, too */
	unsigned room;
	struct expansion *open; /* the innermost */
	struct seen *seen;      /* aliases and targets */
	struct view action;     /* a target that refuses, or else one that discards; empty: none was met */
	bool met_unknown;       /* an address of ours that names no user or alias */
	bool to_catch_all;      /* the old server does not know the address that was asked for */
};

/* True the first time that it is called with this pair.  The key of a renamed user may also be the name of an alias,
 * or an outside address, so `kind` keeps them apart. */
static bool is_new(struct resolve *r, enum directory_match kind, struct view name, struct view qualifier)
{
	const size_t len = name.len + 1 + qualifier.len;
	struct seen *entry = arena_alloc(r->arena, sizeof(*entry) + len), *earlier;

	memcpy(entry->key, name.at, name.len);
	entry->key[name.len] = (uint8_t)kind;
	if (qualifier.len > 0)
		memcpy(entry->key + name.len + 1, qualifier.at, qualifier.len);
	HASH_FIND(hh, r->seen, entry->key, (unsigned)len, earlier);
	if (!earlier)
		HASH_ADD_KEYPTR(hh, r->seen, entry->key, (unsigned)len, entry);
	return !earlier;
}

/* Most addresses have one target, so there is room for few at first; what the arena held before goes with it. */
static void make_room(struct resolve *r)
{
	unsigned room = r->room ? 4 * r->room : 1;
	struct directory_target *at;

	if (r->targets.n < r->room)
		return;
	at = arena_alloc(r->arena, room * sizeof(at[0]));
	if (r->targets.n > 0)
		memcpy(at, r->targets.at, r->targets.n * sizeof(at[0]));
	r->targets.at = at;
	r->room = room;
}

static void add_target(struct resolve *r, struct directory_target t)
{
	const enum directory_match kind = t.user.len > 0 ? DIRECTORY_MATCH_USER : DIRECTORY_MATCH_OUTSIDE;

	t.alias = r->open ? r->open->group : NULL;
	if (t.user.len == 0 && group_is_list(t.alias) && group_was_left(t.alias, t.address, r->arena))
		return;
	if (r->open && !is_new(r, kind, t.user.len > 0 ? t.user : t.address, t.detail))
		return;
	make_room(r);
	r->targets.at[r->targets.n++] = t;
	r->targets.n_outside += t.user.len == 0;
}

static void open_alias(struct resolve *r, const struct record *alias, const struct address *a, struct view detail)
{
	const struct record *group = r->open ? r->open->group : NULL;
	struct expansion *e;

	if (!is_new(r, DIRECTORY_MATCH_ALIAS, alias->name, has_wildcard(r->d, alias) ? a->local : VIEW_NONE))
		return;
	if (group_is_closed(alias) && !(r->poster && group_admits(r->d, alias, r->poster))) {
		r->targets.closed = alias;
		if (r->poster)
			return;
	}
	if (group ? !group_is_list(group) && group_is_list(alias) : group_is_marked(alias))
		group = alias;
	e = arena_alloc(r->arena, sizeof(*e));
	*e = (struct expansion){ .alias = alias, .group = group, .local = a->spelled, .detail = detail, .parent = r->open };
	r->open = e;
}

/* Returns the address by which the old server knows the user, with the detail. */
static struct view old_address_of(struct resolve *r, const struct match *m)
{
	const char delimiter = subaddress_delimiter(r->d);
	struct view domain = directory_record_address(r->d, m->record), address;
	struct buf local;

	buf_init(&local, SIZE_MAX);
	buf_put(&local, view_cut(&domain, '@'));
	if (m->detail.len > 0 && delimiter)
		buf_printf(&local, "%c%.*s", delimiter, VIEW_FMT(m->detail));
	address = directory_join_address(buf_view(&local), domain, r->arena);
	buf_finish(&local);
	return address;
}

/* (G1) of gradual_migration.h, for a user.  False: the user is served here. */
static bool add_waiting_user(struct resolve *r, const struct match *m)
{
	struct old_server server;

	if (migration_state_of(r->d, m->record) == MIGRATION_DONE ||
	    !old_server_of(r->d, directory_record_address(r->d, m->record), &server))
		return false;
	add_target(r, (struct directory_target){ .address = old_address_of(r, m),
						 .old_route = server.route,
						 .waiting_user = m->record->name });
	return true;
}

/* The same for an address that has no user or alias.  Only the address that was asked for can fall back to the
 * catch-all, whose own targets may be unknown too. */
static bool add_unknown(struct resolve *r, const struct address *a, bool has_catch_all)
{
	const struct view local = subaddress_base(r->d, a->local, a->domain).len + 1 < a->local.len ? a->spelled : a->local;
	struct view domain = a->domain;
	struct old_server server;

	if ((r->to_catch_all && !r->open) || (has_catch_all && is_postmaster(r->d, a)))
		return false;
	if (!old_server_read(directory_find(r->d, DIRECTORY_DOMAINS, domain), &server))
		domain = in_primary(r->d, a, r->arena).domain;
	if (!old_server_read(directory_find(r->d, DIRECTORY_DOMAINS, domain), &server))
		return false;
	add_target(r, (struct directory_target){ .address = directory_join_address(local, domain, r->arena),
						 .old_route = server.route,
						 .has_catch_all = has_catch_all && !r->open });
	return true;
}

static bool add_for_old_server(struct resolve *r, const struct address *a, const struct match *m)
{
	if (m->kind == DIRECTORY_MATCH_USER)
		return add_waiting_user(r, m);
	return (m->kind == DIRECTORY_MATCH_NONE || m->kind == DIRECTORY_MATCH_CATCH_ALL) &&
	       add_unknown(r, a, m->kind == DIRECTORY_MATCH_CATCH_ALL && !alias_has_only_actions(m->record));
}

/* An address of ours that nobody takes adds nothing. */
static void visit(struct resolve *r, const struct address *a, struct match m, struct view text, struct view inherited)
{
	const struct view detail = m.detail.len > 0 ? m.detail : inherited;

	if (m.kind == DIRECTORY_MATCH_USER && !m.record)
		m.record = first_user(r->d, in_primary(r->d, a, r->arena).domain);
	if (m.kind == DIRECTORY_MATCH_USER && !m.record)
		m.kind = DIRECTORY_MATCH_NONE;
	r->met_unknown |= m.kind == DIRECTORY_MATCH_NONE || m.kind == DIRECTORY_MATCH_CATCH_ALL;
	if (add_for_old_server(r, a, &m))
		return;
	if (m.kind == DIRECTORY_MATCH_OUTSIDE)
		add_target(r, (struct directory_target){ VIEW_NONE, VIEW_NONE, text });
	else if (m.kind == DIRECTORY_MATCH_USER)
		add_target(r, (struct directory_target){ m.record->name, detail, text });
	else if (m.kind != DIRECTORY_MATCH_NONE)
		open_alias(r, m.record, a, detail);
}

static void visit_line(struct resolve *r, const struct expansion *e, const struct record_line *line)
{
	struct view text = line->value;
	struct address a;

	if (!view_equal(line->key, VIEW("target")))
		return;
	if (alias_action_of(text) != ALIAS_DELIVERS) {
		make_room(r); /* callers iterate by pointer, even over no targets */
		if (alias_action_of(r->action) != ALIAS_REFUSES)
			r->action = text;
		return;
	}
	if (reference_is_waiting(r->d, e->alias, line)) {
		r->met_unknown = true;
		return;
	}
	if (directory_is_wildcard(r->d, text))
		text = directory_join_address(e->local, view_from(text, strlen("*@")), r->arena);
	if (directory_read_address(r->d, text, r->arena, &a, NULL) == FAIL_NONE)
		visit(r, &a, match_target(r->d, &a, line->stamp, r->arena), text, e->detail);
}

/* Depth first, without recursion: aliases may be nested to any depth.  Fails as directory_resolve. */
static enum fail expand(struct resolve *r, struct view address, struct failure *why)
{
	struct address a;
	enum fail f = directory_read_address(r->d, address, r->arena, &a, why);

	if (f != FAIL_NONE)
		return f;
	if (a.local.len == 0)
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a mail address", VIEW_FMT(a.whole));
	if (is_outside(r->d, &a))
		return fail_with(why, FAIL_REFUSED, "%.*s is not a local domain", VIEW_FMT(a.domain));
	visit(r, &a, match_address(r->d, &a, false, r->arena), arena_copy(r->arena, address), VIEW_NONE);
	while (r->open) {
		struct expansion *e = r->open;

		if (e->line < e->alias->n)
			visit_line(r, e, &e->alias->lines[e->line++]);
		else
			r->open = e->parent;
	}
	HASH_CLEAR(hh, r->seen);
	if (r->targets.n == 0 && alias_action_of(r->action) == ALIAS_REFUSES)
		return alias_refuse(r->action, why);
	if (r->targets.n == 0 && r->action.len == 0)
		return fail_with(why, FAIL_NOTFOUND, "there is no user or alias %.*s here", VIEW_FMT(a.whole));
	return FAIL_NONE;
}

enum fail directory_resolve(const struct directory *d, struct view address, struct arena *arena,
			    struct directory_targets *out, struct failure *why)
{
	struct resolve r = { .d = d, .arena = arena };
	enum fail f = expand(&r, address, why);

	if (f == FAIL_NONE)
		*out = r.targets;
	return f;
}

enum fail directory_resolve_catch_all(const struct directory *d, struct view address, struct arena *arena,
				      struct directory_targets *out, struct failure *why)
{
	struct resolve r = { .d = d, .arena = arena, .to_catch_all = true };
	enum fail f = expand(&r, address, why);

	if (f == FAIL_NONE)
		*out = r.targets;
	return f;
}

void directory_restrict_targets(const struct directory *d, struct view address, bool to_catch_all,
				const struct group_poster *poster, struct arena *arena, struct directory_targets *targets)
{
	struct resolve r = { .d = d, .arena = arena, .poster = poster, .to_catch_all = to_catch_all };

	make_room(&r);
	(void)expand(&r, address, NULL); /* fails only if no target is left */
	*targets = r.targets;
}

bool directory_leads_outside(const struct directory *d, struct view address)
{
	struct directory_targets to = { 0 };
	struct arena arena;
	bool leads;

	arena_init(&arena);
	leads = directory_resolve(d, address, &arena, &to, NULL) == FAIL_NONE && to.n_outside > 0;
	arena_finish(&arena);
	return leads;
}

bool directory_is_closed_loop(const struct directory *d, struct view address)
{
	struct arena arena;
	struct resolve r = { .d = d, .arena = &arena };
	bool is_loop;

	arena_init(&arena);
	is_loop = expand(&r, address, NULL) == FAIL_NOTFOUND && !r.met_unknown && r.action.len == 0;
	arena_finish(&arena);
	return is_loop;
}
