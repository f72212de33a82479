/* services/ldap/plan_aliases.c - turns groups, and the further addresses of users, into aliases (plan.h).
 *
 * Nested groups are flattened, because they need not have an address.  An address of several entries gets the targets
 * of all.  More than ALIAS_TARGETS_MAX targets are spread over aliases such as all.ldap-1@example.org. */
#include <stdlib.h>

#include "mailbox/alias_rule.h"
#include "mailbox/users/domain_alias.h"
#include "services/ldap/planner.h"

#include "lib/base/banned.h"

#define TARGETS_SHOWN 3u

struct alias_planner {
	struct planner *p;
	struct planner_item *by_key, *by_uid; /* entries */
	struct planner_item *nis_aliases;     /* entries, by their qualified names */
	struct planner_item *wanted;          /* address: the first entry that has it */
	struct planner_item *written;         /* the aliases that stay */
	size_t *open, n_open;                 /* indexes of the groups that an expansion has yet to read */
	size_t visit;                         /* counts the expansions */
};

/* Names without a domain. ------------------------------------------------------------------------------------------ */

/* Returns the longest local domain in which the dc components of a normalized DN end (RFC 2247); or NULL. */
static const struct record *domain_of_dn(const struct planner *p, struct view dn)
{
	const struct record *domain = NULL;
	struct buf name;

	buf_init(&name, SIZE_MAX);
	while (dn.len > 0) {
		struct view value = view_cut(&dn, ',');

		if (view_equal(view_cut(&value, '='), VIEW("dc")))
			buf_printf(&name, "%s%.*s", name.len > 0 ? "." : "", VIEW_FMT(value));
	}
	for (struct view rest = buf_view(&name); !domain && rest.len > 0; (void)view_cut(&rest, '.'))
		domain = ldap_link_find(p->before, DIRECTORY_DOMAINS, rest);
	buf_finish(&name);
	return domain;
}

static bool is_bare(struct view name)
{
	return view_find(name, 0, '@') == name.len;
}

/* Gives a bare name in a nisMailAlias the only domain, or else that of its DN.  Returns any other name as it is. */
static struct view qualify(struct planner *p, const struct ldap_entry *e, struct view name)
{
	const struct record *domain;
	struct buf address;

	if (!e->is_nis_alias || !is_bare(name))
		return name;
	domain = directory_only_domain(p->before);
	domain = domain ? domain : domain_of_dn(p, e->key);
	if (!domain)
		return name;
	buf_init(&address, SIZE_MAX);
	buf_printf(&address, "%.*s@%.*s", VIEW_FMT(name), VIEW_FMT(domain->name));
	name = arena_copy(&p->plan->arena, buf_view(&address));
	buf_finish(&address);
	return name;
}

/* As planner_read_address, for a value of the entry; reports it if it is no address. */
static enum fail read_entry_address(struct planner *p, const struct ldap_entry *e, struct view text, struct view *out)
{
	const struct view name = qualify(p, e, text);
	struct failure why;
	const enum fail f = planner_read_address(p, name, out, &why);

	if (f == FAIL_REFUSED)
		planner_note_skipped(
			p, e->dn, text,
			e->is_nis_alias && is_bare(name)
				? "the name has no domain, and the DN names no local one; write a full address"
				: why.text);
	return f;
}

/* What LDAP wants. ------------------------------------------------------------------------------------------------- */

static void add_target(struct planner *p, struct planner_item *alias, struct view address)
{
	struct ldap_text *target;

	if (address.len == 0 || view_equal(address, alias->key))
		return;
	target = arena_alloc(&p->plan->arena, sizeof(*target));
	*target = (struct ldap_text){ address, alias->targets };
	alias->targets = target;
}

static void add_typed_target(struct planner *p, struct planner_item *alias, const struct ldap_entry *e,
			     struct view text)
{
	struct view address = VIEW_NONE;

	if (read_entry_address(p, e, text, &address) != FAIL_REFUSED)
		add_target(p, alias, address);
}

