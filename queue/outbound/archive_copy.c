#include "queue/outbound/archive_copy.h"

#include "lib/base/array.h"
#include "mailbox/system_account.h"
#include "mailbox/users/archive.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/notice.h"
#include "queue/outbound/parsed_entries.h"
#include "queue/outbound/scheduled_form.h"
#include "queue/outbound/sender_state.h"
#include "queue/outbound/sized_job.h"
#include "queue/outbound/slots.h"
#include "replicate/cluster/sealed_users.h"

#include "lib/base/banned.h"

/* The copy for one archive. */
struct archive_copy {
	struct view archive;
	struct buf text;
	bool has_sender; /* (A3) */
	bool is_sent;    /* when the message arrived at the address that now forwards it */
	size_t newest;   /* the number of the last recipient that `text` names; 0: none */
};

/* The copies of one message. */
struct archiving {
	const struct attempt_env *env;
	struct directory *directory;
	struct view reverse_path;
	struct notice notice; /* what the copies share */
	struct archive_copy *copies;
	unsigned n, room;
	size_t n_recipients;
};

static bool is_used(struct node_host *host)
{
	struct directory *d = host->directory(host);
	const bool is = archive_is_used(d);

	directory_unref(&d);
	return is;
}

bool archive_copy_may_go_here(struct node_host *host, struct view archive, struct failure *why)
{
	struct directory *d = host->directory(host);
	const enum fail f = archive_check_stored(d, archive, why);

	directory_unref(&d);
	return f == FAIL_NONE;
}

/* Finding the archives. -------------------------------------------------------------------------------------------- */

static void archiving_init(struct archiving *a, const struct attempt_env *env, struct view reverse_path)
{
	*a = (struct archiving){
		env, env->node.host->directory(env->node.host), reverse_path, { .is_for_archive = true }
	};
}

static void archiving_finish(struct archiving *a)
{
	for (unsigned i = 0; i < a->n; i++)
		buf_finish(&a->copies[i].text);
	mem_free(a->copies);
	directory_unref(&a->directory);
}

/* Returns the copy for the domain of the address, valid until the next call; NULL if it has no archive. */
static struct archive_copy *copy_for(struct archiving *a, struct view address)
{
	const struct view archive = archive_of(a->directory, address);
	struct archive_copy *c;

	if (archive.len == 0)
		return NULL;
	for (unsigned i = 0; i < a->n; i++)
		if (view_equal(a->copies[i].archive, archive))
			return &a->copies[i];
	ARRAY_RESERVE(a->copies, a->n, a->room, 1);
	c = &a->copies[a->n++];
	*c = (struct archive_copy){ archive };
	buf_init(&c->text, SIZE_MAX);
	buf_printf(&c->text, ARCHIVE_COPY_START " <%.*s>\r\n", VIEW_FMT(a->reverse_path));
	return c;
}

/* Notes that the message concerns a user, and returns the user's address. */
static struct view note_user(struct archiving *a, struct view user)
{
	if (a->notice.account.len == 0)
		a->notice.account = user;
	if (a->notice.sealed_user.len == 0 && sealed_users_include(a->env->node.host, user))
		a->notice.sealed_user = user;
	return directory_address(a->directory, user);
}

static void add_sender(struct archiving *a, struct view address, bool is_sent)
{
	struct archive_copy *c = copy_for(a, address);

	if (!c)
		return;
	c->has_sender = true;
	c->is_sent = is_sent;
}

/* Mail that is only for the archive is there already. */
static void name_recipient(const struct archiving *a, struct archive_copy *c, struct view address)
{
	if (!c || c->newest == a->n_recipients || view_equal_nocase(address, c->archive))
		return;
	c->newest = a->n_recipients;
	buf_printf(&c->text, "X-Envelope-To: <%.*s>\r\n", VIEW_FMT(address));
}

static void add_recipient(struct archiving *a, struct view address)
{
	struct directory_targets targets;
	struct arena arena;

	a->n_recipients++;
	for (unsigned i = 0; i < a->n; i++)
		if (a->copies[i].has_sender)
			name_recipient(a, &a->copies[i], address);
	name_recipient(a, copy_for(a, address), address);
	arena_init(&arena);
	if (directory_resolve(a->directory, address, &arena, &targets, NULL) == FAIL_NONE)
		for (unsigned i = 0; i < targets.n; i++)
			if (targets.at[i].user.len > 0)
				name_recipient(a, copy_for(a, note_user(a, targets.at[i].user)), address);
	arena_finish(&arena);
}

