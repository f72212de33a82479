/* services/ldap/plan_users.c - adds, adopts, renames, suspends and resumes users, by (L1) and (L2) of plan.h. */
#include "lib/base/progname.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/suspension.h"
#include "services/ldap/planner.h"

#include "lib/base/banned.h"

#define LOGINS_MAX 16u /* login names of a user; ours */

/* One user entry. */
struct planned_user {
	const struct ldap_entry *entry;
	struct planner_outcome *outcome;
	const struct record *user; /* who is linked to it in planner.before; or NULL */
	struct view key;           /* of that user, or of the one who is linked now */
	struct view address;       /* that the user should have */
};

struct user_planner {
	struct planner *p;
	struct planner_item *claims;    /* the addresses of entries without a user */
	struct planner_item *present;   /* the keys of the users who have an entry */
	struct planner_item *referrals; /* by key */
};

/* Ops. ------------------------------------------------------------------------------------------------------------- */

static struct ldap_link link_of(struct planner *p, const struct planned_user *who)
{
	struct view *logins = arena_alloc(&p->plan->arena, LOGINS_MAX * sizeof(logins[0]));
	unsigned n = 0;

	for (const struct ldap_text *login = who->entry->logins; login && n < LOGINS_MAX; login = login->next) {
		bool is_new = true;

		for (unsigned i = 0; i < n; i++)
			is_new &= !view_equal(logins[i], login->text);
		if (is_new)
			logins[n++] = login->text;
	}
	return (struct ldap_link){ who->entry->id, who->entry->dn, !who->user, logins, n };
}

/* False: the entry has no usable name, and the user's stays as it is. */
static bool add_full_name(struct planner *p, const struct planned_user *who, struct directory_op *op)
{
	return who->entry->full_name.len > 0 &&
	       full_name_set(op, who->entry->full_name, &p->plan->arena, NULL) == FAIL_NONE;
}

static enum fail link_user(struct planner *p, const struct planned_user *who, struct failure *why)
{
	const struct ldap_link link = link_of(p, who);
	struct directory_op op = { DIRECTORY_LDAP_USER, who->key, .password = who->entry->password, .ldap = &link };

	(void)add_full_name(p, who, &op);
	return planner_add(p, op, why);
}

/* Suspends the user for `reason`, or lifts LDAP's suspension if it is NULL. */
static void set_suspension(struct planner *p, struct view key, struct view dn, const char *reason)
{
	static const struct suspension suspend = { SUSPENSION_BY_LDAP, false }, resume = { SUSPENSION_BY_LDAP, true };
	const struct directory_op op = { DIRECTORY_USER_SUSPEND, key, .suspension = reason ? &suspend : &resume };
	struct failure why;

	if (user_is_suspended_by(ldap_link_find(p->draft, DIRECTORY_USERS, key), SUSPENSION_BY_LDAP) ==
	    (reason != NULL))
		return;
	if (planner_add(p, op, &why) == FAIL_NONE)
		planner_note_change(p, reason ? "suspend" : "resume", directory_address(p->draft, key),
				    view_str(reason ? reason : ""));
	else
		planner_note_skipped(p, dn, directory_address(p->draft, key), why.text);
}

/* A user's address has precedence over an alias from LDAP. */
static enum fail free_address(struct planner *p, struct view address, struct failure *why)
{
	if (!record_is_from_ldap(ldap_link_find(p->draft, DIRECTORY_ALIASES, address)))
		return FAIL_NONE;
	return planner_add(
		p,
		(struct directory_op){ DIRECTORY_LDAP_ALIAS, address, .ldap = &(struct ldap_link){ .adopts = false } },
		why);
}

/* Keeps all ops of `step`, or skips the entry and keeps none. */
static bool attempt(struct planner *p, struct planned_user *who,
		    enum fail (*step)(struct planner *p, struct planned_user *who, struct failure *why))
{
	struct directory *saved = directory_ref(p->draft);
	const unsigned n_ops = p->plan->n_ops;
	struct failure why;

	if (step(p, who, &why) == FAIL_NONE) {
		directory_unref(&saved);
		return true;
	}
	directory_unref(&p->draft);
	p->draft = saved;
	p->plan->n_ops = n_ops;
	planner_note_skipped(p, who->entry->dn, who->address, why.text);
	return false;
}

