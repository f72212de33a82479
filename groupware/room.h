/* groupware/room.h - a room's answers to the invitations in its calendars.
 *
 * Each instance of a meeting (ical/resource.h) claims the time of all its occurrences.  Claims that were accepted come
 * first, and within each kind the oldest event does.  A claim that overlaps an earlier one is declined, also if it had
 * been accepted, as on the other side of a partition.  An event that was entered directly cannot be declined.
 * The outcome depends only on the calendars and the time, so all nodes agree.  Blocks. */
#ifndef GROUPWARE_ROOM_H
#define GROUPWARE_ROOM_H

#include "groupware/groupware.h"

#define ROOM_HORIZON_DAYS 1095u /* of a series, after its first occurrence to come, that are checked; ours */

/* Stores the answers that are due, and thereby sends them.  `a` is open for writing.  An event that fails does not keep
 * the others from their answers. */
enum fail room_answer_all(struct groupware_account *a, int64_t now, struct failure *why);

#endif
