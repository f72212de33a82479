/* filter/sieve/run.h - the state of one script run, for the implementations of commands and tests. */
#ifndef FILTER_SIEVE_RUN_H
#define FILTER_SIEVE_RUN_H

#include "filter/sieve/mail.h"
#include "filter/sieve/script.h"

enum run_state { RUN_ON, RUN_BREAKING, RUN_RETURNED, RUN_STOPPED, RUN_FAILED };

/* The variables of a running script; global variables are shared. */
struct frame {
	const struct sieve_script *script;
	struct view **variables; /* as in script->variables */
	struct view name;        /* empty: the top-level script */
	struct frame *outer;     /* the script that included it */
};

struct global {
	struct view name, value;
	struct global *next;
};

struct included {
	struct view name;
	bool global, ran;
	const struct sieve_script *script; /* NULL: there is none */
	struct included *next;
};

struct run {
	const struct sieve_input *in;
	struct sieve_host *host;
	struct arena *arena;
	struct mail mail;
	struct frame *frame;
	const struct node *block;         /* the first command of the block that is running */
	const struct node *discard_block; /* that of the last `discard`; or NULL */
	struct match_values matched;
	struct global *globals;
	struct included *included;
	unsigned includes, depth;
	bool answers;                   /* `vacation` was run */
	struct view flags;              /* the internal variable of imap4flags */
	size_t part;                    /* the current one of `foreverypart`, in mail.parts */
	unsigned loops;                 /* that are running */
	const struct node *ending_loop; /* of RUN_BREAKING */
	struct body_verdicts *verdicts; /* the last answer of a helper (body_isolated.c); or NULL */

	enum run_state state;
	struct failure failure;
	bool keep;      /* nothing has cancelled the implicit keep */
	uint64_t steps; /* remaining */
	size_t memory;  /* arena->used at the start */

	struct sieve_action *actions;
	size_t n_actions, room_actions;
	struct sieve_memory *remember;
	size_t n_remember, room_remember;
	const char **remarks;
	size_t n_remarks, room_remarks;
};

/* Fails the run with the error "line …: …", worded for the user. */
void run_fail(struct run *r, unsigned line, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Fails the run with FAIL_CORRUPT, because helpers have failed on the message. */
void run_fail_unparsed(struct run *r, unsigned line);
/* Adds a string literal to the remarks of the outcome. */
void run_remark(struct run *r, const char *remark);
/* Charges steps and checks the limits.  Returns false if the run has failed. */
bool run_charge(struct run *r, const struct node *n, uint64_t steps);
void run_commands(struct run *r, const struct node *first);
bool run_test(struct run *r, const struct node *n);

/* Returns the string with its variables expanded. */
struct view run_text(struct run *r, const struct string *s);
/* True if no string of the list has variables. */
bool list_is_constant(const struct list *l);
/* As run_text, for a tag's value; empty if the tag is absent. */
struct view run_option(struct run *r, const struct node *n, enum tag tag);

/* Compares successive values with the keys of a test.  Call run_begin_match, then run_match until it returns true, and
 * finally run_end_match, which evaluates :count. */
struct matching {
	const struct node *node;
	struct match match;
	const struct key *keys;
	size_t n_keys, stride; /* stride: bytes from one key to the next */
	struct match_values *values;
	struct arena *arena; /* for the folded forms of the values */
	uint64_t count;
};
void run_begin_match(struct run *r, const struct node *n, struct matching *m);
bool run_match(struct run *r, struct matching *m, struct value *v);
bool run_match_text(struct run *r, struct matching *m, struct view text);
bool run_end_match(struct run *r, struct matching *m);

/* Adds an action for the message in its current state; the caller fills in the rest. */
struct sieve_action *run_act(struct run *r, enum sieve_action_kind kind, const struct node *n);

/* Performs the implicit keep, unless the message was already filed into INBOX (commands.c). */
void run_implied_keep(struct run *r);

/* Returns a frame for the named script, nested in the current frame. */
struct frame *run_frame(struct run *r, const struct sieve_script *s, struct view name);

/* These work on space-separated flags (flags.c): the valid ones in a list, and a set as a list for an action. */
struct view flags_given(struct run *r, const struct list *strings);
const struct view *flags_list(struct view flags, struct arena *arena, size_t *n);

#endif
