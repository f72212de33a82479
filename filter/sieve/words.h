/* filter/sieve/words.h - the check and run functions that the tables in commands.c and tests.c refer to. */
#ifndef FILTER_SIEVE_WORDS_H
#define FILTER_SIEVE_WORDS_H

#include "filter/sieve/parse.h"
#include "filter/sieve/run.h"

/* Commands */
void run_set(struct run *r, const struct node *n); /* variables.c */
bool check_set(struct parser *p, struct node *n);
/* Sets the variable that check_set has found to `v`, with the modifiers of `n`. */
void run_assign(struct run *r, const struct node *n, struct view v);

void run_imap4flags(struct run *r, const struct node *n); /* flags.c */
bool check_flags(struct parser *p, struct node *n);
bool test_hasflag(struct run *r, const struct node *n);

void run_addheader(struct run *r, const struct node *n); /* edit.c */
void run_deleteheader(struct run *r, const struct node *n);
bool check_edit(struct parser *p, struct node *n);

void run_include(struct run *r, const struct node *n); /* include.c */
void run_return(struct run *r, const struct node *n);
bool check_include(struct parser *p, struct node *n);

void run_vacation(struct run *r, const struct node *n); /* vacation.c */
bool check_vacation(struct parser *p, struct node *n);

void run_notify(struct run *r, const struct node *n); /* notify.c */
bool check_notify(struct parser *p, struct node *n);
bool test_valid_method(struct run *r, const struct node *n);
bool test_method_capability(struct run *r, const struct node *n);

void run_error(struct run *r, const struct node *n); /* ihave.c */
bool test_ihave(struct run *r, const struct node *n);
bool check_ihave(struct parser *p, struct node *n);

void run_foreverypart(struct run *r, const struct node *n); /* mime.c */
bool check_foreverypart(struct parser *p, struct node *n);
void run_break(struct run *r, const struct node *n);
bool check_break(struct parser *p, struct node *n);
void run_extracttext(struct run *r, const struct node *n);
bool check_extracttext(struct parser *p, struct node *n);
/* Returns the `i`th header that the test applies to by :mime and :anychild; NULL after the last. */
struct mail *tested_header(struct run *r, const struct node *n, size_t i);
/* Matches what :type, :subtype, :contenttype or :param selects from a header field. */
bool match_mime_value(struct run *r, struct matching *m, const struct mail_field *f);

/* Tests */
bool test_date(struct run *r, const struct node *n); /* date.c */
bool test_currentdate(struct run *r, const struct node *n);

bool test_body(struct run *r, const struct node *n);
bool body_matches(struct run *r, const struct node *n);
/* the same in this process, which must not be a node */ /* body.c */

bool test_environment(struct run *r, const struct node *n); /* environment.c */
bool test_mailboxexists(struct run *r, const struct node *n);
bool test_specialuse(struct run *r, const struct node *n);
bool test_spam(struct run *r, const struct node *n);
bool test_virus(struct run *r, const struct node *n);
bool test_duplicate(struct run *r, const struct node *n);

/* Calls `visit` for each header field with one of these names, or only for the one that :index selects (RFC 5260 6),
 * until it returns true. */
typedef bool field_visitor(struct run *r, struct mail *header, uint32_t field, void *ctx);
bool visit_fields(struct run *r, const struct node *n, const struct list *names, field_visitor *visit, void *ctx);

/* Returns the bits of the extension and of those that it implies; 0 if it is unsupported. */
uint64_t extension_bits(struct view name);

/* True if the text is a single valid recipient address. */
bool is_address(struct view text);
/* True if the text is valid in a From header field: one address, optionally with a display name. */
bool is_author(struct view text);

/* True if `name` is a valid header field name (RFC 5322 3.6.8).  check_field_names checks constant strings. */
bool is_field_name(struct view name);
bool check_field_names(struct parser *p, const struct list *names);

#endif
