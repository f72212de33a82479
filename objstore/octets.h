/* objstore/octets.h - integers in files: little-endian in the journal, big-endian in git's packs. */
#ifndef OBJSTORE_OCTETS_H
#define OBJSTORE_OCTETS_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

#include "lib/base/buf.h"

static inline uint16_t get_le16(const uint8_t *at)
{
	uint16_t n;

	memcpy(&n, at, sizeof(n));
	return le16toh(n);
}

static inline uint32_t get_le32(const uint8_t *at)
{
	uint32_t n;

	memcpy(&n, at, sizeof(n));
	return le32toh(n);
}

static inline uint64_t get_le64(const uint8_t *at)
{
	uint64_t n;

	memcpy(&n, at, sizeof(n));
	return le64toh(n);
}

static inline void put_le16(uint8_t *at, uint16_t n)
{
	n = htole16(n);
	memcpy(at, &n, sizeof(n));
}

static inline void put_le32(uint8_t *at, uint32_t n)
{
	n = htole32(n);
	memcpy(at, &n, sizeof(n));
}

static inline void put_le64(uint8_t *at, uint64_t n)
{
	n = htole64(n);
	memcpy(at, &n, sizeof(n));
}

static inline uint32_t get_be32(const uint8_t *at)
{
	uint32_t n;

	memcpy(&n, at, sizeof(n));
	return be32toh(n);
}

static inline uint64_t get_be64(const uint8_t *at)
{
	uint64_t n;

	memcpy(&n, at, sizeof(n));
	return be64toh(n);
}

static inline void put_be32(uint8_t *at, uint32_t n)
{
	n = htobe32(n);
	memcpy(at, &n, sizeof(n));
}

static inline void put_be64(uint8_t *at, uint64_t n)
{
	n = htobe64(n);
	memcpy(at, &n, sizeof(n));
}

static inline void buf_put_be32(struct buf *b, uint32_t n)
{
	n = htobe32(n);
	buf_put(b, view_of(&n, sizeof(n)));
}

static inline void buf_put_be64(struct buf *b, uint64_t n)
{
	n = htobe64(n);
	buf_put(b, view_of(&n, sizeof(n)));
}

#endif
