/* services/ldap/entries.h - users, groups and contacts, read from the attributes of the common LDAP schemas. */
#ifndef SERVICES_LDAP_ENTRIES_H
#define SERVICES_LDAP_ENTRIES_H

#include "services/ldap/client.h"

#define LDAP_SNAPSHOT_MAX (512u << 20) /* bytes of memory for all entries; ours */

struct ldap_text {
	struct view text;
	struct ldap_text *next;
};

struct ldap_entry {
	enum ldap_entry_kind { ENTRY_USER, ENTRY_GROUP, ENTRY_CONTACT, ENTRY_REFERRAL } kind;
	struct view dn;       /* followed by a NUL */
	struct view key;      /* the DN, normalized */
	struct view id;       /* permanent, in hexadecimal; empty: the server gave none */
	struct view password; /* the marker of mailbox/users/ldap_link.h */
	struct view full_name;
	bool is_disabled;
	bool is_nis_alias; /* a group that stands for a line of aliases(5): its name and members may lack a domain */
	struct ldap_text *mails; /* the addresses that can be a user's name */
	struct ldap_text *aliases, *uids, *logins;
	struct ldap_text *member_keys, *member_uids, *member_addresses;
};

/* All entries that the configuration selects. */
struct ldap_snapshot {
	struct ldap_entry *at; /* by id, then key */
	size_t n, room;
	struct arena arena;
};

/* Reads a complete snapshot from one server into `out`, which must be zeroed, and finished in any case.  Blocks. */
enum fail ldap_snapshot_read(const struct conf *conf, struct ldap_failover *failover, struct ldap_snapshot *out,
			     struct failure *why);
void ldap_snapshot_finish(struct ldap_snapshot *s);

/* A password to verify, for the entry `id`, which was last seen at `dn`. */
struct ldap_credentials {
	struct view id, dn, password;
};

/* Finds the entry and binds as it.  Waits as ldap_client_run.  FAIL_REFUSED: the password is wrong, or the entry is no
 * longer an enabled user.  FAIL_LATER: no server could tell. */
enum fail ldap_entry_verify(const struct conf *conf, struct ldap_failover *failover,
			    const struct ldap_credentials *credentials, struct failure *why);

#endif
