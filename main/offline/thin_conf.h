/* main/offline/thin_conf.h - adds the section `hold` to a configuration file, for `cluster join --thin`.
 *
 * The file stays open during the join, because the process gives up root in between, and a failed join must leave the
 * file as it was. */
#ifndef MAIN_OFFLINE_THIN_CONF_H
#define MAIN_OFFLINE_THIN_CONF_H

#include <sys/types.h>

#include "conf/conf.h"

struct thin_conf {
	int fd;    /* -1: the file was not changed */
	off_t len; /* bytes that it had */
};

/* Appends an empty section, unless `conf` has one.  FAIL_REFUSED: the administrator must add it. */
enum fail thin_conf_add(const struct conf *conf, struct thin_conf *out, struct failure *why);
/* Closes the file; without `keep`, removes the section first. */
void thin_conf_finish(struct thin_conf *t, bool keep);

#endif
