/* The amendments that a server makes to a limited node's state (mailbox/safeguard/safeguard.h). */
#include "tests/unit/box_help.h"
#include "tests/unit/seal_help.h"

#include "lib/base/limits.h"
#include "mailbox/purges.h"
#include "mailbox/safeguard/safeguard.h"

#include "lib/base/banned.h"

#define INBOX  VIEW("INBOX")
#define PLANS  VIEW("Plans")
#define THEN   1732287159 /* the time of all ops */
#define DAY_S  86400
#define KEEP_S (30 * DAY_S)

struct checking {
	struct box_test *t;
	struct home *was; /* the server's state; t->home is the limited node's */
	struct safeguard by;
	struct safeguard_report report;
	bool awaits_server;
	bool is_full_member; /* (G6) */
};

static bool awaits_server(void *ctx, uint32_t lane)
{
	(void)lane;
	return ((struct checking *)ctx)->awaits_server;
}

static void server_has_it(struct checking *c)
{
	home_unref(&c->was);
	c->was = home_ref(c->t->home);
}

static int setup_mail(void **state)
{
	struct checking *c = mem_zalloc(sizeof(*c));
	void *box_state;

	setup(&box_state);
	c->t = box_state;
	assert_int_equal(apply(c->t, op_create(OP_FIRST)), FAIL_NONE);
	assert_int_equal(named(c->t, OP_CREATE, PLANS, VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(c->t, INBOX, FLAG_DELETED, NULL, "one"), FAIL_NONE);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "two"), FAIL_NONE);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "three"), FAIL_NONE);
	server_has_it(c);
	c->by = (struct safeguard){ .user = VIEW("a@example.org"),
				    .node = VIEW("north"),
				    .lane = 1,
				    .time = THEN,
				    .seed = { { 1 } },
				    .keep_s = KEEP_S,
				    .awaits_server = awaits_server,
				    .ctx = c };
	*state = c;
	return 0;
}

static int teardown_mail(void **state)
{
	struct checking *c = *state;
	void *box_state = c->t;

	home_unref(&c->was);
	safeguard_report_finish(&c->report);
	mem_free(c);
	return teardown(&box_state);
}

/* Checks the limited node's state, and commits the amendment, if there is one. */
static enum fail check(struct checking *c)
{
	struct box_test *t = c->t;
	struct change *change = change_create();
	struct home *amended = NULL;
	enum fail f;

	safeguard_report_finish(&c->report);
	c->by.theirs = t->home;
	c->by.retains_doubtful[0] = c->is_full_member;
	f = (c->is_full_member ? home_retain_untraced : home_safeguard)(c->was, t->home, &c->by, &t->source, &amended,
									change, &c->report, &t->why);

	if (amended) {
		assert_true(stamp_is_seen(home_seen(amended), (struct stamp){ home_clock(t->home), 0 }));
		change_move_ref(change, t->ref, home_commit(t->home), home_commit(amended));
		assert_int_equal(objstore_commit(t->store->store, change, NULL), FAIL_NONE);
		home_unref(&t->home);
		assert_int_equal(home_load(&t->source, home_commit(amended), &t->home, NULL), FAIL_NONE);
	}
	home_unref(&amended);
	change_destroy(&change);
	return f;
}

static void assert_retains(struct checking *c, unsigned n)
{
	assert_int_equal(check(c), FAIL_NONE);
	assert_int_equal(c->report.retained, n);
}

static void run(struct checking *c, struct op *op, bool keeps)
{
	op->on = keeps;
	assert_int_equal(apply(c->t, op), FAIL_NONE);
}

static void expunge(struct checking *c, bool keeps)
{
	run(c, select_op(OP_EXPUNGE, INBOX, &(struct uid_range){ 1, 9 }), keeps);
}

static void delete_plans(struct checking *c, bool keeps)
{
	struct op *op = op_create(OP_DELETE);

	op->name = PLANS;
	run(c, op, keeps);
}

static void forget_all(struct checking *c)
{
	struct op *op = op_create(OP_FORGET);

	op->before = THEN + 1;
	run(c, op, false);
}

static void forget_tombstones(struct checking *c)
{
	struct op *op = op_create(OP_FORGET);

	op->before = THEN + 1;
	op->time = THEN + 31 * 86400;
	run(c, op, false);
}

