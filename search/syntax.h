/* search/syntax.h - parses what users type into a search field (docs/search.md).
 *
 *     query = *choice    choice = term *("OR" term)    term = ["-" / "NOT"] ("(" query ")" / [operator ":"] value)
 *     value = word / DQUOTE phrase DQUOTE / "/" pattern "/"
 *
 * Web mail must parse offline, so web/src/mail/search/syntax.ts has the same grammar.  Nothing here blocks. */
#ifndef SEARCH_SYNTAX_H
#define SEARCH_SYNTAX_H

#include "search/query.h"

#define TYPED_QUERY_MAX 8192u /* bytes; ours */

/* The argument of a QUERY_CUSTOM node. */
struct typed_condition {
	enum typed_kind {
		TYPED_FOLDER,
		TYPED_LABEL,
		TYPED_FLAG,
		TYPED_NO_FLAG,
		TYPED_ATTACHMENT,
		TYPED_FILE_NAME
	} kind;
	struct view name;   /* of a folder, label or file, as typed; unused if the node has a pattern */
	struct view folded; /* the same, as mime_fold returns it */
	unsigned flag;      /* of enum message_flag */
};

struct typed_query {
	struct query query; /* linked */
	struct arena arena;
	struct view unknown_operator; /* one that is searched for as text, or empty */
};

/* Parses UTF-8.  `me` is the address that "from:me" stands for.  Dates are in the process's time zone.  FAIL_REFUSED:
 * a value is invalid, or there is no term.  Call typed_query_finish after a failure too. */
enum fail typed_query_init(struct typed_query *q, struct view text, struct view me, struct failure *why);
void typed_query_finish(struct typed_query *q);

#endif
