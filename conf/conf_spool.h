/* conf/conf_spool.h - where `sendmail` leaves mail for a node (sendmail/spool.h).
 *
 * It is no setting, so that accounts that cannot read the system's configuration find it too. */
#ifndef CONF_CONF_SPOOL_H
#define CONF_CONF_SPOOL_H

#include <limits.h>

#include "conf/conf.h"

#define CONF_SPOOL_DEFAULT "/var/spool/posthorn"

struct spool_path {
	char s[PATH_MAX];
};

/* True if `path` leads to CONF_PATH_DEFAULT.  Blocks on disk. */
bool conf_is_default_path(const char *path);
/* Returns CONF_SPOOL_DEFAULT for that file, and DATA-spool for any other.  Blocks on disk. */
struct spool_path conf_spool(const struct conf *c);

#endif
