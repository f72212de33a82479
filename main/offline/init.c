/* main/offline/init.c - creates a node's configuration file and data directory (init.h). */
#include "main/offline/init.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "conf/conf_spool.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "lib/base/privilege.h"
#include "lib/base/progname.h"
#include "lib/net/tls.h"
#include "objstore/objstore.h"
#include "replicate/cluster/identity.h"
#include "sendmail/spool.h"

#include "lib/base/banned.h"

#define PATH_LEN_MAX       4096u
#define STORE_HELD_POLL_US 10000
#define USUAL_UMASK        022 /* root creates what the node's user, and callers of sendmail, must reach */

/* Creates the parent directories of `path`, as `mkdir -p` does, and if `itself`, also `path` with `mode`. */
static enum fail make_folders(const char *path, bool itself, mode_t mode, struct failure *why)
{
	char part[PATH_LEN_MAX];
	size_t len = strlen(path);

	if (len >= sizeof(part))
		return fail_with(why, FAIL_REFUSED, "%s: the path is too long", path);
	for (size_t i = 1; i < len; i++) {
		if (path[i] != '/')
			continue;
		memcpy(part, path, i);
		part[i] = '\0';
		if (mkdir(part, 0755) < 0 && errno != EEXIST)
			return fail_errno(why, errno, "cannot create %s", part);
	}
	if (itself && mkdir(path, mode) < 0 && errno != EEXIST)
		return fail_errno(why, errno, "cannot create %s", path);
	return FAIL_NONE;
}

enum fail init_make_parents(const char *path, struct failure *why)
{
	(void)umask(USUAL_UMASK);
	return make_folders(path, false, 0755, why);
}

/* Configuration. --------------------------------------------------------------------------------------------------- */

/* True if the file is below a directory named etc, as /etc/posthorn/posthorn.conf is. */
static bool is_in_etc(const char *path)
{
	const char *slash = strrchr(path, '/');
	char *folder = mem_str(slash ? view_of(path, (size_t)(slash - path) + 1) : VIEW("."));
	char *real = realpath(folder, NULL);
	struct view rest = real ? view_str(real) : VIEW_NONE;
	bool found = false;

	while (rest.len > 0)
		found |= view_equal(view_cut(&rest, '/'), VIEW("etc"));
	free(real);
	mem_free(folder);
	return found;
}

bool init_has_web_pages(const struct conf *conf)
{
	unsigned n_https, n_http;

	(void)conf_listeners(conf, LISTEN_HTTPS, &n_https);
	(void)conf_listeners(conf, LISTEN_HTTP, &n_http);
	return n_https + n_http > 0;
}

static void put_escaped(struct buf *b, struct view text)
{
	for (size_t i = 0; i < text.len; i++) {
		if (text.at[i] == '"' || text.at[i] == '\\' || text.at[i] == '$')
			buf_putc(b, '\\');
		buf_putc(b, text.at[i]);
	}
}

void init_put_quoted(struct buf *b, struct view text)
{
	buf_putc(b, '"');
	put_escaped(b, text);
	buf_putc(b, '"');
}

/* Appends the `data` setting: for south.conf, the directory south-data beside it. */
static void put_data(struct buf *b, const char *path)
{
	const char *slash = strrchr(path, '/');
	struct view name = view_str(slash ? slash + 1 : path);

	if (name.len > 5 && view_equal(view_from(name, name.len - 5), VIEW(".conf")))
		name.len -= 5;
	buf_puts(b, "data = \"");
	put_escaped(b, name);
	buf_puts(b, "-data\"");
}

/* Appends the `listen` section and, for a server, the TLS or ACME setting. */
static void put_services(struct buf *b, const struct init_conf *c)
{
	if (c->listeners) {
		buf_printf(b, "listen {\n%s}\n", c->listeners);
		if (c->holds_all_in_turn)
			buf_puts(
				b,
				"# All mail is fetched, the newest first.  For a small disk, set limits, such as disk = 5G.\n"
				"hold { skip = {}  newer = unlimited  smaller = unlimited  disk = unlimited }\n");
		return;
	}
	buf_puts(b, "listen {\n"
		    "  submissions = {\"[::]:465\"}  # mail submission, implicit TLS\n"
		    "  submission = {\"[::]:587\"}   # mail submission, STARTTLS\n"
		    "  peers = {\"[::]:2525\"}       # replication between the nodes of a cluster\n");
	if (c->https)
		buf_puts(b, "  https = {\"[::]:443\"}       # browsers, and mail client autoconfiguration\n");
	if (c->http)
		buf_puts(b, "  http = {\"[::]:80\"}         # redirects to https, and answers ACME challenges\n");
	buf_puts(b, "}\n");
	if (c->acme)
		buf_printf(b, "tls { acme = \"%s\" }  # the certificate comes from Let's Encrypt, and is renewed\n",
			   c->acme);
	else
		buf_puts(b, "# tls { certificate = /etc/ssl/posthorn.pem  key = /etc/ssl/posthorn.key }\n");
}

