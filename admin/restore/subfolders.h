/* admin/restore/subfolders.h - what --folder selects for a restore: the folder, and all folders below it. */
#ifndef ADMIN_RESTORE_SUBFOLDERS_H
#define ADMIN_RESTORE_SUBFOLDERS_H

#include "lib/base/view.h"

/* True if the mailbox `name` is the folder `asked`, as for command_is_folder, or lies below it.  *below, unless NULL,
 * is the rest of the name: "/2026/Q1", or empty.  Calendars and address books have no subfolders. */
bool subfolders_include(struct view asked, struct view name, struct view *below);

#endif
