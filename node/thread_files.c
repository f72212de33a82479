#include "node/thread_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

struct thread_files {
	struct threader_host host; /* first: it is cast back */
	struct buf folder;         /* with a NUL */
};

static const char *folder_of(const struct threader_host *h)
{
	return (const char *)((const struct thread_files *)h)->folder.at;
}

/* A missing or unreadable file only costs time. */
static void load_thread_file(const struct threader_host *h, struct view user, struct buf *out)
{
	const struct oid name = object_id(OBJECT_BLOB, user);

	if (datafile_read(folder_of(h), oid_hex(&name).s, out, NULL) != FAIL_NONE)
		buf_clear(out);
}

static void save_thread_file(const struct threader_host *h, struct view user, struct view index)
{
	const struct oid name = object_id(OBJECT_BLOB, user);
	struct failure why;

	if (objstore_is_short(h->store))
		return;
	(void)mkdir(folder_of(h), 0700);
	if (datafile_replace(folder_of(h), oid_hex(&name).s, index, &why) != FAIL_NONE)
		log_say(LOG_WARN, "thread-index-not-saved", "error", why.text, "meaning",
			"the first reply after a pause takes longer to deliver", NULL);
}

struct threader_host *thread_files_create(const struct node *n)
{
	struct thread_files *f = mem_zalloc(sizeof(*f));

	f->host = (struct threader_host){ n->store, n->cache, n->clock, load_thread_file, save_thread_file };
	buf_init(&f->folder, SIZE_MAX);
	buf_printf(&f->folder, "%s/threads", n->host->data);
	buf_putc(&f->folder, '\0');
	return &f->host;
}

void thread_files_destroy(struct threader_host **h)
{
	struct thread_files *f = (struct thread_files *)*h;

	*h = NULL;
	if (f)
		buf_finish(&f->folder);
	mem_free(f);
}

void thread_files_remove(const struct threader_host *h, struct view user)
{
	const struct oid name = object_id(OBJECT_BLOB, user);
	struct buf path;

	buf_init(&path, SIZE_MAX);
	buf_printf(&path, "%s/%s", folder_of(h), oid_hex(&name).s);
	buf_putc(&path, '\0');
	(void)unlink((const char *)path.at);
	buf_finish(&path);
}