/* Asserts the deletion times of the first message of INBOX, and of the one deleted mailbox. */
static void assert_deleted_at(struct checking *c, int64_t time)
{
	struct deleted_mailboxes *all;
	struct mailbox *deleted;
	struct message m;
	int64_t mailbox_time;

	assert_int_equal(mailbox_deleted(box(c->t, INBOX), &c->t->source, &deleted, NULL), FAIL_NONE);
	assert_int_equal(mailbox_message(deleted, &c->t->source, 1, &m, NULL), FAIL_NONE);
	assert_int_equal(m.size, strlen("one"));
	assert_int_equal(m.deleted_time, time);
	assert_int_equal(mailbox_info(box(c->t, INBOX))->deleted_mail.octets, m.size);
	assert_int_equal(home_deleted(c->t->home, &c->t->source, &all, NULL), FAIL_NONE);
	assert_int_equal(deleted_mailboxes_count(all), 1);
	assert_int_equal(deleted_mailbox(all, 0, &c->t->source, &deleted, &mailbox_time, NULL), FAIL_NONE);
	assert_true(view_equal(mailbox_info(deleted)->name, PLANS));
	assert_int_equal(mailbox_info(deleted)->octets, strlen("three"));
	assert_int_equal(mailbox_time, time);
	deleted_mailboxes_destroy(&all);
}

static void ordinary_changes_need_no_amendment(void **state)
{
	struct checking *c = *state;
	struct op *move = select_op(OP_MOVE, INBOX, &(struct uid_range){ 2, 2 });

	move->target = VIEW("Archive");
	run(c, move, true);
	expunge(c, true);
	assert_int_equal(named(c->t, OP_RENAME, VIEW("Archive"), VIEW("Old")), FAIL_NONE);
	delete_plans(c, true);
	c->by.time += 60;
	assert_retains(c, 0);
}

static void what_is_not_kept_is_retained(void **state)
{
	struct checking *c = *state;

	expunge(c, false);
	delete_plans(c, false);
	assert_retains(c, 2);
	assert_int_equal(c->report.revived, 0);
	assert_deleted_at(c, THEN);
	assert_messages(c->t, INBOX, "2:");
}

static void a_deletion_counts_from_its_arrival(void **state)
{
	struct checking *c = *state;

	expunge(c, true);
	delete_plans(c, true);
	c->by.time += KEEP_S;
	assert_retains(c, 2);
	assert_deleted_at(c, THEN + KEEP_S);
}

static void deleted_mail_is_forgotten_only_when_it_is_due(void **state)
{
	struct checking *c = *state;

	expunge(c, true);
	delete_plans(c, true);
	server_has_it(c);
	forget_all(c);
	c->by.time += DAY_S;
	assert_retains(c, 2);
	assert_int_equal(c->report.revived, 2);
	assert_deleted_at(c, THEN);
	server_has_it(c);
	forget_all(c);
	c->by.time += KEEP_S;
	assert_retains(c, 0);
}

/* Applies that kind of op to `n` numbered mailboxes, in few commits. */
static void run_many(struct box_test *t, enum op_kind kind, unsigned first, unsigned n)
{
	for (unsigned i = first; i < first + n;) {
		struct oid before = *home_commit(t->home);
		struct change *change = change_create();

		do {
			struct op *op = op_create(kind);
			struct op_result result;
			struct home *next;
			char name[16];

			(void)snprintf(name, sizeof(name), "Box %u", i);
			op->name = op->author = op->node = view_str(name);
			op->time = THEN;
			op->seed = guid_derive(&(struct guid){ { (uint8_t)kind } }, i);
			if (kind == OP_APPEND)
				op_add_message(op, blob_create(op->name), THEN, 0, NULL, 0);
			assert_int_equal(home_apply(t->home, &t->source, op, &next, change, &result, &t->why),
					 FAIL_NONE);
			arena_finish(&result.arena);
			op_unref(&op);
			home_unref(&t->home);
			t->home = next;
		} while (++i < first + n && i % 256 != 0);
		change_move_ref(change, t->ref, &before, home_commit(t->home));
		assert_int_equal(objstore_commit(t->store->store, change, NULL), FAIL_NONE);
		change_destroy(&change);
	}
}