enum fail init_write_conf(const char *path, const struct init_conf *c, struct failure *why)
{
	const char *name = c->name;
	struct buf data, services;
	enum fail f;
	FILE *file;
	int fd;

	if (!domain_is_valid(view_str(name)) || !view_is_ascii(view_str(name)))
		return fail_with(why, FAIL_REFUSED, "'%s' is not a host name, such as mail.example.org", name);
	f = init_make_parents(path, why);
	if (f != FAIL_NONE)
		return f;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	file = fd >= 0 ? fdopen(fd, "w") : NULL;
	if (!file)
		return fail_errno(why, errno, "cannot write %s", path);
	buf_init(&data, SIZE_MAX);
	if (c->data) {
		buf_puts(&data, "data = ");
		init_put_quoted(&data, view_str(c->data));
	} else if (is_in_etc(path)) {
		buf_puts(&data, "# data = " CONF_DATA_DEFAULT);
	} else {
		put_data(&data, path);
	}
	buf_putc(&data, '\n');
	buf_init(&services, SIZE_MAX);
	put_services(&services, c);
	(void)fprintf(file,
		      "# Posthorn.  All keys: man posthorn.conf.  To check this file: %s config test\n"
		      "name = %s\n"
		      "%.*s%.*s",
		      called(), name, VIEW_FMT(buf_view(&data)), VIEW_FMT(buf_view(&services)));
	buf_finish(&data);
	buf_finish(&services);
	return fclose(file) == 0 ? FAIL_NONE : fail_errno(why, errno, "cannot write %s", path);
}

/* Appends `line` to the file and reloads it.  Undoes the append if the line has no effect: the file may be UTF-16. */
static enum fail add_line(const char *path, struct view line, struct conf **out, struct failure *why)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
	off_t end = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	struct conf *next = NULL;
	enum fail f = FAIL_NONE;

	if (end < 0 || dprintf(fd, "\n%.*s\n", VIEW_FMT(line)) < 0)
		f = fail_errno(why, errno, "cannot write %s", path);
	else if (conf_load(path, &next, why) != FAIL_NONE || !next->data_set)
		f = FAIL_REFUSED;
	if (f == FAIL_NONE) {
		conf_unref(out);
		*out = next;
	} else {
		conf_unref(&next);
		if (end >= 0 && ftruncate(fd, end) < 0)
			f = fail_errno(why, errno, "cannot write %s", path);
	}
	if (fd >= 0)
		(void)close(fd);
	return f;
}

/* Adds `data` to a file outside etc that lacks it, unless CONF_DATA_DEFAULT exists; *conf is then reloaded.
 * FAIL_REFUSED: the administrator must add it. */
static enum fail name_data(struct conf **conf, struct failure *why)
{
	const char *path = (*conf)->path;
	struct buf line;
	enum fail f;

	if ((*conf)->data_set || access(CONF_DATA_DEFAULT, F_OK) == 0 || is_in_etc(path))
		return FAIL_NONE;
	buf_init(&line, SIZE_MAX);
	put_data(&line, path);
	f = add_line(path, buf_view(&line), conf, why);
	if (f == FAIL_REFUSED)
		f = fail_with(why, f, "%s does not set the data directory; add this line: %.*s", path,
			      VIEW_FMT(buf_view(&line)));
	buf_finish(&line);
	return f;
}

/* Data. ------------------------------------------------------------------------------------------------------------ */

bool init_data_is_empty(const char *path)
{
	DIR *folder = opendir(path);
	const struct dirent *e;
	bool empty = folder != NULL;

	while (empty && (e = readdir(folder))) /* NOLINT(concurrency-mt-unsafe): the stream is not shared */
		empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
			strcmp(e->d_name, "lost+found") == 0;
	if (folder)
		(void)closedir(folder);
	return empty;
}

/* Creates the data directory if necessary, and switches to its owner.  Creates nothing if the configured user does not
 * exist: root would own it. */
static enum fail enter_data(const struct conf *conf, struct failure *why)
{
	enum fail f = privilege_check_user(conf->user, why);

	if (f == FAIL_NONE)
		f = make_folders(conf->data, true, 0700, why);
	if (f == FAIL_NONE && init_data_is_empty(conf->data))
		f = privilege_give(conf->data, conf->user, why);
	if (f == FAIL_NONE)
		f = privilege_check_data(conf->data, conf->user, why);
	if (f == FAIL_NONE) /* only sendmail needs it, and says if it is missing */
		(void)!drop_create(conf_spool(conf).s, conf->user, NULL);
	return f == FAIL_NONE ? privilege_become_owner(conf->data, why) : f;
}

