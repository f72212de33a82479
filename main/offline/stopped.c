/* local/stopped.c - a stopped node as commands see it: the store, opened for one command. */
#include "main/offline/stopped.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "groupware/groupware.h"
#include "mailbox/subaddress.h"
#include "services/bucket/bucket.h"
#include "admin/control.h"
#include "lib/base/mem.h"
#include "lib/base/privilege.h"
#include "lib/base/progname.h"
#include "mime/pieces.h"
#include "mailbox/seal/seal.h"
#include "mailbox/system_account.h"
#include "migrate/migrate.h"
#include "conf/conf_store.h"
#include "conf/host.h"
#include "replicate/cluster/place.h"
#include "replicate/cluster/rescue.h"
#include "replicate/membership.h"

#include "lib/base/banned.h"

struct stopped {
	struct node_host host; /* first: a host is cast back */
	struct conf *conf; /* with the stored settings */
	struct identity *identity;
	struct directory *newest;
	struct failure damage;
	bool is_migrated;
};

static struct stopped *stopped_of(struct node_host *h)
{
	return (struct stopped *)h;
}

static struct directory *newest_directory(struct node_host *h)
{
	subaddress_set_delimiters(stopped_of(h)->newest, stopped_of(h)->conf->recipient_delimiter);
	return directory_ref(stopped_of(h)->newest);
}

void stopped_migrate(struct node_host *h, struct directory **newest)
{
	migrate_run(&(struct migration){ .store = h->store, .data = h->data, .node = view_str(h->name),
					 .id = identity_id(h->identity), .clock = h->clock, .rng = h->rng,
					 .directory = newest });
}

/* Precedes every change.  A command that only reads leaves old data to the old program. */
static void migrate_once(struct stopped *s)
{
	if (!s->is_migrated)
		stopped_migrate(&s->host, &s->newest);
	s->is_migrated = true;
}

static enum fail change_directory(struct node_host *h, struct directory_op *op, struct failure *why)
{
	struct stopped *s = stopped_of(h);
	struct directory *next;
	enum fail f = directory_check_own(s->newest, identity_id(h->identity), why);

	if (f == FAIL_NONE)
		f = directory_check_heard(s->newest, identity_id(h->identity), op, why);
	if (f != FAIL_NONE)
		return f;
	migrate_once(stopped_of(h));
	op->time = clock_unix_s(h->clock);
	op->node = view_str(h->name);
	op->lane = directory_lane(s->newest, identity_id(h->identity));
	f = directory_change(s->newest, h->store, op, &next, why);
	if (f == FAIL_NONE) {
		directory_unref(&s->newest);
		s->newest = next;
	}
	return f;
}

static enum fail adopt(struct node_host *h, struct change *c, struct failure *why)
{
	struct stopped *s = stopped_of(h);
	struct directory *next;
	enum fail f = objstore_commit(h->store, c, why);

	if (f == FAIL_NONE)
		f = directory_load(h->store, &next, why);
	if (f == FAIL_NONE) {
		directory_unref(&s->newest);
		s->newest = next;
	}
	return f;
}

static enum fail join_directory(struct node_host *h, struct fetched *theirs, struct failure *why)
{
	struct stopped *s = stopped_of(h);
	struct directory *next;
	enum fail f = membership_join_directory(h->store, h->clock, view_str(h->name), identity_id(h->identity),
						s->newest, theirs, &next, why);

	if (f == FAIL_NONE) {
		directory_unref(&s->newest);
		s->newest = next;
	}
	return f;
}

static void status(struct node_host *h, struct node_status *out)
{
	(void)h;
	*out = (struct node_status){ .running = false };
	for (unsigned i = 0; i < LISTENER_KINDS; i++)
		if (i != LISTEN_PEERS)
			out->protocols[out->n_protocols++].name = listener_kind_name(i);
}

static void policy(struct node_host *h, struct node_policy *out)
{
	host_policy(conf_ref(stopped_of(h)->conf), out);
}

