/* import/sources/source.h - import sources: readers for the mail stores of other servers and clients.
 *
 * A source yields its mailboxes one at a time, and for each its messages.  Reading modifies nothing, and the source
 * server may keep running.  Calls block on the disk or the network; one source belongs to one thread at a time.
 *
 *     while ((error = import_source_next_mailbox(source, &mailbox, why)) == FAIL_NONE)
 *             while ((error = import_source_next_message(source, &message, why)) == FAIL_NONE)
 *                     … import_source_read(source, &message, &bytes, why), if it is wanted
 *
 * If a call fails with anything but FAIL_NOTFOUND, `why` names the file; the next call continues after that file. */
#ifndef IMPORT_SOURCES_SOURCE_H
#define IMPORT_SOURCES_SOURCE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "mailbox/message.h"

struct import_source_mailbox {
	struct view name;        /* UTF-8, '/' between levels, INBOX in capitals; unique in the source */
	uint32_t uidvalidity;    /* 0: the source has none, or has lost its UIDs: no message has one */
	uint32_t uidnext;        /* above all UIDs that the source ever assigned; 0: unknown */
	struct view special_use; /* "\\Sent" and the like (RFC 6154 2); empty: none */
	bool subscribed;         /* true if the source has no subscription data */
	uint64_t messages;       /* the number that import_source_next_message yields, unless some vanish */
	struct view note;        /* a notice for the user, such as why UIDs are not kept; usually empty */
	bool is_asked;           /* the opened path is this mailbox itself, not a container of it */
};

/* A special use that the old server's configuration assigns. */
struct import_role {
	const char *mailbox, *special_use;
	const struct import_role *next;
};

struct import_source_message {
	struct view key;      /* its permanent identifier in this source mailbox */
	uint32_t uid;         /* ascending; 0: none yet, and none for the messages after it */
	int64_t date;         /* INTERNALDATE, seconds since 1970 */
	unsigned flags;       /* of enum message_flag */
	struct view keywords; /* separated by spaces; each passes keyword_is_valid */
	uint64_t size;        /* bytes with CRLF; 0: not known before it is read */
	uint64_t at;          /* private to the source */
};

/* The methods of a source; `struct import_source` is the first member of the implementation's struct. */
struct import_source;
struct import_source_ops {
	enum fail (*next_mailbox)(struct import_source *s, struct import_source_mailbox *out, struct failure *why);
	enum fail (*next_message)(struct import_source *s, struct import_source_message *out, struct failure *why);
	enum fail (*read)(struct import_source *s, const struct import_source_message *m, struct buf *out,
			  struct failure *why);
	bool (*name)(const struct import_source *s, size_t i, struct view *out);
	void (*close)(struct import_source *s); /* frees it */
};
struct import_source {
	const struct import_source_ops *reader;
	const struct skipped_files *skipped; /* the files that are left out (skipped.h); NULL: it reads no files */
};

/* Returns the next mailbox, INBOX first.  Views live until the next call.  FAIL_NOTFOUND: there are no more. */
enum fail import_source_next_mailbox(struct import_source *s, struct import_source_mailbox *out, struct failure *why);
/* Returns the next message of the current mailbox, in order of UID, or as the source server would show them.  `key`
 * lives until the next mailbox, `keywords` until the next message.  FAIL_NOTFOUND: there are no more. */
enum fail import_source_next_message(struct import_source *s, struct import_source_message *out, struct failure *why);
/* Appends the content of a message of the current mailbox, with CRLF line ends.  FAIL_NOTFOUND: it was deleted
 * meanwhile.  FAIL_CONFLICT: the file was rewritten since it was listed; open the source again.  FAIL_REFUSED: longer
 * than out->max, or in an unsupported compression format. */
enum fail import_source_read(struct import_source *s, const struct import_source_message *m, struct buf *out,
			     struct failure *why);
/* Returns the name of the mailbox at index `i`.  False: `i` is out of range. */
bool import_source_mailbox_name(const struct import_source *s, size_t i, struct view *out);
/* Appends the local name for a mailbox that is imported into `folder`, which may be empty.  Mailboxes go below that
 * folder; INBOX, or a file named explicitly, becomes the folder. */
void import_source_put_target(const struct import_source_mailbox *m, struct view folder, struct buf *out);
void import_source_close(struct import_source **s); /* takes NULL */

/* Opens a user's Maildir in any layout, or the home directory that contains it.  FAIL_NOTFOUND: there is none. */
enum fail import_source_open_maildir(const char *path, struct import_source **out, struct failure *why);
/* Opens mbox files, or directories of them.  A file in /var/mail is INBOX, and any other is named after its file; but
 * messages from Google Takeout go into the mailboxes that their labels name.  FAIL_NOTFOUND: a path does not exist.
 * FAIL_REFUSED: a file is not an mbox. */
enum fail import_source_open_mbox(const char *const *paths, size_t n, struct import_source **out, struct failure *why);
/* Opens a directory with one file per message; subdirectories are mailboxes too (eml_find.h).  FAIL_NOTFOUND: it does
 * not exist, or has no message.  FAIL_REFUSED: it is neither a directory nor an archive. */
enum fail import_source_open_eml(const char *path, struct import_source **out, struct failure *why);
/* Puts advice into `why` if `path` holds mail in another format.  Call it after one of the three above has failed. */
void import_source_explain(const char *path, bool as_maildir, struct failure *why);

#endif
