#include "mailbox/users/domain_alias.h"

#include "lib/base/domain.h"
#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "mailbox/directory_apply.h"

#include "lib/base/banned.h"

#define ALIAS_OF_KEY "alias-of"

struct view domain_alias_of(const struct record *domain)
{
	return domain ? record_value(domain, ALIAS_OF_KEY) : VIEW_NONE;
}

const struct record *directory_next_alias_domain(const struct directory *d, struct view primary, size_t *at)
{
	while (*at < directory_count(d, DIRECTORY_DOMAINS)) {
		const struct record *domain = directory_record(d, DIRECTORY_DOMAINS, (*at)++);

		if (record_has(domain, ALIAS_OF_KEY, primary))
			return domain;
	}
	return NULL;
}

const struct record *directory_domain_of(const struct directory *d, struct view address)
{
	const struct record *domain = NULL;
	struct arena arena;
	struct address a;

	arena_init(&arena);
	if (directory_read_address(d, address, &arena, &a, NULL) == FAIL_NONE)
		domain = directory_find(d, DIRECTORY_DOMAINS, a.domain);
	arena_finish(&arena);
	return domain;
}

const struct record *directory_primary_domain(const struct directory *d, struct view address)
{
	const struct record *domain = directory_domain_of(d, address), *primary;

	primary =
		domain_alias_of(domain).len > 0 ? directory_find(d, DIRECTORY_DOMAINS, domain_alias_of(domain)) : NULL;
	return primary ? primary : domain;
}

const struct record *directory_only_domain(const struct directory *d)
{
	const struct record *only = NULL;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++) {
		const struct record *domain = directory_record(d, DIRECTORY_DOMAINS, i);

		if (domain_alias_of(domain).len > 0)
			continue;
		if (only)
			return NULL;
		only = domain;
	}
	return only;
}

/* Changing. -------------------------------------------------------------------------------------------------------- */

static const struct record *find_typed_domain(struct directory_apply *a, struct view typed)
{
	uint8_t *lower = arena_alloc(&a->arena, typed.len + 1);

	for (size_t i = 0; i < typed.len; i++)
		lower[i] = ascii_lower(typed.at[i]);
	return domain_is_valid(typed) ? directory_find_domain(a->next, view_of(lower, typed.len)) : NULL;
}

/* Finds the primary domain that the op names for `domain`. */
static enum fail read_primary(struct directory_apply *a, const struct record *domain, struct view *out,
			      struct failure *why)
{
	const struct view typed = typed_trim(a->op->alias_of);
	const struct record *primary = find_typed_domain(a, typed);
	const struct record *dependent = directory_next_alias_domain(a->next, domain->name, &(size_t){ 0 });

	if (!primary)
		return fail_with(why, FAIL_REFUSED, "%.*s is not a local domain; to add it: %s domain add %.*s",
				 VIEW_FMT(typed), called(), VIEW_FMT(typed));
	if (primary == domain)
		return fail_with(why, FAIL_REFUSED, "a domain cannot be an alias of itself");
	if (domain_alias_of(primary).len > 0)
		return fail_with(why, FAIL_REFUSED, "%.*s is itself an alias of %.*s; give that domain",
				 VIEW_FMT(primary->name), VIEW_FMT(domain_alias_of(primary)));
	if (dependent)
		return fail_with(why, FAIL_REFUSED, "%.*s is an alias of this domain; change or remove it first",
				 VIEW_FMT(dependent->name));
	*out = primary->name;
	return FAIL_NONE;
}

enum fail directory_set_alias_of(struct directory_apply *a, struct failure *why)
{
	const struct record *domain = directory_find(a->next, DIRECTORY_DOMAINS, a->name.whole);
	struct view primary = VIEW(DOMAIN_ALIAS_NONE);
	const bool is_none = view_equal_nocase(typed_trim(a->op->alias_of), primary);
	struct record *next;

	if (a->op->alias_of.len == 0 || (is_none && domain_alias_of(domain).len == 0))
		return FAIL_NONE;
	if (!is_none && read_primary(a, domain, &primary, why) != FAIL_NONE)
		return FAIL_REFUSED;
	next = is_none ? record_without(domain, ALIAS_OF_KEY, domain_alias_of(domain))
		       : record_with(domain, ALIAS_OF_KEY, primary, a->stamp);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->name.whole));
	directory_put(a->next, DIRECTORY_DOMAINS, next);
	buf_printf(&a->subject, " " ALIAS_OF_KEY " %.*s", VIEW_FMT(primary));
	return FAIL_NONE;
}
