/* For any user list given to `import --all`, lines are returned in order and the password is a separate column. */
#include <assert.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "import/lists/people.h"
#include "import/lists/user_list.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void read_for_user_import(struct view text)
{
	struct people people;
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	if (people_read(text, &arena, &people, &why) == FAIL_NONE)
		for (unsigned i = 0; i < people.n; i++)
			assert((people.at[i].error || people.at[i].address.len > 0) &&
			       (people.is_one_line ? people.at[i].line == 1
						   : i == 0 || people.at[i].line > people.at[i - 1].line));
	arena_finish(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	int fd = memfd_create("list", MFD_CLOEXEC);
	struct import_user_list people;
	struct import_user_row person;
	struct failure why;
	char path[64];
	enum fail f;

	assert(fd >= 0 && write(fd, bytes, len) == (ssize_t)len);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	f = import_user_list_read(path, &people, &why);
	for (unsigned line = people.heading; import_user_list_next(&people, &person); line = person.line) {
		assert(f == FAIL_NONE && person.line > line);
		assert(people.columns.password != people.columns.old && people.columns.password != people.columns.user);
	}
	import_user_list_finish(&people);
	close(fd);
	read_for_user_import(view_of(bytes, len));
	return 0;
}
