#include "groupware/share.h"

#include "groupware/account.h"
#include "mailbox/users/grantees.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/users/suspension.h"
#include "services/credentials/web_secrets.h"

#include "lib/base/banned.h"

#define TRIES_MAX     5u /* while the owner makes concurrent changes */
#define TOKEN_PURPOSE "published calendar\n"
#define NONCE_LEN     12u /* bytes, which begin a token's text */
#define NO_LINK       "this link does not exist, or was revoked"

bool share_is_allowed(const struct groupware_account *a)
{
	return view_equal(a->user, a->owner) || (!a->is_guest && !directory_is_shared_mailbox(a->directory, a->owner));
}

/* A default collection is stored only when it is first needed. */
static enum fail prepare_sharing(struct collection *c, bool gives_access, struct failure *why)
{
	struct mailbox *m;
	enum fail f;

	if (!share_is_allowed(c->account))
		return account_deny(c->account, "only the owner can share a calendar or an address book", why);
	if (gives_access && c->account->is_sealed)
		return fail_with(why, FAIL_REFUSED, "a sealed account cannot share calendars or address books");
	f = collection_mailbox(c, &m, why);
	return f == FAIL_NONE && !m ? groupware_apply(c->account, op_create_replace(c->name, COLLECTION_ENSURE), why)
				    : f;
}

/* Grants. ---------------------------------------------------------------------------------------------------------- */

/* A grant is computed for one state (acl.h, A1), so this is repeated until nothing is left to change. */
enum fail share_set_rights(struct collection *c, const struct acl_person *person, unsigned rights, bool *has_changed,
			   struct failure *why)
{
	struct groupware_account *a = c->account;
	enum fail f = prepare_sharing(c, rights != 0, why);
	struct mailbox *m;

	for (unsigned i = 0; f == FAIL_NONE && (f = collection_mailbox(c, &m, why)) == FAIL_NONE; i++) {
		struct guid seed;

		*has_changed = i > 0;
		if (m && acl_rights(a->home, &mailbox_info(m)->id, person) == rights)
			return FAIL_NONE;
		if (!m || i == TRIES_MAX)
			return fail_with(why, FAIL_LATER, "the collection is changing concurrently; try again");
		if (acl_is_over_limit(a->home, rights))
			return fail_with(why, FAIL_REFUSED,
					 "the account cannot share more: the limit on ACL entries is reached");
		a->host->rng->fill(a->host->rng, &seed, sizeof(seed));
		f = groupware_apply(a,
				    rights ? acl_op_grant_collection(a->home, &mailbox_info(m)->id, person, rights,
								     clock_unix_s(a->host->clock))
					   : acl_op_revoke(&mailbox_info(m)->id, person->name, &seed),
				    why);
	}
	return f;
}

enum fail share_each(struct collection *c, void (*each)(void *ctx, struct view address, unsigned rights), void *ctx,
		     struct failure *why)
{
	const struct groupware_account *a = c->account;
	struct mailbox *m = NULL;
	struct acl_grant grant;
	const enum fail f = collection_mailbox(c, &m, why);

	for (unsigned at = 0; f == FAIL_NONE && m && acl_next(a->home, &mailbox_info(m)->id, &at, &grant);) {
		const struct view address = grantee_address(a->directory, &grant);

		if (address.len > 0)
			each(ctx, address, grant.rights);
	}
	return f;
}

/* Links. ----------------------------------------------------------------------------------------------------------- */

static enum fail make_token(struct groupware_account *a, struct view *out, struct failure *why)
{
	uint8_t *text = arena_room(&a->arena, NONCE_LEN + a->owner.len);
	struct web_secrets secrets;
	struct buf token;
	enum fail f = web_secrets_ensure(a->host, &secrets, why);

	a->host->rng->fill(a->host->rng, text, NONCE_LEN);
	memcpy(text + NONCE_LEN, a->owner.at, a->owner.len);
	buf_init(&token, SIZE_MAX);
	if (f == FAIL_NONE && secrets.n == 0)
		f = fail_with(why, FAIL_LATER, "this cluster has no secret for links yet; try again");
	if (f == FAIL_NONE)
		secret_put_token(secrets.at[0], TOKEN_PURPOSE, view_of(text, NONCE_LEN + a->owner.len), &token);
	*out = arena_copy(&a->arena, buf_view(&token));
	buf_finish(&token);
	web_secrets_finish(&secrets);
	return f;
}

enum fail share_publish(struct collection *c, const char *property, bool is_on, struct failure *why)
{
	struct collection_property link = { view_str(property), VIEW_NONE };
	struct collection_properties all;
	enum fail f = prepare_sharing(c, is_on, why);

	if (f == FAIL_NONE)
		f = collection_read_properties(c, &all, why);
	if (f != FAIL_NONE || (collection_property(all, property).len > 0) == is_on)
		return f;
	if (is_on)
		f = make_token(c->account, &link.value, why);
	return f == FAIL_NONE ? collection_set_properties(c, (struct collection_properties){ &link, 1 }, why) : f;
}

enum fail share_end_links(struct collection *c, struct failure *why)
{
	const struct collection_property none[] = { { VIEW(PROPERTY_PUBLISHED) }, { VIEW(PROPERTY_PUBLISHED_BUSY) } };

	return collection_set_properties(c, (struct collection_properties){ none, 2 }, why);
}

enum fail share_read_token(struct node_host *host, struct view token, struct arena *arena, struct view *owner,
			   struct failure *why)
{
	struct view text = VIEW_NONE;
	struct web_secrets secrets;
	const enum fail f = web_secrets_read(host, &secrets, why);

	for (unsigned i = 0; i < secrets.n && !secret_read_token(secrets.at[i], TOKEN_PURPOSE, token, arena, &text);
	     i++)
		continue;
	web_secrets_finish(&secrets);
	if (f != FAIL_NONE)
		return FAIL_LATER;
	*owner = view_from(text, NONCE_LEN);
	return owner->len > 0 ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, NO_LINK);
}

enum fail share_find_published(struct groupware_account *a, struct view token, struct collection **out,
			       bool *is_busy_only, struct failure *why)
{
	struct directory_user owner;
	struct collection *c = NULL;
	const bool is_open =
		!a->is_sealed && directory_user(a->directory, a->owner, &owner) && !user_is_suspended(owner.record);
	enum fail f = is_open ? collection_list(a, &c, why) : FAIL_NONE;

	for (; f == FAIL_NONE && c && c->is_calendar; c = c->next) {
		struct collection_properties all = { 0 };

		f = collection_read_properties(c, &all, why);
		*is_busy_only = view_equal(collection_property(all, PROPERTY_PUBLISHED_BUSY), token);
		if (*is_busy_only || view_equal(collection_property(all, PROPERTY_PUBLISHED), token)) {
			a->is_guest = true;
			*out = c;
			return FAIL_NONE;
		}
	}
	return f == FAIL_NONE ? fail_with(why, FAIL_NOTFOUND, NO_LINK) : f;
}
