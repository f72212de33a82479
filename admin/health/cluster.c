/* admin/health/cluster.c - health checks of the other nodes. */
#include "admin/health/checks.h"
#include "lib/base/clock_trust.h"
#include "lib/base/json_get.h"
#include "lib/base/units.h"
#include "mailbox/thin/leaver.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/pass.h"
#include "replicate/cluster/spooling.h"
#include "replicate/cluster/stranded.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

#define LOST_S     86400 /* a node that holds all users and is silent for this long needs an administrator; ours */
#define STRANDED_S (7 * 86400) /* after a removed node was last heard from, its mail is reported for so long; ours */
#define NAMED_MAX  5u          /* users in one finding */

static void check_link(struct health *h, const struct peer_status *p, const struct directory_node *member)
{
	struct view id = arena_copy(&h->arena, view_str(node_hex(&p->id).s));
	int64_t silent_s = p->heard ? h->now_s - p->heard : h->status.uptime_ms / 1000;
	struct health_finding *f = NULL;

	if (p->trouble[0] && !p->refuses)
		health_fix(
			h, health_report(h, HEALTH_UID_REUSED, id, "%s: %s", p->name, p->trouble),
			"nothing is lost, as both messages have new UIDs; to clear this entry, restart this node: %s",
			called_restart());
	if (clock_differs(p->clock_ahead_s))
		health_fix(h,
			   health_report(h, HEALTH_PEER_CLOCK, id, "%s: its clock is %s %s the clock here", p->name,
					 units_duration(p->clock_ahead_s < 0 ? -p->clock_ahead_s : p->clock_ahead_s).s,
					 p->clock_ahead_s < 0 ? "behind" : "ahead of"),
			   "correct the wrong clock: timedatectl set-ntp true");
	if (p->release != PEER_IS_COMPATIBLE)
		return; /* it runs, and removing it would strand its mail */
	if (p->connected || p->refuses || member->n_grants > 0 || health_is_laptop(h))
		return; /* a laptop may be offline indefinitely */
	if (silent_s > LOST_S)
		f = health_report(h, HEALTH_PEER_LOST, id, "%s: has sent nothing for a day", p->name);
	else
		f = health_report(h, HEALTH_PEER_DISCONNECTED, id, "%s is not connected (%s)", p->name, p->state);
	f->lasting = silent_s > HEALTH_LASTING_S && h->status.uptime_ms / 1000 > HEALTH_LASTING_S;
	health_fix(h, f,
		   "check that it runs and can be reached; it then catches up.  If it is permanently lost: %s "
		   "cluster remove %.*s",
		   called(), VIEW_FMT(id));
}

/* Laptops count too: unlike being offline, this does not end by itself. */
static void check_release(struct health *h, const struct peer_status *p)
{
	const char *older = p->release == PEER_IS_OUTDATED ? p->name : h->host->name;
	const char *newer = p->release == PEER_IS_OUTDATED ? h->host->name : p->name;

	if (p->release != PEER_IS_COMPATIBLE)
		health_fix(h,
			   health_report(h, HEALTH_UPGRADE_NEEDED, view_str(node_hex(&p->id).s),
					 "%s runs an older release than %s, so they do not replicate", older, newer),
			   "upgrade %s to the release of %s; both serve mail meanwhile, and merge afterwards", older,
			   newer);
}

static void check_late(struct health *h, const struct peer_status *p, const struct directory_node *member)
{
	if (p->connected && p->late_users > 0 && member->n_grants == 0 && !health_is_laptop(h))
		health_fix(
			h,
			health_report(h, HEALTH_PEER_LATE, view_str(node_hex(&p->id).s),
				      "%s is connected, but does not confirm new mail, so %s acknowledges it without "
				      "that copy",
				      p->name, h->host->name),
			"check the disk and the load of %s, and the network; it then catches up", p->name);
}

static void check_passing(struct health *h, const struct peer_status *p)
{
	struct pass *pass = h->host->pass;
	struct failure why;

	if (pass && pass_is_failing(pass, &p->id, &why))
		health_fix(h,
			   health_report(h, HEALTH_PASS_FAILING, view_str(node_hex(&p->id).s),
					 "%s is connected, but sessions and mail cannot be passed to it: %s", p->name,
					 why.text),
			   "check its load, and that firewalls and tunnels allow many connections to the peer port");
}

