/* admin/commands/import/background.c - the queue of background imports, and the threads that run them (background.h).
 *
 * A running import is the two sides of import/engine/protocol.h, joined by a socket pair: a runner thread reads the
 * IMAP server, and a second thread serves `import imap` as it would for the command line. */
#include "admin/commands/import/background.h"

#include <errno.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "admin/control.h"
#include "import/engine/protocol.h"
#include "import/engine/sender.h"
#include "import/sources/imap.h"
#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

#define NOTICES_MAX 20u /* the latest of each import; ours */

enum job_state { JOB_WAITING, JOB_RUNNING, JOB_DONE, JOB_INCOMPLETE, JOB_FAILED, JOB_CANCELLED };

static const char *const state_names[] = {
	[JOB_WAITING] = "waiting",       [JOB_RUNNING] = "running", [JOB_DONE] = "done",
	[JOB_INCOMPLETE] = "incomplete", [JOB_FAILED] = "failed",   [JOB_CANCELLED] = "cancelled",
};

struct import_job {
	struct import_observer observer; /* first: it is cast back */
	struct import_job *prev, *next;
	struct background_imports *owner;
	struct arena arena; /* holds the request */
	struct import_request request;
	struct import_sender sender; /* only for the runner */

	/* Under the lock: */
	enum job_state state;
	bool is_cancelled;
	int64_t started_s, ended_s;
	struct buf mailbox;   /* the current one */
	uint64_t done, total; /* its messages that have to be fetched */
	size_t mailboxes_done, mailboxes;
	uint64_t imported, present, missing; /* messages of the mailboxes that are done */
	json_t *notices;
	struct failure why;
};

struct background_imports {
	struct node_host *host;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	struct import_job *jobs; /* oldest first, one for each user at most */
	unsigned n_jobs;
	pthread_t runners[IMPORTS_RUNNING_MAX];
	unsigned n_runners;
	bool is_stopping;
};

/* Jobs. ------------------------------------------------------------------------------------------------------------ */

static bool has_ended(const struct import_job *j)
{
	return j->state > JOB_RUNNING;
}

static void on_notice(struct import_observer *o, const char *text)
{
	struct import_job *j = (struct import_job *)o;

	pthread_mutex_lock(&j->owner->lock);
	if (json_array_size(j->notices) == NOTICES_MAX)
		(void)json_array_remove(j->notices, 0);
	(void)json_array_append_new(j->notices, json_make_text(view_str(text)));
	pthread_mutex_unlock(&j->owner->lock);
}

/* Under the lock. */
static void count_results(struct import_job *j)
{
	for (; j->mailboxes_done < json_array_size(j->sender.mailboxes); j->mailboxes_done++) {
		const json_t *mailbox = json_array_get(j->sender.mailboxes, j->mailboxes_done);

		j->imported += (uint64_t)json_get_number(mailbox, "new");
		j->present += (uint64_t)json_get_number(mailbox, "here");
		j->missing += (uint64_t)json_get_number(mailbox, "lacking");
	}
}

static void on_progress(struct import_observer *o, struct view mailbox, uint64_t done, uint64_t total)
{
	struct import_job *j = (struct import_job *)o;

	pthread_mutex_lock(&j->owner->lock);
	buf_clear(&j->mailbox);
	buf_put(&j->mailbox, mailbox);
	j->done = done;
	j->total = total;
	count_results(j);
	pthread_mutex_unlock(&j->owner->lock);
}

static const char *copy_text(struct import_job *j, const char *text)
{
	return text ? arena_str(&j->arena, view_str(text)) : NULL;
}

static struct import_job *job_create(struct background_imports *b, const struct import_request *from)
{
	struct import_job *j = mem_zalloc(sizeof(*j));
	struct import_request *r = &j->request;
	const char **texts[] = { &r->user, &r->host, &r->login, &r->master, &r->folder, &r->tls_word };

	j->observer = (struct import_observer){ on_notice, on_progress, -1 };
	j->owner = b;
	arena_init(&j->arena);
	*r = *from;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		*texts[i] = copy_text(j, *texts[i]);
	r->password = arena_copy(&j->arena, from->password);
	j->started_s = clock_unix_s(b->host->clock);
	buf_init(&j->mailbox, SIZE_MAX);
	j->notices = json_array();
	return j;
}

