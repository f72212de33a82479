/* main/conn_memory.h - counts what a connection holds against the node's memory budget (node/budget.h), and closes it
 * if it holds memory without making progress while the budget is under pressure.  The same for every protocol. */
#ifndef MAIN_CONN_MEMORY_H
#define MAIN_CONN_MEMORY_H

#include <ev.h>

#include "node/budget.h"

#define CONN_UNCOUNTED_MAX  16384u /* bytes that any connection may hold: `connections_max` bounds their sum; ours */
#define CONN_PROGRESS_BYTES 65536  /* a transfer must move so many bytes … */
#define CONN_STALL_SHORT_S  8      /* … within this time while the budget is short, … */
#define CONN_STALL_TIGHT_S  30     /* … or this while it is tight; else its protocol's timeouts apply; ours */

struct conn;

/* A member of the connection.  All zeros at first. */
struct conn_memory {
	size_t reserved; /* bytes, for messages in transit */
	struct budget_buffers buffers;
	ev_timer check;     /* runs while the connection holds memory */
	int64_t progress;   /* bytes that the client had sent or received at … */
	double progress_at; /* … this time of the loop; 0: not measured yet */
};

/* The `room` of a session's host: reserves memory for a message, or gives it back (negative). */
bool conn_memory_reserve(struct conn *c, int64_t bytes);
/* Counts the buffers, when the connection is about to wait.  False: they exceed its share; close it. */
bool conn_memory_count(struct conn *c);
/* Gives back what the buffers were counted for, when the connection ends or leaves its loop. */
void conn_memory_stop(struct conn *c);

#endif
