/* mailbox/directory_apply.c - the one function that changes the directory.
 *
 * Each kind of op edits a copy of the directory; what is common to all comes after: the table's tree, the root tree and
 * the commit with the next stamp of our lane.  An op that is applied to the same directory gives the same commit. */
#include <assert.h>

#include "lib/base/progname.h"
#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "mailbox/alias_rule.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/directory_batch.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/run_start.h"
#include "mailbox/state.h"
#include "mailbox/users/user_names.h"
#include "lib/base/user_input.h"
#include "mailbox/webhook_address.h"
#include "objstore/run.h"

#include "lib/base/banned.h"

#define SUBJECT_MAX 512u /* octets, with what a long list of targets is cut to */

/* Names. ----------------------------------------------------------------------------------------------------------- */

static bool has_domain(const struct directory_apply *a, struct view domain)
{
	return directory_find(a->next, DIRECTORY_DOMAINS, domain) != NULL;
}

static enum fail need_domain(const struct directory_apply *a, struct failure *why)
{
	struct view domain = a->name.domain;

	if (domain.len == 0)
		return fail_with(why, FAIL_REFUSED,
				 "%.*s has no domain; give the full address, such as %.*s@example.org",
				 VIEW_FMT(a->name.spelled), VIEW_FMT(a->name.spelled));
	if (has_domain(a, domain))
		return FAIL_NONE;
	return fail_with(why, FAIL_NOTFOUND, "%.*s is not a local domain; to add it: %s domain add %.*s",
			 VIEW_FMT(domain), called(), VIEW_FMT(domain));
}

static enum fail refuse_alias_domain(const struct directory_apply *a, struct failure *why)
{
	const struct view primary = domain_alias_of(directory_find(a->next, DIRECTORY_DOMAINS, a->name.domain));

	if (primary.len == 0)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "%.*s is an alias domain; its users belong in %.*s",
			 VIEW_FMT(a->name.domain), VIEW_FMT(primary));
}

enum fail directory_read_user_name(struct directory_apply *a, struct view typed, struct failure *why)
{
	enum fail f = address_read(typed, &a->arena, &a->name, why);

	if (f != FAIL_NONE)
		return f;
	(void)directory_complete(a->next, &a->arena, &a->name);
	f = need_domain(a, why);
	if (f == FAIL_NONE)
		f = refuse_alias_domain(a, why);
	if (f == FAIL_NONE &&
	    (!address_local_is_valid(a->name.local) || view_find(a->name.local, 0, '+') < a->name.local.len))
		f = fail_with(
			why, FAIL_REFUSED,
			"%.*s cannot be a user: only letters, digits, dots and -_!#$%%&'*/=?^`{|}~ are allowed "
			"before the @",
			VIEW_FMT(a->name.whole));
	return f;
}

static enum fail read_alias_name(struct directory_apply *a, struct failure *why)
{
	struct view name = typed_trim(a->op->name);
	enum fail f;

	if (view_starts(name, VIEW("*@")))
		name = view_from(name, 1);
	f = address_read(name, &a->arena, &a->name, why);
	if (f != FAIL_NONE)
		return f;
	if (view_equal(a->name.whole, VIEW("postmaster")))
		return FAIL_NONE;
	(void)directory_complete(a->next, &a->arena, &a->name);
	f = need_domain(a, why);
	if (f == FAIL_NONE && a->name.local.len > 0 && !address_local_is_valid(a->name.local))
		f = fail_with(why, FAIL_REFUSED, "%.*s cannot be an alias", VIEW_FMT(a->name.whole));
	return f;
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

enum fail directory_read_domain(struct directory_apply *a, struct failure *why)
{
	struct view name = typed_trim(a->op->name), ascii, utf8;
	const struct record *known;
	uint8_t *lower;

