#include "import/host/plan.h"

#include "import/host/files.h"
#include "import/host/scratch.h"
#include "import/host/scripts.h"
#include "lib/base/domain.h"
#include "lib/base/user_input.h"
#include "mailbox/address.h"
#include "mailbox/alias_rule.h"

#include "lib/base/banned.h"

static void free_list(void *list)
{
	g_ptr_array_unref(list);
}

static void free_map(void *map)
{
	g_hash_table_unref(map);
}

void host_plan_init(struct host_plan *p)
{
	*p = (struct host_plan){ .lists = g_ptr_array_new_with_free_func(free_list),
				 .maps = g_ptr_array_new_with_free_func(free_map) };
	arena_init(&p->arena);
	p->domains = (struct host_table){ host_list(p), host_map(p) };
	p->users = (struct host_table){ host_list(p), host_map(p) };
	p->aliases = (struct host_table){ host_list(p), host_map(p) };
	p->omissions = host_list(p);
	p->incomplete = host_map(p);
	p->spellings = host_map(p);
}

void host_plan_finish(struct host_plan *p)
{
	scratch_destroy(&p->scratch);
	g_ptr_array_unref(p->lists);
	g_ptr_array_unref(p->maps);
	arena_finish(&p->arena);
}

GPtrArray *host_list(struct host_plan *p)
{
	GPtrArray *list = g_ptr_array_new();

	g_ptr_array_add(p->lists, list);
	return list;
}

GHashTable *host_map(struct host_plan *p)
{
	GHashTable *map = g_hash_table_new(g_str_hash, g_str_equal);

	g_ptr_array_add(p->maps, map);
	return map;
}

__attribute__((format(printf, 2, 0))) static char *format_text(struct host_plan *p, const char *fmt, va_list ap)
{
	char *made = g_strdup_vprintf(fmt, ap), *kept = arena_str(&p->arena, view_str(made));

	g_free(made);
	return kept;
}

char *host_text(struct host_plan *p, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = format_text(p, fmt, ap);
	va_end(ap);
	return text;
}

/* Omissions. ------------------------------------------------------------------------------------------------------- */

const char *host_shown(struct host_plan *p, const char *text)
{
	const char *prefix = p->scratch ? host_text(p, "%s/", scratch_path(p->scratch)) : NULL;
	const char *at = prefix ? strstr(text, prefix) : NULL;

	return at ? host_text(p, "%.*s%s", (int)(at - text), text, at + strlen(prefix)) : host_text(p, "%s", text);
}

static void add_omission(struct host_plan *p, const char *what, const char *reason, bool is_error)
{
	struct host_omission *o = arena_alloc(&p->arena, sizeof(*o));

	*o = (struct host_omission){ host_shown(p, what), host_shown(p, reason), is_error };
	g_ptr_array_add(p->omissions, o);
}

void host_omit(struct host_plan *p, const char *what, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_omission(p, what, format_text(p, fmt, ap), false);
	va_end(ap);
}

