/* admin/health/node.c - health checks of the node itself: membership, disk, clock and background work. */
#include <stdlib.h>
#include <sys/statvfs.h>

#include "admin/audit/writer.h"
#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "conf/conf_trust.h"
#include "ical/zones.h"
#include "lib/base/clock_trust.h"
#include "lib/base/periodic.h"
#include "lib/base/units.h"
#include "lib/base/version.h"
#include "lib/confine/broker.h"
#include "mailbox/users/other_servers.h"
#include "msgtrace/msgtrace.h"
#include "objstore/repair.h"
#include "objstore/run.h"
#include "replicate/cluster/place.h"

#include "lib/base/banned.h"

#define DISK_LOW_PERCENT 10u                   /* of the file system; ours … */
#define DISK_AMPLE       (UINT64_C(50) << 30u) /* … unless this many bytes are free */
#define FAILING_S        60                    /* shorter collector or purge failures are not reported; ours */
#define OVERDUE_S        300                   /* age of a pin; pins that can expire do so after a minute */
#define RETAINED_S       (7 * 86400)           /* for which retained mail is reported; ours: it needs a person */
#define ROLLED_BACK_S    86400                 /* for which a rollback is reported; ours: it reaches the daily mail */
#define BUILD_OLD_S      (180 * 86400)         /* age of a portable program; ours */

/* Whether the node accepts mail. ----------------------------------------------------------------------------------- */

static void report_not_readmitted(struct health *h, const struct peer_status *p)
{
	health_fix(
		h,
		health_report(h, HEALTH_NOT_A_MEMBER, view_str(node_hex(&p->id).s),
			      "%s has no record of this node, and refuses it: %s", p->name, p->not_readmitted),
		"keep this node's data, which may have the only copy of some mail.  If another server knows both nodes, make "
		"a token there for `cluster join` on the refusing node.  Otherwise move the mail over: %s export",
		called());
}

static void check_membership(struct health *h)
{
	const struct node_id *id = identity_id(h->host->identity);
	struct failure why;

	if (directory_check_own(h->directory, id, &why) != FAIL_NONE) {
		health_fix(h, health_report(h, HEALTH_NOT_A_MEMBER, VIEW_NONE, "%s", why.text),
			   "do one of the two, then start the node: %s", called_start());
		return;
	}
	if (health_has_left(h)) {
		health_fix(
			h,
			health_report(h, HEALTH_NOT_A_MEMBER, VIEW_NONE,
				      "this node has left the cluster and gets no more changes"),
			health_is_laptop(h)
				? "stop it: %s stop.  To use it again, join with an empty data directory and a new token"
				: "stop it: %s stop",
			called());
		return;
	}
	/* A removed node learns of its removal only from peers that refuse its links. */
	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++) {
		struct health_finding *f;

		if (p->not_readmitted[0] && !p->refuses)
			report_not_readmitted(h, p);
		if (!p->refuses)
			continue;
		f = health_report(h, HEALTH_NOT_A_MEMBER, view_str(node_hex(&p->id).s),
				  "%s says that this node is not a member of the cluster", p->name);
		if (health_is_laptop(h))
			health_fix(
				h, f,
				"if this node was removed, stop it: %s stop.  To use it again, join with an empty "
				"data directory and a new token.  Otherwise keep its data, which a rolled-back server may lack, and run there: posthorn status",
				called());
		else
			health_fix(h, f,
				   "if this node was removed, stop it, and change nothing here: %s stop.  Otherwise "
				   "%s was offline while nodes were replaced; have it join again with a token from "
				   "here: %s cluster invite; or, if it is permanently lost: %s cluster remove %s",
				   called(), p->name, called(), called(), p->name);
	}
}

/* A copied node takes a new lane (UID range) as soon as it has asked another node.  A single node needs none. */
static void check_copy(struct health *h)
{
	const char *data = h->host->data;
	struct failure why;
	bool copy;

	if ((h->status.running ? place_is_forgotten : place_has_moved)(data, &copy, &why) != FAIL_NONE) {
		health_fix(h, health_report(h, HEALTH_DATA_COPIED, VIEW_NONE, "%s", why.text),
			   "check the disk, and the owner of the files in %s", data);
		return;
	}
	if (copy && h->status.running && directory_count(h->directory, DIRECTORY_NODES) > 1)
		health_fix(h,
			   health_report(h, HEALTH_DATA_COPIED, VIEW_NONE,
					 "this data directory is a copy, and this node is about to switch to a new "
					 "UID range"),
			   "wait a moment.  If it does not, %slane-not-changed", progname_log());
}

