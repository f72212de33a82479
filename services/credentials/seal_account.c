#include "services/credentials/seal_account.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "lib/auth/password.h"
#include "lib/base/clock_trust.h"
#include "mailbox/account_ref.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/table.h"
#include "replicate/cluster/account_index.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define PASSWORDS_TRIED_MAX 8u /* key derivations for one password; ours */

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* *out stays NULL if there is no such record. */
static enum fail read_record(struct seal_account *a, struct source *s, struct view name, struct record **out,
			     struct failure *why)
{
	const enum fail f = home_read_record(a->home, s, SEAL_TABLE, name, out, why);

	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail read_state(struct seal_account *a, struct source *s, struct failure *why)
{
	struct record *state = NULL;
	uint64_t since_s = 0;
	enum fail f = seal_current_key(a->home, s, &a->current, why);

	a->is_sealed = f == FAIL_NONE;
	a->current_id = seal_key_id_of(&a->current);
	if (f == FAIL_NONE || f == FAIL_NOTFOUND)
		f = read_record(a, s, SEAL_STATE, &state, why);
	if (state) {
		(void)view_decimal(record_value(state, SEAL_SINCE), INT64_MAX, &since_s);
		a->since_s = (int64_t)since_s;
		a->has_locked_mail = record_has(state, SEAL_LOCKED, VIEW("yes"));
	}
	record_unref(&state);
	return f;
}

/* Sealing erases the account's history, so a state that is not pinned may go at any moment. */
static enum fail load_home(struct seal_account *a, struct source *s, struct failure *why)
{
	struct oid head;

	if (!account_pin_head(a->host->store, a->user.name, PIN_REQUEST, &head))
		return FAIL_NONE;
	a->pinned = head;
	return home_load(s, &head, &a->home, why);
}

enum fail seal_account_init(struct seal_account *a, struct node_host *host, struct view user, struct failure *why)
{
	struct record *slots = NULL;
	struct source source;
	enum fail f;

	*a = (struct seal_account){ .host = host, .directory = host->directory(host) };
	source_blocking(&source, host->store);
	if (host->damage)
		f = fail_with(why, host->damage->class, "%s", host->damage->text);
	else if (!directory_user(a->directory, user, &a->user))
		f = fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(view_head(user, USER_NAME_MAX)));
	else
		f = load_home(a, &source, why);
	if (f == FAIL_NONE && a->home)
		f = read_state(a, &source, why);
	if (f == FAIL_NONE && a->home)
		f = read_record(a, &source, SEAL_SLOTS, &slots, why);
	seal_slots_init(&a->slots, slots);
	record_unref(&slots);
	return f;
}

void seal_account_finish(struct seal_account *a)
{
	seal_slots_finish(&a->slots);
	home_unref(&a->home);
	if (!oid_is_none(&a->pinned))
		objstore_unpin(a->host->store, &a->pinned, PIN_REQUEST);
	directory_unref(&a->directory);
}

bool seal_account_may_exist(struct node_host *host, struct view user)
{
	return !host->accounts || account_index_may_have(host->accounts, user, ACCOUNT_SEALED);
}

enum fail seal_account_count(const struct seal_account *a, uint64_t *plain, uint64_t *sealed, struct failure *why)
{
	struct seal_census census = { 0 };
	struct source source;
	enum fail f;

	source_blocking(&source, a->host->store);
	f = a->home ? seal_census_take(a->home, &source, &census, why) : FAIL_NONE;
	*plain = census.plain;
	*sealed = census.sealed;
	return f;
}

