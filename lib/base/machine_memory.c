/* lib/base/machine_memory.c - reads the limits on this process's memory (machine_memory.h).
 *
 * /proc/self/cgroup gives the cgroup's path from the root of its hierarchy.  A container may see only its own subtree
 * at the mount point, so that path need not exist there.  Walking up to the mount point finds the limit in both cases.
 */
#include "lib/base/machine_memory.h"

#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/view.h"

#include "lib/base/banned.h"

#define CGROUPS_V1   "/sys/fs/cgroup/memory"
#define CGROUPS_V2   "/sys/fs/cgroup"
#define TEXT_LEN_MAX 8192u        /* bytes of /proc/self/cgroup that are read; ours */
#define STACK_LEN    (2u << 20)   /* bytes, as for fibers (fiber_stack.c) */
#define ARENA_SHARE  (128u << 20) /* bytes of memory for each further arena; ours */
#define ARENAS_AMPLE 16u          /* with memory for so many, malloc decides; ours */

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns the start of the file; empty if it cannot be read. */
static struct view read_start(const char *path, char *text, size_t room)
{
	FILE *file = fopen(path, "re");
	const size_t len = file ? fread(text, 1, room, file) : 0;

	if (file)
		(void)fclose(file);
	return view_of(text, len);
}

/* Returns the least number in the files of that name, in the cgroup and its ancestors.  "max" is no number. */
static uint64_t cgroup_limit(const char *root, const char *mount, struct view cgroup, const char *name)
{
	uint64_t limit = UINT64_MAX;

	for (size_t len = 0; len <= cgroup.len; len++) {
		char path[PATH_MAX], text[32];
		struct view content;
		uint64_t bytes;

		if (len < cgroup.len && cgroup.at[len] != '/')
			continue;
		(void)snprintf(path, sizeof(path), "%s%s%.*s/%s", root, mount, (int)len, (const char *)cgroup.at, name);
		content = read_start(path, text, sizeof(text));
		if (view_decimal(view_cut(&content, '\n'), UINT64_MAX, &bytes))
			limit = least(limit, bytes);
	}
	return limit;
}

/* `line` is ID:CONTROLLERS:PATH; version 2 names no controllers. */
static uint64_t hierarchy_limit(const char *root, struct view line)
{
	struct view controllers;

	(void)view_cut(&line, ':');
	controllers = view_cut(&line, ':');
	if (controllers.len == 0)
		return least(cgroup_limit(root, CGROUPS_V2, line, "memory.max"),
			     cgroup_limit(root, CGROUPS_V2, line, "memory.high"));
	while (controllers.len > 0)
		if (view_equal(view_cut(&controllers, ','), VIEW("memory")))
			return cgroup_limit(root, CGROUPS_V1, line, "memory.limit_in_bytes");
	return UINT64_MAX;
}

static uint64_t resource_limit(int resource)
{
	struct rlimit limit;

	return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur : UINT64_MAX;
}

static uint64_t mapping_limit(void)
{
	return least(resource_limit(RLIMIT_AS), resource_limit(RLIMIT_DATA));
}

uint64_t machine_memory(const char *root)
{
	const long pages = sysconf(_SC_PHYS_PAGES);
	uint64_t limit = mapping_limit();
	char path[PATH_MAX], text[TEXT_LEN_MAX];
	struct view lines;

	if (pages > 0)
		limit = least(limit, (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE));
	(void)snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
	lines = read_start(path, text, sizeof(text));
	while (lines.len > 0)
		limit = least(limit, hierarchy_limit(root, view_cut(&lines, '\n')));
	return limit;
}

bool machine_memory_counts_mappings(void)
{
	return mapping_limit() != UINT64_MAX;
}

void machine_memory_fit_threads(void)
{
	const uint64_t arenas = machine_memory_counts_mappings() ? 1 : 1 + machine_memory("") / ARENA_SHARE;
	pthread_attr_t attr;

	if (arenas < ARENAS_AMPLE)
		(void)mallopt(M_ARENA_MAX, (int)arenas); // NOLINT(concurrency-mt-unsafe): there is one thread
	if (!machine_memory_counts_mappings() || pthread_attr_init(&attr) != 0)
		return;
	if (pthread_attr_setstacksize(&attr, STACK_LEN) == 0)
		(void)pthread_setattr_default_np(&attr);
	(void)pthread_attr_destroy(&attr);
}
