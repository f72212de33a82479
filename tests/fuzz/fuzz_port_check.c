/* A line with a service, then what its server sends: the drill's result has texts without NUL. */
#include <assert.h>
#include <sys/socket.h>
#include <unistd.h>

#include "queue/outbound/port_check.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static struct view replies;
static int server;

enum fail dial_input(const struct dial_policy *, const struct host_port *, int *, struct failure *)
	REPLACES(dial_by_policy);

enum fail dial_input(const struct dial_policy *policy, const struct host_port *to, int *fd, struct failure *why)
{
	int ends[2];
	const int failed = socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);

	(void)policy;
	(void)to;
	(void)why;
	assert(!failed);
	*fd = ends[0];
	server = ends[1];
	(void)send(server, replies.at, replies.len, 0);
	(void)shutdown(server, SHUT_WR);
	return FAIL_NONE;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	const struct host_port to = dial_address(VIEW("\x7f\0\0\1"), 25);
	char service[32];
	const char *key;
	json_t *result, *text;
	struct view line;

	replies = view_of(data, len);
	line = view_cut(&replies, '\n');
	(void)snprintf(service, sizeof(service), "%.*s", VIEW_FMT(line));
	server = -1;
	result = port_check(&(struct dial_policy){ .cancel_fd = -1 }, &to, service, VIEW("mail.example.org"));
	assert(json_object_get(result, "error"));
	(void)json_object_del(result, "replied");
	json_object_foreach(result, key, text)
		assert(json_is_string(text) && strlen(json_string_value(text)) == json_string_length(text));
	json_decref(result);
	if (server >= 0)
		(void)close(server);
	return 0;
}
