/* admin/health/monitor.h - runs the health checks of a serving node every few seconds.
 *
 * The monitor publishes this node's errors and warnings to its peers (node_report.h), and mails the persistent ones to
 * postmaster (mail.h). */
#ifndef ADMIN_HEALTH_MONITOR_H
#define ADMIN_HEALTH_MONITOR_H

#include "replicate/cluster/host.h"

struct audit_writer;
struct dns_upkeep;
struct dns_watch;
struct health_directory_cache;
struct health_queue_cache;
struct home;
struct site_move_job;
struct office_watch;
struct webhook_events;
struct health_reports_cache;

/* Sets host->health and adds its jobs, before the scheduler starts. */
void health_monitor_create(struct node_host *host);
/* Runs the checks at once, because the configuration has changed.  Does not block. */
void health_monitor_wake(struct health_monitor *m);
/* Frees the monitor.  Call it after scheduler_stop, once no thread is in health_gather. */
void health_monitor_destroy(struct health_monitor **m);

/* Return the caches of the expensive checks; the monitor keeps ownership. */
struct dns_watch *health_monitor_dns(struct health_monitor *m);
struct dns_upkeep *health_monitor_dns_upkeep(struct health_monitor *m);
struct office_watch *health_monitor_office(struct health_monitor *m);
struct health_queue_cache *health_monitor_queue(struct health_monitor *m);
struct health_reports_cache *health_monitor_reports(struct health_monitor *m);
struct health_directory_cache *health_monitor_directory(struct health_monitor *m);
/* Returns the source of events for webhooks, which the monitor starts and owns. */
struct webhook_events *health_monitor_webhooks(struct health_monitor *m);
/* The same for the writer of the audit log. */
struct audit_writer *health_monitor_audit(struct health_monitor *m);
/* The same for the job that moves the site. */
struct site_move_job *health_monitor_site_move(struct health_monitor *m);
/* Reports an account's new state, which may change the webhooks.  Does not block. */
void health_monitor_note_account(struct health_monitor *m, struct view user, const struct home *h);

/* The result of this node's last backup or backup verification. */
struct backup_outcome {
	struct failure failure; /* FAIL_NONE: success */
	int64_t good_s;         /* Unix time of the last good backup before it; another one clears the failure */
	unsigned overdue;       /* as in struct backup_result */
	int64_t made_s;         /* Unix time of the backup that counted them */
};

/* Set and get that result.  Any thread. */
void health_monitor_note_backup(struct health_monitor *m, const struct backup_outcome *outcome);
struct backup_outcome health_monitor_backup(struct health_monitor *m);

/* Notes a lasting failure to return snoozed mail.  It expires after a minute, so each retry notes it.  Any thread. */
void health_monitor_note_snooze(struct health_monitor *m, const struct failure *why);
/* Returns that failure; its class is FAIL_NONE if there is none.  Any thread. */
struct failure health_monitor_snooze(struct health_monitor *m);

/* The same for a room that cannot answer its invitations. */
void health_monitor_note_room(struct health_monitor *m, const struct failure *why);
struct failure health_monitor_room(struct health_monitor *m);

/* The same for a load balancer's connection without a valid PROXY header.  It expires after 10 minutes. */
void health_monitor_note_proxy(struct health_monitor *m, const struct failure *why);
struct failure health_monitor_proxy(struct health_monitor *m);

/* The same for a connection that was refused because the node has too many.  It expires after 10 minutes. */
void health_monitor_note_crowding(struct health_monitor *m, const struct failure *why);
struct failure health_monitor_crowding(struct health_monitor *m);

/* The same for mail that failed SPF or DMARC behind a port forwarder, whose address is the text.  It expires after 6
 * hours, which outlasts the pause between a sender's retries. */
void health_monitor_note_hidden_client(struct health_monitor *m, const struct failure *why);
struct failure health_monitor_hidden_client(struct health_monitor *m);

#endif
