#include "admin/health/health.h"

#include <assert.h>
#include <stdarg.h>

#include "admin/health/checks.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"

#include "lib/base/banned.h"

#define SENTENCE_MAX 800u /* bytes; with its prefix, a line of the daily mail stays below RFC 5322's 998 */
#define SUBJECTS_MAX 20u  /* findings of one check that are listed; the rest is counted */

static const struct {
	const char *name;
	enum health_severity severity;
	enum health_scope scope;
} checks[HEALTH_CHECKS] = {
	[HEALTH_DIRECTORY_DAMAGED] = { "directory-damaged", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_NOT_A_MEMBER] = { "not-a-member", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_DATA_COPIED] = { "data-copied", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_DISK_FULL] = { "disk-full", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_WRITE_FAILED] = { "write-failed", HEALTH_ERROR, HEALTH_OF_NODE },

	[HEALTH_NOT_RUNNING] = { "not-running", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_STOPPING] = { "stopping", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_DISK_LOW] = { "disk-low", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CLOCK_BEHIND] = { "clock-behind", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CLOCK_JUMPED] = { "clock-jumped", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_ROLLED_BACK] = { "rolled-back", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_MAIL_RETAINED] = { "mail-retained", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CLONE_RUNNING] = { "clone-running", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_MEMORY_SHORT] = { "memory-short", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_OVERLOADED] = { "overloaded", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_JOB_DELAYED] = { "job-delayed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_DATA_DAMAGED] = { "data-damaged", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_FILE_DAMAGED] = { "file-damaged", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_COLLECTION_FAILING] = { "collection-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_INTAKE_SLOWED] = { "intake-slowed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_PURGE_FAILING] = { "purge-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CREDENTIALS_KEPT] = { "credentials-not-erased", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_SEALING_STALLED] = { "sealing-stalled", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_SEAL_CHANGE_DECLINED] = { "seal-change-declined", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_PIN_OVERDUE] = { "pin-overdue", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_HOLD_DISK] = { "hold-disk-exceeded", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_HOLD_FETCH] = { "hold-fetch-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_HOLD_WAITING] = { "hold-waiting", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_BUCKET_FAILING] = { "bucket-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_BUCKET_DAMAGED] = { "bucket-damaged", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_BUCKET_READ_ONLY] = { "bucket-read-only", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_MOVE_STALLED] = { "move-stalled", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_ACCOUNT_MISSING] = { "account-missing", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_MAIL_MISSING] = { "mail-missing", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_MAIL_INCOMPLETE] = { "mail-incomplete", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CERTIFICATE_EXPIRING] = { "certificate-expiring", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_CERTIFICATE_NOT_RENEWED] = { "certificate-not-renewed", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_CERTIFICATE_ORDER_FAILED] = { "certificate-order-failed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CERTIFICATE_NAME_MISSING] = { "certificate-name-missing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CERTIFICATE_SELF_SIGNED] = { "certificate-self-signed", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_CA_STORE_MISSING] = { "ca-store-missing", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_BUILD_OLD] = { "build-old", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_TIME_ZONES_MISSING] = { "time-zones-missing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_OAUTH_FAILING] = { "oauth-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CLIENT_HIDDEN] = { "client-address-hidden", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_PROXY_FAILING] = { "proxy-header-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_CONNECTIONS_EXHAUSTED] = { "connections-exhausted", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_INDEX_FAILING] = { "index-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_PUSH_FAILING] = { "push-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_LDAP_FAILING] = { "ldap-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_LDAP_SKIPPED] = { "ldap-skipped", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_ROOM_FAILING] = { "room-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_SNOOZE_FAILING] = { "snooze-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_TRACE_FAILING] = { "trace-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_HELPER_FAILING] = { "helper-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_BROKER_ENDED] = { "broker-ended", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_AUDIT_FAILING] = { "audit-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_FILTER_FAILING] = { "filter-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_IGNORE_UNKNOWN] = { "ignore-unknown", HEALTH_ADVICE, HEALTH_OF_NODE },

	/* Not reported to peers: a node with the same name would mistake it for its own finding. */
	[HEALTH_NODE_NAME] = { "node-name", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_NO_DOMAIN] = { "no-domain", HEALTH_ADVICE, HEALTH_OF_CLUSTER },
	[HEALTH_NO_USER] = { "no-user", HEALTH_ADVICE, HEALTH_OF_CLUSTER },
	[HEALTH_NO_SUBMISSION] = { "no-submission", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_NO_CLIENT_HOST] = { "no-client-host", HEALTH_ADVICE, HEALTH_OF_CLUSTER },
	[HEALTH_OFFICE_NAME] = { "office-name", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_RETENTION_SHORT] = { "retention-short", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_SETTING_SKIPPED] = { "setting-skipped", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_POSTMASTER] = { "postmaster", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_COPY_TO] = { "copy-to", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_UNREAD] = { "unread", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_FORMER_USER] = { "former-user", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_ABSENCE] = { "absence", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_ALIAS] = { "alias", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_RENAME_CONFLICT] = { "rename-conflict", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_MAIL_OF_REMOVED_USER] = { "mail-of-removed-user", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUOTA_TINY] = { "quota-tiny", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_PASSWORD_HASH_REFUSED] = { "password-hash-refused", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_SEAL_LOCKED] = { "seal-locked", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_SEAL_SHARED] = { "seal-shared", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_DNS] = { "dns", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_DNS_UNKNOWN] = { "dns-unknown", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_DNS_SOURCE] = { "dns-source", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_DNS_STALE] = { "dns-stale", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_DNS_PUBLISH] = { "dns-publish", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_DNS_LIST] = { "dns-list", HEALTH_WARNING, HEALTH_OF_NODE },

	[HEALTH_MAILDROP] = { "maildrop", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_QUEUE_HELD] = { "queue-held", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUEUE_UNDELIVERABLE] = { "queue-undeliverable", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUEUE_SPOOLED] = { "queue-spooled", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUEUE_STALLED] = { "queue-stalled", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUEUE_IN_DOUBT] = { "queue-in-doubt", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_QUEUE_UNREADABLE] = { "queue-unreadable", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_RELAY_LOGIN] = { "relay-login", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_RELAY_UNREACHABLE] = { "relay-unreachable", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_OLD_SERVER_LOGIN] = { "old-server-login", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_MIGRATION_UNFINISHED] = { "migration-unfinished", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_WEBHOOK_FAILING] = { "webhook-failing", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_WEBHOOK_EVENTS_DROPPED] = { "webhook-events-dropped", HEALTH_WARNING, HEALTH_OF_NODE },

	[HEALTH_DMARC_FAILING] = { "dmarc-failing", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_TLS_FAILING] = { "tls-failing", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_REPORTS_NOT_SENT] = { "reports-not-sent", HEALTH_WARNING, HEALTH_OF_NODE },

	[HEALTH_UID_REUSED] = { "uid-reused", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_PEER_CLOCK] = { "peer-clock", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_PEER_LOST] = { "peer-lost", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_PEER_DISCONNECTED] = { "peer-disconnected", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_UPGRADE_NEEDED] = { "upgrade-needed", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_PEER_LATE] = { "peer-late", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_PASS_FAILING] = { "pass-failing", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_MAIL_DEFERRED] = { "mail-deferred", HEALTH_ERROR, HEALTH_OF_NODE },
	[HEALTH_RENUMBERING_FAILED] = { "renumbering-failed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_OFFLINE] = { "offline", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_POSTPONED] = { "changes-postponed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_LAPTOP_OF_LEAVER] = { "laptop-of-leaver", HEALTH_ADVICE, HEALTH_OF_CLUSTER },
	[HEALTH_MAIL_STRANDED] = { "mail-stranded", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_SITE_MOVE_WAITING] = { "site-move-waiting", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_LIMITS_DIFFER] = { "limits-differ", HEALTH_WARNING, HEALTH_OF_CLUSTER },
	[HEALTH_CANNOT_RECEIVE] = { "cannot-receive", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_CANNOT_SEND] = { "cannot-send", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_BACKUP_NONE] = { "backup-none", HEALTH_ADVICE, HEALTH_OF_CLUSTER },
	[HEALTH_BACKUP_FAILED] = { "backup-failed", HEALTH_WARNING, HEALTH_OF_NODE },
	[HEALTH_BACKUP_LATE] = { "backup-late", HEALTH_ERROR, HEALTH_OF_CLUSTER },
	[HEALTH_BACKUP_UNPRUNED] = { "backup-unpruned", HEALTH_ADVICE, HEALTH_OF_NODE },
	[HEALTH_RECOVERY_UNFINISHED] = { "recovery-unfinished", HEALTH_ADVICE, HEALTH_OF_NODE },
};