/* Under the lock. */
static void job_end(struct import_job *j, enum job_state state)
{
	struct log_line line;

	explicit_bzero((void *)j->request.password.at, j->request.password.len);
	j->state = state;
	j->ended_s = clock_unix_s(j->owner->host->clock);
	log_begin(&line, state == JOB_DONE ? LOG_INFO : LOG_WARN, "import-ended");
	log_text(&line, "user", j->request.user);
	log_text(&line, "host", j->request.host);
	log_text(&line, "state", state_names[state]);
	log_number(&line, "imported", j->imported);
	if (state == JOB_FAILED)
		log_text(&line, "error", j->why.text);
	log_end(&line);
}

/* Under the lock. */
static void job_cancel(struct import_job *j)
{
	j->is_cancelled = true;
	if (j->state == JOB_WAITING)
		job_end(j, JOB_CANCELLED);
	else if (j->observer.cancel_fd >= 0)
		(void)eventfd_write(j->observer.cancel_fd, 1);
}

/* Under the lock; the job has ended. */
static void job_remove(struct background_imports *b, struct import_job *j)
{
	DL_DELETE(b->jobs, j);
	b->n_jobs--;
	json_decref(j->notices);
	buf_finish(&j->mailbox);
	arena_finish(&j->arena);
	mem_free(j);
}

/* Running a job. --------------------------------------------------------------------------------------------------- */

struct receiver {
	struct node_host *host;
	int fd;
};

static void *run_receiver(void *arg)
{
	const struct receiver *r = arg;

	control_serve(r->fd, r->host, NULL);
	return NULL;
}

/* The receiver's error, such as a full quota, says more than the sender's, unless it only noticed that the sender left.
 */
static void prefer_cause(struct view said, struct failure *why)
{
	const struct view prefix = VIEW("posthorn: ");

	if (view_starts(said, prefix) && view_search(said, 0, VIEW(IMPORT_INTERRUPTED)) == SIZE_MAX)
		(void)fail_with(why, FAIL_REFUSED, "%.*s", VIEW_FMT(view_trim(view_from(said, prefix.len))));
}

static enum fail send_over(struct import_job *j, struct import_source *source, int fd, struct failure *why)
{
	const char *words[IMPORT_WORDS_MAX];
	struct control_talk *talk = NULL;
	struct buf said;
	enum fail f = control_talk_on(fd, import_sender_words(&j->sender, words), words, &talk, why);

	if (f != FAIL_NONE)
		return f;
	buf_init(&said, CONTROL_FRAME_MAX);
	control_talk_capture(talk, &said);
	f = import_send(&j->sender, source, talk, why);
	if (f != FAIL_NONE) {
		control_talk_drain(talk);
		prefer_cause(buf_view(&said), why);
	}
	control_talk_close(&talk);
	buf_finish(&said);
	return f;
}

static enum fail transfer(struct import_job *j, struct import_source *source, struct failure *why)
{
	struct receiver receiver = { .host = j->owner->host };
	pthread_t thread;
	int pair[2], error;
	enum fail f;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		return fail_errno(why, errno, "cannot create a socket");
	receiver.fd = pair[1];
	error = pthread_create(&thread, NULL, run_receiver, &receiver);
	if (error != 0) {
		(void)close(pair[0]);
		(void)close(pair[1]);
		return fail_errno(why, error, "cannot create a thread");
	}
	f = send_over(j, source, pair[0], why);
	pthread_join(thread, NULL);
	return f;
}

static void count_mailboxes(struct import_job *j, const struct import_source *source)
{
	struct view name;
	size_t n = 0;

	while (import_source_mailbox_name(source, n, &name))
		n++;
	pthread_mutex_lock(&j->owner->lock);
	j->mailboxes = n;
	pthread_mutex_unlock(&j->owner->lock);
}

static enum fail fetch_mail(struct import_job *j, struct failure *why)
{
	const struct import_request *r = &j->request;
	const struct import_login login = { .user = view_str(r->login),
					    .master = r->master ? view_str(r->master) : VIEW_NONE,
					    .password = r->password };
	struct import_transport *wire = NULL;
	struct import_source *source = NULL;
	enum fail f = import_connection_open(r->host, r->tls, r->any_certificate, &j->observer, &wire, why);

