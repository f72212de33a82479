#include "import/engine/record.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/imports.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define KEY_DIGITS 16u

/* Hashed, because record names are short and mailbox names may be long. */
struct oid_hex imported_record_name(struct view source_and_name)
{
	struct oid id = object_id(OBJECT_BLOB, source_and_name);

	return oid_hex(&id);
}

struct oid_hex imported_first_record_name(struct view source, struct view name)
{
	struct buf b;
	struct oid_hex hex;

	buf_init(&b, source.len + name.len + 1);
	buf_put(&b, source);
	buf_putc(&b, '\n');
	buf_put(&b, name);
	hex = imported_record_name(buf_view(&b));
	buf_finish(&b);
	return hex;
}

struct oid_hex imported_other_record_name(const struct oid_hex *name, uint64_t of)
{
	char text[sizeof(name->s) + 20];

	(void)snprintf(text, sizeof(text), "%s\n%016llx", name->s, (unsigned long long)of);
	return imported_record_name(view_str(text));
}

static bool read_line(struct view line, struct imported_message *out)
{
	struct view key = view_cut(&line, ' '), guid = view_cut(&line, ' '), flags = view_cut(&line, ' ');
	uint64_t bits;

	if (key.len != KEY_DIGITS || guid.len != KEY_DIGITS || !view_hex(key, UINT64_MAX, &out->key) ||
	    !view_hex(guid, UINT64_MAX, &out->guid) || !view_decimal(flags, FLAGS_SYSTEM, &bits))
		return false;
	out->flags = (unsigned)bits;
	out->keywords = line;
	return true;
}

static enum fail read_messages(struct source *s, const struct oid *id, struct imported *out, struct failure *why)
{
	enum object_type type;
	struct buf text;
	struct view rest;
	enum fail f;

	buf_init(&text, OBJECT_LEN_MAX);
	f = s->read(s, id, &type, &text, why);
	rest = buf_view(&text);
	while (f == FAIL_NONE && rest.len) {
		struct imported_message m = { 0 };

		if (read_line(view_cut(&rest, '\n'), &m))
			imported_add(out, &m);
		else
			f = fail_with(why, FAIL_CORRUPT, "object %s is not an import record", oid_hex(id).s);
	}
	buf_finish(&text);
	return f;
}

uint32_t imported_uidvalidity(const struct record *r)
{
	uint64_t n;

	return view_decimal(record_value(r, "uidvalidity"), UINT32_MAX, &n) ? (uint32_t)n : 0;
}

enum fail imported_read_record(struct source *s, const struct record *r, struct imported *out, struct failure *why)
{
	struct oid id;

	*out = (struct imported){ .exists = true, .uidvalidity = imported_uidvalidity(r) };
	arena_init(&out->arena);
	out->there = arena_copy(&out->arena, record_value(r, "mailbox"));
	(void)guid_of_hex(record_value(r, "into"), &out->into);
	(void)view_hex(record_value(r, "of"), UINT64_MAX, &out->of);
	(void)view_hex(record_value(r, "target"), UINT64_MAX, &out->target);
	return oid_of_hex(record_value(r, "blob"), &id) ? read_messages(s, &id, out, why) : FAIL_NONE;
}

enum fail imported_read(struct home *h, struct source *s, struct view source, struct view name, uint64_t of,
			struct imported *out, struct failure *why)
{
	struct oid_hex first = imported_first_record_name(source, name), other = imported_other_record_name(&first, of);
	struct record *r = NULL;
	enum fail f = home_read_record(h, s, IMPORTS_TABLE, view_str(other.s), &r, why);
	bool is_shared_name = f != FAIL_NOTFOUND;
	uint64_t owner = 0;

	*out = (struct imported){ 0 };
	arena_init(&out->arena);
	if (!is_shared_name)
		f = home_read_record(h, s, IMPORTS_TABLE, view_str(first.s), &r, why);
	if (f == FAIL_NONE)
		(void)view_hex(record_value(r, "of"), UINT64_MAX, &owner);
	if (f == FAIL_NONE && (owner == of || of == 0))
		f = imported_read_record(s, r, out, why);
	else if (f == FAIL_NONE)
		is_shared_name = true;
	record_unref(&r);
	out->is_shared_name = is_shared_name;
	out->record = is_shared_name ? other : first;
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

bool imported_has_vanished(const struct imported *i)
{
	for (size_t k = 0; k < i->n; k++)
		if (!i->at[k].listed)
			return true;
	return false;
}

void imported_finish(struct imported *i)
{
	mem_free(i->at);
	arena_finish(&i->arena);
	*i = (struct imported){ 0 };
}

static int key_order(const void *a, const void *b)
{
	const struct imported_message *x = a, *y = b;

	return (x->key > y->key) - (x->key < y->key);
}

void imported_sort(struct imported *i)
{
	if (i->n)
		qsort(i->at, i->n, sizeof(i->at[0]), key_order);
}

struct imported_message *imported_find(const struct imported *i, uint64_t key)
{
	const struct imported_message wanted = { .key = key };

	return i->n ? bsearch(&wanted, i->at, i->n, sizeof(wanted), key_order) : NULL;
}

void imported_add(struct imported *i, const struct imported_message *m)
{
	ARRAY_RESERVE(i->at, i->n, i->room, 64);
	i->at[i->n] = *m;
	i->at[i->n++].keywords = m->keywords.len ? arena_copy(&i->arena, m->keywords) : VIEW_NONE;
}

static void put_messages(const struct imported *i, struct buf *b)
{
	for (size_t k = 0; k < i->n; k++) {
		const struct imported_message *m = &i->at[k];

		buf_printf(b, "%016llx %016llx %u", (unsigned long long)m->key, (unsigned long long)m->guid, m->flags);
		if (m->keywords.len)
			buf_putc(b, ' ');
		buf_put(b, m->keywords);
		buf_putc(b, '\n');
	}
}

struct op *imported_op(struct imported *i, struct view source, struct view name)
{
	struct buf text, edits;
	struct op *op = NULL;

	imported_sort(i);
	buf_init(&text, MESSAGE_LEN_MAX);
	buf_init(&edits, RECORD_LEN_MAX);
	put_messages(i, &text);
	table_put_edit(&edits, '+', "from", source);
	if (record_may_hold(name))
		table_put_edit(&edits, '+', "mailbox", name);
	buf_puts(&edits, "+into ");
	guid_put(&edits, &i->into);
	buf_putc(&edits, '\n');
	if (i->of)
		buf_printf(&edits, "+of %016llx\n", (unsigned long long)i->of);
	if (i->target)
		buf_printf(&edits, "+target %016llx\n", (unsigned long long)i->target);
	if (!view_equal(source, VIEW("imap")))
		buf_printf(&edits, "+uidvalidity %u\n", i->uidvalidity);
	if (buf_fits(&text)) {
		op = op_create_record(IMPORTS_TABLE, view_str(i->record.s), buf_view(&edits));
		op_add_message(op, blob_create(buf_view(&text)), 0, 0, NULL, 0);
	}
	buf_finish(&text);
	buf_finish(&edits);
	return op;
}
