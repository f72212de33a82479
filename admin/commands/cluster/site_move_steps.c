/* admin/commands/cluster/site_move_steps.c - the table of a move's steps, and those that change the cluster. */
#include "admin/commands/cluster/site_move_steps.h"

#include <stdarg.h>

#include "admin/commands/cluster/departure.h"
#include "admin/placement/copies.h"
#include "admin/unattended.h"
#include "lib/base/json_get.h"
#include "mailbox/account_ref.h"
#include "mailbox/users/placement.h"
#include "replicate/cluster/abilities.h"
#include "replicate/cluster/invitations.h"
#include "services/dns/host_roles.h"

#include "lib/base/banned.h"

/* What all steps use. ---------------------------------------------------------------------------------------------- */

static __attribute__((format(printf, 1, 0))) json_t *make_sentence(const char *fmt, va_list args)
{
	char text[2 * FAILURE_TEXT_MAX];

	(void)vsnprintf(text, sizeof(text), fmt, args);
	return json_make_text(view_str(text));
}

void site_move_wait(struct site_move_round *r, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)json_array_append_new(r->waits, json_pack("{s:o, s:n}", "problem", make_sentence(fmt, args), "fix"));
	va_end(args);
}

void site_move_fix(struct site_move_round *r, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)json_object_set_new(json_array_get(r->waits, json_array_size(r->waits) - 1), "fix",
				  make_sentence(fmt, args));
	va_end(args);
}

void site_move_note(struct site_move_round *r, const char *fmt, ...)
{
	va_list args;
	json_t *text;

	va_start(args, fmt);
	text = make_sentence(fmt, args);
	va_end(args);
	(void)json_object_set_new(r->memory->notes, json_string_value(text), json_true());
	json_decref(text);
}

static bool has_succeeded(struct site_move_round *r, enum fail f, const struct failure *why)
{
	if (f == FAIL_NONE)
		return true;
	site_move_wait(r, "%s", why->text);
	site_move_fix(r, "remove the cause; the move tries again by itself");
	return false;
}

bool site_move_set(struct site_move_round *r, char kind, const char *key, const char *value)
{
	struct failure why;

	return has_succeeded(r, site_move_edit(r->host, &r->move, kind, key, view_str(value), &why), &why);
}

struct view site_move_web_user(struct site_move_round *r)
{
	const struct view user = record_value(r->move.record, SITE_MOVE_BY_KEY);

	return view_equal(user, VIEW("-")) ? VIEW_NONE : arena_copy(&r->arena, user);
}

bool site_move_run(struct site_move_round *r, const char *const *argv)
{
	struct failure why;

	return has_succeeded(r, unattended_run(r->host, r->cancel, site_move_web_user(r), argv, NULL, &why), &why);
}

static void show_progress(struct site_move_round *r, json_int_t done, json_int_t total)
{
	r->progress = json_pack("{s:I, s:I, s:I}", "done", done < total ? done : total, "total", total, "bytes",
				(json_int_t)r->link->sent_octets);
}

/* Joining. --------------------------------------------------------------------------------------------------------- */

/* Only a server that came with the move's own token counts: the administrator may be adding another one too. */
static bool find_newcomer(const struct site_move_round *r, struct node_id *out)
{
	const struct record *record = r->move.record;
	struct directory_node node;

	for (const struct record_line *l = record->lines; l < record->lines + record->n; l++)
		if (view_equal(l->key, VIEW(SITE_MOVE_TOKEN_KEY)) &&
		    invitations_find_taker(r->host->data, l->value, out) && directory_node(r->directory, out, &node) &&
		    !node.left)
			return true;
	return false;
}

static void await_newcomer(struct site_move_round *r)
{
	struct node_id id;

	if (!find_newcomer(r, &id)) {
		site_move_wait(r, "the new server has not joined yet");
		site_move_fix(r, "run the command with the token on the new host; a token is valid for an hour");
	} else if (site_move_set(r, '+', SITE_MOVE_TO_KEY, node_hex(&id).s)) {
		site_move_wait(r, "the new server is joining");
	}
}

