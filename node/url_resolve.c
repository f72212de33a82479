#include "node/url_resolve.h"

#include "lib/base/resumable.h"
#include "mailbox/account_ref.h"
#include "mailbox/url_keys.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/suspension.h"
#include "mime/isolation.h"
#include "node/budget.h"
#include "node/login/keyring.h"
#include "node/node_accounts.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define LAG_WAIT_MS 5000 /* for the state in which another node has made the URL; ours */
#define LAG_POLL_MS 50
/* Of a message in memory: the excerpt, the part, and its decoded form or the session's copy. */
#define CONTENT_COPIES 3u

/* The same for all causes that would reveal something about another user's account. */
static enum fail refuse_url(struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, "the URL is not valid on this server, or was revoked");
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

/* A name without a domain is first tried in the URL's host, as in imap://ada@example.org/. */
static bool find_user(const struct url_resolver *r, struct view name, struct directory_user *out)
{
	struct buf address;
	bool is_found;

	buf_init(&address, SIZE_MAX);
	buf_put(&address, name);
	buf_putc(&address, '@');
	buf_put(&address, r->url->host);
	is_found =
		view_find(name, 0, '@') == name.len && directory_user_by_address(r->directory, buf_view(&address), out);
	buf_finish(&address);
	return is_found || directory_user_by_address(r->directory, name, out);
}

static bool is_asked_by(const struct url_resolver *r, const struct directory_user *user)
{
	return view_equal(r->request->user, user->name);
}

/* RFC 4467 3; RFC 4468 3.3 */
static bool is_access_granted(const struct url_resolver *r)
{
	if (r->url->grantee.len == 0)
		return true;
	return is_asked_by(r, &r->grantee) &&
	       (r->url->access == URL_ACCESS_SUBMIT) == (r->request->action == URL_SUBMIT);
}

static enum fail check_rump(struct url_resolver *r, struct failure *why)
{
	if (r->url->token.at)
		return fail_with(why, FAIL_REFUSED, "the URL already has a token");
	if (!find_user(r, r->url->issuer, &r->issuer) || !is_asked_by(r, &r->issuer))
		return fail_with(why, FAIL_REFUSED, "the URL must name the user who is logged in");
	if (r->url->grantee.len > 0 && !find_user(r, r->url->grantee, &r->grantee))
		return fail_with(why, FAIL_REFUSED, "the access identifier names no user");
	return FAIL_NONE;
}

static enum fail check_use(struct url_resolver *r, struct failure *why)
{
	if (clock_unix_s(r->node->clock) > r->url->expires)
		return fail_with(why, FAIL_REFUSED, "the URL has expired");
	if ((r->url->grantee.len > 0 && !find_user(r, r->url->grantee, &r->grantee)) || !is_access_granted(r))
		return fail_with(why, FAIL_REFUSED, "the URL's access identifier does not permit this use");
	if (!find_user(r, r->url->issuer, &r->issuer) || user_is_suspended(r->issuer.record))
		return refuse_url(why);
	return FAIL_NONE;
}

enum fail url_resolver_init(struct url_resolver *r, struct node *n, struct url_request *request, size_t *reserved,
			    struct failure *why)
{
	*r = (struct url_resolver){
		.node = n, .request = request, .reserved = reserved, .directory = node_directory(n)
	};
	if (request->action == URL_RESET)
		return directory_user(r->directory, request->user, &r->issuer)
			       ? FAIL_NONE
			       : fail_with(why, FAIL_NOTFOUND, "the user no longer exists");
	if (urlauth_url_create(request->text, &r->url, why) != FAIL_NONE)
		return FAIL_REFUSED;
	return request->action == URL_AUTHORIZE ? check_rump(r, why) : check_use(r, why);
}

void url_resolver_finish(struct url_resolver *r)
{
	urlauth_url_destroy(&r->url);
	directory_unref(&r->directory);
}

/* Accounts. -------------------------------------------------------------------------------------------------------- */

/* One state of all that a request refers to. */
struct url_target {
	struct source source; /* first: it is cast back */
	struct node_host_source patient;
	struct home *home, *shared; /* pinned: the issuer's account, and that of a shared mailbox's owner or NULL */
	struct record *keys;
	struct mailbox *mailbox;
	struct message message;
};

/* An object that no node can supply now does not make the URL invalid. */
static enum fail read_object(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	struct source *patient = &((struct url_target *)s)->patient.source;
	const enum fail f = patient->read(patient, id, type, out, why);

	if (f != FAIL_NOTFOUND)
		return f;
	return source_is_thin(s) ? hold_fail_absent(why)
				 : fail_with(why, FAIL_LATER, "object %s is missing", oid_hex(id).s);
}

