/* mailbox/safeguard/verdicts.c - collects and logs verdicts (verdicts.h). */
#include "mailbox/safeguard/verdicts.h"

#include "lib/base/array.h"
#include "lib/base/log.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define INFO_LINES_MAX 100u /* for one state; ours */
#define ID_TEXT_MAX    64u  /* bytes of a guid or a stamp */

static const char *const events[] = {
	[VERDICT_DROPPED] = "message-dropped",
	[VERDICT_RETAINED] = "message-retained",
	[VERDICT_RETURNED] = "message-returned",
};

static const char *const rule_names[] = {
	[RULE_DELETED] = "deleted",         [RULE_TOMBSTONE] = "tombstone",
	[RULE_PURGED] = "purged",           [RULE_JUDGED_EARLIER] = "judged-earlier",
	[RULE_REPLACED] = "replaced",       [RULE_COUNTERS] = "counters",
	[RULE_UID_REUSED] = "uid-reused",   [RULE_NO_MAILBOX] = "no-mailbox",
	[RULE_LANE_FORKED] = "lane-forked", [RULE_NOT_SENT] = "not-sent",
	[RULE_NO_TRACE] = "no-trace",       [RULE_NOT_RECENT] = "not-recent",
	[RULE_NO_BODY] = "no-body",         [RULE_LIMITED_NODE] = "limited-node",
	[RULE_USER_LEFT] = "user-left",
};

void verdicts_add(struct verdicts *all, struct message_verdict v)
{
	uint8_t *name = mem_alloc(v.mailbox.len + 1);

	if (v.mailbox.len > 0)
		memcpy(name, v.mailbox.at, v.mailbox.len);
	v.mailbox.at = name;
	ARRAY_RESERVE(all->at, all->n, all->capacity, 16);
	all->at[all->n++] = v;
}

void verdicts_finish(struct verdicts *all)
{
	for (size_t i = 0; i < all->n; i++)
		mem_free((void *)all->at[i].mailbox.at);
	mem_free(all->at);
	*all = (struct verdicts){ 0 };
}

static void log_verdict(const struct message_verdict *v, const char *user, enum log_level level)
{
	struct log_line line;
	struct buf id;

	log_begin(&line, level, events[v->outcome]);
	log_text(&line, "user", user);
	log_view(&line, v->is_queued ? "entry" : "mailbox", v->mailbox);
	if (v->uid > 0)
		log_number(&line, "uid", v->uid);
	log_text(&line, "rule", rule_names[v->rule]);
	buf_init(&id, ID_TEXT_MAX);
	put_stamp_text(&id, v->origin);
	log_view(&line, "origin", buf_view(&id));
	buf_clear(&id);
	guid_put(&id, &v->guid);
	if (!v->is_queued)
		log_view(&line, "guid", buf_view(&id));
	buf_finish(&id);
	log_end(&line);
}

void verdicts_log(const struct verdicts *all, const char *user)
{
	unsigned n_notable = 0;

	for (size_t i = 0; i < all->n; i++) {
		const struct message_verdict *v = &all->at[i];
		const bool is_routine = v->outcome == VERDICT_DROPPED && v->rule <= RULE_REPLACED;

		log_verdict(v, user, is_routine || ++n_notable > INFO_LINES_MAX ? LOG_DEBUG : LOG_INFO);
	}
}

bool verdicts_are_all_logged(void)
{
	struct log_line line;

	log_begin(&line, LOG_DEBUG, events[VERDICT_DROPPED]);
	return line.wanted;
}