static void visit(struct alias_planner *a, struct planner_item *alias, const struct ldap_entry *e)
{
	const size_t i = (size_t)(e - a->p->snapshot->at);
	struct planner_outcome *outcome = &a->p->outcomes[i];

	if (outcome->visit == a->visit)
		return;
	outcome->visit = a->visit;
	if (e->kind == ENTRY_GROUP)
		a->open[a->n_open++] = i;
	else if (e->kind == ENTRY_CONTACT && e->mails)
		add_typed_target(a->p, alias, e, e->mails->text);
	else
		add_target(a->p, alias, outcome->address);
}

/* A run of spaces compares equal to one space (RFC 4518 2.6.1). */
static struct view collapse_spaces(struct planner *p, struct view text)
{
	uint8_t *copy;
	size_t len = 0;

	if (view_search(text, 0, VIEW("  ")) == SIZE_MAX)
		return text;
	copy = arena_alloc(&p->plan->arena, text.len);
	for (size_t i = 0; i < text.len; i++)
		if (i == 0 || text.at[i] != ' ' || text.at[i - 1] != ' ')
			copy[len++] = text.at[i];
	return view_of(copy, len);
}

/* A member that the filters do not select has no mail here. */
static void visit_members(struct alias_planner *a, struct planner_item *alias, struct planner_item *table,
			  const struct ldap_text *member)
{
	for (; member; member = member->next) {
		const struct planner_item *found = planner_find(table, member->text);

		if (!found)
			found = planner_find(table, collapse_spaces(a->p, member->text));
		if (found)
			visit(a, alias, found->value);
	}
}

static bool is_command_or_file(struct view member)
{
	member = view_from(member, view_starts(member, VIEW("\"")));
	return view_starts(member, VIEW("|")) || view_starts(member, VIEW("/")) || view_starts(member, VIEW(":"));
}

/* A bare name is another alias, or else a uid, or else a local part.  After a backslash it is no alias. */
static void visit_nis_member(struct alias_planner *a, struct planner_item *alias, const struct ldap_entry *group,
			     struct view member)
{
	const bool is_escaped = view_starts(member, VIEW("\\"));
	const struct view name = ldap_client_fold_case(view_from(member, is_escaped), &a->p->plan->arena);
	const struct planner_item *found = planner_find(a->nis_aliases, qualify(a->p, group, name));

	if (!found || found->value == group || is_escaped)
		found = planner_find(a->by_uid, name);
	if (is_command_or_file(member))
		planner_note_skipped(a->p, group->dn, member, "a member cannot be a command, a file or an :include:");
	else if (found && is_bare(name))
		visit(a, alias, found->value);
	else
		add_typed_target(a->p, alias, group, view_from(member, is_escaped));
}

static void expand(struct alias_planner *a, struct planner_item *alias, const struct ldap_entry *e)
{
	a->visit++;
	visit(a, alias, e);
	while (a->n_open > 0) {
		const struct ldap_entry *group = &a->p->snapshot->at[a->open[--a->n_open]];

		visit_members(a, alias, a->by_key, group->member_keys);
		visit_members(a, alias, a->by_uid, group->member_uids);
		for (const struct ldap_text *member = group->member_addresses; member; member = member->next)
			if (group->is_nis_alias)
				visit_nis_member(a, alias, group, member->text);
			else
				add_typed_target(a->p, alias, group, member->text);
	}
}

/* Addresses in other domains are common, and are not reported.  Returns true if one is in a local domain. */
static bool want_addresses(struct alias_planner *a, size_t i, const struct ldap_text *text)
{
	struct planner *p = a->p;
	const struct ldap_entry *e = &p->snapshot->at[i];
	bool has_local = false;

	for (; text; text = text->next) {
		struct view address = VIEW_NONE;
		const enum fail f = read_entry_address(p, e, text->text, &address);

		if (f == FAIL_NONE && !view_equal(address, p->outcomes[i].address))
			expand(a, planner_put(p, &a->wanted, address, e), e);
		has_local |= f == FAIL_NONE;
	}
	return has_local;
}

