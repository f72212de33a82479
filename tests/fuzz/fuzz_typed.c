/* Short text as a user types it, through every parser of such text: times, sizes, durations, networks, host names,
 * addresses, names, passwords, and the encodings of text files.  Normal forms are stable. */
#include "lib/base/domain.h"
#include "lib/base/network.h"
#include "lib/base/parse_time.h"
#include "lib/base/rfc3339.h"
#include "lib/base/text.h"
#include "lib/base/user_input.h"
#include "lib/net/dns.h"
#include "lib/net/host_port.h"
#include "mailbox/address.h"
#include "mailbox/alias_rule.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define AMOUNT_MAX (UINT64_C(1) << 40)

static void check_amounts(struct view text)
{
	struct failure why;
	uint64_t size;
	int64_t s;

	assert(parse_time(text, FUZZ_NOW_S, &s, &why) != FAIL_NONE || s <= FUZZ_NOW_S + 86400);
	assert(!user_input_size(text, AMOUNT_MAX, &size) || size <= AMOUNT_MAX);
	assert(!user_input_duration(text, 60, AMOUNT_MAX, &s) || (s >= 0 && (uint64_t)s <= AMOUNT_MAX));
}

static void check_timestamp(struct view text)
{
	int64_t s, again;

	for (enum rfc3339_syntax syntax = RFC3339_STRICT; syntax <= RFC3339_ISO8601; syntax++)
		if (rfc3339_parse(text, syntax, &s, NULL) && s >= 0 && s <= UINT32_MAX)
			assert(rfc3339_parse(view_str(rfc3339_format(s).s), syntax, &again, NULL) && again == s);
}

static void check_network(struct view text, struct buf *out)
{
	struct network n, again;

	if (!network_read(text, &n))
		return;
	buf_clear(out);
	network_put(out, &n);
	assert(network_read(buf_view(out), &again) && n.bits == again.bits &&
	       memcmp(n.at, again.at, sizeof(n.at)) == 0);
}

static void check_names(struct view text, struct arena *arena)
{
	char host[HOST_PORT_MAX + 1], port[6];
	struct host_port endpoint;
	struct address address;
	struct failure why;

	if (host_port_read(text, &endpoint, &why) == FAIL_NONE) {
		host_port_split(&endpoint, host, port);
		assert(host[0] && port[0]);
	}
	assert(!domain_is_valid(text) || fuzz_is_line(text));
	(void)dns_ascii_name(text, arena);
	(void)!address_read(text, arena, &address, &why);
	assert(view_is_utf8(typed_name(typed_trim(text), arena)) || !view_is_utf8(text));
}

static void check_alias_action(struct view text, struct arena *arena)
{
	struct view stored;

	if (alias_action_of(text) != ALIAS_DELIVERS && alias_action_read(text, arena, &stored, NULL) == FAIL_NONE)
		assert(fuzz_is_line(stored) && alias_action_of(stored) == alias_action_of(text));
}

static void check_encodings(struct view text, struct buf *out)
{
	struct failure why;

	buf_clear(out);
	typed_password(text, out);
	assert(view_is_utf8(buf_view(out)) || !view_is_utf8(text));
	buf_clear(out);
	buf_put(out, text);
	if (text_decode(out, TEXT_KEEP_BYTES, &why) == FAIL_NONE)
		assert(view_find(buf_view(out), 0, '\r') == out->len);
	for (enum text_legacy legacy = TEXT_BY_CHARACTER; legacy <= TEXT_AS_A_WHOLE; legacy++) {
		buf_clear(out);
		buf_put(out, text);
		(void)text_convert(out, legacy);
		assert(view_is_utf8(buf_view(out)));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	const struct view text = view_of(data, len);
	struct arena arena;
	struct buf out;

	arena_init(&arena);
	buf_init(&out, SIZE_MAX);
	check_amounts(text);
	check_timestamp(text);
	check_network(text, &out);
	check_names(text, &arena);
	check_alias_action(text, &arena);
	check_encodings(text, &out);
	buf_finish(&out);
	arena_finish(&arena);
	return 0;
}
