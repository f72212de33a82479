/* queue/outbound/wire_form.h - turns a queued message into what a server receives: converts it, signs it, applies
 * the provider's rules, and adds an ARC set to a forward.  Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_WIRE_FORM_H
#define QUEUE_OUTBOUND_WIRE_FORM_H

#include "queue/outbound/attempt.h"
#include "queue/outbound/transit_text.h"
#include "queue/provider.h"

/* Everything that determines the form. */
struct wire_request {
	struct view user, id, trace_id, from; /* of the queue entry */
	struct oid stored;                    /* the message, for content_read */
	int64_t date_s;                       /* as scheduled_form_date */
	bool is_proven;                       /* written by a local user or a node; only that and list mail is signed */
	struct view sealer;                   /* the domain that adds an ARC set, in DNS form; empty: none does */
	struct view auth_results;             /* for that set, as in struct smtp_delivery */
	struct view list, leave_token;        /* as in struct queue_forward_origin */
	const struct provider *provider;
	bool is_7bit; /* for a server without 8BITMIME */
};

struct wire_form {
	struct transit_text text; /* ends with a line break */
	struct view reverse_path; /* for MAIL FROM; empty: null */
	bool has_utf8_address;    /* in its header */
	bool is_7bit;             /* that conversion was requested, and succeeded */
	struct arena arena;
};

/* Fails as sized_job_run and transit_text_init.  Waits (lib/base/fiber.h). */
enum fail wire_form_init(struct wire_form *form, const struct attempt_env *env, const struct wire_request *request,
			 struct failure *why);
void wire_form_finish(struct wire_form *form, const struct attempt_env *env);

#endif
