/* helper/parsing.h - runs the tasks of mime/parse_task.h in helpers.
 *
 * An input on which helpers have failed is remembered for an hour, so that later readers do not wait. */
#ifndef HELPER_PARSING_H
#define HELPER_PARSING_H

#include "helper/pool.h"

struct helper_parsing;
struct parse_call;

/* Isolates the parsers of this process, and undoes that.  No other thread may parse during either call. */
struct helper_parsing *helper_parsing_create(struct helper_pool *pool);
void helper_parsing_destroy(struct helper_parsing **p);

/* The packets of HELPER_PARSE.  These are pure. */

void helper_put_parse_arguments(const struct parse_call *c, struct buf *out);
/* True if c->answer is well-formed. */
bool helper_check_parse_answer(const struct parse_call *c);

#endif
