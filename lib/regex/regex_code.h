/* lib/regex/regex_code.h - the compiled form of an expression: regex.c generates it, regex_match.c runs it. */
#ifndef LIB_REGEX_REGEX_CODE_H
#define LIB_REGEX_REGEX_CODE_H

#include "lib/regex/regex.h"

#define NO_PLACE UINT32_MAX /* as a position in the text or the program */

enum regex_op {
	OP_CHAR, /* `a` is the character, in lower case if case is ignored */
	OP_ANY,
	OP_SET,   /* `a` is the number of a set   */
	OP_SPLIT, /* continue at `a`, or else at `b` */
	OP_JUMP,  /* continue at `a` */
	OP_SAVE,  /* save the position as group mark `a` */
	OP_BEGIN,
	OP_END,
	OP_EDGE,
	OP_INNER,
	OP_WORD_BEGIN,
	OP_WORD_END,
	OP_BACKREF, /* `a` is the number of a group */
	OP_MATCH,
};

struct regex_step {
	enum regex_op op;
	uint32_t a, b;
};

struct regex_range {
	uint32_t first, last;
};

struct regex_set {
	bool not;
	struct regex_range *ranges;
	size_t n;
};

struct regex {
	struct regex_step *steps;
	size_t n, room; /* room: only while the program is written */
	struct regex_set *sets;
	size_t n_sets;
	size_t groups; /* including the whole match */
	bool nocase, is_ascii, has_backrefs;
	bool is_search;   /* made by regex_create_for_search */
	bool starts[256]; /* bytes that a match may begin with */
};

/* Returns the first character of `text`, and its length in *len.  An invalid UTF-8 byte is a character by itself. */
uint32_t regex_char(struct view text, size_t *len);
bool regex_is_word(uint32_t c);
/* True if the step consumes this character. */
bool regex_takes(const struct regex *re, const struct regex_step *s, uint32_t c);
/* True if the assertion, OP_BEGIN to OP_WORD_END, holds before the byte `at`. */
bool regex_holds(const struct regex *re, enum regex_op op, struct view text, size_t at);

/* Subtracts `cost` from *steps.  False: they have run out. */
static inline bool regex_charge(uint64_t *steps, uint64_t cost)
{
	*steps -= cost < *steps ? cost : *steps;
	return *steps > 0;
}

/* As regex_match without groups, and much faster on a long text.  Not for searches or backreferences. */
bool regex_dfa_match(const struct regex *re, struct view text, uint64_t *steps);
/* As regex_match, for backreferences.  `best` gets the offsets at which the first groups begin and end. */
bool regex_backtrack(const struct regex *re, struct view text, uint32_t *best, size_t n_best, uint64_t *steps);

#endif
