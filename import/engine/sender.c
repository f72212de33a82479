#include "import/engine/sender.h"

#include <stdlib.h>

#include "import/engine/protocol.h"
#include "import/sources/imap.h"
#include "lib/base/array.h"
#include "lib/base/json_make.h"
#include "lib/base/limits.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

/* The running import of one user's mail. */
struct moving {
	struct import_sender *sender;
	struct import_observer *observer;
	struct import_source *source;
	struct control_talk *talk;
	char place[17]; /* hash of the source's location and login name */
	char of[17];    /* the source's identity: that hash, including --folder */
	struct import_source_mailbox mailbox;
	struct buf name; /* local name of the mailbox */
	struct import_source_message *at;
	size_t n, room;
	uint32_t *wanted;
	size_t n_wanted;
};

/* Reports an unreadable part of the source.  The import continues, unless a cancellation was the cause. */
static enum fail complain(struct moving *m, const struct failure *cause, struct failure *why)
{
	enum fail f = import_check_cancelled(m->observer, 0, why);

	if (f == FAIL_NONE &&
	    (m->sender->complaints++ < IMPORT_COMPLAINTS_MAX || m->source->skipped)) /* each file is named */
		m->observer->notice(m->observer, cause->text);
	return f;
}

/* Listing the source. ---------------------------------------------------------------------------------------------- */

static bool has_mailbox(const struct import_source *source, const char *wanted)
{
	struct view name;

	for (size_t i = 0; import_source_mailbox_name(source, i, &name); i++)
		if (view_equal(name, view_str(wanted)))
			return true;
	return false;
}

/* Returns the first role with that special use whose mailbox exists, or NULL. */
static const struct import_role *find_role(const struct moving *m, struct view special_use)
{
	const struct import_role *r = m->sender->roles;

	while (r && !(view_equal_nocase(view_str(r->special_use), special_use) && has_mailbox(m->source, r->mailbox)))
		r = r->next;
	return r;
}

static struct view choose_special_use(const struct moving *m)
{
	for (const struct import_role *r = m->sender->roles; r; r = r->next)
		if (view_equal(view_str(r->mailbox), m->mailbox.name) && find_role(m, view_str(r->special_use)) == r)
			return view_str(r->special_use);
	return find_role(m, m->mailbox.special_use) ? VIEW_NONE : m->mailbox.special_use;
}

static enum fail tell_mailbox(struct moving *m, struct failure *why)
{
	const struct import_source_mailbox *b = &m->mailbox;
	json_t *json = json_pack("{s:s, s:o, s:o, s:I, s:I, s:o, s:b, s:s, s:s}", "source", m->sender->kind, "name",
				 json_make_text(b->name), "mailbox", json_make_text(buf_view(&m->name)), "uidvalidity",
				 (json_int_t)b->uidvalidity, "uidnext", (json_int_t)b->uidnext, "special_use",
				 json_make_text(choose_special_use(m)), "subscribed", (int)b->subscribed, "of", m->of,
				 "place", m->place);
	char *text = json_dumps(json, JSON_COMPACT);
	enum fail f = control_tell(m->talk, IMPORT_MAILBOX, view_str(text), why);

	free(text);
	json_decref(json);
	return f;
}

static void note_message(struct moving *m, const struct import_source_message *message)
{
	ARRAY_RESERVE(m->at, m->n, m->room, 256);
	m->at[m->n] = *message;
	m->at[m->n++].keywords = VIEW_NONE; /* valid only until the next message */
}

static enum fail tell_list(struct moving *m, struct failure *why)
{
	enum fail f = FAIL_NONE, next;
	struct import_source_message message;
	bool whole = true;
	struct failure one;
	struct buf list;

	buf_init(&list, CONTROL_FRAME_MAX);
	while (f == FAIL_NONE && (next = import_source_next_message(m->source, &message, &one)) != FAIL_NOTFOUND) {
		struct import_listed listed;

		if (next != FAIL_NONE) {
			f = complain(m, &one, why);
			whole = false;
			continue;
		}
		listed = (struct import_listed){ import_key(message.key), message.uid, message.date, message.flags,
						 message.keywords };
		note_message(m, &message);
		import_listed_put(&list, &listed);
		if (list.len + IMPORT_LISTED_MAX <= CONTROL_FRAME_MAX)
			continue;
		f = control_tell(m->talk, IMPORT_LIST, buf_view(&list), why);
		buf_clear(&list);
	}
	if (f == FAIL_NONE && list.len)
		f = control_tell(m->talk, IMPORT_LIST, buf_view(&list), why);
	buf_finish(&list);
	return f == FAIL_NONE ? control_tell(m->talk, IMPORT_END, whole ? VIEW_NONE : VIEW("?"), why) : f;
}