void host_error(struct host_plan *p, const char *what, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_omission(p, what, format_text(p, fmt, ap), true);
	va_end(ap);
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

const char *host_lower(struct host_plan *p, const char *text)
{
	char *lower = host_text(p, "%s", text);

	for (char *at = lower; *at; at++)
		*at = g_ascii_tolower(*at);
	return lower;
}

const char *host_domain_name(struct host_plan *p, const char *text)
{
	struct view name = view_str(host_lower(p, text)), ascii, utf8;

	if (name.len > USER_NAME_MAX || !view_is_utf8(name))
		return NULL;
	name = typed_name(typed_trim(name), &p->arena);
	if (!domain_is_valid(name))
		return NULL;
	return arena_str(&p->arena, address_domain_forms(name, &p->arena, &ascii, &utf8) ? ascii : name);
}

const char *host_address(struct host_plan *p, const char *text)
{
	const char *domain;
	struct address a;
	struct view local;

	if (!view_is_utf8(view_str(text)) || address_read(view_str(text), &p->arena, &a, NULL) != FAIL_NONE ||
	    a.domain.len == 0)
		return NULL;
	local = typed_name(a.local, &p->arena);
	domain = host_domain_name(p, arena_str(&p->arena, a.domain));
	return domain && address_local_is_valid(local) ? host_text(p, "%.*s@%s", VIEW_FMT(local), domain) : NULL;
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

void *host_add_item(struct host_plan *p, struct host_table *t, const char *name, size_t size)
{
	void *item = arena_alloc(&p->arena, size);

	g_ptr_array_add(t->items, item);
	g_hash_table_insert(t->by_name, (char *)name, item);
	return item;
}

struct host_domain *host_add_domain(struct host_plan *p, const char *name)
{
	struct host_domain *d = g_hash_table_lookup(p->domains.by_name, name);

	if (!d) {
		d = host_add_item(p, &p->domains, name, sizeof(*d));
		d->name = name;
	}
	return d;
}

struct host_user *host_add_user(struct host_plan *p, const char *address)
{
	const char *name = host_address(p, address);
	struct host_user *u;

	if (!name || strpbrk(name, "/+*")) { /* the name is also part of paths */
		host_error(p, address, "not a valid user name; add the user under another name, and import the mail");
		return NULL;
	}
	if (g_hash_table_contains(p->users.by_name, name)) {
		host_error(p, address, "a second user of this name");
		return NULL;
	}
	u = host_add_item(p, &p->users, name, sizeof(*u));
	*u = (struct host_user){ .name = name, .mail = host_list(p), .scripts = host_list(p) };
	host_add_domain(p, strchr(name, '@') + 1)->has_users = true;
	return u;
}

/* Takes {PLAIN.B64} and {PLAIN.HEX}.  NULL: the encoding is unknown or wrong. */
static const char *decode_plaintext(struct host_plan *p, const char *field, const char *encoding)
{
	struct buf b;
	bool is_good;

	buf_init(&b, SIZE_MAX);
	if (strcmp(encoding, ".hex") == 0)
		is_good = buf_unhex(&b, view_str(field));
	else
		is_good = host_matches(encoding, ".b64 .base64") && buf_unbase64(&b, view_str(field));
	field = is_good ? arena_str(&p->arena, buf_view(&b)) : NULL;
	buf_finish(&b);
	return field;
}

void host_set_password(struct host_plan *p, struct host_user *u, const char *field, const char *scheme)
{
	const char *end = field[0] == '{' ? strchr(field, '}') : NULL;
	const char *name;
	bool is_plain;

	if (end) {
		scheme = host_text(p, "%.*s", (int)(end - field - 1), field + 1);
		field = end + 1;
	}
	name = host_lower(p, scheme);
	is_plain = host_matches(name, "plain plain.* clear*");
	if (is_plain && strchr(name, '.'))
		field = decode_plaintext(p, field, strchr(name, '.'));
	if (!field)
		return;
	if (!is_plain)
		field = g_strchomp(host_text(p, "%s", field));
	while (!is_plain && (field[0] == '!' || g_str_has_prefix(field, "*LOCKED*"))) {
		u->is_suspended = true;
		field += field[0] == '!' ? 1 : strlen("*LOCKED*");
	}
	if (!is_plain && g_str_has_suffix(field, "*LOCKED*")) {
		u->is_suspended = true;
		field = host_text(p, "%.*s", (int)(strlen(field) - strlen("*LOCKED*")), field);
	}
	if (is_plain && field[0])
		u->password = host_text(p, "{PLAIN}%s", field);
	else if (strlen(field) > 1) /* "x" and "*" stand for none */
		u->password = field[0] == '{' ? field : host_text(p, "{%s}%s", scheme, field);
}

void host_add_mail(struct host_plan *p, struct host_user *u, struct host_mail mail)
{
	struct host_mail *m = arena_alloc(&p->arena, sizeof(*m));

	*m = mail;
	g_ptr_array_add(u->mail, m);
}

static bool is_action(const char *target)
{
	return alias_action_of(view_str(target)) != ALIAS_DELIVERS;
}

/* Returns the target as the node stores it.  NULL, with an omission: an alias cannot have it. */
static const char *stored_target(struct host_plan *p, const char *name, const char *target)
{
	const char *address = strchr("|/", target[0]) ? NULL : host_address(p, target);
	struct view action = VIEW(":refuse:");
	struct failure why;

	if (is_action(target)) {
		if (alias_action_read(view_str(target), &p->arena, &action, &why) != FAIL_NONE)
			host_omit(p, name, "the text of %s: %s", target, why.text);
		return arena_str(&p->arena, action);
	}
	if (target[0] == '|')
		host_omit(p, name, "a pipe to %s; an alias can post to a webhook instead", target + 1);
	else if (!address)
		host_omit(p, name, "the target %s, which is not a mail address", target);
	return address;
}

void host_add_target(struct host_plan *p, const char *name, const char *target)
{
	const char *address = stored_target(p, name, target);
	struct host_alias *a = g_hash_table_lookup(p->aliases.by_name, name);

	if (!address) {
		g_hash_table_add(p->incomplete, (char *)name);
		return;
	}
	if (!a) {
		a = host_add_item(p, &p->aliases, name, sizeof(*a));
		*a = (struct host_alias){ .name = name, .targets = host_list(p) };
		(void)host_add_domain(p, strchr(name, '@') + 1);
	}
	if (!is_action(address) && strcmp(target, address) != 0 && g_ascii_strcasecmp(target, address) == 0)
		g_hash_table_insert(p->spellings, host_text(p, "%s %s", name, address), (char *)target);
	if (a->targets->len == ALIAS_TARGETS_MAX)
		host_error(p, name, "the target %s: an alias has at most %u targets", target, ALIAS_TARGETS_MAX);
	else if (!g_ptr_array_find_with_equal_func(a->targets, address, g_str_equal, NULL))
		g_ptr_array_add(a->targets, (char *)address);
}

/* Settling. -------------------------------------------------------------------------------------------------------- */

/* Otherwise the forwarder stays a catch-all with a wildcard target, which also works for chains and other hosts. */
static bool becomes_alias_domain(struct host_plan *p, const struct host_alias *a)
{
	const struct host_domain *primary;
	struct host_domain *d;

	if (!g_str_has_prefix(a->name, "*@") || a->targets->len != 1 || !g_str_has_prefix(a->targets->pdata[0], "*@"))
		return false;
	d = host_add_domain(p, a->name + 2);
	primary = g_hash_table_lookup(p->domains.by_name, (const char *)a->targets->pdata[0] + 2);
	if (d->has_users || !primary || !primary->has_users)
		return false;
	d->alias_of = primary->name;
	return true;
}

static bool stays_alias(struct host_plan *p, struct host_alias *a)
{
	struct host_user *u = g_hash_table_lookup(p->users.by_name, a->name);
	unsigned own;
	const bool keeps_copy = g_ptr_array_find_with_equal_func(a->targets, a->name, g_str_equal, &own);

	if (keeps_copy)
		g_ptr_array_remove_index(a->targets, own);
	if (u && a->targets->len > 0)
		host_add_forward_script(p, u, a, keeps_copy);
	else if (!u && keeps_copy && a->name[0] != '*')
		host_omit(p, a->name, "delivery to its own mailbox: there is no such user");
	return !u && a->targets->len > 0 && !becomes_alias_domain(p, a);
}

/* An action must be the only target.  In doubt, mail is delivered. */
static void drop_mixed_actions(struct host_plan *p, struct host_alias *a)
{
	for (unsigned i = a->targets->len; i-- > 0 && a->targets->len > 1;)
		if (is_action(a->targets->pdata[i]))
			host_omit(p, a->name, "the rule %s, as the address has a mailbox or other targets",
				  (char *)g_ptr_array_remove_index(a->targets, i));
}

/* An alias whose only target discards, such as a catch-all for devnull, needs the same care as the discard itself. */
static void inherit_discard(const struct host_plan *p, struct host_alias *a)
{
	const struct host_alias *next = a;

	if (!strchr(a->name, '*') && !g_hash_table_contains(p->incomplete, a->name))
		return;
	for (unsigned depth = 0; next && next->targets->len == 1 && depth < p->aliases.items->len; depth++) {
		char *target = next->targets->pdata[0];

		if (alias_action_of(view_str(target)) == ALIAS_DISCARDS)
			a->targets->pdata[0] = target;
		next = g_hash_table_lookup(p->aliases.by_name, target);
	}
}

/* A discard must not swallow the mail of a pipe, a table or anything else that is not carried over. */
static void drop_discard(struct host_plan *p, struct host_alias *a)
{
	const bool is_user = g_hash_table_contains(p->users.by_name, a->name);

	if (alias_action_of(view_str(a->targets->pdata[0])) != ALIAS_DISCARDS)
		return;
	a->targets->pdata[0] = (char *)(is_user ? a->name : stored_target(p, a->name, ":refuse:"));
	host_omit(p, a->name, "the rule :discard, which could swallow mail for what is listed here; the mail is %s",
		  is_user ? "kept" : "refused");
}

/* Another server may distinguish capitals in a local part (RFC 5321 2.4). */
static void restore_spellings(struct host_plan *p, struct host_alias *a)
{
	for (unsigned i = 0; i < a->targets->len; i++) {
		const char *target = a->targets->pdata[i], *at = strchr(target, '@');
		const char *written = g_hash_table_lookup(p->spellings, host_text(p, "%s %s", a->name, target));

		if (written && at && !g_hash_table_contains(p->domains.by_name, at + 1))
			a->targets->pdata[i] = host_text(p, "%.*s%s", (int)(at - target), written, at);
	}
}

/* A user's forwarder becomes a redirect, whose recipients are not merged with those of the original message. */
static void omit_merging(struct host_plan *p, struct host_alias *first)
{
	GHashTable *senders = g_hash_table_new(g_str_hash, g_str_equal); /* who redirects to each address, or "" */
	GQueue todo = G_QUEUE_INIT;

	g_hash_table_insert(senders, (char *)first->name, (char *)"");
	for (const struct host_alias *a = first; a; a = g_queue_pop_head(&todo)) {
		const char *sender = g_hash_table_contains(p->users.by_name, a->name)
					     ? a->name
					     : g_hash_table_lookup(senders, a->name);

		for (unsigned i = 0; i < a->targets->len; i++) {
			char *target = a->targets->pdata[i];
			const char *earlier = g_hash_table_lookup(senders, target);

			if (!earlier) {
				g_hash_table_insert(senders, target, (char *)sender);
				if (g_hash_table_contains(p->aliases.by_name, target))
					g_queue_push_tail(&todo, g_hash_table_lookup(p->aliases.by_name, target));
			} else if (strcmp(earlier, sender) != 0 && strcmp(target, a->name) != 0 && !is_action(target)) {
				host_omit(
					p, first->name,
					"the removal of duplicates: %s gets a second copy through the forwarder of %s",
					target, sender[0] ? sender : earlier);
			}
		}
	}
	g_hash_table_unref(senders);
}

/* True if some address matches both patterns. */
static bool patterns_overlap(const char *a, const char *b)
{
	const char *end_a = strrchr(a, '*') + 1, *end_b = strrchr(b, '*') + 1;

	return strncmp(a, b, MIN(strcspn(a, "*"), strcspn(b, "*"))) == 0 &&
	       (g_str_has_suffix(end_a, end_b) || g_str_has_suffix(end_b, end_a));
}

/* On the old host the first pattern wins, and here the longest. */
static void omit_pattern_order(struct host_plan *p, GPtrArray *earlier, const char *name)
{
	for (unsigned i = 0; i < earlier->len; i++)
		if (strlen(earlier->pdata[i]) <= strlen(name) && patterns_overlap(earlier->pdata[i], name)) {
			host_omit(p, earlier->pdata[i], "its precedence over %s, for addresses that match both", name);
			break;
		}
	g_ptr_array_add(earlier, (char *)name);
}

/* On the old host a pattern comes before the name without its detail, and here only if its prefix is longer. */
static void omit_subaddress_order(struct host_plan *p, const char *pattern, GHashTable *names)
{
	const size_t prefix_len = strcspn(pattern, "*");
	GHashTableIter at;
	void *name;

	for (g_hash_table_iter_init(&at, names);
	     p->delimiters && p->delimiters[0] && g_hash_table_iter_next(&at, &name, NULL);)
		if (strncmp(name, pattern, prefix_len) == 0 && !strchr(name, '*') &&
		    g_str_has_suffix(name, strchr(pattern, '@'))) {
			host_omit(p, pattern,
				  "its precedence for subaddresses that match it; they stay with their user or alias");
			return;
		}
}

static void drop_repeated_omissions(struct host_plan *p)
{
	const GPtrArray *all = p->omissions;
	GHashTable *seen = host_map(p);

	p->omissions = host_list(p);
	for (unsigned i = 0; i < all->len; i++) {
		struct host_omission *o = all->pdata[i];

		if (g_hash_table_add(seen, host_text(p, "%s\n%s", o->what, o->reason)))
			g_ptr_array_add(p->omissions, o);
	}
}

bool host_is_wildcard_discard(const struct host_alias *a)
{
	return strchr(a->name, '*') && alias_action_of(view_str(a->targets->pdata[0])) == ALIAS_DISCARDS;
}

void host_plan_settle(struct host_plan *p)
{
	const GPtrArray *all = p->aliases.items;
	GPtrArray *patterns = host_list(p), *discards = host_list(p);
	const bool has_omissions = p->omissions->len > 0;

	for (unsigned i = 0; i < all->len; i++) {
		inherit_discard(p, all->pdata[i]);
		omit_merging(p, all->pdata[i]);
	}
	p->aliases.items = host_list(p);
	for (unsigned i = 0; i < all->len; i++) {
		struct host_alias *a = all->pdata[i];

		drop_mixed_actions(p, a);
		restore_spellings(p, a);
		if (strchr(a->name, '*') ? has_omissions : g_hash_table_contains(p->incomplete, a->name))
			drop_discard(p, a);
		if (strchr(a->name, '*') && !g_str_has_prefix(a->name, "*@")) {
			omit_pattern_order(p, patterns, a->name);
			omit_subaddress_order(p, a->name, p->users.by_name);
			omit_subaddress_order(p, a->name, p->aliases.by_name);
		}
		if (stays_alias(p, a))
			g_ptr_array_add(host_is_wildcard_discard(a) ? discards : p->aliases.items, a);
		else
			g_hash_table_remove(p->aliases.by_name, a->name);
	}
	g_ptr_array_extend(p->aliases.items, discards, NULL, NULL);
	drop_repeated_omissions(p);
}