/* Finding the user. ------------------------------------------------------------------------------------------------ */

/* Returns the same address in the primary domain; empty unless it is in an alias domain. */
static struct view primary_form(struct planner *p, struct view address)
{
	const struct view local = view_cut(&address, '@');
	const struct view primary = domain_alias_of(ldap_link_find(p->before, DIRECTORY_DOMAINS, address));
	struct buf text;

	if (primary.len == 0)
		return VIEW_NONE;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s@%.*s", VIEW_FMT(local), VIEW_FMT(primary));
	address = arena_copy(&p->plan->arena, buf_view(&text));
	buf_finish(&text);
	return address;
}

/* The values of an attribute have no order.  So the address of the entry's own user comes first, then that of a local
 * user, who may be adopted, then any in a local domain. */
static void choose_among_mails(struct planner *p, struct planned_user *who, bool with_alias_domains,
			       struct failure *why)
{
	for (const struct ldap_text *mail = who->entry->mails; mail; mail = mail->next) {
		struct view address = VIEW_NONE, primary;
		struct directory_user user = { 0 };

		if (planner_read_address(p, mail->text, &address, why) != FAIL_NONE) {
			if (who->outcome->address.len == 0)
				who->outcome->address = address;
			continue;
		}
		primary = primary_form(p, address);
		if (primary.len > 0 && !directory_user_by_address(p->before, address, &user)) {
			if (!with_alias_domains)
				continue;
			address = primary;
		}
		if (directory_user_by_address(p->before, address, &user) &&
		    view_equal(ldap_link_of(user.record).id, who->entry->id)) {
			who->user = user.record; /* of two that a partition has made */
			who->address = address;
			break;
		}
		if (who->address.len == 0 || (user.record && !who->user && !record_is_from_ldap(user.record)))
			who->address = address;
	}
}

/* An alias domain gets no new users.  Its addresses count last, in their primary form. */
static enum fail choose_address(struct planner *p, struct planned_user *who, struct failure *why)
{
	(void)fail_with(why, FAIL_REFUSED, "the entry has no mail address");
	choose_among_mails(p, who, false, why);
	if (who->address.len == 0)
		choose_among_mails(p, who, true, why);
	if (who->address.len == 0)
		return FAIL_REFUSED;
	who->outcome->address = VIEW_NONE;
	return FAIL_NONE;
}

static void identify(struct user_planner *u, struct planned_user *who)
{
	struct planner *p = u->p;
	const struct ldap_entry *e = who->entry, *first = planner_put(p, &p->entries, e->id, e)->value;
	const struct planner_item *linked = planner_find(p->users, e->id);

	p->plan->n_users++;
	if (e->id.len == 0) {
		planner_note_skipped(
			p, e->dn, VIEW(""),
			"the entry has no permanent id; let ldap.bind_dn read it, or set ldap.id_attribute");
	} else if (first == e) {
		who->user = linked ? linked->value : NULL;
		if (attempt(p, who, choose_address) && !who->user)
			(void)planner_put(p, &u->claims, who->address, NULL);
	} else if (!view_equal(first->key, e->key)) {
		planner_note_skipped(p, e->dn, VIEW(""), "another entry has the same permanent id");
	}
}

/* Entries with a user. --------------------------------------------------------------------------------------------- */

static enum fail rename_user(struct planner *p, struct planned_user *who, struct failure *why)
{
	const struct view former = directory_record_address(p->before, who->user);
	enum fail f;

	if (who->address.len == 0 || view_equal(former, who->address))
		return FAIL_NONE;
	f = free_address(p, who->address, why);
	if (f == FAIL_NONE)
		f = planner_add(p, (struct directory_op){ DIRECTORY_USER_RENAME, who->key, .from = who->address }, why);
	if (f == FAIL_NONE)
		planner_note_change(p, "rename", former, who->address);
	else
		fail_prefix(why, "cannot rename %.*s", VIEW_FMT(former));
	return f;
}

/* Returns what differs between the user and the entry; empty if nothing does. */
static struct view describe_update(struct planner *p, const struct planned_user *who)
{
	const struct ldap_link link = link_of(p, who);
	struct directory_op named = { 0 };

