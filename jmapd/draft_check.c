#include "jmapd/draft.h"

#include "base/banned.h"

/* Fields. ---------------------------------------------------------------------------------------------------------- */

/* Of these the client may give one form: the property, or the field. */
static const char *const fields[][2] = {
	{ "from", "From" },
	{ "sender", "Sender" },
	{ "replyTo", "Reply-To" },
	{ "to", "To" },
	{ "cc", "Cc" },
	{ "bcc", "Bcc" },
	{ "subject", "Subject" },
	{ "sentAt", "Date" },
	{ "messageId", "Message-ID" },
	{ "inReplyTo", "In-Reply-To" },
	{ "references", "References" },
};

static bool is_field_name(struct view name)
{
	for (size_t i = 0; i < name.len; i++)
		if (name.at[i] <= ' ' || name.at[i] >= 0x7f)
			return false;
	return name.len > 0;
}

static const char *check_field(const json_t *asked, struct view name)
{
	if (!is_field_name(name))
		return "there is a header field without a name that it can have";
	if (view_starts_nocase(name, VIEW("Content-")) || view_equal_nocase(name, VIEW("MIME-Version")))
		return "what a part is follows from its properties, not from header fields";
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		if (view_equal_nocase(name, view_str(fields[i][1])) && json_object_get(asked, fields[i][0]))
			return "a header field is given twice";
	return NULL;
}

/* *property: the one that is wrong. */
static const char *check_fields(const json_t *asked, const char **property)
{
	const char *key, *wrong = NULL;
	json_t *value;

	json_object_foreach((json_t *)asked, key, value)
	{
		struct view rest = view_str(key);

		if (wrong || !view_equal(view_cut(&rest, ':'), VIEW("header")) || !rest.at)
			continue;
		wrong = check_field(asked, view_cut(&rest, ':'));
		*property = wrong ? key : *property;
	}
	return wrong;
}

/* Parts. ----------------------------------------------------------------------------------------------------------- */

static const char *check_part(const json_t *part, int depth)
{
	const json_t *inside = json_object_get(part, "subParts"), *one;
	const char *wrong = NULL;
	size_t i;

	if (!json_is_object(part) || depth > 20)
		return "a part is an object, and not too deep";
	if (json_object_get(part, "headers"))
		return "headers cannot be set, only header:Name";
	if (json_is_string(json_object_get(part, "partId")) &&
	    (json_is_string(json_object_get(part, "blobId")) || json_is_integer(json_object_get(part, "size")) ||
	     json_is_string(json_object_get(part, "charset"))))
		return "a part with a partId has no blobId, size or charset";
	json_array_foreach(inside, i, one) if (!wrong) wrong = check_part(one, depth + 1);
	return wrong ? wrong : check_fields(part, &(const char *){ NULL });
}

/* `type`: the one part must have it; NULL: there may be several of any. */
static const char *check_list(const json_t *list, const char *type)
{
	const char *wrong = NULL;
	const json_t *one;
	size_t i;

	if (!list || json_is_null(list))
		return NULL;
	if (!json_is_array(list) || (type && json_array_size(list) != 1))
		return "textBody and htmlBody have one part each";
	json_array_foreach(list, i, one)
	{
		const struct view its = text_of_json(json_object_get(one, "type"));

		if (type && its.at && !view_equal_nocase(its, view_str(type)))
			return "textBody is text/plain, and htmlBody text/html";
		wrong = wrong ? wrong : check_part(one, 0);
	}
	return wrong;
}

static const char *check_values(const json_t *values)
{
	const char *key;
	json_t *one;

	json_object_foreach(
		(json_t *)values, key,
		one) if (json_is_true(json_object_get(one, "isEncodingProblem")) ||
			 json_is_true(json_object_get(
				 one, "isTruncated"))) return "a text is whole, and without an encoding problem";
	return NULL;
}

static const char *check(const json_t *asked, const char **property)
{
	static const char *const lists[][2] = { { "textBody", "text/plain" },
						{ "htmlBody", "text/html" },
						{ "attachments", NULL } };
	const json_t *structure = json_object_get(asked, "bodyStructure");
	const char *wrong = check_fields(asked, property);

	for (size_t i = 0; !wrong && i < sizeof(lists) / sizeof(lists[0]); i++) {
		const json_t *list = json_object_get(asked, lists[i][0]);

		*property = lists[i][0];
		wrong = structure && list ? "parts are given by bodyStructure, or by textBody, htmlBody and attachments"
					  : check_list(list, lists[i][1]);
	}
	if (!wrong && structure) {
		*property = "bodyStructure";
		wrong = check_part(structure, 0);
	}
	if (!wrong && json_object_get(asked, "headers")) {
		*property = "headers";
		wrong = "headers cannot be set, only header:Name";
	}
	if (wrong)
		return wrong;
	*property = "bodyValues";
	return check_values(json_object_get(asked, "bodyValues"));
}

json_t *draft_check(const json_t *asked)
{
	const char *property = NULL, *wrong = check(asked, &property);

	return wrong ? invalid_property(property, wrong) : NULL;
}
