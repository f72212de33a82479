/* lib/age/key_text.c - the text form of keys, "age1…" and "AGE-SECRET-KEY-1…" (age.h). */
#include <openssl/crypto.h>

#include "lib/age/age.h"

#include "lib/base/banned.h"

/* Bech32 (BIP 173): five bits per character, and a six-character checksum that detects typos. */
static const char letters[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

static uint32_t sum_on(uint32_t sum, unsigned value)
{
	static const uint32_t terms[] = { 0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3 };
	uint32_t top = sum >> 25;

	sum = (sum & 0x1ffffff) << 5 ^ value;
	for (unsigned i = 0; i < 5; i++)
		if (top >> i & 1)
			sum ^= terms[i];
	return sum;
}

static uint32_t sum_of_kind(struct view kind)
{
	uint32_t sum = 1;

	for (size_t i = 0; i < kind.len; i++)
		sum = sum_on(sum, kind.at[i] >> 5);
	sum = sum_on(sum, 0);
	for (size_t i = 0; i < kind.len; i++)
		sum = sum_on(sum, kind.at[i] & 31);
	return sum;
}

/* `kind` is the Bech32 prefix, in lower case. */
static void put_key(struct view kind, const struct age_key *key, struct buf *out)
{
	uint32_t sum = sum_of_kind(kind), bits = 0;
	unsigned held = 0;

	buf_put(out, kind);
	buf_putc(out, '1');
	for (size_t i = 0; i < AGE_KEY_LEN || held > 0;) {
		unsigned value;

		if (held < 5 && i < AGE_KEY_LEN) {
			bits = bits << 8 | key->at[i++];
			held += 8;
		} else if (held < 5) {
			bits <<= 5 - held;
			held = 5;
		}
		held -= 5;
		value = bits >> held & 31;
		sum = sum_on(sum, value);
		buf_putc(out, (uint8_t)letters[value]);
	}
	for (unsigned i = 0; i < 6; i++)
		sum = sum_on(sum, 0);
	for (unsigned i = 0; i < 6; i++)
		buf_putc(out, (uint8_t)letters[(sum ^ 1) >> 5 * (5 - i) & 31]);
}

#define PUBLIC_KIND VIEW("age")
#define SECRET_KIND VIEW("age-secret-key-")

void age_put_public(const struct age_key *key, struct buf *out)
{
	put_key(PUBLIC_KIND, key, out);
}

void age_put_secret(const struct age_key *key, struct buf *out)
{
	size_t from = out->len;

	put_key(SECRET_KIND, key, out);
	for (size_t i = from; i < out->len; i++)
		out->at[i] = ascii_upper(out->at[i]);
}

/* Decodes a key's characters, without verifying the checksum. */
static bool read_letters(struct view text, struct age_key *out)
{
	uint32_t bits = 0;
	unsigned held = 0;
	size_t n = 0;

	for (size_t i = 0; i < text.len; i++) {
		const char *letter = text.at[i] ? strchr(letters, ascii_lower(text.at[i])) : NULL;

		if (!letter)
			return false;
		bits = bits << 5 | (uint32_t)(letter - letters);
		held += 5;
		if (held < 8 || n == AGE_KEY_LEN)
			continue;
		held -= 8;
		out->at[n++] = (uint8_t)(bits >> held);
	}
	return n == AGE_KEY_LEN;
}

/* Decodes a key, and verifies its checksum by re-encoding it and comparing the text. */
static bool read_key(struct view kind, struct view word, struct age_key *out)
{
	struct age_key key;
	struct buf again;
	bool good;

	buf_init(&again, AGE_SECRET_LEN);
	good = view_starts_nocase(word, kind) && word.len > kind.len + 7 &&
	       read_letters(view_sub(word, kind.len + 1, word.len - kind.len - 7), &key);
	if (good) {
		put_key(kind, &key, &again);
		good = buf_fits(&again) && view_equal_nocase(buf_view(&again), word);
	}
	if (good)
		*out = key;
	age_forget(&key);
	if (again.at)
		OPENSSL_cleanse(again.at, again.room);
	buf_finish(&again);
	return good;
}

/* Returns the first line that is neither blank nor a comment. */
static struct view find_word(struct view text)
{
	while (text.len > 0) {
		struct view line = view_cut(&text, '\n');

		if (line.len > 0 && line.at[line.len - 1] == '\r')
			line.len--;
		line = view_trim(line);
		if (line.len > 0 && line.at[0] != '#')
			return line;
	}
	return VIEW_NONE;
}

/* True if X25519 with this point always gives zero (RFC 7748 6.1).  A table is much cheaper than trying it. */
static bool has_low_order(struct age_key point)
{
	static const char *const points[] = {
		"0000000000000000000000000000000000000000000000000000000000000000",
		"0100000000000000000000000000000000000000000000000000000000000000",
		"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
		"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
		"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
		"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* 0 and 1, not reduced */
		"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	};
	bool found = false;
	struct buf hex;

	point.at[AGE_KEY_LEN - 1] &= 0x7f; /* RFC 7748 5 */
	buf_init(&hex, SIZE_MAX);
	buf_hex(&hex, view_of(point.at, AGE_KEY_LEN));
	for (size_t i = 0; i < sizeof(points) / sizeof(points[0]); i++)
		found |= view_equal(buf_view(&hex), view_str(points[i]));
	buf_finish(&hex);
	return found;
}

enum fail age_read_public(struct view text, struct age_key *out, struct failure *why)
{
	struct view word = find_word(text);
	struct age_key key;

	if (read_key(PUBLIC_KIND, word, &key)) {
		if (has_low_order(key))
			return fail_with(why, FAIL_REFUSED, "no secret key has this public key; generate a new key");
		*out = key;
		return FAIL_NONE;
	}
	if (view_starts_nocase(word, SECRET_KIND))
		return fail_with(why, FAIL_REFUSED, "this is a secret key; a public key begins with age1");
	return fail_with(why, FAIL_REFUSED,
			 "not an age public key: a public key begins with age1 and has %u characters", AGE_PUBLIC_LEN);
}

/* A key that is copied from paper may be typed in groups. */
static bool read_secret_without_blanks(struct view line, struct age_key *out)
{
	uint8_t word[AGE_SECRET_LEN + 1];
	size_t len = 0;
	bool good;

	for (size_t i = 0; i < line.len && len < sizeof(word); i++)
		if (line.at[i] != ' ' && line.at[i] != '\t')
			word[len++] = line.at[i];
	good = read_key(SECRET_KIND, view_of(word, len), out);
	OPENSSL_cleanse(word, sizeof(word));
	return good;
}

enum fail age_read_secret(struct view text, struct age_key *out, struct failure *why)
{
	struct view word = find_word(text);

	/* Users often save the key with the text that was printed around it. */
	while (text.len > 0 && !view_starts_nocase(word, SECRET_KIND)) {
		if (view_starts_nocase(text, SECRET_KIND))
			word = find_word(text);
		text = view_from(text, 1);
	}
	if (read_secret_without_blanks(word, out))
		return FAIL_NONE;
	if (view_starts_nocase(word, VIEW("age1")))
		return fail_with(why, FAIL_REFUSED, "this is a public key; a secret key begins with AGE-SECRET-KEY-1");
	if (!view_starts_nocase(word, SECRET_KIND))
		return fail_with(why, FAIL_REFUSED, "not a secret key: a secret key begins with AGE-SECRET-KEY-1");
	return fail_with(why, FAIL_REFUSED,
			 "the secret key is mistyped: at least one of its %u characters is wrong or missing",
			 AGE_SECRET_LEN);
}
