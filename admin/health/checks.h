/* admin/health/checks.h - the functions that run health checks, and how they report.  Private to admin/. */
#ifndef ADMIN_HEALTH_CHECKS_H
#define ADMIN_HEALTH_CHECKS_H

#include "admin/health/health.h"

/* Adds a finding, with a sentence that says what is wrong.  `subject` distinguishes findings of one check, and may be
 * empty.  The result is valid until the next call; pass it to health_fix. */
struct health_finding *health_report(struct health *h, enum health_check check, struct view subject, const char *fmt,
				     ...) __attribute__((format(printf, 4, 5)));
/* Sets the finding's suggested fix. */
void health_fix(struct health *h, struct health_finding *f, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Adds what a peer has reported in health_finding_json's form, with `lasting`.  Its errors are warnings here. */
void health_adopt(struct health *h, const char *peer, const json_t *finding);
/* True if a finding in that form is of this check and subject. */
bool health_json_is(const json_t *finding, enum health_check check, const char *subject);
/* True if the configuration disables the check. */
bool health_is_ignored(const struct node_policy *p, enum health_check check);
/* True if this node is limited to some users. */
bool health_is_laptop(const struct health *h);
/* True if this node has left the cluster, or its directory has its removal. */
bool health_has_left(const struct health *h);
/* True if the default route has a relay, or cannot be read.  Blocks. */
bool health_may_use_relay(struct node_host *host);

void health_check_service(struct health *h); /* node.c */
void health_check_node(struct health *h);
void health_check_certificate(struct health *h); /* certificate.c */
void health_check_office_name(struct health *h); /* office_name.c */
void health_check_bucket(struct health *h);      /* bucket.c */
void health_check_setup(struct health *h);       /* setup.c */
void health_check_directory(struct health *h);   /* directory.c */
void health_check_dns(struct health *h);         /* dns.c */
void health_check_dns_upkeep(struct health *h);
void health_check_queue(struct health *h); /* queue.c */
void health_check_relays(struct health *h);
void health_check_maildrop(struct health *h);  /* maildrop.c */
void health_check_reports(struct health *h);   /* reports.c */
void health_check_webhooks(struct health *h);  /* webhooks.c */
void health_check_migration(struct health *h); /* gradual_migration.c */
void health_check_missing(struct health *h);   /* missing.c */
void health_check_late_mail(struct health *h); /* late_mail.c */
void health_check_sealing(struct health *h);   /* sealing.c */
void health_check_ldap(struct health *h);      /* ldap.c */
void health_check_peers(struct health *h);     /* cluster.c */
void health_check_abilities(struct health *h); /* abilities.c; after health_check_queue */
void health_check_site_move(struct health *h); /* site_move.c */
void health_check_backups(struct health *h);   /* backup.c */

/* Reports those of `names`, separated by spaces, that the administrator's own certificate lacks. */
void health_check_web_hosts(struct health *h, struct view names);

#endif
