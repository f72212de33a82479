/* admin/export/export.h - exports a user's mail as Maildir or mbox files in a tar archive (tar_write.h), or as mbox
 * files in a ZIP archive (download.h); and calendars and address books, as a file each.  Blocks. */
#ifndef ADMIN_EXPORT_EXPORT_H
#define ADMIN_EXPORT_EXPORT_H

#include "admin/command_table.h"
#include "admin/export/tar_write.h"
#include "admin/export/zip_write.h"

#define EXPORT_COLLECTIONS_DIRECTORY "calendars-and-contacts"

struct export
{
	struct command_ctx *ctx;
	struct source *source;
	struct home *home;  /* pinned: a snapshot for the whole export */
	struct view folder; /* only this mailbox or collection; empty: all */
	struct tar_writer archive;
	struct zip_writer *zip; /* takes the place of `archive`, for mbox only; NULL: none */
	struct buf omissions;   /* the reports, if there is a `zip` */
	const char *top;        /* prefix of all names: "", or a directory with its '/' */
	struct buf octets;      /* the current message */
	uint64_t messages;      /* exported so far */
	uint64_t entries;       /* likewise: events, tasks and contacts, */
	unsigned collections;   /* and their files */
	uint64_t locked;        /* messages of the current mailbox that no key opens */
	bool lacks;             /* something was omitted, and reported */
};

/* Reports that part of the mailbox is not exported, and why. */
void export_report_omission(struct export *e, struct view mailbox, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Reads a message into e->octets.  On failure, reports it or counts it as locked, and returns false. */
bool export_read(struct export *e, struct view mailbox, const struct message *m);

/* Iterates over a mailbox in UID order, with only part of its trees in memory. */
struct export_cursor {
	const struct guid *mailbox; /* its id; the other members start as zeros */
	struct home *home;
	struct mailbox_cursor at;
	uint32_t next; /* lowest UID that may come next */
	unsigned seen; /* messages since the trees were last released */
};
/* Returns the next message; `out` is valid until the next call.  FAIL_NOTFOUND: no more messages.  After any failure
 * the cursor holds no resources. */
enum fail export_next(struct export *e, struct export_cursor *c, struct message *out, struct failure *why);

/* export_maildir and export_mbox fail only if the archive cannot continue; they just report an unreadable mailbox.
 *
 * Writes the mailbox as Maildir++, as Dovecot and Courier do: INBOX at the top, dovecot-uidlist, dovecot-keywords. */
enum fail export_maildir(struct export *e, struct mailbox *m, struct failure *why);
/* Writes the top-level files of a Maildir: subscriptions and special-use.  Call it before export_maildir. */
void export_maildir_top(struct export *e);

/* Writes the mailbox as an mbox file.  A tar archive gets one member per message, for the reader to concatenate.
 * "Work/2026" becomes Work.sbd/2026, as in Thunderbird. */
enum fail export_mbox(struct export *e, struct mailbox *m, struct failure *why);

/* These report a collection that cannot be read.
 *
 * Writes NAME.ics for each calendar, or NAME.vcf for each address book.  FAIL_NOTFOUND: there is no e->folder. */
enum fail export_collections(struct export *e, struct view user, bool is_calendar, struct failure *why);
/* Writes all that are not empty into EXPORT_COLLECTIONS_DIRECTORY. */
void export_collections_beside_mail(struct export *e, struct view user);

#endif
