/* queue/outbound/late_mail.c - returns mail that was accepted for a removed user (late_mail.h). */
#include "queue/outbound/late_mail.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/account_ref.h"
#include "mailbox/parts.h"
#include "mailbox/senders.h"
#include "mailbox/state.h"
#include "mailbox/system_account.h"
#include "mailbox/table.h"
#include "mailbox/user_names.h"
#include "msgtrace/query.h"
#include "queue/outbound/account_io.h"

#include "lib/base/banned.h"

#define KNOWN_S     86400 /* how long a completed entry is kept, for (L2) */
#define TRACED_MAX  2000u /* entries; the most that a node answers with */
#define RETURN_PATH VIEW("Return-Path: <")
#define LATE_ANSWER VIEW("5.1.1 the recipient's account was removed")

struct late_mail {
	struct node_host *host;
	struct directory *directory;
	struct source source;
	struct view user;
	int64_t removed_s;
	bool is_junk;                              /* the current message */
	size_t n, n_returned, n_sealed, n_damaged; /* messages */
	size_t n_traced;                           /* deliveries of sealed messages whose sender is known */
};

/* (L2) */
static struct oid_hex hash_with_user(const struct late_mail *l, struct view name)
{
	struct buf text;
	struct oid sum;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "late\n%.*s\n", VIEW_FMT(l->user));
	buf_put(&text, name);
	sum = object_id(OBJECT_BLOB, buf_view(&text));
	buf_finish(&text);
	return oid_hex(&sum);
}

/* `name` identifies the message on all nodes. */
static enum fail enqueue(const struct late_mail *l, struct view name, struct view sender, struct view message,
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
	const struct oid_hex id = hash_with_user(l, name);

	e.id = view_head(view_str(id.s), QUEUE_ID_LEN);
	return account_io_add_entry(&(struct sender_node){ .host = l->host }, CLUSTER_HOME, &e, message,
				    (struct queue_origin){ 0 }, why);
}

