/* The configuration of an old host.  The sections are the output of `doveconf -n`, and then the files below.  Every
 * name in the plan has a domain there, no name is both a user and an alias, and all mail is below the root.
 * Its packet is accepted, and gives the same packet again.  The whole input is also read as a packet. */
#include <fcntl.h>
#include <unistd.h>

#include "import/host/cpanel.h"
#include "import/host/dovecot.h"
#include "import/host/files.h"
#include "import/host/plan_packet.h"
#include "import/host/scratch.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static const char *const files[] = {
	"users",
	"etc/postfix/main.cf",
	"virtual",
	"var/cpanel/users/acme",
	"home/acme/etc/a.example/shadow",
	"home/acme/etc/a.example/quota",
	"etc/valiases/a.example",
	"etc/vdomainaliases/b.example",
	"etc/postfix/master.cf",
	"etc/aliases",
	"patterns",
	"etc/passwd",
};

static void write_file(const char *root, const char *name, struct view content)
{
	char *path = g_build_filename(root, name, NULL), *directory = g_path_get_dirname(path);
	const int fd =
		g_mkdir_with_parents(directory, 0700) == 0 ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;

	assert(fd >= 0 && ftruncate(fd, (off_t)content.len) == 0);
	assert(content.len == 0 || write(fd, content.at, content.len) == (ssize_t)content.len);
	close(fd);
	g_free(directory);
	g_free(path);
}

static void check_packet(struct host_plan *p)
{
	struct packet_reader reader;
	struct buf packet, again;
	struct host_plan copy;

	buf_init(&packet, SIZE_MAX);
	buf_init(&again, SIZE_MAX);
	host_plan_init(&copy);
	host_plan_put(p, &packet);
	reader = (struct packet_reader){ buf_view(&packet) };
	host_plan_take(&copy, &reader);
	host_plan_put(&copy, &again);
	assert(packet_is_complete(&reader) && view_equal(buf_view(&packet), buf_view(&again)));
	host_plan_finish(&copy);
	buf_finish(&again);
	buf_finish(&packet);
}

static void take_as_packet(struct view input)
{
	struct packet_reader reader = { input };
	struct host_plan plan;

	host_plan_init(&plan);
	host_plan_take(&plan, &reader);
	if (!reader.is_malformed)
		check_packet(&plan);
	host_plan_finish(&plan);
}

static void check_and_finish(struct host_plan *p, const char *root)
{
	for (unsigned i = 0; i < p->users.items->len; i++) {
		const struct host_user *u = p->users.items->pdata[i];

		assert(g_hash_table_contains(p->domains.by_name, strchr(u->name, '@') + 1));
		for (unsigned k = 0; k < u->mail->len; k++)
			assert(fence_path_is_below(host_real_path(p, ((struct host_mail *)u->mail->pdata[k])->path),
						   root));
	}
	for (unsigned i = 0; i < p->aliases.items->len; i++) {
		const struct host_alias *a = p->aliases.items->pdata[i];

		assert(g_hash_table_contains(p->domains.by_name, strchr(a->name, '@') + 1));
		assert(a->targets->len > 0 && !g_hash_table_contains(p->users.by_name, a->name));
	}
	check_packet(p);
	host_plan_finish(p);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static struct scratch *scratch;
	struct view input = view_of(data, len);
	const struct view doveconf = fuzz_take_section(&input);
	struct host_plan plan;
	const char *root;

	if (!scratch && scratch_create(&scratch, NULL) != FAIL_NONE)
		abort();
	root = scratch_path(scratch);
	for (size_t i = 0; i < G_N_ELEMENTS(files); i++)
		write_file(root, files[i], fuzz_take_section(&input));
	host_plan_init(&plan);
	dovecot_read(&plan, arena_str(&plan.arena, doveconf), &(struct dovecot_options){ .root = root });
	check_and_finish(&plan, root);
	host_plan_init(&plan);
	(void)fail_with(&plan.no_scratch, FAIL_REFUSED, "no archives");
	cpanel_read(&plan, &(struct cpanel_options){ .paths = &root, .n_paths = 1, .root = root });
	check_and_finish(&plan, root);
	take_as_packet(view_of(data, len));
	return 0;
}