/* A table that cannot be read leaves the file in force, so that fsck can run. */
static void apply_settings(struct node_host *h)
{
	struct stopped *s = stopped_of(h);
	struct table_records table = { 0 };
	struct conf *file = s->conf;
	struct failure why;

	if (conf_store_load(h->store, &table, &why) == FAIL_NONE) {
		s->conf = conf_store_apply(&table, identity_id(h->identity), file);
		conf_unref(&file);
	}
	table_records_finish(&table);
}

static struct tls_context *load_certificate(struct node_host *h)
{
	const struct conf *conf = stopped_of(h)->conf;
	struct tls_context *tls = NULL;
	struct failure why;

	return tls_context_load(conf->tls_certificate, conf->tls_key, &tls, &why) == FAIL_NONE ? tls : NULL;
}

/* Changing homes. -------------------------------------------------------------------------------------------------- */

/* What others may have given meanwhile only a running node can learn. */
static enum fail check_alone(struct stopped *s, struct failure *why)
{
	bool moved = false;
	enum fail f = place_has_moved(s->host.data, &moved, why);

	if (f == FAIL_NONE && (moved || directory_members(s->newest) > 1))
		f = fail_with(why, FAIL_LATER, "the node must be running for this; start it: %s", called_start());
	return f;
}

static enum fail load_home(struct stopped *s, struct source *source, struct view user, const struct oid *at,
			   struct change *c, struct home **out, struct failure *why)
{
	struct home_beginning from;

	if (!oid_is_none(at))
		return home_load(source, at, out, why);
	if (!home_beginning_of(s->newest, user, &from))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(user));
	home_first(user, &from, out, c);
	return FAIL_NONE;
}

/* As the keeper of a running node (replicate/keeper.c) with nobody else there. */
static void fill_in(struct stopped *s, const struct home *h, struct view user, struct op *op)
{
	op->time = clock_unix_s(s->host.clock);
	op->author = user;
	op->node = view_str(s->host.name);
	op->lane = op->writer = directory_lane(s->newest, identity_id(s->identity));
	op->run = run_start_in(s->host.store, h, s->newest, user, op->lane);
	s->host.rng->fill(s->host.rng, op->seed.at, GUID_LEN);
	if (op->kind == OP_EXPUNGE || op->kind == OP_DELETE || op->kind == OP_MOVE || op->kind == OP_REPLACE)
		op->on = true;
}

/* As replicate/keeper_cut.c does on a running node. */
static enum fail prepare_forms(struct node_host *h, const struct home *home, struct source *s, struct op *op,
			       struct failure *why)
{
	const bool brings_mail = op_fills_mailbox(op);
	struct age_key public;
	enum fail f = brings_mail ? seal_current_key(home, s, &public, why) : FAIL_NOTFOUND;

