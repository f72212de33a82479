/* admin/drill/accounts.c - finds the users and the mail that have no second copy.
 *
 * A server's copy of an account is safe if another holder has all its changes, and all the messages.  Changes are
 * always in flight on a busy site, so a copy that is ahead is compared again later, as it was at first.
 *
 * The query `states` has the same answer, but makes a server read every message. */
#include "admin/drill/drill.h"
#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "lib/base/resumable.h"
#include "mailbox/system_account.h"
#include "replicate/account_copy.h"

#include "lib/base/banned.h"

#define BATCH_MAX   1000u /* accounts in one task; ours, like the next two */
#define RETRIES_MAX 3u
#define RETRY_MS    1000
#define FIRST_CLOCK 1u /* of an account's first state */

enum fail task_drill_accounts(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct buf bytes, text;

	(void)why;
	*answer = json_array();
	buf_init(&bytes, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < json_array_size(request) && !command_is_interrupted(ctx); i++) {
		const struct view account = view_sub(json_text_of(json_array_get(request, i)), 0, USER_NAME_MAX);
		struct account_copy copy;
		struct oid commit;

		account_copy_read(ctx->host->store, d, identity_id(ctx->host->identity), account, &copy, &commit);
		buf_clear(&bytes);
		buf_clear(&text);
		account_copy_put(&bytes, &copy);
		buf_base64(&text, buf_view(&bytes));
		(void)json_array_append_new(*answer, json_make_text(buf_view(&text)));
		account_copy_finish(&copy);
	}
	buf_finish(&text);
	buf_finish(&bytes);
	directory_unref(&d);
	return FAIL_NONE;
}

/* Comparing. ------------------------------------------------------------------------------------------------------- */

/* An account that is not yet known to be safe. */
struct open_account {
	struct view name;
	json_t *first;  /* the encoded copy of each server, as it first answered; NULL: before that */
	json_t *latest; /* the same, of the last round */
};

static struct account_copy decode_copy(const struct drill *d, const json_t *copies, const struct drill_server *s)
{
	struct account_copy copy = { .condition = COPY_UNRELIABLE };
	struct buf bytes;

	buf_init(&bytes, SIZE_MAX);
	if (buf_unbase64(&bytes, json_text_of(json_array_get(copies, (size_t)(s - d->servers)))) && bytes.len > 0)
		(void)account_copy_take(&(struct view){ bytes.at, bytes.len }, &copy);
	buf_finish(&bytes);
	return copy;
}

/* An account's first state is never replicated. */
static bool has_changes(const struct account_copy *c)
{
	for (unsigned i = 0; i < c->seen.n; i++)
		if (c->seen.at[i].number > FIRST_CLOCK)
			return true;
	return false;
}

static bool can_replace(const struct account_copy *other, const struct account_copy *lost)
{
	if (!has_changes(lost))
		return other->condition == COPY_COMPLETE || other->condition == COPY_ABSENT;
	return other->condition == COPY_COMPLETE && past_covers(account_copy_past(other), account_copy_past(lost));
}

static bool is_holder(const struct drill *d, const struct drill_server *s, struct view account)
{
	return placement_role(d->directory, &s->node.id, account) == PLACEMENT_HOLDER;
}

enum account_risk { RISK_NONE, RISK_ONLY_HOLDER, RISK_HOLDERS_DOWN, RISK_UNREPLICATED };

/* A former holder counts too: it may have mail that it has yet to hand over. */
static enum account_risk find_risk(const struct drill *d, const struct open_account *a, const struct drill_server *lost)
{
	struct account_copy own = decode_copy(d, a->first, lost);
	bool is_safe = !is_holder(d, lost, a->name) && !has_changes(&own), has_other = false, has_survivor = false;

	DRILL_EACH_SERVER(d, s) {
		struct account_copy other;

		if (is_safe || s == lost || !is_holder(d, s, a->name))
			continue;
		other = decode_copy(d, a->latest, s);
		has_other = true;
		has_survivor |= drill_survives(s, lost);
		is_safe = !s->is_down && can_replace(&other, &own);
		account_copy_finish(&other);
	}
	account_copy_finish(&own);
	return is_safe        ? RISK_NONE
	       : has_survivor ? RISK_UNREPLICATED
	       : has_other    ? RISK_HOLDERS_DOWN
			      : RISK_ONLY_HOLDER;
}

