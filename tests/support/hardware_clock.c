/* tests/support/hardware_clock.c - gives a node that is started with LD_PRELOAD a hardware clock.  It jumps
 * ahead by an hour once the file $RESUMED_FILE exists, as when a virtual machine is resumed. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define RTC "/sys/class/rtc/rtc0/"

static int open_attribute(const char *name)
{
	const char *resumed = getenv("RESUMED_FILE");
	const long long now_s = time(NULL) + (resumed && access(resumed, F_OK) == 0 ? 3600 : 0);
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	if (strcmp(name, "name") == 0)
		(void)dprintf(ends[1], "rtc_cmos\n");
	else
		(void)dprintf(ends[1], "%lld\n", now_s);
	(void)close(ends[1]);
	return ends[0];
}

int open64(const char *path, int flags, ...)
{
	va_list args;
	mode_t mode = 0;

	if (strncmp(path, RTC, strlen(RTC)) == 0)
		return open_attribute(path + strlen(RTC));
	va_start(args, flags);
	if (flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(args, mode_t);
	va_end(args);
	return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
