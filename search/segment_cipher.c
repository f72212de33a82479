/* search/segment_cipher.c - encrypts the units of a sealed account's segments (segment_file.h). */
#include "objstore/octets.h"
#include "search/segment_file.h"

#include "lib/base/banned.h"

void segment_cipher_init(struct segment_cipher *c, const struct age_key *index_key, struct view salt)
{
	c->key = cipher_hkdf(view_of(index_key->at, AGE_KEY_LEN), salt, "segment");
	c->tag_len = CIPHER_TAG_LEN;
}

void segment_cipher_encrypt(const struct segment_cipher *c, uint64_t at, struct buf *b, size_t start)
{
	uint8_t nonce[CIPHER_NONCE_LEN] = { 0 };

	if (c->tag_len == 0)
		return;
	put_le64(nonce, at);
	(void)buf_reserve(b, c->tag_len);
	cipher_encrypt(&c->key, nonce, VIEW_NONE, view_from(buf_view(b), start), b->at + start);
	b->len += c->tag_len;
}

bool segment_cipher_decrypt(const struct segment_cipher *c, uint64_t at, struct buf *unit)
{
	uint8_t nonce[CIPHER_NONCE_LEN] = { 0 };

	put_le64(nonce, at);
	if (c->tag_len > 0 && !cipher_decrypt(&c->key, nonce, VIEW_NONE, buf_view(unit), unit->at))
		return false;
	unit->len -= c->tag_len;
	return true;
}