	if (f == FAIL_NONE)
		f = import_source_open_imap(wire, &login, &source, why);
	if (f == FAIL_NONE) {
		count_mailboxes(j, source);
		f = transfer(j, source, why);
	}
	import_source_close(&source);
	import_connection_close(&wire);
	return f;
}

static enum job_state outcome_of(const struct import_job *j, enum fail f)
{
	if (f != FAIL_NONE)
		return j->is_cancelled ? JOB_CANCELLED : JOB_FAILED;
	return j->missing > 0 || j->sender.complaints > 0 ? JOB_INCOMPLETE : JOB_DONE;
}

/* Called under the lock, which it releases meanwhile. */
static void job_run(struct import_job *j)
{
	const struct import_request *r = &j->request;
	struct failure why = { 0 };
	enum fail f;

	j->observer.cancel_fd = eventfd(0, EFD_CLOEXEC);
	if (j->observer.cancel_fd < 0) {
		(void)fail_errno(&j->why, errno, "cannot start the import");
		job_end(j, JOB_FAILED);
		return;
	}
	j->state = JOB_RUNNING;
	j->sender = (struct import_sender){ .observer = &j->observer,
					    .kind = "imap",
					    .host = r->host,
					    .old = &r->login,
					    .n_old = 1,
					    .user = copy_text(j, user_address(j->owner->host, view_str(r->user)).s),
					    .into = r->folder,
					    .follows = r->follows,
					    .mailboxes = json_array() };
	pthread_mutex_unlock(&j->owner->lock);
	f = fetch_mail(j, &why);
	pthread_mutex_lock(&j->owner->lock);
	count_results(j);
	json_decref(j->sender.mailboxes);
	(void)close(j->observer.cancel_fd);
	j->observer.cancel_fd = -1;
	j->why = why;
	job_end(j, outcome_of(j, f));
}

static void *run_runner(void *arg)
{
	struct background_imports *b = arg;
	struct import_job *j;

	pthread_mutex_lock(&b->lock);
	while (!b->is_stopping) {
		DL_SEARCH_SCALAR(b->jobs, j, state, JOB_WAITING);
		if (j)
			job_run(j);
		else
			pthread_cond_wait(&b->wake, &b->lock);
	}
	pthread_mutex_unlock(&b->lock);
	return NULL;
}

/* The queue. ------------------------------------------------------------------------------------------------------- */

struct background_imports *background_imports_create(struct node_host *host)
{
	struct background_imports *b = mem_zalloc(sizeof(*b));

	b->host = host;
	pthread_mutex_init(&b->lock, NULL);
	pthread_cond_init(&b->wake, NULL);
	return b;
}

void background_imports_destroy(struct background_imports **at)
{
	struct background_imports *b = *at;

	*at = NULL;
	if (!b)
		return;
	pthread_mutex_lock(&b->lock);
	b->is_stopping = true;
	for (struct import_job *j = b->jobs; j; j = j->next)
		job_cancel(j);
	pthread_cond_broadcast(&b->wake);
	pthread_mutex_unlock(&b->lock);
	for (unsigned i = 0; i < b->n_runners; i++)
		pthread_join(b->runners[i], NULL);
	while (b->jobs)
		job_remove(b, b->jobs);
	pthread_cond_destroy(&b->wake);
	pthread_mutex_destroy(&b->lock);
	mem_free(b);
}

static struct import_job *find_job(const struct background_imports *b, const char *user)
{
	struct import_job *j = b->jobs;

	while (j && strcmp(j->request.user, user) != 0)
		j = j->next;
	return j;
}

/* Removes the user's previous import or, if the list is full, the oldest that has ended. */
static enum fail make_room(struct background_imports *b, const char *user, struct failure *why)
{
	struct import_job *j = find_job(b, user);