static bool holds_deferred_user(const struct health *h, const struct node_id *server)
{
	for (size_t i = 0; i < directory_count(h->directory, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(h->directory, DIRECTORY_USERS, i)->name;

		if (placement_role(h->directory, server, user) == PLACEMENT_HOLDER &&
		    spooling_defers(h->host, h->directory, user))
			return true;
	}
	return false;
}

static void check_deferring(struct health *h, const struct peer_status *p, const struct directory_node *member)
{
	if (p->connected || !directory_node_is_server(member) || health_is_laptop(h) ||
	    placement_may_spool(h->directory) || !holds_deferred_user(h, &p->id))
		return;
	health_fix(h,
		   health_report(h, HEALTH_MAIL_DEFERRED, view_str(node_hex(&p->id).s),
				 "%s answers mail for the users of %s with 451, because the two are not connected, and "
				 "spooling is off",
				 h->host->name, p->name),
		   "reconnect %s; most senders give up after five days.  To accept and spool the mail meanwhile, run "
		   "`cluster drain --spool` for the drained server",
		   p->name);
}

static void check_renumbering(struct health *h)
{
	if (h->status.renumbering_failed)
		health_fix(h,
			   health_report(h, HEALTH_RENUMBERING_FAILED, VIEW_NONE,
					 "within the last hour, mail clients may have briefly missed messages that a "
					 "merge renumbered"),
			   "see renumbering-failed in the log for the user and the cause; no mail is lost");
}

static void compare_limits(struct health *h, const struct peer_status *p, const json_t *theirs)
{
	for (const struct node_limit *l = h->policy.limits; l < h->policy.limits + h->policy.n_limits; l++) {
		const char *there = json_string_value(json_array_get(theirs, (size_t)(l - h->policy.limits)));
		const char *effect = view_starts(view_str(l->key), VIEW("limits."))
					     ? "mail may be refused by one node and accepted by the other"
					     : "the shorter time deletes mail on both";
		char subject[sizeof(p->name) + 64];

		if (!there || strcmp(there, l->value) == 0)
			continue;
		(void)snprintf(subject, sizeof(subject), "%s %s", node_hex(&p->id).s, l->key);
		health_fix(
			h,
			health_report(h, HEALTH_LIMITS_DIFFER, view_str(subject),
				      "%s differs: %s on %s, %s on %s, so %s", l->key, l->value, h->host->name, there,
				      p->name, effect),
			"store one value for the cluster, and remove the nodes' own values; to see them: %s config list",
			called());
	}
}

static void check_report(struct health *h, const struct peer_status *p, const struct directory_node *member)
{
	json_t *report = node_report_read(h->host, &p->id);
	const json_t *findings = json_object_get(report, "health");

	if (member->n_grants == 0) /* a laptop does not get the stored settings, and removes no mail */
		compare_limits(h, p, json_object_get(report, "limits"));
	for (size_t i = 0; i < json_array_size(findings); i++)
		health_adopt(h, p->name, json_array_get(findings, i));
	json_decref(report);
}

/* True if the server holds none of this laptop's users. */
static bool holds_none(const struct health *h, const struct node_id *server)
{
	struct directory_node me;
	bool is = directory_node(h->directory, identity_id(h->host->identity), &me);

	for (size_t i = 0; is && i < me.record->n; i++)
		if (view_equal(me.record->lines[i].key, VIEW("grant")))
			is = placement_excludes(h->directory, server, me.record->lines[i].value);
	return is;
}

/* The servers' findings are for their administrator; a laptop needs only one server, and often has none. */
static void check_online(struct health *h)
{
	const struct peer_status *server = NULL;

	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++) {
		struct directory_node member;

		if (!directory_node(h->directory, &p->id, &member) || member.n_grants > 0 || p->refuses ||
		    holds_none(h, &p->id))
			continue;
		if (p->connected)
			return;
		server = p;
	}
	if (server)
		health_fix(h,
			   health_report(h, HEALTH_OFFLINE, VIEW_NONE,
					 "no server is connected (%s: %s), so changes and sent mail wait on this node",
					 server->name, server->state),
			   "connect to a network that reaches a server; the node then catches up");
}

static void check_prefetch(struct health *h, const struct peer_status *p)
{
	if (p->fetch_failure[0])
		health_fix(h,
			   health_report(h, HEALTH_HOLD_FETCH, VIEW_NONE,
					 "some mail cannot be fetched ahead, and so cannot be read offline: %s",
					 p->fetch_failure),
			   "check the disk of this node, and run `%s fsck` on %s; this node keeps retrying", called(),
			   p->name);
}

static void check_handover(struct health *h)
{
	if (h->status.overdue_handover > 0)
		health_fix(
			h,
			health_report(
				h, HEALTH_HOLD_WAITING, VIEW_NONE,
				"this node is not thin yet, because no other server has confirmed all mail of sealed users: %zu",
				h->status.overdue_handover),
			"connect another server, and let it catch up; `%s status` there shows what mail is missing",
			called());
}

