#include "conf/conf_spool.h"

#include <sys/stat.h>

#include "lib/base/banned.h"

bool conf_is_default_path(const char *path)
{
	struct stat a, b;

	return strcmp(path, CONF_PATH_DEFAULT) == 0 || (stat(CONF_PATH_DEFAULT, &a) == 0 && stat(path, &b) == 0 &&
							a.st_dev == b.st_dev && a.st_ino == b.st_ino);
}

struct spool_path conf_spool(const struct conf *c)
{
	struct spool_path path = { CONF_SPOOL_DEFAULT };
	size_t len = strlen(c->data);

	while (len > 1 && c->data[len - 1] == '/')
		len--;
	if (!conf_is_default_path(c->path))
		(void)snprintf(path.s, sizeof(path.s), "%.*s-spool", (int)len, c->data);
	return path;
}