/* Makes mailboxes with one message each, and has the limited node delete them without retention. */
static void delete_many(struct checking *c, unsigned first, unsigned n)
{
	run_many(c->t, OP_CREATE, first, n);
	run_many(c->t, OP_APPEND, first, n);
	server_has_it(c);
	run_many(c->t, OP_DELETE, first, n);
	c->by.seed.at[0]++;
	assert_int_equal(check(c), FAIL_NONE);
}

static void assert_all_places_hold(struct checking *c, unsigned n_messages)
{
	struct deleted_mailboxes *all;
	unsigned found = 0;

	assert_int_equal(home_deleted(c->t->home, &c->t->source, &all, NULL), FAIL_NONE);
	assert_int_equal(deleted_mailboxes_count(all), DELETED_MAILBOXES_MAX);
	for (unsigned i = 0; i < DELETED_MAILBOXES_MAX; i++) {
		struct mailbox *m;
		int64_t time;

		assert_int_equal(deleted_mailbox(all, i, &c->t->source, &m, &time, NULL), FAIL_NONE);
		found += mailbox_info(m)->messages;
	}
	assert_int_equal(found, n_messages);
	deleted_mailboxes_destroy(&all);
}

static void the_mail_of_too_many_deleted_mailboxes_is_retained_together(void **state)
{
	struct checking *c = *state;

	c->t->store->options.segment_len = 16u << 20; /* the amendment is one change */
	store_reopen(c->t->store);
	source_blocking(&c->t->source, c->t->store->store);
	delete_many(c, 0, DELETED_MAILBOXES_MAX + 10);
	assert_all_places_hold(c, DELETED_MAILBOXES_MAX + 10);
	delete_many(c, DELETED_MAILBOXES_MAX + 10, 3);
	assert_all_places_hold(c, DELETED_MAILBOXES_MAX + 13);
}

static void a_draft_is_retained_too(void **state)
{
	struct checking *c = *state;

	assert_int_equal(flag(c->t, INBOX, 1, 1, FLAGS_ADD, FLAG_DRAFT, NULL), FAIL_NONE);
	server_has_it(c);
	expunge(c, true);
	assert_retains(c, 1);
}

static void purge(struct checking *c, const char *text)
{
	struct oid blob = object_id(OBJECT_BLOB, view_str(text));
	struct op *op = op_create(OP_PURGE);

	op->name = VIEW("a-purge");
	op->blobs = &blob;
	op->n_blobs = text[0] != '\0';
	run(c, op, true);
}

static void a_purge_of_all_mail_is_declined(void **state)
{
	struct checking *c = *state;

	purge(c, "");
	assert_retains(c, 3);
	assert_int_equal(c->report.purges, 1);
	assert_false(home_has_purges(c->t->home));
}

static void a_servers_purge_is_neither_cancelled_nor_changed(void **state)
{
	struct checking *c = *state;
	const struct oid other = object_id(OBJECT_BLOB, VIEW("two"));
	struct op *op = op_create(OP_RECORD);
	char edits[64];

	purge(c, "one");
	c->awaits_server = true;
	assert_int_equal(check(c), FAIL_LATER);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "one"), FAIL_NONE);
	server_has_it(c);
	purge(c, "one");
	assert_retains(c, 0);
	(void)snprintf(edits, sizeof(edits), "+each-blob %s\n", oid_hex(&other).s);
	op->target = PURGES_TABLE;
	op->name = VIEW("a-purge");
	op->edits = view_str(edits);
	run(c, op, false);
	assert_int_equal(check(c), FAIL_REFUSED);
}

static void unproven_messages_are_dropped_from_state_and_history(void **state)
{
	struct checking *c = *state;
	const struct oid guessed = object_id(OBJECT_BLOB, VIEW("guessed"));
	struct oid_set unproven;
	struct commit commit;
	struct buf bytes;
	bool added;

	assert_int_equal(append(c->t, INBOX, FLAG_DELETED, NULL, "guessed"), FAIL_NONE);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "guessed"), FAIL_NONE);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "sent"), FAIL_NONE);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "guessed"), FAIL_NONE);
	expunge(c, true);
	delete_plans(c, true);
	assert_int_equal(objstore_checkpoint(c->t->store->store, NULL), FAIL_NONE);
	oid_set_init(&unproven, 1);
	(void)oid_set_add(&unproven, &guessed, &added);
	c->by.unproven = &unproven;
	assert_retains(c, 0);
	assert_int_equal(c->report.dropped.n, 3);
	assert_messages(c->t, INBOX, "2: 5:");
	assert_deleted_at(c, THEN);
	buf_init(&bytes, COMMIT_LEN_MAX);
	assert_int_equal(objstore_read(c->t->store->store, home_commit(c->t->home), NULL, &bytes, NULL), FAIL_NONE);
	assert_int_equal(commit_parse(buf_view(&bytes), &commit, NULL), FAIL_NONE);
	assert_true(oid_equal(&commit.parents[0], home_commit(c->was)));
	buf_finish(&bytes);
	oid_set_finish(&unproven);
}

