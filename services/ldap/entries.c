#include "services/ldap/entries.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/user_input.h"
#include "mailbox/users/ldap_link.h"

#include "lib/base/banned.h"

#define COUNT(array)    (sizeof(array) / sizeof((array)[0]))
#define ID_MAX          256u /* bytes; ours */
#define ACCOUNT_DISABLE 2u   /* in Active Directory's userAccountControl */
#define CONTACTS        "(&(objectClass=contact)(mail=*))"

/* Of Active Directory, of 389 Directory Server, of RFC 4530, of FreeIPA, which lets nobody read the two before,
 * and of authentik.  The first that an entry has counts. */
static const char *const id_attributes[] = { "objectGUID", "nsUniqueId", "entryUUID", "ipaUniqueID", "uid" };
static const char *const known_attributes[] = { "objectClass",
						"uid",
						"userAccountControl",
						"nsAccountLock",
						"pwdAccountLockedTime",
						"pwdLastSet",
						"pwdChangedTime",
						"member",
						"uniqueMember",
						"memberUid",
						"rfc822MailMember",
						"mgrpRFC822MailMember",
						"cn",
						"displayName",
						"sAMAccountName",
						"krbLastPwdChange",
						"ak-active" };

struct snapshot_reader {
	const struct conf_ldap *conf;
	struct ldap_snapshot *snapshot;
	const struct ldap_credentials *credentials; /* of ldap_entry_verify */
	enum ldap_entry_kind kind;                  /* that is being searched for */
};

/* Returns the i-th attribute that may have the permanent id; NULL past the end. */
static const char *id_attribute(const struct conf_ldap *conf, size_t i)
{
	if (conf->id_attribute)
		return i == 0 ? conf->id_attribute : NULL;
	return i < COUNT(id_attributes) ? id_attributes[i] : NULL;
}

/* Attributes. ------------------------------------------------------------------------------------------------------ */

static const struct ldap_value *next_value(const struct ldap_value *v, const char *attribute)
{
	while (v && !view_equal_nocase(v->attribute, view_str(attribute)))
		v = v->next;
	return v;
}

static struct view first_value(const struct ldap_found *found, const char *attribute)
{
	const struct ldap_value *v = next_value(found->values, attribute);

	return v ? v->bytes : VIEW_NONE;
}

static bool has_value(const struct ldap_found *found, const char *attribute, struct view value)
{
	for (const struct ldap_value *v = found->values; (v = next_value(v, attribute)); v = v->next)
		if (view_equal_nocase(v->bytes, value))
			return true;
	return false;
}

/* Sets the end of a list, unless the text is empty.  Returns the new end. */
static struct ldap_text **append(struct ldap_text **end, struct view text, struct arena *arena)
{
	if (text.len == 0)
		return end;
	*end = arena_alloc(arena, sizeof(**end));
	(*end)->text = text;
	return &(*end)->next;
}

/* Appends the attribute's values to the list, except those that convert() makes empty. */
static void collect(const struct ldap_found *found, const char *attribute,
		    struct view (*convert)(struct view, struct arena *), struct arena *arena, struct ldap_text **list)
{
	while (*list)
		list = &(*list)->next;
	for (const struct ldap_value *v = found->values; (v = next_value(v, attribute)); v = v->next)
		list = append(list, convert(v->bytes, arena), arena);
}

/* A value of proxyAddresses begins with its type: "smtp:", "sip:", "X500:". */
static struct view to_address(struct view value, struct arena *arena)
{
	value = typed_trim(value);
	if (view_starts_nocase(value, VIEW("smtp:")))
		return arena_copy(arena, typed_trim(view_from(value, strlen("smtp:"))));
	return view_find(value, 0, ':') < view_find(value, 0, '@') ? VIEW_NONE : arena_copy(arena, value);
}

static struct view to_primary_address(struct view value, struct arena *arena)
{
	return view_starts(value, VIEW("SMTP:")) ? to_address(value, arena) : VIEW_NONE;
}

/* A uniqueMember may end with a bit string, as in "#'01'B" (RFC 4517 3.3.21). */
static struct view to_unique_key(struct view value, struct arena *arena)
{
	return ldap_client_normalize_dn(view_sub(value, 0, view_search(value, 0, VIEW("#'"))), arena);
}

