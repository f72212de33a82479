/* mailbox/expiry.h - automatic expiry of messages some time after they entered a mailbox, such as Trash or Junk.
 *
 * A message's age counts from when it was saved there (home_time_saved), but never from before the account recorded
 * that expiry applies to the mailbox.  So messages that were already years old get the full period too.  That start is
 * a setting of the account:
 *
 *     setting expiry%2F6f1e0c… 1795359399 9.0
 *
 * It holds the mailbox id and the time in seconds since 1970.  Nothing here blocks. */
#ifndef MAILBOX_EXPIRY_H
#define MAILBOX_EXPIRY_H

#include "mailbox/mailbox.h"

#define EXPIRY_SETTING    "expiry/"
#define EXPIRY_RANGES_MAX 4096u /* UID ranges expired per change; the rest go in the next */
#define EXPIRY_NAME_MAX   (sizeof(EXPIRY_SETTING) + 2 * GUID_LEN) /* bytes of the setting's name, with NUL */

struct expiry_rule {
	struct view name;     /* of the mailbox */
	enum special_use use; /* if set, matches every mailbox with this use, whatever its name */
	int64_t after_s;      /* 0: never */
};

struct expiry {
	struct expiry_rule *rules; /* if several match a mailbox, the last wins */
	unsigned n;
};

/* Returns the mailbox's expiry period in seconds; 0: never. */
int64_t expiry_of(const struct expiry *e, const struct mailbox_info *info);

/* Writes the name of the mailbox's setting to `out`, which has EXPIRY_NAME_MAX bytes. */
void expiry_setting(const struct guid *mailbox, char *out);

struct expired {
	int64_t since;          /* when expiry began for the mailbox; 0: not recorded, the caller must do so */
	struct uid_range *uids; /* expired messages, at most EXPIRY_RANGES_MAX ranges; in the arena */
	unsigned n;
	unsigned messages;
};

/* Finds the expired messages in mailbox `m` of `h`, whose expiry period is `after_s` seconds. */
enum fail expiry_find(const struct home *h, struct mailbox *m, struct source *s, int64_t after_s, int64_t now,
		      struct arena *arena, struct expired *out, struct failure *why);

#endif