static void a_purged_message_is_not_reported_as_lost(void **state)
{
	struct checking *c = *state;
	const struct oid purged = object_id(OBJECT_BLOB, VIEW("two"));
	struct oid_set unproven;
	bool added;

	purge(c, "two");
	server_has_it(c);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "two"), FAIL_NONE);
	oid_set_init(&unproven, 1);
	(void)oid_set_add(&unproven, &purged, &added);
	c->by.unproven = &unproven;
	assert_retains(c, 0);
	assert_int_equal(c->report.dropped.n, 0);
	assert_int_equal(mailbox_info(box(c->t, INBOX))->messages, 1);
	oid_set_finish(&unproven);
}

static void edit_slots(struct checking *c, const char *edits)
{
	run(c, op_create_record(SEAL_TABLE, VIEW("slots"), view_str(edits)), false);
}

static bool has_slot(struct checking *c, const char *slot)
{
	struct record *r = NULL;
	bool has;

	assert_int_equal(home_read_record(c->t->home, &c->t->source, SEAL_TABLE, VIEW("slots"), &r, NULL), FAIL_NONE);
	has = record_has(r, "each-slot", view_str(slot));
	record_unref(&r);
	return has;
}

static void only_the_slots_of_browser_sessions_may_change(void **state)
{
	const struct age_key public = test_public(1);
	struct checking *c = *state;
	struct age_key current;

	run(c, op_set_key(1), false);
	assert_int_equal(check(c), FAIL_NONE);
	assert_false(home_was_ever_sealed(c->t->home));

	run(c, op_set_key(1), false);
	edit_slots(c, "+each-slot recovery ours\n+each-slot session old\n");
	server_has_it(c);
	edit_slots(c, "-each-slot session old\n+each-slot session new\n");
	assert_int_equal(check(c), FAIL_NONE);
	assert_int_equal(c->report.seal_changes, 0);

	for (uint8_t key = 0; key <= 2; key += 2) {
		server_has_it(c);
		run(c, op_set_key(key), false);
		edit_slots(c, "-each-slot recovery ours\n+each-slot recovery theirs\n");
		assert_int_equal(check(c), FAIL_NONE);
		assert_int_equal(seal_current_key(c->t->home, &c->t->source, &current, NULL), FAIL_NONE);
		assert_memory_equal(&current, &public, sizeof(public));
		assert_true(has_slot(c, "recovery ours") && has_slot(c, "session new") &&
			    !has_slot(c, "recovery theirs"));
	}
	server_has_it(c);
	edit_slots(c, "");
	assert_int_equal(check(c), FAIL_NONE);
	assert_true(has_slot(c, "recovery ours"));
}

static void a_message_whose_sealed_form_is_replaced_is_retained(void **state)
{
	struct checking *c = *state;
	struct op *forgery;

	run(c, op_set_key(1), false);
	server_has_it(c);
	forgery = op_convert(box(c->t, PLANS), "other", 1);
	forgery->forms[0].blob = object_id(OBJECT_BLOB, VIEW("three"));
	run(c, forgery, false);
	assert_retains(c, 1);
	assert_int_equal(c->report.resealed, 1);

	server_has_it(c);
	assert_int_equal(named(c->t, OP_RENAME, PLANS, VIEW("Projects")), FAIL_NONE);
	assert_retains(c, 0);
}

static void mail_that_a_full_member_lacks_without_a_trace_is_retained(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	expunge(c, false);
	forget_tombstones(c);
	delete_plans(c, false);
	assert_retains(c, 2);
	assert_deleted_at(c, THEN);
	assert_messages(c->t, INBOX, "2:");
}

