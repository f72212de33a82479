/* The configuration: a file, then stored settings as lines "KEY VALUE".  A file is refused with a message, or loads;
 * and then every stored setting is taken or skipped, whatever the file says. */
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "conf/conf.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define STORED_MAX 8u

static int file;
static char path[32];

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	file = memfd_create("posthorn.conf", MFD_CLOEXEC);
	assert(file >= 0);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", file);
	return 0;
}

static void check_conf(const struct conf *c)
{
	unsigned total = 0, n;

	assert(c->name && c->data && c->workers > 0 && c->tls_certificate && c->tls_key);
	for (unsigned kind = 0; kind < LISTENER_KINDS; kind++) {
		(void)conf_listeners(c, kind, &n);
		total += n;
	}
	assert(total == c->n_listeners);
}

static void check_stored(const struct conf *from_file, struct view text)
{
	struct conf_line lines[STORED_MAX] = { 0 };
	struct conf_lines stored = { lines, 0 };
	struct conf *c;

	for (; text.len > 0 && stored.n < STORED_MAX; stored.n++) {
		lines[stored.n].value = view_cut(&text, '\n');
		lines[stored.n].key = view_cut(&lines[stored.n].value, ' ');
	}
	c = conf_with_stored(from_file, &stored);
	check_conf(c);
	assert(c->skipped.n <= stored.n && strcmp(c->name, from_file->name) == 0);
	conf_unref(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	const struct view text = fuzz_take_section(&input);
	struct conf *c = NULL;
	struct failure why;

	assert(ftruncate(file, 0) == 0 && pwrite(file, text.at, text.len, 0) == (ssize_t)text.len);
	if (conf_load(path, &c, &why) != FAIL_NONE) {
		assert(why.class == FAIL_REFUSED && view_starts(view_str(why.text), view_str(path)));
		return 0;
	}
	check_conf(c);
	if (input.len > 0)
		check_stored(c, input);
	conf_unref(&c);
	return 0;
}