	if (!view_equal(ldap_link_of(who->user).dn, link.dn))
		return link.dn;
	if (!record_has(who->user, "password", who->entry->password))
		return VIEW("the password has changed");
	if (add_full_name(p, who, &named) && !view_equal(record_value(who->user, FULL_NAME_KEY), named.lines->value))
		return VIEW("the name has changed");
	return ldap_link_has_logins(who->user, &link) ? VIEW_NONE : VIEW("the login name has changed");
}

static enum fail update_user(struct planner *p, struct planned_user *who, struct failure *why)
{
	const struct view update = describe_update(p, who);

	if (update.len == 0)
		return FAIL_NONE;
	if (link_user(p, who, why) != FAIL_NONE)
		return FAIL_REFUSED;
	planner_note_change(p, "update", directory_address(p->draft, who->key), update);
	return FAIL_NONE;
}

static void settle(struct user_planner *u, const struct planned_user *who)
{
	struct planner *p = u->p;

	(void)planner_put(p, &u->present, who->key, NULL);
	set_suspension(p, who->key, who->entry->dn, who->entry->is_disabled ? "the entry is disabled" : NULL);
	who->outcome->address = arena_copy(&p->plan->arena, directory_address(p->draft, who->key));
	who->outcome->is_linked = true;
}

static void plan_known(struct user_planner *u, struct planned_user *who)
{
	who->key = who->user->name;
	(void)attempt(u->p, who, rename_user);
	(void)attempt(u->p, who, update_user);
	settle(u, who);
}

/* Entries without a user. ------------------------------------------------------------------------------------------ */

/* (L1).  Mail that may be another person's needs more than --all. */
static enum fail check_succession(const struct planner *p, struct view address, const char *owner, struct failure *why)
{
	if (planner_find(p->adopted, address) || (p->request->adopts_all && p->request->is_confirmed))
		return FAIL_NONE;
	return fail_with(why, FAIL_EXISTS, "%.*s is the account of %s; to give this entry its mail: %s ldap adopt %.*s",
			 VIEW_FMT(address), owner, called(), VIEW_FMT(address));
}

static enum fail check_adoption(struct planner *p, const struct planned_user *who, struct view id, struct failure *why)
{
	bool is_sealed = false;

	if (planner_find(p->entries, id))
		return fail_with(why, FAIL_EXISTS, "%.*s is the user of another entry", VIEW_FMT(who->address));
	if (id.len > 0)
		return check_succession(p, who->address, "an earlier entry", why);
	who->outcome->address = who->address;
	if (!planner_adopts(p, who->address))
		return fail_with(why, FAIL_EXISTS, "%.*s is a local user; to let LDAP manage it: %s ldap adopt %.*s",
				 VIEW_FMT(who->address), called(), VIEW_FMT(who->address));
	if (p->accounts->ask_sealed(p->host, p->before, who->key, &is_sealed, why) != FAIL_NONE)
		return FAIL_LATER;
	if (is_sealed)
		return fail_with(why, FAIL_REFUSED, "sealed mail needs a local password; first run: %s seal off %.*s",
				 called(), VIEW_FMT(who->address));
	return FAIL_NONE;
}

/* Adding a user reopens the account that a removed user has left. */
static enum fail check_removed(struct planner *p, const struct planned_user *who, struct failure *why)
{
	const enum fail f = p->accounts->find_removed(p->host, p->before, who->key, who->address, &p->removed, why);
	bool is_sealed = false;

