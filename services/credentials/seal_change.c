#include "services/credentials/seal_change.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "lib/auth/foreign_hash.h"
#include "lib/auth/password.h"
#include "lib/base/progname.h"
#include "mailbox/acl.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/table.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/ldap_link.h"
#include "services/credentials/seal_upkeep.h"

#include "lib/base/banned.h"

#define TRIES 5u /* while the directory changes concurrently */

/* Opening. --------------------------------------------------------------------------------------------------------- */

void seal_opened_init(struct seal_opened *o)
{
	*o = (struct seal_opened){ .keys = seal_keys_create() };
}

void seal_opened_finish(struct seal_opened *o)
{
	seal_keys_unref(&o->keys);
	age_forget(&o->identity);
}

bool seal_is_recovery_key(struct view text)
{
	return view_starts_nocase(view_trim(text), VIEW("AGE-SECRET-KEY-"));
}

enum fail seal_open(const struct seal_account *a, struct view secret, struct seal_opened *o, struct failure *why)
{
	const bool is_key = seal_is_recovery_key(secret);
	struct age_key identity;
	bool is_open;

	if (is_key && age_read_secret(secret, &identity, why) != FAIL_NONE)
		return FAIL_REFUSED;
	is_open = (is_key || seal_account_find_password(a, secret, &identity)) &&
		  seal_slots_open(&a->slots, &identity, o->keys);
	if (is_open && !is_key) {
		o->identity = identity;
		o->has_identity = true;
	}
	o->has_failed |= !is_open;
	age_forget(&identity);
	return is_open ? FAIL_NONE
		       : fail_with(why, FAIL_REFUSED, "this %s does not open the sealed mail of %.*s",
				   is_key ? "recovery key" : "password", VIEW_FMT(a->user.address));
}

/* Passwords. ------------------------------------------------------------------------------------------------------- */

/* Nodes that seal the account on both sides of a partition must derive the same identity.  So the salt is kept, or, for
 * an imported hash, follows from the user's record. */
static void keep_salt(const struct seal_account *a, struct scram_keys *params)
{
	uint8_t sum[SHA256_DIGEST_LENGTH];
	struct buf text;

	if (password_scram_read(a->user.scram, params))
		return;
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%.*s %lld", VIEW_FMT(a->user.name), (long long)a->user.created);
	SHA256(text.at, text.len, sum);
	memcpy(params->salt, sum, sizeof(params->salt));
	buf_finish(&text);
}

/* Appends the texts for the directory, and derives the public key of the password's slots. */
static enum fail derive(const struct seal_account *a, struct view password, bool is_current, struct buf *hash,
			struct buf *scram, struct age_key *recipient, struct failure *why)
{
	struct scram_keys params;
	struct age_key identity;
	uint8_t client_key[32];

