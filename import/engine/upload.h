/* import/engine/upload.h - imports a file that a user has uploaded (sources/upload.h) into that user's account.
 *
 * Repeating an import adds nothing: a message is skipped if the mailbox has the same content, or if an earlier upload
 * has brought it into that mailbox, even if it was moved or deleted since. */
#ifndef IMPORT_ENGINE_UPLOAD_H
#define IMPORT_ENGINE_UPLOAD_H

#include "import/sources/upload.h"
#include "lib/base/cancel.h"
#include "replicate/cluster/host.h"

enum upload_outcome {
	UPLOAD_DONE,
	UPLOAD_NOT_MAIL,
	UPLOAD_TOO_LARGE,  /* for the limits of sources/upload.h */
	UPLOAD_OVER_QUOTA, /* the messages that are counted as imported did fit */
	UPLOAD_FAILED,
};

struct upload_import {
	struct node_host *host;
	struct cancel cancel;
	void *ctx; /* for the callbacks */
	struct view user;
	struct view folder; /* as --folder; empty: mailboxes keep their names */
	/* Called after each message; `done` and `total` are of the current mailbox. */
	void (*progress)(struct upload_import *u, struct view mailbox, uint64_t done, uint64_t total);
	/* Called for each file or message that is left out. */
	void (*unreadable)(struct upload_import *u, const char *text);

	/* The results, in messages: */
	uint64_t imported;
	uint64_t duplicates; /* were in the mailbox already */
	uint64_t removed;    /* were imported earlier, and have left the mailbox since */
};

/* Blocks.  Unless the outcome is UPLOAD_DONE, `why` has the cause. */
enum upload_outcome import_upload(struct upload_import *u, struct import_upload *file, struct failure *why);

#endif
