/* Settings that name a user, through random renames, departures, removals and partitions. */
#include "lib/base/rng.h"
#include "mailbox/directory_state.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/references.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/suspension.h"
#include "merge/merge.h"
#include "unit.h"

#include "lib/base/banned.h"

enum { NODES = 3, ADDRESSES = 3, STEPS = 40, SEEDS = 200, NAME_LEN = 64 };

/* Each setting has a user, an alias or a domain of its own, and is made once. */
struct setting {
	enum reference_kind kind;
	char holder[NAME_LEN], key[NAME_LEN];
};

struct history {
	struct rng_seeded random;
	struct directory *nodes[NODES];
	struct setting settings[STEPS];
	unsigned n_settings, seed, n_nodes;
	struct arena arena;
};

static unsigned draw(struct history *h, unsigned below)
{
	uint32_t n;

	h->random.rng.fill(&h->random.rng, &n, sizeof(n));
	return n % below;
}

static struct view any_address(struct history *h)
{
	static const char *const addresses[ADDRESSES] = { "a@example.org", "b@example.org", "c@example.org" };

	return view_str(addresses[draw(h, ADDRESSES)]);
}

static void replace(struct history *h, unsigned node, struct directory *next)
{
	directory_unref(&h->nodes[node]);
	h->nodes[node] = next;
}

/* False: the op was refused. */
static bool change(struct history *h, unsigned node, struct directory_op op)
{
	struct change *c = change_create();
	struct directory *next = NULL;

	op.lane = node;
	op.node = VIEW("mail.example.org");
	if (directory_apply(h->nodes[node], &op, &next, c, NULL) == FAIL_NONE)
		replace(h, node, next);
	change_destroy(&c);
	return next != NULL;
}

static void hear(struct history *h, unsigned node, unsigned from)
{
	struct change *c = change_create();
	struct directory *one = NULL, *two = NULL;
	struct join_report report;

	assert_int_equal(directory_join(h->nodes[node], h->nodes[from], &one, c, &report, NULL), FAIL_NONE);
	change_destroy(&c);
	c = change_create();
	assert_int_equal(directory_join(h->nodes[from], h->nodes[node], &two, c, &report, NULL), FAIL_NONE);
	change_destroy(&c);
	assert_true(oid_equal(directory_commit(one), directory_commit(two)));
	directory_unref(&two);
	replace(h, node, one);
}

static bool set_line(struct history *h, unsigned node, enum directory_op_kind kind, struct view name,
		     struct directory_line line)
{
	return change(h, node, (struct directory_op){ kind, name, .lines = &line, .n_lines = 1 });
}

static bool make_setting(struct history *h, unsigned node, struct setting *s, struct view address)
{
	static const char *const domains[] = { "example.org", "example" };
	const struct view targets[] = { address, VIEW("fay@example.net") };
	char value[2 * NAME_LEN];
	struct view holder;

	(void)snprintf(s->holder, NAME_LEN, "s%u%c%s", h->n_settings, s->kind == REFERENCE_ARCHIVE ? '.' : '@',
		       domains[s->kind == REFERENCE_ARCHIVE]);
	holder = view_str(s->holder);
	if (s->kind == REFERENCE_TARGET)
		return change(h, node,
			      (struct directory_op){ DIRECTORY_ALIAS_ADD, holder, .targets = targets,
						     .n_targets = 1 + draw(h, 2) });
	if (s->kind == REFERENCE_ARCHIVE)
		return change(h, node, (struct directory_op){ DIRECTORY_DOMAIN_ADD, holder }) &&
		       set_line(h, node, DIRECTORY_DOMAIN_SET, holder, (struct directory_line){ ARCHIVE_KEY, address });
	assert_true(change(h, node, (struct directory_op){ DIRECTORY_USER_ADD, holder }));
	if (s->kind == REFERENCE_SENDER)
		return change(h, node, (struct directory_op){ DIRECTORY_SENDER_ADD, holder, .from = address });
	(void)snprintf(value, sizeof(value), "0 0 %.*s -", VIEW_FMT(address));
	return set_line(h, node, DIRECTORY_USER_SET, holder, (struct directory_line){ ABSENCE_KEY, view_str(value) });
}

static void name_user(struct history *h, unsigned node, const struct directory_user *user)
{
	static const enum reference_kind kinds[] = { REFERENCE_TARGET, REFERENCE_FORWARD, REFERENCE_SENDER,
						     REFERENCE_ARCHIVE };
	struct setting *s = &h->settings[h->n_settings];

	s->kind = kinds[draw(h, 4)];
	(void)snprintf(s->key, NAME_LEN, "%.*s", VIEW_FMT(user->name));
	assert_int_equal(make_setting(h, node, s, user->address),
			 !user_has_left(user->record) || s->kind == REFERENCE_SENDER);
	h->n_settings++;
}

