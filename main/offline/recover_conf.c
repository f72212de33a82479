#include "main/offline/recover_conf.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/conf.h"
#include "conf/conf_text.h"
#include "lib/base/file.h"
#include "lib/base/json_make.h"
#include "lib/base/privilege.h"
#include "lib/base/progname.h"
#include "lib/net/network_watch.h"
#include "main/offline/init.h"

#include "lib/base/banned.h"

struct conf_adaptation {
	const struct conf *lost;       /* the saved file, as this host reads it */
	struct conf_setting *settings; /* of that file; the key of one that is left out is NULL */
	unsigned n;
	struct buf added; /* lines that follow them */
	const char *user; /* whom the node will run as */
	json_t *notes;
	struct arena arena;
};

static __attribute__((format(printf, 2, 3))) void add_note(json_t *notes, const char *fmt, ...)
{
	char text[2 * FAILURE_TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	(void)json_array_append_new(notes, json_make_text(view_str(text)));
}

static void leave_out(struct conf_adaptation *a, const char *section, const char *key)
{
	for (struct conf_setting *s = a->settings; s < a->settings + a->n; s++)
		if (s->key && strcasecmp(s->section, section) == 0 && strcasecmp(s->key, key) == 0)
			s->key = NULL;
}

static bool has_parent(struct conf_adaptation *a, const char *path)
{
	return access(dirname(arena_str(&a->arena, view_str(path))), F_OK) == 0; /* NOLINT(concurrency-mt-unsafe) */
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

static void put_value(struct buf *out, unsigned index, const char *text)
{
	buf_puts(out, index > 0 ? ", " : "");
	init_put_quoted(out, view_str(text));
}

static void put_setting(struct buf *out, const struct conf_setting *s)
{
	buf_printf(out, "%s%s %s %s", s->section[0] ? "  " : "", s->key, s->adds ? "+=" : "=", s->listed ? "{" : "");
	for (unsigned i = 0; i < s->n; i++)
		put_value(out, i, s->values[i].text);
	buf_puts(out, s->listed ? "}\n" : "\n");
}

static void put_adapted(const struct conf_adaptation *a, struct buf *out)
{
	bool is_in_section = false;

	buf_printf(out, "# Posthorn.  Adapted to this host by setup --recover; the original is %s\n", a->lost->path);
	for (const struct conf_setting *s = a->settings; s < a->settings + a->n; s++) {
		if (!s->key)
			continue;
		if (is_in_section && (!s->key[0] || !s->section[0]))
			buf_puts(out, "}\n");
		is_in_section = s->section[0] != '\0';
		if (s->key[0])
			put_setting(out, s);
		else
			buf_printf(out, "%s {\n", s->section);
	}
	buf_puts(out, is_in_section ? "}\n" : "");
	buf_put(out, buf_view(&a->added));
}

/* Listeners. ------------------------------------------------------------------------------------------------------- */

static uint16_t port_of(const struct listener *l)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)&l->address; /* same port offset for IPv6 */

	return l->address.ss_family == AF_UNIX ? 0 : ntohs(in->sin_port);
}

static const struct in6_addr *ipv6_of(const struct listener *l)
{
	return l->address.ss_family == AF_INET6 ? &((const struct sockaddr_in6 *)&l->address)->sin6_addr : NULL;
}

/* `[::]` works also on a host without IPv6, and systemd creates the directory of its unit's sockets. */
static bool is_unusable(struct conf_adaptation *a, const struct listener *l)
{
	const char *path = ((const struct sockaddr_un *)&l->address)->sun_path;

	if (l->address.ss_family == AF_UNIX)
		return !has_parent(a, path) &&
		       !(called_has_unit() && view_starts(view_str(path), VIEW(RUNTIME_FOLDER "/")));
	return !(ipv6_of(l) && IN6_IS_ADDR_UNSPECIFIED(ipv6_of(l))) && network_address_is_absent(&l->address);
}

/* LMTP delivers without a login or a filter, so it is never opened to other hosts. */
static bool is_widened(struct conf_adaptation *a, const struct listener *l)
{
	const bool is_local = l->kind == LISTEN_LMTP || (ipv6_of(l) && IN6_IS_ADDR_LOOPBACK(ipv6_of(l)));

	return port_of(l) > 0 && !is_local && is_unusable(a, l);
}

