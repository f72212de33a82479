/* Sender rules: a sender that is accepted has a stable form, a stored rule reads back the same, and it matches its
 * sender.
 *
 * The input has lines: a sender as typed, the stored rule, an envelope sender, and an author. */
#include <assert.h>

#include "mailbox/sender_rules.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

/* Returns NULL if no record can hold the rule. */
static struct record *create_rule(struct view sender, struct view rule)
{
	const struct stamp stamp = { 1, 0 };
	struct record *empty = record_create(sender, 1, stamp);
	struct record *r = empty && record_may_hold(rule) ? record_with(empty, "rule", rule, stamp) : NULL;

	record_unref(&empty);
	return r;
}

static void check_stored_again(const struct sender_rule *rule)
{
	struct sender_rule again;
	struct record *r;
	struct buf edits;
	struct view line;

	buf_init(&edits, SIZE_MAX);
	sender_rule_put_edits(rule, &edits);
	line = buf_view(&edits);
	(void)view_cut(&line, ' ');
	r = create_rule(rule->sender, view_cut(&line, '\n'));
	assert(r && sender_rule_read(r, &again));
	assert(again.action == rule->action && again.skips_dmarc == rule->skips_dmarc);
	assert(again.n_networks == rule->n_networks);
	record_unref(&r);
	buf_finish(&edits);
}

static void check_rule(struct view sender, struct view rest, struct arena *arena)
{
	struct record *r = create_rule(sender, view_cut(&rest, '\n'));
	const struct table_records rules = { &r, 1 };
	struct sender_claims claims = { .envelope = view_cut(&rest, '\n'), .authors = &rest, .n_authors = 1 };
	struct sender_match match;
	struct sender_rule rule;

	if (r && sender_rule_read(r, &rule)) {
		check_stored_again(&rule);
		sender_rules_match(&rules, &claims, arena, &match);
		assert(match.rule.action == SENDER_NO_RULE || view_equal(match.rule.sender, sender));
		sender_rules_match(&rules, &(struct sender_claims){ .envelope = sender }, arena, &match);
		assert(match.rule.action == (rule.n_networks ? SENDER_NO_RULE : rule.action));
	}
	record_unref(&r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view rest = view_of(data, len), sender, again;
	struct arena arena;

	arena_init(&arena);
	if (sender_rule_parse_sender(view_cut(&rest, '\n'), &arena, &sender, NULL) == FAIL_NONE) {
		assert(sender_rule_parse_sender(sender, &arena, &again, NULL) == FAIL_NONE &&
		       view_equal(sender, again));
		check_rule(sender, rest, &arena);
	}
	arena_finish(&arena);
	return 0;
}
