/* main/offline/recover_conf.h - gives a new host the configuration file of a lost server.
 *
 * The file is written as it was, unless the node could not start with it here.  Then these settings change:
 *
 *     a listener on an address that this host lacks    listens on all addresses; LMTP and loopback on 127.0.0.1
 *     a Unix socket in a missing directory             is left out
 *     a missing certificate or key                     both are left out, so the node has a self-signed one
 *     `data` in a missing directory, an unknown `user` get their defaults
 *     a `name` that came from the environment          is written out
 *
 * Files of secrets and CAs stay in it even if they are missing: the node starts without them, and leaving one out would
 * change whom it trusts.  An existing file is kept.  If the result differs from the original, that is in PATH.saved. */
#ifndef MAIN_OFFLINE_RECOVER_CONF_H
#define MAIN_OFFLINE_RECOVER_CONF_H

#include "admin/backup/saved_server.h"

/* Appends a sentence to the array `notes` for each difference.  The directory of `path` must exist.  A repeated call
 * gives the same notes.  FAIL_REFUSED: the administrator must correct the file.  Blocks on disk. */
enum fail recover_conf(const char *path, const struct saved_server *server, json_t *notes, struct failure *why);

#endif