/* Sending the requested messages. ---------------------------------------------------------------------------------- */

/* Reads the node's next frame, which must be of type `wanted` or IMPORT_END. */
static enum fail hear(struct moving *m, uint8_t wanted, uint8_t *type, struct view *content, struct failure *why)
{
	int code = EXIT_SUCCESS;
	enum fail f = control_hear(m->talk, type, content, &code, why);

	if (f == FAIL_NOTFOUND) /* the node has reported the error */
		return fail_with(why, FAIL_REFUSED, "the import for %s is incomplete", m->sender->user);
	if (f == FAIL_NONE && *type != wanted && *type != IMPORT_END)
		return fail_with(why, FAIL_REFUSED, "the node is running another version: restart it");
	return f;
}

static enum fail hear_wanted(struct moving *m, struct failure *why)
{
	m->n_wanted = 0;
	m->wanted = mem_grow(m->wanted, m->n + 1, sizeof(m->wanted[0]));
	for (;;) {
		struct view numbers;
		uint8_t type = 0;
		enum fail f = hear(m, IMPORT_WANTED, &type, &numbers, why);

		if (f != FAIL_NONE || type == IMPORT_END)
			return f;
		for (; numbers.len >= 4 && m->n_wanted < m->n; numbers = view_from(numbers, 4))
			m->wanted[m->n_wanted++] = get_be32(numbers.at);
	}
}

static enum fail tell_octets(struct moving *m, uint32_t number, struct view octets, struct failure *why)
{
	uint8_t head[8];
	enum fail f;

	put_be32(head, number);
	put_be32(head + 4, (uint32_t)octets.len);
	f = control_tell(m->talk, IMPORT_BEGIN, view_of(head, sizeof(head)), why);
	while (octets.len && f == FAIL_NONE) {
		f = control_tell(m->talk, IMPORT_DATA, view_sub(octets, 0, CONTROL_FRAME_MAX), why);
		octets = view_from(octets, CONTROL_FRAME_MAX);
	}
	return f;
}

static enum fail tell_message(struct moving *m, uint32_t number, struct buf *octets, struct failure *why)
{
	struct failure one;
	uint8_t head[4];

	buf_clear(octets);
	if (number < m->n) {
		enum fail f = import_source_read(m->source, &m->at[number], octets, &one);

		if (f == FAIL_NONE)
			return tell_octets(m, number, buf_view(octets), why);
		if (f == FAIL_LATER &&
		    m->sender->host) { /* after a partial import, the rest could not keep their UIDs */
			*why = one;
			return f;
		}
		f = complain(m, &one, why);
		if (f != FAIL_NONE)
			return f;
	}
	put_be32(head, number);
	return control_tell(m->talk, IMPORT_UNREADABLE, view_of(head, sizeof(head)), why);
}

static enum fail tell_wanted(struct moving *m, struct failure *why)
{
	uint32_t *uids = m->sender->host ? mem_array(m->n_wanted + 1, sizeof(*uids)) : NULL;
	struct buf octets;
	enum fail f = FAIL_NONE;

	for (size_t i = 0; uids && i < m->n_wanted; i++)
		uids[i] = m->wanted[i] < m->n ? (uint32_t)m->at[m->wanted[i]].at : 0;
	if (uids)
		import_source_imap_prefetch(m->source, uids, m->n_wanted);
	buf_init(&octets, MESSAGE_LEN_MAX);
	for (size_t i = 0; i < m->n_wanted && f == FAIL_NONE; i++) {
		f = import_check_cancelled(m->observer, 0, why);
		if (f == FAIL_NONE)
			f = tell_message(m, m->wanted[i], &octets, why);
		m->observer->progress(m->observer, buf_view(&m->name), i + 1, m->n_wanted);
	}
	buf_finish(&octets);
	mem_free(uids);
	return f == FAIL_NONE ? control_tell(m->talk, IMPORT_END, VIEW_NONE, why) : f;
}

static enum fail note_result(struct moving *m, struct view text, struct failure *why)
{
	json_t *json = json_loadb((const char *)text.at, text.len, 0, NULL);

	if (!json)
		return fail_with(why, FAIL_REFUSED, "the node is running another version: restart it");
	(void)json_array_append_new(m->sender->mailboxes, json);
	return FAIL_NONE;
}

static enum fail hear_result(struct moving *m, struct failure *why)
{
	struct view text;
	uint8_t type;
	enum fail f = hear(m, IMPORT_RESULT, &type, &text, why);

	return f == FAIL_NONE ? note_result(m, text, why) : f;
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

static enum fail move_mailbox(struct moving *m, struct failure *why)
{
	enum fail f;