static void check_postponed(struct health *h, const struct peer_status *p)
{
	if (p->postponed[0])
		health_fix(
			h,
			health_report(h, HEALTH_POSTPONED, view_str(node_hex(&p->id).s),
				      "changes and sent mail wait on %s, because %s has not accepted its state of %s",
				      p->name, h->host->name, p->postponed),
			"reconnect the nodes that `posthorn cluster status` shows as disconnected on %s, or remove "
			"those that are lost; the changes then arrive",
			h->host->name);
}

/* Of a server's findings, a laptop shows only those about its own changes. */
static void check_postponed_by(struct health *h, const struct peer_status *server)
{
	json_t *report = node_report_read(h->host, &server->id);
	const json_t *findings = json_object_get(report, "health");
	struct node_hex me = node_hex(identity_id(h->host->identity));

	for (size_t i = 0; i < json_array_size(findings); i++)
		if (health_json_is(json_array_get(findings, i), HEALTH_POSTPONED, me.s))
			health_adopt(h, server->name, json_array_get(findings, i));
	json_decref(report);
}

static void check_leaver(struct health *h, const struct peer_status *p, const struct directory_node *member)
{
	if (!health_is_laptop(h) && leaver_node_is_unused(h->directory, member))
		health_fix(
			h,
			health_report(
				h, HEALTH_LAPTOP_OF_LEAVER, view_str(node_hex(&p->id).s),
				"the user of the laptop %s has left; it gets no more mail, but may have mail that no server has",
				p->name),
			"connect it: it then hands in its mail, and is removed.  If it is lost: %s cluster remove %s",
			called(), node_hex(&p->id).s);
}

static void put_stranded_users(const struct health *h, json_t *users, struct buf *out)
{
	const char *user;
	json_t *counts;
	size_t n = 0;

	json_object_foreach(users, user, counts) {
		if (n == NAMED_MAX) {
			buf_printf(out, ", +%zu", json_object_size(users) - n);
			return;
		}
		buf_puts(out, n++ > 0 ? ", " : "");
		stranded_put_user(h->directory, view_str(user), counts, out);
	}
}

/* `other` is the removed node; or, on that node, the server that it has compared its mail with. */
static void report_stranded(struct health *h, const struct directory_node *other, json_t *users)
{
	const struct node_hex id = node_hex(&other->id);
	struct buf names;

	buf_init(&names, SIZE_MAX);
	put_stranded_users(h, users, &names);
	if (other->left)
		health_fix(
			h,
			health_report(h, HEALTH_MAIL_STRANDED, view_str(id.s),
				      "the removed node %.*s has mail that the cluster lacks: %.*s",
				      VIEW_FMT(other->name), VIEW_FMT(buf_view(&names))),
			"do not erase that node yet.  For each user, run there: posthorn export maildir USER DIR; then here: %s import maildir DIR --user USER.  Queued mail is not sent: `queue list` there names it, and its senders must send it again",
			called());
	else
		health_fix(
			h,
			health_report(h, HEALTH_MAIL_STRANDED, view_str(id.s),
				      "this node was removed, but has mail that %.*s lacks: %.*s",
				      VIEW_FMT(other->name), VIEW_FMT(buf_view(&names))),
			"do not erase this node yet.  Addresses may have changed since its removal, so export and import the mail as `posthorn status` on a server says");
	buf_finish(&names);
}

static bool is_linked(const struct health *h, const struct node_id *id)
{
	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++)
		if (node_id_equal(&p->id, id))
			return p->connected;
	return false;
}

/* A rollback can undo a removal; a link then carries the mail. */
static void check_stranded(struct health *h)
{
	json_t *all = stranded_read(h->host), *entry;
	const char *hex;

	json_object_foreach(all, hex, entry) {
		struct directory_node other;
		struct node_id id;

		if (!node_id_of_hex(view_str(hex), &id) || !directory_node(h->directory, &id, &other) ||
		    is_linked(h, &id))
			continue;
		if (!other.left || h->now_s - json_get_number(entry, "at") < STRANDED_S)
			report_stranded(h, &other, json_object_get(entry, "users"));
	}
	json_decref(all);
}

void health_check_peers(struct health *h)
{
	const bool is_laptop = health_is_laptop(h);

	check_stranded(h);
	if (health_has_left(h))
		return;
	if (is_laptop)
		check_online(h);
	check_handover(h);
	check_renumbering(h);
	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++) {
		struct directory_node member;

		if (!directory_node(h->directory, &p->id, &member) || member.left)
			continue;
		check_release(h, p);
		check_link(h, p, &member);
		check_late(h, p, &member);
		check_passing(h, p);
		check_deferring(h, p, &member);
		check_prefetch(h, p);
		check_postponed(h, p);
		check_leaver(h, p, &member);
		if (p->connected && is_laptop)
			check_postponed_by(h, p);
		else if (p->connected)
			check_report(h, p, &member);
	}
}