	if (f == FAIL_NOTFOUND)
		return FAIL_NONE;
	if (f != FAIL_NONE)
		return f;
	if (check_succession(p, who->address, "a removed user", why) != FAIL_NONE ||
	    p->accounts->ask_sealed(p->host, p->before, who->key, &is_sealed, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (is_sealed)
		return fail_with(why, FAIL_REFUSED,
				 "sealed mail needs a local password; first run `user add` and `seal off` for %.*s",
				 VIEW_FMT(who->address));
	return FAIL_NONE;
}

/* During a gradual migration, a user stays on the old server until `user migrate`. */
static struct directory_op op_to_add(const struct planner *p, struct view address)
{
	static const struct migration_step waiting = { MIGRATION_WAITING, MIGRATION_WAITING };
	struct old_server server;

	if (old_server_of(p->before, address, &server))
		return (struct directory_op){ DIRECTORY_USER_MIGRATE, address, .migration = &waiting };
	return (struct directory_op){ DIRECTORY_USER_ADD, address };
}

static enum fail add_user(struct planner *p, struct planned_user *who, struct failure *why)
{
	struct directory_user added;

	if (free_address(p, who->address, why) != FAIL_NONE ||
	    planner_add(p, op_to_add(p, who->address), why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (!directory_user_by_address(p->draft, who->address, &added))
		return fail_with(why, FAIL_REFUSED, "%.*s cannot be a user", VIEW_FMT(who->address));
	who->key = arena_copy(&p->plan->arena, added.name);
	if (seal_is_default(p->draft, who->key))
		return fail_with(why, FAIL_REFUSED, "the domain seals its new users, which needs a local password");
	return check_removed(p, who, why);
}

static enum fail add_or_adopt(struct planner *p, struct planned_user *who, struct failure *why)
{
	struct directory_user user;
	const bool exists = directory_user_by_address(p->draft, who->address, &user);
	enum fail f;

	if (exists)
		who->key = arena_copy(&p->plan->arena, user.name);
	f = exists ? check_adoption(p, who, ldap_link_of(user.record).id, why) : add_user(p, who, why);
	if (f == FAIL_NONE)
		f = link_user(p, who, why);
	if (f == FAIL_NONE)
		planner_note_change(p, exists ? "adopt" : "add", who->address, who->entry->dn);
	return f;
}

static void plan_new(struct user_planner *u, struct planned_user *who)
{
	if (planner_find(u->claims, who->address)->n > 1)
		planner_note_skipped(u->p, who->entry->dn, who->address, "another entry has the same address");
	else if (attempt(u->p, who, add_or_adopt))
		settle(u, who);
}

/* Users without an entry. ------------------------------------------------------------------------------------------ */

static bool is_referred(const struct user_planner *u, struct view dn)
{
	for (dn = ldap_client_normalize_dn(dn, &u->p->plan->arena); dn.len > 0; (void)view_cut(&dn, ','))
		if (planner_find(u->referrals, dn))
			return true;
	return false;
}

static void plan_if_absent(struct user_planner *u, const struct record *user)
{
	const struct ldap_link link = ldap_link_of(user);
	struct planner *p = u->p;

	if (link.id.len == 0 || user_is_suspended_by(user, SUSPENSION_BY_LDAP))
		return;
	p->user_losses.of++;
	if (planner_find(u->present, user->name))
		return;
	if (is_referred(u, link.dn)) {
		planner_note_skipped(p, link.dn, directory_record_address(p->before, user),
				     "the entry is behind a referral, which is not followed");
		return;
	}
	p->user_losses.lost++;
	set_suspension(p, user->name, link.dn,
		       planner_find(p->entries, link.id) ? "the entry has another user" : "the entry is gone");
}

void planner_plan_users(struct planner *p)
{
	const size_t n = p->snapshot->n, n_users = directory_count(p->before, DIRECTORY_USERS);
	struct planned_user *all = mem_array(n + 1, sizeof(all[0]));
	struct user_planner u = { p };

	for (size_t i = 0; i < n_users; i++) {
		const struct record *user = directory_record(p->before, DIRECTORY_USERS, i);

		(void)planner_put(p, &p->users, ldap_link_of(user).id, user);
	}
	for (size_t i = 0; i < n; i++) {
		all[i] = (struct planned_user){ &p->snapshot->at[i], &p->outcomes[i], .address = VIEW("") };
		if (all[i].entry->kind == ENTRY_USER)
			identify(&u, &all[i]);
		else if (all[i].entry->kind == ENTRY_REFERRAL)
			(void)planner_put(p, &u.referrals, all[i].entry->key, NULL);
	}
	for (size_t i = 0; i < n; i++)
		if (all[i].user)
			plan_known(&u, &all[i]);
	for (size_t i = 0; i < n; i++)
		if (!all[i].user && all[i].address.len > 0)
			plan_new(&u, &all[i]);
	for (size_t i = 0; i < n_users; i++)
		plan_if_absent(&u, directory_record(p->before, DIRECTORY_USERS, i));
	HASH_CLEAR(hh, u.claims);
	HASH_CLEAR(hh, u.present);
	HASH_CLEAR(hh, u.referrals);
	mem_free(all);
}
