/* lib/base/fiber_stack.c - stacks for fibers, on the C library's ucontext functions (fiber_stack.h).
 *
 * A switch is getcontext and setcontext, because AddressSanitizer replaces swapcontext with a version that discards
 * what it knows about the stack. */
#include "lib/base/fiber_stack.h"

#include <stdbool.h>
#include <sys/mman.h>

#ifndef __has_feature
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#define WITH_ASAN
#include <sanitizer/common_interface_defs.h>
#elif defined(__SANITIZE_THREAD__) || __has_feature(thread_sanitizer)
#define WITH_TSAN
#include <sanitizer/tsan_interface.h>
#endif

#include "lib/base/stack_local.h"

#include "lib/base/banned.h"

/* Only touched pages take memory, as long as a stack is smaller than a huge page.  The deepest JSON that Jansson
 * accepts takes about a third of it. */
#define STACK_SIZE ((2u << 20) - GUARD_SIZE) /* bytes */
#define GUARD_SIZE (64u << 10)               /* inaccessible bytes below it: a multiple of every page size */

static _Thread_local struct fiber_stack *target; /* of the switch in progress */
static _Thread_local void *volatile local;       /* of the running stack */

/* Not inlined: after a switch, a caller could reuse the address of another thread's `local`. */
__attribute__((noinline)) void *stack_local_get(void)
{
	return local;
}

__attribute__((noinline)) void stack_local_set(void *value)
{
	local = value;
}

/* `saved` is NULL if `from` is left for good.  Inlined, because ThreadSanitizer counts a return for the new stack. */
static inline __attribute__((always_inline)) void begin_switch(struct fiber_stack *from, struct fiber_stack *to,
							       void **saved)
{
	to->from = from;
	target = to;
	(void)saved;
#if defined(WITH_ASAN)
	__sanitizer_start_switch_fiber(saved, to->bottom, to->size);
#elif defined(WITH_TSAN)
	__tsan_switch_to_fiber(to->tsan, 0);
#endif
}

static void end_switch(void *saved)
{
	(void)saved;
#ifdef WITH_ASAN
	__sanitizer_finish_switch_fiber(saved, &target->from->bottom, &target->from->size);
#endif
}

static void enter(void)
{
	end_switch(NULL);
	stack_local_set(NULL);
	target->entry();
}

void fiber_stack_init_thread(struct fiber_stack *s)
{
	*s = (struct fiber_stack){ 0 };
#ifdef WITH_TSAN
	s->tsan = __tsan_get_current_fiber();
#endif
}

void fiber_stack_init(struct fiber_stack *s, void (*entry)(void))
{
	char *guard = mmap(NULL, GUARD_SIZE + STACK_SIZE, PROT_NONE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);

	if (guard == MAP_FAILED || mprotect(guard + GUARD_SIZE, STACK_SIZE, PROT_READ | PROT_WRITE) != 0) {
		(void)fputs("posthorn: out of memory for a stack\n", stderr);
		abort(); /* lib/base/fail.h */
	}
	*s = (struct fiber_stack){ .entry = entry, .bottom = guard + GUARD_SIZE, .size = STACK_SIZE };
	(void)getcontext(&s->context);
	s->context.uc_stack = (stack_t){ .ss_sp = (void *)s->bottom, .ss_size = STACK_SIZE };
	makecontext(&s->context, enter, 0);
#ifdef WITH_TSAN
	s->tsan = __tsan_create_fiber(0);
#endif
}

void fiber_stack_finish(struct fiber_stack *s)
{
#ifdef WITH_TSAN
	__tsan_destroy_fiber(s->tsan);
#endif
	(void)munmap((char *)s->bottom - GUARD_SIZE, GUARD_SIZE + STACK_SIZE);
}

void fiber_stack_switch(struct fiber_stack *from, struct fiber_stack *to)
{
	volatile bool is_back = false;
	void *volatile own = stack_local_get();
	void *saved = NULL;

	(void)getcontext(&from->context);
	if (!is_back) {
		is_back = true;
		begin_switch(from, to, &saved);
		(void)setcontext(&to->context);
	}
	end_switch(saved);
	stack_local_set(own);
}

void fiber_stack_leave(struct fiber_stack *from, struct fiber_stack *to)
{
	begin_switch(from, to, NULL);
	(void)setcontext(&to->context);
	abort();
}
