/* Any bytes as a line of the user statistics: an accepted line ends with the user's name, and has no negative time. */
#include <assert.h>

#include "replicate/cluster/user_stats.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct user_stats_row row;
	struct view user;

	if (user_stats_parse_line(view_of(data, len), &user, &row)) {
		assert(user.len > 0 && user.len <= USER_NAME_MAX && user.at + user.len == data + len);
		assert(row.created_s >= 0 && row.login_s >= 0);
	}
	return 0;
}
