/* helper/tasks.h - the tasks that take a single call of a helper.  They block, and fail as helper_pool_call does.
 * The first two need a scope, which names the party (mime/isolation.h). */
#ifndef HELPER_TASKS_H
#define HELPER_TASKS_H

#include "filter/bayes/features.h"
#include "helper/pool.h"
#include "lib/base/packet.h"
#include "reports/report.h"
#include "search/extract.h"

/* As features_read, for training.  Inbound mail is tokenized by helper_verify. */
enum fail helper_tokenize(struct helper_pool *pool, struct view message, struct features *out, struct failure *why);
/* As report_mail_read, with its failures too. */
enum fail helper_read_report(struct helper_pool *pool, struct view message, struct report *out, struct failure *why);
/* Returns an extractor for the search index.  No helper sees the mail of two users. */
struct extractor helper_extractor(struct helper_pool *pool);

/* Their packets.  These are pure. */

void helper_put_features(struct view message, struct buf *out);
/* The caller finishes `out`, also if the packet is malformed. */
void helper_decode_features(struct packet_reader *r, struct features *out);
/* Adds to an empty report, and sets `outcome` to the result of report_mail_read.  False: the answer is malformed. */
bool helper_decode_report(struct view answer, struct report *out, struct failure *outcome);

#endif
