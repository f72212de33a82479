/* The input is a typed query, an LF and a text.  In a query that parses, operators have operands, which follow them;
 * and its patterns can be run on any text. */
#include <assert.h>

#include "search/syntax.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define TEXT_MAX 512u /* bytes: keeps the costliest patterns quick */

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct view text = view_of(octets, len);
	struct typed_query typed;
	struct failure why;
	const enum fail f = typed_query_init(&typed, view_cut(&text, '\n'), VIEW("ada@example.org"), &why);

	for (unsigned i = 0; f == FAIL_NONE && i < typed.query.n; i++) {
		const struct query_node *node = &typed.query.nodes[i];

		assert((node->op <= QUERY_NOT) == (node->first > i));
		if (node->pattern)
			(void)pattern_matches(&typed.query.work, node->pattern, view_sub(text, 0, TEXT_MAX));
	}
	typed_query_finish(&typed);
	return 0;
}
