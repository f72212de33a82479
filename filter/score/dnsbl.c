#include "filter/score/dnsbl.h"

#include "lib/base/domain.h"

#include "lib/base/banned.h"

/* Error codes, as a bit pattern of the returned address. */
static const struct {
	const char *domain; /* of the operator; NULL: any list */
	uint32_t mask, value;
} error_codes[] = {
	{ NULL, 0xffffff00, 0x7fffff00 }, /* 127.255.255.x: Spamhaus, Validity */
	{ NULL, 0xffffffff, 0x7f000001 }, /* 127.0.0.1: URIBL, SURBL, and resolvers that block the list */
	{ NULL, 0x000000ff, 0x000000ff }, /* 127.0.0.255: DNSWL; 127.0.1.255: Spamhaus DBL, asked for an address */
	{ "dnswl.org", 0xffffff00,
	  0x7f000a00 }, /* 127.0.10.x: "high trust" for everybody, after 127.0.0.255 was ignored */
	{ "uribl.com", 0x00000001, 0x00000001 }, /* answers are bit masks, and the lowest bit means "blocked" */
	{ "surbl.org", 0x00000001, 0x00000001 },
};

/* An address outside 127/8 comes from a resolver that invents answers, or from the buyer of a dead list's domain. */
static bool is_error_code(struct view zone, const uint8_t a[4])
{
	const uint32_t code = (uint32_t)a[0] << 24 | (uint32_t)a[1] << 16 | (uint32_t)a[2] << 8 | a[3];

	for (size_t i = 0; i < sizeof(error_codes) / sizeof(error_codes[0]); i++)
		if ((code & error_codes[i].mask) == error_codes[i].value &&
		    (!error_codes[i].domain || domain_is_within(zone, view_str(error_codes[i].domain))))
			return true;
	return a[0] != 127;
}

static struct dnsbl_result read_answer(struct view zone, const struct dns_answer *answer)
{
	struct dnsbl_result result = { .outcome = DNSBL_REFUSED };

	if (answer->outcome == DNS_TEMPFAIL || answer->outcome == DNS_BOGUS)
		return (struct dnsbl_result){ .outcome = DNSBL_NO_ANSWER };
	for (size_t i = 0; i < answer->n; i++) {
		memcpy(result.code, answer->at[i].data.at, sizeof(result.code));
		if (is_error_code(zone, result.code))
			return result;
	}
	return (struct dnsbl_result){ .outcome = answer->n > 0 ? DNSBL_LISTED : DNSBL_NOT_LISTED };
}

struct dnsbl_result dnsbl_check(const struct dns_source *dns, struct view client, const struct dnsbl_list *list,
				struct arena *arena, struct score *score)
{
	struct dns_answer answer;
	struct dnsbl_result result;

	dns->ask(dns->ctx, domain_of_address(client, list->zone, arena), DNS_A, arena, &answer);
	result = read_answer(list->zone, &answer);
	if (result.outcome == DNSBL_LISTED)
		score_add(score, arena_copy(arena, dnsbl_public_name(list->zone)), list->tenths);
	return result;
}

/* True if a label may be an access key; `level` is 1 for the top-level domain.  Spamhaus and Abusix put the key at
 * level 5.  For other operators we go by length and digits: hiding a harmless label costs only a shorter name. */
static bool may_be_key(struct view label, size_t level)
{
	bool has_digit = false;

	for (size_t i = 0; i < label.len; i++)
		has_digit = has_digit || ascii_is_digit(label.at[i]);
	if (level == 3)
		return label.len >= (has_digit ? 8 : 12);
	if (level == 4)
		return label.len >= (has_digit ? 5 : 9);
	return level > 4;
}

struct view dnsbl_public_name(struct view zone)
{
	struct view rest = zone, name = zone;
	size_t level = 1;

	for (size_t i = 0; i < zone.len && zone.at[i] != '='; i++)
		level += zone.at[i] == '.';
	for (; level > 0; level--)
		if (may_be_key(view_cut(&rest, '.'), level))
			name = rest;
	return name;
}
