/* admin/commands/queue/queue_find.c - finds queued messages (queue_find.h). */
#include "admin/commands/queue/queue_find.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "mailbox/account_ref.h"
#include "mailbox/system_account.h"
#include "mailbox/table.h"
#include "replicate/cluster/account_index.h"

#include "lib/base/banned.h"

#define BATCH 1000u /* minimum number of records that are sorted together */

struct walk {
	struct node_host *host;
	struct cancel cancel;
	struct node_host_source source;
	struct view id, user;
	void (*each)(void *arg, const struct queue_found *f);
	void *arg;
	struct record **batch;
	size_t n, room;
	struct arena arena; /* of one entry */
};

static int oldest_first(const void *a, const void *b)
{
	const struct record *x = *(struct record *const *)a, *y = *(struct record *const *)b;
	int64_t t = record_created(x), u = record_created(y);

	return t == u ? view_compare(x->name, y->name) : (t > u) - (t < u);
}

static void hand_out(struct walk *w)
{
	struct queue_found f = { .user = w->user };

	if (w->n)
		qsort((void *)w->batch, w->n, sizeof(struct record *), oldest_first);
	for (size_t i = 0; i < w->n; i++) {
		f.record = w->batch[i];
		if (!cancel_is_set(w->cancel) && queue_entry_read(f.record, &w->arena, &f.entry))
			w->each(w->arg, &f);
		arena_reset(&w->arena);
		record_unref(&w->batch[i]);
	}
	w->n = 0;
}

static void take_records(struct walk *w, const struct table_records *records)
{
	for (size_t i = 0; i < records->n; i++) {
		if (!view_starts(records->at[i]->name, w->id))
			continue;
		ARRAY_RESERVE(w->batch, w->n, w->room, 64);
		w->batch[w->n++] = record_ref(records->at[i]);
	}
}

static enum fail look_in_table(struct walk *w, struct home *h, struct queue_table table, struct failure *why)
{
	struct table_records records = { 0 };
	enum fail f;

	do
		f = home_read_table(h, &w->source.source, view_str(table.s), &records, why);
	while (f == FAIL_AGAIN);
	if (f == FAIL_NONE)
		take_records(w, &records);
	table_records_finish(&records);
	if (w->n >= BATCH)
		hand_out(w);
	return f;
}

static enum fail look_in_home(struct walk *w, const struct oid *head, struct failure *why)
{
	struct home *h = NULL;
	enum fail f = home_load(&w->source.source, head, &h, why);

	if (f == FAIL_NONE && w->id.len)
		f = look_in_table(w, h, queue_table_of(w->id), why);
	for (unsigned i = 0; i < QUEUE_TABLES && f == FAIL_NONE && w->id.len == 0 && !cancel_is_set(w->cancel); i++)
		f = look_in_table(w, h, queue_table_at(i), why);
	hand_out(w);
	home_unref(&h);
	return f;
}

/* All accounts. ---------------------------------------------------------------------------------------------------- */

struct homes {
	struct arena arena;
	struct view *users;
	size_t n, room;
};

static bool add_user(void *ctx, struct view user)
{
	struct homes *h = ctx;

	ARRAY_RESERVE(h->users, h->n, h->room, 64);
	h->users[h->n++] = arena_copy(&h->arena, user);
	return true;
}

static void add_ref(void *ctx, const char *name, const struct oid *id)
{
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(name, &user))
		(void)add_user(ctx, buf_view(&user));
	buf_finish(&user);
}

/* A running node knows which accounts have a queue.  Unreadable ones are included, so that they are reported. */
static void find_homes(struct walk *w, struct homes *out)
{
	const struct node_host *host = w->host;
	const unsigned traits = ACCOUNT_HAS_QUEUE | ACCOUNT_UNREADABLE;

	if (!host->accounts || !account_index_each(host->accounts, traits, add_user, out))
		objstore_each_ref(host->store, OBJSTORE_MAIL, add_ref, out);
}