static void want_entry(struct alias_planner *a, size_t i)
{
	const struct ldap_entry *e = &a->p->snapshot->at[i];
	const bool has_mail = want_addresses(a, i, e->mails);
	const bool has_alias = want_addresses(a, i, e->aliases);

	if (e->kind == ENTRY_GROUP && e->mails && !has_mail && !has_alias)
		planner_note_skipped(a->p, e->dn, e->mails->text, "the group has no address in a local domain");
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static bool has_targets(const struct record *alias, const struct directory_op *op)
{
	unsigned n = 0;

	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) &&
		    (n == op->n_targets || !view_equal(alias->lines[i].value, op->targets[n++])))
			return false;
	return n == op->n_targets;
}

/* A local alias with the same targets, as a rename leaves one, is no conflict. */
static bool is_current(const struct record *alias, const struct directory_op *op)
{
	return alias && has_targets(alias, op) &&
	       (record_is_from_ldap(alias) ? view_equal(ldap_link_of(alias).id, op->ldap->id) : !op->ldap->adopts);
}

static void note_written(struct planner *p, const char *action, const struct directory_op *op)
{
	struct buf detail;

	buf_init(&detail, SIZE_MAX);
	for (unsigned i = 0; i < op->n_targets && i < TARGETS_SHOWN; i++)
		buf_printf(&detail, "%s%.*s", i ? ", " : "", VIEW_FMT(op->targets[i]));
	if (op->n_targets > TARGETS_SHOWN)
		buf_printf(&detail, " and %u more", op->n_targets - TARGETS_SHOWN);
	planner_note_change(p, action, op->name, buf_view(&detail));
	buf_finish(&detail);
}

static enum fail write_alias(struct alias_planner *a, const struct directory_op *op, struct failure *why)
{
	struct planner *p = a->p;
	const struct record *old = ldap_link_find(p->draft, DIRECTORY_ALIASES, op->name);
	const char *action = !old ? "alias-add" : record_is_from_ldap(old) ? "alias-update" : "alias-adopt";
	struct directory_user user;

	if (directory_user_by_address(p->draft, op->name, &user))
		return fail_with(why, FAIL_EXISTS, "%.*s is a user, so it cannot be an alias too", VIEW_FMT(op->name));
	if (alias_is_pattern(op->name)) /* whoever can edit an entry must not get a catch-all by it */
		return fail_with(why, FAIL_REFUSED, "an address from LDAP cannot have a wildcard");
	if (op->n_targets == 0)
		return fail_with(why, FAIL_NOTFOUND, "the group has no member with a mail address");
	(void)planner_put(p, &a->written, op->name, NULL);
	if (is_current(old, op))
		return FAIL_NONE;
	if (planner_add(p, *op, why) != FAIL_NONE)
		return FAIL_REFUSED;
	note_written(p, action, op);
	return FAIL_NONE;
}

static int compare_views(const void *a, const void *b)
{
	return view_compare(*(const struct view *)a, *(const struct view *)b);
}

/* Gives the op these targets, sorted and each once. */
static void set_targets(struct planner *p, const struct ldap_text *list, struct directory_op *op)
{
	struct view *all;
	size_t n = 0;

	for (const struct ldap_text *t = list; t; t = t->next)
		n++;
	all = arena_alloc(&p->plan->arena, (n + 1) * sizeof(all[0]));
	for (size_t i = 0; list; list = list->next)
		all[i++] = list->text;
	qsort(all, n, sizeof(all[0]), compare_views);
	op->targets = all;
	op->n_targets = 0;
	for (size_t i = 0; i < n; i++)
		if (i == 0 || !view_equal(all[i], all[i - 1]))
			all[op->n_targets++] = all[i];
}

static enum fail name_part(struct alias_planner *a, struct view whole, unsigned number, struct view *out,
			   struct failure *why)
{
	const struct view local = view_cut(&whole, '@');
	struct buf name;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	buf_printf(&name, "%.*s.ldap-%u@%.*s", VIEW_FMT(local), number, VIEW_FMT(whole));
	f = planner_read_address(a->p, arena_copy(&a->p->plan->arena, buf_view(&name)), out, why);
	buf_finish(&name);
	if (f == FAIL_NONE && planner_find(a->wanted, *out))
		f = fail_with(why, FAIL_EXISTS, "this large group needs the address %.*s", VIEW_FMT(*out));
	return f;
}

