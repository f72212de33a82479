/* replicate/cluster/guests.c - keeps the guest lines in step with the grants (guests.h).
 *
 * Holders may have different states of an account, and must not undo each other's changes for ever.
 *
 * (G1) Any holder adds a missing line at once.
 * (G2) A holder removes a line only after it has been surplus for a while, with all other holders connected.  Until
 *      then, the guest's copy receives the revocation like any other change.
 * (G3) If a line comes back while the grants here are the same, this node is behind, and its wait doubles. */
#include "replicate/cluster/guests.h"

#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "mailbox/acl.h"
#include "mailbox/users/released.h"
#include "replicate/cluster/account_index.h"
#include "replicate/cluster/watch.h"

#include "lib/base/banned.h"

#define SOON_MS         100      /* delay that batches changes */
#define REST_MS         500      /* between two checks of an account */
#define PATIENCE_MS     2000     /* (G2); also between checks while the account is arriving */
#define PATIENCE_MAX_MS 3600000  /* (G3) */
#define RECHECK_MS      30000    /* after an edit, which may have failed or been undone, and after a failed read */
#define ALL_OWNERS      VIEW("") /* in place of a user name */

struct guests {
	struct node_host *host;
	struct watch *watch;
	atomic_bool is_needed; /* placement is used */

	/* The thread's next change of the directory: */
	struct buf edits;   /* of struct placement_edit */
	struct arena arena; /* what they point at */
	int64_t due_ms;     /* monotonic */
};

/* What is remembered of an owner between checks.  Times are monotonic. */
struct guest_removal {
	struct oid grants; /* acl_version, to which the rest applies */
	int64_t patience_ms;
	int64_t due_ms;  /* of the removal; 0: none is planned */
	int64_t kept_ms; /* (G3) until when this is remembered */
};

struct guest_check {
	struct guests *guests;
	struct directory *directory;
	struct directory_user owner;
	struct view *names; /* the lines that the record should have; borrowed */
	unsigned n;
	int64_t now_ms;
};

/* Changing the directory. ------------------------------------------------------------------------------------------ */

static void log_failure(const struct failure *why)
{
	log_say(LOG_WARN, "guests-not-recorded", "error", why->text, "meaning",
		"users on other servers may not see a newly shared mailbox; it is retried automatically", NULL);
}

static unsigned count_edits(const struct guests *g)
{
	return (unsigned)(g->edits.len / sizeof(struct placement_edit));
}

static int64_t edits_due_ms(void *guests)
{
	const struct guests *g = guests;

	return count_edits(g) > 0 ? g->due_ms : WATCH_NEVER;
}

static void apply_edits(void *guests, struct watch *w)
{
	struct guests *g = guests;
	struct directory_op op = { .kind = DIRECTORY_PLACE,
				   .edits = (const struct placement_edit *)g->edits.at,
				   .n_edits = count_edits(g) };
	struct failure why;

	(void)w;
	if (g->host->change(g->host, &op, &why) != FAIL_NONE)
		log_failure(&why);
	buf_release(&g->edits);
	arena_reset(&g->arena);
}

static void add_edit(const struct guest_check *c)
{
	struct guests *g = c->guests;
	struct view *names = arena_alloc(&g->arena, (c->n + 1) * sizeof(names[0]));
	const struct placement_edit edit = {
		.action = PLACE_GUESTS, .user = arena_copy(&g->arena, c->owner.name), .guests = names, .n_guests = c->n
	};

	for (unsigned i = 0; i < c->n; i++)
		names[i] = arena_copy(&g->arena, c->names[i]);
	if (count_edits(g) == 0)
		g->due_ms = c->now_ms + SOON_MS;
	buf_put(&g->edits, view_of(&edit, sizeof(edit)));
	if (count_edits(g) == PLACEMENT_EDITS_MAX)
		apply_edits(g, NULL);
}

/* One owner. ------------------------------------------------------------------------------------------------------- */

static void add_name(struct guest_check *c, struct view name)
{
	for (unsigned i = 0; i < c->n; i++)
		if (view_equal(c->names[i], name))
			return;
	c->names = mem_grow(c->names, c->n + 1, sizeof(c->names[0]));
	c->names[c->n++] = name;
}

static void add_grantee(void *check, const struct acl_grant *grant)
{
	struct guest_check *c = check;
	struct directory_user guest;

	if (directory_user(c->directory, grant->who, &guest) && grant->since >= guest.created) /* acl.h, A2 */
		add_name(c, guest.name);
	else if (grant->is_on_collection && view_starts(grant->who, VIEW("@")))
		add_name(c, grant->who);
}

/* Adds the names in the record, and returns their number. */
static unsigned add_recorded(struct guest_check *c)
{
	const struct record *r = c->owner.record;
	unsigned n = 0;

	for (size_t i = 0; i < r->n; i++) {
		if (view_equal(r->lines[i].key, VIEW(GUEST_KEY))) {
			add_name(c, r->lines[i].value);
			n++;
		}
	}
	return n;
}

static bool are_holders_connected(const struct guest_check *c)
{
	struct node_host *host = c->guests->host;
	const unsigned room = (unsigned)directory_count(c->directory, DIRECTORY_NODES) + 1;
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	const unsigned n = host->peers(host, peers, room);
	struct directory_node holder;
	bool all = true;

	for (size_t at = 0; placement_next_holder(c->directory, c->owner.name, &at, &holder);)
		for (unsigned i = 0; i < n && i < room; i++)
			all &= peers[i].connected || !node_id_equal(&peers[i].id, &holder.id);
	mem_free(peers);
	return all;
}

