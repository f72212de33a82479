#include "jmapd/mailbox_rights.h"

#include "jmapd/access.h"
#include "jmapd/mailbox.h"
#include "jmapd/principal.h"

#include "lib/base/banned.h"

#define SHARE_WITH "shareWith"

/* A JMAP right holds if all of its ACL rights do.  An ACL has one right for renaming and deleting, which only mayDelete
 * grants. */
static const struct jmap_right {
	const char *name;
	unsigned acl;
	bool is_derived;
} jmap_rights[] = {
	{ "mayReadItems", ACL_READ },      { "mayAddItems", ACL_INSERT },   { "mayRemoveItems", ACL_TO_REMOVE },
	{ "maySetSeen", ACL_SEEN },        { "maySetKeywords", ACL_WRITE }, { "mayCreateChild", ACL_CREATE },
	{ "mayRename", ACL_DELETE, true }, { "mayDelete", ACL_DELETE },     { "maySubmit", ACL_POST },
	{ "mayShare", ACL_ADMINISTER },
};
#define JMAP_RIGHTS (sizeof(jmap_rights) / sizeof(jmap_rights[0]))

/* Reading. --------------------------------------------------------------------------------------------------------- */

static json_t *describe_rights(unsigned rights)
{
	json_t *all = json_object();

	for (size_t i = 0; i < JMAP_RIGHTS; i++)
		(void)json_object_set_new(all, jmap_rights[i].name, json_boolean(acl_has(rights, jmap_rights[i].acl)));
	return all;
}

/* Renaming a mailbox needs the right to create its new name. */
static bool may_create_sibling(const struct call *c, const struct home *h, struct view name)
{
	const struct email_index_mailbox *parent = c->host->guest ? jmap_mailbox_parent(c->mails, name) : NULL;

	return !c->host->guest || (parent && acl_has(call_rights(c, h, &parent->id), ACL_CREATE));
}

json_t *jmap_mailbox_rights(const struct call *c, const struct email_index_mailbox *box)
{
	const struct view name = box ? mailbox_info(box->mailbox)->name : VIEW("");
	const unsigned rights = box ? call_rights(c, c->mails->home, &box->id) : ACL_ALL;
	json_t *all = describe_rights(view_equal(name, VIEW("INBOX")) ? rights & ~(unsigned)ACL_DELETE : rights);

	if (!may_create_sibling(c, c->mails->home, name))
		(void)json_object_set_new(all, "mayRename", json_false());
	if (c->host->guest)
		(void)json_object_set_new(all, "maySubmit", json_false());
	if (!c->request->uses_sharing)
		(void)json_object_del(all, "mayShare");
	return all;
}

static bool may_share(const struct call *c, const struct home *h, const struct guid *mailbox)
{
	return acl_has(call_rights(c, h, mailbox), ACL_ADMINISTER);
}

/* Returns the valid grants as a new {Principal id: ACL rights}. */
static json_t *read_grants(struct call *c, const struct guid *mailbox)
{
	struct directory *d = c->host->directory(c->host);
	json_t *grants = json_object();
	struct directory_user user;
	struct acl_grant grant;

	for (unsigned at = 0; mailbox && acl_next(c->mails->home, mailbox, &at, &grant);) {
		json_t *id = id_of_principal(grant.who);

		if (directory_user(d, grant.who, &user) && grant.since >= user.created)
			(void)json_object_set_new(grants, json_string_value(id), json_integer(grant.rights));
		json_decref(id);
	}
	directory_unref(&d);
	return grants;
}

static unsigned rights_in(const json_t *grants, struct view id)
{
	return (unsigned)json_integer_value(json_object_getn(grants, (const char *)id.at, id.len));
}

json_t *jmap_mailbox_share_with(struct call *c, const struct guid *mailbox)
{
	json_t *grants = may_share(c, c->mails->home, mailbox) ? read_grants(c, mailbox) : NULL, *rights;
	const char *id;

	json_object_foreach(grants, id, rights)
		(void)json_object_set_new(grants, id, describe_rights((unsigned)json_integer_value(rights)));
	if (json_object_size(grants) > 0)
		return grants;
	json_decref(grants);
	return json_null();
}

static bool has_same_grants(const struct home *a, const struct home *b, const struct guid *mailbox)
{
	struct acl_grant x, y;
	unsigned at_a = 0, at_b = 0;

	while (acl_next(a, mailbox, &at_a, &x))
		if (!acl_next(b, mailbox, &at_b, &y) || !view_equal(x.who, y.who) || x.rights != y.rights)
			return false;
	return !acl_next(b, mailbox, &at_b, &y);
}

bool jmap_mailbox_has_same_rights(const struct call *c, const struct home *was, const struct mailbox_info *info)
{
	const struct home *is = c->mails->home;

	return call_rights(c, was, &info->id) == call_rights(c, is, &info->id) &&
	       may_create_sibling(c, was, info->name) == may_create_sibling(c, is, info->name) &&
	       (!may_share(c, is, &info->id) || has_same_grants(was, is, &info->id));
}

/* Patches. --------------------------------------------------------------------------------------------------------- */

bool is_share_with(const char *key)
{
	struct view path = view_str(key);

	return view_equal(view_cut(&path, '/'), VIEW(SHARE_WITH));
}

/* ACL rights that JMAP cannot express, such as "t" without "e", stay until their JMAP right changes.  False: the right
 * or its value is invalid. */