static bool is_unreplicated(const struct drill *d, const struct open_account *a)
{
	DRILL_EACH_SERVER(d, lost) {
		if (find_risk(d, a, lost) == RISK_UNREPLICATED)
			return true;
	}
	return false;
}

static void fetch_copies(struct drill *d, struct open_account *batch, size_t n)
{
	json_t *names = json_array();

	for (size_t i = 0; i < n; i++) {
		(void)json_array_append_new(names, json_make_text(batch[i].name));
		json_decref(batch[i].latest);
		batch[i].latest = json_array();
		if (!batch[i].first)
			batch[i].first = json_incref(batch[i].latest);
	}
	DRILL_EACH_SERVER(d, s) {
		json_t *copies = drill_call(d, s, "drill-accounts", names);

		for (size_t i = 0; i < n; i++)
			(void)json_array_append(batch[i].latest,
						i < json_array_size(copies) ? json_array_get(copies, i) : json_null());
		json_decref(copies);
	}
	json_decref(names);
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

static void report_unserved(const struct drill *d, struct view user, const struct drill_server *lost,
			    enum account_risk risk)
{
	const char *fix = risk == RISK_HOLDERS_DOWN ? DRILL_FIX_DOWN
			  : d->n_servers > 1        ? "give these users a second holder"
						    : DRILL_FIX_ALONE;
	json_t *copies = lost->loss[DRILL_COPIES];

	drill_affects(d,
		      risk == RISK_ONLY_HOLDER
			      ? drill_error(copies, fix, "these users have no second copy")
			      : drill_error(copies, fix, "the other copies of these users are unavailable"),
		      user);
	for (unsigned area = 0; area < DRILL_COPIES && drill_has_survivor(d, lost); area++)
		drill_affects(d, drill_error(lost->loss[area], fix, "no server would hold these users"), user);
}

static void report_account(const struct drill *d, const struct open_account *a, const struct drill_server *lost)
{
	static const char fix[] = "let the other servers catch up, and check their health";
	const enum account_risk risk = find_risk(d, a, lost);
	const bool is_user = !view_equal(a->name, CLUSTER_HOME);
	json_t *copies = lost->loss[DRILL_COPIES];

	if (risk == RISK_UNREPLICATED && is_user)
		drill_affects(d, drill_error(copies, fix, "no other server has all mail of these users"),
			      directory_address(d->directory, a->name));
	else if (risk == RISK_UNREPLICATED)
		drill_error(copies, fix, "no other server has all settings, keys and spooled mail");
	else if (risk != RISK_NONE && is_user)
		report_unserved(d, directory_address(d->directory, a->name), lost, risk);
}

/* Reports the accounts whose verdict is final.  Moves the others to the front, and returns their number. */
static size_t run_round(struct drill *d, struct open_account *accounts, size_t n, bool is_last)
{
	size_t n_left = 0;

	for (size_t i = 0; i < n; i++) {
		if (i % BATCH_MAX == 0)
			fetch_copies(d, &accounts[i], n - i < BATCH_MAX ? n - i : BATCH_MAX);
		if (!is_last && is_unreplicated(d, &accounts[i])) {
			accounts[n_left++] = accounts[i];
			continue;
		}
		DRILL_EACH_SERVER(d, lost)
			report_account(d, &accounts[i], lost);
		json_decref(accounts[i].first);
		json_decref(accounts[i].latest);
	}
	return n_left;
}

void drill_compare_accounts(struct drill *d)
{
	size_t n = directory_count(d->directory, DIRECTORY_USERS);
	struct open_account *accounts = mem_array(n + 1, sizeof(accounts[0]));

	for (size_t i = 0; i < n; i++)
		accounts[i].name = directory_record(d->directory, DIRECTORY_USERS, i)->name;
	accounts[n++].name = CLUSTER_HOME;
	for (unsigned retries = 0; n > 0; retries++) {
		if (retries > 0)
			resumable_sleep(RETRY_MS);
		n = run_round(d, accounts, n, retries == RETRIES_MAX || command_is_interrupted(d->ctx));
	}
	mem_free(accounts);
}
