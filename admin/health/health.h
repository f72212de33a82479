/* admin/health/health.h - the one list of health checks (docs/reference/monitoring.md, "Health checks").
 *
 * `status`, `cluster status`, /metrics, the overview page and the daily mail to postmaster all show the list that
 * health_gather makes, and "All is well" means that it is empty.  To add a check, give it a name in `enum health_check`
 * and a row in `checks` (health.c), and report it from one of the functions in checks.h.  Then describe it in
 * docs/reference/monitoring.md.
 *
 * Gathering blocks on disk and on the links' loop, never on the network. */
#ifndef ADMIN_HEALTH_HEALTH_H
#define ADMIN_HEALTH_HEALTH_H

#include "admin/command_table.h"

#define HEALTH_LASTING_S 3600 /* an error or warning that is this old is mailed to postmaster; ours */

enum health_severity {
	HEALTH_ERROR,   /* mail is refused or at risk now; the only severity that changes an exit code */
	HEALTH_WARNING, /* it needs an administrator soon */
	HEALTH_ADVICE,  /* the setup could be better; never mailed */
};
#define HEALTH_SEVERITIES (HEALTH_ADVICE + 1u)

enum health_scope {
	HEALTH_OF_NODE,    /* only this node can detect it, so it reports it to its peers (node_report.h) */
	HEALTH_OF_CLUSTER, /* every node can detect it */
};

enum health_check {
	/* The node accepts no mail: these make /health fail. */
	HEALTH_DIRECTORY_DAMAGED,
	HEALTH_NOT_A_MEMBER,
	HEALTH_DATA_COPIED,
	HEALTH_DISK_FULL,
	HEALTH_WRITE_FAILED,
	/* The node. */
	HEALTH_NOT_RUNNING,
	HEALTH_STOPPING,
	HEALTH_DISK_LOW,
	HEALTH_CLOCK_JUMPED,
	HEALTH_CLOCK_BEHIND,
	HEALTH_ROLLED_BACK,
	HEALTH_MAIL_RETAINED,
	HEALTH_CLONE_RUNNING,
	HEALTH_MEMORY_SHORT,
	HEALTH_OVERLOADED,
	HEALTH_JOB_DELAYED,
	HEALTH_DATA_DAMAGED,
	HEALTH_FILE_DAMAGED,
	HEALTH_COLLECTION_FAILING,
	HEALTH_INTAKE_SLOWED,
	HEALTH_PURGE_FAILING,
	HEALTH_CREDENTIALS_KEPT,
	HEALTH_SEALING_STALLED,
	HEALTH_SEAL_CHANGE_DECLINED,
	HEALTH_PIN_OVERDUE,
	HEALTH_HOLD_DISK,
	HEALTH_HOLD_FETCH,
	HEALTH_HOLD_WAITING,
	HEALTH_BUCKET_FAILING,
	HEALTH_BUCKET_DAMAGED,
	HEALTH_BUCKET_READ_ONLY,
	HEALTH_MOVE_STALLED,
	HEALTH_ACCOUNT_MISSING,
	HEALTH_MAIL_MISSING,
	HEALTH_MAIL_INCOMPLETE,
	HEALTH_CERTIFICATE_EXPIRING,
	HEALTH_CERTIFICATE_NOT_RENEWED,
	HEALTH_CERTIFICATE_ORDER_FAILED,
	HEALTH_CERTIFICATE_NAME_MISSING,
	HEALTH_CERTIFICATE_SELF_SIGNED,
	HEALTH_CA_STORE_MISSING,
	HEALTH_BUILD_OLD,
	HEALTH_TIME_ZONES_MISSING,
	HEALTH_OAUTH_FAILING,
	HEALTH_PROXY_FAILING,
	HEALTH_CONNECTIONS_EXHAUSTED,
	HEALTH_INDEX_FAILING,
	HEALTH_CLIENT_HIDDEN,
	HEALTH_PUSH_FAILING,
	HEALTH_LDAP_FAILING,
	HEALTH_LDAP_SKIPPED,
	HEALTH_SNOOZE_FAILING,
	HEALTH_ROOM_FAILING,
	HEALTH_TRACE_FAILING,
	HEALTH_AUDIT_FAILING,
	HEALTH_FILTER_FAILING,
	HEALTH_HELPER_FAILING,
	HEALTH_BROKER_ENDED,
	HEALTH_IGNORE_UNKNOWN,
	/* Its setup. */
	HEALTH_NODE_NAME,
	HEALTH_NO_DOMAIN,
	HEALTH_NO_USER,
	HEALTH_NO_SUBMISSION,
	HEALTH_NO_CLIENT_HOST,
	HEALTH_OFFICE_NAME,
	HEALTH_RETENTION_SHORT,
	HEALTH_SETTING_SKIPPED,
	HEALTH_POSTMASTER,
	HEALTH_ALIAS,
	HEALTH_ABSENCE,
	HEALTH_COPY_TO,
	HEALTH_UNREAD,
	HEALTH_FORMER_USER,
	HEALTH_RENAME_CONFLICT,
	HEALTH_MAIL_OF_REMOVED_USER,
	HEALTH_QUOTA_TINY,
	HEALTH_PASSWORD_HASH_REFUSED,
	HEALTH_SEAL_LOCKED,
	HEALTH_SEAL_SHARED,
	HEALTH_DNS,
	HEALTH_DNS_UNKNOWN,
	HEALTH_DNS_SOURCE,
	HEALTH_DNS_STALE,
	HEALTH_DNS_PUBLISH,
	HEALTH_DNS_LIST,
	/* Outbound mail. */
	HEALTH_MAILDROP,
	HEALTH_QUEUE_HELD,
	HEALTH_QUEUE_UNDELIVERABLE,
	HEALTH_QUEUE_SPOOLED,
	HEALTH_QUEUE_STALLED,
	HEALTH_QUEUE_IN_DOUBT,
	HEALTH_QUEUE_UNREADABLE,
	HEALTH_RELAY_LOGIN,
	HEALTH_RELAY_UNREACHABLE,
	HEALTH_OLD_SERVER_LOGIN,
	HEALTH_MIGRATION_UNFINISHED,
	HEALTH_WEBHOOK_FAILING,
	HEALTH_WEBHOOK_EVENTS_DROPPED,
	/* DMARC and TLS reports. */
	HEALTH_DMARC_FAILING,
	HEALTH_TLS_FAILING,
	HEALTH_REPORTS_NOT_SENT,
	/* The cluster. */
	HEALTH_UID_REUSED,
	HEALTH_PEER_CLOCK,
	HEALTH_PEER_LOST,
	HEALTH_PEER_DISCONNECTED,
	HEALTH_UPGRADE_NEEDED,
	HEALTH_PEER_LATE,
	HEALTH_PASS_FAILING,
	HEALTH_MAIL_DEFERRED,
	HEALTH_RENUMBERING_FAILED,
	HEALTH_OFFLINE,
	HEALTH_POSTPONED,
	HEALTH_LAPTOP_OF_LEAVER,
	HEALTH_MAIL_STRANDED,
	HEALTH_SITE_MOVE_WAITING,
	HEALTH_LIMITS_DIFFER,
	HEALTH_CANNOT_RECEIVE,
	HEALTH_CANNOT_SEND,
	HEALTH_BACKUP_NONE,
	HEALTH_BACKUP_FAILED,
	HEALTH_BACKUP_LATE,
	HEALTH_BACKUP_UNPRUNED,
	HEALTH_RECOVERY_UNFINISHED,
	HEALTH_CHECKS,
};

