/* node/jobs/lost_bodies.c - expunges entries from thin nodes whose bodies no node has (lost_bodies.h). */
#include "node/jobs/lost_bodies.h"

#include <semaphore.h>
#include <time.h>
#include <uthash.h>

#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "lib/base/units.h"
#include "mailbox/account_ref.h"
#include "mailbox/parts.h"
#include "mailbox/seal/seal.h"
#include "mailbox/thin/orphans.h"
#include "mailbox/users/released.h"
#include "node/catch_up.h"
#include "node/jobs/missing_watch.h"
#include "node/node_accounts.h"
#include "objstore/promise.h"
#include "objstore/repair.h"
#include "queue/notice_header.h"
#include "queue/outbound/entry_repair.h"
#include "replicate/cluster/displaced_retry.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/links.h"
#include "replicate/cluster/user_address.h"
#include "replicate/erasure/seal_substitute.h"

#include "lib/base/banned.h"

#define ROUND_S       5u
#define PAUSE_FACTOR  20 /* a round is followed by a pause of so many times its duration, if that is longer */
#define ROUNDS_NEEDED 2u /* (O2) */
#define DENIAL_MS     (INT64_C(7) * 86400000) /* (O2) for which the denial of an absent laptop counts */
#define SUBSTITUTE_MS 3600000                 /* (O3) */
#define RECHECK_MS    60000                   /* between checks whether recorded damage has gone */
#define LISTED_MAX    50u                     /* messages that a notice lists */

/* A missing object, and who has denied having it. */
struct suspect {
	UT_hash_handle hh;
	struct oid id;
	uint64_t round;         /* in which it was last asked for */
	unsigned denied_rounds; /* consecutive ones, after which all holders had denied it */
	int64_t asked_ms;       /* monotonic: the time of `round` */
	int64_t denied_ms;      /* the time between such rounds, in all */
	struct denial {
		struct node_id node;
		uint64_t round;   /* of the latest one */
		int64_t at_ms;    /* monotonic */
		bool is_repeated; /* in another round, so it was no transient read error */
	} *denials;
	unsigned n_denials;
};

struct lost_bodies {
	struct node *node;
	struct periodic *job;
	uint64_t round;
	struct suspect *suspects; /* uthash by id; the links' thread changes them while the job waits for `answered` */
	int64_t recheck_ms;       /* monotonic: when recheck_damage is due */
	struct missing_watch *watch;
	struct need need;
	sem_t answered;
};

/* Asking the holders. ---------------------------------------------------------------------------------------------- */

static struct suspect *suspect_of(struct lost_bodies *lb, const struct oid *id)
{
	struct suspect *s;

	HASH_FIND(hh, lb->suspects, id, sizeof(*id), s);
	if (s)
		return s;
	s = mem_zalloc(sizeof(*s));
	s->id = *id;
	HASH_ADD(hh, lb->suspects, id, sizeof(s->id), s);
	return s;
}

/* Drops the suspects that were not asked for in that round. */
static void drop_suspects(struct lost_bodies *lb, uint64_t round)
{
	struct suspect *s, *next;

	HASH_ITER(hh, lb->suspects, s, next) {
		if (s->round == round)
			continue;
		HASH_DEL(lb->suspects, s);
		mem_free(s->denials);
		mem_free(s);
	}
}

static struct denial *find_denial(const struct suspect *s, const struct node_id *node)
{
	for (unsigned i = 0; i < s->n_denials; i++)
		if (node_id_equal(&s->denials[i].node, node))
			return &s->denials[i];
	return NULL;
}

static struct lost_bodies *owner_of(struct need *n)
{
	return (struct lost_bodies *)((uint8_t *)n - offsetof(struct lost_bodies, need));
}

static void note_denial(struct need *n, const struct node_id *peer, const struct oid *id)
{
	struct lost_bodies *lb = owner_of(n);
	struct suspect *s = suspect_of(lb, id);
	struct denial *d = find_denial(s, peer);
	bool is_repeated = d && (d->is_repeated || d->round != lb->round);

	if (!d) {
		s->denials = mem_grow(s->denials, s->n_denials + 1, sizeof(s->denials[0]));
		d = &s->denials[s->n_denials++];
	}
	*d = (struct denial){ *peer, lb->round, clock_steady_ms(lb->node->clock), is_repeated };
}

static void note_answered(struct need *n)
{
	(void)sem_post(&owner_of(n)->answered);
}

