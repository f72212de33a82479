/* backup/send.h - uploads packs and small files, encrypted or plain.  Blocks. */
#ifndef BACKUP_SEND_H
#define BACKUP_SEND_H

#include "backup/backup.h"
#include "backup/plan.h"

#define SUM_LEN 32u /* bytes of a SHA-256 */

#define PACK_OBJECTS_MAX 500000u /* per pack; ours: its list takes 10 MB */

struct sent {
	uint64_t len;         /* bytes of the file as stored */
	uint8_t sum[SUM_LEN]; /* SHA-256 of the file as stored */
};

/* Uploads items[0..n] as a pack, and calls `content` with each object's length.  An unreadable object is replaced by a
 * placeholder blob and counted in *lost; `noted` is cleared for it and for all later trees and commits. */
enum fail send_pack(struct backup *b, const char *name, struct plan_item *items, uint32_t n, size_t *lost,
		    void (*content)(void *ctx, uint32_t len), void *ctx, struct sent *out, struct failure *why);
/* Uploads the bytes, encrypted to `public` unless it is NULL. */
enum fail send_bytes(struct backup *b, const char *name, const struct age_key *public, struct view octets,
		     struct sent *out, struct failure *why);

#endif
