#include "lib/base/network.h"

#include <arpa/inet.h>

#include "lib/base/banned.h"

static const uint8_t ipv4[12] = { [10] = 0xff, [11] = 0xff };

bool network_is_ipv4(const struct network *n)
{
	return n->bits >= NETWORK_IPV4_BITS && memcmp(n->at, ipv4, sizeof(ipv4)) == 0;
}

/* True if the first `bits` are equal. */
static bool is_same(const uint8_t a[16], const uint8_t b[16], unsigned bits)
{
	unsigned whole = bits / 8, rest = bits % 8;

	return memcmp(a, b, whole) == 0 && (rest == 0 || (a[whole] ^ b[whole]) >> (8 - rest) == 0);
}

bool network_overlaps(const struct network *a, const struct network *b)
{
	return is_same(a->at, b->at, a->bits < b->bits ? a->bits : b->bits);
}

static bool read_address(struct view text, uint8_t at[16], unsigned *first_bits)
{
	char copy[INET6_ADDRSTRLEN];

	if (text.len >= sizeof(copy) || view_find(text, 0, '\0') < text.len)
		return false;
	if (text.len > 0)
		memcpy(copy, text.at, text.len);
	copy[text.len] = '\0';
	*first_bits = 0;
	if (inet_pton(AF_INET6, copy, at) == 1)
		return true;
	memcpy(at, ipv4, sizeof(ipv4));
	*first_bits = NETWORK_IPV4_BITS;
	return inet_pton(AF_INET, copy, at + sizeof(ipv4)) == 1;
}

bool network_read(struct view text, struct network *out)
{
	struct view bits = text, address = view_cut(&bits, '/');
	uint64_t n = 0;
	unsigned first;

	if (!read_address(address, out->at, &first) || (bits.at && !view_decimal(bits, 128 - first, &n)))
		return false;
	out->bits = bits.at ? first + (unsigned)n : 128;
	for (unsigned i = out->bits; i < 128; i++)
		out->at[i / 8] &= (uint8_t)~(0x80u >> i % 8);
	return true;
}

void network_put(struct buf *out, const struct network *n)
{
	bool is_ipv4 = network_is_ipv4(n);
	char text[INET6_ADDRSTRLEN];

	if (inet_ntop(is_ipv4 ? AF_INET : AF_INET6, is_ipv4 ? n->at + sizeof(ipv4) : n->at, text, sizeof(text)))
		buf_puts(out, text);
	if (n->bits < 128)
		buf_printf(out, "/%u", is_ipv4 ? n->bits - NETWORK_IPV4_BITS : n->bits);
}

bool network_has_loopback(const struct network *n)
{
	static const struct network four = { { [10] = 0xff, 0xff, 127 }, NETWORK_IPV4_BITS + 8 };
	static const struct network six = { { [15] = 1 }, 128 };

	return network_overlaps(n, &four) || network_overlaps(n, &six);
}
