/* import/host/postfix_route.h - follows one address through Postfix's tables, and adds the result to the plan. */
#ifndef IMPORT_HOST_POSTFIX_ROUTE_H
#define IMPORT_HOST_POSTFIX_ROUTE_H

#include "import/host/postfix_table.h"

/* In the order in which Postfix consults them. */
enum postfix_stage {
	POSTFIX_ACCESS,
	POSTFIX_RECIPIENT_CANONICAL,
	POSTFIX_CANONICAL,
	POSTFIX_VIRTUAL,
	POSTFIX_RELOCATED,
	POSTFIX_TRANSPORT,
	POSTFIX_ALIASES,
	POSTFIX_MAILBOXES,
	POSTFIX_STAGES
};

struct postfix_host {
	struct host_plan *plan;
	struct postfix_conf conf;
	bool has_main_cf;
	struct postfix_maps maps[POSTFIX_STAGES];
	const char *domain;      /* of the users that local accounts have become, or NULL */
	const char *origin;      /* myorigin, or NULL */
	const char *heir;        /* gets the virtual aliases without a domain if no local domain is imported; or NULL */
	const char *luser_relay; /* or NULL */
	GHashTable *local, *hosted; /* the sets mydestination and virtual_mailbox_domains */
	GHashTable *bypasses;       /* users whom an alias reaches past their virtual alias, by "ALIAS USER" */
	GHashTable *owners;         /* users by their value in virtual_mailbox_maps; NULL unless virtual(8) delivers */
};

/* True if the keys without a domain apply to this domain. */
bool postfix_is_own_domain(const struct postfix_host *h, enum postfix_stage stage, const char *domain);
/* Returns the user that a local account has become, or NULL. */
const struct host_user *postfix_account(const struct postfix_host *h, const char *account);
/* `name` is from host_address, and may have wildcards.  Blocks on the disk for ":include:". */
void postfix_route(struct postfix_host *h, const char *name);

#endif