static void check_writes(struct health *h)
{
	const char *data = h->host->data;

	if (h->store.read_only && h->store.full)
		health_fix(
			h,
			health_report(h, HEALTH_DISK_FULL, VIEW_NONE, "the disk is full, so this node accepts no mail"),
			other_servers_exist(h->directory, identity_id(h->host->identity), VIEW_NONE)
				? "enlarge the disk, or delete some mail and shorten keep_deleted: deleted mail is kept while another server has space"
				: "delete some mail, which still works and frees space at once, or enlarge the disk");
	else if (h->store.read_only)
		health_fix(
			h,
			health_report(h, HEALTH_WRITE_FAILED, VIEW_NONE,
				      "the last write to %s failed, so this node accepts no mail until a write works",
				      data),
			"check the free space with `df -h %s`; %scommit-failed", data, progname_log());
}

/* A confined node cannot start either process again. */
static void check_processes(struct health *h)
{
	if (h->status.helpers_lost) {
		struct health_finding *f = health_report(
			h, HEALTH_HELPER_FAILING, VIEW_NONE,
			"no helper process can be started, so mail cannot be checked, indexed or shown: %s",
			h->status.helpers.text);

		f->severity = HEALTH_ERROR;
		health_fix(h, f, "restart the node: %s", called_restart());
	}
	if (broker_is_lost())
		health_fix(
			h,
			health_report(
				h, HEALTH_BROKER_ENDED, VIEW_NONE,
				"the process posthorn-broker has ended, so backups to this host fail, and a reload may be unable to read its files"),
			"restart the node: %s", called_restart());
}

void health_check_service(struct health *h)
{
	const struct failure *damage = h->host->damage;

	if (damage) {
		health_fix(h, health_report(h, HEALTH_DIRECTORY_DAMAGED, VIEW_NONE, "%s", damage->text),
			   "run: %s fsck --repair", called());
		return;
	}
	check_membership(h);
	check_copy(h);
	check_writes(h);
	check_processes(h);
}

/* The process and its disk. ---------------------------------------------------------------------------------------- */

static void check_free_space(struct health *h)
{
	const char *data = h->host->data;
	struct statvfs fs;
	uint64_t size, left;

	if (h->store.full || statvfs(data, &fs) != 0)
		return; /* health_check_service reports both */
	size = (uint64_t)fs.f_blocks * fs.f_frsize;
	left = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (left < DISK_AMPLE && left < size / 100 * DISK_LOW_PERCENT)
		health_fix(h,
			   health_report(h, HEALTH_DISK_LOW, VIEW_NONE,
					 "the disk of %s will soon be full: %s of %s are free", data,
					 units_size(left).s, units_size(size).s),
			   "delete mail or other files, or enlarge the disk");
}

static void check_hold_disk(struct health *h)
{
	const struct node_disk_use *use = &h->status.disk_use;
	struct health_finding *f;

	if (use->obstacle == DISK_USE_OK)
		return;
	f = health_report(h, HEALTH_HOLD_DISK, VIEW_NONE,
			  "the data directory has %s, but hold { disk } is %s; mail is still accepted",
			  units_size(use->used).s, units_size(use->bound).s);
	if (use->obstacle == DISK_USE_UNCONFIRMED)
		health_fix(
			h, f,
			"connect this node to a server: %s of mail is kept until a server confirms that it has it.  "
			"Folders that are kept for offline use count too: raise hold { disk }, or use `hold release`",
			units_size(use->unconfirmed).s);
	else if (use->obstacle == DISK_USE_METADATA)
		health_fix(h, f,
			   "raise hold { disk }, and reload the node: folders, headers and the search index need more");
	else
		health_fix(h, f, "no message bodies could be dropped: %s", use->why.text);
}