static void step(struct history *h, bool may_end)
{
	static const struct suspension departure = { .is_departure = true };
	const unsigned node = draw(h, h->n_nodes), what = draw(h, 12);
	const struct view address = any_address(h);
	struct directory *was = directory_ref(h->nodes[node]);
	struct directory_user user;

	if (what < 2)
		hear(h, node, draw(h, h->n_nodes));
	else if (!directory_user_by_address(was, address, &user))
		(void)change(h, node,
			     (struct directory_op){ what % 2 ? DIRECTORY_ALIAS_REMOVE : DIRECTORY_USER_ADD, address });
	else if (what < 7)
		name_user(h, node, &user);
	else if (what < 9 || !may_end)
		(void)change(h, node,
			     (struct directory_op){ DIRECTORY_USER_RENAME, user.name, .from = any_address(h) });
	else if (what == 9)
		assert_true(change(h, node, (struct directory_op){ DIRECTORY_USER_RETIRE, user.name }));
	else if (what == 10)
		assert_true(change(h, node, (struct directory_op){ DIRECTORY_USER_REMOVE, user.name }));
	else
		assert_true(change(
			h, node, (struct directory_op){ DIRECTORY_USER_SUSPEND, user.name, .suspension = &departure }));
	directory_unref(&was);
}

/* Returns the address to which the setting sends mail, or as which it lets its holder send; empty: none. */
static struct view address_in_force(struct history *h, const struct directory *d, const struct setting *s)
{
	const struct view holder = view_str(s->holder), archive = domain_archive(d, directory_find_domain(d, holder));
	const struct record *user = directory_find(d, DIRECTORY_USERS, holder);
	struct sender_allowed allowed;
	struct absence a;

	if (s->kind == REFERENCE_TARGET)
		return holder;
	if (s->kind == REFERENCE_ARCHIVE)
		return archive.len > 0 && archive_check_stored(d, archive, NULL) == FAIL_NONE ? archive : VIEW_NONE;
	if (s->kind == REFERENCE_SENDER)
		return user && sender_next(user, &(size_t){ 0 }, &allowed) ? allowed.address : VIEW_NONE;
	return user && absence_read(user, &h->arena, &a) && !absence_forward_has_ended(d, user) ? a.forward : VIEW_NONE;
}

/* Returns the number of settings that reach their user.  None may reach another. */
static unsigned check(struct history *h, const struct directory *d)
{
	unsigned n_in_force = 0;

	for (const struct setting *s = h->settings; s < h->settings + h->n_settings; s++) {
		struct directory_targets to = { 0 };

		(void)!directory_resolve(d, address_in_force(h, d, s), &h->arena, &to, NULL);
		for (unsigned i = 0; i < to.n; i++) {
			if (to.at[i].user.len > 0 && !view_equal(to.at[i].user, view_str(s->key)))
				fail_msg("seed %u: %s (kind %u) was made for %s, and reaches %.*s", h->seed, s->holder,
					 s->kind, s->key, VIEW_FMT(to.at[i].user));
			n_in_force += to.at[i].user.len > 0;
		}
	}
	return n_in_force;
}

static void begin(struct history *h, unsigned seed, unsigned n_nodes)
{
	*h = (struct history){ .seed = seed, .n_nodes = n_nodes };
	rng_seed(&h->random, seed);
	arena_init(&h->arena);
	for (unsigned i = 0; i < n_nodes; i++)
		h->nodes[i] = directory_empty();
	assert_true(change(h, 0, (struct directory_op){ DIRECTORY_DOMAIN_ADD, VIEW("example.org") }));
	assert_true(change(h, 0, (struct directory_op){ DIRECTORY_USER_ADD, VIEW("a@example.org") }));
	for (unsigned i = 1; i < n_nodes; i++)
		hear(h, i, 0);
}

static void finish(struct history *h)
{
	for (unsigned i = 0; i < h->n_nodes; i++)
		directory_unref(&h->nodes[i]);
	arena_finish(&h->arena);
}

static void every_setting_follows_its_user_through_renames(void **state)
{
	(void)state;
	for (unsigned seed = 0; seed < SEEDS; seed++) {
		struct history h;

		begin(&h, seed, 1);
		for (unsigned i = 0; i < STEPS; i++)
			step(&h, false);
		assert_int_equal(check(&h, h.nodes[0]), h.n_settings);
		finish(&h);
	}
}

static void run_history(unsigned seed, unsigned n_nodes)
{
	struct history h;

	begin(&h, seed, n_nodes);
	for (unsigned i = 0; i < STEPS; i++) {
		step(&h, true);
		for (unsigned node = 0; node < n_nodes; node++)
			(void)check(&h, h.nodes[node]);
	}
	for (unsigned node = 1; node < n_nodes; node++)
		hear(&h, 0, node);
	(void)check(&h, h.nodes[0]);
	finish(&h);
}

static void no_setting_reaches_the_next_user_of_an_address(void **state)
{
	(void)state;
	for (unsigned seed = 0; seed < SEEDS; seed++)
		run_history(seed, 1);
}

static void no_merge_hands_a_setting_to_another_user(void **state)
{
	static const unsigned pinned[] = { 739, 821, 1058, 2902, 6567 }; /* each has conflicting renames or removals */

	(void)state;
	for (unsigned seed = 0; seed < SEEDS; seed++)
		run_history(seed, NODES);
	for (size_t i = 0; i < sizeof(pinned) / sizeof(pinned[0]); i++)
		run_history(pinned[i], NODES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_setting_follows_its_user_through_renames),
		cmocka_unit_test(no_setting_reaches_the_next_user_of_an_address),
		cmocka_unit_test(no_merge_hands_a_setting_to_another_user),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