/* A check that fails.  The texts are single lines of printable UTF-8, and live as long as the list. */
struct health_finding {
	enum health_check check; /* HEALTH_CHECKS: a peer's finding */
	const char *name;        /* "disk-low" */
	enum health_severity severity;
	enum health_scope scope;
	const char *node;    /* the peer that reported it; "": this node found it */
	const char *subject; /* the domain, route or node that it is about; or "" */
	const char *problem, *fix;
	bool lasting; /* it is known to be at least HEALTH_LASTING_S old */
};

struct health {
	struct health_finding *at; /* errors first, then warnings, then advice */
	size_t n;

	/* The checks' inputs, captured when the list was made. */
	struct node_host *host;
	struct cancel cancel;
	struct directory *directory;
	struct node_status status;
	struct node_policy policy;
	struct objstore_stats store;
	struct peer_status *peers;
	unsigned n_peers;
	int64_t now_s;
	bool background; /* no user is waiting: costly results may come from a cache */

	/* What the checks have measured, for /metrics and the overview page. */
	unsigned queued;      /* messages in the cluster's queue */
	int64_t queue_age_s;  /* of the oldest message in the cluster's queue that is due; 0: there is none */
	int64_t backup_age_s; /* of the last good backup; -1: there is none, or its age is unknown */

	size_t room;
	struct arena arena;
};

enum health_depth {
	HEALTH_SERVICE,    /* only whether the node accepts mail: cheap enough for a request without a login */
	HEALTH_OF_BUCKET,  /* only the checks of the bucket */
	HEALTH_BACKGROUND, /* all checks, for periodic use */
	HEALTH_ON_DEMAND,  /* all checks, for a waiting user; also rechecks failing DNS records */
};

/* Runs the checks.  What cannot be read is itself a finding, so this does not fail. */
void health_gather(struct node_host *host, struct cancel cancel, enum health_depth depth, struct health *out);
void health_finish(struct health *h);

const char *health_severity_name(enum health_severity s); /* "error", "warning", "advice" */

/* Returns the first error of this node other than HEALTH_NOT_RUNNING, or NULL. */
const struct health_finding *health_node_error(const struct health *h);

/* Appends two lines: the severity, the name and the problem; then the fix. */
void health_put_finding(const struct health_finding *f, const char *line_end, struct buf *out);
/* Prints the list, or that all is well. */
void health_print(struct command_ctx *ctx, const struct health *h);
/* Returns an object with name, severity, node, subject, problem and fix; or an array of these. */
json_t *health_finding_json(const struct health_finding *f);
json_t *health_json(const struct health *h);
/* Returns the problem and the fix as one string; null for NULL. */
json_t *health_sentence_json(const struct health_finding *f);

#endif
