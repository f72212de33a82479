/* conf/conf_certificate.h - which certificate is in force, as that changes while a configuration does not. */
#ifndef CONF_CONF_CERTIFICATE_H
#define CONF_CONF_CERTIFICATE_H

#include "conf/conf.h"

/* True if the node is to use its self-signed certificate, by the data directory as it is now.  Blocks on disk. */
bool conf_uses_own_certificate(const struct conf *c);

#endif
