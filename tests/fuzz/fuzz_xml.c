/* Any document is refused or yields a tree, whose content reads the same once it has been written again. */
#include <assert.h>

#include "lib/xml/xml.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static const struct xml_element *read_back(struct buf *document, struct arena *arena)
{
	const struct xml_element *root;

	buf_puts(document, "</x>");
	assert(xml_read(buf_view(document), arena, &root, NULL) == FAIL_NONE);
	buf_clear(document);
	return root;
}

static void assert_same_content(const struct xml_element *a, const struct xml_element *b)
{
	assert(view_equal(a->text, b->text));
	for (a = a->children, b = b->children; a && b; a = a->next, b = b->next) {
		assert(view_equal(xml_local_name(a->name), xml_local_name(b->name)));
		assert_same_content(a, b);
	}
	assert(!a && !b);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	const struct xml_element *root;
	struct arena arena;
	struct buf document;

	arena_init(&arena);
	buf_init(&document, SIZE_MAX);
	buf_puts(&document, "<x>");
	xml_put_text(&document, view_of(octets, len));
	assert(read_back(&document, &arena)->text.len <= len);
	if (len <= XML_NODES_MAX && xml_read(view_of(octets, len), &arena, &root, NULL) == FAIL_NONE) {
		buf_puts(&document, "<x>");
		xml_put_content(&document, root);
		assert_same_content(root, read_back(&document, &arena));
	}
	buf_finish(&document);
	arena_finish(&arena);
	return 0;
}
