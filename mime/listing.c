#include "mime/listing.h"

#include "mime/mime.h"
#include "mime/outline.h"
#include "mime/part_lists.h"

#include "lib/base/banned.h"

#define HEAD_LEN 3u

void listing_put(const struct scan *s, struct view preview, struct buf *out)
{
	uint8_t *lists = part_lists_create(s);
	struct buf name;

	buf_putc(out, part_lists_have_attachment(s, lists));
	buf_putc(out, (uint8_t)preview.len);
	buf_putc(out, (uint8_t)(preview.len >> 8));
	buf_put(out, preview);
	buf_init(&name, SIZE_MAX);
	for (size_t i = 0; i < s->n; i++, buf_clear(&name))
		if (part_put_file_name(&s->at[i], &name) && mime_fold(VIEW("utf-8"), buf_view(&name), out) == FAIL_NONE)
			buf_putc(out, '\n');
	buf_finish(&name);
	mem_free(lists);
}

void listing_build(struct view message, struct view summary, struct buf *out)
{
	struct buf preview, whole;
	struct summary opened;
	struct scan s;

	if (summary_open(summary, &opened) != FAIL_NONE)
		return;
	buf_init(&preview, SIZE_MAX);
	buf_init(&whole, SIZE_MAX);
	mime_preview(message, &opened, OUTLINE_PREVIEW_MAX, &preview);
	scan_init(&s, message, SCAN_ALL);
	listing_put(&s, buf_view(&preview), &whole);
	if (whole.len <= LISTING_LEN_MAX)
		buf_put(out, buf_view(&whole));
	scan_finish(&s);
	buf_finish(&whole);
	buf_finish(&preview);
}

bool listing_open(struct view bytes, struct listing *out)
{
	const size_t len = bytes.len >= HEAD_LEN ? bytes.at[1] | (size_t)bytes.at[2] << 8 : 0;

	if (bytes.len < HEAD_LEN + len || bytes.at[0] > 1)
		return false;
	*out = (struct listing){ bytes.at[0], view_sub(bytes, HEAD_LEN, len), view_from(bytes, HEAD_LEN + len) };
	return true;
}