/* (G2), (G3)  True if the surplus lines go now. */
static bool is_removal_due(const struct guest_check *c, struct guest_removal *r)
{
	if (!are_holders_connected(c))
		r->due_ms = 0;
	else if (r->due_ms == 0)
		r->due_ms = c->now_ms + r->patience_ms;
	if (r->due_ms == 0 || c->now_ms < r->due_ms)
		return false;
	r->due_ms = 0;
	r->kept_ms = c->now_ms + RECHECK_MS;
	r->patience_ms = backoff_next(r->patience_ms, PATIENCE_MS, PATIENCE_MAX_MS);
	return true;
}

/* Returns the time of the next check. */
static int64_t compare_grants(struct guest_check *c, const struct home *h, struct guest_removal *r)
{
	unsigned granted, recorded;

	if (r->patience_ms == 0 || !oid_equal(&r->grants, acl_version(h)))
		*r = (struct guest_removal){ .grants = *acl_version(h), .patience_ms = PATIENCE_MS };
	acl_each_grant(h, add_grantee, c);
	granted = c->n;
	recorded = add_recorded(c);
	if (c->n > recorded) { /* (G1) */
		add_edit(c);
		return c->now_ms + RECHECK_MS;
	}
	if (c->n == granted) {
		r->due_ms = 0;
		return c->now_ms < r->kept_ms ? r->kept_ms : WATCH_NEVER;
	}
	if (is_removal_due(c, r)) {
		c->n = granted;
		add_edit(c);
	}
	return c->now_ms + PATIENCE_MS;
}

static int64_t check_owner(struct guest_check *c, struct guest_removal *r)
{
	struct node_host *host = c->guests->host;
	int64_t next_ms = WATCH_NEVER;
	struct home *h = NULL;
	struct source source;
	struct failure why;

	if (!account_is_served(host->store, c->directory, identity_id(host->identity), c->owner.name))
		return c->now_ms + PATIENCE_MS;
	source_blocking(&source, host->store);
	if (home_load_user(&source, c->owner.name, &h, &why) != FAIL_NONE) {
		log_failure(&why);
		return c->now_ms + RECHECK_MS;
	}
	if (h)
		next_ms = compare_grants(c, h, r);
	home_unref(&h);
	return next_ms;
}

/* The thread. ------------------------------------------------------------------------------------------------------ */

/* True if this server is a holder of the user, who has grants or guest lines. */
static bool needs_check(const struct guest_check *c, const struct record *user)
{
	const struct node_host *host = c->guests->host;
	struct directory_node me;

	return (record_value(user, GUEST_KEY).len > 0 ||
		account_index_may_have(host->accounts, user->name, ACCOUNT_SHARES)) &&
	       directory_node(c->directory, identity_id(host->identity), &me) && directory_node_is_server(&me) &&
	       placement_role(c->directory, &me.id, user->name) == PLACEMENT_HOLDER;
}

static void schedule_all(const struct guest_check *c)
{
	for (size_t i = 0; i < directory_count(c->directory, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(c->directory, DIRECTORY_USERS, i);

		if (needs_check(c, user))
			watch_user(c->guests->watch, user->name);
	}
}

static int64_t look_at_owner(void *guests, struct view user, void **own)
{
	struct guests *g = guests;
	struct guest_check c = { .guests = g,
				 .directory = g->host->directory(g->host),
				 .now_ms = g->host->clock->steady_ms(g->host->clock) };
	int64_t next_ms = WATCH_NEVER;

	if (!*own)
		*own = mem_zalloc(sizeof(struct guest_removal));
	if (user.len == 0)
		schedule_all(&c);
	else if (directory_user(c.directory, user, &c.owner) && needs_check(&c, c.owner.record))
		next_ms = check_owner(&c, *own);
	mem_free(c.names);
	directory_unref(&c.directory);
	if (next_ms == WATCH_NEVER) {
		mem_free(*own);
		*own = NULL;
	}
	return next_ms;
}

static void forget_owner(void *guests, void *own)
{
	(void)guests;
	mem_free(own);
}

struct guests *guests_start(struct node_host *host)
{
	struct guests *g = mem_zalloc(sizeof(*g));
	struct directory *d = host->directory(host);

	g->host = host;
	buf_init(&g->edits, SIZE_MAX);
	arena_init(&g->arena);
	g->watch = watch_start(&(struct watch_owner){ .host = host,
						      .name = "guests",
						      .look = look_at_owner,
						      .forget = forget_owner,
						      .ctx = g,
						      .soon_ms = SOON_MS,
						      .rest_ms = REST_MS,
						      .batch_due_ms = edits_due_ms,
						      .run_batch = apply_edits });
	atomic_store(&g->is_needed, placement_is_used(d));
	guests_note_grants(g, ALL_OWNERS);
	directory_unref(&d);
	return g;
}

void guests_note_grants(struct guests *g, struct view owner)
{
	if (atomic_load(&g->is_needed))
		watch_user(g->watch, owner);
}

static void schedule_owner(void *guests, struct view user)
{
	guests_note_grants(guests, user);
}

void guests_note_placement(struct guests *g, const struct directory *was, const struct directory *is)
{
	if (!atomic_exchange(&g->is_needed, true) || !placement_each_change(was, is, schedule_owner, g))
		watch_user(g->watch, ALL_OWNERS);
}

void guests_stop(struct guests *g)
{
	watch_stop(g->watch);
}

void guests_destroy(struct guests **at)
{
	struct guests *g = *at;

	*at = NULL;
	if (!g)
		return;
	watch_destroy(&g->watch);
	buf_finish(&g->edits);
	arena_finish(&g->arena);
	mem_free(g);
}