	if (view_find(name, 0, '@') < name.len)
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a domain name; give the part after the @",
				 VIEW_FMT(name));
	if (!domain_is_valid(name))
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a domain name", VIEW_FMT(name));
	lower = arena_alloc(&a->arena, name.len);
	for (size_t i = 0; i < name.len; i++)
		lower[i] = ascii_lower(name.at[i]);
	name = view_of(lower, name.len);
	known = directory_find_domain(a->next, name);
	if (known)
		name = known->name;
	else if (address_domain_forms(name, &a->arena, &ascii, &utf8))
		name = ascii;
	a->name.whole = arena_copy(&a->arena, name);
	return FAIL_NONE;
}

static void say(struct directory_apply *a, const char *what)
{
	buf_puts(&a->subject, what);
	buf_putc(&a->subject, ' ');
	buf_put(&a->subject, a->name.whole);
}

static enum fail domain_add(struct directory_apply *a, struct failure *why)
{
	enum fail f = directory_read_domain(a, why);

	if (f != FAIL_NONE)
		return f;
	if (domain_is_numeric(a->name.whole))
		return fail_with(why, FAIL_REFUSED, "%.*s is an address, not a domain", VIEW_FMT(a->name.whole));
	if (view_equal(a->name.whole, VIEW(WEBHOOK_DOMAIN)))
		return fail_with(why, FAIL_REFUSED, "this domain is reserved for webhooks");
	if (has_domain(a, a->name.whole))
		return fail_with(why, FAIL_EXISTS, "%.*s is already a local domain", VIEW_FMT(a->name.whole));
	directory_put(a->next, DIRECTORY_DOMAINS, record_create(a->name.whole, a->op->time, a->stamp));
	say(a, "domain add");
	return directory_set_alias_of(a, why);
}

/* How many records of the table are in the domain. */
static size_t count_in_domain(const struct directory *d, enum directory_table t, struct view domain)
{
	size_t n = 0;

	for (size_t i = 0; i < directory_count(d, t); i++) {
		struct view name = user_wanted_address(directory_record(d, t, i));

		n += view_equal(view_from(name, view_find(name, 0, '@') + 1), domain);
	}
	return n;
}

static enum fail domain_remove(struct directory_apply *a, struct failure *why)
{
	enum fail f = directory_read_domain(a, why);
	const struct record *dependent;
	size_t users, aliases;

	if (f != FAIL_NONE)
		return f;
	if (!has_domain(a, a->name.whole))
		return fail_with(why, FAIL_NOTFOUND, "%.*s is not a local domain", VIEW_FMT(a->name.whole));
	users = count_in_domain(a->next, DIRECTORY_USERS, a->name.whole);
	aliases = count_in_domain(a->next, DIRECTORY_ALIASES, a->name.whole);
	if (users + aliases > 0)
		return fail_with(why, FAIL_REFUSED,
				 "%.*s still has users (%zu) and aliases (%zu); remove them first: %s user list, "
				 "%s alias list",
				 VIEW_FMT(a->name.whole), users, aliases, called(), called());
	dependent = directory_next_alias_domain(a->next, a->name.whole, &(size_t){ 0 });
	if (dependent)
		return fail_with(why, FAIL_REFUSED, "%.*s is an alias of this domain; change or remove it first",
				 VIEW_FMT(dependent->name));
	f = directory_keep_removed_users(a, why);
	directory_remove(a->next, DIRECTORY_DOMAINS, a->name.whole);
	say(a, "domain remove");
	return f;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

/* `r` with the line, which a record may hold; consumes the reference. */
static struct record *with_line(struct directory_apply *a, struct record *r, const char *key, struct view value)
{
	struct record *next;

	assert(record_may_hold(value));
	next = record_with(r, key, value, a->stamp);
	assert(next);
	record_unref(&r);
	return next;
}

/* An unchanged line keeps its stamp, so that it does not undo a change on another node.  One that named a former user
 * of its address is written anew. */
enum fail directory_set_lines(struct directory_apply *a, struct view name, struct failure *why)
{
	for (unsigned i = 0; i < a->op->n_lines; i++) {
		const struct directory_line *line = &a->op->lines[i];
		const struct record *r = directory_find(a->next, a->table, name);
		const struct view was = record_value(r, line->key);
		struct record *next;

		if (view_equal(was, line->value) && !reference_line_is_outdated(a->next, a->table, r, line->key, was))
			continue;
		next = line->value.len > 0 ? record_with(r, line->key, line->value, a->stamp) : record_without(r, line->key, was);
		if (!next)
			return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(name));
		directory_put(a->next, a->table, next);
	}
	return FAIL_NONE;
}

