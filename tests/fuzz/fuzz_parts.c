/* Messages in parts.  The input is used twice: as a message, which must come back from its pieces byte for byte, and as
 * a tree of pieces that a peer wrote, which must be refused or read consistently.  It also serves for sender labels. */
#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/seal/sender_label.h"
#include "mime/pieces.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define CONTENT_MAX (1u << 20) /* bytes */

static const struct oid root = { { 0 } };

/* `root` is the tree.  Other ids are the pieces of `parts`, or else as many bytes of the tree as their first byte says.
 */
struct objects {
	struct source source; /* first: it is cast back */
	struct view tree;
	const struct parts *parts;
};

static struct view find_blob(const struct objects *o, const struct oid *id)
{
	size_t i = 0;

	if (!o->parts)
		return view_sub(o->tree, 0, id->at[0]);
	while (!oid_equal(&o->parts->pieces[i]->id, id))
		i++;
	return view_of(o->parts->pieces[i]->at, o->parts->pieces[i]->len);
}

static enum fail read_object(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	const struct objects *o = (struct objects *)s;

	*type = oid_equal(id, &root) ? OBJECT_TREE : OBJECT_BLOB;
	buf_put(out, *type == OBJECT_TREE ? o->tree : find_blob(o, id));
	return buf_fits(out) ? FAIL_NONE : fail_with(why, FAIL_REFUSED, "the object is too long");
}

static void check_range(struct objects *o, struct view message, size_t at, size_t len)
{
	struct buf range;

	buf_init(&range, OBJECT_LEN_MAX);
	assert(content_read_range(&o->source, &root, at, len, &range, NULL) == FAIL_NONE);
	assert(view_equal(buf_view(&range), view_sub(message, at, len)));
	buf_finish(&range);
}

static void check_ranges(struct objects *o, struct view message)
{
	for (size_t at = 0; at <= message.len + 1; at += 1 + message.len / 7)
		check_range(o, message, at, 1 + at % 101);
	check_range(o, message, message.len / 2, SIZE_MAX);
}

static void check_as_message(struct view input)
{
	struct parts *parts = pieces_cut_from(input, 1 + input.len % 16);
	struct objects o = { .source.read = read_object, .parts = parts };

	if (!parts)
		return;
	o.tree = buf_view(&parts->tree);
	check_range(&o, input, 0, SIZE_MAX);
	check_ranges(&o, input);
	parts_unref(&parts);
}

static void check_as_tree(struct view input)
{
	struct objects o = { .source.read = read_object, .tree = input };
	struct buf message;

	buf_init(&message, CONTENT_MAX);
	if (content_read(&o.source, &root, &message, NULL) == FAIL_NONE)
		check_ranges(&o, buf_view(&message));
	else
		assert(message.len == 0);
	buf_finish(&message);
}

/* The input is a piece with any header, and a message whose label must give back its first line or nothing. */
static void check_labels(struct view input)
{
	static const struct age_key key = { { 1 } };
	struct sender_label label;
	struct buf piece, line;

	buf_init(&piece, SIZE_MAX);
	buf_init(&line, SIZE_MAX);
	assert(!sender_label_find(input, &label) || !sender_label_open(&label, &key, &line));
	buf_puts(&piece, "-> ");
	sender_label_put(input, &key, rng_system(), &piece);
	assert(sender_label_find(buf_view(&piece), &label) && sender_label_open(&label, &key, &line));
	assert(view_trim(buf_view(&line)).len == 0 || view_starts(input, view_trim(buf_view(&line))));
	buf_finish(&line);
	buf_finish(&piece);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	check_as_message(view_of(data, len));
	check_as_tree(view_of(data, len));
	check_labels(view_of(data, len));
	return 0;
}
