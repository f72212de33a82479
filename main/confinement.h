/* main/confinement.h - what a serving node may reach (docs/security.md, "Confinement").
 *
 * The node writes to its data directory and reads system files.  Its broker (lib/confine/broker.h) does the rest:
 *
 * (C1) It copies the configuration file, and the files that this names now or named at the start.  So a reload sees
 *      new paths and replaced files.  The node can change neither the configuration nor a symbolic link.
 * (C2) It stores and reads backups in a directory or git repository of this host (backup/proxy.h).
 * (C3) It removes the Unix sockets of the listeners. */
#ifndef MAIN_CONFINEMENT_H
#define MAIN_CONFINEMENT_H

#include "conf/conf.h"

/* Confines the process as far as the kernel can, and logs what it cannot.  Call it after dropping privileges, and
 * before any thread starts.  Fails if the broker cannot be started. */
enum fail confinement_enter(const struct conf *conf, struct failure *why);
/* Removes the Unix socket of a listener.  Blocks. */
void confinement_unlink_socket(const char *path);
/* Ends the broker. */
void confinement_finish(void);

#endif
