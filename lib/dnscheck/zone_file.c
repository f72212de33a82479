#include "lib/dnscheck/zone_file.h"

#include "lib/base/domain.h"

#include "lib/base/banned.h"

#define STRING_MAX 255u /* octets of one character-string; RFC 1035 3.3.14 */

static void put_string(struct buf *out, struct view text)
{
	buf_putc(out, '"');
	for (size_t i = 0; i < text.len; i++) {
		uint8_t c = text.at[i];

		if (c < ' ' || c > '~')
			buf_printf(out, "\\%03u", c);
		else if (c == '"' || c == '\\')
			buf_printf(out, "\\%c", c);
		else
			buf_putc(out, c);
	}
	buf_putc(out, '"');
}

void zone_file_put_strings(struct buf *out, struct view text)
{
	put_string(out, view_sub(text, 0, STRING_MAX));
	for (size_t at = STRING_MAX; at < text.len; at += STRING_MAX) {
		buf_putc(out, ' ');
		put_string(out, view_sub(text, at, STRING_MAX));
	}
}

/* True if the value of this record type ends with a domain name. */
static bool ends_in_name(const char *type)
{
	static const char *const types[] = { "MX", "CNAME", "PTR", "SRV" };

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (strcmp(type, types[i]) == 0)
			return true;
	return false;
}

void zone_file_put_record(struct buf *out, struct view name, const char *type, struct view value)
{
	buf_printf(out, "%.*s. %s ", VIEW_FMT(name), type);
	if (strcmp(type, "TXT") == 0)
		zone_file_put_strings(out, value);
	else
		buf_printf(out, "%.*s%s", VIEW_FMT(value),
			   ends_in_name(type) && value.at[value.len - 1] != '.' ? "." : "");
	buf_putc(out, '\n');
}

/* Appends comment text, replacing control characters so that DNS data cannot break the line. */
static void put_text(struct buf *out, struct view text)
{
	for (size_t i = 0; i < text.len; i++)
		buf_putc(out, text.at[i] < ' ' || text.at[i] == 0x7f ? '?' : text.at[i]);
	buf_putc(out, '\n');
}

static void put_comment(struct buf *out, struct view text)
{
	buf_puts(out, "; ");
	put_text(out, text);
}

void zone_file_put(struct buf *out, struct view domain, const struct zone_entry *e)
{
	buf_printf(out, "; for the zone of %.*s, which has SOA and NS records already\n", VIEW_FMT(domain));
	for (; e; e = e->next) {
		buf_putc(out, '\n');
		put_comment(out, view_str(e->purpose));
		if (e->note.len > 0)
			put_comment(out, e->note);
		if (e->state == ZONE_DIFFERS && e->found.len > 0) {
			buf_puts(out, "; replaces: ");
			put_text(out, e->found);
		}
		if (e->value.len == 0) {
			buf_printf(out, "; %.*s. %s …\n", VIEW_FMT(e->name), e->type);
			continue;
		}
		if (e->state == ZONE_STALE)
			buf_puts(out, "; remove: ");
		else if (e->only_advice || !domain_is_within(e->name, domain))
			buf_puts(out, "; ");
		zone_file_put_record(out, e->name, e->type, e->value);
	}
}
