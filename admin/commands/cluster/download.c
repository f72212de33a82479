#include "admin/commands/cluster/download.h"

#include <fcntl.h>
#include <glib.h>
#include <sys/stat.h>

#include "lib/base/json_get.h"
#include "lib/base/progname.h"

#include "lib/base/banned.h"

#define PREFIX "posthorn-"
#define SUFFIX ".tar.gz"

/* Such a name needs no quoting in a path, a URL, a page or a shell. */
static bool is_tarball(const char *name)
{
	return g_regex_match_simple("^" PREFIX "[0-9][0-9A-Za-z.+]*-(x86_64|aarch64)\\.tar\\.gz\\z", name, 0, 0);
}

static int stem_len(const char *tarball)
{
	return (int)(strrchr(tarball, '-') - tarball);
}

static char *path_of(const char *name)
{
	return g_build_filename(progname_share(), "download", name, NULL);
}

/* Returns the name of the newest tarball, up to its architecture; NULL if there is none. */
static char *find_newest_stem(void)
{
	g_autofree char *folder = path_of(NULL);
	g_autoptr(GDir) dir = g_dir_open(folder, 0, NULL);
	char *newest = NULL;

	for (const char *name; dir && (name = g_dir_read_name(dir));) {
		g_autofree char *stem = is_tarball(name) ? g_strndup(name, stem_len(name)) : NULL;

		if (stem && (!newest || strverscmp(stem, newest) > 0)) {
			g_free(newest);
			newest = g_steal_pointer(&stem);
		}
	}
	return newest;
}

json_t *download_list(void)
{
	static const char *const architectures[] = { "x86_64", "aarch64" }; /* as `uname -m` prints them */
	g_autofree char *stem = find_newest_stem();
	json_t *tarballs = json_array();

	for (size_t i = 0; stem && i < G_N_ELEMENTS(architectures); i++) {
		g_autofree char *name = g_strconcat(stem, "-", architectures[i], SUFFIX, NULL);
		g_autofree char *path = path_of(name);
		struct stat st;

		if (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) == 0 && stat(path, &st) == 0 && S_ISREG(st.st_mode))
			(void)json_array_append_new(tarballs,
						    json_pack("{s:s, s:s, s:I}", "name", name, "architecture",
							      architectures[i], "bytes", (json_int_t)st.st_size));
	}
	return tarballs;
}

void download_put_setup(const json_t *tarballs, struct buf *out)
{
	const char *first = json_get_string(json_array_get(tarballs, 0), "name");

	if (json_array_size(tarballs) == 1)
		buf_printf(out, "tar xf %s && posthorn/bin/", first);
	else if (json_array_size(tarballs) > 1)
		buf_printf(out, "tar xf %.*s-$(uname -m)" SUFFIX " && posthorn/bin/", stem_len(first), first);
	buf_puts(out, "posthorn setup");
}

int download_open(struct view name)
{
	g_autofree char *text = g_strndup((const char *)name.at, name.len);
	g_autofree char *path = path_of(text);

	if (!text || !(is_tarball(text) || g_str_equal(text, "SHA256SUMS") || g_str_equal(text, "SHA256SUMS.sig")))
		return -1;
	return open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}