bool seal_account_has_sealed_mail(const struct seal_account *a)
{
	uint64_t plain, sealed;

	return a->slots.n > 0 && (seal_account_count(a, &plain, &sealed, NULL) != FAIL_NONE || sealed > 0);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* True if servers would undo the op, were it a limited node's (mailbox/safeguard/safeguard.h). */
static bool needs_full_node(const struct op *op)
{
	if (op->kind != OP_RECORD || !view_equal(op->target, SEAL_TABLE))
		return false;
	for (struct view rest = op->edits; rest.len > 0;)
		if (!view_starts(view_from(view_cut(&rest, '\n'), 1), VIEW(SEAL_SLOT_KEY " session ")))
			return true;
	return op->edits.len == 0;
}

enum fail seal_account_change(struct seal_account *a, struct op *op, struct failure *why)
{
	struct node_host *h = a->host;

	if (needs_full_node(op) && directory_is_limited(a->directory, identity_id(h->identity))) {
		op_unref(&op);
		return fail_with(
			why, FAIL_REFUSED,
			"this node holds only some users, so it cannot change their keys: do this on a server");
	}
	return node_host_change_home(h, a->user.name, op, NULL, why);
}

enum fail seal_account_save_slots(struct seal_account *a, struct failure *why)
{
	struct op *op;

	if (a->slots.edits.len == 0)
		return FAIL_NONE;
	op = op_create_record(SEAL_TABLE, SEAL_SLOTS, buf_view(&a->slots.edits));
	buf_clear(&a->slots.edits);
	return seal_account_change(a, op, why);
}

/* Passwords. ------------------------------------------------------------------------------------------------------- */

struct view seal_password_credential(struct view scram)
{
	(void)view_cut(&scram, '$');
	return view_cut(&scram, '$');
}

void seal_password_identity(const uint8_t client_key[32], struct age_key *out)
{
	age_derive_key(view_of(client_key, 32), "posthorn slot password", out);
}

const struct seal_slot *seal_account_password_slot(const struct seal_account *a)
{
	return seal_slots_find(&a->slots, SLOT_PASSWORD, seal_password_credential(a->user.scram));
}

bool seal_account_password_works(const struct seal_account *a)
{
	const struct seal_slot *slot = seal_account_password_slot(a);

	return slot && seal_slots_have(&a->slots, &slot->login.recipient, &a->current_id);
}

/* Slots come from limited nodes too, so they do not choose the cost. */
static bool read_params(struct view credential, struct scram_keys *out)
{
	uint64_t iterations;
	struct buf salt;
	bool is_valid;

	buf_init(&salt, sizeof(out->salt) + 3);
	is_valid = view_decimal(view_cut(&credential, ':'), PASSWORD_SEALED_ITERATIONS, &iterations) &&
		   iterations > 0 && buf_unbase64(&salt, credential) && salt.len == sizeof(out->salt);
	if (is_valid) {
		out->iterations = (uint32_t)iterations;
		memcpy(out->salt, salt.at, salt.len);
	}
	buf_finish(&salt);
	return is_valid;
}

static bool is_password_of(const struct seal_slot *slot, struct view password, struct age_key *identity)
{
	struct scram_keys params;
	uint8_t client_key[32];
	struct age_key public;

	if (!read_params(slot->login.credential, &params))
		return false;
	password_derive_client_key(password, &params, client_key, NULL);
	seal_password_identity(client_key, identity);
	OPENSSL_cleanse(client_key, sizeof(client_key));
	public = age_public(identity);
	return memcmp(&public, &slot->login.recipient, sizeof(public)) == 0;
}

bool seal_account_find_password(const struct seal_account *a, struct view password, struct age_key *out)
{
	const struct seal_slot *current = seal_account_password_slot(a);
	unsigned tries = 1;

	if (current && is_password_of(current, password, out))
		return true;
	for (size_t i = 0; i < a->slots.n && tries < PASSWORDS_TRIED_MAX; i++) {
		const struct seal_slot *slot = &a->slots.at[i];

		if (slot == current || slot != seal_slots_find(&a->slots, SLOT_PASSWORD, slot->login.credential))
			continue;
		if (is_password_of(slot, password, out))
			return true;
		tries++;
	}
	age_forget(out);
	return false;
}

/* App passwords. --------------------------------------------------------------------------------------------------- */

/* The salt differs from that of the stored hash, which therefore does not reveal the key. */
static void app_salt(struct view hash, uint8_t salt[16])
{
	uint8_t sum[SHA256_DIGEST_LENGTH];

	SHA256(hash.at, hash.len, sum);
	memcpy(salt, sum, 16);
}

struct seal_app_credential seal_app_credential(struct view hash)
{
	struct seal_app_credential credential;
	uint8_t salt[16];

	app_salt(hash, salt);
	for (size_t i = 0; i < sizeof(salt); i++)
		(void)snprintf(credential.s + 2 * i, 3, "%02x", salt[i]);
	return credential;
}

void seal_app_identity(struct view letters, struct view hash, struct age_key *out)
{
	uint8_t salt[16], key[32];

	app_salt(hash, salt);
	password_stretch(letters, salt, key);
	age_derive_key(view_of(key, sizeof(key)), "posthorn slot app", out);
	OPENSSL_cleanse(key, sizeof(key));
}

bool seal_account_app_works(const struct seal_account *a, const struct app *app)
{
	const struct seal_slot *slot = seal_slots_find(&a->slots, SLOT_APP, view_str(seal_app_credential(app->hash).s));

	return slot && seal_slots_have(&a->slots, &slot->login.recipient, &a->current_id);
}

/* Editing. --------------------------------------------------------------------------------------------------------- */

/* By a clock that was set back, it would be over on the other nodes at once. */
int64_t seal_grace_end_s(const struct node_host *host)
{
	return clock_unix_s(host->trust ? clock_trust_for_stamps(host->trust) : host->clock) + SLOT_GRACE_S;
}

static bool has_app(const struct seal_account *a, struct view credential)
{
	struct app app;

	for (size_t at = 0; app_password_next(a->user.record, &at, &app);)
		if (view_equal(view_str(seal_app_credential(app.hash).s), credential))
			return true;
	return false;
}

/* Behind a partition, a recovery key that was retired may have got another slot. */
static bool is_retired(const struct seal_account *a, const struct age_key *recipient)
{
	for (size_t i = 0; i < a->slots.n; i++) {
		const struct slot_login *login = &a->slots.at[i].login;

		if (login->kind == SLOT_RETIRED && memcmp(&login->recipient, recipient, sizeof(*recipient)) == 0)
			return true;
	}
	return false;
}

bool seal_account_is_active(const struct seal_account *a, const struct slot_login *login)
{
	if (login->kind == SLOT_PASSWORD)
		return view_equal(login->credential, seal_password_credential(a->user.scram));
	if (login->kind == SLOT_APP)
		return has_app(a, login->credential);
	return login->kind == SLOT_RECOVERY && !is_retired(a, &login->recipient);
}

void seal_account_distribute(struct seal_account *a, const struct seal_keys *keys)
{
	for (size_t i = 0, n = a->slots.n; i < n; i++)
		if (seal_account_is_active(a, &a->slots.at[i].login))
			seal_slots_add(&a->slots, a->slots.at[i].login, keys, NULL, a->host->rng);
}

void seal_account_remove_login(struct seal_account *a, enum slot_kind kind, struct view credential)
{
	const struct seal_slot *slot;

	while ((slot = seal_slots_find(&a->slots, kind, credential)))
		seal_slots_remove(&a->slots, (size_t)(slot - a->slots.at));
}

static bool is_in_step(const struct peer_status *peers, unsigned n, const struct node_id *id)
{
	for (const struct peer_status *p = peers; p < peers + n; p++)
		if (node_id_equal(&p->id, id))
			return p->connected && p->behind_changes == 0 && p->incoming_users == 0;
	return false;
}

/* (K3) A limited node does not see all holders. */
static bool are_holders_in_step(const struct seal_account *a)
{
	const size_t nodes = directory_count(a->directory, DIRECTORY_NODES);
	const struct node_id *me = identity_id(a->host->identity);
	struct directory_node node;
	struct peer_status *peers;
	bool all = true;
	unsigned n;

	if (directory_members(a->directory) <= 1)
		return true;
	if (!a->host->peers || directory_is_limited(a->directory, me))
		return false;
	peers = mem_array(nodes, sizeof(peers[0]));
	n = a->host->peers(a->host, peers, (unsigned)nodes);
	for (size_t i = 0; i < nodes && all; i++)
		if (directory_node_at(a->directory, i, &node) && !node.left && !node_id_equal(&node.id, me) &&
		    directory_holds(a->directory, &node.id, a->user.name))
			all = is_in_step(peers, n, &node.id);
	mem_free(peers);
	return all;
}

static bool is_unneeded(const struct seal_account *a, const struct seal_slot *slot, int64_t now_s)
{
	const struct seal_slot *password = seal_account_password_slot(a);

	if (slot->login.kind == SLOT_RECOVERY || slot->login.kind == SLOT_RETIRED || slot->login.keep_until_s > now_s ||
	    seal_account_is_active(a, &slot->login))
		return false;
	if (slot->login.kind == SLOT_PASSWORD &&
	    (!password || !seal_slots_cover(&a->slots, &password->login.recipient, slot)))
		return false;
	return slot->login.kind == SLOT_SESSION || are_holders_in_step(a);
}

void seal_account_prune(struct seal_account *a, int64_t now_s)
{
	for (size_t i = a->slots.n; i-- > 0;)
		if (is_unneeded(a, &a->slots.at[i], now_s))
			seal_slots_remove(&a->slots, i);
}

bool seal_account_has_sealed_scram(const struct directory_user *user)
{
	struct scram_keys keys;

	return password_scram_read(user->scram, &keys) && keys.iterations == PASSWORD_SEALED_ITERATIONS;
}

bool seal_account_is_arriving(const struct seal_account *a)
{
	return seal_account_has_sealed_scram(&a->user) && a->slots.n == 0 && directory_members(a->directory) > 1;
}

bool seal_account_guards_password(struct node_host *host, const char *user)
{
	struct seal_account a;
	const bool guards = seal_account_init(&a, host, view_str(user), NULL) == FAIL_NONE
				    ? a.is_sealed || seal_account_is_arriving(&a) || seal_account_has_sealed_mail(&a)
				    : seal_account_has_sealed_scram(&a.user);

	seal_account_finish(&a);
	return guards;
}
