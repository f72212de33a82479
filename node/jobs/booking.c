#include "node/jobs/booking.h"

#include "groupware/room.h"
#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/collection.h"
#include "mailbox/users/released.h"
#include "mailbox/users/shared_mailbox.h"
#include "node/jobs/waking.h"

#include "lib/base/banned.h"

#define SOON_MS    50
#define REST_MS    200
#define RETRY_MS   10000
#define FAILING_MS 60000 /* shorter failures are no health finding */
#define RECHECK_MS (24 * 3600 * 1000)

/* What is remembered of a room between visits.  Times are steady. */
struct room_state {
	uint64_t version; /* home_collections_version */
	int64_t due_ms;   /* when this node is to answer for that version */
	int64_t failing_since_ms;
};

/* Notes a new state of the room's calendars, with this node's turn for it. */
static enum fail note_version(struct node *n, struct view user, struct room_state *s, int64_t now_ms,
			      struct failure *why)
{
	struct groupware_account *a = NULL;
	struct mailbox *inbox;
	enum fail f = groupware_open(n->host, &(struct groupware_access){ .owner = user }, &a, why);

	if (f == FAIL_NONE && a->home && home_collections_version(a->home) != s->version) {
		f = home_find(a->home, a->source, VIEW("INBOX"), &inbox, why);
		if (f == FAIL_NONE) {
			s->version = home_collections_version(a->home);
			s->due_ms = now_ms + waking_patience_ms(a->directory, &n->id, user, mailbox_writer(inbox));
		}
	}
	groupware_close(&a);
	return f;
}

static enum fail visit_room(struct node *n, struct view user, struct room_state *s, int64_t now_ms, struct failure *why)
{
	struct groupware_account *a = NULL;
	enum fail f = note_version(n, user, s, now_ms, why);

	if (f != FAIL_NONE || s->due_ms > now_ms)
		return f;
	f = groupware_open(n->host, &(struct groupware_access){ .owner = user, .is_writing = true }, &a, why);
	if (f == FAIL_NONE)
		f = room_answer_all(a, clock_trust_for_deadline(n->host->trust), why);
	groupware_close(&a);
	if (f == FAIL_NONE)
		s->due_ms = now_ms + RECHECK_MS;
	return f;
}

static void note_room_failure(const struct booking_owner *owner, struct view user, struct room_state *s, int64_t now_ms,
			      const struct failure *why)
{
	struct log_line l;

	if (s->failing_since_ms == 0) {
		s->failing_since_ms = now_ms;
		log_begin(&l, LOG_WARN, "room-failed");
		log_view(&l, "user", user);
		log_text(&l, "error", why->text);
		log_text(&l, "meaning", "the room's invitations are not answered yet; the node retries");
		log_end(&l);
	}
	if (now_ms - s->failing_since_ms >= FAILING_MS)
		owner->report_failure(owner->node, why);
}

static void forget_room(void *ctx, void *own)
{
	(void)ctx;
	mem_free(own);
}

static int64_t look_at_room(void *ctx, struct view user, void **own)
{
	const struct booking_owner *owner = ctx;
	struct node *n = owner->node;
	struct directory *d = node_directory(n);
	const bool is_room = directory_is_room(d, user), is_served = account_is_served(n->store, d, &n->id, user);
	const int64_t now_ms = n->clock->steady_ms(n->clock);
	struct room_state *s = *own;
	struct failure why;
	enum fail f;

	directory_unref(&d);
	if (!is_room || !is_served) { /* this node may become a holder without a change */
		mem_free(s);
		*own = NULL;
		return is_room ? now_ms + FAILING_MS : WATCH_NEVER;
	}
	if (!s) {
		*own = s = mem_zalloc(sizeof(*s));
		s->due_ms = now_ms + RECHECK_MS;
	}
	f = visit_room(n, user, s, now_ms, &why);
	if (f == FAIL_NONE || f == FAIL_CONFLICT) {
		s->failing_since_ms = 0;
		return s->due_ms;
	}
	note_room_failure(owner, user, s, now_ms, &why);
	return now_ms + RETRY_MS;
}

struct watch *booking_start(struct booking_owner *owner)
{
	struct directory *d = node_directory(owner->node);
	struct watch *w = watch_start(&(struct watch_owner){ .host = owner->node->host,
							     .name = "booking",
							     .look = look_at_room,
							     .forget = forget_room,
							     .ctx = owner,
							     .soon_ms = SOON_MS,
							     .rest_ms = REST_MS });

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++)
		if (user_is_room(directory_record(d, DIRECTORY_USERS, i)))
			watch_user(w, directory_record(d, DIRECTORY_USERS, i)->name);
	directory_unref(&d);
	return w;
}