/* A site may be moving back to a server that was drained when it moved away. */
static void take_join(struct site_move_round *r)
{
	struct directory_node node;

	if (!r->to)
		await_newcomer(r);
	else if (directory_node(r->directory, &r->move.to, &node) && placement_drain(&node) != DRAIN_NONE &&
		 site_move_run(r, (const char *const[]){ "cluster", "drain", "--cancel", r->to_id, NULL }))
		site_move_wait(r, "%s is no longer drained, and takes users again", r->to);
}

/* Copying. --------------------------------------------------------------------------------------------------------- */

/* Users who are placed elsewhere are left to the drain. */
static json_int_t count_shared_accounts(const struct site_move_round *r)
{
	json_int_t n = 0;

	for (size_t i = 0; i < directory_count(r->directory, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(r->directory, DIRECTORY_USERS, i)->name;

		n += account_is_stored(r->host->store, user) && directory_holds(r->directory, &r->move.to, user);
	}
	return n;
}

static bool ask_copies(const struct site_move_round *r, const struct node_id *id, struct node_copies *out)
{
	struct cluster_answers answers;
	bool has_answered;

	copies_ask(r->host, VIEW(""), &answers);
	has_answered = copies_find(&answers, id, out);
	cluster_answers_finish(&answers);
	return has_answered;
}

/* "Unknown" may be the result too, so the new server is asked whether it has one. */
static bool awaits_verdict(const struct site_move_round *r)
{
	struct cluster_answers answers;
	bool has_arrived;

	if (r->host->n_services == 0 || r->link->connected_ms >= HOST_ROLES_WAIT_S * 1000L)
		return false;
	cluster_query(r->host, SUCCESSOR_QUERY, NULL, &answers);
	has_arrived = strcmp(json_get_string(departure_find_answer(&answers, &r->move.to), "serves"),
			     ability_name(ability_table_get(r->host->abilities, &r->move.to).serves)) == 0;
	cluster_answers_finish(&answers);
	return !has_arrived;
}

/* A busy site is never quite in step, so it is enough that every account has arrived.  No mail is erased before the
 * drain has verified its copy. */
static void take_copy(struct site_move_round *r)
{
	const json_int_t total = count_shared_accounts(r);
	struct node_copies theirs = { 0 };
	const bool is_known = r->link->compared && !r->link->is_comparing && ask_copies(r, &r->move.to, &theirs);
	const bool has_all =
		theirs.accounts >= total || r->link->behind_changes == 0; /* unused accounts are not sent */

	if (!is_known || !has_all || theirs.incomplete > 0) {
		site_move_wait(r, "%s is fetching the mail", r->to);
		show_progress(r, theirs.accounts - theirs.incomplete, total);
	} else if (awaits_verdict(r)) {
		site_move_wait(r, "%s is finding out whether the Internet can reach it", r->to);
	}
}

/* Sending and receiving. ------------------------------------------------------------------------------------------- */

/* This comes after the DNS, because the first real message may be the only proof. */
static void take_abilities(struct site_move_round *r)
{
	const struct departure_abilities unproven =
		departure_find_abilities(r->host, &r->move.from, DEPARTURE_IF_UNPROVEN);

	if (unproven.accepts) {
		site_move_wait(r, "nothing has shown yet that other mail servers can reach %s", r->to);
		site_move_fix(r, "open its port 25, and send it a message from outside");
	}
	if (unproven.serves) {
		site_move_wait(r, "nothing has shown yet that mail clients can reach %s", r->to);
		site_move_fix(r, "open its port 993");
	}
	if (unproven.sends) {
		site_move_wait(r, "nothing has shown yet that %s can send mail to other servers", r->to);
		site_move_fix(
			r,
			"have its provider open port 25 and set its reverse DNS, or add a relay; to try it, run there: posthorn send-test ADDRESS");
	}
}

/* Draining and leaving. -------------------------------------------------------------------------------------------- */

/* A cancellation that comes between the line and the drain finds nothing to undo, so the job looks again. */
static void begin_drain(struct site_move_round *r)
{
	const struct node_hex me = node_hex(&r->move.from);
	struct site_move now;
	struct failure why;

	if (!site_move_set(r, '+', SITE_MOVE_BEGAN_KEY, "yes") ||
	    !site_move_run(r, (const char *const[]){ "cluster", "drain", "--no-wait", me.s, NULL }))
		return;
	if (site_move_read_own(r->host, &now, &why) == FAIL_NONE && now.phase != SITE_MOVE_RUNNING)
		(void)site_move_run(r, (const char *const[]){ "cluster", "drain", "--cancel", me.s, NULL });
	site_move_finish(&now);
}

static void take_drain(struct site_move_round *r)
{
	const json_int_t users = (json_int_t)directory_count(r->directory, DIRECTORY_USERS);
	struct node_copies own = { 0 };
	struct node_status status;
	struct directory_node me;

	if (directory_node(r->directory, &r->move.from, &me) && placement_drain(&me) == DRAIN_NONE)
		begin_drain(r);
	if (json_array_size(r->waits) > 0 || (ask_copies(r, &r->move.from, &own) && copies_are_gone(&own)))
		return;
	site_move_wait(r, "this server erases each account once its copy has been verified");
	show_progress(r, own.accounts < users ? users - own.accounts : 0, users);
	r->host->status(r->host, &status);
	if (status.move_stalled.class != FAIL_NONE)
		(void)has_succeeded(r, status.move_stalled.class, &status.move_stalled);
}

/* Without --yes, the command checks once more that no name depends on this server. */
static void take_leave(struct site_move_round *r)
{
	const bool is_forced = record_has(r->move.record, SITE_MOVE_SKIP_KEY, view_str(site_steps[SITE_STEP_DNS].name));

	if (!site_move_set(r, '+', SITE_MOVE_STAGE_KEY, "leave") ||
	    site_move_run(r, (const char *const[]){ "cluster", "leave", is_forced ? "--yes" : NULL, NULL }))
		return;
	if (!site_move_has_left(r->host)) {
		(void)site_move_set(r, '-', SITE_MOVE_STAGE_KEY, "leave");
		return;
	}
	(void)json_array_clear(r->waits);
	site_move_note(r, "%s does not know yet that the old server has left; run there: posthorn cluster remove %s",
		       r->to, r->host->name);
}

/* The table. ------------------------------------------------------------------------------------------------------- */

/* clang-format off */
const struct site_step_row site_steps[SITE_STEPS] = {
	[SITE_STEP_JOIN]        = { "join", "Add the new server", take_join, .pause_s = 1 },
	[SITE_STEP_COPY]        = { "copy", "Copy the mail", take_copy, .pause_s = 1 },
	[SITE_STEP_SETTINGS]    = { "settings", "Carry over the settings", site_move_take_settings, .pause_s = 3,
				    .may_skip = true },
	[SITE_STEP_CERTIFICATE] = { "certificate", "Get a certificate", site_move_take_certificate, .pause_s = 3,
				    .may_skip = true, .is_for_leaving = true },
	[SITE_STEP_NAME]        = { "name", "Check the name that mail clients use", site_move_take_name, .pause_s = 5,
				    .may_skip = true, .is_for_leaving = true },
	[SITE_STEP_DNS]         = { "dns", "Change the DNS records", site_move_take_dns, .pause_s = 5,
				    .may_skip = true, .is_for_leaving = true },
	[SITE_STEP_TTL]         = { "ttl", "Let the old records expire", site_move_take_ttl, .pause_s = 5,
				    .may_skip = true, .is_for_leaving = true },
	[SITE_STEP_ABILITIES]   = { "abilities", "Check sending and receiving", take_abilities, .pause_s = 3,
				    .may_skip = true, .is_for_leaving = true },
	[SITE_STEP_DRAIN]       = { "drain", "Drain the old server", take_drain, .pause_s = 1 },
	[SITE_STEP_LEAVE]       = { "leave", "Take the old server out of the cluster", take_leave, .pause_s = 5,
				    .is_for_leaving = true },
};
/* clang-format on */

const struct site_step_row *site_step_named(struct view name)
{
	for (const struct site_step_row *step = site_steps; step < site_steps + SITE_STEPS; step++)
		if (view_equal_nocase(name, view_str(step->name)))
			return step;
	return NULL;
}
