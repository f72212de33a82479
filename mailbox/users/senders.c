/* mailbox/users/senders.c - permitted sender addresses (senders.h), and the ops that add and remove them. */
#include "mailbox/users/senders.h"

#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "mailbox/alias_rule.h"
#include "mailbox/directory_apply.h"
#include "mailbox/subaddress.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/references.h"

#include "lib/base/banned.h"

#define SENDER_LINE_MAX 1000u /* bytes */
#define SHOWN_MAX       100u  /* bytes of an address in a reply */

/* Looking up. ------------------------------------------------------------------------------------------------------ */

bool sender_next(const struct record *user, size_t *at, struct sender_allowed *out)
{
	while (*at < user->n) {
		const struct record_line *line = &user->lines[(*at)++];
		struct view rest = line->value;
		uint64_t seconds;

		if (!view_equal(line->key, VIEW(SENDER_KEY)) ||
		    !view_decimal(view_cut(&rest, ' '), INT64_MAX, &seconds))
			continue;
		*out = (struct sender_allowed){ rest, (int64_t)seconds };
		return true;
	}
	return false;
}

bool directory_resolves_to(const struct directory *d, struct view address, struct view user)
{
	struct directory_targets targets;
	struct arena arena;
	bool leads = false;

	arena_init(&arena);
	if (directory_resolve(d, address, &arena, &targets, NULL) == FAIL_NONE)
		for (unsigned i = 0; i < targets.n; i++)
			leads |= view_equal(migration_target_user(&targets.at[i]), user);
	arena_finish(&arena);
	return leads;
}

bool directory_is_address_of(const struct directory *d, struct view address, struct view user)
{
	return directory_resolves_to(d, address, user) && !directory_is_group(d, address) &&
	       directory_match(d, address) != DIRECTORY_MATCH_CATCH_ALL;
}

/* True if `a` is the allowed address, with any +detail, or is in the allowed domain. */
static bool covers(const struct directory *d, struct view allowed, const struct address *a)
{
	size_t at = view_find(allowed, 0, '@');

	return view_equal(view_from(allowed, at + 1), a->domain) &&
	       (at == 0 || view_equal(view_head(allowed, at), a->local) ||
		view_equal(view_head(allowed, at), subaddress_base(d, a->local, a->domain)));
}

static bool is_allowed(const struct directory *d, struct view user, struct view address)
{
	struct sender_allowed allowed;
	struct directory_user who;
	struct address a;
	struct arena arena;
	bool found = false;

	arena_init(&arena);
	if (directory_user(d, user, &who) && address_read(address, &arena, &a, NULL) == FAIL_NONE) {
		(void)directory_complete(d, &arena, &a);
		/* A domain that is no longer local may not be used. */
		for (size_t at = 0;
		     !found && directory_find_domain(d, a.domain) && sender_next(who.record, &at, &allowed);)
			found = covers(d, allowed.address, &a);
	}
	arena_finish(&arena);
	return found;
}

enum fail directory_may_send(const struct directory *d, struct view user, struct view address, struct failure *why)
{
	/* An address without a domain is meaningless to recipients. */
	if (view_find(address, 0, '@') < address.len &&
	    (directory_resolves_to(d, address, user) || is_allowed(d, user, address)))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "you cannot send as %.*s; you can send as %.*s, with any +detail, or as an alias that "
			 "delivers to it",
			 VIEW_FMT(view_head(address, SHOWN_MAX)),
			 VIEW_FMT(view_head(directory_address(d, user), SHOWN_MAX)));
}

/* Checks the alias's targets, because `@example.org` is not itself an address. */
static bool catch_all_leads_to(const struct directory *d, const struct record *alias, struct view user)
{
	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) &&
		    alias_action_of(alias->lines[i].value) == ALIAS_DELIVERS &&
		    !directory_is_wildcard(d, alias->lines[i].value) &&
		    !reference_is_waiting(d, alias, &alias->lines[i]) &&
		    directory_resolves_to(d, alias->lines[i].value, user))
			return true;
	return false;
}

/* A catch-all with a wildcard target gives the user an address with their own local part in its domain. */
static void each_of_catch_all(const struct directory *d, const struct record *alias, struct view user,
			      void (*each)(void *ctx, struct view address), void *ctx)
{
	const struct view own = directory_address(d, user);
	struct buf same;

	if (catch_all_leads_to(d, alias, user)) {
		each(ctx, alias->name);
		return;
	}
	buf_init(&same, SIZE_MAX);
	buf_put(&same, view_sub(own, 0, view_find(own, 0, '@')));
	buf_put(&same, alias->name);
	if (directory_match(d, buf_view(&same)) == DIRECTORY_MATCH_CATCH_ALL &&
	    directory_resolves_to(d, buf_view(&same), user))
		each(ctx, buf_view(&same));
	buf_finish(&same);
}

static void each_alias(const struct directory *d, struct view user, void (*each)(void *ctx, struct view address),
		       void *ctx)
{
	const struct view own = directory_address(d, user);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_ALIASES); i++) {
		const struct record *alias = directory_record(d, DIRECTORY_ALIASES, i);
		const size_t at = view_find(alias->name, 0, '@');

		/* An alias without a domain is not a sender address. */
		if (at == 0)
			each_of_catch_all(d, alias, user, each, ctx);
		else if (at < alias->name.len && !view_equal(alias->name, own) && !alias_is_pattern(alias->name) &&
			 directory_resolves_to(d, alias->name, user))
			each(ctx, alias->name);
	}
}