static enum fail make_store(const struct conf *conf, struct failure *why)
{
	struct disk *disk;
	enum fail f = disk_open_folder(conf->data, &disk, why);

	if (f != FAIL_NONE)
		return f;
	f = objstore_init(disk, why);
	disk->close_disk(&disk);
	return f;
}

static enum fail make_certificate(const struct conf *conf, struct failure *why)
{
	struct tls_context *ctx;
	enum fail f;

	if (access(conf->tls_certificate, F_OK) < 0 && access(conf->tls_key, F_OK) < 0)
		return tls_make_certificate(conf->name, conf->tls_certificate, conf->tls_key, why);
	f = tls_context_load(conf->tls_certificate, conf->tls_key, &ctx, why);
	if (f != FAIL_NONE)
		return f;
	tls_context_unref(&ctx);
	return fail_with(why, FAIL_EXISTS, "%s already exists", conf->tls_certificate);
}

enum fail init_data(const struct conf *conf, struct failure *why)
{
	enum fail store, certificate, identity, f;

	(void)umask(USUAL_UMASK);
	f = enter_data(conf, why);
	if (f != FAIL_NONE)
		return f;
	store = make_store(conf, why);
	if (store != FAIL_NONE && store != FAIL_EXISTS)
		return store;
	certificate = make_certificate(conf, why);
	if (certificate != FAIL_NONE && certificate != FAIL_EXISTS)
		return certificate;
	identity = identity_make(conf->data, why);
	if (identity != FAIL_NONE && identity != FAIL_EXISTS)
		return identity;
	if (store == FAIL_EXISTS && certificate == FAIL_EXISTS && identity == FAIL_EXISTS)
		return fail_with(why, FAIL_EXISTS,
				 "%s is already set up; a second node needs its own data directory: set `data` in %s",
				 conf->data, conf->path);
	return FAIL_NONE;
}

/* Entry points. ---------------------------------------------------------------------------------------------------- */

enum fail init_all(const char *conf_path, const char *name, struct conf **conf, struct failure *why)
{
	enum fail f = FAIL_NONE;

	*conf = NULL;
	if (access(conf_path, F_OK) < 0 && name)
		f = init_write_conf(conf_path, &(struct init_conf){ .name = name }, why);
	if (f == FAIL_NONE)
		f = conf_load(conf_path, conf, why);
	if (f == FAIL_NONE && name && strcasecmp(name, (*conf)->name) != 0)
		f = fail_with(why, FAIL_REFUSED,
			      "%s already exists and names this node %s: change `name` in it, or leave out --name",
			      conf_path, (*conf)->name);
	if (f == FAIL_NONE)
		f = name_data(conf, why);
	if (f != FAIL_NONE)
		return f;
	assert(*conf);
	return init_data(*conf, why);
}

/* Retries while another command briefly holds the store, as when a starting container is asked for its status. */
static enum fail init_when_free(void *conf_path, struct failure *why)
{
	struct clock *clock = clock_system();
	int64_t end_ms = clock->steady_ms(clock) + STORE_HELD_MS;

	for (;;) {
		struct conf *conf;
		enum fail f = init_all(conf_path, NULL, &conf, why);

		conf_unref(&conf);
		if (f != FAIL_CONFLICT || clock->steady_ms(clock) >= end_ms)
			return f;
		usleep(STORE_HELD_POLL_US);
	}
}

enum fail init_in_child(enum fail (*work)(void *ctx, struct failure *why), void *ctx, struct failure *why)
{
	struct failure said = { .class = FAIL_NONE };
	int ends[2];
	pid_t child;
	ssize_t n;

	if (pipe(ends) < 0)
		return fail_errno(why, errno, "cannot create a pipe");
	(void)fflush(stdout); /* or the child would repeat it */
	child = fork();
	if (child == 0) {
		said.class = work(ctx, &said);
		n = write(ends[1], &said, sizeof(said)); /* below PIPE_BUF, so atomic */
		_exit(n == (ssize_t)sizeof(said) ? 0 : 1);
	}
	(void)close(ends[1]);
	n = child < 0 ? -1 : read(ends[0], &said, sizeof(said));
	(void)close(ends[0]);
	if (child > 0)
		(void)waitpid(child, NULL, 0);
	if (n != (ssize_t)sizeof(said))
		return fail_with(why, FAIL_LATER, "the process that creates the data directory was interrupted");
	return said.class == FAIL_NONE ? FAIL_NONE : fail_with(why, said.class, "%s", said.text);
}

enum fail init_apart(const char *conf_path, struct failure *why)
{
	return init_in_child(init_when_free, (void *)conf_path, why);
}