/* Writes the op's targets into further aliases, and makes those its targets. */
static enum fail spread(struct alias_planner *a, struct directory_op *op, struct failure *why)
{
	struct planner_item parts = { .key = op->name };

	for (unsigned from = 0; from < op->n_targets; from += ALIAS_TARGETS_MAX) {
		struct directory_op part = *op;

		part.targets += from;
		part.n_targets = op->n_targets - from < ALIAS_TARGETS_MAX ? op->n_targets - from : ALIAS_TARGETS_MAX;
		if (name_part(a, op->name, from / ALIAS_TARGETS_MAX + 1, &part.name, why) != FAIL_NONE ||
		    write_alias(a, &part, why) != FAIL_NONE)
			return FAIL_REFUSED;
		add_target(a->p, &parts, part.name);
	}
	set_targets(a->p, parts.targets, op);
	return FAIL_NONE;
}

static void plan_alias(struct alias_planner *a, const struct planner_item *alias)
{
	const struct ldap_entry *e = alias->value;
	const struct ldap_link link = { e->id.len > 0 ? e->id : VIEW("-"), .adopts = planner_adopts(a->p, alias->key) };
	struct directory_op op = { DIRECTORY_LDAP_ALIAS, alias->key, .ldap = &link };
	struct failure why;

	set_targets(a->p, alias->targets, &op);
	if ((op.n_targets > ALIAS_TARGETS_MAX && spread(a, &op, &why) != FAIL_NONE) ||
	    write_alias(a, &op, &why) != FAIL_NONE)
		planner_note_skipped(a->p, e->dn, alias->key, why.text);
}

/* (L2).  The op fails only if the name has become a user's. */
static void remove_if_obsolete(struct alias_planner *a, const struct record *alias)
{
	struct planner *p = a->p;
	const struct view id = ldap_link_of(alias).id;
	const struct directory_op op = { DIRECTORY_LDAP_ALIAS, alias->name,
					 .ldap = &(struct ldap_link){ .adopts = false } };

	if (id.len == 0)
		return;
	p->alias_losses.of++;
	if (planner_find(a->written, alias->name) || (planner_find(p->users, id) && !planner_find(p->entries, id)) ||
	    planner_add(p, op, NULL) != FAIL_NONE)
		return;
	p->alias_losses.lost++;
	planner_note_change(p, "alias-remove", alias->name, VIEW(""));
}

void planner_plan_aliases(struct planner *p)
{
	const struct ldap_snapshot *s = p->snapshot;
	struct alias_planner a = { p, .open = mem_array(s->n + 1, sizeof(size_t)) };

	for (size_t i = 0; i < s->n; i++) {
		(void)planner_put(p, &a.by_key, s->at[i].key, &s->at[i]);
		for (const struct ldap_text *uid = s->at[i].uids; uid; uid = uid->next)
			(void)planner_put(p, &a.by_uid, uid->text, &s->at[i]);
		for (const struct ldap_text *name = s->at[i].mails; name && s->at[i].is_nis_alias; name = name->next)
			(void)planner_put(p, &a.nis_aliases, qualify(p, &s->at[i], name->text), &s->at[i]);
	}
	for (size_t i = 0; i < s->n; i++) /* second, so that an exact match wins */
		(void)planner_put(p, &a.by_key, collapse_spaces(p, s->at[i].key), &s->at[i]);
	for (size_t i = 0; i < s->n; i++)
		if (p->outcomes[i].is_linked || s->at[i].kind == ENTRY_GROUP)
			want_entry(&a, i);
	for (const struct planner_item *alias = a.wanted; alias; alias = alias->hh.next)
		plan_alias(&a, alias);
	for (size_t i = 0; i < directory_count(p->before, DIRECTORY_ALIASES); i++)
		remove_if_obsolete(&a, directory_record(p->before, DIRECTORY_ALIASES, i));
	HASH_CLEAR(hh, a.by_key);
	HASH_CLEAR(hh, a.by_uid);
	HASH_CLEAR(hh, a.nis_aliases);
	HASH_CLEAR(hh, a.wanted);
	HASH_CLEAR(hh, a.written);
	mem_free(a.open);
}
