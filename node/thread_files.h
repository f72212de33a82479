/* node/thread_files.h - keeps the thread indexes of large accounts (mime/thread_index.h) in DATA/threads. */
#ifndef NODE_THREAD_FILES_H
#define NODE_THREAD_FILES_H

#include "mime/threader.h"
#include "node/node_state.h"

/* Returns the host of the node's threaders; free it after the workers have stopped. */
struct threader_host *thread_files_create(const struct node *n);
void thread_files_destroy(struct threader_host **h);
/* Removes the user's file, if there is one.  Blocks. */
void thread_files_remove(const struct threader_host *h, struct view user);

#endif