static void check_clock_lag(struct health *h)
{
	const int64_t lag_s = objstore_clock_lag_s(h->host->store);

	if (lag_s > PEER_CLOCK_S)
		health_fix(h,
			   health_report(
				   h, HEALTH_CLOCK_BEHIND, VIEW_NONE,
				   "the clock is %s behind the hardware clock, as after a virtual machine is resumed",
				   units_duration(lag_s).s),
			   "set it before the node is restarted, or UIDs may be reused: timedatectl set-ntp true");
}

static void check_clock(struct health *h)
{
	struct clock_doubt doubt = clock_trust_doubt(h->host->trust);
	struct health_finding *f;

	if (doubt.jump_s == 0)
		return;
	f = health_report(h, HEALTH_CLOCK_JUMPED, VIEW_NONE,
			  "the clock has jumped %s by %s; scheduled mail is not released by it",
			  doubt.jump_s > 0 ? "ahead" : "back", units_duration(llabs(doubt.jump_s)).s);
	if (doubt.is_disputed)
		health_fix(h, f, "other nodes disagree with it; set it: timedatectl set-ntp true");
	else
		health_fix(h, f, "if it is wrong, set it: timedatectl set-ntp true; otherwise it is trusted in %s",
			   units_duration(doubt.settles_in_s).s);
}

static void check_other_runs(struct health *h)
{
	const struct other_runs others = objstore_other_runs(h->host->store);
	const char *name = h->host->name;
	struct buf when;

	buf_init(&when, 64);
	rfc3339_put(&when, others.clone_s ? others.clone_s : others.rolled_back_s);
	if (others.clone_s)
		health_fix(
			h,
			health_report(h, HEALTH_CLONE_RUNNING, VIEW_NONE,
				      "%s runs twice: a copy of its data directory is in use too, last seen at %.*s",
				      name, VIEW_FMT(buf_view(&when))),
			"keep mail away from one of the two, and stop it for good once `%s cluster status` there says that "
			"all nodes are in step; to add a node, join an empty one",
			called());
	else if (others.rolled_back_s && llabs(h->now_s - others.rolled_back_s) < ROLLED_BACK_S)
		health_fix(
			h,
			health_report(
				h, HEALTH_ROLLED_BACK, VIEW_NONE,
				"%s was started from an older disk image or a copy of its data directory, as noticed "
				"at %.*s",
				name, VIEW_FMT(buf_view(&when))),
			"none is needed for mail that another node has.  Newer mail that was only here may be in a backup: %s "
			"backup restore --all",
			called());
	buf_finish(&when);
}

static void check_retained(struct health *h)
{
	const int64_t retained_s = objstore_other_runs(h->host->store).retained_s;
	struct buf when;

	if (retained_s == 0 || llabs(h->now_s - retained_s) >= RETAINED_S)
		return;
	buf_init(&when, 64);
	rfc3339_put(&when, retained_s);
	health_fix(h,
		   health_report(h, HEALTH_MAIL_RETAINED, VIEW_NONE,
				 "a node lacked mail that nobody is known to have deleted, as after a rollback; "
				 "the mail was kept on %.*s",
				 VIEW_FMT(buf_view(&when))),
		   "if the log (mail-retained) counts some as deleted, see: %s deleted USER; then: %s undelete USER",
		   called(), called());
	buf_finish(&when);
}

static void check_declined_keys(struct health *h)
{
	const int64_t declined_s = objstore_other_runs(h->host->store).declined_s;
	struct buf when;

	if (declined_s == 0 || llabs(h->now_s - declined_s) >= ROLLED_BACK_S)
		return;
	buf_init(&when, 64);
	rfc3339_put(&when, declined_s);
	health_fix(
		h,
		health_report(h, HEALTH_SEAL_CHANGE_DECLINED, VIEW_NONE,
			      "a laptop had other keys for a sealed account, which were declined at %.*s",
			      VIEW_FMT(buf_view(&when))),
		"find the user in the log (seal-change-declined).  After a rollback of this node, run: %s seal recover USER.  "
		"Otherwise remove the laptop, which may have been tampered with",
		called());
	buf_finish(&when);
}