/* Compares our newest state with an older one of the peer. */
static void assert_retains_of(struct checking *c, struct home *theirs, unsigned n, unsigned bodiless)
{
	struct box_test *t = c->t;
	struct change *change = change_create();
	struct home *amended;

	safeguard_report_finish(&c->report);
	c->by.theirs = theirs;
	c->by.retains_doubtful[1] = true;
	assert_int_equal(home_retain_untraced(t->home, t->home, &c->by, &t->source, &amended, change, &c->report, NULL),
			 FAIL_NONE);
	assert_int_equal(c->report.retained, n);
	assert_int_equal(c->report.bodiless, bodiless);
	home_unref(&amended);
	change_destroy(&change);
}

static void mail_of_an_outdated_state_is_retained_only_with_its_body(void **state)
{
	struct checking *c = *state;

	expunge(c, false);
	forget_tombstones(c);
	assert_retains_of(c, c->was, 1, 0);
	c->by.bodies = PEER_BODIES_UNKNOWN;
	assert_retains_of(c, c->was, 0, 1);
	c->by.bodies = PEER_BODIES_STORED;
	assert_retains_of(c, c->was, 1, 0);
}

static void a_trace_counts_that_was_erased_during_the_fetch(void **state)
{
	struct checking *c = *state;

	expunge(c, false);
	c->by.earlier[0] = *home_commit(c->t->home);
	forget_tombstones(c);
	assert_retains_of(c, c->was, 0, 0);
}

static void mail_that_has_left_this_node_before_is_not_retained(void **state)
{
	struct checking *c = *state;

	delete_plans(c, false);
	assert_retains_of(c, c->was, 1, 0);
	c->by.earlier[1] = *home_commit(c->was);
	assert_retains_of(c, c->was, 0, 0);
}

static void a_removal_keeps_its_trace_whatever_the_retention(void **state)
{
	struct checking *c = *state;
	uint64_t clock;

	c->is_full_member = true;
	expunge(c, true);
	assert_int_equal(flag(c->t, INBOX, 2, 2, FLAGS_ADD, FLAG_DELETED, NULL), FAIL_NONE);
	expunge(c, false);
	assert_int_equal(mailbox_info(box(c->t, INBOX))->deleted_mail.octets, 3);
	forget_all(c);
	assert_int_equal(mailbox_info(box(c->t, INBOX))->deleted_mail.octets, 0);
	clock = home_clock(c->t->home);
	forget_all(c);
	assert_int_equal(home_clock(c->t->home), clock);
	assert_retains(c, 0);
	forget_tombstones(c);
	assert_retains(c, 2);
}

static void a_full_member_may_remove_mail_with_any_trace(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	assert_int_equal(flag(c->t, INBOX, 1, 1, FLAGS_ADD, FLAG_DRAFT, NULL), FAIL_NONE);
	expunge(c, true);
	assert_int_equal(named(c->t, OP_RENAME, INBOX, VIEW("Old")), FAIL_NONE);
	purge(c, "three");
	delete_plans(c, true);
	assert_retains(c, 0);
}

static void a_full_member_may_lack_mail_whose_trace_can_have_expired(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	expunge(c, true);
	forget_tombstones(c);
	c->by.time += KEEP_S;
	assert_retains(c, 0);
	assert_int_equal(c->report.verdicts.at[0].rule, RULE_NOT_RECENT);
}

static void assert_verdict(struct checking *c, size_t i, enum verdict_outcome outcome, enum verdict_rule rule)
{
	assert_true(i < c->report.verdicts.n);
	assert_int_equal(c->report.verdicts.at[i].outcome, outcome);
	assert_int_equal(c->report.verdicts.at[i].rule, rule);
}

static void absence_alone_returns_nothing_to_a_mailbox(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	c->by.run.id = 1;
	expunge(c, true);
	forget_tombstones(c);
	assert_retains(c, 1);
	assert_int_equal(c->report.returned, 0);
	assert_verdict(c, 0, VERDICT_RETAINED, RULE_NO_TRACE);
}

