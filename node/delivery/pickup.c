#include "node/delivery/pickup.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sysexits.h>
#include <unistd.h>

#include "conf/conf_spool.h"
#include "node/budget.h"
#include "node/delivery/pickup_submit.h"
#include "sendmail/trigger.h"

#include "lib/base/banned.h"

#define CLIENTS_MAX     32u   /* that have not named their file yet; a further one replaces the oldest */
#define ABANDONED_S     86400 /* age at which an incomplete file is removed */
#define COPIES          4u    /* of a message in memory: file, cleaned text, delivery, queue entry */
#define FIRST_PAUSE_MS  2000  /* after the first scan, which skips the files of clients that found no socket */
#define ACCEPT_PAUSE_MS 100   /* when the node is out of descriptors */

enum { POLLED_STOP, POLLED_LISTENER, POLLED_CLIENTS, POLLED = POLLED_CLIENTS + CLIENTS_MAX };

struct pickup {
	struct node *node;
	struct spool_path spool;
	int directory;
	struct pollfd polled[POLLED];
	unsigned accepted;
	pthread_t thread;
	bool has_thread, is_stopping;
	bool has_failed; /* since the last scan began */
	bool told_late;  /* (U3) */

	pthread_mutex_t lock;
	struct failure fault;
};

/* Logs only the first of a series of failures. */
static void set_fault(struct pickup *p, const struct failure *why)
{
	pthread_mutex_lock(&p->lock);
	p->has_failed = why->class != FAIL_NONE;
	if (p->has_failed && p->fault.class == FAIL_NONE)
		log_say(LOG_WARN, "maildrop-failed", "error", why->text, NULL);
	p->fault = *why;
	pthread_mutex_unlock(&p->lock);
}

void pickup_status(struct pickup *p, struct failure *out)
{
	pthread_mutex_lock(&p->lock);
	*out = p->fault;
	pthread_mutex_unlock(&p->lock);
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

static void log_discarded(const struct drop_file *file, const char *reason)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "maildrop-discarded");
	log_number(&l, "uid", file->owner);
	log_text(&l, "reason", reason);
	log_end(&l);
}

/* FAIL_NONE: the file can be removed.  FAIL_NOTFOUND: it is skipped. */
static enum fail read_and_submit(struct pickup *p, const struct drop_file *file, enum drop_reading how,
				 struct pickup_verdict *verdict, struct failure *why)
{
	const size_t size = file->size < MESSAGE_LEN_MAX ? (size_t)file->size : MESSAGE_LEN_MAX;
	struct drop_mail mail;
	size_t reserved = 0;
	struct buf bytes;
	enum fail f;

	if (!budget_await(p->node, &reserved, COPIES * size))
		return fail_with(why, atomic_load(&p->node->draining) ? FAIL_NOTFOUND : FAIL_LATER,
				 "the node is short of memory");
	drop_mail_init(&mail);
	buf_init(&bytes, SIZE_MAX);
	f = drop_read(p->directory, file, how, &bytes, &mail, why);
	if (f == FAIL_NONE) {
		f = pickup_submit(p->node, file, &mail, verdict, why) == FAIL_NONE ? FAIL_NONE : FAIL_LATER;
	} else if (f == FAIL_CORRUPT) {
		log_discarded(file, why->text);
		*verdict = (struct pickup_verdict){ EX_DATAERR, *why };
		f = FAIL_NONE;
	}
	buf_finish(&bytes);
	drop_mail_finish(&mail);
	budget_release(p->node, &reserved);
	return f;
}

static bool wants_copies(struct node *n)
{
	struct directory *d = node_directory(n);
	struct conf *conf = node_conf(n);
	const bool wants = conf->copies > 1 && directory_members(d) > 1;

	conf_unref(&conf);
	directory_unref(&d);
	return wants;
}

/* (U3) */
static void note_timeliness(struct pickup *p, const struct drop_file *file, bool is_late)
{
	struct log_line l;

	if (is_late && !p->told_late && wants_copies(p->node)) {
		log_begin(&l, LOG_WARN, "copy-late");
		log_number(&l, "uid", file->owner);
		log_text(&l, "meaning", "sendmail has acknowledged mail whose only copy was in the maildrop");
		log_text(&l, "trace", drop_id(file).s);
		log_end(&l);
	}
	p->told_late = is_late;
}

/* `client`: the connection of the `sendmail` that has announced the file; -1 in a scan. */
static struct pickup_verdict take_file(struct pickup *p, const struct drop_file *file, int client)
{
	const enum drop_reading how = client < 0 ? DROP_UNLESS_LOCKED : DROP_WHOLE;
	struct pickup_verdict verdict = { EX_OK };
	enum fail f = FAIL_NONE;
	struct failure why;

	if (file->is_complete)
		f = read_and_submit(p, file, how, &verdict, &why);
	else if (clock_unix_s(p->node->clock) - file->written_ms / 1000 > ABANDONED_S)
		log_discarded(file, "the file was never completed");
	else
		return verdict;
	if (file->is_complete && f != FAIL_NOTFOUND && verdict.exit_code == EX_OK)
		note_timeliness(p, file, f != FAIL_NONE || client < 0 || trigger_has_left(client));
	if (f == FAIL_NONE) /* (U1) */
		f = drop_remove(p->directory, file, &why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND) {
		fail_prefix(&why, "mail of uid %u", file->owner);
		set_fault(p, &why);
	}
	return verdict;
}