/* Only an administrator's lock counts.  A lockout after wrong passwords would let anyone suspend a user. */
static bool is_disabled(const struct ldap_found *found)
{
	uint64_t flags = 0;

	(void)view_decimal(first_value(found, "userAccountControl"), UINT32_MAX, &flags);
	return (flags & ACCOUNT_DISABLE) || has_value(found, "nsAccountLock", VIEW("true")) ||
	       has_value(found, "pwdAccountLockedTime", VIEW("000001010000Z")) ||
	       has_value(found, "ak-active", VIEW("false"));
}

/* authentik's `uid` is a permanent hash.  Elsewhere it is a login name, which may pass to another person. */
static bool has_permanent_uid(const struct ldap_found *found)
{
	return next_value(found->values, "ak-active");
}

static void read_identity(const struct snapshot_reader *r, const struct ldap_found *found, struct ldap_entry *e)
{
	struct view id = VIEW_NONE;
	struct oid version;
	struct buf b;

	for (size_t i = 0; id.len == 0 && id_attribute(r->conf, i); i++)
		if (r->conf->id_attribute || strcmp(id_attribute(r->conf, i), "uid") != 0 || has_permanent_uid(found))
			id = first_value(found, id_attribute(r->conf, i));
	if (id.len == 0 || id.len > ID_MAX)
		return;
	buf_init(&b, SIZE_MAX);
	buf_hex(&b, id);
	e->id = arena_copy(&r->snapshot->arena, buf_view(&b));
	buf_put(&b, first_value(found, "pwdLastSet"));
	buf_put(&b, first_value(found, "pwdChangedTime"));
	buf_put(&b, first_value(found, "krbLastPwdChange"));
	version = object_id(OBJECT_BLOB, buf_view(&b));
	buf_clear(&b);
	buf_printf(&b, LDAP_PASSWORD_MARKER "%.16s", oid_hex(&version).s);
	e->password = arena_copy(&r->snapshot->arena, buf_view(&b));
	buf_finish(&b);
}

static struct view without_display_name(struct view member)
{
	const size_t open = view_find(member, 0, '<');

	return open < member.len && member.at[member.len - 1] == '>' ? view_sub(member, open + 1, member.len - open - 2)
								     : member;
}

/* As in aliases(5), a value may list several members. */
static void read_nis_alias(const struct ldap_found *found, struct arena *arena, struct ldap_entry *e)
{
	struct ldap_text **end = &e->member_addresses;

	e->is_nis_alias = true;
	if (!e->mails)
		collect(found, "cn", ldap_client_fold_case, arena, &e->mails);
	for (const struct ldap_value *v = found->values; (v = next_value(v, "rfc822MailMember")); v = v->next)
		for (struct view rest = arena_copy(arena, v->bytes); rest.len > 0;)
			end = append(end, without_display_name(typed_trim(view_cut(&rest, ','))), arena);
}

/* A `cn` of one word is mostly a login name. */
static struct view full_name_of(const struct ldap_found *found)
{
	const struct view shown = first_value(found, "displayName"), common = first_value(found, "cn");

	return shown.len == 0 && view_find(common, 0, ' ') < common.len ? common : shown;
}

static void read_attributes(const struct snapshot_reader *r, const struct ldap_found *found, struct ldap_entry *e)
{
	struct arena *arena = &r->snapshot->arena;

	read_identity(r, found, e);
	e->full_name = arena_copy(arena, full_name_of(found));
	e->is_disabled = is_disabled(found);
	collect(found, r->conf->mail_attribute, to_address, arena, &e->mails);
	if (!e->mails)
		collect(found, "proxyAddresses", to_primary_address, arena, &e->mails);
	if (!e->mails && e->kind != ENTRY_USER)
		collect(found, "mail", to_address, arena, &e->mails);
	for (unsigned i = 0; i < r->conf->n_alias_attributes; i++)
		collect(found, r->conf->alias_attributes[i], to_address, arena, &e->aliases);
	collect(found, "uid", ldap_client_fold_case, arena, &e->uids);
	collect(found, "sAMAccountName", ldap_login_read, arena, &e->logins);
	if (!has_permanent_uid(found))
		collect(found, "uid", ldap_login_read, arena, &e->logins);
	collect(found, "member", ldap_client_normalize_dn, arena, &e->member_keys);
	collect(found, "uniqueMember", to_unique_key, arena, &e->member_keys);
	collect(found, "memberUid", ldap_client_fold_case, arena, &e->member_uids);
	if (e->kind == ENTRY_GROUP && has_value(found, "objectClass", VIEW("nisMailAlias")))
		read_nis_alias(found, arena, e);
	else
		collect(found, "rfc822MailMember", to_address, arena, &e->member_addresses);
	collect(found, "mgrpRFC822MailMember", to_address, arena, &e->member_addresses);
}

