/* admin/search/names.h - finds the folders and labels that a query names, as web mail does. */
#ifndef ADMIN_SEARCH_NAMES_H
#define ADMIN_SEARCH_NAMES_H

#include "search/syntax.h"

/* What a node of the query refers to. */
struct search_name {
	bool *mailboxes;     /* TYPED_FOLDER: for each mailbox of the account */
	struct view keyword; /* TYPED_LABEL */
};

/* Gets an entry for each node, in the query's arena.  `s` must block.  FAIL_NOTFOUND: there is no such folder. */
enum fail search_names_resolve(struct typed_query *q, struct home *h, struct source *s, struct search_name **out,
			       struct failure *why);

#endif