/* Reports the user's own `address` in each alias domain, unless an alias there has that name. */
static void each_in_alias_domains(const struct directory *d, struct view user, struct view address,
				  void (*each)(void *ctx, struct view address), void *ctx)
{
	const size_t split = view_find(address, 0, '@') + 1;
	const struct record *domain;
	struct buf same;

	buf_init(&same, SIZE_MAX);
	for (size_t at = 0; (domain = directory_next_alias_domain(d, view_from(address, split), &at));) {
		buf_clear(&same);
		buf_put(&same, view_sub(address, 0, split));
		buf_put(&same, domain->name);
		if (directory_match(d, buf_view(&same)) == DIRECTORY_MATCH_USER &&
		    directory_resolves_to(d, buf_view(&same), user))
			each(ctx, buf_view(&same));
	}
	buf_finish(&same);
}

/* True if the address is the user's own, or one that each_alias reports. */
static bool is_named_already(const struct directory *d, struct view user, struct view address)
{
	return view_equal(address, directory_address(d, user)) ||
	       (address.len > 0 && address.at[0] != '@' && directory_resolves_to(d, address, user));
}

void directory_each_sender(const struct directory *d, struct view user, void (*each)(void *ctx, struct view address),
			   void *ctx)
{
	struct sender_allowed allowed;
	struct directory_user who;

	if (!directory_user(d, user, &who))
		return;
	each(ctx, who.address);
	each_alias(d, who.name, each, ctx);
	each_in_alias_domains(d, who.name, who.address, each, ctx);
	for (size_t at = 0; sender_next(who.record, &at, &allowed);) {
		const struct view domain = view_from(allowed.address, view_find(allowed.address, 0, '@') + 1);

		if (directory_find_domain(d, domain) && !is_named_already(d, who.name, allowed.address))
			each(ctx, allowed.address);
	}
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

/* Returns the op's address in canonical form. */
static enum fail read_address(struct directory_apply *a, struct view *out, struct failure *why)
{
	struct view typed = typed_trim(a->op->from);
	struct address address;
	enum fail f;

	if (view_starts(typed, VIEW("*@")))
		typed = view_from(typed, 1);
	f = address_read(typed, &a->arena, &address, why);
	if (f != FAIL_NONE)
		return f;
	(void)directory_complete(a->next, &a->arena, &address);
	*out = address.whole;
	if (address.domain.len == 0)
		return fail_with(why, FAIL_REFUSED, "%.*s has no domain; give the full address", VIEW_FMT(typed));
	if (!directory_find_domain(a->next, address.domain))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s is not a local domain: receiving servers would treat the mail as forged",
				 VIEW_FMT(address.domain));
	if (!record_may_hold(*out) || (address.local.len > 0 && !address_local_is_valid(address.local)))
		return fail_with(why, FAIL_REFUSED, "%.*s cannot be a sender", VIEW_FMT(typed));
	return FAIL_NONE;
}

static void say(struct directory_apply *a, const char *what, struct view address)
{
	buf_puts(&a->subject, what);
	buf_put(&a->subject, a->name.whole);
	buf_puts(&a->subject, " as ");
	buf_put(&a->subject, address);
}

/* Returns the record without any line for this address; NULL: it has none. */
static struct record *without(const struct record *user, struct view address)
{
	struct sender_allowed allowed;
	struct record *next = NULL;

	for (size_t at = 0; sender_next(user, &at, &allowed);) {
		struct record *before = next;

		if (!view_equal(allowed.address, address))
			continue;
		next = record_without(before ? before : user, SENDER_KEY, user->lines[at - 1].value);
		record_unref(&before);
	}
	return next;
}

/* Returns `user` with the address added; NULL: the record is full. */
static struct record *with(const struct directory_apply *a, const struct record *user, struct view address)
{
	struct record *next;
	struct buf value;

	buf_init(&value, SENDER_LINE_MAX);
	buf_decimal(&value, (uint64_t)a->op->time);
	buf_putc(&value, ' ');
	buf_put(&value, address);
	next = record_with(user, SENDER_KEY, buf_view(&value), a->stamp);
	buf_finish(&value);
	return next;
}

enum fail directory_sender_add(struct directory_apply *a, struct failure *why)
{
	struct view address = VIEW_NONE;
	struct record *user, *next;
	enum fail f = directory_find_user(a, &user, why);

	if (f == FAIL_NONE)
		f = read_address(a, &address, why);
	if (f != FAIL_NONE)
		return f;
	if (directory_may_send(a->next, user->name, address, NULL) == FAIL_NONE)
		return fail_with(why, FAIL_EXISTS, "%.*s can already send as %.*s", VIEW_FMT(a->address),
				 VIEW_FMT(address));
	next = with(a, user, address);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "cannot add another sender of %.*s: the user's record is full",
				 VIEW_FMT(a->address));
	directory_put(a->next, DIRECTORY_USERS, next);
	say(a, "sender add ", address);
	return FAIL_NONE;
}

/* Looks the address up in canonical form, or else as typed, for a domain that was removed. */
enum fail directory_sender_remove(struct directory_apply *a, struct failure *why)
{
	struct view address = VIEW_NONE;
	struct record *user, *next;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE)
		return f;
	if (read_address(a, &address, NULL) != FAIL_NONE)
		address = typed_trim(a->op->from);
	next = without(user, address);
	if (!next)
		return fail_with(why, FAIL_NOTFOUND,
				 "%.*s has no permission to send as %.*s; to list permissions: %s sender list",
				 VIEW_FMT(a->address), VIEW_FMT(address), called());
	directory_put(a->next, DIRECTORY_USERS, next);
	say(a, "sender remove ", address);
	return FAIL_NONE;
}
