/* main/offline/import_host_node.c - sends the commands and the mail of a host's import to the node (import_host.h). */
#include <sys/wait.h>

#include "admin/control.h"
#include "import/collections/cpanel.h"
#include "import/engine/collections_sender.h"
#include "import/engine/sender.h"
#include "import/host/plan_packet.h"
#include "import/report.h"
#include "lib/base/json_get.h"
#include "main/offline/host_reader.h"
#include "main/offline/import_host.h"

#include "lib/base/banned.h"

/* Returns the output of a failed command as one line. */
static const char *refusal(struct host_import *h)
{
	char *text = g_strdelimit(g_strstrip(arena_str(&h->plan->arena, buf_view(&h->said))), "\n", ' ');

	return g_str_has_prefix(text, "posthorn: ") ? text + strlen("posthorn: ") : text;
}

bool host_import_ask(struct host_import *h, const char *what, const char *const *words, const char *input)
{
	int fd = -1, code = COMMAND_FAILED;
	struct failure why;
	pid_t child = 0;
	enum fail f = import_connect(h->conf, &fd, &child, &why);

	buf_clear(&h->said);
	if (f == FAIL_NONE)
		f = control_ask_on(fd, (int)g_strv_length((char **)words), words, input ? view_str(input) : VIEW_NONE,
				   &h->said, &code, &why);
	if (child > 0)
		(void)waitpid(child, NULL, 0);
	if (code != COMMAND_DONE)
		host_error(h->plan, what, "%s %s: %s", words[0], words[1], f == FAIL_NONE ? refusal(h) : why.text);
	return code == COMMAND_DONE;
}

bool host_import_change(struct host_import *h, const char *what, const char *const *words, const char *input)
{
	buf_clear(&h->said);
	return h->is_dry_run || host_import_ask(h, what, words, input);
}

json_t *host_import_list(struct host_import *h, const char *what, const char *const *words)
{
	json_t *list, *by_name;
	struct view text;

	if (!host_import_ask(h, what, words, NULL))
		return NULL;
	text = buf_view(&h->said);
	while (text.len > 0 && text.at[0] != '[') /* notes */
		(void)view_cut(&text, '\n');
	list = json_loadb((const char *)text.at, text.len, JSON_DISABLE_EOF_CHECK, NULL);
	if (!list) {
		host_error(h->plan, what, "the node is running another version: restart it");
		return NULL;
	}
	by_name = json_object();
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *entry = json_array_get(list, i);

		(void)json_object_set(by_name, json_string_value(json_object_get(entry, "name")), entry);
	}
	json_decref(list);
	return by_name;
}

/* Mail, in the confined reader. ------------------------------------------------------------------------------------ */

struct mail_reader {
	struct host_reader reader;
	struct host_import *host;
	struct host_user *user;
	const struct host_mail *mail;
	pid_t stand_in; /* for a stopped node, or 0 */
};

struct mail_transfer {
	struct import_observer observer;
	struct import_sender sender;
	struct host_import *host;
	struct host_user *user;
	unsigned complaints; /* those of the sender that are in the plan */
};

static void take_notice(struct import_observer *o, const char *text)
{
	struct mail_transfer *t = (struct mail_transfer *)o;

	if (t->complaints < t->sender.complaints)
		host_error(t->host->plan, t->user->name, "%s", text);
	else
		host_omit(t->host->plan, t->user->name, "%s", text);
	t->complaints = t->sender.complaints;
}

static void show_progress(struct import_observer *o, struct view mailbox, uint64_t done, uint64_t total)
{
	(void)o;
	if (total > 0)
		import_progress(mailbox, done, total);
}

static void add_results(struct mail_transfer *t)
{
	const uint64_t missing = import_count_missing(t->sender.mailboxes);

	for (size_t i = 0; i < json_array_size(t->sender.mailboxes); i++) {
		const json_t *mailbox = json_array_get(t->sender.mailboxes, i);

		t->user->messages += (uint64_t)json_integer_value(json_object_get(mailbox, "there"));
		t->user->imported += (uint64_t)json_integer_value(json_object_get(mailbox, "new"));
	}
	if (missing > t->complaints)
		host_error(t->host->plan, t->user->name, "messages that are missing: %llu",
			   (unsigned long long)missing);
}

static enum fail open_talk(struct mail_reader *r, struct control_talk **out, struct failure *why)
{
	int fd = -1;
	const enum fail f = host_reader_connect(&r->reader, &fd, why);

	buf_clear(&r->host->said);
	if (f == FAIL_NONE) {
		*out = control_talk_continue(fd);
		control_talk_capture(*out, &r->host->said);
	}
	return f;
}

