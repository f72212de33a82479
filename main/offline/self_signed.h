/* main/offline/self_signed.h - the certificates in the data directory can be made again, so damage to them must not
 * keep the node from starting.  Files that the configuration names are the administrator's, and are never touched. */
#ifndef MAIN_OFFLINE_SELF_SIGNED_H
#define MAIN_OFFLINE_SELF_SIGNED_H

#include "conf/conf.h"

/* Removes an ACME certificate that cannot be loaded, so that a new one is ordered, and replaces such a self-signed one.
 * Logs what it does.  *conf may be replaced, as it says which files are in use; fails as conf_load.  Blocks on disk. */
enum fail own_certificate_repair(struct conf **conf, struct failure *why);

#endif