/* `r` with the password, both forms; consumes the reference. */
static struct record *with_password(struct directory_apply *a, struct record *r)
{
	const struct {
		const char *key;
		struct view value;
	} forms[] = { { "password", a->op->password }, { "scram-sha-256", a->op->scram } };

	for (unsigned i = 0; i < 2; i++)
		if (forms[i].value.len > 0)
			r = with_line(a, r, forms[i].key, forms[i].value);
	return r;
}

enum fail directory_user_add(struct directory_apply *a, struct failure *why)
{
	enum fail f = directory_read_user_name(a, a->op->name, why);
	struct record *user;
	struct view key, holders;

	if (f == FAIL_NONE)
		f = directory_check_migrated(a, user_with_address(a->next, a->name.whole), why);
	if (f == FAIL_NONE)
		f = shared_mailbox_refuse_address(a->next, a->name.whole, why);
	if (f != FAIL_NONE)
		return f;
	if (user_with_address(a->next, a->name.whole))
		return fail_with(why, FAIL_EXISTS, "user %.*s already exists; to set a new password: %s passwd %.*s",
				 VIEW_FMT(a->name.whole), called(), VIEW_FMT(a->name.whole));
	if (directory_find(a->next, DIRECTORY_ALIASES, a->name.whole))
		return fail_with(why, FAIL_EXISTS, "%.*s is an alias; to free the name: %s alias remove %.*s",
				 VIEW_FMT(a->name.whole), called(), VIEW_FMT(a->name.whole));
	key = directory_key_for(a);
	user = with_password(a, record_create(key, a->op->time, a->stamp));
	/* Whoever makes the user's first state makes it from this record alone (home_first). */
	if (directory_members(a->next) > 1)
		user = with_line(a, user, "shared", VIEW("yes"));
	user = with_line(a, user, "format", view_of(&(char){ '0' + FORMAT_MAX }, 1));
	holders = directory_holders_for(a, key);
	if (holders.len > 0)
		user = with_line(a, user, HOLDERS_KEY, holders);
	directory_put(a->next, DIRECTORY_USERS, user);
	say(a, "user add");
	f = directory_set_lines(a, key, why);
	return f == FAIL_NONE ? directory_name_added_user(a, key, why) : f;
}

enum fail directory_find_user(struct directory_apply *a, struct record **out, struct failure *why)
{
	enum fail f = address_read(a->op->name, &a->arena, &a->name, why);

	if (f != FAIL_NONE)
		return f;
	(void)directory_complete(a->next, &a->arena, &a->name);
	*out = directory_find(a->next, DIRECTORY_USERS, a->name.whole);
	a->address = arena_copy(&a->arena, directory_address(a->next, a->name.whole));
	return *out ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(a->address));
}

static enum fail user_remove(struct directory_apply *a, struct failure *why)
{
	struct record *user;
	enum fail f = directory_find_user(a, &user, why);

	if (f == FAIL_NONE)
		f = directory_note_removed_user(a, user, why);
	if (f == FAIL_NONE)
		f = directory_drop_user(a, a->name.whole, why);
	if (f != FAIL_NONE)
		return f;
	say(a, "user remove");
	return FAIL_NONE;
}

static enum fail user_password(struct directory_apply *a, struct failure *why)
{
	struct record *user;
	enum fail f = directory_find_user(a, &user, why);

	if (f == FAIL_NONE)
		f = ldap_link_check_local(user, why);
	if (f == FAIL_NONE)
		f = shared_mailbox_refuse_login(user, why);
	if (f != FAIL_NONE)
		return f;
	directory_put(a->next, DIRECTORY_USERS, with_password(a, record_ref(user)));
	say(a, "user password");
	return FAIL_NONE;
}

