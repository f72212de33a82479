#include "replicate/columns.h"

#include "replicate/code.h"

#include "lib/base/banned.h"

#define HEX_LEN ((size_t)2 * GUID_LEN)
/* A field begins with a varint: its length, above these bits. */
#define FIELD_MORE 1u /* a comma and another field follow */
#define FIELD_HEX  2u /* it ends in HEX_LEN more digits, which are among the ids */
#define FIELD_BITS 2u

static uint8_t byte_at(struct view v, size_t at)
{
	return at < v.len ? v.at[at] : 0;
}

static bool ends_in_hex(struct view field)
{
	if (field.len < HEX_LEN)
		return false;
	for (const uint8_t *c = field.at + field.len - HEX_LEN; c < field.at + field.len; c++)
		if (!(*c >= '0' && *c <= '9') && !(*c >= 'a' && *c <= 'f'))
			return false;
	return true;
}

static void split_name(struct view name, struct view previous, struct buf *names, struct buf *ids)
{
	for (bool more = true; more;) {
		const struct view field = view_cut(&name, ','), base = view_cut(&previous, ',');
		const bool has_hex = ends_in_hex(field) && buf_unhex(ids, view_from(field, field.len - HEX_LEN));
		const size_t len = has_hex ? field.len - HEX_LEN : field.len;

		more = name.at != NULL; /* there was a comma */
		code_put_varint(names, len << FIELD_BITS | (has_hex ? FIELD_HEX : 0) | (more ? FIELD_MORE : 0));
		for (size_t i = 0; i < len; i++)
			buf_putc(names, (uint8_t)(field.at[i] - byte_at(base, i)));
	}
}

bool columns_split(struct view trees, struct buf *names, struct buf *ids)
{
	struct view previous = VIEW_NONE;

	while (trees.len) {
		struct view name = view_sub(trees, 0, view_find(trees, 0, 0));

		if (trees.len - name.len < 1 + OID_LEN)
			return false;
		split_name(name, previous, names, ids);
		buf_put(ids, view_sub(trees, name.len + 1, OID_LEN));
		trees = view_from(trees, name.len + 1 + OID_LEN);
		previous = name;
	}
	return buf_fits(names) && buf_fits(ids);
}

static void join_name(struct reader *names, struct reader *ids, struct view previous, struct buf *out)
{
	for (bool more = true; more;) {
		uint64_t head = code_take_varint(names, UINT32_MAX);
		struct view field = code_take_octets(names, (size_t)(head >> FIELD_BITS)),
			    base = view_cut(&previous, ',');

		for (size_t i = 0; i < field.len; i++)
			buf_putc(out, (uint8_t)(field.at[i] + byte_at(base, i)));
		if (head & FIELD_HEX)
			buf_hex(out, code_take_octets(ids, GUID_LEN));
		more = head & FIELD_MORE;
		buf_putc(out, more ? ',' : 0);
	}
}

bool columns_join(struct view names, struct view ids, size_t len, struct buf *out)
{
	struct reader name_column = { .rest = names }, id_column = { .rest = ids };
	struct view previous = VIEW_NONE;
	struct buf trees;
	bool is_whole;

	buf_init(&trees, len);
	(void)buf_reserve(&trees, len); /* so that `previous` never moves */
	while (name_column.rest.len && !id_column.bad && buf_fits(&trees)) {
		size_t start = trees.len;

		join_name(&name_column, &id_column, previous, &trees);
		previous = view_sub(buf_view(&trees), start, trees.len - start - 1);
		buf_put(&trees, code_take_octets(&id_column, OID_LEN));
	}
	is_whole =
		!name_column.bad && !id_column.bad && id_column.rest.len == 0 && buf_fits(&trees) && trees.len == len;
	if (is_whole)
		buf_put(out, buf_view(&trees));
	buf_finish(&trees);
	return is_whole && buf_fits(out);
}