static void check_damage(struct health *h)
{
	enum known_damage damage = objstore_known_damage(h->host->store);
	struct health_finding *f;

	if (damage == DAMAGE_NONE || h->host->damage)
		return;
	if (damage == DAMAGE_OBJECTS)
		f = health_report(h, HEALTH_DATA_DAMAGED, VIEW_NONE,
				  "stored data is damaged or missing, and cannot be read");
	else
		f = health_report(h, HEALTH_FILE_DAMAGED, VIEW_NONE, "a file of the store is damaged or missing");
	health_fix(h, f, "check the disk, and run: %s fsck --repair", called());
}

static void check_failing(struct health *h, enum health_check check, const struct objstore_failing *run,
			  const char *what)
{
	struct health_finding *f;

	if (run->failures < 2 || run->for_s < FAILING_S)
		return;
	f = health_report(h, check, VIEW_NONE, "%s for %s: %s", what, units_duration(run->for_s).s, run->why.text);
	f->lasting = run->for_s >= HEALTH_LASTING_S;
	if (run->why.class == FAIL_FULL)
		health_fix(h, f,
			   "stop whatever else fills the disk of %s, or free some MiB there; the node retries "
			   "automatically",
			   h->host->data);
	else
		health_fix(h, f, "check the disk, then run: %s fsck --repair", called());
}

static void check_backlog(struct health *h)
{
	struct health_finding *f;

	if (h->store.backlog.slowed_s < FAILING_S)
		return;
	f = health_report(
		h, HEALTH_INTAKE_SLOWED, VIEW_NONE,
		"changes have been delayed for %s, because garbage collection is behind: the journal has %s of %s",
		units_duration(h->store.backlog.slowed_s).s, units_size(h->store.backlog.bytes).s,
		units_size(h->store.backlog.bound).s);
	f->lasting = h->store.backlog.slowed_s >= HEALTH_LASTING_S;
	health_fix(h, f, "this is normal during an import or a join; otherwise check the load of disk and CPU");
}

/* Covers what precedes and follows the store's erasure. */
static void check_purging(struct health *h)
{
	if (h->status.purging.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_PURGE_FAILING, VIEW_NONE, "a purge is not finished: %s",
					 h->status.purging.text),
			   "it is retried automatically; if it waits for a node, reconnect or remove that node: %s "
			   "cluster status",
			   called());
}

static void check_housekeeping(struct health *h)
{
	struct objstore_trouble t;
	struct health_finding *f;

	objstore_trouble(h->host->store, &t);
	check_failing(h, HEALTH_COLLECTION_FAILING, &t.collector, "the space of deleted mail could not be freed");
	if (t.collector.failures == 0)
		check_failing(h, HEALTH_COLLECTION_FAILING, &t.repack, "packs could not be split or merged");
	check_backlog(h);
	check_failing(h, HEALTH_PURGE_FAILING, &t.erasure, "purged mail could not be erased");
	if (t.erasure.failures == 0)
		check_purging(h);
	if (!t.pin.owner || t.pin.for_s < OVERDUE_S)
		return;
	f = health_report(h, HEALTH_PIN_OVERDUE, view_str(t.pin.owner), "%s has been kept for %s by an unfinished %s",
			  t.pin.purge ? "purged mail" : "deleted mail on a nearly full disk",
			  units_duration(t.pin.for_s).s, t.pin.owner);
	f->lasting = t.pin.for_s >= HEALTH_LASTING_S;
	health_fix(h, f, "look for collection-failed or damage in the log; else restart the node");
}

static void check_sealing(struct health *h)
{
	if (h->status.sealing.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_SEALING_STALLED, VIEW_NONE,
					 "the sealing or unsealing of old mail is not finished: %s",
					 h->status.sealing.text),
			   "it is retried automatically; if messages cannot be read, run: %s fsck --repair", called());
	else if (h->status.label_keys.class != FAIL_NONE)
		health_fix(
			h,
			health_report(h, HEALTH_SEALING_STALLED, VIEW_NONE,
				      "the keys for bouncing sealed mail cannot be updated: %s",
				      h->status.label_keys.text),
			"it is retried automatically; check the free space and the permissions of the data directory");
}