/* Aliases. --------------------------------------------------------------------------------------------------------- */

/* Cheap, so that adding a thousand targets does not parse each of them a thousand times. */
static bool may_be_same(struct view held, const struct address *target)
{
	return view_starts_nocase(held, target->local) || view_starts(held, VIEW("\"")) || !view_is_ascii(held);
}

/* The target of `alias` that is the same address as `target`, as it is spelled there; empty if there is none. */
static struct view same_target(struct directory_apply *a, const struct record *alias, const struct address *target)
{
	struct address other;

	if (target->domain.len == 0) /* an action */
		return record_has(alias, "target", target->whole) ? target->whole : VIEW_NONE;
	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) && may_be_same(alias->lines[i].value, target) &&
		    address_read(alias->lines[i].value, &a->arena, &other, NULL) == FAIL_NONE) {
			(void)directory_complete(a->next, &a->arena, &other);
			if (view_equal(other.whole, target->whole))
				return alias->lines[i].value;
		}
	return VIEW_NONE;
}

static size_t count_targets(const struct record *alias)
{
	size_t n = 0;

	for (size_t i = 0; i < alias->n; i++)
		n += view_equal(alias->lines[i].key, VIEW("target"));
	return n;
}

/* Reads a target; a bare local part gets the only domain.  *text is what the alias is to hold. */
static enum fail read_target(struct directory_apply *a, struct view target, struct address *out, struct view *text,
			     struct failure *why)
{
	enum fail f;

	if (alias_action_of(target) != ALIAS_DELIVERS) {
		*out = (struct address){ 0 };
		f = alias_action_read(target, &a->arena, &out->whole, why);
		*text = out->whole;
		return f;
	}
	f = address_read(target, &a->arena, out, why);
	target = typed_trim(target);
	if (f == FAIL_NONE && !record_may_hold(target))
		f = fail_with(why, FAIL_REFUSED, "%.*s cannot be a target", VIEW_FMT(target));
	*text = target;
	if (f == FAIL_NONE && directory_complete(a->next, &a->arena, out))
		*text = out->whole;
	if (f == FAIL_NONE && out->local.len == 0)
		f = fail_with(why, FAIL_REFUSED,
			      "%.*s cannot be a target; give the full address, or *%.*s to keep the local part",
			      VIEW_FMT(target), VIEW_FMT(target));
	if (f == FAIL_NONE && out->domain.len == 0)
		f = fail_with(why, FAIL_REFUSED, "%.*s cannot be a target; give the full address", VIEW_FMT(target));
	if (f == FAIL_NONE && !domain_is_valid(out->domain))
		f = fail_with(why, FAIL_REFUSED, "'%.*s' is not a domain name", VIEW_FMT(out->domain));
	return f;
}

static void say_target(struct directory_apply *a, unsigned i, struct view text)
{
	buf_puts(&a->subject, i == 0 ? ": " : ", ");
	buf_put(&a->subject, text);
}

/* Replaces *alias by what it is with the target; a target that is there already stays, unless it named a former user. */
static enum fail add_target(struct directory_apply *a, struct record **alias, unsigned i, struct failure *why)
{
	struct address target;
	struct record *next;
	struct view text, held;
	enum fail f = read_target(a, a->op->targets[i], &target, &text, why);

	if (f != FAIL_NONE)
		return f;
	if (target.domain.len > 0 && !address_local_is_valid(target.local) && !view_starts(text, VIEW("\""))) /* RFC 5321 4.1.2 */
		return fail_with(why, FAIL_REFUSED, "%.*s cannot be a target: it is not a mail address",
				 VIEW_FMT(text));
	say_target(a, i, text);
	held = same_target(a, *alias, &target);
	if (held.len > 0 && !reference_line_is_outdated(a->next, DIRECTORY_ALIASES, *alias, "target", held))
		return FAIL_NONE;
	next = held.len > 0 || count_targets(*alias) < ALIAS_TARGETS_MAX
		       ? record_with(*alias, "target", held.len > 0 ? held : text, a->stamp)
		       : NULL;
	if (!next)
		return fail_with(why, FAIL_REFUSED, "an alias can have at most %u targets; for more, give it other aliases as targets",
				 ALIAS_TARGETS_MAX);
	record_unref(alias);
	*alias = next;
	return FAIL_NONE;
}

