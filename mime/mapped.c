#include "mime/mapped.h"

#include <assert.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stddef.h>

#include "lib/base/banned.h"

static pthread_once_t once = PTHREAD_ONCE_INIT;
static _Thread_local sigjmp_buf *way_out;
static struct sigaction before[NSIG];

void mapped_give_up(void)
{
	if (way_out)
		siglongjmp(*way_out, 1);
}

/* Outside mapped_try, restores the previous handler, which gets the signal when the fault recurs. */
static void on_bad_page(int number, siginfo_t *info, void *context)
{
	bool was_sent = info->si_code <= 0;

	(void)context;
	if (!was_sent)
		mapped_give_up();
	(void)sigaction(number, &before[number], NULL);
	if (was_sent)
		(void)raise(number);
}

static void catch_bad_pages(void)
{
	const struct sigaction action = { .sa_sigaction = on_bad_page,
					  .sa_flags = SA_SIGINFO | SA_NODEFER | SA_ONSTACK };
	int bus = sigaction(SIGBUS, &action, &before[SIGBUS]), segv = sigaction(SIGSEGV, &action, &before[SIGSEGV]);

	assert(bus == 0 && segv == 0);
}

bool mapped_try(void (*work)(void *ctx), void *ctx)
{
	sigjmp_buf here;

	pthread_once(&once, catch_bad_pages);
	assert(!way_out);
	if (sigsetjmp(here, 0)) {
		way_out = NULL;
		return false;
	}
	way_out = &here;
	work(ctx);
	way_out = NULL;
	return true;
}
