/* admin/commands/queue/queue.h - what the `queue` commands share. */
#ifndef ADMIN_COMMANDS_QUEUE_QUEUE_H
#define ADMIN_COMMANDS_QUEUE_QUEUE_H

#include "admin/remote/queue.h"

/* A list that is printed in pieces, as text or as a JSON array. */
struct queue_listing {
	struct command_ctx *ctx;
	int64_t now;
	bool json;
	uint64_t shown;
	struct buf out; /* pending output */
};

void queue_listing_begin(struct queue_listing *l, struct command_ctx *ctx, bool json);
/* Appends a list element; consumes the reference. */
void queue_listing_put_json(struct queue_listing *l, json_t *json);
/* Counts an element, and flushes the output if enough is buffered. */
void queue_listing_count(struct queue_listing *l);
void queue_listing_flush(struct queue_listing *l);
void queue_listing_end(struct queue_listing *l);

/* The message that an id prefix selects. */
struct queue_named {
	struct arena arena;
	struct queue_place place;
	unsigned n; /* the number of matches */
};

/* FAIL_REFUSED: the word is not an id, or is ambiguous.  Blocks. */
enum fail queue_find_named(struct command_ctx *ctx, const char *word, struct queue_named *out, struct failure *why);

#endif