static enum fail alias_add(struct directory_apply *a, struct failure *why)
{
	enum fail f = read_alias_name(a, why);
	struct record *alias;

	if (f == FAIL_NONE)
		f = shared_mailbox_refuse_address(a->next, a->name.whole, why);
	if (f != FAIL_NONE)
		return f;
	if (user_with_address(a->next, a->name.whole))
		return fail_with(why, FAIL_EXISTS,
				 "%.*s is a user, so it cannot be an alias too; the alias comes first, then its targets.  To "
				 "forward a user's mail, use a Sieve script with redirect",
				 VIEW_FMT(a->name.whole));
	if (a->op->n_targets == 0)
		return fail_with(why, FAIL_REFUSED, "an alias needs at least one target");
	alias = directory_find(a->next, DIRECTORY_ALIASES, a->name.whole);
	if (ldap_link_check_local(alias, why) != FAIL_NONE)
		return FAIL_REFUSED;
	alias = alias ? record_ref(alias) : record_create(a->name.whole, a->op->time, a->stamp);
	say(a, "alias add");
	for (unsigned i = 0; i < a->op->n_targets && f == FAIL_NONE; i++)
		f = add_target(a, &alias, i, why);
	if (f == FAIL_NONE)
		directory_put(a->next, DIRECTORY_ALIASES, alias);
	else
		record_unref(&alias);
	return f;
}

static enum fail remove_target(struct directory_apply *a, struct record **alias, unsigned i, struct failure *why)
{
	struct address target;
	struct view text, held;
	struct record *next;
	enum fail f = read_target(a, a->op->targets[i], &target, &text, why);

	if (f != FAIL_NONE)
		return f;
	held = same_target(a, *alias, &target);
	if (held.len == 0)
		return fail_with(why, FAIL_NOTFOUND, "%.*s is not a target of %.*s", VIEW_FMT(text),
				 VIEW_FMT(a->op->name));
	say_target(a, i, text);
	next = record_without(*alias, "target", held);
	assert(next);
	record_unref(alias);
	*alias = next;
	return FAIL_NONE;
}

/* An alias without targets is gone. */
static enum fail alias_remove(struct directory_apply *a, struct failure *why)
{
	enum fail f = read_alias_name(a, why);
	struct record *alias;

	if (f != FAIL_NONE)
		return f;
	alias = directory_find(a->next, DIRECTORY_ALIASES, a->name.whole);
	if (!alias)
		return fail_with(why, FAIL_NOTFOUND, "there is no alias %.*s", VIEW_FMT(a->op->name));
	if (a->op->n_targets > 0 && ldap_link_check_local(alias, why) != FAIL_NONE)
		return FAIL_REFUSED;
	record_ref(alias);
	say(a, "alias remove");
	for (unsigned i = 0; i < a->op->n_targets && f == FAIL_NONE; i++)
		f = remove_target(a, &alias, i, why);
	if (f == FAIL_NONE && a->op->n_targets > 0 && count_targets(alias) > 0)
		directory_put(a->next, DIRECTORY_ALIASES, record_ref(alias));
	else if (f == FAIL_NONE)
		directory_remove(a->next, DIRECTORY_ALIASES, a->name.whole);
	record_unref(&alias);
	return f;
}

static enum fail alias_set(struct directory_apply *a, struct failure *why)
{
	const enum fail f = read_alias_name(a, why);