static void check_placement(struct health *h)
{
	if (h->status.move_stalled.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_MOVE_STALLED, VIEW_NONE, "a user's mail cannot be moved: %s",
					 h->status.move_stalled.text),
			   "it is retried automatically; to see the nodes concerned: %s user where USER", called());
	if (h->status.mail_missing.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_ACCOUNT_MISSING, VIEW_NONE, "a user's mail is missing: %s",
					 h->status.mail_missing.text),
			   "run: %s backup restore USER.  Without a backup, remove the user and add the user again",
			   called());
}

static void check_redaction(struct health *h)
{
	if (h->status.redaction.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_CREDENTIALS_KEPT, VIEW_NONE,
					 "this node's files may still have other users' password hashes: %s",
					 h->status.redaction.text),
			   "check the disk and the permissions of %s, then restart the node: %s", h->host->data,
			   called_restart());
}

static void check_trace(struct health *h)
{
	struct failure why;

	if (h->host->msgtrace && msgtrace_check(h->host->msgtrace, &why) != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_TRACE_FAILING, VIEW_NONE, "the message trace cannot be written: %s",
					 why.text),
			   "check the free space and the permissions of %s", h->host->data);
}

static void check_audit(struct health *h)
{
	struct failure why;

	if (h->host->health && audit_writer_check(health_monitor_audit(h->host->health), &why) != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_AUDIT_FAILING, VIEW_NONE, "the audit log cannot be written: %s",
					 why.text),
			   "check the free space and the permissions of %s", h->host->data);
}

static void check_filters(struct health *h)
{
	const char *effect = h->status.filters_needed ? "is deferred" : "is accepted without it";

	for (unsigned i = 0; i < h->status.n_filter_faults; i++) {
		const struct node_filter_fault *fault = &h->status.filter_faults[i];

		health_fix(h,
			   health_report(h, HEALTH_FILTER_FAILING, view_str(fault->name),
					 "a content filter failed on the last message, so mail %s: %s", effect,
					 fault->why.text),
			   "check that the filter at %s runs; the next message that it checks clears this warning",
			   fault->name);
	}
}

static void check_rooms(struct health *h)
{
	const struct failure why = health_monitor_room(h->host->health);

	if (why.class != FAIL_NONE)
		health_fix(
			h,
			health_report(h, HEALTH_ROOM_FAILING, VIEW_NONE, "a room cannot answer invitations: %s",
				      why.text),
			"see room-failed in the log for the room, and remove the cause; the node retries automatically");
}

static void check_snoozing(struct health *h)
{
	const struct failure why = health_monitor_snooze(h->host->health);

	if (why.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_SNOOZE_FAILING, VIEW_NONE,
					 "snoozed mail cannot be returned to INBOX: %s", why.text),
			   "see snooze-failed in the log for the user, and remove the cause; the node retries "
			   "automatically");
}

static void check_balancers(struct health *h)
{
	const struct failure why = health_monitor_proxy(h->host->health);

	if (why.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_PROXY_FAILING, VIEW_NONE,
					 "a load balancer's connection was refused within the last 10 minutes, %s",
					 why.text),
			   "have it send the PROXY protocol, also in health checks; or exclude that address from "
			   "proxy_protocol.trusted, or that port from proxy_protocol.ports");
}

static void check_connections(struct health *h)
{
	const struct failure why = health_monitor_crowding(h->host->health);

	if (why.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_CONNECTIONS_EXHAUSTED, VIEW_NONE,
					 "connections were refused within the last 10 minutes: %s", why.text),
			   "raise that limit, or spread the clients over more servers");
}

static void check_hidden_clients(struct health *h)
{
	const struct failure why = health_monitor_hidden_client(h->host->health);
	struct conf *conf = node_host_conf(h->host);
	struct network address;

	if (why.class != FAIL_NONE && network_read(view_str(why.text), &address) &&
	    conf_trust_of(conf, &address) == CLIENT_HIDDEN)
		health_fix(
			h,
			health_report(
				h, HEALTH_CLIENT_HIDDEN, VIEW_NONE,
				"mail from %s failed SPF or DMARC; that address may be a port forwarder, which hides the real client",
				why.text),
			"give a container IPv6 or the host's network; only if the address is a mail filter or a device, add it to spam.trusted");
	conf_unref(&conf);
}