/* Returns the outcome `f`, with the node's words if it has any. */
static enum fail close_talk(struct host_import *h, struct control_talk **talk, enum fail f, struct failure *why)
{
	if (*talk)
		control_talk_drain(*talk);
	control_talk_close(talk);
	if (f == FAIL_LOCKED)
		return f;
	if (f != FAIL_NONE && h->said.len > 0) /* the control socket carries no error class */
		return fail_with(why, strstr(refusal(h), "quota") ? FAIL_FULL : FAIL_REFUSED, "%s", refusal(h));
	return f;
}

static enum fail transfer(struct mail_reader *r, struct import_source *source, struct failure *why)
{
	struct mail_transfer t = { .observer = { take_notice, show_progress, -1 }, .host = r->host, .user = r->user };
	const struct host_mail *m = r->mail;
	struct control_talk *talk = NULL;
	enum fail f;

	t.sender = (struct import_sender){ .observer = &t.observer,
					   .kind = m->format,
					   .old = m->identity ? &m->identity : &m->path,
					   .n_old = 1,
					   .user = r->user->name,
					   .into = m->folder,
					   .roles = m->roles,
					   .mailboxes = json_array() };
	f = open_talk(r, &talk, why);
	if (f == FAIL_NONE)
		f = import_send(&t.sender, source, talk, why);
	f = close_talk(r->host, &talk, f, why);
	import_progress_end();
	add_results(&t);
	json_decref(t.sender.mailboxes);
	return f;
}

static void count_messages(struct host_import *h, struct host_user *u, struct import_source *source)
{
	struct import_source_mailbox mailbox;
	struct failure why;
	enum fail f;

	while ((f = import_source_next_mailbox(source, &mailbox, &why)) != FAIL_NOTFOUND)
		if (f == FAIL_NONE)
			u->messages += mailbox.messages;
		else
			host_error(h->plan, u->name, "%s", why.text);
}

static enum fail open_source(const struct host_mail *m, struct import_source **out, struct failure *why)
{
	if (fence_excludes(m->path))
		return fail_with(why, FAIL_REFUSED, "%s: " FENCE_OUTSIDE, m->path);
	if (strcmp(m->format, "mbox") == 0)
		return import_source_open_mbox(&m->path, 1, out, why);
	return import_source_open_maildir(m->path, out, why);
}

static enum fail read_mail(struct mail_reader *r, struct import_source **source, struct failure *why)
{
	const enum fail f = open_source(r->mail, source, why);

	if (f != FAIL_NONE)
		return f;
	if (!r->host->is_dry_run)
		return transfer(r, *source, why);
	count_messages(r->host, r->user, *source);
	return FAIL_NONE;
}

/* Calendars and contacts, in the confined reader.  It counts them as messages. ------------------------------------- */

struct collections_transfer {
	struct collections_sender sender; /* first: it is cast back */
	struct mail_reader *reader;
};

static bool has_collections(const struct host_mail *m)
{
	return strcmp(m->format, HOST_CALDAV) == 0;
}

static void take_omission(struct collection_sink *sink, const char *text, bool is_error)
{
	const struct mail_reader *r = ((struct collections_transfer *)sink)->reader;

	(is_error ? host_error : host_omit)(r->host->plan, r->user->name, "%s", text);
}

static enum fail count_resource(struct collection_sink *sink, struct view text, struct failure *why)
{
	(void)text;
	(void)why;
	((struct collections_transfer *)sink)->reader->user->messages++;
	return FAIL_NONE;
}

static enum fail read_caldav(struct collections_sender *s, struct failure *why)
{
	return cpanel_collections_read(&s->sink, ((struct collections_transfer *)s)->reader->mail->path, why);
}

static enum fail read_collections(struct mail_reader *r, struct failure *why)
{
	struct collections_transfer t = { { .sink = { .put = count_resource, .omit = take_omission },
					    .user = r->user->name,
					    .read = read_caldav },
					  r };
	enum fail f;

	if (r->host->is_dry_run)
		return read_caldav(&t.sender, why);
	t.sender.results = json_array();
	f = open_talk(r, &t.sender.talk, why);
	if (f == FAIL_NONE)
		f = collections_send(&t.sender, why);
	for (size_t i = 0; i < json_array_size(t.sender.results); i++) {
		r->user->messages += (uint64_t)json_get_number(json_array_get(t.sender.results, i), "there");
		r->user->imported += (uint64_t)json_get_number(json_array_get(t.sender.results, i), "new");
	}
	json_decref(t.sender.results);
	return close_talk(r->host, &t.sender.talk, f, why);
}