	if (f != FAIL_NONE)
		return f;
	if (!directory_find(a->next, DIRECTORY_ALIASES, a->name.whole))
		return fail_with(why, FAIL_NOTFOUND, "there is no alias %.*s", VIEW_FMT(a->op->name));
	say(a, "alias set");
	return directory_set_lines(a, a->name.whole, why);
}

/* Objects. --------------------------------------------------------------------------------------------------------- */

/* Cuts the subject to what fits a commit nicely, at a character. */
static void cut_subject(struct buf *subject)
{
	if (subject->len <= SUBJECT_MAX)
		return;
	subject->len = SUBJECT_MAX;
	while (subject->len > 0 && (subject->at[subject->len] & 0xc0) == 0x80)
		subject->len--;
	buf_puts(subject, "…");
}

void directory_put_seen(const struct directory *d, struct buf *b)
{
	buf_puts(b, "\nSeen:");
	put_lanes_text(b, &d->seen);
	if (d->runs) {
		buf_puts(b, "\nRuns: ");
		runs_put(b, d->runs);
	}
	buf_putc(b, '\n');
}

static void put_message(struct directory_apply *a, struct buf *b)
{
	cut_subject(&a->subject);
	buf_put(b, buf_view(&a->subject));
	buf_puts(b, "\n\nStamp: ");
	put_stamp_text(b, a->stamp);
	directory_put_seen(a->next, b);
}

static void write_commit(struct directory_apply *a, const struct directory *was, const struct oid *tree, struct change *c)
{
	struct commit commit = { .tree = *tree };
	struct buf who, message, octets;

	buf_init(&who, SMTP_DOMAIN_MAX + 64);
	buf_puts(&who, "posthorn <posthorn@");
	buf_put(&who, a->op->node);
	buf_printf(&who, "> %lld +0000", (long long)a->op->time);
	buf_init(&message, COMMIT_LEN_MAX);
	put_message(a, &message);
	commit.author = commit.committer = buf_view(&who);
	commit.message = buf_view(&message);
	commit.n_parents = oid_is_none(&was->commit) ? 0 : 1;
	commit.parents[0] = was->commit;
	buf_init(&octets, COMMIT_LEN_MAX);
	commit_put(&octets, &commit);
	assert(buf_fits(&who) && buf_fits(&octets));
	a->next->commit = change_add(c, OBJECT_COMMIT, buf_view(&octets));
	a->next->tree = *tree;
	a->next->time = a->op->time > 0 ? a->op->time : 0;
	change_move_ref(c, DIRECTORY_REF, &was->commit, &a->next->commit);
	buf_finish(&who);
	buf_finish(&message);
	buf_finish(&octets);
}

/* Each op gets its own stamp, as in a commit of its own. */
static enum fail apply_batch(struct directory_apply *a, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < a->op->n_batch && f == FAIL_NONE; i++) {
		struct directory_op op = a->op->batch[i];

		op.time = a->op->time;
		op.lane = a->op->lane;
		f = directory_draft_apply(&a->next, &op, why);
	}
	a->stamp.clock = a->next->clock;
	buf_put(&a->subject, a->op->name);
	return f;
}

