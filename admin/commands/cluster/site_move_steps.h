/* admin/commands/cluster/site_move_steps.h - the steps of a site's move.  Private to the files site_move*.c.
 *
 * A step may block.  It is done if it names nothing that it waits for, and may be taken any number of times. */
#ifndef ADMIN_COMMANDS_CLUSTER_SITE_MOVE_STEPS_H
#define ADMIN_COMMANDS_CLUSTER_SITE_MOVE_STEPS_H

#include "admin/command_table.h"
#include "admin/commands/cluster/site_move_state.h"

enum site_step {
	SITE_STEP_JOIN,
	SITE_STEP_COPY,
	SITE_STEP_SETTINGS,
	SITE_STEP_CERTIFICATE,
	SITE_STEP_NAME,
	SITE_STEP_DNS,
	SITE_STEP_TTL,
	SITE_STEP_ABILITIES,
	SITE_STEP_DRAIN,
	SITE_STEP_LEAVE,
	SITE_STEPS,
};

/* What the job remembers between rounds.  Forgetting it only makes a move take longer. */
struct site_move_memory {
	enum site_step step;  /* the steps before it are done */
	bool stays;           /* this server is still needed afterwards */
	unsigned ttl_s;       /* the longest of the records that have led to this server */
	int64_t published_ms; /* since when the DNS has been right, on the monotonic clock; 0: it is not */
	int64_t unlinked_ms;  /* since when the new server has not been connected; 0: it is */
	json_t *notes;        /* its keys are what the steps have noted */
};

/* One run of the job. */
struct site_move_round {
	struct node_host *host;
	struct cancel cancel;
	struct arena arena;
	struct site_move move;
	struct site_move_memory *memory;
	struct directory *directory;
	const char *to, *to_id;         /* the new server's name, and its id as text; NULL until it has joined */
	const struct peer_status *link; /* to that server; NULL unless it is connected */
	struct dns_lead *leads;         /* once they are looked up */

	json_t *waits, *records, *progress; /* of the report */
};

struct site_step_row {
	const char *name, *title;
	void (*take)(struct site_move_round *r);
	unsigned pause_s; /* between rounds, while it waits */
	bool may_skip;
	bool is_for_leaving; /* it is left out if this server stays */
};

extern const struct site_step_row site_steps[SITE_STEPS];

/* Returns the step with this name, or NULL. */
const struct site_step_row *site_step_named(struct view name);

/* Names something that the step waits for. */
void site_move_wait(struct site_move_round *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds what the administrator has to do about the last of those. */
void site_move_fix(struct site_move_round *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Tells the administrator something that does not hold the move up. */
void site_move_note(struct site_move_round *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* As site_move_edit, and as unattended_run with the rights of whoever has asked for the move.  After a failure, these
 * return false, and the step waits. */
bool site_move_set(struct site_move_round *r, char kind, const char *key, const char *value);
bool site_move_run(struct site_move_round *r, const char *const *argv);
/* Returns the administrator for whom the job acts; nothing if it has the rights of a shell. */
struct view site_move_web_user(struct site_move_round *r);

void site_move_take_settings(struct site_move_round *r); /* site_move_settings.c */
void site_move_take_certificate(struct site_move_round *r);
void site_move_take_name(struct site_move_round *r); /* site_move_dns.c */
void site_move_take_dns(struct site_move_round *r);
void site_move_take_ttl(struct site_move_round *r);

/* site_move_print.c: these print a report as text, or only what is new in it since `before`, which may be NULL. */
void site_move_print(struct command_ctx *ctx, const json_t *report);
void site_move_print_news(struct command_ctx *ctx, const json_t *before, const json_t *report);

#endif
