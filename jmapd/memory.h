/* jmapd/memory.h - reserves the memory that a request needs for reading messages and for its response. */
#ifndef JMAPD_MEMORY_H
#define JMAPD_MEMORY_H

#include "jmapd/method.h"

#define DECODING_TIMES 2u          /* memory for decoding a message's parts, as a multiple of its size */
#define ANSWER_MAX     (80u << 20) /* approximate bytes per response; ours: the text of the largest message */

/* Reserves `bytes` for work that ends before the next reservation.  FAIL_LATER: the node is short of memory. */
enum fail jmap_reserve(struct jmap_host *h, uint64_t bytes, struct failure *why);

/* Counts `json`, which may be NULL, as part of the response.  Fails the call if the response would exceed ANSWER_MAX
 * (requestTooLarge), or if the node is short of memory (serverUnavailable). */
void call_count_answer(struct call *c, json_t *json);

#endif