/* The answer has the outcome, the numbers of messages and of new ones, and the omissions. */
static void read_confined(struct host_reader *reader, struct buf *answer)
{
	struct mail_reader *r = (struct mail_reader *)reader;
	const struct host_mail *m = r->mail;
	struct import_source *source = NULL;
	struct host_import *h = r->host;
	struct host_user *u = r->user;
	struct failure why;
	enum fail f;

	fence_set(&m->fence);
	f = has_collections(m) ? read_collections(r, &why) : read_mail(r, &source, &why);
	fence_set(NULL);
	if (f == FAIL_NOTFOUND && !source)
		host_omit(h->plan, u->name, "%s", why.text);
	else if (f != FAIL_NONE)
		host_error(h->plan, u->name, "%s", why.text);
	for (size_t i = 0; source && source->skipped && i < source->skipped->n; i++)
		if (source->skipped->at[i].has_mail)
			host_error(h->plan, u->name, "%s: %s", source->skipped->at[i].path,
				   source->skipped->at[i].reason);
	import_source_close(&source);
	packet_put_u32(answer, f);
	packet_put_i64(answer, (int64_t)u->messages);
	packet_put_i64(answer, (int64_t)u->imported);
	host_omissions_put(h->plan, answer);
}

static char *take_text(struct host_plan *p, struct packet_reader *packet)
{
	return arena_str(&p->arena, packet_bytes(packet, UINT32_MAX));
}

/* The plan is empty here.  The request has the user's name, the place, and the given paths. */
static struct host_reader *prepare_reader(void *host, struct view request)
{
	struct host_import *h = host;
	struct host_plan *p = h->plan;
	struct mail_reader *r = arena_alloc(&p->arena, sizeof(*r));
	struct host_user *u = arena_alloc(&p->arena, sizeof(*u));
	struct host_mail *m = arena_alloc(&p->arena, sizeof(*m));
	struct packet_reader packet = { request };
	GPtrArray *given = host_list(p);

	u->name = take_text(p, &packet);
	host_mail_take(p, m, &packet);
	while (packet_bool(&packet))
		g_ptr_array_add(given, take_text(p, &packet));
	*r = (struct mail_reader){ { h->conf, p, m->fence.root, given, h->spool, read_confined }, h, u, m };
	return packet_is_complete(&packet) ? &r->reader : NULL;
}

/* Mail, in the command's own process. ------------------------------------------------------------------------------ */

bool host_import_start_launcher(struct host_import *h)
{
	struct failure why;

	h->launcher = (struct host_launcher){ prepare_reader, h };
	if (host_launcher_start(&h->launcher, &why) == FAIL_NONE)
		return true;
	host_error(h->plan, "the old host", "%s", why.text);
	return false;
}

static void put_request(const struct mail_reader *r, struct buf *out)
{
	const GPtrArray *given = r->host->given;

	packet_put_bytes(out, view_str(r->user->name));
	host_mail_put(r->host->plan, r->mail, out);
	for (unsigned i = 0; i < given->len; i++) {
		packet_put_u32(out, true);
		packet_put_bytes(out, view_str(given->pdata[i]));
	}
	packet_put_u32(out, false);
}

/* The reader gets a connection on which it can only import mail, or only collections, for this user. */
static enum fail begin_import(struct host_reader *reader, int *out, struct failure *why)
{
	struct mail_reader *r = (struct mail_reader *)reader;
	const char *words[IMPORT_WORDS_MAX];
	const int n =
		import_sender_words(&(struct import_sender){ .kind = r->mail->format, .user = r->user->name }, words);
	int fd = -1;
	enum fail f = import_connect(r->host->conf, &fd, &r->stand_in, why);

	if (f == FAIL_NONE)
		f = has_collections(r->mail) ? control_talk_begin(fd, COLLECTIONS_WORDS("ics", r->user->name), why)
					     : control_talk_begin(fd, n, words, why);
	if (f == FAIL_NONE)
		*out = fd;
	return f;
}

static enum fail take_answer(struct host_plan *p, struct host_user *u, bool are_entries, struct view answer)
{
	struct packet_reader packet = { answer };
	const enum fail f = (enum fail)packet_u32(&packet, FAIL_LOCKED);

	*(are_entries ? &u->entries : &u->messages) += (uint64_t)packet_i64(&packet, 0, INT64_MAX);
	*(are_entries ? &u->entries_imported : &u->imported) += (uint64_t)packet_i64(&packet, 0, INT64_MAX);
	host_omissions_take(p, &packet);
	if (packet_is_complete(&packet))
		return f;
	host_error(p, u->name, HOST_MALFORMED);
	return FAIL_CORRUPT;
}

enum fail host_import_mail(struct host_import *h, struct host_user *u, const struct host_mail *m)
{
	struct mail_reader r = { { .connect = h->is_dry_run ? NULL : begin_import }, h, u, m };
	struct buf request, answer;
	struct failure why;
	enum fail f;

	buf_init(&request, SIZE_MAX);
	buf_init(&answer, SIZE_MAX);
	put_request(&r, &request);
	f = host_launcher_run(&h->launcher, &r.reader, buf_view(&request), &answer, &why);
	buf_finish(&request);
	if (r.stand_in > 0)
		(void)waitpid(r.stand_in, NULL, 0);
	if (f == FAIL_NONE)
		f = take_answer(h->plan, u, has_collections(m), buf_view(&answer));
	else
		host_error(h->plan, u->name, "%s: %s", m->path, why.text);
	buf_finish(&answer);
	return f;
}