	if (is_current && !foreign_hash_is(a->user.password))
		buf_put(hash, a->user.password);
	else if (password_derive(password, a->host->rng, hash, scram, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (is_current)
		keep_salt(a, &params);
	else
		a->host->rng->fill(a->host->rng, params.salt, sizeof(params.salt));
	params.iterations = PASSWORD_SEALED_ITERATIONS;
	buf_clear(scram);
	password_derive_client_key(password, &params, client_key, scram);
	seal_password_identity(client_key, &identity);
	*recipient = age_public(&identity);
	OPENSSL_cleanse(client_key, sizeof(client_key));
	age_forget(&identity);
	return FAIL_NONE;
}

static bool is_password_unchanged(const struct seal_account *a)
{
	struct directory *d = a->host->directory(a->host);
	struct directory_user now;
	const bool is_same = directory_user(d, a->user.name, &now) && view_equal(now.password, a->user.password);

	directory_unref(&d);
	return is_same;
}

static enum fail store_password(const struct seal_account *a, struct view hash, struct view scram, struct failure *why)
{
	struct directory_op op = {
		.kind = DIRECTORY_USER_PASSWORD, .name = a->user.name, .password = hash, .scram = scram
	};
	enum fail f = FAIL_CONFLICT;

	if (view_equal(hash, a->user.password) && view_equal(scram, a->user.scram))
		return FAIL_NONE;
	for (unsigned i = 0; f == FAIL_CONFLICT && i < TRIES; i++)
		f = is_password_unchanged(a)
			    ? a->host->change(a->host, &op, why)
			    : fail_with(why, FAIL_LATER, "the password has just been changed; try again");
	return f;
}

static void remove_kind(struct seal_account *a, enum slot_kind kind)
{
	for (size_t i = a->slots.n; i-- > 0;)
		if (a->slots.at[i].login.kind == kind)
			seal_slots_remove(&a->slots, i);
}

/* Lets the replaced password's slots go as soon as (K3) allows, and removes those of the sessions that have ended with
 * it. After a failure or a crash, they go when their time is over. */
static void release_replaced(const struct seal_account *before)
{
	const struct view replaced = seal_password_credential(before->user.scram);
	struct seal_account a;

	if (seal_account_init(&a, before->host, before->user.name, NULL) == FAIL_NONE) {
		for (size_t i = 0; i < a.slots.n; i++) {
			struct slot_login login = a.slots.at[i].login;

			login.keep_until_s = 0;
			if (login.kind == SLOT_PASSWORD && view_equal(login.credential, replaced))
				seal_slots_relabel(&a.slots, i, login);
		}
		remove_kind(&a, SLOT_SESSION);
		seal_account_prune(&a, 0);
		if (seal_account_save_slots(&a, NULL) == FAIL_NONE)
			seal_upkeep_wake(a.host->seal_upkeep);
	}
	seal_account_finish(&a);
}

enum fail seal_set_password(struct seal_account *a, struct view password, bool is_current, const struct seal_opened *o,
			    struct failure *why)
{
	struct slot_login login = { SLOT_PASSWORD, .keep_until_s = seal_grace_end_s(a->host) };
	struct buf hash, scram;
	enum fail f;

	buf_init(&hash, HASH_TEXT_MAX);
	buf_init(&scram, HASH_TEXT_MAX);
	f = derive(a, password, is_current, &hash, &scram, &login.recipient, why);
	if (f == FAIL_NONE) {
		login.credential = seal_password_credential(buf_view(&scram));
		seal_slots_add(&a->slots, login, o->keys, o->has_identity ? &o->identity : NULL,
			       a->host->rng); /* (K2) */
		f = seal_account_save_slots(a, why);
	}
	if (f == FAIL_NONE) /* (K1) */
		f = store_password(a, buf_view(&hash), buf_view(&scram), why);
	if (f == FAIL_NONE && !is_current)
		release_replaced(a);
	buf_finish(&hash);
	buf_finish(&scram);
	return f;
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

static void note_grantee(void *who, const struct acl_grant *grant)
{
	*(struct view *)who = grant->who;
}

enum fail seal_check(const struct seal_account *a, struct failure *why)
{
	struct view grantee = VIEW_NONE;
	struct delegate delegate;
	size_t at = 0;

	if (record_is_from_ldap(a->user.record))
		return fail_with(why, FAIL_REFUSED, "sealing needs a local password, but this one is managed in LDAP");
	if (a->home)
		acl_each_grant(a->home, note_grantee, &grantee);
	if (grantee.len > 0)
		return fail_with(
			why, FAIL_REFUSED,
			"a mailbox is shared with %.*s, and sealed mail cannot be shared: end the sharing first "
			"(%s share list %.*s)",
			VIEW_FMT(directory_address(a->directory, grantee)), called(), VIEW_FMT(a->user.address));
	if (delegate_next(a->directory, a->user.record, &at, &delegate))
		return fail_with(
			why, FAIL_REFUSED,
			"%.*s is a delegate, and delegates cannot read sealed mail: remove them first (%s delegate "
			"list %.*s)",
			VIEW_FMT(directory_address(a->directory, delegate.name)), called(), VIEW_FMT(a->user.address));
	return FAIL_NONE;
}

/* Adds a new key to `keys`, and returns its public key. */
static struct age_key create_key(struct rng *rng, struct seal_keys *keys)
{
	struct age_key secret, public;

	age_make_key(rng, &secret);
	public = age_public(&secret);
	seal_keys_add(keys, &secret);
	age_forget(&secret);
	return public;
}

static void open_here(const struct seal_account *a, const struct seal_keys *keys)
{
	if (a->host->open_keys)
		a->host->open_keys(a->host, a->user.name, keys);
}

/* The keyring would take unrelated keys for a new start, and close the others. */
void seal_keep_open(const struct seal_account *a, const struct seal_keys *keys)
{
	struct seal_keys *open = a->host->open_keys ? a->host->find_keys(a->host, a->user.name) : NULL;
	struct seal_keys *all = seal_keys_create();

	if (open)
		(void)seal_keys_add_all(all, open);
	(void)seal_keys_add_all(all, keys);
	open_here(a, all);
	seal_keys_unref(&all);
	seal_keys_unref(&open);
}

static void put_new_period(struct buf *edits, struct rng *rng)
{
	char value[17];

	(void)snprintf(value, sizeof(value), "%016llx", (unsigned long long)rng_u64(rng));
	table_put_edit(edits, '+', SEAL_PERIOD, view_str(value));
}

/* `key`: NULL to stop sealing.  `is_start`: the app passwords that exist may have no slots. */
static enum fail store_state(struct seal_account *a, const struct age_key *key, bool is_start, struct failure *why)
{
	struct buf edits, text;
	enum fail f;

	buf_init(&edits, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	if (key)
		age_put_public(key, &text);
	table_put_edit(&edits, '+', SEAL_CURRENT_KEY, key ? buf_view(&text) : VIEW("-"));
	if (is_start) {
		buf_clear(&text);
		buf_decimal(&text, (uint64_t)clock_unix_s(a->host->clock));
		table_put_edit(&edits, '+', SEAL_SINCE, buf_view(&text));
	}
	if (!key || (is_start && !a->is_new))
		put_new_period(&edits, a->host->rng);
	f = seal_account_change(a, op_create_record(SEAL_TABLE, SEAL_STATE, buf_view(&edits)), why);
	buf_finish(&edits);
	buf_finish(&text);
	return f;
}

/* `in_use` may have slots already, if an earlier attempt was interrupted. */
static void retire_recovery_keys(struct seal_account *a, const struct age_key *in_use)
{
	for (size_t i = 0; i < a->slots.n; i++) {
		struct slot_login login = a->slots.at[i].login;
		const bool stays = memcmp(&login.recipient, in_use, sizeof(*in_use)) == 0;

		if (login.kind == (stays ? SLOT_RETIRED : SLOT_RECOVERY)) {
			login.kind = stays ? SLOT_RECOVERY : SLOT_RETIRED;
			seal_slots_relabel(&a->slots, i, login);
		}
	}
}

enum fail seal_begin(struct seal_account *a, struct view password, bool is_current, const struct age_key *recovery,
		     struct seal_opened *o, struct failure *why)
{
	const struct age_key key = create_key(a->host->rng, o->keys), recipient = age_public(recovery);
	enum fail f;

	retire_recovery_keys(a, &recipient);
	if (is_current)
		seal_account_distribute(a, o->keys); /* app passwords of an earlier sealing go on working */
	else
		remove_kind(a, SLOT_APP); /* else they would get the new key, and pass on the old ones */
	seal_slots_add(&a->slots, (struct slot_login){ SLOT_RECOVERY, SLOT_NO_CREDENTIAL, 0, recipient }, o->keys, NULL,
		       a->host->rng);
	f = seal_set_password(a, password, is_current, o, why);
	if (f != FAIL_NONE)
		return f;
	open_here(a, o->keys);
	return store_state(a, &key, !a->is_sealed || !is_current, why); /* (K1) */
}

enum fail seal_rotate(struct seal_account *a, struct seal_keys *keys, struct failure *why)
{
	struct age_key key;
	enum fail f;

	if (!seal_account_password_works(a))
		return fail_with(why, FAIL_LOCKED,
				 "the password has no key to the sealed mail; first run: %s seal recover %.*s",
				 called(), VIEW_FMT(a->user.address));
	key = create_key(a->host->rng, keys);
	seal_account_distribute(a, keys);
	f = seal_account_save_slots(a, why);
	if (f != FAIL_NONE)
		return f;
	seal_keep_open(a, keys);
	return store_state(a, &key, false, why); /* (K1) */
}

enum fail seal_end(struct seal_account *a, const struct seal_keys *keys, struct failure *why)
{
	enum fail f;

	seal_account_distribute(a, keys); /* for seal_slots_select_in_use */
	f = seal_account_save_slots(a, why);
	if (f != FAIL_NONE)
		return f;
	seal_keep_open(a, keys);
	return a->is_sealed ? store_state(a, NULL, false, why) : FAIL_NONE;
}

enum fail seal_revoke(struct node_host *host, struct view user, enum slot_kind kind, struct view credential,
		      struct failure *why)
{
	struct seal_account a;
	enum fail f = seal_account_init(&a, host, user, why);

	if (f == FAIL_NONE && credential.len > 0)
		seal_account_remove_login(&a, kind, credential);
	else if (f == FAIL_NONE)
		remove_kind(&a, kind);
	if (f == FAIL_NONE)
		f = seal_account_save_slots(&a, why);
	seal_account_finish(&a);
	return f;
}
