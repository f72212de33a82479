/* lib/base/stack_local.h - one pointer for each stack: that of a thread, a fiber or a resumable job.  It starts as
 * NULL. mime/isolation.h keeps its current scope there. */
#ifndef LIB_BASE_STACK_LOCAL_H
#define LIB_BASE_STACK_LOCAL_H

void *stack_local_get(void);
void stack_local_set(void *value);

#endif