/* These need the directory of domains, users and nodes. */
static void (*const directory_checks[])(struct health *h) = {
	health_check_setup,     health_check_directory, health_check_queue,     health_check_relays,
	health_check_maildrop,  health_check_migration, health_check_peers,     health_check_backups,
	health_check_dns,       health_check_webhooks,  health_check_reports,   health_check_dns_upkeep,
	health_check_sealing,   health_check_missing,   health_check_late_mail, health_check_abilities,
	health_check_site_move,
};

const char *health_severity_name(enum health_severity s)
{
	static const char *const names[HEALTH_SEVERITIES] = { "error", "warning", "advice" };

	return names[s];
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

/* Findings quote other servers and the DNS, and end up on terminals and in mail, so they are sanitized. */
static const char *keep_plain(struct health *h, struct view text)
{
	struct buf plain;
	const char *kept;

	buf_init(&plain, SENTENCE_MAX);
	printable_put(&plain, view_sub(text, 0, SENTENCE_MAX));
	kept = arena_str(&h->arena, buf_view(&plain));
	buf_finish(&plain);
	return kept;
}

static __attribute__((format(printf, 2, 0))) const char *keep_formatted(struct health *h, const char *fmt, va_list args)
{
	char text[SENTENCE_MAX];

	(void)vsnprintf(text, sizeof(text), fmt, args);
	return keep_plain(h, view_str(text));
}

static void begin_list(struct health *h)
{
	h->n = 0;
	h->room = 8;
	h->at = mem_array(h->room, sizeof(h->at[0]));
}

static struct health_finding *append(struct health *h)
{
	if (h->n == h->room) {
		h->room *= 2;
		h->at = mem_grow(h->at, h->room, sizeof(h->at[0]));
	}
	return &h->at[h->n++];
}

struct health_finding *health_report(struct health *h, enum health_check check, struct view subject, const char *fmt,
				     ...)
{
	struct health_finding *f = append(h);
	va_list args;

	*f = (struct health_finding){ .check = check,
				      .name = checks[check].name,
				      .severity = checks[check].severity,
				      .scope = checks[check].scope,
				      .node = "",
				      .subject = keep_plain(h, subject) };
	va_start(args, fmt);
	f->problem = keep_formatted(h, fmt, args);
	va_end(args);
	return f;
}

void health_fix(struct health *h, struct health_finding *f, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	f->fix = keep_formatted(h, fmt, args);
	va_end(args);
}

static const char *keep_member(struct health *h, const json_t *object, const char *key)
{
	return keep_plain(h, json_get_text(object, key));
}

void health_adopt(struct health *h, const char *peer, const json_t *finding)
{
	*append(h) = (struct health_finding){ .check = HEALTH_CHECKS,
					      .name = keep_member(h, finding, "name"),
					      .severity = HEALTH_WARNING,
					      .scope = HEALTH_OF_CLUSTER,
					      .node = keep_plain(h, view_str(peer)),
					      .subject = keep_member(h, finding, "subject"),
					      .problem = keep_member(h, finding, "problem"),
					      .fix = keep_member(h, finding, "fix"),
					      .lasting = json_get_bool(finding, "lasting") };
}

bool health_json_is(const json_t *finding, enum health_check check, const char *subject)
{
	return strcmp(json_get_string(finding, "name"), checks[check].name) == 0 &&
	       strcmp(json_get_string(finding, "subject"), subject) == 0;
}

/* Gathering. ------------------------------------------------------------------------------------------------------- */

bool health_is_ignored(const struct node_policy *p, enum health_check check)
{
	for (unsigned i = 0; i < p->n_ignored && checks[check].severity != HEALTH_ERROR; i++)
		if (view_equal_nocase(view_str(p->ignored[i]), view_str(checks[check].name)))
			return true;
	return false;
}

static void check_ignored_names(struct health *h)
{
	for (unsigned i = 0; i < h->policy.n_ignored; i++) {
		struct view name = view_str(h->policy.ignored[i]);
		bool known = false;

		for (unsigned c = 0; c < HEALTH_CHECKS && !known; c++)
			known = checks[c].severity != HEALTH_ERROR && view_equal_nocase(name, view_str(checks[c].name));
		if (!known)
			health_fix(
				h,
				health_report(h, HEALTH_IGNORE_UNKNOWN, name,
					      "health { ignore } names '%.*s', which is not a warning or advice",
					      VIEW_FMT(name)),
				"correct the name; errors cannot be ignored.  To see where it is set: %s config list",
				called());
	}
}

/* Drops ignored findings, caps the number per check, and sorts the rest by severity. */
static void arrange(struct health *h)
{
	struct health_finding *all = h->at;
	unsigned total[HEALTH_CHECKS + 1] = { 0 }, seen[HEALTH_CHECKS + 1] = { 0 };
	size_t n = h->n;

	begin_list(h);
	for (size_t i = 0; i < n; i++)
		total[all[i].check]++;
	for (unsigned severity = 0; severity < HEALTH_SEVERITIES; severity++) {
		for (const struct health_finding *f = all; f < all + n; f++) {
			bool own = f->check != HEALTH_CHECKS;
			bool is_ignored = own && f->severity != HEALTH_ERROR && health_is_ignored(&h->policy, f->check);

			assert(f->fix);
			if (f->severity != severity || is_ignored)
				continue;
			if (!own || ++seen[f->check] <= SUBJECTS_MAX)
				*append(h) = *f;
			else if (seen[f->check] == SUBJECTS_MAX + 1)
				health_fix(h,
					   health_report(h, f->check, VIEW("…"), "%u more of this kind are not listed",
							 total[f->check] - SUBJECTS_MAX),
					   "fix those above, and the next ones appear");
		}
	}
	mem_free(all);
}

bool health_is_laptop(const struct health *h)
{
	struct directory_node self;

	return directory_node(h->directory, identity_id(h->host->identity), &self) && self.n_grants > 0;
}

bool health_has_left(const struct health *h)
{
	struct directory_node self;

	return directory_node(h->directory, identity_id(h->host->identity), &self) && self.left;
}

void health_gather(struct node_host *host, struct cancel cancel, enum health_depth depth, struct health *out)
{
	size_t n_nodes;

	*out = (struct health){ .host = host,
				.cancel = cancel,
				.directory = host->directory(host),
				.now_s = clock_unix_s(host->clock),
				.background = depth != HEALTH_ON_DEMAND };
	arena_init(&out->arena);
	begin_list(out);
	host->status(host, &out->status);
	host->policy(host, &out->policy);
	objstore_stats(host->store, &out->store);
	n_nodes = directory_count(out->directory, DIRECTORY_NODES);
	out->peers = arena_alloc(&out->arena, (n_nodes + 1) * sizeof(out->peers[0]));
	out->n_peers = host->peers && n_nodes > 0 ? host->peers(host, out->peers, (unsigned)n_nodes) : 0;
	(depth == HEALTH_OF_BUCKET ? health_check_bucket : health_check_service)(out);
	if (depth >= HEALTH_BACKGROUND) {
		health_check_node(out);
		health_check_bucket(out);
		health_check_ldap(out);
		health_check_certificate(out);
		health_check_office_name(out);
		check_ignored_names(out);
		for (size_t i = 0; i < sizeof(directory_checks) / sizeof(directory_checks[0]) && !host->damage; i++)
			directory_checks[i](out);
	}
	arrange(out);
}

void health_finish(struct health *h)
{
	directory_unref(&h->directory);
	conf_unref(&h->policy.conf);
	mem_free(h->at);
	arena_finish(&h->arena);
}

const struct health_finding *health_node_error(const struct health *h)
{
	for (size_t i = 0; i < h->n; i++)
		if (h->at[i].severity == HEALTH_ERROR && h->at[i].scope == HEALTH_OF_NODE &&
		    h->at[i].check != HEALTH_NOT_RUNNING)
			return &h->at[i];
	return NULL;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

void health_put_finding(const struct health_finding *f, const char *line_end, struct buf *out)
{
	buf_printf(out, "%s [%s]%s%s: %s%s", health_severity_name(f->severity), f->name, f->node[0] ? " on " : "",
		   f->node, f->problem, line_end);
	buf_printf(out, "  fix: %s%s", f->fix, line_end);
}

void health_print(struct command_ctx *ctx, const struct health *h)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < h->n; i++)
		health_put_finding(&h->at[i], "\n", &text);
	if (h->n == 0)
		buf_puts(&text, "All is well with this node.\n");
	ctx->out(ctx, buf_view(&text));
	buf_finish(&text);
}

json_t *health_finding_json(const struct health_finding *f)
{
	return json_pack("{s:s, s:s, s:o, s:o, s:s, s:s}", "name", f->name, "severity",
			 health_severity_name(f->severity), "node", json_make_optional(view_str(f->node)), "subject",
			 json_make_optional(view_str(f->subject)), "problem", f->problem, "fix", f->fix);
}

json_t *health_json(const struct health *h)
{
	json_t *array = json_array();

	for (size_t i = 0; i < h->n; i++)
		(void)json_array_append_new(array, health_finding_json(&h->at[i]));
	return array;
}

json_t *health_sentence_json(const struct health_finding *f)
{
	return f ? json_sprintf("%s; %s", f->problem, f->fix) : json_null();
}