/* Objects that a peer has are stored, so they are no orphans in the next round. */
static void ask_peers(struct lost_bodies *lb, const struct orphans *o)
{
	lb->need = (struct need){ .ids = mem_array(o->n, sizeof(struct oid)),
				  .came = mem_zalloc(o->n * sizeof(bool)),
				  .n = (unsigned)o->n,
				  .done = note_answered,
				  .denied = note_denial };
	for (size_t i = 0; i < o->n; i++)
		lb->need.ids[i] = o->at[i].missing;
	links_need(lb->node->links, &lb->need);
	while (sem_wait(&lb->answered) != 0)
		continue;
	mem_free(lb->need.came);
	mem_free(lb->need.ids);
}

/* (O2) */
static bool still_counts(const struct lost_bodies *lb, const struct denial *d, const struct directory_node *holder)
{
	if (d->round == lb->round)
		return true;
	return !directory_node_is_server(holder) && d->is_repeated &&
	       clock_steady_ms(lb->node->clock) - d->at_ms < DENIAL_MS;
}

/* Every server counts: a former holder may have the only copy. */
static bool is_denied_by_all(const struct lost_bodies *lb, const struct suspect *s, const struct directory *d,
			     struct view user)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		const struct denial *denial;
		struct directory_node n;

		if (!directory_node_at(d, i, &n))
			return false;
		if (node_id_equal(&n.id, &lb->node->id) || !directory_may_have(d, &n.id, user))
			continue;
		denial = find_denial(s, &n.id);
		if (!denial || !still_counts(lb, denial, &n))
			return false;
	}
	return !objstore_has(lb->node->store, &s->id);
}

static bool has_other_server(const struct node *node, const struct directory *d, struct view user)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && directory_node_is_server(&n) && !node_id_equal(&n.id, &node->id) &&
		    directory_may_have(d, &n.id, user))
			return true;
	return false;
}

/* (O3) */
static bool is_newest(struct node *n, struct view user, const struct home *h)
{
	struct failure why;
	struct oid head;

	return node_catch_up(n, user, true, &why) == FAIL_NONE && account_head(n->store, user, &head) &&
	       oid_equal(&head, home_commit(h));
}

/* Reduces `o`, which was found in `h`, to the orphans that are lost. */
static void keep_lost(struct lost_bodies *lb, const struct directory *d, struct view user, struct home *h,
		      struct orphans *o)
{
	const bool has_servers = has_other_server(lb->node, d, user);
	const int64_t wait_ms = has_servers && home_was_ever_sealed(h) ? SUBSTITUTE_MS : 0;
	const int64_t now_ms = clock_steady_ms(lb->node->clock);
	size_t n = 0;

	for (size_t i = 0; i < o->n; i++) {
		struct suspect *s = suspect_of(lb, &o->at[i].missing);

		if (!is_denied_by_all(lb, s, d, user))
			s->denied_rounds = 0;
		else if (s->round != lb->round) /* messages may share a piece */
			s->denied_rounds++;
		s->denied_ms += s->denied_rounds > 1 ? now_ms - s->asked_ms : 0;
		s->round = lb->round;
		s->asked_ms = now_ms;
		if (s->denied_rounds >= ROUNDS_NEEDED && (o->at[i].mailbox.len == 0 || s->denied_ms >= wait_ms))
			o->at[n++] = o->at[i];
	}
	o->n = n > 0 && has_servers && !is_newest(lb->node, user, h) ? 0 : n;
}

/* Telling the user. ------------------------------------------------------------------------------------------------ */

static void put_orphan(const struct orphan *o, struct buf *out)
{
	time_t date = (time_t)o->date;
	char text[32] = "";
	struct tm tm;

	if (gmtime_r(&date, &tm))
		(void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &tm);
	buf_printf(out, "  received %s, %s, in %.*s\r\n", text, units_size(o->size).s,
		   VIEW_FMT(view_head(o->mailbox, 200)));
}

static void put_notice(const struct orphans *lost, size_t n_shown, struct buf *out)
{
	size_t listed = 0;

	buf_printf(out, "%zu %s removed from your account, because no node has %s content:\r\n\r\n", n_shown,
		   n_shown == 1 ? "message was" : "messages were", n_shown == 1 ? "its" : "their");
	for (size_t i = 0; i < lost->n && listed < LISTED_MAX; i++) {
		if (lost->at[i].mailbox.len == 0)
			continue;
		put_orphan(&lost->at[i], out);
		listed++;
	}
	if (listed < n_shown)
		buf_printf(out, "  and %zu more\r\n", n_shown - listed);
	buf_puts(out, "\r\nThis happens if you move or copy a message on a laptop that has not\r\n"
		      "downloaded it, while it is deleted elsewhere and no longer retained; or if\r\n"
		      "a laptop is lost before it has uploaded a message.\r\n"
		      "Your administrator may be able to restore the mail from a backup.\r\n");
}

