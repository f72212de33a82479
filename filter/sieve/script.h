/* filter/sieve/script.h - a parsed script: commands and tests as nodes, strings with resolved variables.
 *
 * The parser (parse.c) checks a script against the tables of commands and tests (commands.c, tests.c), so a run meets
 * only valid nodes.  Everything is allocated in the script's arena and is immutable afterwards. */
#ifndef FILTER_SIEVE_SCRIPT_H
#define FILTER_SIEVE_SCRIPT_H

#include "filter/sieve/match.h"
#include "filter/sieve/sieve.h"
#include "lib/base/mem.h"

/* What `require` may name. */
#define EXTENSIONS(X)                                                                                                  \
	X(FILEINTO, "fileinto")                                                                                        \
	X(REJECT, "reject")                                                                                            \
	X(EREJECT, "ereject")                                                                                          \
	X(ENVELOPE, "envelope")                                                                                        \
	X(ENCODED, "encoded-character")                                                                                \
	X(VACATION, "vacation")                                                                                        \
	X(SECONDS, "vacation-seconds")                                                                                 \
	X(COPY, "copy")                                                                                                \
	X(BODY, "body")                                                                                                \
	X(DATE, "date")                                                                                                \
	X(INDEX, "index")                                                                                              \
	X(RELATIONAL, "relational")                                                                                    \
	X(VARIABLES, "variables")                                                                                      \
	X(REGEX, "regex")                                                                                              \
	X(FLAGS, "imap4flags")                                                                                         \
	X(SUBADDRESS, "subaddress")                                                                                    \
	X(MAILBOX, "mailbox")                                                                                          \
	X(SPECIAL, "special-use")                                                                                      \
	X(DUPLICATE, "duplicate")                                                                                      \
	X(INCLUDE, "include")                                                                                          \
	X(EDIT, "editheader")                                                                                          \
	X(SPAMTEST, "spamtest")                                                                                        \
	X(SPAMTESTPLUS, "spamtestplus")                                                                                \
	X(VIRUSTEST, "virustest")                                                                                      \
	X(ENVIRONMENT, "environment")                                                                                  \
	X(ENOTIFY, "enotify")                                                                                          \
	X(IHAVE, "ihave")                                                                                              \
	X(MIME, "mime")                                                                                                \
	X(FOREVERYPART, "foreverypart")                                                                                \
	X(EXTRACTTEXT, "extracttext")                                                                                  \
	X(OCTET, "comparator-i;octet")                                                                                 \
	X(ASCII_CASEMAP, "comparator-i;ascii-casemap")                                                                 \
	X(NUMERIC, "comparator-i;ascii-numeric")                                                                       \
	X(UNICODE, "comparator-i;unicode-casemap")

enum extension {
#define X(name, text) EXT_##name,
	EXTENSIONS(X)
#undef X
		EXTENSIONS_COUNT,
};
extern const struct view extension_names[EXTENSIONS_COUNT];

/* Strings ---------------------------------------------------------------------------------------------------------- */

/* A part of a string: text, the `number`th match value (RFC 5229 3.2), or the script's `number`th variable. */
enum piece_kind { PIECE_TEXT, PIECE_MATCH, PIECE_VARIABLE };
struct piece {
	enum piece_kind kind;
	unsigned number;
	struct view text;
};

struct string {
	struct view text;           /* without pieces: all of it */
	const struct piece *pieces; /* NULL: the string is constant */
	size_t n_pieces;
	struct key key; /* if the string is a constant key */
	unsigned line;
};

struct list {
	struct string *at;
	size_t n;
};

/* Nodes ------------------------------------------------------------------------------------------------------------ */

/* Tagged arguments.  Some share a name and differ in their requirements. */
enum tag {
	TAG_IS,
	TAG_CONTAINS,
	TAG_MATCHES,
	TAG_REGEX,
	TAG_VALUE,
	TAG_COUNT,
	TAG_COMPARATOR,
	TAG_ALL,
	TAG_LOCALPART,
	TAG_DOMAIN,
	TAG_USER,
	TAG_DETAIL,
	TAG_INDEX,
	TAG_LAST,
	TAG_EDIT_INDEX,
	TAG_EDIT_LAST,
	TAG_OVER,
	TAG_UNDER,
	TAG_COPY,
	TAG_CREATE,
	TAG_FLAGS,
	TAG_SPECIAL,
	TAG_DAYS,
	TAG_SECONDS,
	TAG_SUBJECT,
	TAG_FROM,
	TAG_ADDRESSES,
	TAG_MIME,
	TAG_HANDLE,
	TAG_ZONE,
	TAG_ORIGINALZONE,
	TAG_RAW,
	TAG_CONTENT,
	TAG_TEXT,
	TAG_LOWER,
	TAG_UPPER,
	TAG_LOWERFIRST,
	TAG_UPPERFIRST,
	TAG_QUOTEWILDCARD,
	TAG_QUOTEREGEX,
	TAG_ENCODEURL,
	TAG_LENGTH,
	TAG_HEADER,
	TAG_UNIQUEID,
	TAG_EXPIRE,
	TAG_PERSONAL,
	TAG_GLOBAL,
	TAG_ONCE,
	TAG_OPTIONAL,
	TAG_PERCENT,
	TAG_IMPORTANCE,
	TAG_OPTIONS,
	TAG_MESSAGE,
	TAG_MIME_PART,
	TAG_ANYCHILD,
	TAG_TYPE,
	TAG_SUBTYPE,
	TAG_CONTENTTYPE,
	TAG_PARAM,
	TAG_NAME,
	TAG_FIRST,
	TAGS_COUNT,
};
#define BIT(tag) (UINT64_C(1) << (tag))

