/* backup/lists.h - per-pack lists of object ids, readable by nodes, which cannot decrypt the packs.
 *
 *     "posthorn list 1\n"; size of the pack file, 8 bytes; its SHA-256, 32 bytes; object ids, 20 bytes each
 *
 * Every run reads all lists, so they are cached unencrypted in the data directory.  A trailing SHA-256 detects a cached
 * list torn by a power failure, which is then downloaded again.  Blocks. */
#ifndef BACKUP_LISTS_H
#define BACKUP_LISTS_H

#include "backup/plan.h"
#include "backup/send.h"

/* Uploads a pack's list: the ids of those items[0..n] that have `noted` set. */
enum fail lists_upload(struct backup *b, const char *name, const struct plan_item *items, uint32_t n,
		       const struct sent *pack, struct sent *out, struct failure *why);
/* Calls each() with the ids of every pack of the generation whose list `b` can decrypt.  Removes a list if its pack is
 * missing or has the wrong size. */
typedef void lists_read_fn(void *ctx, const struct catalog_file *pack, struct view ids);
enum fail lists_read(struct backup *b, const struct catalog *c, const struct catalog_stem *generation,
		     lists_read_fn *each, void *ctx, struct failure *why);
/* Removes the list of a damaged pack, so that the next run uploads the pack's objects again.  The pack is kept: old
 * mail that exists nowhere else may be partly recoverable from it. */
void lists_remove_damaged(struct backup *b, const struct catalog_file *list, const char *error);
/* Reads a pack's size and checksum from its list.  FAIL_CORRUPT: the list is damaged. */
enum fail lists_read_pack_digest(struct backup *b, const struct catalog_file *list, struct sent *out,
				 struct failure *why);
/* Removes cached lists that the target no longer has. */
void lists_prune_cache(struct backup *b, const struct catalog *c);

#endif