static void each_dropped_message_gets_a_verdict_on_demand(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	expunge(c, true);
	assert_int_equal(flag(c->t, INBOX, 2, 2, FLAGS_ADD, FLAG_DELETED, NULL), FAIL_NONE);
	expunge(c, false);
	assert_retains(c, 0);
	assert_int_equal(c->report.verdicts.n, 0);
	c->by.lists_all_drops = true;
	assert_retains(c, 0);
	assert_int_equal(c->report.verdicts.n, 2);
	assert_verdict(c, 0, VERDICT_DROPPED, RULE_DELETED);
	assert_verdict(c, 1, VERDICT_DROPPED, RULE_TOMBSTONE);
}

/* The server keeps the newest state, and the peer goes on from `past` with the same stamps. */
static void roll_back_to(struct checking *c, struct home *past)
{
	struct box_test *t = c->t;
	struct change *change = change_create();

	server_has_it(c);
	change_move_ref(change, t->ref, home_commit(t->home), home_commit(past));
	assert_int_equal(objstore_commit(t->store->store, change, NULL), FAIL_NONE);
	change_destroy(&change);
	home_unref(&t->home);
	t->home = past;
}

static bool contradicts(struct checking *c)
{
	struct change *none = change_create();
	bool does;

	assert_int_equal(home_contradicts(c->was, c->t->home, &c->t->source, none, 0, &does, NULL), FAIL_NONE);
	change_destroy(&none);
	return does;
}

static void assert_returns_to_plans(struct checking *c)
{
	assert_retains(c, 0);
	assert_int_equal(c->report.returned, 1);
	assert_true(mailbox_has_pending(box(c->t, PLANS)));
	assert_false(mailbox_has_pending(box(c->t, INBOX)));
}

static void mail_that_the_peer_never_had_returns_however_old_it_is(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);

	assert_int_equal(append(c->t, PLANS, 0, NULL, "lost"), FAIL_NONE);
	roll_back_to(c, past);
	assert_int_equal(flag(c->t, PLANS, 1, 1, FLAGS_ADD, FLAG_SEEN, NULL), FAIL_NONE);
	assert_int_equal(flag(c->t, PLANS, 1, 1, FLAGS_ADD, FLAG_FLAGGED, NULL), FAIL_NONE);
	c->is_full_member = true;
	c->by.time += 10 * KEEP_S;
	assert_true(contradicts(c));
	assert_returns_to_plans(c);
	assert_verdict(c, 0, VERDICT_RETURNED, RULE_COUNTERS);
}

static void mail_whose_uid_names_another_returns_though_no_deleted_mail_is_kept(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);

	assert_int_equal(append(c->t, PLANS, 0, NULL, "lost"), FAIL_NONE);
	roll_back_to(c, past);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "another"), FAIL_NONE);
	assert_int_equal(flag(c->t, PLANS, 1, 1, FLAGS_ADD, FLAG_DELETED, NULL), FAIL_NONE);
	run(c, select_op(OP_EXPUNGE, PLANS, &(struct uid_range){ 1, 9 }), false);
	c->is_full_member = true;
	c->by.keep_s = 0;
	assert_true(contradicts(c));
	assert_returns_to_plans(c);
	assert_verdict(c, 0, VERDICT_DROPPED, RULE_TOMBSTONE);
	assert_verdict(c, 1, VERDICT_RETURNED, RULE_UID_REUSED);
}

static void mail_that_a_rolled_back_laptop_never_had_returns(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);

	assert_int_equal(append(c->t, PLANS, 0, NULL, "lost"), FAIL_NONE);
	roll_back_to(c, past);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "another"), FAIL_NONE);
	assert_returns_to_plans(c);
}

static void a_limited_node_cannot_set_the_purge_level(void **state)
{
	struct checking *c = *state;

	run(c, purge_level_op((struct purge_level){ { 1000, 0 }, THEN }), false);
	c->awaits_server = true;
	assert_int_equal(check(c), FAIL_LATER);
	c->awaits_server = false;
	assert_int_equal(check(c), FAIL_NONE);
	assert_int_equal(c->report.purges, 1);
	assert_int_equal(home_purge_level(c->t->home).origin.clock, 0);
}

static void a_limited_node_cannot_list_mail_as_erased(void **state)
{
	struct checking *c = *state;
	struct oid id = object_id(OBJECT_BLOB, VIEW("two"));
	const struct purge forged = { .name = VIEW("a-purge"), .origin = { 1000, 0 }, .blobs = &id, .n_blobs = 1 };

	run(c, purge_erased_op(&forged), false);
	assert_int_equal(check(c), FAIL_NONE);
	assert_int_equal(c->report.purges, 1);
	assert_int_equal(c->report.purged, 0);
	assert_false(home_table_id(c->t->home, ERASED_TABLE, &id));
}

