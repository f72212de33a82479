/* admin/backup/heal.h - puts back the content of messages that an account lists and this node cannot read.  They keep
 * their mailboxes, UIDs and flags.  Calls may block for a long time. */
#ifndef ADMIN_BACKUP_HEAL_H
#define ADMIN_BACKUP_HEAL_H

#include "backup/reader.h"
#include "mailbox/unreadable.h"
#include "objstore/repair.h"
#include "replicate/cluster/host.h"

/* Adds the object to the restorer if the backup has it, and says so in *came.  Fails as backup_reader_read and
 * restorer_add do. */
enum fail backup_heal_object(struct backup_reader *backup, const struct oid *id, struct restorer *restorer, bool *came,
			     struct failure *why);

/* Fetches what the account lacks from the other nodes, or else from the backup.  `verifies`: as unreadable_find.
 * *healed: the messages that can be read again.  *left: the others; finish it in any case. */
enum fail backup_heal_account(struct node_host *h, struct backup_reader *backup, struct view user, bool verifies,
			      size_t *healed, struct unreadable_list *left, struct failure *why);

#endif