/* The seed is the same on every server that gives up these messages. */
static struct guid seed_of(struct view user, const struct orphans *lost)
{
	struct guid seed;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "lost bodies\n%.*s\n", VIEW_FMT(user));
	for (size_t i = 0; i < lost->n; i++)
		buf_put(&b, view_of(lost->at[i].blob.at, OID_LEN));
	seed = guid_of_text(buf_view(&b));
	buf_finish(&b);
	return seed;
}

static size_t count_shown(const struct orphans *lost)
{
	size_t n = 0;

	for (size_t i = 0; i < lost->n; i++)
		n += lost->at[i].mailbox.len > 0;
	return n;
}

/* Appends the notice, and returns its seed. */
static struct guid write_notice(const struct node *n, struct view user, const struct orphans *lost, struct buf *text)
{
	const struct user_address address = user_address(n->host, user);
	const struct view to = view_str(address.s);
	const struct notice_header header = { .from_name = "Mail system",
					      .to = to,
					      .subject = VIEW("Mail could not be recovered"),
					      .date_s = clock_unix_s(n->clock),
					      .id = seed_of(user, lost),
					      .domain = view_from(to, view_find(to, 0, '@') + 1) };

	notice_header_put(&header, text);
	put_notice(lost, count_shown(lost), text);
	return header.id;
}

static enum fail tell_user(struct node *n, struct view user, const struct orphans *lost, struct failure *why)
{
	struct guid seed;
	struct buf text;
	enum fail f;

	buf_init(&text, SIZE_MAX);
	seed = write_notice(n, user, lost, &text);
	f = n->host->send_notice(n->host, view_str(user_address(n->host, user).s), buf_view(&text), &seed, why);
	buf_finish(&text);
	return f;
}

static void log_lost(struct view user, const struct orphans *lost)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "bodies-lost");
	log_view(&l, "user", user);
	log_number(&l, "messages", count_shown(lost));
	log_number(&l, "deleted-messages", lost->n - count_shown(lost));
	log_text(&l, "meaning",
		 "no node has the content of these messages, which were deleted or named by a thin node");
	log_end(&l);
}

/* The notice comes first: after a crash in between, the next round has the same seed and does not repeat it. */
static enum fail give_up(struct node *n, const struct directory *d, struct view user, const struct home *h,
			 const struct orphans *lost, struct failure *why)
{
	struct directory_user record;
	const bool tells = count_shown(lost) > 0 && directory_user(d, user, &record);
	enum fail f = tells ? tell_user(n, user, lost, why) : FAIL_NONE;
	struct op *op;

	if (f != FAIL_NONE)
		return f;
	op = orphans_removal(lost);
	op->if_unchanged = !tells; /* a client may have stored the same bytes again since */
	op->unchanged_since = home_modseq(h);
	f = node_change_home(n, user, op, NULL, why);
	if (f == FAIL_NONE)
		log_lost(user, lost);
	return f;
}

struct op *lost_bodies_report(struct node *n, struct view user, const struct orphans *lost)
{
	struct buf text;
	struct op *op;

	log_lost(user, lost);
	if (count_shown(lost) == 0)
		return NULL;
	buf_init(&text, SIZE_MAX);
	op = op_create(OP_DELIVER);
	op->name = VIEW("INBOX");
	op->seed = write_notice(n, user, lost, &text);
	op->on = true; /* once, if several servers report it */
	op_add_message(op, blob_create(buf_view(&text)), clock_unix_s(n->clock), 0, NULL, 0);
	buf_finish(&text);
	return op;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* True if the cluster has, or had, a thin node. */
static bool has_thin_node(const struct directory *d)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && n.thin)
			return true;
	return false;
}

