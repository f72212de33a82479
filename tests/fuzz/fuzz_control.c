/* The control socket, and the words of a command, which also come from the browser.  No command is run.
 *
 * After the byte 'r', the input is a node's reply.  Otherwise it is a request in JSON, then the frames of an import.
 * A request gets a reply that ends with an exit code. */
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/command_table.h"
#include "admin/control.h"
#include "import/engine/protocol.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define INPUT_MAX 65536u /* bytes; fits into a socket's buffer */

int parse_only(struct command_ctx *ctx, int argc, const char *const *argv) REPLACES(command_run);

static void read_frames(struct command_ctx *ctx)
{
	struct import_listed listed;
	struct buf content;
	uint8_t type;

	buf_init(&content, CONTROL_FRAME_MAX + 1);
	while (ctx->read(ctx, &type, &content))
		for (struct view list = buf_view(&content); import_listed_next(&list, &listed);)
			assert(listed.keywords.len <= content.len);
	buf_finish(&content);
}

int parse_only(struct command_ctx *ctx, int argc, const char *const *argv)
{
	const char **words = mem_array((size_t)argc + 1, sizeof(words[0]));
	int used;
	const struct command *c = command_find(node_commands, argc, argv, &used);
	struct command_args args;
	struct failure why;

	if (c && command_parse(c, argc - used, argv + used, words, &args, &why) == FAIL_NONE)
		assert(args.n <= argc - used && args.n_uids <= UIDS_MAX && args.n_users <= NODE_GRANTS_MAX &&
		       args.n_addresses <= NODE_ADDRESSES_MAX);
	read_frames(ctx);
	mem_free((void *)words);
	return COMMAND_DONE;
}

static void send_bytes(int fd, struct view bytes)
{
	assert(write(fd, bytes.at, bytes.len) == (ssize_t)bytes.len);
}

static void serve(int theirs, int ours, struct view input)
{
	const struct view request = fuzz_take_section(&input);
	const uint32_t len = htonl((uint32_t)request.len);
	struct node_host nobody = { 0 };
	uint8_t reply[256];
	ssize_t n;

	send_bytes(ours, view_of(&len, sizeof(len)));
	send_bytes(ours, request);
	send_bytes(ours, input);
	assert(shutdown(ours, SHUT_WR) == 0);
	control_serve(theirs, &nobody, NULL);
	n = read(ours, reply, sizeof(reply));
	assert(n <= 0 || (n >= 6 && reply[n - 6] == 'x'));
}

static void hear(int theirs, int ours, struct view reply)
{
	struct control_talk *t;
	struct failure why;
	struct view content;
	struct buf said;
	uint8_t type;
	int code;

	send_bytes(ours, reply);
	assert(shutdown(ours, SHUT_WR) == 0);
	assert(control_talk_on(theirs, 1, (const char *[]){ "status" }, &t, &why) == FAIL_NONE);
	buf_init(&said, SIZE_MAX);
	control_talk_capture(t, &said);
	while (control_hear(t, &type, &content, &code, &why) == FAIL_NONE)
		assert(content.len <= CONTROL_FRAME_MAX);
	assert(said.len <= reply.len);
	control_talk_close(&t);
	buf_finish(&said);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_sub(view_of(data, len), 0, INPUT_MAX);
	const bool is_reply = fuzz_take_byte(&input) == 'r';
	int pair[2];

	assert(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
	(is_reply ? hear : serve)(pair[0], pair[1], input);
	(void)close(pair[1]);
	return 0;
}