/* Groups of tags, for the tables of commands and tests. */
#define TAGS_MATCH                                                                                                     \
	(BIT(TAG_IS) | BIT(TAG_CONTAINS) | BIT(TAG_MATCHES) | BIT(TAG_REGEX) | BIT(TAG_VALUE) | BIT(TAG_COUNT) |       \
	 BIT(TAG_COMPARATOR))
#define TAGS_PART       (BIT(TAG_ALL) | BIT(TAG_LOCALPART) | BIT(TAG_DOMAIN) | BIT(TAG_USER) | BIT(TAG_DETAIL))
#define TAGS_INDEX      (BIT(TAG_INDEX) | BIT(TAG_LAST))
#define TAGS_MIME       (BIT(TAG_MIME_PART) | BIT(TAG_ANYCHILD))
#define TAGS_MIME_VALUE (BIT(TAG_TYPE) | BIT(TAG_SUBTYPE) | BIT(TAG_CONTENTTYPE) | BIT(TAG_PARAM))
#define TAGS_MODIFIER                                                                                                  \
	(BIT(TAG_LOWER) | BIT(TAG_UPPER) | BIT(TAG_LOWERFIRST) | BIT(TAG_UPPERFIRST) | BIT(TAG_QUOTEWILDCARD) |        \
	 BIT(TAG_QUOTEREGEX) | BIT(TAG_ENCODEURL) | BIT(TAG_LENGTH))

struct run;
struct node;
struct parser;

/* A command or a test: a row of a table. */
struct word {
	const char *name;
	const char *example;  /* a usage example, for error messages */
	enum extension needs; /* EXTENSIONS_COUNT: none */
	/* Positional arguments: s string, l string list, n number, t test, T test list, b block.  A leading O makes the
	 * first string optional; E the last. */
	const char *arguments;
	uint64_t tags;
	bool (*test)(struct run *r, const struct node *n); /* NULL: a command */
	void (*run)(struct run *r, const struct node *n);  /* NULL: a test, or done while parsing */
	/* Further checks; returns false after parse_refuse.  May be NULL. */
	bool (*check)(struct parser *p, struct node *n);
};

struct option { /* a tag that has a value */
	enum tag tag;
	struct list text;
	uint64_t number;
	struct option *next;
};

#define NODE_TEXTS 3u

struct node {
	const struct word *word;
	unsigned line;
	uint64_t tags; /* bits of the tags present */
	struct option *options;
	struct match match;
	struct list text[NODE_TEXTS]; /* in argument order; omitted arguments have no strings */
	struct list keys;             /* the last of them, if the word has TAGS_MATCH */
	uint64_t number;
	struct node *tests; /* the first test; the others follow by `next` */
	struct node *block; /* likewise */
	struct node *next;
	const void *made; /* prepared by `check` for the run */
};

static inline bool node_has(const struct node *n, enum tag tag)
{
	return n->tags & BIT(tag);
}

/* Returns the value of a tag; NULL if it is absent. */
const struct option *node_option(const struct node *n, enum tag tag);

struct variable {
	struct view name; /* without "global."; case-insensitive */
	bool global;
	bool declared; /* global, and `${name}` also refers to it */
};

struct sieve_script {
	struct arena *arena; /* holds everything: `own`, or the run's arena for an included script */
	struct arena own;
	struct node *commands;
	struct variable *variables;
	size_t n_variables;
	uint64_t extensions; /* bits of enum extension */
};

static inline bool script_has(const struct sieve_script *s, enum extension e)
{
	return s->extensions & BIT(e);
}

/* Parses a script into `out`, which must be zeroed except for its arena. */
enum fail script_read(struct view text, struct sieve_script *out, struct failure *why);

extern const struct word command_words[], test_words[]; /* a NULL name ends each */

#endif