static enum fail pin_account(struct source *s, struct view user, struct home **out, struct failure *why)
{
	struct oid head;
	enum fail f;

	if (!account_pin_shown(s->store, user, PIN_REQUEST, &head))
		return fail_with(why, FAIL_NOTFOUND, "there is no such mailbox");
	f = home_load(s, &head, out, why);
	if (f != FAIL_NONE)
		objstore_unpin(s->store, &head, PIN_REQUEST);
	return f;
}

static void unpin_account(struct objstore *store, struct home **h)
{
	if (*h)
		objstore_unpin(store, home_commit(*h), PIN_REQUEST);
	home_unref(h);
}

/* Call close_target after a failure too. */
static enum fail open_target(const struct url_resolver *r, struct url_target *t, struct failure *why)
{
	enum fail f;

	*t = (struct url_target){ .source = { .read = read_object, .store = r->node->store } };
	(void)node_host_source(&t->patient, r->node->host);
	f = pin_account(&t->source, r->issuer.name, &t->home, why);
	return f == FAIL_NONE ? url_keys_read(t->home, &t->source, &t->keys, why) : f;
}

static void close_target(struct url_target *t)
{
	seal_keys_unref(&t->source.keys);
	record_unref(&t->keys);
	unpin_account(t->source.store, &t->shared);
	unpin_account(t->source.store, &t->home);
}

/* A copy that this node no longer replicates may have grants that were revoked. */
static enum fail find_shared_mailbox(const struct url_resolver *r, struct url_target *t, struct view owner,
				     struct view name, struct failure *why)
{
	const struct acl_person person = { r->issuer.name, r->issuer.created };
	enum fail f = FAIL_NOTFOUND;

	if (!placement_excludes(r->directory, &r->node->id, owner))
		f = pin_account(&t->source, owner, &t->shared, why);
	if (f == FAIL_NONE)
		f = home_find(t->shared, &t->source, name, &t->mailbox, why);
	if (f == FAIL_NONE && !(acl_rights(t->shared, &mailbox_info(t->mailbox)->id, &person) & ACL_READ))
		f = FAIL_NOTFOUND;
	return f;
}

/* Finds a mailbox that the issuer may read, by its name in the issuer's IMAP sessions. */
static enum fail find_mailbox(const struct url_resolver *r, struct url_target *t, struct view name, struct failure *why)
{
	struct view rest = view_from(name, strlen(OTHERS));
	struct directory_user owner;
	enum fail f;

	if (view_starts(name, VIEW(OTHERS)) && directory_user_by_address(r->directory, view_cut(&rest, '/'), &owner) &&
	    !view_equal(owner.name, r->issuer.name))
		f = find_shared_mailbox(r, t, owner.name, rest, why);
	else
		f = home_find(t->home, &t->source, name, &t->mailbox, why);
	return f == FAIL_NOTFOUND ? fail_with(why, f, "there is no such mailbox") : f;
}

static enum fail find_message(const struct url_resolver *r, struct url_target *t, struct failure *why)
{
	enum fail f = find_mailbox(r, t, r->url->mailbox, why);

	if (f != FAIL_NONE)
		return f;
	if (r->url->uidvalidity && r->url->uidvalidity != mailbox_info(t->mailbox)->uidvalidity)
		return fail_with(why, FAIL_NOTFOUND, "the mailbox has a different UIDVALIDITY");
	f = mailbox_message(t->mailbox, &t->source, r->url->uid, &t->message, why);
	return f == FAIL_NOTFOUND ? fail_with(why, f, "there is no message with UID %u", r->url->uid) : f;
}

static struct url_grant grant_of(const struct url_resolver *r, const struct url_target *t, const struct seal_keys *keys)
{
	return (struct url_grant){ .rump = r->url->rump,
				   .mailbox = mailbox_info(t->mailbox)->id,
				   .message = t->message.blob,
				   .issuer_created = r->issuer.created,
				   .grantee = r->grantee.name,
				   .grantee_created = r->grantee.created,
				   .seal_key = seal_keys_find(keys, &t->message.key) };
}

/* GENURLAUTH and RESETKEY. ----------------------------------------------------------------------------------------- */

/* FAIL_CONFLICT: the account has no key. */
static enum fail put_authorized_url(const struct url_resolver *r, const struct url_target *t,
				    const struct seal_keys *keys, struct failure *why)
{
	const struct url_grant grant = grant_of(r, t, keys);
	struct buf *out = &r->request->content;

	if (message_is_sealed(&t->message) && (!grant.seal_key || !is_asked_by(r, &r->grantee)))
		return fail_with(why, FAIL_LOCKED, "the message is sealed, so only its owner can be given access");
	if (!url_keys_can_sign(t->keys))
		return fail_with(why, FAIL_CONFLICT, "the keys were reset meanwhile; try again");
	buf_put(out, r->url->rump);
	buf_puts(out, ":internal:");
	url_token_put(t->keys, &grant, home_clock(t->home), out);
	return FAIL_NONE;
}