/* Reassembling cannot wait for a transfer to end, because a sweep may remove the pieces. */
static void visit_user(struct lost_bodies *lb, const struct directory *d, struct view user, bool is_receiving)
{
	const bool has_thin = has_thin_node(d);
	struct orphans orphans = { 0 };
	struct home *h = NULL;
	struct source source;
	struct failure why;
	size_t reassembled = 0;
	enum fail f;

	source_blocking(&source, lb->node->store);
	f = home_load_user(&source, user, &h, &why);
	if (h && (has_thin || !is_receiving))
		f = orphans_reassemble(h, &source, lb->node->rng, &reassembled, &why);
	if (h && f == FAIL_NONE && reassembled == 0)
		f = seal_substitute(lb->node->host, user, h, is_receiving, &reassembled, &why);
	if (h && f == FAIL_NONE && reassembled == 0 && !is_receiving &&
	    account_is_served(lb->node->store, d, &lb->node->id, user))
		f = displaced_retry_restore(lb->node->host, user, h, entry_repair_from_record, &reassembled, &why);
	if (h && f == FAIL_NONE && reassembled == 0 && !is_receiving &&
	    account_is_served(lb->node->store, d, &lb->node->id, user))
		f = orphans_find(h, &source, d, &orphans, &why);
	if (orphans.n > 0) {
		ask_peers(lb, &orphans);
		keep_lost(lb, d, user, h, &orphans);
	}
	if (orphans.n > 0)
		f = give_up(lb->node, d, user, h, &orphans, &why);
	if (f != FAIL_NONE && f != FAIL_LATER) { /* FAIL_LATER is transient */
		struct log_line l;

		log_begin(&l, LOG_WARN, "upkeep-failed");
		log_view(&l, "user", user);
		log_text(&l, "error", why.text);
		log_text(&l, "meaning",
			 "the search for messages that no node has did not complete; it will be retried");
		log_end(&l);
	}
	mem_free(orphans.at);
	home_unref(&h);
}

/* Appends the user's name and a NUL. */
static void note_incomplete(void *names, const char *ref, const struct oid *id)
{
	struct buf user;

	(void)id;
	buf_init(&user, USER_NAME_MAX);
	if (account_of_ref(ref, &user)) {
		buf_put(names, buf_view(&user));
		buf_putc(names, '\0');
	}
	buf_finish(&user);
}

static bool is_server(const struct node *node, const struct directory *d)
{
	struct directory_node n;

	return !objstore_is_promisor(node->store) && directory_node(d, &node->id, &n) && directory_node_is_server(&n);
}

/* True while replication may still bring the bodies by itself. */
static bool has_transfers(struct node *n)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	unsigned n_peers = links_status(n->links, peers, NODES_MAX);
	bool any = false;

	for (unsigned i = 0; i < n_peers; i++)
		any |= peers[i].incoming_octets > 0;
	mem_free(peers);
	return any;
}

/* (H1) While damage is on record, thin nodes drop nothing, so a record must not outlast its damage. */
static void recheck_damage(struct lost_bodies *lb)
{
	if (clock_steady_ms(lb->node->clock) < lb->recheck_ms || !objstore_has_damage_record(lb->node->store))
		return;
	(void)objstore_known_damage(lb->node->store);
	lb->recheck_ms = clock_steady_ms(lb->node->clock) + RECHECK_MS;
}

static void run_round(void *ctx)
{
	struct lost_bodies *lb = ctx;
	struct clock *clock = lb->node->clock;
	struct directory *d = node_directory(lb->node);
	int64_t began_ms = clock_steady_ms(clock), pause_ms;
	const bool is_on_server = is_server(lb->node, d);
	bool is_receiving;
	struct buf names;

	buf_init(&names, SIZE_MAX);
	if (is_on_server && has_thin_node(d))
		recheck_damage(lb);
	if (!objstore_is_promisor(lb->node->store))
		objstore_each_ref(lb->node->store, OBJSTORE_PARTIAL, note_incomplete, &names);
	is_receiving = names.len > 0 && has_transfers(lb->node);
	lb->round += !is_receiving;
	for (struct view rest = buf_view(&names); is_on_server && rest.len > 0 && !periodic_is_stopping(lb->job);)
		visit_user(lb, d, view_cut(&rest, '\0'), is_receiving);
	drop_suspects(lb, lb->round);
	missing_watch_run(lb->watch, lb->job, buf_view(&names), is_receiving);
	buf_finish(&names);
	directory_unref(&d);
	pause_ms = (clock_steady_ms(clock) - began_ms) * PAUSE_FACTOR;
	if (pause_ms > (int64_t)ROUND_S * 1000)
		periodic_next_in(lb->job, pause_ms);
}

static void finish_job(void *ctx)
{
	struct lost_bodies *lb = ctx;

	drop_suspects(lb, UINT64_MAX);
	missing_watch_destroy(&lb->watch);
	(void)sem_destroy(&lb->answered);
	mem_free(lb);
}

void lost_bodies_start(struct node *n)
{
	const struct periodic_job job = {
		.name = "lost-bodies", .interval_s = ROUND_S, .run = run_round, .finish = finish_job
	};
	struct lost_bodies *lb = mem_zalloc(sizeof(*lb));

	lb->node = n;
	lb->watch = missing_watch_create(n);
	(void)sem_init(&lb->answered, 0, 0);
	scheduler_add(n->host->scheduler, job, lb, &lb->job);
}