static struct guid seed_of(const struct archive_copy *c, struct view message_id, struct view envelope)
{
	struct guid seed;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "archive\n%.*s\n%.*s\n", VIEW_FMT(c->archive), VIEW_FMT(message_id));
	buf_put(&text, envelope);
	seed = guid_of_text(buf_view(&text));
	buf_finish(&text);
	return seed;
}

static enum fail send_copy(struct archiving *a, struct archive_copy *c, struct failure *why)
{
	enum fail f;

	a->notice.to = c->archive;
	a->notice.text = buf_view(&c->text);
	f = notice_send(&a->env->node, &a->notice, why);
	buf_finish(&c->text);
	return f;
}

/* Inbound mail. ---------------------------------------------------------------------------------------------------- */

struct inbound_archiving {
	struct task end; /* first: it is cast back */
	struct sender *sender;
	struct smtp_delivery *delivery;
	struct runq *home;
	void (*done)(void *ctx);
	void *ctx;
};

/* A server may bring one message in several transactions, so the envelope is part of the seed. */
static enum fail copy_delivery(struct archiving *a, const struct smtp_delivery *d, struct failure *why)
{
	enum fail f = FAIL_NONE;

	a->notice.is_foreign = true;
	for (size_t i = 0; i < d->n; i++)
		add_recipient(a, d->recipients[i].address);
	for (unsigned i = 0; i < a->n && f == FAIL_NONE; i++) {
		struct archive_copy *c = &a->copies[i];

		if (c->newest == 0)
			continue;
		a->notice.seed = seed_of(c, d->lasting_id.len > 0 ? d->lasting_id : d->id, buf_view(&c->text));
		buf_put(&c->text, view_from(view_of(d->message->at, d->message->len), d->own_len));
		f = send_copy(a, c, why);
	}
	return f;
}

/* A fiber. */
static void copy_inbound(void *inbound)
{
	struct inbound_archiving *in = inbound;
	const struct attempt_env *env = sender_attempt_env(in->sender);
	struct smtp_delivery *d = in->delivery;
	struct archiving a;
	struct failure why;

	slots_take(env->local_deliveries, 1);
	archiving_init(&a, env, d->reverse_path);
	if (copy_delivery(&a, d, &why) != FAIL_NONE)
		for (struct smtp_recipient *r = d->recipients; r < d->recipients + d->n; r++)
			r->result = fail_with(&r->why, FAIL_LATER, "the domain's copy was not stored: %s", why.text);
	archiving_finish(&a);
	slots_release(env->local_deliveries, 1);
	runq_post(in->home, &in->end);
}

static void end_inbound(struct task *t)
{
	struct inbound_archiving *in = (struct inbound_archiving *)t;

	in->done(in->ctx);
	mem_free(in);
}

static void delivered(void *inbound)
{
	struct inbound_archiving *in = inbound;

	for (size_t i = 0; i < in->delivery->n; i++)
		if (in->delivery->recipients[i].result == FAIL_NONE) {
			fiber_start(sender_forward_queue(in->sender)->loop, copy_inbound, in);
			return;
		}
	end_inbound(&in->end);
}

void archive_copy_after_delivery(struct sender *s, struct smtp_delivery *d, struct runq *home, void (**done)(void *ctx),
				 void **ctx)
{
	struct inbound_archiving *in;

	if (!is_used(sender_node_of(s)->host))
		return;
	in = mem_alloc(sizeof(*in));
	*in = (struct inbound_archiving){ { .run = end_inbound }, s, d, home, *done, *ctx };
	*done = delivered;
	*ctx = in;
}

/* Queued mail. ----------------------------------------------------------------------------------------------------- */

