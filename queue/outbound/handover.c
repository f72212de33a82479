/* queue/outbound/handover.c - both ends of the call `queue-handover` (handover.h). */
#include "queue/outbound/handover.h"

#include "lib/base/log.h"
#include "mailbox/users/placement.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/sender_state.h"
#include "queue/schedule.h"
#include "queue/steps.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define SERVICE    "queue-handover"
#define TIMEOUT_MS 5000 /* ours: the request is repeated */

bool handover_is_due(struct node_host *host, struct view account, const struct queue_entry *e)
{
	struct directory_node owner;
	struct directory *d;
	struct node_id id;
	bool is_due;

	if (!node_id_of_hex(e->owner, &id) || node_id_equal(&id, identity_id(host->identity)))
		return false;
	d = host->directory(host);
	is_due = directory_node(d, &id, &owner) && !owner.left && placement_role(d, &id, account) != PLACEMENT_HOLDER;
	directory_unref(&d);
	return is_due;
}

/* FAIL_EXISTS: the owner does not agree yet. */
static enum fail ask_owner(struct node_host *host, struct view account, const struct queue_entry *e,
			   struct failure *why)
{
	const struct pass_request request = { .service = SERVICE,
					      .user = account,
					      .fields = json_pack("{s:s%}", "id", (const char *)e->id.at, e->id.len) };
	struct node_id owner = { { 0 } };
	struct pass_conn *c = NULL;
	json_t *reply = NULL;
	enum fail f;

	(void)node_id_of_hex(e->owner, &owner);
	f = pass_open_node(host->pass, &owner, &request, &c, why);
	if (f == FAIL_NONE) {
		pass_set_timeout(c, TIMEOUT_MS);
		f = pass_read_json(c, PASS_HEADER_MAX, &reply, why);
	}
	if (f == FAIL_NONE && !json_is_true(json_object_get(reply, "agreed")))
		f = fail_with(why, FAIL_EXISTS, "the former holder is still sending the message");
	pass_release(&c);
	json_decref(reply);
	json_decref(request.fields);
	return f;
}

enum fail handover_take(const struct sender_node *node, struct view account, const struct record *r,
			const struct queue_entry *e, int64_t first_at, const char *meaning, struct failure *why)
{
	const struct node_hex me = node_hex(identity_id(node->host->identity));
	struct log_line l;
	struct buf edits;
	enum fail f;

	buf_init(&edits, RECORD_LEN_MAX);
	queue_put_takeover(r, e, view_str(me.s), first_at, &edits);
	f = account_io_change_entry(node, account, e->id, buf_view(&edits), why);
	buf_finish(&edits);
	if (f != FAIL_NONE)
		return f;
	log_begin(&l, LOG_INFO, "mail-taken-over");
	log_text(&l, "meaning", meaning);
	log_view(&l, "trace", e->trace_id);
	log_end(&l);
	return FAIL_NONE;
}

enum fail handover_request(const struct sender_node *node, struct view account, const struct record *r,
			   const struct queue_entry *e, struct failure *why)
{
	const enum fail f = ask_owner(node->host, account, e, why);

	if (f != FAIL_NONE)
		return f;
	return handover_take(node, account, r, e, clock_unix_s(node->host->clock) + QUEUE_TAKEOVER_DELAY_S,
			     "the sending node no longer holds the account", why);
}

static void answer_request(void *sender, struct pass_conn *c, const struct pass_request *r)
{
	const char *id = json_string_value(json_object_get(r->fields, "id"));
	const bool agrees = id && r->user.len > 0 && sender_leaves_account(sender_node_of(sender)->host, r->user) &&
			    !sender_has_task(sender, r->user, view_str(id));
	json_t *reply = json_pack("{s:b}", "agreed", agrees);
	struct failure why;

	(void)!pass_write_json(c, reply, &why); /* the caller reports a failure */
	json_decref(reply);
	pass_release(&c);
}

void sender_serve_handovers(struct sender *s)
{
	pass_serve(sender_node_of(s)->host->pass, SERVICE, answer_request, s);
}
