/* main/offline/recover.c - brings a lost server back as itself (recover.h).
 *
 * (R1) Whatever can refuse the recovery is decided before the configuration is written and the mail is downloaded.  So
 *      `init --from` remains possible.
 * (R2) Two nodes must not have one key.  The recovery is refused if the server answers at one of its addresses.  One
 *      that cannot be reached from here is noticed later, as a clone.
 * (R3) From before the key is written until the last ref is, the data directory is marked as incomplete (place.h).  A
 *      node that started from it would have the server's key and name, and would bounce its users' mail.
 * (R4) Nothing is changed in the restored state while the node is stopped: the lost server may have used the same
 *      stamps.  The mark becomes that of a copy, so the node first takes a new lane, and holds queued mail. */
#include "main/offline/recover.h"

#include <libgen.h>
#include <signal.h>
#include <unistd.h>

#include "admin/backup/checkout.h"
#include "admin/backup/recovery.h"
#include "admin/backup/saved_server.h"
#include "lib/base/json_get.h"
#include "main/offline/init.h"
#include "main/offline/recover_conf.h"
#include "main/offline/setup.h"
#include "main/offline/subprocess.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/key_probe.h"
#include "replicate/cluster/place.h"

#include "lib/base/banned.h"

#define TYPED_MAX 300u /* bytes of a typed host name */

struct recovery_run {
	const char *conf_path;
	const struct init_from *from;
	struct saved_servers servers;
	const struct saved_server *server; /* the one to be */
	int64_t backup_s;
	json_t *notes;
};

/* Choosing the server. --------------------------------------------------------------------------------------------- */

static enum fail refuse_unsaved(const struct recovery_run *r, const char *what, struct failure *why)
{
	return fail_with(
		why, FAIL_REFUSED,
		"the backup of %s lacks the key and configuration of %s, as all backups up to release 1.1 do.  "
		"Restore it as a new cluster, which laptops must join again: %s init --name NAME --from %s",
		rfc3339_format(r->backup_s).s, what, called(), r->from->place.address);
}

static void put_servers(const struct saved_servers *all, struct buf *out)
{
	for (size_t i = 0; i < all->n; i++)
		buf_printf(out, "%s%s%s", i > 0 ? ", " : "", all->at[i].name,
			   all->at[i].is_saved ? "" : " (not saved)");
}

/* "north" stands for north.example.org; the id tells namesakes apart. */
static bool is_called(const struct saved_server *s, struct view typed)
{
	struct view name = view_str(s->name);

	return view_equal_nocase(name, typed) || view_equal_nocase(view_cut(&name, '.'), typed) ||
	       view_equal(view_str(node_hex(&s->id).s), typed);
}

static enum fail choose_by_name(struct recovery_run *r, struct view typed, struct view all, struct failure *why)
{
	for (const struct saved_server *s = r->servers.at; s < r->servers.at + r->servers.n; s++) {
		if (!is_called(s, typed))
			continue;
		if (r->server)
			return fail_with(why, FAIL_REFUSED,
					 "several servers are called %.*s; add --name %s or --name %s", VIEW_FMT(typed),
					 node_hex(&r->server->id).s, node_hex(&s->id).s);
		r->server = s;
	}
	return r->server ? FAIL_NONE
			 : fail_with(why, FAIL_NOTFOUND, "the backup has no server %.*s, but: %.*s", VIEW_FMT(typed),
				     VIEW_FMT(all));
}

static enum fail ask_for_server(struct recovery_run *r, struct view all, struct failure *why)
{
	char line[TYPED_MAX];

	if (isatty(STDIN_FILENO)) {
		clearerr(stdin); /* a pasted key has ended with Ctrl-D */
		(void)fprintf(stderr, "The site had these servers: %.*s\nWhich of them is this host to be? ",
			      VIEW_FMT(all));
		if (fgets(line, sizeof(line), stdin) && !strchr("\r\n", line[0]))
			return choose_by_name(r, view_trim(view_of(line, strcspn(line, "\r\n"))), all, why);
	}
	return fail_with(why, FAIL_REFUSED,
			 "the site had several servers; add --name with the one that this host is to be: %.*s",
			 VIEW_FMT(all));
}

static enum fail choose_server(struct recovery_run *r, const char *name, struct failure *why)
{
	struct conf *conf = NULL;
	enum fail f = access(r->conf_path, F_OK) == 0 ? conf_load(r->conf_path, &conf, why) : FAIL_NONE;
	struct buf all;

