/* admin/restore/point_in_time.h - finds a user's mail as of a given time, except the messages that are still in place.
 *
 * History gives the exact state, as far back as it is retained.  Older states are reconstructed from deleted mail,
 * which records where each message was and until when.  Blocks. */
#ifndef ADMIN_RESTORE_POINT_IN_TIME_H
#define ADMIN_RESTORE_POINT_IN_TIME_H

#include "admin/command_table.h"
#include "objstore/oid_set.h"

struct point_in_time_message {
	unsigned folder;   /* index into `folders`: where it was */
	uint32_t uid;      /* its UID there */
	struct oid blob;   /* its identity */
	struct oid stored; /* for content_read */
	uint64_t size;
	int64_t date;
	unsigned flags;       /* of enum message_flag, without \Deleted */
	struct view keywords; /* as in struct message */
};

struct point_in_time {
	struct command_ctx *ctx; /* the caller sets ctx, now, at and folder */
	struct home *now;        /* pinned by command_pin_home */
	int64_t at;
	struct view folder; /* only this folder and its subfolders; empty: all */

	struct arena arena;
	struct point_in_time_folder {
		struct guid id;
		struct view name;     /* its name at that time, or its last name */
		struct oid_set there; /* messages that it has now, or that are in `messages` */
		bool looked;
	} *folders;
	unsigned n_folders;
	struct point_in_time_message *messages; /* sorted by folder */
	size_t n_messages, room;
};

/* Fills in `folders` and `messages`.  FAIL_NOTFOUND: there was no mail at that time, or it is no longer retained; `why`
 * names the oldest available time. */
enum fail point_in_time_read(struct point_in_time *p, struct failure *why);
void point_in_time_finish(struct point_in_time *p); /* frees all but the caller's members */

/* Adds the blob ids of a mailbox's messages to `set`. */
enum fail point_in_time_add_blobs(struct oid_set *set, struct mailbox *m, struct source *s, struct failure *why);

#endif
