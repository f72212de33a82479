#include "host.h"

#include <assert.h>
#include <unistd.h>

#include "lib/auth/sasl.h"
#include "merge/merge.h"
#include "../merge/old_states.h"

#include "../unit/lanes_help.h"

#include "lib/base/banned.h"

#define SEGMENT_LEN (4u << 20)
#define ROOM        (INT64_C(1) << 30)

struct summary_to_keep {
	struct summary_to_keep *next;
	struct oid blob;
	struct buf summary, texts, ordering;
};

/* The node. ----------------------------------------------------------------------------------------------------------
 */

static int64_t unix_ms(struct clock *c)
{
	struct node *n = (struct node *)((char *)c - offsetof(struct node, clock));

	return HOST_START_UNIX_S * INT64_C(1000) + n->now_ms;
}

static int64_t steady_ms(struct clock *c)
{
	struct node *n = (struct node *)((char *)c - offsetof(struct node, clock));

	return 1000000 + n->now_ms;
}

static void must(enum fail f, const struct failure *why, const char *what)
{
	if (f == FAIL_NONE)
		return;
	fprintf(stderr, "%s: %s\n", what, why->text);
	abort();
}

static struct disk *open_disk(const char *path)
{
	struct failure why;
	struct disk *disk;

	must(disk_open_folder(path, &disk, &why), &why, path);
	return disk;
}

