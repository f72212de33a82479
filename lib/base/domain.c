#include "lib/base/domain.h"

#include "lib/base/buf.h"
#include "lib/base/limits.h"

#include "lib/base/banned.h"

#define LABEL_MAX 63u /* octets; RFC 1035 2.3.4 */

static bool is_let_dig_hyp(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (ascii_is_digit(c)) || c == '-' || c >= 0x80;
}

static bool label_is_valid(struct view label)
{
	for (size_t i = 0; i < label.len; i++)
		if (!is_let_dig_hyp(label.at[i]) || view_steers(view_from(label, i)))
			return false;
	/* The limit applies to the ASCII form (RFC 5890 2.3.2.1). */
	if (label.len == 0 || (label.len > LABEL_MAX && view_is_ascii(label)))
		return false;
	return label.at[0] != '-' && label.at[label.len - 1] != '-';
}

bool domain_is_valid(struct view domain)
{
	if (domain.len == 0 || domain.len > SMTP_DOMAIN_MAX || domain.at[domain.len - 1] == '.' ||
	    !view_is_utf8(domain))
		return false;
	while (domain.len > 0)
		if (!label_is_valid(view_cut(&domain, '.')))
			return false;
	return true;
}

bool domain_is_numeric(struct view domain)
{
	struct view label = VIEW_NONE;
	uint64_t n;

	while (domain.len > 0)
		label = view_cut(&domain, '.');
	return view_decimal(label, UINT32_MAX, &n);
}

bool domain_is_within(struct view name, struct view domain)
{
	const size_t prefix = name.len > domain.len ? name.len - domain.len : 0;

	return domain.len > 0 && view_equal_nocase(view_from(name, prefix), domain) &&
	       (prefix == 0 || name.at[prefix - 1] == '.');
}

struct view domain_normalize(struct view name, struct arena *arena)
{
	uint8_t *lower = arena_alloc(arena, name.len + 1);

	for (size_t i = 0; i < name.len; i++)
		lower[i] = ascii_lower(name.at[i]);
	return view_of(lower, name.len > 0 && lower[name.len - 1] == '.' ? name.len - 1 : name.len);
}

struct view domain_of_address(struct view address, struct view zone, struct arena *arena)
{
	struct view name;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = address.len; i-- > 0;) {
		if (address.len == 4)
			buf_printf(&b, "%u.", address.at[i]);
		else
			buf_printf(&b, "%x.%x.", address.at[i] & 15u, address.at[i] >> 4);
	}
	buf_put(&b, zone);
	name = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return name;
}

struct view domain_reverse_dns(struct view address, struct arena *arena)
{
	return domain_of_address(address, address.len == 4 ? VIEW("in-addr.arpa") : VIEW("ip6.arpa"), arena);
}
