/* conf/conf_memory.h - the defaults that follow the memory that the process may use. */
#ifndef CONF_CONF_MEMORY_H
#define CONF_CONF_MEMORY_H

#include <stddef.h>

#define CONF_PRESET_LEN 24u

/* The defaults of limits.memory and limits.connections, as `config get` prints them. */
extern char conf_memory_preset[CONF_PRESET_LEN], conf_connections_preset[CONF_PRESET_LEN];

/* Returns the default of limits.memory, in bytes.  The first call fills in the texts above. */
size_t conf_memory_default(void);

#endif