static bool is_reverse_path(struct view sender)
{
	return sender.len == 0 || (sender.len <= SMTP_PATH_MAX && record_may_hold(sender));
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
	return is_reverse_path(*sender);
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
		l->n_sealed += f == FAIL_LOCKED;
		l->n_damaged += f == FAIL_CORRUPT;
		f = FAIL_NONE;
	} else if (f == FAIL_NOTFOUND) {
		f = fail_with(why, FAIL_LATER, "a message that is to be returned to its sender has not arrived yet");
	} else if (f == FAIL_NONE && take_return_path(&message, &sender) && !is_own_mail(l, sender)) {
		f = enqueue(l, view_str(oid_hex(&m->blob).s), sender, message, why);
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

/* (L4) Sealed mail. ------------------------------------------------------------------------------------------------ */

static struct view text_of(const json_t *entry, const char *key)
{
	const char *text = json_string_value(json_object_get(entry, key));

	return view_str(text ? text : "");
}

/* The trace has no header fields of sealed mail. */
static bool is_sealed_delivery(const struct late_mail *l, const json_t *entry)
{
	return view_equal(text_of(entry, "user"), l->user) && text_of(entry, "from").len == 0 &&
	       text_of(entry, "subject").len == 0 && text_of(entry, "message_id").len == 0 &&
	       is_reverse_path(text_of(entry, "sender"));
}

static enum fail return_stand_in(struct late_mail *l, const json_t *entry, struct failure *why)
{
	const struct view sender = text_of(entry, "sender"), id = text_of(entry, "id");
	struct buf text;
	enum fail f;

	if (is_own_mail(l, sender))
		return FAIL_NONE;
	l->is_junk = view_equal(text_of(entry, "outcome"), view_str(msgtrace_outcome_name(MSGTRACE_JUNKED)));
	buf_init(&text, SIZE_MAX);
	buf_printf(&text,
		   "Subject: Message of %.*s\r\n"
		   "Content-Type: text/plain; charset=utf-8\r\n\r\n"
		   "A message from <%.*s> to <%.*s> was not delivered.\r\n"
		   "It was encrypted on arrival, so it cannot be quoted here. Its trace id is %.*s.\r\n",
		   VIEW_FMT(text_of(entry, "time")), VIEW_FMT(sender),
		   VIEW_FMT(directory_address(l->directory, l->user)), VIEW_FMT(id));
	f = enqueue(l, id, sender, buf_view(&text), why);
	buf_finish(&text);
	return f;
}

static bool lists_server(const struct directory *d, const json_t *nodes)
{
	struct directory_node n;

	for (size_t i = 0; i < json_array_size(nodes); i++)
		if (directory_node_named(d, text_of(json_array_get(nodes, i), "node"), &n, NULL) == FAIL_NONE &&
		    directory_node_is_server(&n))
			return true;
	return false;
}

static bool is_newest(const struct late_mail *l, const struct home *h)
{
	struct oid head;

	return account_head(l->host->store, l->user, &head) && oid_equal(&head, home_commit(h));
}

/* A node erases its trace after it has returned the mail and changed the account, so a sender is unknown only if `h` is
 * still the newest state. */
static enum fail return_sealed(struct late_mail *l, const struct home *h, late_mail_search *search, struct failure *why)
{
	const struct msgtrace_filter filter = {
		.user = l->user,
		.since_ms = (l->removed_s + 1) * 1000,
		.outcomes = 1u << MSGTRACE_DELIVERED | 1u << MSGTRACE_JUNKED | 1u << MSGTRACE_FILED,
		.limit = TRACED_MAX,
	};
	json_t *found = search(l->host, &filter);
	const json_t *entries = json_object_get(found, "entries");
	enum fail f = FAIL_NONE;

	for (size_t i = 0; i < json_array_size(entries) && f == FAIL_NONE; i++) {
		if (!is_sealed_delivery(l, json_array_get(entries, i)))
			continue;
		f = return_stand_in(l, json_array_get(entries, i), why);
		l->n_traced++;
	}
	if (f == FAIL_NONE && l->n_traced < l->n_sealed &&
	    lists_server(l->directory, json_object_get(found, "unreached")))
		f = fail_with(why, FAIL_LATER,
			      "a server that may know the sender of mail for the removed user has not answered");
	if (f == FAIL_NONE && l->n_traced < l->n_sealed && !is_newest(l, h))
		f = fail_with(why, FAIL_LATER, "the account of the removed user has just changed");
	json_decref(found);
	return f;
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

/* Returns the number of messages whose senders are unknown. */
static size_t count_unreturned(const struct late_mail *l)
{
	return l->n_damaged + (l->n_sealed > l->n_traced ? l->n_sealed - l->n_traced : 0);
}

static void put_number(struct buf *edits, const char *key, int64_t n)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%lld", (long long)n);
	table_put_edit(edits, '+', key, view_str(text));
}

/* (L5) No count of 0 is written, so that a later purge does not hide an earlier count. */
static enum fail record_late(const struct late_mail *l, struct failure *why)
{
	char name[sizeof(LATE_MAIL_PREFIX) + OID_HEX_LEN];
	struct buf edits;
	enum fail f;

	(void)snprintf(name, sizeof(name), LATE_MAIL_PREFIX "%s", hash_with_user(l, VIEW("")).s);
	buf_init(&edits, RECORD_LEN_MAX);
	table_put_edit(&edits, '+', LATE_MAIL_USER_KEY, directory_address(l->directory, l->user));
	put_number(&edits, LATE_MAIL_TIME_KEY, clock_unix_s(l->host->clock));
	if (count_unreturned(l) > 0)
		put_number(&edits, LATE_MAIL_UNRETURNED_KEY, (int64_t)count_unreturned(l));
	f = account_io_change(&(struct sender_node){ .host = l->host }, CLUSTER_HOME, LATE_MAIL_TABLE, view_str(name),
			      buf_view(&edits), VIEW_NONE, why);
	buf_finish(&edits);
	return f;
}

/* Returns the number of messages that were delivered after the removal, or may have been. */
static size_t count_late(const struct late_mail *l)
{
	return l->n_returned + l->n_sealed + l->n_damaged;
}

static void log_late(const struct late_mail *l)
{
	struct log_line line;

	log_begin(&line, LOG_WARN, "mail-of-removed-user");
	log_view(&line, "user", l->user);
	log_number(&line, "returned", count_late(l) - count_unreturned(l));
	log_number(&line, "unreadable", count_unreturned(l));
	log_number(&line, "erased", l->n - count_late(l));
	log_text(
		&line, "meaning",
		"a node stored mail before it learned of the removal; what was delivered after the removal is returned "
		"to its sender, unless it is unreadable and its sender is unknown");
	log_end(&line);
}

enum fail late_mail_return(struct node_host *host, struct view user, int64_t removed_s, late_mail_search *search,
			   size_t *n, struct failure *why)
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
	if (f == FAIL_NONE && l.n_sealed > 0)
		f = return_sealed(&l, h, search, why);
	if (f == FAIL_NONE && count_late(&l) > 0)
		f = record_late(&l, why);
	if (f == FAIL_NONE && l.n > 0)
		log_late(&l);
	if (f == FAIL_NONE)
		*n = l.n;
	home_unref(&h);
	directory_unref(&l.directory);
	return f;
}
