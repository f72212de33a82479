/* import/sources/mbox_find.h - finds the mailboxes in mbox files, as servers and mail clients lay them out.
 *
 *     /var/mail/ada                          INBOX
 *     mail/Sent  mail/Work/2024              Dovecot, mutt
 *     Inbox  Sent  Sent.sbd/2024  Sent.msf   Thunderbird; .msf is its index
 *     Sent.mbox/mbox                         Apple Mail
 *     Personal Folders/Inbox/2024/mbox       readpst -r: INBOX/2024; the first level names the PST file
 *     takeout-001.zip  mail.tgz  2019.gz     any of these layouts, packed
 */
#ifndef IMPORT_SOURCES_MBOX_FIND_H
#define IMPORT_SOURCES_MBOX_FIND_H

#include "import/sources/folders.h"
#include "lib/base/fail.h"

/* Adds the mailboxes of these files, archives and directories.  Other files in them go to out->skipped. */
enum fail mbox_find(const char *const *paths, size_t n, struct folders *out, struct failure *why);
/* Adds the mailboxes of out->upload, which is an archive or compressed. */
enum fail mbox_find_in_upload(struct folders *out, struct failure *why);

/* Strips the suffix that programs add to a mailbox name: "Sent.mbox", "Sent.sbd". */
struct view mbox_name_without_ending(struct view name);

#endif
