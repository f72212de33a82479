/* replicate/erasure/seal_erase.c - erases the plain forms of sealed mail, and all that quotes it (seal_erase.h).
 *
 * As after the purge of a whole account, its history and its garbage go.  Objects that any account's newest state
 * names stay, such as a message that a plain user has received too.
 *
 * (X1) An erasure begins by cutting the history in which a check finds plaintext.  So a check records its find first;
 *      otherwise a crash would hide it.
 * (X2) A pin delays only the erasure of its own account. */
#include "replicate/erasure/seal_erase.h"

#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/every_message.h"
#include "msgtrace/erase.h"
#include "objstore/erase.h"
#include "objstore/oid_list.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

/* Messages of all accounts in an erasure, which the last may exceed; ours: about 100 MiB of ids. */
#define BATCH_MESSAGES 500000u

/* The messages in all states of some accounts that this node has. */
struct inventory {
	struct objstore *store;
	struct oid_list ids;
	bool has_plaintext; /* of some */
};

static enum fail note_message(void *ctx, const struct message *m, struct failure *why)
{
	struct inventory *all = ctx;

	(void)why;
	if (m->size == 0)
		return FAIL_NONE;
	all->has_plaintext = all->has_plaintext || !message_is_sealed(m) || objstore_has(all->store, &m->blob);
	oid_list_add(&all->ids, &m->blob);
	return FAIL_NONE;
}

static enum fail add_to_inventory(struct node_host *host, struct view user, struct inventory *all, struct failure *why)
{
	struct oid head;
	enum fail f;

	if (peers_is_partial(host->store, user)) /* plain forms may be among them */
		return fail_with(why, FAIL_AGAIN, "messages are still being fetched from another node");
	if (!account_pin_head(host->store, user, PIN_EXPORT, &head))
		return FAIL_NONE;
	f = every_message_walk(&(struct every_message){ host->store, host->rng, note_message, all }, &head, why);
	objstore_unpin(host->store, &head, PIN_EXPORT);
	return f;
}

/* Checking. -------------------------------------------------------------------------------------------------------- */

enum fail seal_erase_check(struct node_host *host, const struct seal_erase_task *t, bool *is_due, struct failure *why)
{
	const enum seal_erasure_stage stage = seal_erasure_stage_of(&t->erasure, &t->self);
	struct inventory all = { .store = host->store };
	struct op *op;
	unsigned unused;
	enum fail f;

	*is_due = stage == SEAL_ERASURE_DUE;
	if (stage != SEAL_ERASURE_UNCHECKED)
		return FAIL_NONE;
	f = add_to_inventory(host, t->user, &all, why);
	oid_list_finish(&all.ids);
	if (f != FAIL_NONE)
		return f;
	op = all.has_plaintext ? seal_erasure_reopen(&t->erasure, &t->self) /* (X1) */
			       : seal_erasure_confirm(&t->erasure, &t->self);
	return host->change_home(host, t->user, op, &unused, why);
}

/* Erasing. --------------------------------------------------------------------------------------------------------- */

static enum fail erase_pasts(const struct purging_node *node, struct seal_erase_task **tasks, size_t n,
			     struct failure *why)
{
	struct erased_account *accounts = mem_array(n, sizeof(accounts[0]));
	char (*refs)[REF_NAME_MAX + 1] = mem_array(n, sizeof(refs[0]));
	enum fail f;

	for (size_t i = 0; i < n; i++) {
		home_ref_name(tasks[i]->user, refs[i]);
		accounts[i] = (struct erased_account){ refs[i], tasks[i]->user };
		node->forget_past(node->ctx, tasks[i]->user);
	}
	f = objstore_erase_pasts(node->host->store, accounts, n, peers_is_partial, why);
	mem_free(refs);
	mem_free(accounts);
	return f;
}

/* Sets the results of the tasks that fail.  Returns the number of the others. */
/* NOLINTNEXTLINE(misc-no-recursion): each level halves n */
static size_t erase_objects(const struct purging_node *node, struct seal_erase_task **tasks, size_t n)
{
	struct failure why;
	const enum fail f = erase_pasts(node, tasks, n, &why);

	if (f == FAIL_NONE)
		return n;
	if (f == FAIL_AGAIN && n > 1 && !node_host_is_draining(node->host)) /* (X2) */
		return erase_objects(node, tasks, n / 2) + erase_objects(node, tasks + n / 2, n - n / 2);
	for (size_t i = 0; i < n; i++)
		tasks[i]->result = why;
	return 0;
}

static enum fail erase_derived(const struct purging_node *node, const struct oid_list *ids, struct failure *why)
{
	enum fail f = node->erase_transient(node->ctx, why);

	if (f == FAIL_NONE && ids->n > 0)
		f = node->forget_derived(node->ctx, ids->at, ids->n, why);
	return f == FAIL_NONE ? node->forget_derived(node->ctx, NULL, 0, why) : f; /* of mail that was deleted before */
}

static void log_erased(struct view user, size_t accounts)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "plaintext-erased");
	log_view(&l, "user", user);
	log_number(&l, "batch", accounts);
	log_text(&l, "meaning", "this node's files have the user's mail only in sealed form");
	log_end(&l);
}

/* The last steps for one of `accounts` accounts. */
static enum fail conclude(struct node_host *host, const struct seal_erase_task *t, size_t accounts, struct failure *why)
{
	unsigned unused;
	enum fail f;

	if (node_host_is_draining(host))
		return fail_with(why, FAIL_LATER, "the node is stopping");
	f = msgtrace_erase(host->msgtrace, &(struct msgtrace_erasure){ .user = t->user }, why);
	if (f != FAIL_NONE)
		return f;
	log_erased(t->user, accounts);
	return host->change_home(host, t->user, seal_erasure_confirm(&t->erasure, &t->self), &unused, why);
}

static void erase_batch(const struct purging_node *node, struct seal_erase_task **tasks, size_t n,
			const struct oid_list *ids)
{
	const size_t erased = erase_objects(node, tasks, n);
	struct failure why;
	const enum fail f = erased > 0 ? erase_derived(node, ids, &why) : FAIL_NONE;

	for (size_t i = 0; i < n; i++)
		if (tasks[i]->result.class == FAIL_NONE &&
		    (f != FAIL_NONE || conclude(node->host, tasks[i], erased, &why) != FAIL_NONE))
			tasks[i]->result = why;
}

size_t seal_erase(const struct purging_node *node, struct seal_erase_task **tasks, size_t n)
{
	struct seal_erase_task **batch = mem_array(n, sizeof(struct seal_erase_task *));
	struct inventory all = { .store = node->host->store };
	size_t taken = 0, n_batch = 0;

	while (taken < n && all.ids.n < BATCH_MESSAGES) {
		struct seal_erase_task *t = tasks[taken++];

		t->result.class = add_to_inventory(node->host, t->user, &all, &t->result);
		if (t->result.class == FAIL_NONE)
			batch[n_batch++] = t;
	}
	if (n_batch > 0)
		erase_batch(node, batch, n_batch, &all.ids);
	oid_list_finish(&all.ids);
	mem_free(batch);
	return taken;
}
