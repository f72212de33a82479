/* mailbox/users/devices.h - devices such as printers and scanners, which cannot log in and may relay by IP address.
 *
 * A device's sender address resolves to a user, and the device is a line of that user's record (directory.h):
 *
 *     each-device 1795359399 10.0.0.7 scans@example.org scanner 9.0
 *
 * The fields are creation time (seconds since 1970), IP address or network, sender address and name.  Nothing here
 * blocks. */
#ifndef MAILBOX_USERS_DEVICES_H
#define MAILBOX_USERS_DEVICES_H

#include "mailbox/directory.h"

#define DEVICE_KEY      "each-device"
#define DEVICE_NAME_MAX 100u /* bytes; ours */

struct device {
	struct view name, network, from;
	int64_t created;
};

/* Reads the user's next device, starting at line *at, and advances *at.  False: there are no more. */
bool device_next(const struct record *user, size_t *at, struct device *out);

/* Finds the user who owns mail that the IP address `client` sends as `as`, and the device's address; both in `arena`.
 * An empty `as` matches any device at that address.  FAIL_NOTFOUND: no such device.  FAIL_REFUSED: the device has
 * another sender address, which `why` names.
 * `is_shared`: strangers may connect from that address too, so a device's network does not cover it. */
enum fail directory_device(const struct directory *d, struct view client, bool is_shared, struct view as,
			   struct arena *arena, struct view *user, struct view *sends_as, struct failure *why);

#endif
