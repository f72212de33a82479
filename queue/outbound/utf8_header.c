#include "queue/outbound/utf8_header.h"

#include "mime/field.h"

#include "lib/base/banned.h"

static bool has_addresses(struct view name)
{
	static const char *const names[] = { "From", "Sender", "Reply-To", "To", "Cc" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (view_equal_nocase(name, view_str(names[i])))
			return true;
	return false;
}

static bool has_utf8_local_part(struct view value)
{
	bool utf8 = false; /* since the last byte that cannot occur in a local part */

	for (size_t i = 0; i < value.len; i++) {
		uint8_t c = value.at[i];

		if (c == '@' && utf8)
			return true;
		utf8 = c > ' ' && !strchr("<>()[],;:\"@", c) && (utf8 || c >= 0x80);
	}
	return false;
}

bool utf8_header_is_needed(struct view message)
{
	struct field f;
	size_t at = 0;

	while (field_next(message, &at, &f))
		if (has_addresses(f.name) && has_utf8_local_part(f.value))
			return true;
	return false;
}
