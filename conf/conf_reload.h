/* conf/conf_reload.h - which configuration changes a running node cannot apply. */
#ifndef CONF_CONF_RELOAD_H
#define CONF_CONF_RELOAD_H

#include "conf/conf.h"

/* True if `next` differs from `began` in a key that is read only at startup.  Does not block. */
bool conf_needs_restart(const struct conf *began, const struct conf *next);

#endif
