#include "main/confinement.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "backup/proxy.h"
#include "conf/conf_spool.h"
#include "lib/base/progname.h"
#include "lib/confine/broker.h"
#include "lib/confine/confine.h"

#include "lib/base/banned.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define NAMED_FILES  9u
#define THREADS      "/proc/self/task"

static int threads_directory = -1;

/* The rules. ------------------------------------------------------------------------------------------------------- */

struct rules {
	struct arena arena;
	struct confine_path *at;
	size_t n;
};

static void add(struct rules *r, const char *path, bool is_writable)
{
	if (!path)
		return;
	r->at = mem_grow(r->at, r->n + 1, sizeof(r->at[0]));
	r->at[r->n++] = (struct confine_path){ arena_str(&r->arena, view_str(path)), is_writable };
}

/* /etc/resolv.conf may be a link to a file that is replaced whenever the network changes. */
static void add_resolver(struct rules *r)
{
	char path[PATH_MAX], *slash;

	if (!realpath("/etc/resolv.conf", path))
		return;
	slash = strrchr(path, '/');
	if (slash != strchr(path + 1, '/') && slash != path) /* not all of /run */
		*slash = '\0';
	add(r, path, false);
}

/* Whole directories, because updates and network changes replace the files in them. */
static void add_system(struct rules *r)
{
	static const char *const readable[] = {
		"/etc",
		"/usr",
		"/lib",
		"/lib64",
		"/proc",
		"/sys",
		"/dev/urandom",
		"/var/lib/ca-certificates", /* openSUSE's trust store */
		"/run/systemd/resolve",     /* where /etc/resolv.conf may point, now or later */
		"/run/NetworkManager",
		"/run/resolvconf",
		"/run/userdb", /* local accounts: nss-systemd, extrausers, nss-db, SSSD and NIS */
		"/run/host/userdb",
		"/run/systemd/userdb",
		"/var/lib/extrausers",
		"/var/lib/misc/passwd.db",
		"/var/db/passwd.db",
		"/var/lib/sss/mc",
		"/var/yp/binding",
	};
	static const char *const variables[] = { "SSL_CERT_FILE", "SSL_CERT_DIR", "OPENSSL_CONF" };

	for (size_t i = 0; i < COUNT(readable); i++)
		add(r, readable[i], false);
	for (size_t i = 0; i < COUNT(variables); i++)
		add(r, secure_getenv(variables[i]), false);
	add_resolver(r);
	add(r, "/dev/null", true);
}

/* An administrator may have moved a part of the data directory to another disk, and left a link. */
static void add_data(struct rules *r, const char *data)
{
	DIR *dir = opendir(data);
	const struct dirent *entry;
	char path[PATH_MAX];
	struct stat st;

	add(r, data, true);
	if (!dir)
		return;
	while ((entry = readdir(dir))) { // NOLINT(concurrency-mt-unsafe): there is one thread
		(void)snprintf(path, sizeof(path), "%s/%s", data, entry->d_name);
		if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
			add(r, path, true);
	}
	(void)closedir(dir);
}

/* pthread_setname_np writes there.  A rule follows the inode, and /proc makes a new one unless the directory is open.
 */
static void add_threads(struct rules *r)
{
	threads_directory = open(THREADS, O_PATH | O_CLOEXEC);
	add(r, THREADS, true);
}

/* The files that the node reads by the configuration; some are NULL. */
static struct named_files {
	const char *at[NAMED_FILES];
} named_files(const struct conf *c)
{
	return (struct named_files){ { c->path, c->tls_certificate, c->tls_key, c->acme_authority, c->acme_eab_key,
				       c->oauth_secret, c->oauth_ca, c->ldap.secret, c->ldap.ca } };
}

static void add_configured(struct rules *r, const struct conf *conf)
{
	const struct named_files named = named_files(conf);

	add_data(r, conf->data);
	add(r, conf_spool(conf).s, true);
	add(r, progname_share(), false); /* for the downloads */
	for (size_t i = 0; i < NAMED_FILES; i++)
		add(r, named.at[i], false);
	for (unsigned i = 0; i < conf->confine_read.n; i++)
		add(r, conf->confine_read.at[i], false);
	for (unsigned i = 0; i < conf->confine_write.n; i++)
		add(r, conf->confine_write.at[i], true);
}