	if (f == FAIL_NONE) {
		pieces_seal_op(op, &public, NULL, h->rng);
		op->note = VIEW_NONE;
	} else if (f == FAIL_NOTFOUND) {
		pieces_cut_op(op);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail apply_op(struct node_host *h, struct view user, struct op *op, unsigned *n, struct failure *why)
{
	struct stopped *s = stopped_of(h);
	struct change *c = change_create();
	struct home *home = NULL, *next = NULL;
	struct oid at = { { 0 } };
	struct op_result result;
	struct source source;
	char ref[REF_NAME_MAX + 1];
	enum fail f;

	source_blocking(&source, h->store);
	home_ref_name(user, ref);
	(void)objstore_ref(h->store, ref, &at);
	f = load_home(s, &source, user, &at, c, &home, why);
	if (f == FAIL_NONE) {
		fill_in(s, home, user, op);
		f = prepare_forms(h, home, &source, op, why);
	}
	if (f == FAIL_NONE)
		f = home_apply(home, &source, op, &next, c, &result, why);
	if (f == FAIL_NONE) {
		*n = result.n;
		if (!oid_equal(home_commit(next), &at)) {
			change_move_ref(c, ref, &at, home_commit(next));
			f = objstore_commit(h->store, c, why);
		}
		arena_finish(&result.arena);
	}
	home_unref(&next);
	home_unref(&home);
	change_destroy(&c);
	op_unref(&op);
	return f;
}

static enum fail change_home_alone(struct node_host *h, struct view user, struct op *op, unsigned *n,
				   struct failure *why)
{
	enum fail f = check_alone(stopped_of(h), why);

	if (f == FAIL_NONE) {
		migrate_once(stopped_of(h));
		return apply_op(h, user, op, n, why);
	}
	op_unref(&op);
	return f;
}

/* Opening. --------------------------------------------------------------------------------------------------------- */

enum fail stopped_open(const struct conf *conf, struct node_host **out, struct failure *why)
{
	struct objstore_options options = { .rng = rng_system(), .history = conf->history,
					    .pack_len = conf->pack_size, .journal_len = conf->journal_size,
					    .bound = hold_disk_bound(&conf->hold) };
	struct objstore *store;
	struct identity *identity;
	struct stopped *s;
	enum fail f = place_check_complete(conf->data, why);

	if (f == FAIL_NONE)
		f = disk_open_folder(conf->data, &options.disk, why);
	if (f == FAIL_NONE)
		f = objstore_open(&options, &store, why);
	if (f != FAIL_NONE)
		return f;
	f = identity_open(conf->data, &identity, why);
	if (f != FAIL_NONE) {
		objstore_close(&store);
		return f;
	}
	s = mem_zalloc(sizeof(*s));
	s->host = (struct node_host){
		.store = store,
		.tls = load_certificate,
		.clock = clock_system(),
		.rng = rng_system(),
		.directory = newest_directory,
		.change = change_directory,
		.change_home_alone = change_home_alone,
		.status = status,
		.policy = policy,
		.apply_settings = apply_settings,
		.identity = identity,
		.adopt = adopt,
		.join_directory = join_directory,
	};
	s->identity = identity;
	s->conf = conf_ref((struct conf *)conf);
	apply_settings(&s->host);
	host_describe(&s->host, conf);
	s->host.bucket = bucket_open(&s->host);
	s->host.groupware = groupware_create(&s->host);
	if (directory_load(store, &s->newest, &s->damage) != FAIL_NONE) {
		rescue_advise(&s->damage);
		s->newest = directory_empty();
		s->host.damage = &s->damage;
	}
	*out = &s->host;
	return FAIL_NONE;
}

void stopped_close(struct node_host **h)
{
	struct stopped *s = *h ? stopped_of(*h) : NULL;

	*h = NULL;
	if (!s)
		return;
	groupware_destroy(&s->host.groupware);
	bucket_close(&s->host.bucket);
	directory_unref(&s->newest);
	conf_unref(&s->conf);
	identity_close(&s->identity);
	objstore_close(&s->host.store);
	mem_free(s);
}

/* Serving one call. ------------------------------------------------------------------------------------------------ */

static void serve_stopped(const struct conf *conf, int fd)
{
	struct node_host *h = NULL;
	struct failure why;
	enum fail f = privilege_become_owner(conf->data, &why);

	if (f == FAIL_NONE)
		f = stopped_open(conf, &h, &why);
	if (f == FAIL_NONE)
		f = check_alone(stopped_of(h), &why);
	if (f == FAIL_NONE) {
		migrate_once(stopped_of(h));
		h->change_home = apply_op;
		control_serve(fd, h, NULL);
	} else {
		control_refuse(fd, &why);
	}
	stopped_close(&h);
}

enum fail stopped_serve(const struct conf *conf, int *fd, pid_t *child, struct failure *why)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return fail_errno(why, errno, "cannot create a socket");
	(void)fflush(stdout);
	*child = fork();
	if (*child == 0) {
		(void)close(ends[0]);
		serve_stopped(conf, ends[1]);
		_exit(0);
	}
	(void)close(ends[1]);
	if (*child < 0) {
		(void)close(ends[0]);
		return fail_errno(why, errno, "cannot start a process");
	}
	*fd = ends[0];
	return FAIL_NONE;
}