/* Finds what takes the place of an unusable listener.  False: nothing does. */
static bool replace_listener(struct conf_adaptation *a, const struct listener *l, struct listener *out)
{
	char text[sizeof("127.0.0.1:65535")];

	if (port_of(l) == 0) {
		add_note(a->notes, "%s does not listen on %s, because that directory is missing",
			 listener_kind_name(l->kind), l->text);
		return false;
	}
	(void)snprintf(text, sizeof(text), "%s:%u", is_widened(a, l) ? "[::]" : "127.0.0.1", port_of(l));
	add_note(a->notes, "%s listens on %s, because this host cannot listen on %s", listener_kind_name(l->kind), text,
		 l->text);
	out->text = arena_str(&a->arena, view_str(text));
	return conf_address(text, out);
}

/* Beside an IPv4 address with the same port, `[::]` would accept only IPv6. */
static bool is_port_widened(struct conf_adaptation *a, const struct listener *all, unsigned n, uint16_t port)
{
	for (unsigned i = 0; i < n; i++)
		if (port_of(&all[i]) == port && is_widened(a, &all[i]))
			return true;
	return false;
}

static void adapt_listeners(struct conf_adaptation *a, enum listener_kind kind)
{
	const size_t noted = json_array_size(a->notes);
	unsigned n, n_kept = 0;
	const struct listener *all = conf_listeners(a->lost, kind, &n);
	struct listener *kept = arena_alloc(&a->arena, (n + 1) * sizeof(kept[0]));

	for (unsigned i = 0; i < n; i++) {
		struct listener l = all[i];
		bool is_kept = !is_unusable(a, &l) || replace_listener(a, &all[i], &l);

		is_kept &= is_widened(a, &all[i]) || !is_port_widened(a, all, n, port_of(&l));
		for (unsigned k = 0; k < n_kept; k++)
			is_kept &= !listen_overlaps(&kept[k], &l);
		if (is_kept)
			kept[n_kept++] = l;
	}
	if (json_array_size(a->notes) == noted)
		return;
	leave_out(a, "listen", listener_kind_name(kind));
	buf_printf(&a->added, "listen { %s = {", listener_kind_name(kind));
	for (unsigned i = 0; i < n_kept; i++)
		put_value(&a->added, i, kept[i].text);
	buf_puts(&a->added, "} }\n");
}

/* The other settings. ---------------------------------------------------------------------------------------------- */

static void adapt_name(struct conf_adaptation *a, const char *name)
{
	if (strcasecmp(a->lost->name, name) == 0)
		return;
	leave_out(a, "", "name");
	buf_puts(&a->added, "name = ");
	put_value(&a->added, 0, name);
	buf_putc(&a->added, '\n');
	add_note(a->notes, "the name is set to %s, because the saved configuration gives %s on this host", name,
		 a->lost->name);
}

static void adapt_data(struct conf_adaptation *a)
{
	const struct conf *c = a->lost;

	if (c->data_set && !has_parent(a, c->data)) {
		leave_out(a, "", "data");
		add_note(a->notes, "the data is in the default directory, because this host has no place for %s",
			 c->data);
	}
	if (conf_file_decides(c, "user") && privilege_check_user(c->user, NULL) == FAIL_NOTFOUND) {
		leave_out(a, "", "user");
		a->user = "posthorn";
		add_note(a->notes, "the node runs as the user posthorn, because this host has no user %s", c->user);
	}
}

static void adapt_certificate(struct conf_adaptation *a)
{
	const struct conf *c = a->lost;

	if (!c->has_configured_certificate || (access(c->tls_certificate, F_OK) == 0 && access(c->tls_key, F_OK) == 0))
		return;
	leave_out(a, "tls", "certificate");
	leave_out(a, "tls", "key");
	add_note(a->notes, "the settings tls.certificate and tls.key are left out, because %s or %s is missing",
		 c->tls_certificate, c->tls_key);
}

/* Appends the text for this host. */
static enum fail adapt(struct conf_adaptation *a, const char *name, struct buf *out, struct failure *why)
{
	const enum fail f = conf_text_read(a->lost->text, &a->arena, &a->settings, &a->n, why);

