/* backup/git_remote.c - transfers to and from a git remote (git_remote.h). */
#include "backup/git_remote.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <pthread.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/transfer.h"
#include "lib/base/clock.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define OURS          "refs/heads/file" /* the branch in the scratch repository */
#define FOLDER        "posthorn-backup-"
#define FOLDER_LIFE_S 172800 /* ours: an older scratch directory is stale */
#define LOOK_MS       200    /* interval between checks for cancellation */
#define SAID_MAX      200u   /* bytes of the remote's messages that are quoted */

struct backup_remote {
	struct backup_target *target; /* not used by the thread, which may outlive it */
	char *url, *secret, *scratch;
	char key_path[32]; /* as in sftp.c */
	int key_fd;
	unsigned silence_ms;

	char *folder; /* directory of the scratch repository; may be NULL */
	git_repository *repo;

	/* The thread's task and its results. */
	int (*step)(struct backup_remote *r);
	git_strarray refspecs;
	bool has_lease; /* a push must find the branch at `old`, or at `new` after a lost response */
	git_oid old, new;
	bool lost_lease;
	struct remote_branches branches;
	struct arena names; /* holds the branches */
	char refused[100];  /* why the remote rejected a branch */
	struct buf said;    /* output of the remote's hooks */
	unsigned logins;
	char host_key[BACKUP_HOST_KEY_MAX];
	bool other_key;
	enum fail result;
	struct failure why;

	pthread_mutex_t lock; /* protects the members below */
	pthread_cond_t ended;
	int64_t moved_ms;
	bool runs, left; /* left: abandoned, so the thread frees this struct on exit */
};

static void set_up_library(void)
{
	const char *file = getenv("SSL_CERT_FILE"); // NOLINT(concurrency-mt-unsafe): as OpenSSL does

	(void)git_libgit2_init();
	/* Ignore git's configuration files: $HOME may be root's, which the node's user cannot read. */
	for (int level = GIT_CONFIG_LEVEL_SYSTEM; level <= GIT_CONFIG_LEVEL_GLOBAL; level++)
		(void)git_libgit2_opts(GIT_OPT_SET_SEARCH_PATH, level, "");
	/* In a recovery, root reads a repository of the node's user.  libgit2 runs no hooks or commands. */
	(void)git_libgit2_opts(GIT_OPT_SET_OWNER_VALIDATION, 0);
	(void)git_libgit2_opts(GIT_OPT_SET_SSL_CERT_LOCATIONS, file, file ? NULL : "/etc/ssl/certs");
}

/* The scratch directory. */

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	return remove(path);
}

