/* backup/sftp_host.h - checks the key of an SFTP host against the pinned fingerprint, before any login.
 *
 * libcurl is built with libssh2 or with libssh.  Only libssh2 builds have CURLOPT_SSH_HOSTKEYFUNCTION, and most libssh
 * builds lack CURLOPT_SSH_HOST_PUBLIC_KEY_SHA256.  Both call CURLOPT_SSH_KEYFUNCTION if they have a known_hosts file.
 *
 * A host has a key of each of several types, and the two libraries prefer different types.  So a key that does not
 * match may only mean that the other library pinned the fingerprint: the host is then asked for its other keys. */
#ifndef BACKUP_SFTP_HOST_H
#define BACKUP_SFTP_HOST_H

#include "backup/transfer.h"

struct sftp_host {
	struct transfer *transfer;
	char *name;         /* as in known_hosts: "HOST" or "[HOST]:PORT" */
	int known_hosts_fd; /* in memory */
	bool matched;       /* the host has presented the pinned key */
	bool mismatched;    /* in the last transfer, it presented only other keys */
};

/* Call sftp_host_finish afterwards, also after a failure. */
enum fail sftp_host_init(struct sftp_host *h, struct transfer *t, const char *url, struct failure *why);
void sftp_host_finish(struct sftp_host *h);

/* As transfer_run.  Pins the first key that is seen if the target has no fingerprint yet. */
CURLcode sftp_host_run(struct sftp_host *h);

#endif
