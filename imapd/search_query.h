/* imapd/search_query.h - translates the keys of SEARCH (RFC 9051 6.4.4) into a query (search/query.h), and
 * gives the evaluator access to the messages of the selected mailbox.  Nothing here blocks. */
#ifndef IMAPD_SEARCH_QUERY_H
#define IMAPD_SEARCH_QUERY_H

#include "imapd/fetch.h"
#include "search/query.h"

#define SEARCH_INDEX_TERMS_MAX 1024u /* looked up in the index for one command, about 100 ms; ours */

/* Appends the node for `key`, with its data in the command's arena.  Add all keys, in order.  FAIL_EXISTS: the charset
 * is unknown or the string is invalid (BADCHARSET).  After FAIL_AGAIN, repeat the call. */
enum fail search_add_key(struct imap_session *s, const struct imap_search_key *key, struct query *q,
			 struct failure *why);
/* Runs query_step on the message of `r`.  `index` is the index's answer, which may be empty.  Fails as the reading_
 * functions do. */
enum fail search_step(struct query *q, const struct search_question *index, struct reading *r, unsigned *at,
		      struct failure *why);

#endif