static enum fail try_authorize(const struct url_resolver *r, const struct seal_keys *keys, struct failure *why)
{
	struct url_target t;
	enum fail f = open_target(r, &t, why);

	if (f == FAIL_NONE)
		f = find_message(r, &t, why);
	if (f == FAIL_NONE)
		f = put_authorized_url(r, &t, keys, why);
	close_target(&t);
	return f;
}

enum fail url_resolver_authorize(struct url_resolver *r, struct seal_keys *keys, struct failure *why)
{
	enum fail f = try_authorize(r, keys, why);

	if (f != FAIL_CONFLICT)
		return f;
	f = node_change_home(r->node, r->issuer.name, url_keys_op_add(r->node->rng), NULL, why);
	return f == FAIL_NONE ? try_authorize(r, keys, why) : f;
}

enum fail url_resolver_reset(struct url_resolver *r, struct failure *why)
{
	struct url_target t;
	struct op *op = NULL;
	enum fail f = open_target(r, &t, why);

	if (f == FAIL_NONE && r->request->text.at)
		f = find_mailbox(r, &t, r->request->text, why);
	if (f == FAIL_NONE)
		f = url_keys_op_reset(t.keys, t.mailbox ? &mailbox_info(t.mailbox)->id : NULL, r->node->rng, &op, why);
	close_target(&t);
	return f == FAIL_NONE ? node_change_home(r->node, r->issuer.name, op, NULL, why) : f;
}

/* URLFETCH and BURL. ----------------------------------------------------------------------------------------------- */

/* A submission login opens no keys.  The keyring may stand in, because the token proves the owner's consent (U3). */
static enum fail verify_token(const struct url_resolver *r, struct url_target *t, struct failure *why)
{
	struct url_grant grant;

	if (message_is_sealed(&t->message)) {
		if (!is_asked_by(r, &r->issuer) || t->shared)
			return refuse_url(why);
		t->source.keys = keyring_find(r->node->keyring, r->issuer.name);
		if (!seal_keys_find(t->source.keys, &t->message.key))
			return fail_with(why, FAIL_LOCKED, "the message is sealed; log in by IMAP, then send it again");
	}
	grant = grant_of(r, t, t->source.keys);
	return url_token_is_valid(t->keys, &grant, r->url->token) ? FAIL_NONE : refuse_url(why);
}

static enum fail read_content(const struct url_resolver *r, struct url_target *t, struct failure *why)
{
	enum fail f;
	struct parse_scope scope;

	if (!budget_await(r->node, r->reserved, *r->reserved + CONTENT_COPIES * t->message.size))
		return fail_with(why, FAIL_LATER, "the server is low on memory; try again later");
	parse_scope_enter(&scope, t->shared ? PARSE_ALONE : r->issuer.name);
	f = urlauth_url_read(r->url, &t->source, &t->message, r->request, why);
	f = parse_check(why) == FAIL_NONE ? f : FAIL_LATER;
	parse_scope_leave(&scope);
	return f;
}

/* FAIL_AGAIN: the URL is invalid in this state of the account, which is older than `clock`. */
static enum fail try_fetch(const struct url_resolver *r, uint64_t clock, struct failure *why)
{
	struct url_target t;
	enum fail f = open_target(r, &t, why);

	if (f == FAIL_NONE)
		f = find_message(r, &t, why);
	if (f == FAIL_NONE)
		f = verify_token(r, &t, why);
	if (f == FAIL_NONE)
		f = read_content(r, &t, why);
	else if ((f == FAIL_NOTFOUND || f == FAIL_REFUSED) && (!t.home || home_clock(t.home) < clock) &&
		 directory_members(r->directory) > 1)
		f = FAIL_AGAIN;
	else if (f == FAIL_NOTFOUND && !is_asked_by(r, &r->issuer))
		f = refuse_url(why);
	close_target(&t);
	return f;
}

enum fail url_resolver_fetch(struct url_resolver *r, struct failure *why)
{
	uint64_t clock;
	enum fail f;

	if (!url_token_read_clock(r->url->rump, r->url->token, &clock))
		return refuse_url(why);
	for (int waited_ms = 0; (f = try_fetch(r, clock, why)) == FAIL_AGAIN; waited_ms += LAG_POLL_MS) {
		if (waited_ms >= LAG_WAIT_MS || atomic_load(&r->node->draining))
			return fail_with(why, FAIL_LATER,
					 "the message or its key has not reached this node; try again later");
		resumable_sleep(LAG_POLL_MS);
	}
	return f;
}