static void drop_folder_at(const char *path)
{
	(void)nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static void drop_folder(struct backup_remote *r)
{
	git_repository_free(r->repo);
	r->repo = NULL;
	if (r->folder)
		drop_folder_at(r->folder);
	mem_free(r->folder);
	r->folder = NULL;
}

/* Translates libgit2's last error. */
static enum fail libgit2_failure(const char *where, struct failure *why)
{
	const git_error *error = git_error_last();
	const char *words = error && error->message ? error->message : "failed";

	if (strstr(words, "No space left"))
		return fail_with(why, FAIL_FULL, "%s: %s", where, words);
	return fail_with(why, FAIL_LATER, "%s: %s", where, words);
}

/* Removes stale scratch directories, left by a node that was killed. */
static void drop_old_folders(const struct backup_remote *r)
{
	DIR *scratch = opendir(r->scratch);
	const struct dirent *e;
	struct stat st;

	while (scratch && (e = readdir(scratch))) { /* NOLINT(concurrency-mt-unsafe): the stream is not shared */
		if (!view_starts(view_str(e->d_name), VIEW(FOLDER)) ||
		    fstatat(dirfd(scratch), e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(st.st_mode) ||
		    st.st_uid != geteuid() || st.st_mtime > time(NULL) - FOLDER_LIFE_S)
			continue;
		char *path = backup_concat(r->scratch, VIEW("/"), e->d_name);

		drop_folder_at(path);
		mem_free(path);
	}
	if (scratch)
		(void)closedir(scratch);
}

static enum fail make_folder(struct backup_remote *r, struct failure *why)
{
	git_config *config = NULL;
	enum fail result = FAIL_NONE;

	drop_old_folders(r);
	r->folder = backup_concat("", view_str(r->scratch), "/" FOLDER "XXXXXX");
	if (!mkdtemp(r->folder)) {
		result = fail_errno(why, errno, "%s", r->folder);
		mem_free(r->folder);
		r->folder = NULL;
		return result;
	}
	if (git_repository_init(&r->repo, r->folder, 1) != 0 || git_repository_config(&config, r->repo) != 0 ||
	    /* Skip delta compression, which is useless on encrypted data.  libgit2 1.5 reads the second setting in
	     * place of the first. */
	    git_config_set_int64(config, "core.bigFileThreshold", 1) != 0 ||
	    git_config_set_int64(config, "pack.deltaCacheSize", 1) != 0)
		result = libgit2_failure(r->folder, why);
	git_config_free(config);
	if (result != FAIL_NONE)
		drop_folder(r);
	return result;
}

/* The transfer thread: libgit2's callbacks, and the steps. */

static void note_progress(struct backup_remote *r)
{
	(void)pthread_mutex_lock(&r->lock);
	r->moved_ms = clock_system()->steady_ms(clock_system());
	(void)pthread_mutex_unlock(&r->lock);
}

/* Collects sideband text, where a forge explains a rejected push.  Control characters and runs of spaces become one
 * space. */
static int on_words(const char *text, int len, void *ctx)
{
	struct backup_remote *r = ctx;

	for (int i = 0; i < len; i++)
		if (text[i] > ' ' && text[i] < 0x7f)
			buf_putc(&r->said, (uint8_t)text[i]);
		else if (r->said.len > 0 && r->said.at[r->said.len - 1] != ' ')
			buf_putc(&r->said, ' ');
	note_progress(r);
	return 0;
}

static int on_download(const git_indexer_progress *progress, void *ctx)
{
	(void)progress;
	note_progress(ctx);
	return 0;
}

static int on_packing(int stage, uint32_t done, uint32_t all, void *ctx)
{
	(void)stage;
	(void)done;
	(void)all;
	note_progress(ctx);
	return 0;
}

static int on_upload(unsigned done, unsigned all, size_t octets, void *ctx)
{
	(void)done;
	(void)all;
	(void)octets;
	note_progress(ctx);
	return 0;
}

/* As git's --force-with-lease: the remote moves the branch only from the id that is checked here. */
static int on_negotiation(const git_push_update **updates, size_t n, void *ctx)
{
	struct backup_remote *r = ctx;

	r->lost_lease = r->has_lease && n == 1 && !git_oid_equal(&updates[0]->src, &r->old) &&
			!git_oid_equal(&updates[0]->src, &r->new);
	return r->lost_lease ? GIT_EUSER : 0;
}

static int on_taken(const char *ref, const char *status, void *ctx)
{
	struct backup_remote *r = ctx;

	(void)ref;
	if (status)
		(void)snprintf(r->refused, sizeof(r->refused), "%s", status);
	return 0;
}

static int on_certificate(git_cert *cert, int valid, const char *host, void *ctx)
{
	struct backup_remote *r = ctx;

	(void)host;
	note_progress(r);
	if (cert->cert_type != GIT_CERT_HOSTKEY_LIBSSH2)
		return valid ? 0 : GIT_ECERTIFICATE;
	r->other_key = !(((git_cert_hostkey *)cert)->type & GIT_CERT_SSH_SHA256) ||
		       !backup_host_key_matches(r->host_key, ((git_cert_hostkey *)cert)->hash_sha256);
	return r->other_key ? GIT_ECERTIFICATE : 0;
}

/* Offers the credentials only once: repeated failures would get this node locked out. */
static int on_login(git_credential **out, const char *url, const char *user, unsigned types, void *ctx)
{
	struct backup_remote *r = ctx;
	struct view password = view_str(r->secret), name = VIEW_NONE;
	char *user_text;
	int error;

	(void)url;
	if (types & GIT_CREDENTIAL_USERNAME)
		return git_credential_username_new(out, user ? user : "git");
	if (r->logins++ > 0 || !r->secret[0])
		return GIT_EAUTH;
	if (r->key_path[0])
		return git_credential_ssh_key_new(out, user ? user : "git", NULL, r->key_path, NULL);
	if (!user && view_find(password, 0, ':') < password.len)
		name = view_cut(&password, ':');
	user_text = mem_str(name.len > 0 ? name : view_str(user ? user : "git"));
	error = git_credential_userpass_plaintext_new(out, user_text, (const char *)password.at);
	mem_free(user_text);
	return error;
}

static void set_callbacks(struct backup_remote *r, git_remote_callbacks *c)
{
	c->sideband_progress = on_words;
	c->transfer_progress = on_download;
	c->pack_progress = on_packing;
	c->push_transfer_progress = on_upload;
	c->push_negotiation = on_negotiation;
	c->push_update_reference = on_taken;
	c->certificate_check = on_certificate;
	c->credentials = on_login;
	c->payload = r;
}

/* Ignores "insteadOf" settings: they could redirect backups, and make libgit2 1.5 leak memory. */
static int create_remote(git_remote **out, struct backup_remote *r, git_repository *repo)
{
	git_remote_create_options options = GIT_REMOTE_CREATE_OPTIONS_INIT;

	options.repository = repo;
	options.flags = GIT_REMOTE_CREATE_SKIP_INSTEADOF;
	return git_remote_create_with_opts(out, r->url, &options);
}

static void keep_branches(struct backup_remote *r, const git_remote_head **heads, size_t n)
{
	const char *head = n > 0 && strcmp(heads[0]->name, "HEAD") == 0 ? heads[0]->symref_target : NULL;

	arena_reset(&r->names);
	r->branches = (struct remote_branches){ arena_alloc(&r->names, (n + 1) * sizeof(*r->branches.at)), 0 };
	for (size_t i = 0; i < n; i++)
		if (view_starts(view_str(heads[i]->name), VIEW("refs/heads/")))
			r->branches.at[r->branches.n++] = (struct remote_branch){
				.name = arena_str(&r->names, view_str(heads[i]->name)),
				.id = heads[i]->oid,
				.is_default = head && strcmp(head, heads[i]->name) == 0,
			};
}

static int step_list(struct backup_remote *r)
{
	git_remote_connect_options options = GIT_REMOTE_CONNECT_OPTIONS_INIT;
	const git_remote_head **heads;
	git_remote *remote = NULL;
	size_t n = 0;
	int error;

	set_callbacks(r, &options.callbacks);
	options.follow_redirects = GIT_REMOTE_REDIRECT_NONE;
	error = create_remote(&remote, r, NULL);
	if (error == 0)
		error = git_remote_connect_ext(remote, GIT_DIRECTION_FETCH, &options);
	if (error == 0)
		error = git_remote_ls(&heads, &n, remote);
	if (error == 0)
		keep_branches(r, heads, n);
	git_remote_free(remote);
	return error;
}

static int step_push(struct backup_remote *r)
{
	git_push_options options = GIT_PUSH_OPTIONS_INIT;
	git_remote *remote = NULL;
	int error;

	set_callbacks(r, &options.callbacks);
	options.follow_redirects = GIT_REMOTE_REDIRECT_NONE;
	error = create_remote(&remote, r, r->repo);
	if (error == 0)
		error = git_remote_push(remote, &r->refspecs, &options);
	git_remote_free(remote);
	return error;
}

static int step_fetch(struct backup_remote *r)
{
	git_fetch_options options = GIT_FETCH_OPTIONS_INIT;
	git_remote *remote = NULL;
	int error;

	set_callbacks(r, &options.callbacks);
	options.follow_redirects = GIT_REMOTE_REDIRECT_NONE;
	options.download_tags = GIT_REMOTE_DOWNLOAD_TAGS_NONE;
	error = create_remote(&remote, r, r->repo);
	if (error == 0)
		error = git_remote_download(remote, &r->refspecs, &options);
	git_remote_free(remote);
	return error;
}

static enum fail lost_race(const struct backup_remote *r, struct failure *why)
{
	return fail_with(why, FAIL_CONFLICT, "%s: another node changed a branch concurrently", r->url);
}

static enum fail judge(struct backup_remote *r, int error, struct failure *why)
{
	const git_error *last = git_error_last();
	const char *words = last && last->message ? last->message : "";

	if (r->lost_lease)
		return lost_race(r, why);
	if (error == 0 && r->refused[0])
		return fail_with(why, FAIL_REFUSED, "%s refuses the push: %s%s%.*s", r->url, r->refused,
				 r->said.len > 0 ? ": " : "", VIEW_FMT(view_trim(buf_view(&r->said))));
	if (error == 0)
		return FAIL_NONE;
	if (r->other_key)
		return fail_with(why, FAIL_REFUSED,
				 "%s presented a host key other than %s: if the key was changed on purpose, accept "
				 "it with posthorn backup init",
				 r->url, r->host_key);
	if (error == GIT_EAUTH || r->logins > 1)
		return fail_with(why, FAIL_REFUSED, "%s rejected the %s: check the credentials and their permissions",
				 r->url, r->key_path[0] ? "key" : "user and password");
	if (strstr(words, "status code: 413"))
		return fail_with(why, FAIL_REFUSED,
				 "%s refuses a push of this size (HTTP 413): raise its limit, or use ssh://", r->url);
	if (strstr(words, "status code: 403"))
		return fail_with(why, FAIL_REFUSED,
				 "%s denies access (HTTP 403): the token must be allowed to read and push", r->url);
	if (error == GIT_ECERTIFICATE || error == GIT_ENOTFOUND || error == GIT_EOWNER ||
	    strstr(words, "status code: 40") || strstr(words, "unsupported URL")) /* 404, or a missing directory */
		return fail_with(why, FAIL_REFUSED, "%s: %s: check the address, and that the repository exists", r->url,
				 words);
	return libgit2_failure(r->url, why);
}

static void drop_refspecs(struct backup_remote *r)
{
	for (size_t i = 0; i < r->refspecs.count; i++)
		mem_free(r->refspecs.strings[i]);
	mem_free(r->refspecs.strings);
	r->refspecs = (git_strarray){ 0 };
}

static void remote_free(struct backup_remote *r)
{
	drop_folder(r);
	drop_refspecs(r);
	arena_finish(&r->names);
	buf_finish(&r->said);
	if (r->key_fd >= 0)
		(void)close(r->key_fd);
	backup_free_secret(r->secret);
	mem_free(r->url);
	mem_free(r->scratch);
	(void)pthread_mutex_destroy(&r->lock);
	(void)pthread_cond_destroy(&r->ended);
	mem_free(r);
}

static void *run_step(void *arg)
{
	struct backup_remote *r = arg;
	bool left;

	r->result = judge(r, r->step(r), &r->why);
	(void)pthread_mutex_lock(&r->lock);
	r->runs = false;
	left = r->left;
	(void)pthread_cond_signal(&r->ended);
	(void)pthread_mutex_unlock(&r->lock);
	if (left)
		remote_free(r);
	return NULL;
}

/* Waiting for the thread. */

/* Waits for the thread to finish.  Returns false on timeout or cancellation. */
static bool wait_for_step(struct backup_remote *r)
{
	struct clock *clock = clock_system();
	bool gives_up = false, runs = true;

	while (runs && !gives_up) {
		int64_t until = clock->steady_ms(clock) + LOOK_MS;
		struct timespec at = { until / 1000, until % 1000 * 1000000 };

		(void)pthread_mutex_lock(&r->lock);
		if (r->runs)
			(void)pthread_cond_timedwait(&r->ended, &r->lock, &at);
		runs = r->runs;
		gives_up = clock->steady_ms(clock) - r->moved_ms > r->silence_ms;
		(void)pthread_mutex_unlock(&r->lock);
		gives_up |= backup_is_cancelled(r->target);
	}
	return !runs;
}

static enum fail run_once(struct backup_remote *r, int (*step)(struct backup_remote *r), struct failure *why)
{
	pthread_t thread;

	r->step = step;
	r->logins = 0;
	r->refused[0] = '\0';
	buf_clear(&r->said);
	r->lost_lease = false;
	r->other_key = false;
	r->moved_ms = clock_system()->steady_ms(clock_system());
	r->runs = true;
	if (pthread_create(&thread, NULL, run_step, r) != 0) {
		r->runs = false;
		return fail_with(why, FAIL_LATER, "cannot start a thread for %s", r->url);
	}
	if (!wait_for_step(r)) {
		(void)pthread_detach(thread);
		if (backup_is_cancelled(r->target))
			return fail_with(why, FAIL_LATER, "%s: interrupted", r->url);
		return fail_with(why, FAIL_LATER, "%s: no response for %u s", r->url, r->silence_ms / 1000);
	}
	(void)pthread_join(thread, NULL);
	memcpy(r->target->host_key, r->host_key, sizeof(r->host_key));
	if (r->result != FAIL_NONE && why)
		*why = r->why;
	return r->result;
}

/* True if the thread of an earlier call is still running. */
static bool is_busy(struct backup_remote *r)
{
	bool busy;

	(void)pthread_mutex_lock(&r->lock);
	busy = r->runs;
	(void)pthread_mutex_unlock(&r->lock);
	return busy;
}

static enum fail check_idle(struct backup_remote *r, struct failure *why)
{
	return is_busy(r) ? fail_with(why, FAIL_LATER, "%s is still not responding", r->url) : FAIL_NONE;
}

static enum fail run(struct backup_remote *r, int (*step)(struct backup_remote *r), struct failure *why)
{
	unsigned attempt = 0;
	enum fail result;

	do
		result = run_once(r, step, why);
	while (!is_busy(r) && transfer_backoff(r->target, r->silence_ms, result, ++attempt));
	return result;
}

/* Calls. */

static bool is_local(const struct backup_remote *r)
{
	return r->url[0] == '/';
}

const char *remote_url(const struct backup_remote *r)
{
	return r->url;
}

enum fail remote_error(const struct backup_remote *r, struct failure *why)
{
	return libgit2_failure(r->url, why);
}

enum fail remote_list(struct backup_remote *r, struct remote_branches *out, struct failure *why)
{
	enum fail result = check_idle(r, why);

	if (result == FAIL_NONE)
		result = run(r, step_list, why);
	if (result == FAIL_NONE)
		*out = r->branches;
	return result;
}

enum fail remote_new_scratch(struct backup_remote *r, git_repository **out, struct failure *why)
{
	enum fail result = check_idle(r, why);

	if (result != FAIL_NONE)
		return result;
	drop_folder(r);
	result = make_folder(r, why);
	if (result == FAIL_NONE)
		*out = r->repo;
	return result;
}

/* Runs a step with a refspec for each branch: `prefix`, then the branch's name. */
static enum fail run_for(struct backup_remote *r, int (*step)(struct backup_remote *r), const char *prefix,
			 const struct remote_branch *branches, size_t n, struct failure *why)
{
	enum fail result = check_idle(r, why);

	if (result != FAIL_NONE || n == 0)
		return result;
	drop_refspecs(r);
	r->refspecs = (git_strarray){ mem_array(n, sizeof(char *)), n };
	for (size_t i = 0; i < n; i++)
		r->refspecs.strings[i] = backup_concat(prefix, view_str(branches[i].name), "");
	return run(r, step, why);
}

/* A local repository is read in place, as an alternate. */
static enum fail borrow_objects(struct backup_remote *r, git_odb *odb, struct failure *why)
{
	char *path = backup_concat(r->url, VIEW("/objects"), "");
	int error = git_odb_add_disk_alternate(odb, path);

	mem_free(path);
	return error == 0 ? FAIL_NONE : remote_error(r, why);
}

enum fail remote_fetch(struct backup_remote *r, const struct remote_branch *branches, size_t n, struct failure *why)
{
	enum fail result = is_local(r) ? FAIL_NONE : run_for(r, step_fetch, "", branches, n, why);
	git_odb *odb = NULL;

	if (result == FAIL_NONE && git_repository_odb(&odb, r->repo) != 0)
		result = remote_error(r, why);
	if (result == FAIL_NONE && is_local(r))
		result = borrow_objects(r, odb, why);
	for (size_t i = 0; result == FAIL_NONE && i < n; i++)
		if (!git_odb_exists(odb, &branches[i].id))
			result = fail_with(why, FAIL_CONFLICT, "%s: %s changed concurrently", r->url, branches[i].name);
	git_odb_free(odb);
	return result;
}

static int commit(struct backup_remote *r, git_treebuilder *builder, const char *message)
{
	git_reference *ours = NULL;
	git_signature *us = NULL;
	git_tree *tree = NULL;
	git_oid tree_id;
	int error = git_treebuilder_write(&tree_id, builder);

	if (error == 0)
		error = git_tree_lookup(&tree, r->repo, &tree_id);
	if (error == 0)
		error = git_signature_now(&us, "Posthorn", "posthorn@localhost");
	if (error == 0)
		error = git_commit_create(&r->new, r->repo, NULL, us, us, NULL, message, tree, 0, NULL);
	if (error == 0)
		error = git_reference_create(&ours, r->repo, OURS, &r->new, true, NULL);
	git_reference_free(ours);
	git_signature_free(us);
	git_tree_free(tree);
	return error;
}

/* Returns where the branch was at the last listing; zero: it did not exist. */
static git_oid listed_id(const struct backup_remote *r, const char *branch)
{
	for (size_t i = 0; i < r->branches.n; i++)
		if (strcmp(r->branches.at[i].name, branch) == 0)
			return r->branches.at[i].id;
	return (git_oid){ 0 };
}

/* Detects a lost race by listing the branch again, because each forge words the rejection differently. */
static bool has_moved(struct backup_remote *r, const struct remote_branch *branch)
{
	git_oid now;

	if (!r->refused[0] || run(r, step_list, NULL) != FAIL_NONE)
		return false;
	now = listed_id(r, branch->name);
	return !git_oid_equal(&now, &branch->id);
}

static enum fail push(struct backup_remote *r, const char *prefix, const struct remote_branch *branches, size_t n,
		      struct failure *why)
{
	enum fail result = run_for(r, step_push, prefix, branches, n, why);

	if (result == FAIL_REFUSED && has_moved(r, &branches[0]))
		return lost_race(r, why);
	return result;
}

enum fail remote_push(struct backup_remote *r, const char *branch, const git_oid *old, git_treebuilder *tree,
		      const char *message, git_oid *id, struct failure *why)
{
	enum fail result = check_idle(r, why);

	if (result != FAIL_NONE)
		return result;
	if (commit(r, tree, message) != 0)
		return libgit2_failure(r->folder, why);
	r->has_lease = true;
	r->old = old ? *old : (git_oid){ 0 };
	result = push(r, "+" OURS ":", &(struct remote_branch){ .name = branch, .id = r->old }, 1, why);
	if (result == FAIL_NONE)
		*id = r->new;
	return result;
}

enum fail remote_delete(struct backup_remote *r, const struct remote_branch *branches, size_t n, struct failure *why)
{
	enum fail result = check_idle(r, why);

	if (result != FAIL_NONE)
		return result;
	r->has_lease = false;
	return push(r, ":", branches, n, why);
}

void remote_close(struct backup_remote **remote)
{
	struct backup_remote *r = *remote;
	bool left;

	*remote = NULL;
	if (!r)
		return;
	(void)pthread_mutex_lock(&r->lock);
	left = r->left = r->runs;
	(void)pthread_mutex_unlock(&r->lock);
	if (!left)
		remote_free(r);
}

enum fail remote_open(struct backup_target *target, const struct backup_target_config *p, const char *secret,
		      struct backup_remote **out, struct failure *why)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct backup_remote *r = mem_zalloc(sizeof(*r));
	pthread_condattr_t steady;
	enum fail result;

	(void)pthread_once(&once, set_up_library);
	r->target = target;
	r->url = mem_str(view_str(p->address));
	r->secret = mem_str(view_str(secret));
	r->scratch = mem_str(view_str(p->scratch ? p->scratch : BACKUP_SCRATCH_DEFAULT));
	r->silence_ms = p->silence_ms ? p->silence_ms : BACKUP_IDLE_TIMEOUT_MS;
	if (p->host_key)
		(void)snprintf(r->host_key, sizeof(r->host_key), "%s", p->host_key);
	arena_init(&r->names);
	buf_init(&r->said, SAID_MAX);
	(void)pthread_mutex_init(&r->lock, NULL);
	(void)pthread_condattr_init(&steady);
	(void)pthread_condattr_setclock(&steady, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&r->ended, &steady);
	(void)pthread_condattr_destroy(&steady);
	result = backup_key_to_memfd(secret, &r->key_fd, r->key_path, sizeof(r->key_path), why);
	if (result != FAIL_NONE)
		remote_close(&r);
	else
		*out = r;
	return result;
}
