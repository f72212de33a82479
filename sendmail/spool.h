/* sendmail/spool.h - the directory in which `sendmail` leaves mail for the node.  No program is setuid.
 *
 *     SPOOL/              0755, owned by the user of the node
 *       pickup            a socket (trigger.h)
 *       maildrop/         3733: every account can create files, which get the group of the node
 *         NAME            0640, owned by the sending account; 32 random hexadecimal digits
 *
 * (D1) The owner of a file is its sender.  A file must have one link, the group of the directory, and its own name in
 *      its first line.  So a file of another account that was linked or moved here does not count.
 * (D2) Only the node can list the directory, and names are never shown.  So not even the accounts in its group can read
 *      mail.  The sticky bit keeps accounts from removing it.
 * (D3) A file has mode 0200 until its content is durable.
 * (D4) The writer locks the file while it waits for the verdict, and scans skip locked files.
 *
 * All calls block on disk. */
#ifndef SENDMAIL_SPOOL_H
#define SENDMAIL_SPOOL_H

#include <sys/types.h>

#include "sendmail/mail.h"

#define DROP_NAME_LEN 32u
#define DROP_LIST_MAX 200000u /* files in one listing; ours */

struct drop_name {
	char s[DROP_NAME_LEN + 1];
};

/* Creates the spool unless it exists.  Root gives it to `user`. */
enum fail drop_create(const char *spool, const char *user, struct failure *why);

/* Stores the message durably.  *lock is a descriptor for the caller to close (D4). */
enum fail drop_write(const char *spool, const struct drop_mail *m, struct drop_name *name, int *lock,
		     struct failure *why);

/* The remaining calls are for root and the user of the node. */

/* Opens the directory of the files.  FAIL_NOTFOUND: there is none.  FAIL_REFUSED: its owner or mode is wrong. */
enum fail drop_open(const char *spool, int *directory, struct failure *why);

struct drop_file {
	struct drop_name name;
	uid_t owner;
	bool is_complete;   /* (D3) */
	int64_t written_ms; /* since 1970 */
	uint64_t size;
};

/* False if `name` is no valid name, or there is no such file. */
bool drop_find(int directory, struct view name, struct drop_file *out);
/* Lists the files, oldest first; *out is for mem_free. */
enum fail drop_list(int directory, struct drop_file **out, size_t *n, struct failure *why);
/* Returns the id of the message in the queue and the trace, which does not reveal the name (D2). */
struct drop_name drop_id(const struct drop_file *file);

enum drop_reading { DROP_WHOLE, DROP_UNLESS_LOCKED, DROP_ENVELOPE };

/* Reads the file into the unbounded `bytes`, and parses it into `m`.  FAIL_NOTFOUND: it is gone, or is skipped by (D4).
 * FAIL_CORRUPT: it is no mail. */
enum fail drop_read(int directory, const struct drop_file *file, enum drop_reading how, struct buf *bytes,
		    struct drop_mail *m, struct failure *why);
/* Removes the file durably. */
enum fail drop_remove(int directory, const struct drop_file *file, struct failure *why);

#endif
