#include "admin/restore/subfolders.h"

#include "admin/command_table.h"
#include "mailbox/collection.h"

#include "lib/base/banned.h"

bool subfolders_include(struct view asked, struct view name, struct view *below)
{
	size_t end = mailbox_name_is_collection(name) ? name.len : view_find(name, 0, '/');

	if (asked.len > 1 && asked.at[asked.len - 1] == '/')
		asked.len--;
	while (!command_is_folder(asked, view_sub(name, 0, end))) {
		if (end == name.len)
			return false;
		end = view_find(name, end + 1, '/');
	}
	if (below)
		*below = view_from(name, end);
	return true;
}
