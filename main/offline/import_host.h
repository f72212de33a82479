/* main/offline/import_host.h - `import cpanel` and `import dovecot`: applies a plan (import/host/plan.h) to the
 * node by ordinary commands.  It adds what is missing, and removes only rules that could discard wanted mail, so it can
 * be repeated. */
#ifndef MAIN_OFFLINE_IMPORT_HOST_H
#define MAIN_OFFLINE_IMPORT_HOST_H

#include "import/host/plan.h"
#include "main/offline/host_reader.h"
#include "main/offline/import.h"

/* Returns the exit code. */
int import_host_run(const struct import_call *call, const struct conf *conf);

/* Internal to import_host*.c. -------------------------------------------------------------------------------------- */

/* The arguments of a command. */
#define HOST_WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

#define HOST_MALFORMED "the process that read these files has given a malformed answer"

struct host_import {
	struct host_plan *plan;
	const struct conf *conf;
	bool is_dry_run;
	GPtrArray *given;              /* as in struct host_reader */
	struct scratch *spool;         /* for the readers of mail, or NULL */
	struct host_launcher launcher; /* of those readers */
	const char *new_delimiters;    /* what recipient_delimiter was set to, or NULL */
	struct buf said;               /* the output of the last command */
};

/* Runs a command on the node, running or stopped; `input` may be NULL.  A failure becomes an error about `what`. */
bool host_import_ask(struct host_import *h, const char *what, const char *const *words, const char *input);
/* The same for a command that changes something: a dry run skips it. */
bool host_import_change(struct host_import *h, const char *what, const char *const *words, const char *input);
/* Runs a command that lists, and returns a new object with the entries by name; NULL if it fails. */
json_t *host_import_list(struct host_import *h, const char *what, const char *const *words);
/* Starts the launcher.  Call it before anything of the old host is read.  False, with an error: it has failed. */
bool host_import_start_launcher(struct host_import *h);
/* Imports one place with mail or collections; a dry run only counts.  FAIL_FULL: the user is over quota.  Every failure
 * is also an error in the plan. */
enum fail host_import_mail(struct host_import *h, struct host_user *u, const struct host_mail *m);

/* Applies all of one user.  `here` is the entry of `user list`, or NULL. */
void host_import_user(struct host_import *h, struct host_user *u, const json_t *here);

/* Print the plan with its results. */
void host_import_print(const struct host_import *h);
void host_import_print_json(const struct host_import *h);

#endif