static void check_helpers(struct health *h)
{
	if (!h->status.helpers_lost && h->status.helpers.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_HELPER_FAILING, VIEW_NONE,
					 "a helper process that parses mail has failed within the last 24 hours: %s",
					 h->status.helpers.text),
			   "see helper-failed in the log; unless the machine was overloaded, report it as a bug");
}

static void check_index(struct health *h)
{
	if (h->status.is_indexing_failing)
		health_fix(h,
			   health_report(h, HEALTH_INDEX_FAILING, VIEW_NONE,
					 "some mail cannot be indexed, so searches and listings are slower"),
			   "see search-index-incomplete in the log for the user and the cause");
}

static void check_jobs(struct health *h)
{
	struct failure why;

	if (h->host->scheduler && scheduler_check(h->host->scheduler, &why) != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_JOB_DELAYED, VIEW_NONE, "background work is delayed: %s", why.text),
			   "raise the node's limit of processes (TasksMax, ulimit -u), or give it more memory");
}

static void check_time_zones(struct health *h)
{
	if (!ical_zone_is_known(VIEW("Europe/Berlin"), &h->arena))
		health_fix(h,
			   health_report(h, HEALTH_TIME_ZONES_MISSING, VIEW_NONE,
					 "this host has no time zone database, so events may be at the wrong time"),
			   "install the package tzdata, and restart the node");
}

/* No distribution updates the libraries inside the portable program. */
static void check_build_age(struct health *h)
{
	struct tm day = {};

	if (version_linked && strptime(version_linked, "%F", &day) && h->now_s - timegm(&day) > BUILD_OLD_S)
		health_fix(
			h,
			health_report(
				h, HEALTH_BUILD_OLD, VIEW_NONE,
				"this portable program was built on %s, and lacks later security updates of its libraries",
				version_linked),
			"upgrade it from a newly built tarball");
}

void health_check_node(struct health *h)
{
	if (!h->status.running)
		health_fix(h, health_report(h, HEALTH_NOT_RUNNING, VIEW_NONE, "this node is not running"),
			   "start it: %s%s", called_start(),
			   called_has_unit() ? "; if that fails, see: journalctl -u posthorn -n 5" : "");
	if (h->status.draining)
		health_fix(h, health_report(h, HEALTH_STOPPING, VIEW_NONE, "this node is being stopped"),
			   "when it has stopped, start it: %s", called_start());
	if (h->status.short_of_memory)
		health_fix(
			h,
			health_report(
				h, HEALTH_MEMORY_SHORT, VIEW_NONE,
				"clients were refused within the last 10 minutes, because the memory limit was reached"),
			"raise limits { memory } in the configuration, and reload the node");
	if (h->status.overloaded)
		health_fix(h,
			   health_report(h, HEALTH_OVERLOADED, VIEW_NONE,
					 "%s were refused within the last 10 minutes, because too many were waiting",
					 h->status.overloaded),
			   "check that the DNS resolver, content filters, identity provider and other nodes respond");
	if (h->status.provider_failing)
		health_fix(
			h,
			health_report(h, HEALTH_OAUTH_FAILING, VIEW_NONE,
				      "the last check at the identity provider failed"),
			"see token-trouble, sso-trouble or oauth-fetch-failed in the log, and check oauth { } in the configuration");
	if (h->status.push.class != FAIL_NONE)
		health_fix(h,
			   health_report(h, HEALTH_PUSH_FAILING, VIEW_NONE, "the last push messages have failed: %s",
					 h->status.push.text),
			   "see push-failed in the log; check the clock, and that this node may connect to port 443 of "
			   "other hosts");
	if (h->host->health) {
		check_snoozing(h);
		check_rooms(h);
		check_balancers(h);
		check_connections(h);
		check_hidden_clients(h);
	}
	check_filters(h);
	check_helpers(h);
	check_index(h);
	check_jobs(h);
	check_free_space(h);
	check_hold_disk(h);
	check_housekeeping(h);
	check_redaction(h);
	check_sealing(h);
	check_placement(h);
	check_trace(h);
	check_audit(h);
	if (h->host->trust)
		check_clock(h);
	check_clock_lag(h);
	check_time_zones(h);
	check_build_age(h);
	check_other_runs(h);
	check_retained(h);
	check_declined_keys(h);
	check_damage(h);
}
