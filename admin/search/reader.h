/* admin/search/reader.h - evaluates a typed query for the messages of an account.
 *
 * The search index and the summary cache are used if the node is running.  A thin node fetches no body.  Calls block.
 */
#ifndef ADMIN_SEARCH_READER_H
#define ADMIN_SEARCH_READER_H

#include "admin/search/names.h"
#include "mime/outline.h"
#include "replicate/cluster/host.h"

struct search_reader {
	/* Set by the caller, after search_reader_init. */
	struct query *query;
	const struct search_name *names;

	struct node_host *host;
	struct source local; /* asks no other node */
	struct arena arena;  /* of the question */
	struct search_question question;
	unsigned mailbox; /* its position in the account */

	/* The current message, and what was read of it. */
	const struct message *message;
	struct buf excerpt, outline, summary, texts;
	struct failure lack; /* why something that a condition needed was unreadable; FAIL_NONE: nothing was */
};

/* `keys` are borrowed, and may be NULL. */
void search_reader_init(struct search_reader *r, struct node_host *host, struct seal_keys *keys);
void search_reader_finish(struct search_reader *r);
/* Call it before the messages of each mailbox. */
void search_reader_enter(struct search_reader *r, struct view user, unsigned position, const struct mailbox_info *info);
/* Sets r->lack.  A message whose body is missing is judged by its outline, and one without either does not match. */
bool search_reader_matches(struct search_reader *r, const struct message *m);
/* Lends bytes that begin with the message's header, until the next call; none if it cannot be read. */
struct view search_reader_header(struct search_reader *r, const struct message *m);

#endif
