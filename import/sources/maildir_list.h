/* import/sources/maildir_list.h - lists one Maildir mailbox, while its server and mail clients may rename the
 * files.
 *
 * A file is renamed when its flags change, and moves from new/ to cur/ when a mail client sees it.  Its key stays. */
#ifndef IMPORT_SOURCES_MAILDIR_LIST_H
#define IMPORT_SOURCES_MAILDIR_LIST_H

#include <sys/stat.h>

#include "import/sources/keywords.h"
#include "import/sources/maildir_name.h"
#include "lib/base/mem.h"

struct maildir_file {
	struct view key;
	const char *name; /* "cur/…" or "new/…" */
	uint32_t uid;     /* 0: none */
	uint32_t seen;    /* sequence number, in order of discovery */
	uint64_t size;    /* bytes with CRLF; 0: not known */
	struct maildir_time time;
};

struct maildir_list {
	struct arena arena;
	const char *path;
	int folder;                  /* descriptor of the directory */
	struct maildir_file *at;     /* in order of key */
	struct maildir_file **order; /* as a server shows them: by UID, then by arrival */
	size_t n, room;
	uint32_t seen, seen_before;    /* file names found: in all, and before the last scan */
	uint32_t uidvalidity, uidnext; /* 0: there are no UIDs */
	struct view note;              /* why the UIDs are missing, if some were expected */
	struct timespec changed[2];    /* mtimes of new/ and cur/ at the last scan */
	struct timespec read;          /* time of the last scan */
	struct keyword_letters letters;
	struct courier_keywords courier;
};

/* Replaces the list with the messages at `path` and their server's metadata.  Zero `l` before the first call. */
enum fail maildir_list_read(struct maildir_list *l, const char *path, struct failure *why);
void maildir_list_finish(struct maildir_list *l);

/* Opens the file of a message for reading, even if it was renamed.  FAIL_NOTFOUND: it was deleted. */
enum fail maildir_list_open(struct maildir_list *l, struct maildir_file *file, int *fd, struct failure *why);
/* Like maildir_list_open, but returns the file's status. */
enum fail maildir_list_stat(struct maildir_list *l, struct maildir_file *file, struct stat *out, struct failure *why);

#endif