static void mail_from_before_a_missed_purge_is_not_retained(void **state)
{
	struct checking *c = *state;

	c->is_full_member = true;
	delete_plans(c, false);
	run(c, purge_level_op((struct purge_level){ { home_clock(c->t->home), 0 }, THEN }), false);
	assert_retains(c, 0);
	assert_verdict(c, 0, VERDICT_DROPPED, RULE_PURGED);
}

static void append_twin(struct checking *c)
{
	struct op *op = op_create(OP_APPEND);

	op->name = PLANS;
	op->seed = (struct guid){ { 7 } };
	op_add_message(op, blob_create(VIEW("twin")), THEN, FLAG_DELETED, NULL, 0);
	run(c, op, false);
}

/* The peer's state is what a merge makes if one entry is left of several copies with one guid. */
static void an_entry_that_both_sides_have_voids_the_proof_by_counters(void **state)
{
	struct checking *c = *state;
	struct home *past;

	append_twin(c);
	run(c, select_op(OP_EXPUNGE, PLANS, &(struct uid_range){ 1, 9 }), true);
	past = home_ref(c->t->home);
	append_twin(c);
	roll_back_to(c, past);
	assert_int_equal(flag(c->t, PLANS, 1, 1, FLAGS_ADD, FLAG_SEEN, NULL), FAIL_NONE);
	c->is_full_member = true;
	assert_retains(c, 1);
	assert_int_equal(c->report.returned, 0);
}

static void a_real_successor_contradicts_nothing(void **state)
{
	struct checking *c = *state;

	expunge(c, false);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "four"), FAIL_NONE);
	delete_plans(c, true);
	assert_false(contradicts(c));
}

static void change_entry(struct checking *c, const char *id, const char *edits, const char *message)
{
	struct op *op = op_create_record(VIEW(".queue-0"), view_str(id), view_str(edits));

	if (message)
		op_add_message(op, blob_create(view_str(message)), THEN, 0, NULL, 0);
	run(c, op, false);
}

static bool has_entry(struct checking *c, const char *id)
{
	struct record *r = NULL;
	const enum fail f = home_read_record(c->t->home, &c->t->source, VIEW(".queue-0"), view_str(id), &r, NULL);

	record_unref(&r);
	return f == FAIL_NONE;
}

static void queued_mail_returns_if_it_vanishes_before_its_time(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);
	struct oid lost, returned;

	change_entry(c, "0unsent", "+until 1732373559\n", "a day from now");
	assert_true(home_table_id(c->t->home, VIEW(".queue-0"), &lost));
	change_entry(c, "0expiring", "+until 1732287200\n", "in a minute");
	change_entry(c, "0sent", "+until 1732373559\n", NULL);
	roll_back_to(c, past);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(append(c->t, PLANS, 0, NULL, "another"), FAIL_NONE);
	c->is_full_member = true;
	c->by.run.id = 1;
	assert_retains(c, 0);
	assert_int_equal(c->report.returned, 1);
	assert_true(has_entry(c, "0unsent"));
	assert_false(has_entry(c, "0expiring") || has_entry(c, "0sent"));
	assert_true(home_table_id(c->t->home, VIEW(".queue-0"), &returned));
	assert_false(oid_equal(&lost, &returned)); /* it has a new origin */
}

static void queued_mail_of_a_sealed_user_returns_as_transient(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);
	const struct oid id = object_id(OBJECT_BLOB, VIEW("plaintext"));
	struct table_records listed = { 0 };

	run(c, op_create_record(VIEW(".transient"), view_str(oid_hex(&id).s), VIEW("+queued 1732287159\n")), false);
	change_entry(c, "0sealed", "+until 1732373559\n", "plaintext");
	change_entry(c, "0plain", "+until 1732373559\n", "of a plain user");
	roll_back_to(c, past);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(append(c->t, PLANS, 0, NULL, "another"), FAIL_NONE);
	c->is_full_member = true;
	c->by.run.id = 1;
	assert_retains(c, 0);
	assert_int_equal(c->report.returned, 2);
	assert_int_equal(home_read_table(c->t->home, &c->t->source, VIEW(".transient"), &listed, NULL), FAIL_NONE);
	assert_int_equal(listed.n, 1);
	assert_true(view_equal(listed.at[0]->name, view_str(oid_hex(&id).s)));
	assert_true(view_equal(record_value(listed.at[0], "queued"), VIEW("1732287159")));
	assert_false(stamp_is_seen(home_seen(c->was), record_origin(listed.at[0]))); /* so no merge drops it again */
	table_records_finish(&listed);
}