	buf_init(&all, SIZE_MAX);
	put_servers(&r->servers, &all);
	if (f == FAIL_NONE && r->servers.n == 0)
		f = refuse_unsaved(r, "the servers", why);
	else if (f == FAIL_NONE && r->servers.n == 1 && !name)
		r->server = r->servers.at;
	else if (f == FAIL_NONE && (name || conf))
		f = choose_by_name(r, view_str(name ? name : conf->name), buf_view(&all), why);
	else if (f == FAIL_NONE)
		f = ask_for_server(r, buf_view(&all), why);
	if (f == FAIL_NONE && conf && strcasecmp(conf->name, r->server->name) != 0)
		f = fail_with(why, FAIL_REFUSED,
			      "%s names this node %s, not %s: remove that file, or change `name` in it", r->conf_path,
			      conf->name, r->server->name);
	buf_finish(&all);
	conf_unref(&conf);
	return f;
}

static enum fail check_saved(const struct recovery_run *r, struct failure *why)
{
	if (r->server->is_saved)
		return FAIL_NONE;
	for (const struct saved_server *s = r->servers.at; s < r->servers.at + r->servers.n; s++)
		if (s->is_saved)
			return fail_with(
				why, FAIL_REFUSED,
				"%s has saved no key for this backup: it was offline, or ran an earlier release.  "
				"Recover another server, with --name %s, and let new servers join it",
				r->server->name, s->name);
	return refuse_unsaved(r, r->server->name, why);
}

static bool is_listed_before(const json_t *array, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (json_equal(json_array_get(array, i), json_array_get(array, index)))
			return true;
	return false;
}

/* (R2) The server is asked with a stranger's key, because TLS between nodes refuses the own one. */
static enum fail check_gone(const struct saved_server *s, struct failure *why)
{
	struct identity *stranger = NULL;
	enum fail f = identity_make_temporary(&stranger, why);
	struct host_port address;

	for (size_t i = 0; i < json_array_size(s->addresses) && f == FAIL_NONE; i++) {
		if (is_listed_before(s->addresses, i) ||
		    host_port_read(json_text_of(json_array_get(s->addresses, i)), &address, NULL) != FAIL_NONE)
			continue;
		setup_tell("check", "that %s no longer answers at %s", s->name, address.text);
		if (key_probe_answers(stranger, &address, &s->key))
			f = fail_with(why, FAIL_CONFLICT,
				      "%s is still running, at %s.  Stop it for good first; or, for a rehearsal beside "
				      "it, use: %s init --from TARGET",
				      s->name, address.text, called());
	}
	identity_close(&stranger);
	return f;
}

/* (R1) There is no data directory yet, so the run's packs are kept beside the configuration file for a moment. */
static enum fail read_servers(struct recovery_run *r, struct failure *why)
{
	char *path = mem_str(view_str(r->conf_path));
	struct backup b = { .data = dirname(path), /* NOLINT(concurrency-mt-unsafe): there is one thread */
			    .clock = clock_system(),
			    .rng = rng_system(),
			    .progress = r->from->progress };
	struct backup_checkout checkout = { .folder = -1 };
	enum fail f = backup_target_open(&r->from->place, &b.target, why);

	if (f == FAIL_NONE)
		f = init_make_parents(r->conf_path, why);
	if (f == FAIL_NONE) {
		setup_tell("check", "which servers the backup in %s has", r->from->place.address);
		f = backup_checkout_open_lazy(&b, 0, &r->from->secret, &checkout, why);
		if (f == FAIL_NOTFOUND)
			f = fail_with(why, f, "there is no backup in %s", r->from->place.address);
	}
	r->backup_s = checkout.time;
	if (f == FAIL_NONE)
		f = saved_servers_read(checkout.reader, &r->from->secret, &r->servers, why);
	if (b.progress)
		(void)fputs("\n", stderr);
	if (f == FAIL_NONE && !checkout.complete)
		(void)json_array_append_new(r->notes,
					    json_string("the backup is incomplete, so some mail may be missing"));
	backup_checkout_close(&checkout);
	backup_target_close(&b.target);
	mem_free(path);
	return f;
}

/* The data directory. ---------------------------------------------------------------------------------------------- */

static void note_losses(const struct recovery_run *r)
{
	if (r->server->has_uploaded_certificate)
		(void)json_array_append_new(
			r->notes, json_string("the certificate that was installed is in no backup; install it again"));
	if (r->server->bucket.len > 0)
		(void)json_array_append_new(r->notes,
					    json_sprintf("all mail is on the disk, and the bucket %.*s is not used",
							 VIEW_FMT(r->server->bucket)));
}

static enum fail write_files(const struct recovery_run *r, const char *data, struct failure *why)
{
	json_t *recovery =
		json_pack("{s:I, s:I, s:O, s:O?, s:{}}", "time", (json_int_t)clock_unix_s(clock_system()), "backup",
			  (json_int_t)r->backup_s, "notes", r->notes, "listeners", r->server->listeners, "returned");
	enum fail f = datafile_replace(data, "node.key", r->server->private_key, why);

	if (f == FAIL_NONE)
		f = datafile_replace(data, "addresses", r->server->overrides, why);
	if (f == FAIL_NONE)
		f = recovery_write(data, recovery, why);
	json_decref(recovery);
	return f;
}