/* In Active Directory, contacts and computers are persons too.  Elsewhere, a user may be its own posixGroup. */
static bool is_other_kind(enum ldap_entry_kind kind, const struct ldap_found *found)
{
	if (kind == ENTRY_GROUP)
		return has_value(found, "objectClass", VIEW("person")) ||
		       has_value(found, "objectClass", VIEW("inetOrgPerson"));
	return kind == ENTRY_USER &&
	       (has_value(found, "objectClass", VIEW("contact")) || has_value(found, "objectClass", VIEW("computer")));
}

/* True for what the default filter selects by mistake: a staged user of FreeIPA, and a user of authentik without an
 * address, whose `mail` is present but empty. */
static bool is_incomplete_user(const struct snapshot_reader *r, const struct ldap_found *found)
{
	const struct ldap_value *mail = next_value(found->values, r->conf->mail_attribute);

	return r->kind == ENTRY_USER && (has_value(found, "ipaUniqueID", VIEW("autogenerate")) ||
					 (has_permanent_uid(found) && mail && mail->bytes.len == 0));
}

static enum fail take_found(void *ctx, const struct ldap_found *found, struct failure *why)
{
	const struct snapshot_reader *r = ctx;
	struct ldap_snapshot *s = r->snapshot;

	if (s->arena.used + s->n * sizeof(s->at[0]) > LDAP_SNAPSHOT_MAX)
		return fail_with(why, FAIL_FULL, "the entries exceed %u MiB; narrow the filters",
				 LDAP_SNAPSHOT_MAX >> 20);
	if (is_other_kind(r->kind, found) || is_incomplete_user(r, found))
		return FAIL_NONE;
	ARRAY_RESERVE(s->at, s->n, s->room, 1);
	s->at[s->n] = (struct ldap_entry){ .kind = found->is_referral ? ENTRY_REFERRAL : r->kind,
					   .dn = view_str(arena_str(&s->arena, found->dn)),
					   .key = ldap_client_normalize_dn(found->dn, &s->arena) };
	read_attributes(r, found, &s->at[s->n++]);
	return FAIL_NONE;
}

/* Adds the results to the snapshot. */
static enum fail search(struct ldap_client *c, struct snapshot_reader *r, enum ldap_entry_kind kind,
			struct ldap_query q, struct failure *why)
{
	const char *attributes[COUNT(known_attributes) + COUNT(id_attributes) + CONF_LDAP_ATTRIBUTES_MAX + 3] = { 0 };
	size_t n = 0;

	attributes[n++] = r->conf->mail_attribute;
	if (!view_equal_nocase(view_str(r->conf->mail_attribute), VIEW("mail")))
		attributes[n++] = "mail";
	for (size_t i = 0; i < COUNT(known_attributes); i++)
		attributes[n++] = known_attributes[i];
	for (size_t i = 0; id_attribute(r->conf, i); i++)
		attributes[n++] = id_attribute(r->conf, i);
	for (size_t i = 0; i < r->conf->n_alias_attributes; i++)
		attributes[n++] = r->conf->alias_attributes[i];
	r->kind = kind;
	q.attributes = attributes;
	q.take = take_found;
	q.ctx = r;
	return ldap_client_search(c, &q, why);
}

/* Snapshots. ------------------------------------------------------------------------------------------------------- */

static enum fail read_all(struct ldap_client *c, void *ctx, struct failure *why)
{
	struct snapshot_reader *r = ctx;
	const struct conf_ldap *conf = r->conf;
	const char *group_base = conf->group_base ? conf->group_base : conf->base;
	enum fail f;

