/* node/jobs/indexing.h - keeps all users' search indexes up to date (search/index.h): indexes new mail in
 * batches, and builds missing indexes.  It also fills the summary cache, and refills it after a loss.  A
 * sealed account is indexed, and its threads are settled, only while its key is open. */
#ifndef NODE_JOBS_INDEXING_H
#define NODE_JOBS_INDEXING_H

#include "node/node_state.h"

struct indexing;
struct node_status;
struct search_question;

/* Starts the indexer, with its files in `DATA/search`.  Blocks briefly. */
struct indexing *indexing_start(struct node *n);
/* As search_index_ask; also schedules an update if the index is behind. */
void indexing_ask(struct indexing *x, struct search_question *q);
struct thread_settling *indexing_threads(struct indexing *x);
/* Schedules an update, which may wait for more mail.  Does not block. */
void indexing_note_change(struct indexing *x, struct view user);
/* Ends that wait for all users.  Does not block. */
void indexing_hurry(struct indexing *x);
/* Schedules removal of the indexes of deleted users, after a directory change.  Does not block. */
void indexing_look_at_all(struct indexing *x);
/* Fills in the fields about the index.  Messages are counted as of each user's last run. */
void indexing_status(struct indexing *x, struct node_status *out);
/* Removes a user's index after a purge, and schedules a rebuild.  Blocks. */
void indexing_forget(struct indexing *x, struct view user);
/* Stops the indexer.  Blocks. */
void indexing_stop(struct indexing *x);
/* Call after indexing_stop, once no thread uses the indexer. */
void indexing_destroy(struct indexing **x);

#endif