static enum fail fill(const struct recovery_run *r, const struct conf *conf, struct failure *why)
{
	const bool was_interrupted = place_check_complete(conf->data, NULL) != FAIL_NONE;
	enum fail f = was_interrupted ? FAIL_NONE : init_from_check_unused(conf, why);
	struct init_from_result result;

	if (f == FAIL_NONE)
		f = place_mark_incomplete(conf->data, why); /* (R3) */
	if (f == FAIL_NONE)
		f = write_files(r, conf->data, why);
	if (f == FAIL_NONE)
		f = init_from_copy(conf, r->from, &result, why); /* (R4) */
	if (r->from->progress)
		(void)fputs("\n", stderr);
	if (f == FAIL_NONE)
		setup_tell("made", "%s, with %llu messages of %zu users, as of %s", conf->data,
			   (unsigned long long)result.messages, result.users, rfc3339_format(result.time).s);
	return f;
}

/* Runs in a process of its own, which becomes the node's user. */
static enum fail restore_data(void *run, struct failure *why)
{
	const struct recovery_run *r = run;
	struct conf *conf = NULL;
	enum fail f = init_all(r->conf_path, NULL, &conf, why);
	int lock;

	if (f == FAIL_NONE || (f == FAIL_EXISTS && conf))
		f = datafile_lock(conf->data, &lock, why); /* against a second recovery */
	if (f == FAIL_NONE) {
		f = fill(r, conf, why);
		datafile_unlock(&lock);
	}
	conf_unref(&conf);
	return f;
}

bool recover_is_restored(const char *conf_path)
{
	struct conf *conf = NULL;
	struct failure why;
	json_t *recovery = conf_load(conf_path, &conf, &why) == FAIL_NONE ? recovery_read(conf->data) : NULL;
	const bool is_restored = recovery && place_check_complete(conf->data, NULL) == FAIL_NONE;

	json_decref(recovery);
	conf_unref(&conf);
	return is_restored;
}

enum fail recover_restore(const char *conf_path, const char *name, const struct init_from *from, struct failure *why)
{
	struct recovery_run r = { .conf_path = conf_path, .from = from, .notes = json_array() };
	const bool has_conf = access(conf_path, F_OK) == 0;
	const json_t *note;
	enum fail f;
	size_t i;

	(void)signal(SIGPIPE, SIG_IGN); /* for the target and the probe */
	f = read_servers(&r, why);
	if (f == FAIL_NONE)
		f = choose_server(&r, name, why);
	if (f == FAIL_NONE)
		f = check_saved(&r, why);
	if (f == FAIL_NONE)
		f = check_gone(r.server, why);
	if (f == FAIL_NONE)
		f = recover_conf(conf_path, r.server, r.notes, why);
	if (f == FAIL_NONE) {
		setup_tell(has_conf ? "there" : "made", "%s, for %s", conf_path, r.server->name);
		note_losses(&r);
		json_array_foreach(r.notes, i, note)
			setup_tell("note", "%s", json_string_value(note));
		f = init_in_child(restore_data, &r, why);
	}
	saved_servers_finish(&r.servers);
	json_decref(r.notes);
	return f;
}

/* What remains. ---------------------------------------------------------------------------------------------------- */

static void print_link(const struct conf *conf, const char *administrator)
{
	json_t *answer = NULL;

	if (!init_has_web_pages(conf))
		(void)printf("\nThis node has no webmail or console; to add them: docs/tls.md\n");
	else if (!administrator)
		(void)printf("\nNo user may open the console; to change that: %s user set USER --admin on\n", called());
	else if ((answer = subprocess_ask(conf->path, WORDS("login-link", administrator, "--json"))))
		(void)printf(
			"\nFinish the recovery in a browser, once the name in this link leads to this host.  It is valid\n"
			"for one hour and one login, as %s; run this command again for a new one.\n%s&page=recovery\n",
			administrator, json_get_string(answer, "link"));
	else
		(void)printf("\nThere is no login link; to see why: %s login-link %s\n", called(), administrator);
	json_decref(answer);
}

int recover_start(const char *conf_path)
{
	int code = machine_set_up(&(struct machine_order){ .conf_path = conf_path, .only_starts = true });
	json_t *status = subprocess_ask(conf_path, WORDS("recovery", "status", "--json"));
	struct conf *conf = NULL;
	struct failure why;

	if (status && conf_load(conf_path, &conf, &why) == FAIL_NONE) {
		(void)putchar('\n');
		if (subprocess_run_command(conf_path, WORDS("recovery", "status"), NULL) != 0)
			code = COMMAND_FAILED;
		print_link(conf,
			   json_string_value(json_object_get(json_object_get(status, "recovery"), "administrator")));
	} else {
		setup_tell("to do",
			   "when the node is running, run this command again: it needs no key, and shows what remains");
	}
	conf_unref(&conf);
	json_decref(status);
	return code;
}
