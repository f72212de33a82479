/* mailbox/store_format.c - the format of a store's contents (store_format.h). */
#include "mailbox/store_format.h"

#include "lib/base/log.h"
#include "mailbox/directory.h"
#include "mailbox/mailbox.h"
#include "mailbox/nodes.h"
#include "mailbox/record.h"
#include "objstore/oid_list.h"

#include "lib/base/banned.h"

void store_format_require_for_records(struct change *c)
{
	for (size_t i = 0; i < c->n_objects; i++) {
		const struct change_object *o = &c->objects[i];
		struct record *r = o->type == OBJECT_BLOB ? record_read(VIEW("record"), o->octets) : NULL;
		uint64_t format;

		if (r && view_decimal(record_value(r, "format"), UINT32_MAX, &format))
			change_require_format(c, (unsigned)format);
		record_unref(&r);
	}
}

static unsigned format_of_directory(const struct directory *d)
{
	return oid_is_none(directory_commit(d)) ? 1 : directory_format(d);
}

static void add_commit(void *commits, const char *ref, const struct oid *id)
{
	(void)ref;
	oid_list_add(commits, id);
}

/* An account may have arrived before the directory that announces its format.  An unreadable one may have any. */
static unsigned format_of_contents(struct objstore *s, const struct directory *d)
{
	unsigned format = d ? format_of_directory(d) : FORMAT_MAX;
	struct oid_list commits = { 0 };
	struct source source;

	source_blocking(&source, s);
	objstore_each_ref(s, OBJSTORE_MAIL, add_commit, &commits);
	for (size_t i = 0; i < commits.n && format < FORMAT_MAX; i++) {
		struct home *h = NULL;
		struct failure why;

		if (home_load(&source, &commits.at[i], &h, &why) != FAIL_NONE)
			format = FORMAT_MAX;
		else if (home_format(h) > format)
			format = home_format(h);
		home_unref(&h);
	}
	oid_list_finish(&commits);
	return format;
}

void store_format_rebuild(struct objstore *s, const struct directory *d)
{
	struct failure why;

	if (objstore_format(s) > 0)
		return;
	if (objstore_require_format(s, format_of_contents(s, d), &why) == FAIL_NONE)
		log_say(LOG_WARN, "file-rebuilt", "file", FORMAT_FILE, "meaning", "it was damaged or missing", NULL);
	else
		log_say(LOG_WARN, "file-not-rebuilt", "file", FORMAT_FILE, "error", why.text, NULL);
}

void store_format_enter(struct objstore *s, const struct directory *d)
{
	struct failure why;

	store_format_rebuild(s, d);
	if (objstore_format(s) > 0 && objstore_require_format(s, format_of_directory(d), &why) != FAIL_NONE)
		log_say(LOG_WARN, "file-not-rebuilt", "file", FORMAT_FILE, "error", why.text, NULL);
}
