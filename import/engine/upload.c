/* import/engine/upload.c - imports an uploaded file (upload.h).
 *
 * A mailbox is imported in rounds, each a complete import (account.h) of its next messages.  The quota is checked at
 * the end of a round, so ROUND_BYTES bounds what a user can store beyond it until the next garbage collection. */
#include "import/engine/upload.h"

#include "import/collections/files.h"
#include "import/engine/account.h"
#include "import/sources/skipped.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

#define ROUND_BYTES    (128u << 20) /* ours */
#define ROUND_MESSAGES 50000u       /* ours */

struct upload_run {
	struct upload_import *u;
	struct import import;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct buf target; /* the local name of `mailbox` */
	struct buf content;
	uint64_t done;       /* messages of `mailbox` */
	bool is_at_end;      /* of `mailbox` */
	bool is_over_quota;  /* the cause of a FAIL_FULL: */
	bool exceeds_limits; /* likewise */
};

/* Finds the local mailbox, and creates it if need be. */
static enum fail find_target(struct import *i, struct mailbox **out, struct failure *why)
{
	enum fail f = import_load(i, why);

	if (f == FAIL_NONE)
		f = import_find_local_mailbox(i, out, why);
	if (f != FAIL_NOTFOUND)
		return f;
	f = import_change(i, import_mailbox_op(OP_CREATE, i->here), why);
	if (f == FAIL_NONE || f == FAIL_EXISTS)
		f = import_load(i, why);
	return f == FAIL_NONE ? import_find_local_mailbox(i, out, why) : f;
}

/* All uploads into a mailbox share one import record.  It is named after the mailbox's id, so that a mailbox that was
 * deleted and created anew can be filled again. */
static enum fail begin_round(struct upload_run *r, struct failure *why)
{
	struct import *i = &r->import;
	struct mailbox *m;
	struct buf id;
	enum fail f;

	i->from = VIEW("upload");
	i->here = import_valid_name(i, buf_view(&r->target));
	i->subscribed = true;
	f = find_target(i, &m, why);
	if (f != FAIL_NONE)
		return f;
	buf_init(&id, SIZE_MAX);
	guid_put(&id, &mailbox_info(m)->id);
	i->name = arena_copy(&i->arena, buf_view(&id));
	buf_finish(&id);
	return import_compare(i, why);
}

/* Adds the source's next message to the round, and the size of a new one to *bytes. */
static enum fail take_message(struct upload_run *r, uint64_t *bytes, struct failure *why)
{
	struct import_source_message message;
	struct import_message *m;
	struct failure unread;
	enum fail f = import_source_next_message(r->source, &message, &unread);

	r->is_at_end = f == FAIL_NOTFOUND;
	if (r->is_at_end)
		return FAIL_NONE;
	r->u->progress(r->u, buf_view(&r->target), ++r->done, r->mailbox.messages);
	if (f == FAIL_NONE) {
		m = import_add(&r->import, &(struct import_listed){ .key = import_key(message.key),
								    .date = message.date,
								    .flags = message.flags,
								    .keywords = message.keywords });
		if (import_match(&r->import, m))
			return FAIL_NONE;
		buf_clear(&r->content);
		f = import_source_read(r->source, &message, &r->content, &unread);
	}
	if (f != FAIL_NONE) {
		r->u->unreadable(r->u, unread.text);
		return FAIL_NONE;
	}
	*bytes += r->content.len;
	return import_store(&r->import, m, buf_view(&r->content), why);
}

static enum fail run_round(struct upload_run *r, struct failure *why)
{
	struct import *i = &r->import;
	uint64_t bytes = 0;
	enum fail f = begin_round(r, why);

	while (f == FAIL_NONE && !r->is_at_end && bytes < ROUND_BYTES && i->n < ROUND_MESSAGES)
		f = cancel_is_set(r->u->cancel) ? fail_with(why, FAIL_LATER, "the import was interrupted")
						: take_message(r, &bytes, why);
	if (f == FAIL_NONE)
		f = import_finish(i, why);
	r->u->imported += i->counts.fresh;
	r->u->duplicates += i->counts.here - i->counts.fresh;
	r->u->removed += i->counts.deleted;
	r->is_over_quota = i->is_over_quota;
	import_clear(i);
	return f;
}

static enum fail run_mailbox(struct upload_run *r, struct failure *why)
{
	enum fail f = FAIL_NONE;

	buf_clear(&r->target);
	import_source_put_target(&r->mailbox, r->u->folder, &r->target);
	r->done = 0;
	r->is_at_end = r->mailbox.messages == 0 && r->u->folder.len > 0; /* empty subfolders would only be clutter */
	while (f == FAIL_NONE && !r->is_at_end)
		f = run_round(r, why);
	return f;
}

static enum fail run_mailboxes(struct upload_run *r, struct failure *why)
{
	enum fail f = FAIL_NONE, next;

	while (f == FAIL_NONE && (next = import_source_next_mailbox(r->source, &r->mailbox, why)) != FAIL_NOTFOUND) {
		r->exceeds_limits = next == FAIL_FULL;
		if (next == FAIL_NONE)
			f = run_mailbox(r, why);
		else if (next == FAIL_FULL)
			f = next;
		else
			r->u->unreadable(r->u, why->text);
	}
	return f;
}

/* The reasons in the list are advice for the command line. */
static void report_skipped(struct upload_run *r)
{
	const struct skipped_files *skipped = r->source->skipped;
	struct failure note;

	for (size_t k = 0; k < skipped->n; k++) {
		const struct view path = view_str(skipped->at[k].path);

		if (!skipped->at[k].has_mail && !collection_file_has_suffix(path, true) &&
		    !collection_file_has_suffix(path, false))
			continue;
		(void)fail_with(&note, FAIL_REFUSED, "%s was left out; unpack the archive, and import this file %s",
				skipped->at[k].path,
				skipped->at[k].has_mail ? "alone" : "in the calendar or the contacts");
		r->u->unreadable(r->u, note.text);
	}
}

static enum fail run(struct upload_run *r, struct failure *why)
{
	struct node_host *host = r->u->host;
	struct directory *d = host->directory(host);
	struct directory_user user;
	enum fail f = FAIL_NONE;

	if (!directory_user(d, r->u->user, &user))
		f = fail_with(why, FAIL_REFUSED, "this user no longer exists");
	else
		f = import_begin(&r->import, d, why);
	directory_unref(&d);
	report_skipped(r);
	return f == FAIL_NONE ? run_mailboxes(r, why) : f;
}

enum upload_outcome import_upload(struct upload_import *u, struct import_upload *file, struct failure *why)
{
	struct upload_run r = { .u = u, .import = { .host = u->host, .user = u->user } };
	enum fail f = import_source_open_upload(file, &r.source, why);

	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND ? UPLOAD_NOT_MAIL : f == FAIL_FULL ? UPLOAD_TOO_LARGE : UPLOAD_FAILED;
	(void)node_host_source(&r.import.source, u->host);
	arena_init(&r.import.arena);
	buf_init(&r.target, SIZE_MAX);
	buf_init(&r.content, MESSAGE_LEN_MAX);
	f = run(&r, why);
	buf_finish(&r.content);
	buf_finish(&r.target);
	import_end(&r.import);
	import_source_close(&r.source);
	if (f == FAIL_NONE)
		return UPLOAD_DONE;
	return r.is_over_quota ? UPLOAD_OVER_QUOTA : r.exceeds_limits ? UPLOAD_TOO_LARGE : UPLOAD_FAILED;
}
