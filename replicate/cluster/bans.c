#include "replicate/cluster/bans.h"

#include <stdio.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define HOUR_S      3600
#define SUBJECT_LEN 17u /* prefix length and address */

struct subject {
	uint8_t at[1 + 4 + SUBJECT_LEN];
};

static struct network cut_to(const struct network *n, unsigned bits)
{
	struct network cut = *n;

	if (bits >= n->bits)
		return cut;
	cut.bits = bits;
	for (unsigned i = bits; i < 128; i++)
		cut.at[i / 8] &= (uint8_t)~(0x80u >> i % 8);
	return cut;
}

struct network ban_network(const struct network *client)
{
	return cut_to(client, network_is_ipv4(client) ? 128 : 64);
}

static struct view subject_of(const struct network *n, struct subject *s)
{
	s->at[0] = (uint8_t)n->bits;
	memcpy(s->at + 1, n->at, sizeof(n->at));
	return view_of(s->at, SUBJECT_LEN);
}

/* Bans. ------------------------------------------------------------------------------------------------------------ */

/* Parses a ban.  Its text is the end time in decimal, a space and the cause; a lifted ban ends at 0. */
static bool read_ban(const struct known_fact *fact, struct ban *out)
{
	struct view text = view_of(fact->text, fact->text_len), end = view_cut(&text, ' ');
	uint64_t until;

	if (fact->subject_len != SUBJECT_LEN || fact->subject[0] > 128 || !view_decimal(end, INT64_MAX, &until))
		return false;
	*out = (struct ban){ .network = { .bits = fact->subject[0] }, .until_s = (int64_t)until };
	memcpy(out->network.at, fact->subject + 1, sizeof(out->network.at));
	if (text.len && text.len < sizeof(out->cause))
		memcpy(out->cause, text.at, text.len);
	return true;
}

static bool find_exactly(struct facts *f, const struct network *n, int64_t now_s, struct known_fact *fact,
			 struct ban *out)
{
	struct subject s;

	return facts_find(f, FACT_BAN, subject_of(n, &s), now_s, fact) && read_ban(fact, out);
}

static bool is_spared(struct facts *f, const struct network *n, int64_t now_s)
{
	struct subject s;

	return facts_find(f, FACT_LOGIN, subject_of(n, &s), now_s, NULL);
}

/* True if the ban is in force.  A login, possibly at another node, overrides an automatic ban. */
static bool holds(struct facts *f, const struct ban *ban, int64_t now_s)
{
	return ban->until_s > now_s && (strcmp(ban->cause, BAN_MANUAL) == 0 || !is_spared(f, &ban->network, now_s));
}

static unsigned least_bits(const struct network *n)
{
	return network_is_ipv4(n) ? NETWORK_IPV4_BITS + BAN_IPV4_BITS : BAN_IPV6_BITS;
}

bool bans_find(struct facts *f, const struct network *client, int64_t now_s, struct ban *out)
{
	const struct network whole = ban_network(client);
	struct known_fact fact;
	struct ban ban;

	for (unsigned bits = whole.bits; bits >= least_bits(client); bits--) {
		const struct network n = cut_to(&whole, bits);

		if (!find_exactly(f, &n, now_s, &fact, &ban) || !holds(f, &ban, now_s))
			continue;
		if (out)
			*out = ban;
		return true;
	}
	return false;
}

/* A later update always gets a greater rank, even if the clock has gone backwards. */
static void put_ban(struct facts *f, const struct network *n, int64_t until_s, const char *cause, int64_t now_s)
{
	struct known_fact before = { .rank = 0 };
	struct subject s;
	struct fact fact = { .kind = FACT_BAN, .subject = subject_of(n, &s), .rank = (uint64_t)now_s };
	char text[FACT_TEXT_MAX];

	if (facts_find(f, FACT_BAN, fact.subject, now_s, &before) && before.rank >= fact.rank)
		fact.rank = before.rank + 1;
	fact.text = view_of(text, (size_t)snprintf(text, sizeof(text), "%lld %s", (long long)until_s, cause));
	fact.until_s = (until_s > now_s ? until_s : now_s) + BAN_REMEMBERED_S;
	(void)facts_note(f, &fact, now_s);
}

bool bans_add(struct facts *f, const struct ban *ban, int64_t now_s)
{
	const struct network n = ban_network(&ban->network);

	if (ban->until_s <= now_s || ban->until_s - now_s > BAN_MAX_S || n.bits < least_bits(&n))
		return false;
	put_ban(f, &n, ban->until_s, ban->cause, now_s);
	return true;
}

