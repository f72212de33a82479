#include "node/delivery/inbound_dedup.h"

#include <inttypes.h>
#include <xxhash.h>

#include "mime/date.h"
#include "mime/field.h"

#include "lib/base/banned.h"

#define LATE_S 10 /* ours: most mail is passed on sooner, and servers wait longer before they retry */

/* Returns the time after the last semicolon of the next Received field (RFC 5321 4.4); INT64_MIN if there is none. */
static int64_t time_received(struct view message, size_t *at)
{
	struct field f;

	while (field_next(message, at, &f)) {
		size_t end = f.value.len;

		if (!view_equal_nocase(f.name, VIEW("Received")))
			continue;
		while (end > 0 && f.value.at[end - 1] != ';')
			end--;
		return end > 0 ? date_instant(view_from(f.value, end)) : INT64_MIN;
	}
	return INT64_MIN;
}

/* The hash need not be cryptographic: an attacker cannot know a message's Received field before it is sent. */
void inbound_dedup_identify(struct smtp_delivery *d, int64_t now_s, struct retry_id *id)
{
	struct view message = view_from(view_of(d->message->at, d->message->len), d->added_len);
	size_t at = 0;
	int64_t received_s = time_received(message, &at);
	XXH128_hash_t sum;

	if (received_s < now_s - INBOUND_DEDUP_S || received_s > now_s + INBOUND_DEDUP_S)
		return;
	sum = XXH3_128bits_withSeed(message.at, message.len, XXH3_64bits(d->reverse_path.at, d->reverse_path.len));
	(void)snprintf(id->s, sizeof(id->s), "%016" PRIx64 "%016" PRIx64, (uint64_t)sum.high64, (uint64_t)sum.low64);
	d->lasting_id = view_str(id->s);
}

bool inbound_dedup_is_late(const struct smtp_delivery *d, int64_t now_s)
{
	const struct view message = view_of(d->message->at, d->message->len);
	size_t at = 0;
	const int64_t here_s = time_received(message, &at), before_s = time_received(message, &at);

	return (before_s != INT64_MIN ? before_s : here_s) <= now_s - LATE_S;
}