static void add_parties(struct archiving *a, struct view account, const struct queue_entry *e)
{
	const bool is_of_user = !view_equal(account, CLUSTER_HOME), is_forward = !is_of_user && queue_is_forward(e);
	const struct view user = is_of_user ? account : e->passed.address;

	a->notice.is_foreign = !is_of_user && !e->proven;
	if (is_forward)
		a->reverse_path = e->passed.author;
	if (user.len > 0)
		add_sender(a, note_user(a, user), is_forward);
	if (!a->notice.is_foreign)
		add_sender(a, a->reverse_path, is_forward);
	for (unsigned i = 0; i < e->n; i++)
		if (e->to[i].state != QUEUE_DROPPED)
			add_recipient(a, e->to[i].address);
}

static bool is_in_queue(const struct archiving *a, struct view account)
{
	struct record *r = NULL;
	struct failure why;
	struct buf id;
	enum fail f;

	buf_init(&id, QUEUE_ID_LEN);
	guid_put(&id, &a->notice.seed);
	f = account_io_await_record(a->env, account, view_str(queue_table_of(buf_view(&id)).s), buf_view(&id), &r,
				    &why);
	record_unref(&r);
	buf_finish(&id);
	return f == FAIL_NONE;
}

static enum fail append_message(void *text, struct buf *message, struct failure *why)
{
	(void)why;
	buf_put(text, buf_view(message));
	return FAIL_NONE;
}

/* Each destination has its own attempt.  A laptop that has made one has queued the copy in the user's account. */
static enum fail copy_entry(struct archiving *a, struct view account, const struct queue_entry *e, struct failure *why)
{
	enum fail f = FAIL_NONE;

	a->notice.remember = e->n > 1;
	add_parties(a, account, e);
	for (unsigned i = 0; i < a->n && f == FAIL_NONE; i++) {
		struct archive_copy *c = &a->copies[i];
		const struct sized_job job = { .user = account,
					       .stored = e->stored,
					       .date_s = scheduled_form_date(e, clock_unix_s(a->env->node.host->clock)),
					       .work = append_message,
					       .ctx = &c->text };

		a->notice.seed = seed_of(c, e->id, account);
		if (c->is_sent || c->newest == 0 || is_in_queue(a, CLUSTER_HOME) || is_in_queue(a, account))
			continue;
		f = sized_job_run(&job, a->env, why);
		if (f == FAIL_NONE)
			f = send_copy(a, c, why);
	}
	return f;
}

/* Spooled mail and the forwards of aliases were copied on arrival. */
static bool is_copied(const struct queue_entry *e)
{
	return !e->is_for_archive && !e->is_event && e->report == QUEUE_NO_REPORT && !e->passed.by_alias;
}

enum fail archive_copy_queued(const struct attempt_env *env, struct view account, struct view id, struct failure *why)
{
	struct parsed_entry *whole;
	struct archiving a;
	enum fail f;

	if (!is_used(env->node.host))
		return FAIL_NONE;
	slots_take(env->local_deliveries, 1);
	f = parsed_entries_read(env, account, id, &whole, why);
	if (f == FAIL_NONE) {
		archiving_init(&a, env, whole->entry.from);
		if (is_copied(&whole->entry))
			f = copy_entry(&a, account, &whole->entry, why);
		archiving_finish(&a);
		parsed_entry_unref(&whole);
	}
	slots_release(env->local_deliveries, 1);
	return f;
}

/* Held copies. ----------------------------------------------------------------------------------------------------- */

enum fail archive_copy_pass_on(const struct attempt_env *env, struct view account, const struct queue_entry *e,
			       struct view archive, struct failure *why)
{
	struct archive_copy c = {};
	const struct sized_job job = { .user = account, .stored = e->stored, .work = append_message, .ctx = &c.text };
	struct archiving a;
	enum fail f = FAIL_NOTFOUND;

	archiving_init(&a, env, VIEW_NONE);
	buf_init(&c.text, SIZE_MAX);
	c.archive = archive_successor(a.directory, archive);
	a.notice.is_foreign = !e->proven;
	a.notice.sealed_user = e->passed.address;
	a.notice.seed = seed_of(&c, e->id, account);
	slots_take(env->local_deliveries, 1);
	if (c.archive.len > 0 && view_equal(account, CLUSTER_HOME))
		f = sized_job_run(&job, env, why) == FAIL_NONE && send_copy(&a, &c, why) == FAIL_NONE ? FAIL_NONE
												      : FAIL_LATER;
	slots_release(env->local_deliveries, 1);
	buf_finish(&c.text);
	archiving_finish(&a);
	return f;
}