/* Exempts the network from automatic bans until `until_s`; after a lifted ban, until its counters have expired. */
static void spare(struct facts *f, const struct network *n, int64_t until_s, int64_t now_s)
{
	struct subject s;
	struct fact fact = { .kind = FACT_LOGIN, .subject = subject_of(n, &s), .until_s = until_s };

	(void)facts_note(f, &fact, now_s);
}

bool bans_lift(struct facts *f, const struct network *network, int64_t now_s)
{
	const struct network n = ban_network(network);
	struct known_fact fact;
	struct ban ban;

	if (!find_exactly(f, &n, now_s, &fact, &ban) || !holds(f, &ban, now_s))
		return false;
	put_ban(f, &n, 0, "lifted", now_s);
	spare(f, &n, now_s + 2 * HOUR_S, now_s);
	return true;
}

size_t bans_list(struct facts *f, int64_t now_s, struct ban **out)
{
	struct known_fact *facts;
	size_t n = facts_list(f, FACT_BAN, now_s, &facts), kept = 0;

	*out = mem_array(n + 1, sizeof(**out));
	for (size_t i = 0; i < n; i++)
		if (read_ban(&facts[i], &(*out)[kept]) && holds(f, &(*out)[kept], now_s))
			kept++;
	mem_free(facts);
	return kept;
}

/* Frequent logins are gossiped only once a day. */
void bans_note_login(struct facts *f, const struct network *client, int64_t now_s)
{
	const struct network n = ban_network(client);
	struct known_fact fact;
	struct subject s;

	if (!facts_find(f, FACT_LOGIN, subject_of(&n, &s), now_s, &fact) ||
	    fact.until_s < now_s + BAN_LOGIN_S - BAN_REMEMBERED_S)
		spare(f, &n, now_s + BAN_LOGIN_S, now_s);
}

/* Counts. ---------------------------------------------------------------------------------------------------------- */

static uint64_t count_in(struct facts *f, const struct node_id *me, enum ban_counter what, const struct network *n,
			 unsigned more, int64_t hour, int64_t now_s)
{
	struct subject s, network;
	const uint32_t number = (uint32_t)hour;

	s.at[0] = (uint8_t)what;
	for (unsigned i = 0; i < 4; i++)
		s.at[1 + i] = (uint8_t)(number >> (24 - 8 * i));
	memcpy(s.at + 5, subject_of(n, &network).at, SUBJECT_LEN);
	return facts_count(f, me, view_of(s.at, sizeof(s.at)), more, (hour + 2) * HOUR_S, now_s);
}

/* Approximates a sliding window: the previous hour's count fades linearly during the current hour. */
uint64_t bans_count(struct facts *f, const struct node_id *me, enum ban_counter what, const struct network *client,
		    unsigned n, int64_t now_s)
{
	const struct network network = ban_network(client);
	const int64_t hour = now_s / HOUR_S;
	const uint64_t before = count_in(f, me, what, &network, 0, hour - 1, now_s);

	return count_in(f, me, what, &network, n, hour, now_s) + before * (uint64_t)(HOUR_S - now_s % HOUR_S) / HOUR_S;
}

/* Protects large providers, which send much wanted mail and some that is refused. */
static bool is_mostly_refused(struct facts *f, const struct node_id *me, const struct network *client, uint64_t refused,
			      int64_t now_s)
{
	return refused > BAN_GOOD_SHARE * bans_count(f, me, BAN_COUNTER_MESSAGES, client, 0, now_s);
}

bool bans_note(struct facts *f, const struct node_id *me, enum ban_counter what, const struct network *client,
	       unsigned max, int64_t now_s, struct ban *out)
{
	const struct network n = ban_network(client);
	const uint64_t count = max > 0 ? bans_count(f, me, what, &n, 1, now_s) : 0;
	struct known_fact fact;
	struct ban ban;
	bool again;

	if (max == 0 || count < max || is_spared(f, &n, now_s) ||
	    (what == BAN_COUNTER_REFUSED && !is_mostly_refused(f, me, &n, count, now_s)))
		return false;
	again = find_exactly(f, &n, now_s, &fact, &ban);
	if (again && ban.until_s > now_s)
		return false; /* the connection predates the ban */
	again = again && ban.until_s > 0;
	*out = (struct ban){ .network = n, .until_s = now_s + (again ? BAN_AGAIN_S : BAN_FIRST_S) };
	(void)snprintf(out->cause, sizeof(out->cause), "%s",
		       what == BAN_COUNTER_PASSWORDS ? BAN_PASSWORDS : BAN_RECIPIENTS);
	return bans_add(f, out, now_s);
}
