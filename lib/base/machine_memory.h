/* lib/base/machine_memory.h - how much memory this process may use before the kernel refuses it or kills it. */
#ifndef LIB_BASE_MACHINE_MEMORY_H
#define LIB_BASE_MACHINE_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

/* Returns the least, in bytes, of the machine's memory, of the limits of the process's cgroup (version 1 or 2) and of
 * its ancestors, and of RLIMIT_AS and RLIMIT_DATA.  What cannot be read sets no limit.  Reads /proc and /sys below
 * `root`, which is "" outside tests. */
uint64_t machine_memory(const char *root);

/* True under RLIMIT_AS or RLIMIT_DATA, which also count memory that is mapped but never touched. */
bool machine_memory_counts_mappings(void);

/* Fits what threads reserve to that memory.  By default each maps 8 MiB for its stack, and malloc makes eight arenas
 * for each core, each of which maps 64 MiB and keeps some freed memory.  Call it before the first thread starts. */
void machine_memory_fit_threads(void);

#endif
