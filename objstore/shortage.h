/* objstore/shortage.h - whether the store's disk is short of space, and what has filled it. */
#ifndef OBJSTORE_SHORTAGE_H
#define OBJSTORE_SHORTAGE_H

#include "objstore/objstore.h"

/* All zeros while there is enough space. */
struct objstore_shortage {
	bool is_short;       /* as objstore_is_short */
	bool is_own;         /* the store takes at least half of the disk; otherwise other files have filled it */
	bool has_much_mail;  /* mail takes at least a tenth of the disk, so deleting some can end the shortage */
	uint64_t disk_bytes; /* the size of the file system; 0: unknown */
};

/* Does not block. */
struct objstore_shortage objstore_shortage(struct objstore *s);

#endif
