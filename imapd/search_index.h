/* imapd/search_index.h - narrows a SEARCH with the search index (search/index.h), so that messages known not to
 * contain a text are not read.
 *
 * Each text key has a set of candidate messages.  Visible messages that are not indexed yet are candidates for every
 * key. */
#ifndef IMAPD_SEARCH_INDEX_H
#define IMAPD_SEARCH_INDEX_H

#include "imapd/session.h"
#include "search/query.h"

struct proposal {
	bool asked, read; /* the index was queried; `unknown` is computed */
	struct search_question question;
	struct mailbox_cursor at; /* position among the visible messages */
	struct ranges shown;
	struct ranges unknown; /* visible messages that are not indexed */
	struct ranges walk;    /* candidates for the whole search */
};

void proposal_finish(struct proposal *p);
/* Looks up the query's terms in the host's index.  RUN_WAIT: repeat the call when the index has answered.  RUN_DONE:
 * p->question holds the answer, if there is any.  Other results are those of a mailbox scan. */
FAIL_CHECK enum run proposal_ask(struct proposal *p, struct imap_session *s, const struct query *q);
/* Sets p->walk to a superset of the matching UIDs.  False: any message may match. */
bool proposal_narrow(struct proposal *p, struct imap_session *s, const struct query *q);

#endif
