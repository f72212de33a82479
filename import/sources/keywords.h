/* import/sources/keywords.h - message keywords, as Maildir servers store them. */
#ifndef IMPORT_SOURCES_KEYWORDS_H
#define IMPORT_SOURCES_KEYWORDS_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

/* Appends a keyword to a space-separated list, unless the list has it.  Bytes that are invalid in a keyword become
 * '_'. */
void keyword_put(struct buf *list, struct view keyword);
/* Appends each keyword of another such list. */
void keyword_put_all(struct buf *list, struct view keywords);

/* dovecot-keywords: "0 $Forwarded", "1 work", …; file names use 'a' for the first, 'b' for the second. */
struct keyword_letters {
	struct view name[26]; /* empty: not used */
};
/* Parses dovecot-keywords, skipping invalid lines.  The names point into `text`. */
void keyword_letters_parse(struct view text, struct keyword_letters *out);

/* courierimapkeywords: a directory with the file ":list", which has the keywords of all messages, and newer files, one
 * per message. */
struct courier_keywords {
	struct arena arena;
	size_t n, room;
	struct courier_line {
		struct view key;      /* of the message, see maildir_name.h */
		struct view keywords; /* as keyword_put makes them */
		uint64_t rank;        /* of two lines for one message, the higher rank wins */
	} *at;
};
void courier_keywords_init(struct courier_keywords *c);
void courier_keywords_finish(struct courier_keywords *c);
/* Reads the keywords of a Maildir.  There may be none. */
enum fail courier_keywords_read(struct courier_keywords *c, const char *maildir, struct failure *why);
/* Parses the text of ":list". */
void courier_keywords_parse(struct courier_keywords *c, struct view text);
/* Returns the keywords of a message; empty if it has none. */
struct view courier_keywords_of(const struct courier_keywords *c, struct view key);

#endif