	if (f != FAIL_NONE)
		return f;
	adapt_name(a, name);
	adapt_data(a);
	adapt_certificate(a);
	for (enum listener_kind kind = 0; kind < LISTENER_KINDS; kind++)
		adapt_listeners(a, kind);
	if (json_array_size(a->notes) > 0)
		put_adapted(a, out);
	else
		buf_put(out, a->lost->text);
	return FAIL_NONE;
}

/* Files. ----------------------------------------------------------------------------------------------------------- */

/* Replaces the file in one step.  As root, gives it to the group of `reader`, unless that is NULL. */
static enum fail write_file(const char *path, struct view text, mode_t mode, const char *reader, struct failure *why)
{
	const struct passwd *user =
		reader && geteuid() == 0 ? getpwnam(reader) : NULL; /* NOLINT(concurrency-mt-unsafe) */
	char fresh[PATH_MAX];
	enum fail f = FAIL_NONE;
	int fd;

	(void)snprintf(fresh, sizeof(fresh), "%s.tmp", path);
	(void)unlink(fresh);
	fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || !file_write_all(fd, text) || (user && fchown(fd, 0, user->pw_gid) != 0) ||
	    fchmod(fd, mode) != 0 || fsync(fd) != 0 || rename(fresh, path) != 0)
		f = fail_errno(why, errno, "cannot write %s", path);
	if (fd >= 0)
		(void)close(fd);
	return f;
}

/* Names the keys in which the administrator's own file differs from the saved one. */
static void note_differences(const struct conf *kept, const struct conf *lost, json_t *notes)
{
	struct buf keys;

	buf_init(&keys, SIZE_MAX);
	for (unsigned i = 0; i < conf_key_count(); i++)
		if (!view_equal(kept->in_file[i].value, lost->in_file[i].value))
			buf_printf(&keys, "%s%s", keys.len ? ", " : "", conf_key_at(i).name);
	if (keys.len > 0)
		add_note(notes, "%s existed and was kept; it differs from the lost server's in: %.*s", kept->path,
			 VIEW_FMT(buf_view(&keys)));
	buf_finish(&keys);
}

/* An existing file that begins with the adapted text is from an interrupted recovery: init_all may have added `data`.
 */
static enum fail install(const char *path, const struct conf *kept, const struct conf *lost,
			 const struct saved_server *server, json_t *notes, struct failure *why)
{
	struct conf_adaptation a = { .lost = lost, .user = lost->user, .notes = json_array() };
	struct buf text;
	enum fail f;

	arena_init(&a.arena);
	buf_init(&a.added, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	f = adapt(&a, server->name, &text, why);
	if (f == FAIL_NONE && !kept && server->is_conf_private)
		f = write_file(path, buf_view(&text), 0640, a.user, why);
	else if (f == FAIL_NONE && !kept)
		f = write_file(path, buf_view(&text), 0644, NULL, why);
	if (kept && !(view_starts(kept->text, buf_view(&text)) && json_array_size(a.notes) > 0))
		note_differences(kept, lost, notes);
	else
		(void)json_array_extend(notes, a.notes);
	buf_finish(&text);
	buf_finish(&a.added);
	arena_finish(&a.arena);
	json_decref(a.notes);
	return f;
}

enum fail recover_conf(const char *path, const struct saved_server *server, json_t *notes, struct failure *why)
{
	const size_t noted = json_array_size(notes);
	struct conf *kept = NULL, *lost = NULL;
	struct failure unusable;
	char saved[PATH_MAX];
	enum fail f = access(path, F_OK) == 0 ? conf_load(path, &kept, why) : FAIL_NONE;

	(void)snprintf(saved, sizeof(saved), "%s.saved", path);
	if (f == FAIL_NONE)
		f = write_file(saved, server->conf, 0600, NULL, why);
	if (f == FAIL_NONE && conf_load(saved, &lost, &unusable) == FAIL_NONE)
		f = install(path, kept, lost, server, notes, why);
	else if (f == FAIL_NONE && kept)
		add_note(notes, "%s existed and was kept", path);
	else if (f == FAIL_NONE)
		f = fail_with(why, FAIL_REFUSED, "%s; write a corrected copy to %s, and run this command again",
			      unusable.text, path);
	if (f == FAIL_NONE && json_array_size(notes) > noted)
		add_note(notes, "the lost server's configuration is in %s", saved);
	else if (f == FAIL_NONE)
		(void)unlink(saved);
	conf_unref(&lost);
	conf_unref(&kept);
	return f;
}
