/* search/segment_file.h - the file format of a segment, for the code that writes, reads and merges segments.
 *
 * Integers are little-endian; checksums are XXH3-64.  The version also changes with the text that SEARCH examines
 * (mime/text_reader.h), and with its terms.
 *
 *      0  8  "PHSEARC6"
 *      8  4  messages, m             12  4  blocks, b
 *     16  8  offset of the tables    24  8  checksum of bytes 0..24
 *     32     blocks: each a checksum (8) of its content, then that content
 *            message table: m times UID (4), mark (4); then a checksum (8)
 *            block table: b times offset (8), the first bytes of its first term (4); then a checksum (8)
 *
 * Blocks come in pairs, so that a scan of the dictionary reads only the posting lists that it needs.  The first block
 * is a list of terms (terms.h), which ascend through the file.  For each term, the second has two varints, the number
 * of messages minus 1 and the length in bytes of the posting list, and then that list (postings.h).
 *
 * An encrypted segment begins with "PHSEALS6", and has a random salt (16) after the head.  Each block and each table,
 * with its checksum, is a *unit*: it is encrypted with ChaCha20-Poly1305 and followed by its tag (16).  The file's key
 * is an HKDF of the index key with that salt, and a unit's nonce is its offset, so no unit is valid anywhere else. Only
 * the head's numbers stay readable. */
#ifndef SEARCH_SEGMENT_FILE_H
#define SEARCH_SEGMENT_FILE_H

#include "lib/age/cipher.h"
#include "search/segment.h"

#define SEGMENT_VERSION      "7"
#define SEGMENT_MAGIC        "PHSEARC" SEGMENT_VERSION
#define SEGMENT_MAGIC_SEALED "PHSEALS" SEGMENT_VERSION
#define SEGMENT_HEAD_LEN     32u
#define SEGMENT_SALT_LEN     16u
#define SEGMENT_SUM_LEN      8u
#define SEGMENT_ROW_LEN      8u     /* bytes per row of the message table */
#define SEGMENT_PLACE_LEN    12u    /* bytes per row of the block table */
#define SEGMENT_BLOCK_LEN    16384u /* bytes after which a pair of blocks ends */
#define SEGMENT_MESSAGES_MAX (1u << 26)

struct segment_place {
	uint64_t at;
	uint32_t first; /* segment_prefix of its first term */
};
/* Returns the first four bytes of a term, padded with `pad`, as a number that sorts as they do. */
uint32_t segment_prefix(struct view term, uint8_t pad);

/* The encryption of one file.  Zeroed, it leaves units as they are. */
struct segment_cipher {
	struct age_key key; /* its owner wipes it */
	unsigned tag_len;   /* bytes that follow each unit */
};
void segment_cipher_init(struct segment_cipher *c, const struct age_key *index_key, struct view salt);
/* Encrypts the bytes of `b` from `start` on, as the unit at file offset `at`, and appends the tag. */
void segment_cipher_encrypt(const struct segment_cipher *c, uint64_t at, struct buf *b, size_t start);
/* Decrypts all of `unit`, and removes the tag.  False: it is not authentic. */
bool segment_cipher_decrypt(const struct segment_cipher *c, uint64_t at, struct buf *unit);

struct segment {
	int fd;
	struct segment_cipher cipher;
	uint32_t n_messages, n_blocks;
	struct segment_message *messages;
	struct segment_place *blocks; /* n_blocks + 1 entries; the extra entry marks the end of the last block */
};

uint64_t segment_checksum(struct view octets);
/* Reads the content of a block.  FAIL_CORRUPT, FAIL_LATER. */
enum fail segment_read_block(const struct segment *s, uint32_t block, struct buf *out, struct failure *why);

struct segment_entry {
	struct view term;
	uint32_t count;
	struct view numbers; /* the posting list (postings.h) */
};
/* Consumes the next entry of a pair of blocks.  False: the entry is invalid. */
bool segment_entry_cut(struct view *terms, struct view *lists, struct segment_entry *out);
/* Returns FAIL_CORRUPT for an invalid entry or posting list. */
enum fail segment_invalid_entry(struct failure *why);

/* Writes a segment file entry by entry. */
struct segment_writer {
	const char *path;
	int fd;
	struct segment_cipher cipher;
	uint64_t at; /* file offset of `out` */
	struct buf out, terms, lists, list;
	uint32_t first; /* of the current blocks */
	struct segment_place *blocks;
	uint32_t n_blocks, room;
	uint32_t n_messages;
	int error;
};
void segment_writer_begin(struct segment_writer *w, const char *path, const struct age_key *key, uint32_t n_messages);
/* Appends an entry.  Terms must be ascending. */
void segment_writer_put(struct segment_writer *w, struct view term, const uint32_t *numbers, uint32_t n);
/* Completes the file and frees `w`.  The file is removed on failure, or if `messages` is NULL. */
enum fail segment_writer_end(struct segment_writer *w, const struct segment_message *messages, struct failure *why);

#endif
