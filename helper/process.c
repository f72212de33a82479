#include "helper/process.h"

#include <malloc.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "helper/channel.h"
#include "helper/pool.h"
#include "lib/confine/confine.h"
#include "lib/mailauth/dkim_verify.h"
#include "mime/charset.h"
#include "mime/mime.h"
#include "reports/mail.h"

#include "lib/base/banned.h"

#define BACKGROUND_NICE 10
#define EXIT_CHARSET    128        /* plus the number of a module */
#define BUFFER_KEPT     (1u << 20) /* bytes; a larger buffer is freed after each request */

static bool (*const tasks[HELPER_TASKS])(struct packet_reader *, struct view, struct buf *) = {
	[HELPER_VERIFY] = helper_serve_verify,   [HELPER_TOKENIZE] = helper_serve_tokenize,
	[HELPER_EXTRACT] = helper_serve_extract, [HELPER_REPORT] = helper_serve_report,
	[HELPER_PARSE] = helper_serve_parse,     [HELPER_PARSE_MANY] = helper_serve_parse_many,
};

void helper_process_preload(void)
{
	/* Memory is reused from message to message, except for large blocks. */
	mallopt(M_MMAP_THRESHOLD, 4 << 20);
	mallopt(M_TRIM_THRESHOLD, 4 << 20);
	mime_init();
	charset_preload(charset_module(VIEW("windows-1252")));
	dkim_preload();
	report_mail_preload();
}

static void exit_for_charset(unsigned module)
{
	_Static_assert(EXIT_CHARSET + CHARSET_MODULES <= 256, "an exit code has eight bits");
	_exit(EXIT_CHARSET + (int)module);
}

bool helper_process_lacked_charset(int status, unsigned *module)
{
	*module = (unsigned)(WEXITSTATUS(status) - EXIT_CHARSET);
	return WIFEXITED(status) && *module < CHARSET_MODULES;
}

/* A kernel may lack Landlock or seccomp.  The node then lacks them too, and its status says so. */
static void confine(enum helper_role role)
{
	struct failure ignored;

	if (helper_role_is_background(role))
		(void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICE);
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
	if (!CONFINE_HAS_SANITIZER) /* its shadow memory takes terabytes of addresses */
		(void)setrlimit(RLIMIT_AS, &(struct rlimit){ HELPER_MEMORY_MAX, HELPER_MEMORY_MAX });
	ignored.class = confine_files(NULL, 0, &ignored);
	ignored.class = confine_calls(CONFINE_COMPUTE, &ignored);
}

static void empty(struct buf *b)
{
	if (b->room > BUFFER_KEPT)
		buf_release(b);
	buf_clear(b);
}

static bool answer_request(struct channel *c, struct view request, struct view message, struct buf *answer)
{
	struct packet_reader arguments = { request };
	const uint32_t task = packet_u32(&arguments, HELPER_TASKS - 1);

	return tasks[task](&arguments, message, answer) &&
	       channel_send(c, (struct view[]){ buf_view(answer) }, 1) == CHANNEL_OK;
}

int helper_process_run(enum helper_role role, int fd)
{
	struct channel c = { .fd = fd };
	struct buf request, message, answer;
	const pid_t pid = getpid();
	bool is_sound;

	charset_require_preload(exit_for_charset);
	confine(role);
	buf_init(&request, SIZE_MAX);
	buf_init(&message, SIZE_MAX);
	buf_init(&answer, SIZE_MAX);
	is_sound = channel_send(&c, (struct view[]){ view_of(&pid, sizeof(pid)) }, 1) == CHANNEL_OK;
	while (is_sound && channel_receive(&c, &request) == CHANNEL_OK && channel_receive(&c, &message) == CHANNEL_OK) {
		is_sound = answer_request(&c, buf_view(&request), message.at ? buf_view(&message) : VIEW(""), &answer);
		empty(&request);
		empty(&message);
		empty(&answer);
	}
	buf_finish(&answer);
	buf_finish(&message);
	buf_finish(&request);
	return !is_sound;
}
