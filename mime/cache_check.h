/* mime/cache_check.h - checks the structure of an LMDB file without mapping it.
 *
 * LMDB trusts its pages: reading a damaged one can crash, and writing to one can overwrite the heap.  Both calls block
 * on disk, and nobody may write to the file meanwhile. */
#ifndef MIME_CACHE_CHECK_H
#define MIME_CACHE_CHECK_H

#include <stdbool.h>
#include <stddef.h>

/* True if LMDB can open the file.  Reads two pages. */
bool cache_check_header(int fd);
/* True if, moreover, both trees are well formed, no page is used twice, and all keys have `key_len` bytes and ascend.
 * Values are not looked at. */
bool cache_check_pages(int fd, size_t key_len);

#endif