	if (j && !has_ended(j))
		return fail_with(why, FAIL_EXISTS, "an import for %s is already in progress",
				 user_address(b->host, view_str(user)).s);
	if (!j && b->n_jobs < IMPORTS_LISTED_MAX)
		return FAIL_NONE;
	if (!j)
		for (j = b->jobs; j && !has_ended(j);)
			j = j->next;
	if (!j)
		return fail_with(why, FAIL_LATER, "%u imports are in progress; wait until some have ended", b->n_jobs);
	job_remove(b, j);
	return FAIL_NONE;
}

/* Runners start with the first import, so a node that imports nothing has none. */
static enum fail start_runners(struct background_imports *b, struct failure *why)
{
	int error = 0;

	while (b->n_runners < IMPORTS_RUNNING_MAX &&
	       (error = pthread_create(&b->runners[b->n_runners], NULL, run_runner, b)) == 0)
		b->n_runners++;
	return b->n_runners > 0 ? FAIL_NONE : fail_errno(why, error, "cannot create a thread");
}

enum fail background_imports_start(struct background_imports *b, const struct import_request *request,
				   struct failure *why)
{
	enum fail f;

	pthread_mutex_lock(&b->lock);
	f = start_runners(b, why);
	if (f == FAIL_NONE)
		f = make_room(b, request->user, why);
	if (f == FAIL_NONE) {
		struct import_job *j = job_create(b, request);

		DL_APPEND(b->jobs, j);
		b->n_jobs++;
		pthread_cond_signal(&b->wake);
	}
	pthread_mutex_unlock(&b->lock);
	return f;
}

enum fail background_imports_cancel(struct background_imports *b, const char *user, struct failure *why)
{
	struct import_job *j;
	bool is_active;

	pthread_mutex_lock(&b->lock);
	j = find_job(b, user);
	is_active = j && !has_ended(j);
	if (is_active)
		job_cancel(j);
	pthread_mutex_unlock(&b->lock);
	if (is_active)
		return FAIL_NONE;
	return fail_with(why, FAIL_NOTFOUND, "no import for %s is in progress",
			 user_address(b->host, view_str(user)).s);
}

/* Listing. --------------------------------------------------------------------------------------------------------- */

static json_t *json_optional(const char *text)
{
	return text ? json_make_text(view_str(text)) : json_null();
}

static json_t *json_request(const struct import_request *r)
{
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b}", "user", json_optional(r->user), "host",
			 json_optional(r->host), "login", json_optional(r->login), "master", json_optional(r->master),
			 "folder", json_optional(r->folder), "tls", json_optional(r->tls_word), "any_certificate",
			 (int)r->any_certificate, "follow", (int)r->follows);
}

static json_t *json_progress(const struct import_job *j)
{
	if (j->state != JOB_RUNNING || j->mailbox.len == 0)
		return json_null();
	return json_pack("{s:o, s:I, s:I}", "mailbox", json_make_text(buf_view(&j->mailbox)), "done",
			 (json_int_t)j->done, "total", (json_int_t)j->total);
}

static json_t *json_job(const struct import_job *j)
{
	json_t *json = json_request(&j->request);
	json_t *state = json_pack("{s:s, s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:o, s:o}", "state",
				  state_names[j->state], "started", json_make_time(j->started_s), "ended",
				  json_make_time(j->ended_s), "progress", json_progress(j), "mailboxes",
				  (json_int_t)j->mailboxes, "mailboxes_done", (json_int_t)j->mailboxes_done, "imported",
				  (json_int_t)j->imported, "present", (json_int_t)j->present, "missing",
				  (json_int_t)j->missing, "notices", json_deep_copy(j->notices), "error",
				  json_optional(j->state == JOB_FAILED ? j->why.text : NULL));

	(void)json_object_update(json, state);
	json_decref(state);
	return json;
}

json_t *background_imports_find(struct background_imports *b, const char *user)
{
	const struct import_job *j;
	json_t *json;

	pthread_mutex_lock(&b->lock);
	j = find_job(b, user);
	json = j ? json_job(j) : NULL;
	pthread_mutex_unlock(&b->lock);
	return json;
}

json_t *background_imports_list(struct background_imports *b)
{
	json_t *array = json_array();

	pthread_mutex_lock(&b->lock);
	for (const struct import_job *j = b->jobs; j; j = j->next)
		(void)json_array_insert_new(array, 0, json_job(j));
	pthread_mutex_unlock(&b->lock);
	return array;
}