	m->n = 0;
	buf_clear(&m->name);
	import_source_put_target(&m->mailbox, m->sender->into ? view_str(m->sender->into) : VIEW_NONE, &m->name);
	if (m->mailbox.note.len) {
		(void)fail_with(why, FAIL_NONE, "%.*s: %.*s", VIEW_FMT(buf_view(&m->name)), VIEW_FMT(m->mailbox.note));
		m->observer->notice(m->observer, why->text);
	}
	m->observer->progress(m->observer, buf_view(&m->name), 0, 0);
	f = import_check_cancelled(m->observer, 0, why);
	if (f == FAIL_NONE)
		f = tell_mailbox(m, why);
	if (f == FAIL_NONE)
		f = tell_list(m, why);
	if (f == FAIL_NONE)
		f = hear_wanted(m, why);
	if (f == FAIL_NONE)
		f = tell_wanted(m, why);
	return f == FAIL_NONE ? hear_result(m, why) : f;
}

/* Sends the names of all source mailboxes, so that the node can detect deleted ones. */
static enum fail tell_names(struct moving *m, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct view name;
	struct buf line;

	buf_init(&line, CONTROL_FRAME_MAX);
	for (size_t i = 0; f == FAIL_NONE && import_source_mailbox_name(m->source, i, &name); i++) {
		buf_clear(&line);
		buf_puts(&line, m->sender->kind);
		buf_putc(&line, '\n');
		buf_put(&line, name);
		f = control_tell(m->talk, IMPORT_SOURCE_MAILBOX, buf_view(&line), why);
	}
	buf_finish(&line);
	return f;
}

/* Reads until the command ends.  The node may first report mailboxes that the source no longer has. */
static enum fail hear_end(struct moving *m, struct failure *why)
{
	int code = EXIT_FAILURE;
	struct view content;
	uint8_t type;
	enum fail f;

	do {
		f = control_hear(m->talk, &type, &content, &code, why);
		if (f == FAIL_NONE && type == IMPORT_RESULT)
			f = note_result(m, content, why);
	} while (f == FAIL_NONE);
	if (f == FAIL_NOTFOUND && code != EXIT_SUCCESS) /* the node has reported the error */
		return fail_with(why, FAIL_REFUSED, "the import for %s did not finish", m->sender->user);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail move_all(struct moving *m, struct failure *why)
{
	enum fail f = m->sender->follows ? tell_names(m, why) : FAIL_NONE, next;

	while (f == FAIL_NONE && (next = import_source_next_mailbox(m->source, &m->mailbox, why)) != FAIL_NOTFOUND) {
		if (next != FAIL_NONE)
			f = complain(m, why, why);
		else
			f = move_mailbox(m, why);
	}
	if (f == FAIL_NONE)
		f = control_tell(m->talk, IMPORT_QUIT, VIEW_NONE, why);
	return f == FAIL_NONE ? hear_end(m, why) : f;
}

/* Identifies the source by server and login name, or by paths, regardless of its current contents. */
static void note_source(struct moving *m)
{
	const struct import_sender *s = m->sender;
	struct buf where;

	buf_init(&where, 1u << 20);
	if (s->host)
		buf_puts(&where, s->host);
	for (size_t i = 0; i < s->n_old; i++) {
		char *path = s->host ? NULL : realpath(s->old[i], NULL);

		buf_putc(&where, '\n');
		buf_puts(&where, path ? path : s->old[i]);
		free(path);
	}
	(void)snprintf(m->place, sizeof(m->place), "%016llx", (unsigned long long)import_key(buf_view(&where)));
	if (s->into)
		buf_printf(&where, "\n\n%s", s->into);
	(void)snprintf(m->of, sizeof(m->of), "%016llx", (unsigned long long)import_key(buf_view(&where)));
	buf_finish(&where);
}

int import_sender_words(const struct import_sender *s, const char *words[IMPORT_WORDS_MAX])
{
	const char *const all[IMPORT_WORDS_MAX] = { "import", s->kind, "-", "--user", s->user, "--follow" };

	memcpy(words, all, sizeof(all));
	return s->follows ? IMPORT_WORDS_MAX : IMPORT_WORDS_MAX - 1;
}

enum fail import_send(struct import_sender *s, struct import_source *source, struct control_talk *talk,
		      struct failure *why)
{
	struct moving m = { .sender = s, .observer = s->observer, .source = source, .talk = talk };
	enum fail f;

	buf_init(&m.name, 64u << 10);
	note_source(&m);
	f = move_all(&m, why);
	buf_finish(&m.name);
	mem_free(m.at);
	mem_free(m.wanted);
	return f;
}