/* The socket. ------------------------------------------------------------------------------------------------------ */

static void close_polled(struct pollfd *polled)
{
	if (polled->fd >= 0)
		(void)close(polled->fd);
	polled->fd = -1;
}

static void serve_client(struct pickup *p, struct pollfd *client)
{
	char name[DROP_NAME_LEN];
	const ssize_t len = recv(client->fd, name, sizeof(name), 0);
	struct drop_file file;

	if (len > 0 && drop_find(p->directory, view_of(name, (size_t)len), &file)) {
		const struct pickup_verdict verdict = take_file(p, &file, client->fd);

		trigger_answer(client->fd, verdict.exit_code, verdict.why.text);
	}
	close_polled(client);
}

static void accept_client(struct pickup *p)
{
	struct pollfd *client = &p->polled[POLLED_CLIENTS + p->accepted++ % CLIENTS_MAX];

	close_polled(client);
	client->fd = accept4(p->polled[POLLED_LISTENER].fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (client->fd < 0)
		(void)poll(NULL, 0, ACCEPT_PAUSE_MS);
}

static void serve_clients(struct pickup *p, int timeout_ms)
{
	if (poll(p->polled, POLLED, timeout_ms) <= 0)
		return;
	p->is_stopping = p->polled[POLLED_STOP].revents != 0;
	if (p->is_stopping)
		return;
	for (unsigned i = POLLED_CLIENTS; i < POLLED; i++)
		if (p->polled[i].revents)
			serve_client(p, &p->polled[i]);
	if (p->polled[POLLED_LISTENER].revents)
		accept_client(p);
}

/* The thread. ------------------------------------------------------------------------------------------------------ */

/* Serves clients between the files, so that a backlog does not make them wait. */
static void scan(struct pickup *p)
{
	struct drop_file *files = NULL;
	struct failure why;
	size_t n = 0;

	p->has_failed = false;
	if (drop_list(p->directory, &files, &n, &why) != FAIL_NONE)
		set_fault(p, &why);
	for (size_t i = 0; i < n && !p->is_stopping; i++) {
		(void)take_file(p, &files[i], -1);
		serve_clients(p, 0);
	}
	p->told_late &= p->has_failed;
	if (!p->has_failed)
		set_fault(p, &(struct failure){ FAIL_NONE });
	mem_free(files);
}

static void *run_pickup(void *pickup)
{
	struct pickup *p = pickup;
	struct clock *clock = p->node->clock;
	int64_t scan_ms = clock->steady_ms(clock), pause_ms = FIRST_PAUSE_MS;

	(void)pthread_setname_np(pthread_self(), "pickup");
	while (!p->is_stopping) {
		const int64_t left_ms = scan_ms - clock->steady_ms(clock);

		if (left_ms > 0) {
			serve_clients(p, (int)left_ms);
		} else {
			scan(p);
			scan_ms = clock->steady_ms(clock) + pause_ms;
			pause_ms = PICKUP_SCAN_MS;
		}
	}
	return NULL;
}

struct pickup *pickup_create(struct node *n, const struct conf *conf)
{
	struct pickup *p = mem_zalloc(sizeof(*p));
	struct failure why;
	enum fail f;

	*p = (struct pickup){ .node = n, .spool = conf_spool(conf), .directory = -1 };
	pthread_mutex_init(&p->lock, NULL);
	for (unsigned i = 0; i < POLLED; i++)
		p->polled[i] = (struct pollfd){ .fd = -1, .events = POLLIN };
	f = drop_open(p->spool.s, &p->directory, &why);
	if (f == FAIL_NONE)
		f = trigger_listen(p->spool.s, &p->polled[POLLED_LISTENER].fd, &why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		set_fault(p, &why);
	if (p->directory < 0)
		(void)fail_with(&p->fault, f, "the node could not open the maildrop at its start, and needs a restart");
	return p;
}

void pickup_start(struct pickup *p)
{
	struct failure why;
	int error;

	if (p->directory < 0)
		return;
	p->polled[POLLED_STOP].fd = eventfd(0, EFD_CLOEXEC);
	error = p->polled[POLLED_STOP].fd < 0 ? errno : pthread_create(&p->thread, NULL, run_pickup, p);
	p->has_thread = error == 0;
	if (p->has_thread)
		return;
	(void)fail_errno(&why, error, "cannot start a thread");
	set_fault(p, &why);
}

void pickup_stop(struct pickup *p)
{
	if (p->has_thread) {
		(void)eventfd_write(p->polled[POLLED_STOP].fd, 1);
		pthread_join(p->thread, NULL);
	}
	if (p->polled[POLLED_LISTENER].fd >= 0)
		trigger_remove(p->spool.s);
	for (unsigned i = 0; i < POLLED; i++)
		close_polled(&p->polled[i]);
	if (p->directory >= 0)
		(void)close(p->directory);
}

void pickup_destroy(struct pickup **at)
{
	if (*at)
		pthread_mutex_destroy(&(*at)->lock);
	mem_free(*at);
	*at = NULL;
}
