/* jmapd/memory.h - reserves the memory that a request needs for the messages that it reads and for its answer. */
#ifndef JMAPD_MEMORY_H
#define JMAPD_MEMORY_H

#include "jmapd/method.h"

#define DECODING_TIMES 2u          /* its own size that a message takes while its parts are decoded */
#define ANSWER_MAX     (80u << 20) /* bytes of one request's answer, roughly; ours: the text of the largest message */

/* Reserves `bytes` for work that is over before the next reservation.  FAIL_LATER: the node is short of memory. */
FAIL_CHECK enum fail jmap_reserve(struct jmap_host *h, uint64_t bytes, struct failure *why);

/* Counts `json`, which may be NULL, as a part of the answer.  Fails the call if the answer would exceed ANSWER_MAX
 * (requestTooLarge), or if the node is short of memory (serverUnavailable). */
void call_count_answer(struct call *c, json_t *json);

#endif
