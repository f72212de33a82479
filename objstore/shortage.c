#include "objstore/shortage.h"

#include "objstore/store.h"

#include "lib/base/banned.h"

struct objstore_shortage objstore_shortage(struct objstore *s)
{
	struct objstore_stats stats;
	struct disk_room disk;
	uint64_t own;

	if (!objstore_is_short(s))
		return (struct objstore_shortage){ 0 };
	if (s->disk->room(s->disk, &disk, NULL) != FAIL_NONE)
		return (struct objstore_shortage){ .is_short = true };
	objstore_stats(s, &stats);
	own = stats.room.mail + stats.room.history + stats.room.deleted + stats.room.journal + stats.room.held;
	return (struct objstore_shortage){ .is_short = true,
					   .is_own = own >= disk.total / 2,
					   .has_much_mail = stats.room.mail >= disk.total / 10,
					   .disk_bytes = disk.total };
}