void node_init(struct node *n)
{
	struct objstore_options options = { .segment_len = SEGMENT_LEN, .manual = true };
	static const uint8_t salt[16] = "sixteen octets.";
	char cache[80];
	struct failure why;
	struct disk *disk;

	*n = (struct node){ .clock = { .unix_ms = unix_ms, .steady_ms = steady_ms } };
	snprintf(n->path, sizeof(n->path), "%s/posthorn-imap-XXXXXX",
		 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
	assert(mkdtemp(n->path));
	disk = open_disk(n->path);
	must(objstore_init(disk, &why), &why, "store");
	disk->close_disk(&disk);
	rng_seed(&n->store_rng, 1);
	options.disk = open_disk(n->path);
	options.rng = &n->store_rng.rng;
	must(objstore_open(&options, &n->store, &why), &why, "store");
	snprintf(cache, sizeof(cache), "%s/cache", n->path);
	n->cache = summary_cache_open(cache);
	scram_derive(VIEW(HOST_PASSWORD), salt, SCRAM_ITERATIONS, &n->keys, NULL);
	node_user(n, NULL);
}

void node_finish(struct node *n)
{
	char command[100];

	assert(n->room_held == 0);
	node_keep_summaries(n);
	home_unref(&n->home);
	home_unref(&n->away);
	claims_finish(&n->claims);
	orders_destroy(&n->orders);
	search_index_destroy(&n->index);
	summary_cache_close(&n->cache);
	objstore_close(&n->store);
	snprintf(command, sizeof(command), "rm -rf %s", n->path);
	assert(system(command) == 0);
}

void node_user(struct node *n, struct home *begin)
{
	struct home *before = n->home;

	n->home = begin ? home_ref(begin) : home_empty();
	home_unref(&before);
	home_unref(&n->away);
	claims_finish(&n->claims);
	orders_destroy(&n->orders);
	n->orders = orders_create(); /* mailboxes have the same ids again */
	n->users++;
	rng_seed(&n->rng, 1);
	n->now_ms = 0;
	n->n_warm = 0;
	n->slow = false;
	n->room_left = ROOM;
	n->quota = (struct quota){ 0 };
	n->lane = 0;
	n->reachable = 0;
	n->trouble = FAIL_NONE;
	n->damaged = (struct oid){ 0 };
}

void node_damage(struct node *n, struct view mailbox)
{
	struct home *before = n->home;
	struct mailbox *m;
	struct source source;
	struct failure why;

	source_blocking(&source, n->store);
	must(home_find(before, &source, mailbox, &m, &why), &why, "mailbox");
	n->damaged = *mailbox_tree(m);
	must(home_load(&source, home_commit(before), &n->home, &why), &why, "home");
	home_unref(&before);
}

/* Moves the user's ref to `next`.  A user that began as another one has no ref yet, nor has one at a second node. */
static enum fail make_durable(struct node *n, bool away, struct change *c, struct home *next, struct failure *why)
{
	char ref[REF_NAME_MAX + 1], user[40];
	struct oid old;

	snprintf(user, sizeof(user), "%s%u%s", HOST_USER, n->users, away ? "-away" : "");
	home_ref_name(view_str(user), ref);
	if (!objstore_ref(n->store, ref, &old))
		old = (struct oid){ 0 };
	change_move_ref(c, ref, &old, home_commit(next));
	return objstore_commit(n->store, c, why);
}

static struct home **home_at(struct node *n, bool away)
{
	return away && n->away ? &n->away : &n->home;
}

enum fail node_try(struct node *n, bool away, struct op *op, struct op_result *result, struct failure *why)
{
	struct home **home = home_at(n, away);
	struct change *c = change_create();
	struct home *next = NULL;
	struct source source;
	enum fail f;

	source_blocking(&source, n->store);
	op->time = clock_unix_s(&n->clock);
	n->rng.rng.fill(&n->rng.rng, &op->seed, sizeof(op->seed));
	op->author = VIEW(HOST_USER);
	op->node = VIEW("test");
	op->lane = home == &n->away ? HOST_LANE_AWAY : n->lane;
	op->reachable = lane_set_of_bits(n->reachable);
	f = home_apply(*home, &source, op, &next, c, result, why);
	if (f == FAIL_NONE && n->trouble) {
		arena_finish(&result->arena);
		f = fail_with(why, n->trouble, "as the test wants it");
		n->trouble = FAIL_NONE;
	} else if (f == FAIL_NONE && result->changed) {
		must(make_durable(n, home == &n->away, c, next, why), why, "commit");
	}
	if (f == FAIL_NONE) {
		home_unref(home);
		*home = home_ref(next);
	}
	home_unref(&next);
	change_destroy(&c);
	op_unref(&op);
	return f;
}

void node_apply(struct node *n, struct op *op)
{
	struct op_result result;
	struct failure why;

	must(node_try(n, false, op, &result, &why), &why, "op");
	arena_finish(&result.arena);
}

void node_make_old(struct node *n, unsigned format)
{
	struct change *c = change_create();
	struct source source;
	struct failure why;

	source_blocking(&source, n->store);
	old_state_make(&n->home, &source, format, c);
	must(make_durable(n, false, c, n->home, &why), &why, "commit");
	change_destroy(&c);
}

void node_part(struct node *n)
{
	assert(!n->away);
	n->away = home_ref(n->home);
}

void node_meet(struct node *n)
{
	struct change *c = change_create();
	struct join_report report;
	struct source source;
	struct failure why;
	struct home *joined;

	assert(n->away);
	source_blocking(&source, n->store);
	must(home_join(n->home, n->away, &source, &joined, c, &report, &why), &why, "join");
	must(make_durable(n, false, c, joined, &why), &why, "join");
	home_unref(&n->home);
	home_unref(&n->away);
	n->home = joined;
	change_destroy(&c);
}

void node_claim_all(struct node *n)
{
	struct source source;

	source_blocking(&source, n->store);
	for (unsigned i = 0; i < home_mailboxes(n->home, ONLY_MAIL); i++) {
		const struct mailbox_info *info;
		struct mailbox *mailbox;
		struct failure why;

		must(home_mailbox(n->home, &source, i, &mailbox, &why), &why, "mailbox");
		info = mailbox_info(mailbox);
		claims_look(&n->claims, &info->id, info->uidnext, true);
	}
}

/* A session's host.
 * ---------------------------------------------------------------------------------------------------- */

static struct host *host_of(struct imap_host *h)
{
	return (struct host *)h; /* its first member */
}

static void begin_wait(struct host *h, struct imap_session *s, int what)
{
	assert(h->waits == HOST_NOTHING);
	h->session = s;
	h->waits = what;
	if (!h->node->slow)
		host_answer(h);
}

static void on_login(void *imap, struct view user, struct view password)
{
	struct host *h = host_of(imap);
	bool right = view_equal(user, VIEW(HOST_USER)) && view_equal(password, VIEW(HOST_PASSWORD));

	h->login = right ? FAIL_NONE : FAIL_REFUSED;
	begin_wait(h, h->session, HOST_LOGIN);
}

static void on_scram_keys(void *imap, struct view user, struct scram_keys *out)
{
	*out = host_of(imap)->node->keys;
	if (!view_equal(user, VIEW(HOST_USER)))
		out->stored_key[0] ^= 1;
}

static void on_scram_done(void *imap, struct view user, const uint8_t *client_key)
{
	struct host *h = host_of(imap);

	assert(!client_key || view_equal(user, VIEW(HOST_USER)));
	h->login = client_key ? FAIL_NONE : FAIL_REFUSED;
	begin_wait(h, h->session, HOST_LOGIN);
}

static struct home *on_home(struct imap_host *imap)
{
	return *home_at(host_of(imap)->node, host_of(imap)->away);
}

static struct source *on_source(struct imap_host *imap)
{
	return &host_of(imap)->source;
}

static bool is_warm(const struct node *n, const struct oid *id)
{
	for (unsigned i = 0; i < HOST_WARM_MAX && i < n->n_warm; i++)
		if (oid_equal(&n->warm[i], id))
			return true;
	return false;
}

enum fail node_read_cold(struct node *n, struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
		    struct failure *why)
{
	if (oid_equal(id, &n->damaged))
		return fail_with(why, FAIL_CORRUPT, "object %s is damaged", oid_hex(id).s);
	if (!n->slow || is_warm(n, id))
		return objstore_read(s->store, id, type, out, why);
	if (s->n_missing < MISSING_MAX)
		s->missing[s->n_missing++] = *id;
	return fail_with(why, FAIL_AGAIN, "cold");
}

void node_warm(struct node *n, struct source *s)
{
	for (unsigned i = 0; i < s->n_missing; i++)
		n->warm[n->n_warm++ % HOST_WARM_MAX] = s->missing[i];
	s->n_missing = 0;
}

static enum fail read_maybe_cold(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
				 struct failure *why)
{
	struct host *h = (struct host *)((char *)s - offsetof(struct host, source));

	return node_read_cold(h->node, s, id, type, out, why);
}

static void on_warm(struct imap_host *imap, struct imap_session *s)
{
	assert(host_of(imap)->source.n_missing > 0);
	begin_wait(host_of(imap), s, HOST_WARM);
}

static void on_submit(struct imap_host *imap, struct imap_session *s, struct op *op, unsigned number)
{
	struct host *h = host_of(imap);

	assert(h->n_ops == number && number < TOGETHER_PARTS_MAX);
	h->ops[h->n_ops++] = op;
	if (number == 0)
		h->next_op = 0;
	if (h->waits != HOST_OP) /* else those before it are answered first */
		begin_wait(h, s, HOST_OP);
}

static uint32_t on_claim_recent(struct imap_host *imap, const struct guid *mailbox, uint32_t uidnext, bool take)
{
	return claims_look(&host_of(imap)->node->claims, mailbox, uidnext, take);
}

static struct orders *on_orders(struct imap_host *imap)
{
	return host_of(imap)->node->orders;
}

static void on_keep_summary(struct imap_host *imap, const struct summary_entry *e)
{
	struct node *n = host_of(imap)->node;
	struct summary_to_keep *k = mem_zalloc(sizeof(*k));

	k->next = n->to_keep;
	k->blob = e->blob;
	buf_init(&k->summary, MIME_SUMMARY_MAX);
	buf_init(&k->texts, MIME_SUMMARY_MAX);
	buf_put(&k->summary, e->summary);
	buf_init(&k->ordering, MIME_SUMMARY_MAX);
	buf_put(&k->texts, e->texts);
	buf_put(&k->ordering, e->ordering);
	n->to_keep = k;
}

void node_keep_summaries(struct node *n)
{
	while (n->to_keep) {
		struct summary_to_keep *k = n->to_keep;
		struct summary_entry entry = { k->blob, buf_view(&k->summary), buf_view(&k->texts),
					       buf_view(&k->ordering) };
		struct failure why;

		must(summary_cache_put(n->cache, &entry, 1, &why), &why, "cache");
		n->to_keep = k->next;
		buf_finish(&k->summary);
		buf_finish(&k->texts);
		buf_finish(&k->ordering);
		mem_free(k);
	}
}

bool node_lend(struct node *n, int64_t octets)
{
	if (octets > n->room_left)
		return false;
	n->room_left -= octets;
	n->room_held += octets;
	assert(n->room_held >= 0);
	return true;
}

static bool on_room(struct imap_host *imap, int64_t octets)
{
	return node_lend(host_of(imap)->node, octets);
}

/* Two others, made at 1; and fred. */
static bool on_person(struct imap_host *imap, struct view text, struct buf *name, int64_t *created)
{
	(void)imap;
	if (!view_equal(text, VIEW(HOST_USER)) && !view_equal(text, VIEW(HOST_GUEST)) && !view_equal(text, VIEW("eve")))
		return false;
	buf_put(name, text);
	*created = 1;
	return true;
}

static void on_quota(struct imap_host *imap, struct quota *limit)
{
	const struct quota *q = &host_of(imap)->node->quota;

	*limit = (struct quota){ q->octets ? q->octets : QUOTA_NONE, q->messages ? q->messages : QUOTA_NONE };
}

static void on_ask_index(struct imap_host *imap, struct imap_session *s, struct search_question *q)
{
	host_of(imap)->question = q;
	begin_wait(host_of(imap), s, HOST_INDEX);
}

/* The index is brought up to date first. */
static void answer_index(struct host *h)
{
	struct node *n = h->node;
	char folder[80], user[40];
	struct failure why;
	int64_t again_s;
	enum fail f;

	snprintf(folder, sizeof(folder), "%s/search", n->path);
	snprintf(user, sizeof(user), "%s%u", HOST_USER, n->users);
	if (!n->index)
		n->index = search_index_create(folder, &n->clock);
	f = n->index_rests ? FAIL_NONE : search_index_feed(n->index, n->store, view_str(user), NULL, &again_s, &why);
	if (f != FAIL_NOTFOUND)
		must(f, &why, "index");
	h->question->user = view_str(user);
	search_index_ask(n->index, h->question);
	imap_session_resume(h->session);
}

void host_init(struct host *h, struct node *n)
{
	*h = (struct host){ .node = n };
	h->imap = (struct imap_host){ { h, on_login, NULL, on_scram_keys, on_scram_done }, on_home, on_source, on_warm,
				      on_submit, NULL, on_claim_recent, n->cache, on_orders, on_keep_summary, on_room };
	h->imap.person = on_person;
	h->imap.quota = on_quota;
	if (n->slow)
		h->imap.ask_index = on_ask_index;
	source_blocking(&h->source, n->store);
	h->source.read = read_maybe_cold;
}

static void answer_op(struct host *h)
{
	struct op_result result;
	struct failure why;
	enum fail f = node_try(h->node, h->away, h->ops[h->next_op], &result, &why);
	unsigned number = h->next_op++;

	if (h->next_op < h->n_ops)
		h->waits = HOST_OP;
	if (imap_session_op_done(h->session, number, f, f ? NULL : &result, &why))
		h->n_ops = 0;
	if (f == FAIL_NONE)
		arena_finish(&result.arena);
}

bool host_answer(struct host *h)
{
	int waits = h->waits;

	h->waits = HOST_NOTHING;
	switch (waits) {
	case HOST_LOGIN:
		imap_session_authenticated(h->session, h->login, &h->imap, VIEW(HOST_USER));
		return true;
	case HOST_WARM:
		node_warm(h->node, &h->source);
		imap_session_resume(h->session);
		return true;
	case HOST_OP:
		answer_op(h);
		return true;
	case HOST_INDEX:
		answer_index(h);
		return true;
	default:
		return false;
	}
}
