/* queue/outbound/leaver_mail.c - holds what a leaver has sent from a laptop (leaver_mail.h). */
#include "queue/outbound/leaver_mail.h"

#include "lib/base/clock_trust.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/thin/leaver.h"
#include "queue/notice_header.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/notice.h"
#include "queue/outbound/postmaster.h"
#include "queue/steps.h"

#include "lib/base/banned.h"

#define REASON "it was written on a laptop after its user had left"

/* Returns how far the laptop's clock is behind, if it is linked and that is more than rounding; else 0. */
static int64_t clock_lag_s(struct node_host *host, const struct node_id *laptop)
{
	struct peer_status *peers = mem_array(NODES_MAX, sizeof(peers[0]));
	const unsigned n = host->peers(host, peers, NODES_MAX);
	int64_t lag_s = 0;

	for (const struct peer_status *p = peers; p < peers + n; p++)
		if (node_id_equal(&p->id, laptop) && p->clock_ahead_s < 0 && clock_differs(p->clock_ahead_s))
			lag_s = -p->clock_ahead_s;
	mem_free(peers);
	return lag_s;
}

bool leaver_mail_is_late(struct node_host *host, const struct directory *d, struct view user, const struct record *r,
			 const struct queue_entry *e)
{
	struct directory_node author;

	if (e->owner.len > 0 || !directory_node_of_lane(d, record_origin(r).lane, &author) || author.n_grants == 0)
		return false;
	return leaver_is(d, user) && e->created >= leaver_since_s(d, user) - clock_lag_s(host, &author.id);
}

static void put_notice(struct node_host *host, const struct notice *n, struct view address, struct buf *out)
{
	char subject[sizeof("Mail of  is held") + USER_NAME_MAX];
	struct notice_header header = { .from_name = host->name,
					.to = n->to,
					.date_s = clock_unix_s(host->clock),
					.id = n->seed,
					.domain = view_from(n->to, view_find(n->to, 0, '@') + 1) };

	(void)snprintf(subject, sizeof(subject), "Mail of %.*s is held", VIEW_FMT(address));
	header.subject = view_str(subject);
	notice_header_put(&header, out);
	buf_printf(out,
		   "Outbound mail from %.*s is on hold: " REASON ".\r\n"
		   "List the held mail: posthorn queue list %.*s\r\nRelease a message: posthorn queue retry ID\r\n"
		   "Discard a message: posthorn queue drop ID\r\n",
		   VIEW_FMT(address), VIEW_FMT(address));
}

/* The seed is that of the departure, so many messages cause one notice. */
static enum fail tell_postmaster(const struct sender_node *node, const struct directory *d, struct view user,
				 struct failure *why)
{
	const struct view address = directory_address(d, user);
	struct notice notice = { .account = user, .remember = true };
	enum fail f = FAIL_NONE;
	struct arena arena;
	struct buf text;

	arena_init(&arena);
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "left\n%.*s\n%lld", VIEW_FMT(user), (long long)leaver_since_s(d, user));
	notice.seed = guid_of_text(buf_view(&text));
	notice.to = postmaster_of(d, address, &arena).address;
	buf_clear(&text);
	if (notice.to.len > 0) {
		put_notice(node->host, &notice, address, &text);
		notice.text = buf_view(&text);
		f = notice_send(node, &notice, why);
	}
	buf_finish(&text);
	arena_finish(&arena);
	return f;
}

static void log_held(struct view user, const struct queue_entry *e, const struct failure *notice)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "mail-held");
	log_view(&line, "user", user);
	log_view(&line, "trace", e->trace_id);
	log_text(&line, "meaning", REASON);
	if (notice)
		log_text(&line, "error", notice->text);
	log_end(&line);
}

/* If the notice fails, the health check `queue-held` still tells postmaster. */
enum fail leaver_mail_hold(const struct sender_node *node, const struct directory *d, struct view user,
			   const struct record *r, const struct queue_entry *e, struct failure *why)
{
	const struct node_hex me = node_hex(identity_id(node->host->identity));
	struct failure untold;
	struct buf edits;
	bool holds_any;
	enum fail f;

	buf_init(&edits, 2 * RECORD_LEN_MAX);
	queue_put_held(r, e, VIEW(REASON), clock_unix_s(node->host->clock), &edits);
	holds_any = edits.len > 0;
	queue_put_owner(r, view_str(me.s), &edits); /* last: the edits above expect no owner */
	f = account_io_change_entry(node, user, e->id, buf_view(&edits), why);
	buf_finish(&edits);
	if (f == FAIL_NONE && holds_any)
		log_held(user, e, tell_postmaster(node, d, user, &untold) == FAIL_NONE ? NULL : &untold);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}