/* "new" proves the fork.  The mailbox of "later" has lost traces since, so only the fork speaks for that message. */
static void a_forked_lane_keeps_its_new_mail_and_not_what_was_deleted_long_ago(void **state)
{
	struct checking *c = *state;
	struct home *past = home_ref(c->t->home);

	assert_int_equal(append(c->t, PLANS, 0, NULL, "new"), FAIL_NONE);
	assert_int_equal(append(c->t, INBOX, 0, NULL, "later"), FAIL_NONE);
	change_entry(c, "0forward", "+from <>\n", "unsent");
	roll_back_to(c, past);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "another"), FAIL_NONE);
	assert_int_equal(append(c->t, PLANS, 0, NULL, "one more"), FAIL_NONE);
	expunge(c, false);
	forget_tombstones(c);
	c->is_full_member = true;
	c->by.run.id = 1;
	c->by.keep_s = 0;
	assert_retains(c, 0);
	assert_int_equal(c->report.returned, 3);
	assert_true(has_entry(c, "0forward"));
	assert_int_equal(c->report.verdicts.n, 4);
	for (const struct message_verdict *v = c->report.verdicts.at; v < c->report.verdicts.at + 4; v++)
		if (view_equal(v->mailbox, INBOX))
			assert_int_equal(v->rule, v->uid == 1 ? RULE_NOT_RECENT : RULE_LANE_FORKED);
}

#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup_mail, teardown_mail)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLAIM(ordinary_changes_need_no_amendment),
		CLAIM(what_is_not_kept_is_retained),
		CLAIM(a_deletion_counts_from_its_arrival),
		CLAIM(deleted_mail_is_forgotten_only_when_it_is_due),
		CLAIM(the_mail_of_too_many_deleted_mailboxes_is_retained_together),
		CLAIM(a_draft_is_retained_too),
		CLAIM(a_purge_of_all_mail_is_declined),
		CLAIM(a_servers_purge_is_neither_cancelled_nor_changed),
		CLAIM(unproven_messages_are_dropped_from_state_and_history),
		CLAIM(a_purged_message_is_not_reported_as_lost),
		CLAIM(only_the_slots_of_browser_sessions_may_change),
		CLAIM(a_message_whose_sealed_form_is_replaced_is_retained),
		CLAIM(mail_that_a_full_member_lacks_without_a_trace_is_retained),
		CLAIM(mail_that_the_peer_never_had_returns_however_old_it_is),
		CLAIM(mail_whose_uid_names_another_returns_though_no_deleted_mail_is_kept),
		CLAIM(mail_that_a_rolled_back_laptop_never_had_returns),
		CLAIM(mail_of_an_outdated_state_is_retained_only_with_its_body),
		CLAIM(a_trace_counts_that_was_erased_during_the_fetch),
		CLAIM(mail_that_has_left_this_node_before_is_not_retained),
		CLAIM(a_removal_keeps_its_trace_whatever_the_retention),
		CLAIM(a_forked_lane_keeps_its_new_mail_and_not_what_was_deleted_long_ago),
		CLAIM(queued_mail_returns_if_it_vanishes_before_its_time),
		CLAIM(queued_mail_of_a_sealed_user_returns_as_transient),
		CLAIM(an_entry_that_both_sides_have_voids_the_proof_by_counters),
		CLAIM(a_limited_node_cannot_set_the_purge_level),
		CLAIM(a_limited_node_cannot_list_mail_as_erased),
		CLAIM(mail_from_before_a_missed_purge_is_not_retained),
		CLAIM(a_real_successor_contradicts_nothing),
		CLAIM(a_full_member_may_remove_mail_with_any_trace),
		CLAIM(a_full_member_may_lack_mail_whose_trace_can_have_expired),
		CLAIM(absence_alone_returns_nothing_to_a_mailbox),
		CLAIM(each_dropped_message_gets_a_verdict_on_demand),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
