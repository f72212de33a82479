#include "mime/header_digest.h"

#include "mime/field.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

#define HASH_LEN sizeof(uint16_t)

/* The list may change without a new version of the cache. */
static const struct view usual[] = { VIEW("From"),
				     VIEW("To"),
				     VIEW("Cc"),
				     VIEW("Bcc"),
				     VIEW("Subject"),
				     VIEW("Date"),
				     VIEW("Message-ID"),
				     VIEW("References"),
				     VIEW("In-Reply-To"),
				     VIEW("Reply-To"),
				     VIEW("Sender"),
				     VIEW("Content-Type"),
				     VIEW("Content-Description"),
				     VIEW("Priority"),
				     VIEW("X-Priority"),
				     VIEW("Importance"),
				     VIEW("Newsgroups"),
				     VIEW("List-Id"),
				     VIEW("List-Post"),
				     VIEW("List-Unsubscribe"),
				     VIEW("Disposition-Notification-To"),
				     VIEW("Lines"),
				     VIEW("X-Label"),
				     VIEW("X-Original-To"),
				     VIEW("X-Uniform-Type-Identifier"),
				     VIEW("X-Universally-Unique-Identifier") };

static bool is_usual(struct view name)
{
	for (size_t i = 0; i < sizeof(usual) / sizeof(*usual); i++)
		if (name.len == usual[i].len && view_equal_nocase(name, usual[i]))
			return true;
	return false;
}

static uint16_t hash_of(struct view name)
{
	uint32_t hash = 0;

	for (size_t i = 0; i < name.len; i++)
		hash = (hash ^ ascii_lower(name.at[i])) * 0x9e3779b1u;
	return (uint16_t)(hash >> 16);
}

static bool has_hash(struct view hashes, uint16_t hash)
{
	for (size_t at = 0; at < hashes.len; at += HASH_LEN)
		if (memcmp(hashes.at + at, &hash, HASH_LEN) == 0)
			return true;
	return false;
}

static void put_digest(struct view header, struct buf *out)
{
	struct buf hashes, kept;
	struct field f;
	size_t at = 0;

	buf_init(&hashes, UINT8_MAX * HASH_LEN);
	buf_init(&kept, out->max);
	while (field_next(header, &at, &f)) {
		const uint16_t hash = hash_of(f.name);

		if (is_usual(f.name))
			buf_put(&kept, f.whole);
		else if (!has_hash(buf_view(&hashes), hash))
			buf_put(&hashes, view_of(&hash, HASH_LEN));
	}
	buf_putc(out, (uint8_t)(hashes.len / HASH_LEN));
	buf_put(out, buf_view(&hashes));
	buf_put(out, buf_view(&kept));
	buf_put(out, view_from(header, at));
	if (!buf_fits(&hashes) || !buf_fits(&kept) || !buf_fits(out))
		buf_clear(out);
	buf_finish(&kept);
	buf_finish(&hashes);
}

void header_digest_build(struct view message, struct view summary, struct buf *out)
{
	struct summary s;

	if (summary_open(summary, &s) == FAIL_NONE)
		put_digest(view_sub(message, 0, s.header_len), out);
}

bool header_digest_covers(struct view digest, const struct view *names, size_t n, struct view *out)
{
	struct view hashes;

	if (digest.len == 0 || digest.at[0] * HASH_LEN >= digest.len)
		return false;
	hashes = view_sub(digest, 1, digest.at[0] * HASH_LEN);
	for (size_t i = 0; i < n; i++)
		if (has_hash(hashes, hash_of(names[i])))
			return false;
	*out = view_from(digest, 1 + hashes.len);
	return true;
}