static const struct {
	enum directory_table table;
	enum fail (*edit)(struct directory_apply *a, struct failure *why);
} ops[] = {
	[DIRECTORY_DOMAIN_ADD] = { DIRECTORY_DOMAINS, domain_add },
	[DIRECTORY_DOMAIN_REMOVE] = { DIRECTORY_DOMAINS, domain_remove },
	[DIRECTORY_USER_ADD] = { DIRECTORY_USERS, directory_user_add },
	[DIRECTORY_USER_REMOVE] = { DIRECTORY_USERS, user_remove },
	[DIRECTORY_USER_RETIRE] = { DIRECTORY_USERS, directory_user_retire },
	[DIRECTORY_USER_PASSWORD] = { DIRECTORY_USERS, user_password },
	[DIRECTORY_USER_RENAME] = { DIRECTORY_USERS, directory_user_rename },
	[DIRECTORY_ALIAS_ADD] = { DIRECTORY_ALIASES, alias_add },
	[DIRECTORY_ALIAS_REMOVE] = { DIRECTORY_ALIASES, alias_remove },
	[DIRECTORY_ALIAS_SET] = { DIRECTORY_ALIASES, alias_set },
	[DIRECTORY_NODE_FOUND] = { DIRECTORY_NODES, directory_node_found },
	[DIRECTORY_NODE_ADD] = { DIRECTORY_NODES, directory_node_add },
	[DIRECTORY_NODE_JOINED] = { DIRECTORY_NODES, directory_node_joined },
	[DIRECTORY_NODE_LEAVE] = { DIRECTORY_NODES, directory_node_leave },
	[DIRECTORY_NODE_LANE] = { DIRECTORY_NODES, directory_node_lane },
	[DIRECTORY_NODE_GIVE] = { DIRECTORY_NODES, directory_node_give },
	[DIRECTORY_NODE_FORMAT] = { DIRECTORY_NODES, directory_node_format },
	[DIRECTORY_NODE_VOUCH] = { DIRECTORY_NODES, directory_node_vouch },
	[DIRECTORY_NODE_RESTORE] = { DIRECTORY_NODES, directory_node_restore },
	[DIRECTORY_NODE_ADDRESS] = { DIRECTORY_NODES, directory_node_address },
	[DIRECTORY_NODE_THIN] = { DIRECTORY_NODES, directory_node_thin },
	[DIRECTORY_APP_ADD] = { DIRECTORY_USERS, directory_app_add },
	[DIRECTORY_PASSKEY_ADD] = { DIRECTORY_USERS, directory_passkey_add },
	[DIRECTORY_PASSKEY_REMOVE] = { DIRECTORY_USERS, directory_passkey_remove },
	[DIRECTORY_APP_REMOVE] = { DIRECTORY_USERS, directory_app_remove },
	[DIRECTORY_DEVICE_ADD] = { DIRECTORY_USERS, directory_device_add },
	[DIRECTORY_DEVICE_REMOVE] = { DIRECTORY_USERS, directory_device_remove },
	[DIRECTORY_SENDER_ADD] = { DIRECTORY_USERS, directory_sender_add },
	[DIRECTORY_SENDER_REMOVE] = { DIRECTORY_USERS, directory_sender_remove },
	[DIRECTORY_LOCAL_SENDER_ADD] = { DIRECTORY_USERS, directory_local_sender_add },
	[DIRECTORY_LOCAL_SENDER_REMOVE] = { DIRECTORY_USERS, directory_local_sender_remove },
	[DIRECTORY_DELEGATE_ADD] = { DIRECTORY_USERS, directory_delegate_add },
	[DIRECTORY_DELEGATE_REMOVE] = { DIRECTORY_USERS, directory_delegate_remove },
	[DIRECTORY_USER_MIGRATE] = { DIRECTORY_USERS, directory_user_migrate },
	[DIRECTORY_USER_SET] = { DIRECTORY_USERS, directory_user_set },
	[DIRECTORY_DOMAIN_SET] = { DIRECTORY_DOMAINS, directory_domain_set },
	[DIRECTORY_USER_SUSPEND] = { DIRECTORY_USERS, directory_user_suspend },
	[DIRECTORY_USER_BROWSER] = { DIRECTORY_USERS, directory_user_browser },
	[DIRECTORY_LDAP_USER] = { DIRECTORY_USERS, directory_ldap_user },
	[DIRECTORY_LDAP_ALIAS] = { DIRECTORY_ALIASES, directory_ldap_alias },
	[DIRECTORY_BATCH] = { DIRECTORY_USERS, apply_batch },
	[DIRECTORY_PLACE] = { DIRECTORY_USERS, directory_place },
	[DIRECTORY_NODE_DRAIN] = { DIRECTORY_NODES, directory_node_drain },
};

