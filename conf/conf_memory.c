#include "conf/conf_memory.h"

#include <pthread.h>
#include <stdio.h>

#include "conf/conf.h"
#include "lib/base/limits.h"
#include "lib/base/machine_memory.h"

#include "lib/base/banned.h"

#define MEMORY_DEFAULT_MAX (512u << 20) /* bytes; ours */
#define MEMORY_SHARE       4u           /* the default is a quarter: the rest is for accounts, caches and the kernel */

#define CONNECTIONS_DEFAULT_MIN 8192u
#define MEMORY_PER_CONNECTION   65536u /* bytes of the machine: four times what one may buffer uncounted */

static size_t memory_default;
char conf_memory_preset[CONF_PRESET_LEN], conf_connections_preset[CONF_PRESET_LEN];

static void set_connections_preset(uint64_t memory)
{
	const uint64_t n = memory / MEMORY_PER_CONNECTION;
	const unsigned capped = n < CONNECTIONS_MAX ? (unsigned)n : CONNECTIONS_MAX;

	(void)snprintf(conf_connections_preset, sizeof(conf_connections_preset), "%u",
		       capped > CONNECTIONS_DEFAULT_MIN ? capped : CONNECTIONS_DEFAULT_MIN);
}

static void find_memory_default(void)
{
	const uint64_t memory = machine_memory(""), share = memory / MEMORY_SHARE >> 20 << 20;

	set_connections_preset(memory);
	memory_default = share < MEMORY_DEFAULT_MAX ? (size_t)share : MEMORY_DEFAULT_MAX;
	if (memory_default < MESSAGE_LEN_MAX)
		memory_default = MESSAGE_LEN_MAX;
	(void)snprintf(conf_memory_preset, sizeof(conf_memory_preset), "%zuM", memory_default >> 20);
}

size_t conf_memory_default(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, find_memory_default);
	return memory_default;
}