	ldap_snapshot_finish(r->snapshot); /* what a server that failed has sent */
	f = search(c, r, ENTRY_USER, (struct ldap_query){ conf->base, conf->user_filter, true }, why);
	if (f == FAIL_NONE && conf->group_filter)
		f = search(c, r, ENTRY_GROUP, (struct ldap_query){ group_base, conf->group_filter, true }, why);
	if (f == FAIL_NONE && conf->group_filter)
		f = search(c, r, ENTRY_CONTACT, (struct ldap_query){ conf->base, CONTACTS, true }, why);
	return f == FAIL_NONE ? f : FAIL_LATER;
}

static int compare_entries(const void *x, const void *y)
{
	const struct ldap_entry *a = x, *b = y;
	int order = view_compare(a->id, b->id);

	order = order ? order : view_compare(a->key, b->key);
	return order ? order : (int)a->kind - (int)b->kind;
}

enum fail ldap_snapshot_read(const struct conf *conf, struct ldap_failover *failover, struct ldap_snapshot *out,
			     struct failure *why)
{
	struct snapshot_reader r = { &conf->ldap, out };
	const enum fail f = ldap_client_run(conf, failover, read_all, &r, why);

	if (out->n > 0)
		qsort(out->at, out->n, sizeof(out->at[0]), compare_entries);
	return f;
}

void ldap_snapshot_finish(struct ldap_snapshot *s)
{
	mem_free(s->at);
	arena_finish(&s->arena);
	*s = (struct ldap_snapshot){ 0 };
}

/* Passwords. ------------------------------------------------------------------------------------------------------- */

/* Returns NULL unless exactly one user has the id. */
static const struct ldap_entry *find_user(const struct ldap_snapshot *s, struct view id)
{
	const struct ldap_entry *user = NULL;

	for (size_t i = 0; i < s->n; i++) {
		if (!view_equal(s->at[i].id, id))
			continue;
		if (user)
			return NULL;
		user = &s->at[i];
	}
	return user;
}

/* Every byte of the id is escaped (RFC 4515 3). */
static enum fail search_by_id(struct ldap_client *c, struct snapshot_reader *r, struct failure *why)
{
	const struct view id = r->credentials->id;
	struct buf filter;
	enum fail f;

	buf_init(&filter, SIZE_MAX);
	buf_printf(&filter, "(&%s(|", r->conf->user_filter);
	for (size_t i = 0; id_attribute(r->conf, i); i++) {
		buf_printf(&filter, "(%s=", id_attribute(r->conf, i));
		for (size_t at = 0; at < id.len; at += 2)
			buf_printf(&filter, "\\%.*s", VIEW_FMT(view_sub(id, at, 2)));
		buf_putc(&filter, ')');
	}
	buf_put(&filter, VIEW("))\0"));
	f = search(c, r, ENTRY_USER, (struct ldap_query){ r->conf->base, (const char *)filter.at, true }, why);
	buf_finish(&filter);
	return f;
}

/* Since the last synchronization the entry may have moved, and its DN may belong to another person. */
static enum fail find_and_bind(struct ldap_client *c, void *ctx, struct failure *why)
{
	struct snapshot_reader *r = ctx;
	const struct ldap_entry *user;
	enum fail f;

	ldap_snapshot_finish(r->snapshot);
	f = search(c, r, ENTRY_USER,
		   (struct ldap_query){ arena_str(&r->snapshot->arena, r->credentials->dn), r->conf->user_filter },
		   why);
	if (f == FAIL_NOTFOUND || (f == FAIL_NONE && !find_user(r->snapshot, r->credentials->id)))
		f = search_by_id(c, r, why);
	if (f != FAIL_NONE)
		return FAIL_LATER;
	user = find_user(r->snapshot, r->credentials->id);
	if (!user || user->is_disabled)
		return fail_with(why, FAIL_REFUSED, "the user's entry %s", user ? "is disabled" : "was not found");
	return ldap_client_bind(c, (const char *)user->dn.at, r->credentials->password, why);
}

enum fail ldap_entry_verify(const struct conf *conf, struct ldap_failover *failover,
			    const struct ldap_credentials *credentials, struct failure *why)
{
	struct ldap_snapshot found = { 0 };
	struct snapshot_reader r = { &conf->ldap, &found, credentials };
	const enum fail f = ldap_client_run(conf, failover, find_and_bind, &r, why);

	ldap_snapshot_finish(&found);
	return f;
}