/* True for the ops by which an administrator names a user in a setting. */
static bool may_hand_over(enum directory_op_kind kind)
{
	return kind == DIRECTORY_ALIAS_ADD || kind == DIRECTORY_ALIAS_SET || kind == DIRECTORY_USER_SET ||
	       kind == DIRECTORY_DOMAIN_SET || kind == DIRECTORY_DELEGATE_ADD || kind == DIRECTORY_DEVICE_ADD ||
	       kind == DIRECTORY_LOCAL_SENDER_ADD;
}

/* Returns the address whose recipients the op sets; empty if there is none. */
static struct view address_to_set(const struct directory_apply *a)
{
	if (a->op->kind == DIRECTORY_USER_RENAME)
		return a->op->from;
	return a->table == DIRECTORY_ALIASES || a->op->kind == DIRECTORY_USER_ADD ? a->op->name : VIEW("");
}

static enum fail edit(struct directory_apply *a, const struct directory *d, struct failure *why)
{
	enum fail f = directory_references_vacate(a, d, address_to_set(a), why);
	struct directory *before = directory_copy(a->next);

	if (f == FAIL_NONE)
		f = ops[a->op->kind].edit(a, why);
	if (f == FAIL_NONE && may_hand_over(a->op->kind))
		f = directory_references_check_new(a, before, why);
	directory_unref(&before);
	return f;
}

/* Edits, and writes what the edit changed, unless `c` is NULL. */
static enum fail edit_and_write(struct directory_apply *a, const struct directory *d, struct change *c,
				struct failure *why)
{
	enum fail f = edit(a, d, why);
	struct oid root;

	if (!c)
		return f;
	if (f == FAIL_NONE)
		f = directory_write(a->next, d, c, &root, why);
	if (f == FAIL_NONE)
		write_commit(a, d, &root, c);
	return f;
}

enum fail directory_apply(const struct directory *d, const struct directory_op *op, struct directory **next,
			  struct change *c, struct failure *why)
{
	struct directory_apply a = { .op = op, .stamp = { d->clock + 1, op->lane }, .table = ops[op->kind].table };
	const bool begins_run = op->run && !runs_is_open(d->runs, op->lane, op->run);
	enum fail f;

	if (begins_run && d->runs && directory_floor(op->run) > a.stamp.clock)
		a.stamp.clock = directory_floor(op->run);
	if (a.stamp.clock > CLOCK_MAX)
		return fail_with(why, FAIL_REFUSED, "the directory's change counter is exhausted");
	arena_init(&a.arena);
	buf_init(&a.subject, COMMIT_LEN_MAX / 2);
	a.next = directory_copy(d);
	a.next->clock = a.stamp.clock;
	if (begins_run) {
		runs_unref(&a.next->runs);
		a.next->runs = runs_begin(directory_past(d), a.stamp, op->run);
	}
	lanes_set(&a.next->seen, op->lane, a.stamp.clock);
	a.next->runs = runs_shorten(a.next->runs, &a.next->seen); /* each commit has the list */
	f = edit_and_write(&a, d, c, why);
	if (f == FAIL_NONE)
		*next = a.next;
	else
		directory_unref(&a.next);
	buf_finish(&a.subject);
	arena_finish(&a.arena);
	return f;
}

enum fail directory_draft_apply(struct directory **draft, const struct directory_op *op, struct failure *why)
{
	struct directory *was = *draft;
	const enum fail f = directory_apply(was, op, draft, NULL, why);

	if (f == FAIL_NONE)
		directory_unref(&was);
	return f;
}

enum fail directory_change(const struct directory *d, struct objstore *s, const struct directory_op *op,
			   struct directory **next, struct failure *why)
{
	struct change *c = change_create();
	struct directory *made = NULL;
	struct directory_op in_run = *op;
	enum fail f;

	in_run.run = objstore_run(s).id;
	f = directory_apply(d, &in_run, &made, c, why);
	if (f == FAIL_NONE)
		f = objstore_commit(s, c, why);
	if (f == FAIL_NONE)
		*next = directory_ref(made);
	directory_unref(&made);
	change_destroy(&c);
	return f;
}
