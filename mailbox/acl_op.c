/* mailbox/acl_op.c - the rights that changes to an account need (acl.h; RFC 4314 4). */
#include "mailbox/acl_op.h"

#include "lib/base/banned.h"

unsigned acl_flags(unsigned rights)
{
	return (rights & ACL_SEEN ? FLAG_SEEN : 0u) | (rights & ACL_MARK ? FLAG_DELETED : 0u) |
	       (rights & ACL_WRITE ? FLAGS_SYSTEM & ~(unsigned)(FLAG_SEEN | FLAG_DELETED) : 0u);
}

static enum fail rights_by_name(struct home *h, struct source *s, struct view name, const struct acl_person *person,
				unsigned *out, struct failure *why)
{
	struct mailbox *m;
	const enum fail f = home_find(h, s, name, &m, why);

	if (f == FAIL_NONE)
		*out = acl_rights(h, &mailbox_info(m)->id, person);
	return f;
}

enum fail acl_rights_above(struct home *h, struct source *s, struct view name, const struct acl_person *person,
			   unsigned *out, struct failure *why)
{
	for (size_t end = name.len; end-- > 0;) {
		const enum fail f = name.at[end] == '/' ? rights_by_name(h, s, view_sub(name, 0, end), person, out, why)
							: FAIL_NOTFOUND;

		if (f != FAIL_NOTFOUND)
			return f;
	}
	*out = person->is_member ? ACL_OF_MEMBER : 0;
	return FAIL_NONE;
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

struct guest {
	struct home *home;
	struct source *source;
	const struct acl_person *person;
};

/* Returns 0 if the mailbox is missing or unreadable. */
static unsigned rights_named(const struct guest *g, struct view name)
{
	unsigned rights;

	return rights_by_name(g->home, g->source, name, g->person, &rights, NULL) == FAIL_NONE ? rights : 0;
}

static bool may_create(const struct guest *g, struct view name)
{
	unsigned rights;

	return acl_rights_above(g->home, g->source, name, g->person, &rights, NULL) == FAIL_NONE &&
	       acl_has(rights, ACL_CREATE);
}

bool acl_may_flag(unsigned rights, unsigned flags, unsigned n_keywords)
{
	return !(flags & ~acl_flags(rights)) && (n_keywords == 0 || acl_has(rights, ACL_WRITE));
}

static bool may_append(const struct guest *g, const struct op *op)
{
	const unsigned rights = rights_named(g, op->name);

	for (unsigned i = 0; i < op->n_messages; i++)
		if (!acl_may_flag(rights, op->messages[i].flags, op->messages[i].n_keywords))
			return false;
	return acl_has(rights, ACL_INSERT);
}

/* The only settings that a guest may change are ACL entries. */
static bool may_set(const struct guest *g, struct view setting)
{
	struct guid mailbox;
	bool is_grant;

	return acl_parse_setting_name(setting, &mailbox, &is_grant) &&
	       acl_has(acl_rights(g->home, &mailbox, g->person), ACL_ADMINISTER) &&
	       !acl_is_over_limit(g->home, is_grant ? ACL_ALL : 0);
}

bool acl_permits(struct home *h, struct source *s, const struct acl_person *person, const struct op *op)
{
	const struct guest g = { h, s, person };
	const unsigned selected = acl_rights(h, &op->mailbox, person);

	if (op->steps)
		return false;
	switch (op->kind) {
	case OP_APPEND:
		return may_append(&g, op);
	case OP_COPY:
		return acl_has(selected, ACL_READ) && acl_has(rights_named(&g, op->target), ACL_INSERT);
	case OP_MOVE:
		return acl_has(selected, ACL_TO_MOVE) && acl_has(rights_named(&g, op->target), ACL_INSERT);
	case OP_FLAGS:
		return acl_has(selected, ACL_READ) && op->flag_mode != FLAGS_REPLACE &&
		       acl_may_flag(selected, op->flags, op->n_keywords);
	case OP_EXPUNGE:
		return acl_has(selected, ACL_EXPUNGE);
	case OP_CREATE:
		return op->special_use == SPECIAL_NONE && may_create(&g, op->name);
	case OP_DELETE:
		return acl_has(rights_named(&g, op->name), ACL_DELETE);
	case OP_RENAME: /* renaming INBOX would move its messages away */
		return !view_equal_nocase(op->name, VIEW("INBOX")) && acl_has(rights_named(&g, op->name), ACL_DELETE) &&
		       may_create(&g, op->target);
	case OP_SETTING:
		return may_set(&g, op->name);
	default:
		return false;
	}
}

void acl_op_set_guest(struct op *op, const struct acl_person *guest)
{
	if (!guest || guest->is_member || op->kind != OP_APPEND)
		return;
	op->value = arena_copy(&op->arena, guest->name);
	op->before = guest->created;
}

bool acl_op_get_guest(const struct op *op, struct acl_person *out)
{
	if (op->kind != OP_APPEND || op->value.len == 0)
		return false;
	*out = (struct acl_person){ op->value, op->before };
	return true;
}
