#include "davd/text_match.h"

#include "mime/accents.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

#define TEXT_MAX 1000u /* bytes that are searched for; ours */

/* Text that is not UTF-8 is folded as ASCII.  A search for a part of a text also ignores accents, as that of mail does.
 */
static void fold(const struct text_match *m, struct view text, struct buf *out)
{
	if (m->collation == COLLATION_UNICODE && mime_fold(VIEW("utf-8"), text, out) == FAIL_NONE) {
		if (m->type != MATCH_EQUALS)
			(void)accents_strip(out);
		return;
	}
	buf_put(out, text);
	for (size_t i = 0; i < out->len && m->collation != COLLATION_OCTET; i++)
		out->at[i] = ascii_lower(out->at[i]);
}

/* Returns the index of an attribute's value in `names`; `usual` if it is absent, and -1 if it is another. */
static int read_choice(const struct xml_element *e, const char *attribute, const char *const *names, int usual)
{
	const struct view value = xml_attribute(e, attribute);

	if (!value.at || view_equal(value, VIEW("default")))
		return usual;
	for (int i = 0; names[i]; i++)
		if (view_equal(value, view_str(names[i])))
			return i;
	return -1;
}

enum fail text_match_read(struct dav_call *call, const struct xml_element *e, struct text_match *out)
{
	static const char *const collations[] = { "i;octet", "i;ascii-casemap", "i;unicode-casemap", NULL };
	static const char *const types[] = { "contains", "equals", "starts-with", "ends-with", NULL };
	const bool is_caldav = xml_is(e, CALDAV("text-match"));
	const int collation = read_choice(e, "collation", collations, is_caldav ? COLLATION_ASCII : COLLATION_UNICODE);
	const int type = read_choice(e, "match-type", types, MATCH_CONTAINS);
	struct buf folded;

	if (collation < 0)
		return dav_refuse(call, 403, is_caldav ? "<c:supported-collation/>" : "<a:supported-collation/>",
				  "the collation must be i;octet, i;ascii-casemap or i;unicode-casemap");
	if (type < 0)
		return dav_refuse(call, 400, NULL, "match-type must be contains, equals, starts-with or ends-with");
	if (e->text.len > TEXT_MAX)
		return dav_refuse(call, 400, NULL, "the text to search for is longer than %u bytes", TEXT_MAX);
	*out = (struct text_match){ collation, type, view_equal(xml_attribute(e, "negate-condition"), VIEW("yes")) };
	buf_init(&folded, SIZE_MAX);
	fold(out, e->text, &folded);
	out->folded = arena_copy(&call->arena, buf_view(&folded));
	buf_finish(&folded);
	return FAIL_NONE;
}

static bool compare(const struct text_match *m, struct view text)
{
	switch (m->type) {
	case MATCH_CONTAINS:
		return m->folded.len == 0 || view_search(text, 0, m->folded) != SIZE_MAX;
	case MATCH_STARTS:
		return view_starts(text, m->folded);
	case MATCH_ENDS:
		return text.len >= m->folded.len && view_equal(view_from(text, text.len - m->folded.len), m->folded);
	case MATCH_EQUALS:
		break;
	}
	return view_equal(text, m->folded);
}

bool text_match_test(const struct text_match *m, struct view text)
{
	struct buf folded;
	bool is_found;

	buf_init(&folded, SIZE_MAX);
	fold(m, text, &folded);
	is_found = compare(m, buf_view(&folded));
	buf_finish(&folded);
	return is_found != m->is_negated;
}
