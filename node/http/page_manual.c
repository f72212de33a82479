/* node/http/page_manual.c - serves the manual's static site, which web/manual/build installs beside the program.
 *
 * Its files are mapped once, at startup, and are then served like those that are compiled in.  So a request opens no
 * file, confinement needs no rule for them, and they stay those of the running version during an upgrade. */
#include <fts.h>
#include <glib.h>
#include <sys/stat.h>

#include "lib/base/progname.h"
#include "node/http/pages.h"

#include "lib/base/banned.h"

#define INDEX VIEW("index.html")

struct manual_file {
	struct manual_file *next;
	char *name, *tag;
	const char *type;
	GMappedFile *content;
};

static struct manual_file *manual_files; /* constant once the node has threads */

static const char *media_type(const char *name)
{
	static const char *const types[][2] = {
		{ ".html", "text/html; charset=utf-8" },
		{ ".css", "text/css; charset=utf-8" },
		{ ".js", "text/javascript; charset=utf-8" },
		{ ".svg", "image/svg+xml" },
		{ ".png", "image/png" },
	};

	for (size_t i = 0; i < G_N_ELEMENTS(types); i++)
		if (g_str_has_suffix(name, types[i][0]))
			return types[i][1];
	return NULL;
}

static void add_file(const FTSENT *entry, const char *name)
{
	const struct timespec changed = entry->fts_statp->st_ctim; /* packages set the mtime */
	const char *type = media_type(name);
	GMappedFile *content = type ? g_mapped_file_new(entry->fts_path, false, NULL) : NULL;
	struct manual_file *file;

	if (!content)
		return;
	file = mem_zalloc(sizeof(*file));
	*file = (struct manual_file){ .next = manual_files,
				      .name = g_strdup(name),
				      .tag = g_strdup_printf("%lld.%ld", (long long)changed.tv_sec, changed.tv_nsec),
				      .type = type,
				      .content = content };
	manual_files = file;
}

void page_manual_load(void)
{
	g_autofree char *site = g_build_filename(progname_share(), "manual", NULL);
	FTS *tree = fts_open((char *[]){ site, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL);

	if (!tree)
		return;
	for (const FTSENT *entry = fts_read(tree); entry; entry = fts_read(tree))
		if (entry->fts_info == FTS_F && entry->fts_level > FTS_ROOTLEVEL)
			add_file(entry, entry->fts_path + strlen(site) + 1);
	(void)fts_close(tree);
}

static const struct manual_file *find_file(struct view name)
{
	const struct manual_file *file = manual_files;

	while (file && !view_equal(view_str(file->name), name))
		file = file->next;
	return file;
}

bool page_has_manual(void)
{
	return find_file(INDEX) != NULL;
}

void page_manual_front(struct http_exchange *x)
{
	http_set_field(x, "Location", VIEW("/manual/"));
	http_answer_text(x, 302, "The manual is at /manual/.");
}

void page_manual(struct http_exchange *x)
{
	const struct view asked = http_request(x)->rest;
	const struct manual_file *file = find_file(asked.len > 0 ? asked : INDEX);

	if (!file) {
		http_answer_text(x, 404,
				 page_has_manual() ? "The manual has no such page." : "The manual is not installed.");
		return;
	}
	http_set_etag(x, view_str(file->tag));
	http_answer_static(x, 200, file->type,
			   (struct view){ (const uint8_t *)g_mapped_file_get_contents(file->content),
					  g_mapped_file_get_length(file->content) });
}