static bool patch_right(unsigned *rights, struct view name, const json_t *value)
{
	for (size_t i = 0; i < JMAP_RIGHTS; i++) {
		const struct jmap_right *r = &jmap_rights[i];

		if (!view_equal(name, view_str(r->name)))
			continue;
		if (!r->is_derived && json_is_true(value) != acl_has(*rights, r->acl))
			*rights = json_is_true(value) ? *rights | r->acl : *rights & ~r->acl;
		return !value || json_is_boolean(value) || json_is_null(value);
	}
	return false;
}

static bool patch_rights(unsigned *rights, json_t *wanted)
{
	const char *name;
	json_t *value;

	for (size_t i = 0; i < JMAP_RIGHTS; i++)
		if (!json_object_get(wanted, jmap_rights[i].name))
			(void)patch_right(rights, view_str(jmap_rights[i].name), NULL);
	json_object_foreach(wanted, name, value)
		if (!patch_right(rights, view_str(name), value))
			return false;
	return json_is_object(wanted);
}

/* Changes one Principal's entry in `grants`: the right `name`, or all rights if `name` is {NULL, 0}.  Any right implies
 * "l", and an entry without rights is revoked. */
static bool patch_grant(json_t *grants, struct view id, struct view name, json_t *value)
{
	const unsigned had = rights_in(grants, id);
	unsigned rights = had;

	if (!name.at && json_is_null(value))
		rights = 0;
	else if (!(name.at ? patch_right(&rights, name, value) : patch_rights(&rights, value)))
		return false;
	if (rights != had)
		rights = rights & ~(unsigned)ACL_LOOKUP ? rights | ACL_LOOKUP : 0;
	(void)json_object_setn_new(grants, (const char *)id.at, id.len, json_integer(rights));
	return true;
}

/* Applies one entry of a patch.  `path` follows "shareWith/"; {NULL, 0}: the whole property. */
static bool patch_grants(json_t *grants, struct view path, json_t *value)
{
	const char *id;
	json_t *one;

	if (path.at) {
		const struct view principal = view_cut(&path, '/');

		return principal.len > 0 && patch_grant(grants, principal, path, value);
	}
	json_object_foreach(grants, id, one)
		if (!json_object_get(value, id))
			(void)json_integer_set(one, 0);
	json_object_foreach(value, id, one)
		if (!patch_grant(grants, view_str(id), VIEW_NONE, one))
			return false;
	return json_is_object(value) || json_is_null(value);
}

/* Removes from `wanted` what is already granted.  Returns an error, or NULL. */
static json_t *keep_changes(struct call *c, const json_t *had, json_t *wanted)
{
	struct directory *d = c->host->directory(c->host);
	json_t *error = NULL, *rights;
	struct directory_user user;
	const char *id;
	void *next;

	json_object_foreach_safe(wanted, next, id, rights) {
		if (json_integer_value(rights) == rights_in(had, view_str(id)))
			(void)json_object_del(wanted, id);
		else if (!principal_of_id(d, view_str(id), &user))
			add_invalid(&error, SHARE_WITH, "there is no such user");
		else if (view_equal(user.name, c->host->user))
			add_invalid(&error, SHARE_WITH, "the owner of a mailbox always has all rights");
	}
	directory_unref(&d);
	return error;
}

/* Sets *changes to a new {Principal id: ACL rights}, even after an error. */
static json_t *plan(struct call *c, const struct guid *mailbox, const json_t *patch, json_t **changes)
{
	const bool is_allowed = !mailbox || may_share(c, c->mails->home, mailbox);
	json_t *had = read_grants(c, is_allowed ? mailbox : NULL), *error = NULL, *value;
	const char *key;

	*changes = json_deep_copy(had);
	json_object_foreach((json_t *)patch, key, value) {
		struct view path = view_str(key);

		(void)view_cut(&path, '/');
		if (is_share_with(key) && !patch_grants(*changes, path, value))
			add_invalid(&error, key, "shareWith must map ids of Principals to rights");
	}
	if (!is_allowed && json_object_size(*changes) > 0) {
		json_decref(error);
		error = permission_error();
	}
	if (!error)
		error = keep_changes(c, had, *changes);
	json_decref(had);
	return error;
}

json_t *jmap_mailbox_check_sharing(struct call *c, const struct guid *mailbox, const json_t *patch)
{
	json_t *changes, *error = plan(c, mailbox, patch, &changes);

	json_decref(changes);
	return error;
}

static json_t *set_rights(struct call *c, const struct guid *mailbox, const struct directory_user *user,
			  unsigned rights)
{
	const struct acl_person person = { user->name, user->created };
	struct guid seed;

	if (acl_is_over_limit(c->mails->home, rights))
		return set_error("overQuota", "the account has too many shares; remove unused ones");
	c->host->rng->fill(c->host->rng, &seed, sizeof(seed));
	return call_change(c,
			   rights ? acl_op_grant(c->mails->home, mailbox, &person, rights, clock_unix_s(c->host->clock))
				  : acl_op_revoke(mailbox, person.name, &seed));
}

/* A guest's own rights change last, since the other changes need them. */
json_t *jmap_mailbox_share(struct call *c, struct guid mailbox, const json_t *patch)
{
	struct directory *d = c->host->directory(c->host);
	json_t *changes, *rights, *error = plan(c, &mailbox, patch, &changes);
	struct directory_user user;
	const char *id;

	for (int pass = 0; pass < 2; pass++)
		json_object_foreach(changes, id, rights)
			if (!error && principal_of_id(d, view_str(id), &user) &&
			    view_equal(user.name, c->request->login->user) == (pass == 1))
				error = set_rights(c, &mailbox, &user, (unsigned)json_integer_value(rights));
	json_decref(changes);
	directory_unref(&d);
	return error;
}
