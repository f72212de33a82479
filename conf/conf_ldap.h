/* conf/conf_ldap.h - the values of the section `ldap` (struct conf_ldap in conf.h). */
#ifndef CONF_CONF_LDAP_H
#define CONF_CONF_LDAP_H

#include "conf/conf.h"
#include "conf/conf_text.h"
#include "lib/net/host_port.h"

#define CONF_LDAP_ATTRIBUTES_MAX 16u /* in alias_attributes; ours */

/* The defaults fit OpenLDAP, 389 Directory Server, FreeIPA, Active Directory and authentik.  authentik chooses
 * between users and groups by the last class in a filter, so it must know that one. */
#define CONF_LDAP_USERS "(&(objectClass=person)(mail=*))"
#define CONF_LDAP_GROUPS                                                                                               \
	"(|(objectClass=nisMailAlias)(objectClass=group)(objectClass=groupOfNames)"                                    \
	"(objectClass=groupOfUniqueNames)(objectClass=posixGroup))"
#define CONF_LDAP_ALIASES "{proxyAddresses, mailAlternateAddress, mailLocalAddress, mailAlias}"

struct conf_ldap_server {
	const char *url;
	struct host_port address;
	bool is_ldaps, is_loopback;
};

/* These parse a setting.  FAIL_REFUSED: its value is invalid. */

/* `url` and `alias_attributes`. */
enum fail conf_ldap_take_list(struct conf_ldap *c, const struct conf_setting *s, struct arena *arena,
			      struct failure *why);
/* A DN, a filter or the name of an attribute, according to the key.  *out is NULL for `off`, where the key has that. */
enum fail conf_ldap_take_text(const struct conf_setting *s, struct arena *arena, const char **out, struct failure *why);

/* True if the section is complete enough to be used. */
bool conf_ldap_is_on(const struct conf *conf);
/* Appends the password of `bind_dn`, if there is one.  Blocks on disk.  FAIL_LATER: its file cannot be read. */
enum fail conf_ldap_secret(const struct conf *conf, struct buf *out, struct failure *why);

#endif
