/* import/engine/resume.c - resumes an interrupted import (resume.h).
 *
 * The received blobs are in the store but unreachable, so they stay pinned for a day.  A record lists them.  The next
 * import stores again those that are still readable. */
#include "import/engine/resume.h"

#include "lib/base/limits.h"
#include "mailbox/imports.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define LINE_LEN (16u + 1 + 2 * OID_LEN + 1) /* bytes: key, space, stored form, line feed */

static struct oid_hex record_name(const struct import *i)
{
	struct oid_hex name;
	struct buf b;

	buf_init(&b, i->from.len + i->name.len + 64);
	buf_printf(&b, "kept\n%016llx\n", (unsigned long long)i->of);
	buf_put(&b, i->from);
	buf_putc(&b, '\n');
	buf_put(&b, i->name);
	name = imported_record_name(buf_view(&b));
	buf_finish(&b);
	return name;
}

/* Reads the list of received messages.  FAIL_NOTFOUND: no import of this mailbox was interrupted. */
static enum fail read_list(struct import *i, struct buf *out, struct failure *why)
{
	struct oid_hex name = record_name(i);
	struct record *r = NULL;
	struct oid id;
	enum fail f = home_read_record(i->home, &i->source.source, IMPORTS_TABLE, view_str(name.s), &r, why);

	if (f != FAIL_NONE)
		return f;
	i->had_kept = true;
	f = oid_of_hex(record_value(r, "blob"), &id) ? objstore_read(i->host->store, &id, NULL, out, why)
						     : FAIL_NOTFOUND;
	record_unref(&r);
	return f;
}

/* Lines are in order of key. */
static bool find_blob(struct view list, uint64_t key, struct oid *out)
{
	size_t from = 0, to = list.len / LINE_LEN;

	while (from < to) {
		size_t middle = from + (to - from) / 2;
		struct view line = view_sub(list, middle * LINE_LEN, LINE_LEN - 1);
		uint64_t k;

		if (!view_hex(view_cut(&line, ' '), UINT64_MAX, &k))
			return false;
		if (k == key)
			return oid_of_hex(line, out);
		if (k < key)
			from = middle + 1;
		else
			to = middle;
	}
	return false;
}

enum fail import_resume_load(struct import *i, struct failure *why)
{
	struct buf list, octets;
	struct source local;
	enum fail f;

	source_blocking(&local, i->host->store);
	buf_init(&list, OBJECT_LEN_MAX);
	buf_init(&octets, OBJECT_LEN_MAX);
	f = read_list(i, &list, why);
	for (size_t k = 0; f == FAIL_NONE && k < i->n; k++) {
		struct import_message *m = &i->at[k];
		struct oid id;

		if (m->was || !find_blob(buf_view(&list), m->listed.key, &id))
			continue;
		buf_clear(&octets);
		if (content_read(&local, &id, &octets, NULL) == FAIL_NONE)
			f = import_store(i, m, buf_view(&octets), why);
	}
	buf_finish(&list);
	buf_finish(&octets);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static int by_key(const void *a, const void *b)
{
	const struct import_message *x = a, *y = b;

	return (x->listed.key > y->listed.key) - (x->listed.key < y->listed.key);
}

void import_resume_save(struct import *i)
{
	struct oid_hex name = record_name(i);
	struct op *op = op_create_record(IMPORTS_TABLE, view_str(name.s), VIEW("+kept messages\n"));
	struct failure why;
	struct buf list;

	buf_init(&list, MESSAGE_LEN_MAX);
	if (i->n)
		qsort(i->at, i->n, sizeof(i->at[0]), by_key);
	for (size_t k = 0; k < i->n; k++)
		if (i->at[k].stored)
			buf_printf(&list, "%016llx %s\n", (unsigned long long)i->at[k].listed.key,
				   oid_hex(oid_is_none(&i->at[k].parts) ? &i->at[k].blob : &i->at[k].parts).s);
	op->note = VIEW("of an import that was broken off");
	if (list.len && buf_fits(&list) && import_flush_batch(i, &why) == FAIL_NONE) {
		op_add_message(op, blob_create(buf_view(&list)), 0, 0, NULL, 0);
		(void)!import_change(i, op, &why); /* on failure, everything is fetched again */
		for (size_t k = 0; k < i->n_pins; k++)
			objstore_pin_until_deadline(i->host->store, &i->pins[k], PIN_IMPORT, PIN_IMPORT_KEPT);
	} else {
		op_unref(&op);
	}
	buf_finish(&list);
}

enum fail import_resume_remove(struct import *i, struct failure *why)
{
	struct oid_hex name = record_name(i);

	return i->had_kept ? import_remove_record(i, view_str(name.s), why) : FAIL_NONE;
}
