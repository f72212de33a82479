/* admin/backup/saved_server.h - each server's key and configuration in the backups, for `setup --recover`.
 *
 * A server has the record `self-ID` in the table `.backup` of the system account, which laptops do not hold:
 *
 *     name      its host name
 *     backup    the time of the last backup that it was listed for, in milliseconds
 *     saved     a fingerprint in hex, a space, and an age file in base64.  Written only by that server
 *
 * (S1) The file is encrypted to the backup's public key, so no node can read it.  It holds a JSON object.
 * (S2) The fingerprint covers that key and the plaintext, and tells the server when to save again.  It confirms no
 *      guess of the configuration, because the plaintext includes the node's private key.
 * (S3) Every run changes all these records first.  They are then in that run's own packs, and a recovery finds them
 *      without downloading the mail.
 *
 * Files that the configuration names, and certificates, are not saved: an administrator in the browser can choose a new
 * backup key, but must not get at the host's files.  All calls block. */
#ifndef ADMIN_BACKUP_SAVED_SERVER_H
#define ADMIN_BACKUP_SAVED_SERVER_H

#include <jansson.h>

#include "backup/reader.h"
#include "mailbox/table.h"
#include "replicate/cluster/host.h"

/* True for the name of such a record. */
bool saved_server_is_record(struct view name);
/* True if `table` has this server's key and configuration, for whichever backup key. */
bool saved_server_is_in(const struct table_records *table, const struct node_id *id);

/* Saves this server if it has changed, and drops the records of nodes that are no longer servers.  Fails as
 * cluster_table_change does. */
enum fail saved_servers_update(struct node_host *host, const struct age_key *public, struct failure *why);
/* (S3) Lists all servers for the backup that is about to run, also those that have saved nothing. */
enum fail saved_servers_list(struct node_host *host, struct failure *why);

/* A server, as a backup has it. */
struct saved_server {
	struct node_id id;
	const char *name;
	bool is_saved; /* false: it has saved nothing for this backup key, and the members below are empty */
	struct node_key key;
	struct view private_key, overrides; /* the files `node.key` and `addresses` */
	struct view conf;                   /* the configuration file */
	bool is_conf_private;               /* other accounts could not read it */
	bool has_uploaded_certificate;
	struct view bucket; /* the address of its bucket, or empty */
	/* Arrays of HOST:PORT: all addresses at which it may answer, and those that followed from its listeners. */
	json_t *addresses, *listeners;
};

struct saved_servers {
	struct saved_server *at; /* in order of id */
	size_t n;
	struct arena arena;
};

/* Reads the servers of a run; none if an earlier release has made it.  Fails as backup_reader_read does.  Finish `out`
 * in any case. */
enum fail saved_servers_read(struct backup_reader *reader, const struct age_key *secret, struct saved_servers *out,
			     struct failure *why);
void saved_servers_finish(struct saved_servers *s);

#endif
