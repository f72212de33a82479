/* queue/outbound/late_mail.c - returns mail that was accepted for a removed user (late_mail.h). */
#include "queue/outbound/late_mail.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/parts.h"
#include "mailbox/senders.h"
#include "mailbox/state.h"
#include "mailbox/system_account.h"
#include "mailbox/user_names.h"
#include "queue/outbound/account_io.h"

#include "lib/base/banned.h"

#define KNOWN_S     86400 /* how long a completed entry is kept, for (L2) */
#define RETURN_PATH VIEW("Return-Path: <")
#define LATE_ANSWER VIEW("5.1.1 the recipient's account was removed")

struct late_mail {
	struct node_host *host;
	struct directory *directory;
	struct source source;
	struct view user;
	int64_t removed_s;
	bool is_junk;                       /* the current mailbox */
	size_t n, n_returned, n_unreadable; /* messages */
};

static enum fail enqueue(const struct late_mail *l, const struct message *m, struct view sender, struct view message,
			 struct failure *why)
{
	const struct node_hex me = node_hex(identity_id(l->host->identity));
	const struct view address = directory_address(l->directory, l->user);
	const int64_t now = clock_unix_s(l->host->clock);
	struct queue_recipient to = { .address = address, .state = QUEUE_FAILED, .at = now, .answer = LATE_ANSWER };
	struct queue_entry e = {
		.created = now,
		.from = sender,
		.owner = view_str(me.s),
		.filed = true,
		.until = now + KNOWN_S,
		.passed = { .address = address,
			    .author = sender,
			    .forged = l->is_junk,
			    .junk = l->is_junk,
			    .by_alias = true },
		.to = &to,
		.n = 1,
	};
	struct oid_hex id;
	struct buf text;
	struct oid sum;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "late\n%.*s\n%s", VIEW_FMT(l->user), oid_hex(&m->blob).s);
	sum = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	id = oid_hex(&sum);
	e.id = view_head(view_str(id.s), QUEUE_ID_LEN);
	return account_io_add_entry(&(struct sender_node){ .host = l->host }, CLUSTER_HOME, &e, message,
				    (struct queue_origin){ 0 }, why);
}

/* Reads the line that a delivery puts first, and advances past it.  False: a client has stored this message. */
static bool take_return_path(struct view *message, struct view *sender)
{
	const struct view line = view_trim(view_cut(message, '\n'));
	size_t end = line.len;

	while (end > 0 && line.at[end - 1] != '>')
		end--;
	if (!view_starts(line, RETURN_PATH) || end == 0)
		return false;
	*sender = view_sub(line, RETURN_PATH.len, end - 1 - RETURN_PATH.len);
	return sender->len == 0 || (sender->len <= SMTP_PATH_MAX && record_may_hold(*sender));
}

/* True if a bounce would reach the next user with the address: the former user has written the message. */
static bool is_own_mail(const struct late_mail *l, struct view sender)
{
	const struct record *next = user_with_address(l->directory, directory_address(l->directory, l->user));

	return next && directory_resolves_to(l->directory, sender, next->name);
}

static enum fail return_message(struct late_mail *l, const struct message *m, struct failure *why)
{
	struct view message, sender;
	struct buf bytes;
	enum fail f;

	buf_init(&bytes, OBJECT_LEN_MAX);
	f = content_read(&l->source, message_stored(m), &bytes, why);
	message = buf_view(&bytes);
	if (f == FAIL_LOCKED || f == FAIL_CORRUPT) {
		l->n_unreadable++;
		f = FAIL_NONE;
	} else if (f == FAIL_NOTFOUND) {
		f = fail_with(why, FAIL_LATER, "a message that is to be returned to its sender has not arrived yet");
	} else if (f == FAIL_NONE && take_return_path(&message, &sender) && !is_own_mail(l, sender)) {
		f = enqueue(l, m, sender, message, why);
		l->n_returned++;
	}
	buf_finish(&bytes);
	return f;
}

static enum fail check_message(struct late_mail *l, const struct message *m, struct failure *why)
{
	struct directory_node by;

	l->n++;
	if (m->size == 0 || m->date <= l->removed_s)
		return FAIL_NONE;
	if (!directory_is_limited(l->directory, identity_id(l->host->identity)))
		return return_message(l, m, why);
	if (directory_node_of_lane(l->directory, m->origin.lane, &by) && by.n_grants > 0)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "a server has yet to return mail that arrived after the user's removal");
}

static enum fail check_mailbox(struct late_mail *l, struct mailbox *mailbox, struct failure *why)
{
	const struct pending *pending = NULL;
	struct mailbox_cursor cursor;
	struct message m;
	enum fail f = mailbox_pending(mailbox, &l->source, &pending, why);

	l->is_junk = mailbox_info(mailbox)->special_use == SPECIAL_JUNK;
	for (size_t i = 0; f == FAIL_NONE && i < pending->n; i++) {
		pending_message(&pending->at[i], &m);
		f = check_message(l, &m, why);
	}
	mailbox_seek_uid(mailbox, 1, &cursor);
	while (f == FAIL_NONE) {
		f = mailbox_next(&cursor, &l->source, &m, NULL, why);
		if (f == FAIL_NOTFOUND)
			return FAIL_NONE;
		if (f == FAIL_NONE)
			f = check_message(l, &m, why);
	}
	return f;
}

static void log_late(const struct late_mail *l)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "mail-of-removed-user");
	log_view(&line, "user", l->user);
	log_number(&line, "returned", l->n_returned);
	log_number(&line, "unreadable", l->n_unreadable);
	log_number(&line, "erased", l->n - l->n_returned - l->n_unreadable);
	log_text(
		&line, "meaning",
		"a node stored mail before it learned of the removal; what was delivered after the removal is returned "
		"to its sender, unless it is sealed or damaged");
	log_end(&line);
}

enum fail late_mail_return(struct node_host *host, struct view user, int64_t removed_s, size_t *n, struct failure *why)
{
	struct late_mail l = { .host = host, .directory = host->directory(host), .user = user, .removed_s = removed_s };
	struct home *h = NULL;
	struct mailbox *mailbox;
	enum fail f = account_io_load(host, user, &l.source, &h, why);

	for (unsigned i = 0; f == FAIL_NONE && i < home_mailboxes(h); i++) {
		f = home_mailbox(h, &l.source, i, &mailbox, why);
		if (f == FAIL_NONE)
			f = check_mailbox(&l, mailbox, why);
	}
	if (f == FAIL_NONE && l.n > 0)
		log_late(&l);
	if (f == FAIL_NONE)
		*n = l.n;
	home_unref(&h);
	directory_unref(&l.directory);
	return f;
}