static enum fail look_in_all(struct walk *w, struct failure *why)
{
	struct homes homes = { 0 };
	enum fail worst = FAIL_NONE;
	struct failure trouble;
	struct oid head;

	arena_init(&homes.arena);
	find_homes(w, &homes);
	for (size_t i = 0; i < homes.n && !cancel_is_set(w->cancel); i++) {
		w->user = homes.users[i];
		if (account_head(w->host->store, w->user, &head) && look_in_home(w, &head, &trouble) != FAIL_NONE)
			worst = fail_with(why, trouble.class, "%.*s: %s", VIEW_FMT(w->user), trouble.text);
	}
	mem_free(homes.users);
	arena_finish(&homes.arena);
	return worst;
}

static enum fail find_head(struct node_host *host, struct view account, struct oid *head, struct failure *why)
{
	if (!account_head(host->store, account, head))
		return fail_with(why, FAIL_NOTFOUND, "%.*s has no mail here", VIEW_FMT(account));
	return FAIL_NONE;
}

static enum fail look_in_one(struct walk *w, struct failure *why)
{
	struct oid head;
	enum fail f = find_head(w->host, w->user, &head, why);

	return f == FAIL_NONE ? look_in_home(w, &head, why) : f;
}

/* An empty `account` means all accounts. */
enum fail queue_each_in(struct node_host *host, struct cancel cancel, struct view account, struct view id,
			void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why)
{
	struct walk w = { .host = host, .cancel = cancel, .id = id, .user = account, .each = each, .arg = arg };
	enum fail f;

	arena_init(&w.arena);
	(void)node_host_source(&w.source, host);
	f = account.len > 0 ? look_in_one(&w, why) : look_in_all(&w, why);
	mem_free((void *)w.batch);
	arena_finish(&w.arena);
	return f;
}

enum fail queue_each(struct command_ctx *ctx, const char *user, struct view id,
		     void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct buf account;
	struct oid head;
	enum fail f = user ? node_host_head(ctx->host, user, ref, &head, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	buf_init(&account, REF_NAME_MAX);
	if (user)
		(void)account_of_ref(ref, &account);
	f = queue_each_in(ctx->host, command_cancel(ctx), buf_view(&account), id, each, arg, why);
	buf_finish(&account);
	return f;
}

/* Selects the forwards and the spooled mail of one address. */
struct forwards {
	struct view address, key;
	void (*each)(void *arg, const struct queue_found *f);
	void *arg;
	bool any;
};

static void select_forward(void *arg, const struct queue_found *f)
{
	struct forwards *of = arg;
	const struct queue_entry *e = &f->entry;

	if (!e->passed.by_alias || !(view_equal_nocase(e->passed.address, of->address) ||
				     (e->spool.len > 0 && view_equal(e->to->address, of->key)) ||
				     (e->proven && view_equal_nocase(e->from, of->address))))
		return;
	of->any = true;
	of->each(of->arg, f);
}

enum fail queue_each_of(struct command_ctx *ctx, const char *address,
			void (*each)(void *arg, const struct queue_found *f), void *arg, struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct forwards of = { .address = view_str(address), .key = view_str(address), .each = each, .arg = arg };
	bool is_alias = directory_leads_outside(d, of.address);
	struct directory_user user;
	struct failure trouble;
	enum fail f = queue_each(ctx, address, VIEW_NONE, each, arg, why), forwards;

	if (directory_user(d, of.address, &user)) {
		of.address = user.address;
		of.key = user.name;
	}
	forwards =
		queue_each_in(ctx->host, command_cancel(ctx), CLUSTER_HOME, VIEW_NONE, select_forward, &of, &trouble);
	directory_unref(&d);
	if (forwards != FAIL_NONE && forwards != FAIL_NOTFOUND)
		return fail_with(why, forwards, "%s", trouble.text);
	return f == FAIL_NOTFOUND && (is_alias || of.any) ? FAIL_NONE : f;
}