static void rules_init(struct rules *r)
{
	*r = (struct rules){ 0 };
	arena_init(&r->arena);
	add_system(r);
}

/* Frees the rules. */
static enum fail enforce(struct rules *r, struct failure *why)
{
	const enum fail f = confine_files(r->at, r->n, why);

	mem_free(r->at);
	arena_finish(&r->arena);
	return f;
}

/* The broker's services.  Each runs in a process of its own. ------------------------------------------------------- */

static bool names_file(const struct conf *conf, const char *path)
{
	const struct named_files named = named_files(conf);

	for (size_t i = 0; i < NAMED_FILES; i++)
		if (named.at[i] && strcmp(named.at[i], path) == 0)
			return true;
	return false;
}

/* (C1) */
static void serve_file(const struct conf *at_start, const char *path, int connection)
{
	struct conf *now = NULL;
	struct failure unused;

	if (names_file(at_start, path) ||
	    (conf_load(at_start->path, &now, &unused) == FAIL_NONE && names_file(now, path)))
		broker_send_file(connection, path);
	conf_unref(&now);
}

/* (C2) The rules keep links and git's alternates from leading out of the target. */
static void serve_target(const char *address, int connection)
{
	char inside[PATH_MAX + 2];
	struct failure why;
	struct rules r;

	(void)snprintf(inside, sizeof(inside), "%s/.", address); /* triggers an automount */
	rules_init(&r);
	add(&r, inside, true);
	add(&r, BACKUP_SCRATCH_DEFAULT, true);
	if (enforce(&r, &why) != FAIL_NONE) {
		log_say(LOG_ERROR, "broker-failed", "error", why.text, NULL);
		return;
	}
	(void)!confine_calls(CONFINE_SERVER, NULL); /* if this fails, so it has for the node, which has said so */
	backup_proxy_serve(address, connection);
}

/* (C3) */
static void serve_unlink(const struct conf *conf, const char *path)
{
	for (const struct listener *l = conf->listeners; l < conf->listeners + conf->n_listeners; l++)
		if (l->address.ss_family == AF_UNIX &&
		    strcmp(((const struct sockaddr_un *)&l->address)->sun_path, path) == 0)
			(void)unlink(path);
}

static void serve(const void *conf, enum broker_service service, const char *path, int connection)
{
	if (service == BROKER_FILE)
		serve_file(conf, path, connection);
	else if (service == BROKER_TARGET)
		serve_target(path, connection);
	else if (service == BROKER_UNLINK)
		serve_unlink(conf, path);
}

/* The node. -------------------------------------------------------------------------------------------------------- */

static void log_unconfined(const struct failure *why, const char *meaning)
{
	log_say(LOG_WARN, "not-confined", "error", why->text, "meaning", meaning, NULL);
}

enum fail confinement_enter(const struct conf *conf, struct failure *why)
{
	struct failure lacking;
	struct rules r;
	enum fail f;

	if (!conf->is_confined)
		return FAIL_NONE;
	f = confine_files_check(&lacking);
	if (f == FAIL_NONE) {
		if (broker_start(serve, conf, why) != FAIL_NONE)
			return FAIL_LATER;
		rules_init(&r);
		add_threads(&r);
		add_configured(&r, conf);
		f = enforce(&r, &lacking);
	}
	if (f != FAIL_NONE) {
		broker_stop();
		log_unconfined(&lacking, "the node can reach all files of its user");
	}
	if (confine_calls(CONFINE_SERVER, &lacking) != FAIL_NONE)
		log_unconfined(&lacking, "the node can make any system call");
	return FAIL_NONE;
}

void confinement_unlink_socket(const char *path)
{
	int connection;
	char end;

	if (!broker_is_started()) {
		(void)unlink(path);
	} else if (broker_connect(BROKER_UNLINK, path, &connection, NULL) == FAIL_NONE) {
		(void)recv(connection, &end, 1, 0); /* waits until it is done */
		(void)close(connection);
	}
}

void confinement_finish(void)
{
	broker_stop();
	if (threads_directory >= 0)
		(void)close(threads_directory);
}
