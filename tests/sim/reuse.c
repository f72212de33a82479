/* tests/sim/reuse.c - one address passes from person to person while nodes and links fail (R1 to R4 of sim.h).
 *
 * The users of such a history are the accounts that the address has had.  A person is known by the origin of the user's
 * record, not by the account's key, since the choice of that key is being tested.  Nodes carry out the purges at
 * random times (purged.c). */
#include "histories.h"
#include "mailbox/users/user_names.h"
#include "purged.h"

#include "lib/base/banned.h"

#define STEPS       80u
#define ROUNDS_MAX  30u /* in which a healed cluster finishes its purges */
#define ROUND_MS    5000
#define RETIRED_MAX 3u /* sim.c has the keys of so many successors */
#define PAUSE_MS    400u
#define ADDRESS     VIEW("a@example.org")

struct reuse {
	struct sim *sim;
	struct stamp first, retired[RETIRED_MAX];
	unsigned n_retired, n_attempts;
	struct private_mail {
		struct oid blob;
		struct guid guid;
		struct stamp person;
		unsigned user;
		bool is_bounced;
	} mail[STEPS];
	unsigned n_mail;
	bool is_purged[RETIRED_MAX + 1]; /* by user: a node has acknowledged the purge */
};

/* Finds the account and the person that the address leads to on the node.  False: there is none. */
static bool find_user(struct sim_node *n, unsigned *user, struct stamp *person)
{
	struct directory_user record;

	if (!n->up || !directory_user_by_address(n->directory, ADDRESS, &record))
		return false;
	for (*user = 0; !view_equal(record.name, view_str(sim_users[*user])); (*user)++)
		if (*user == RETIRED_MAX)
			sim_broken(n->sim, "%s has the unexpected key %.*s", n->name, VIEW_FMT(record.name));
	if (*user >= n->sim->o.users)
		n->sim->o.users = *user + 1;
	*person = record.origin;
	return true;
}

/* False: the node has not acknowledged it. */
static bool deliver(struct reuse *r, struct sim_node *n)
{
	struct stamp person;
	struct buf text;
	struct op *op;
	unsigned user;

	if (!find_user(n, &user, &person) || !sim_holds(r->sim, n->index, user))
		return false;
	op = op_create(OP_DELIVER);
	op->name = VIEW("INBOX");
	buf_init(&text, MESSAGE_LEN_MAX);
	buf_printf(&text, "Return-Path: <%u@example.net>\r\nSubject: private\r\n\r\n", r->n_mail);
	n->rng.rng.fill(&n->rng.rng, op->seed.at, GUID_LEN);
	op_add_message(op, blob_create(buf_view(&text)), clock_unix_s(&n->clock.clock), 0, NULL, 0);
	buf_finish(&text);
	r->mail[r->n_mail++] =
		(struct private_mail){ op->messages[0].blob->id, guid_derive(&op->seed, 0), person, user };
	sim_say(r->sim, "%s delivers private mail %u to %s", n->name, r->n_mail - 1, sim_users[user]);
	return sim_do(r->sim, n->index, user, op).class == FAIL_NONE;
}

static bool change_user(struct sim_node *n, enum directory_op_kind kind, struct view name)
{
	struct directory_op op = { .kind = kind, .name = name };
	struct failure why;
	const bool is_done = node_change(n, &op, &why) == FAIL_NONE;

	sim_say(n->sim, "%s %s %.*s: %s", n->name, kind == DIRECTORY_USER_ADD ? "adds" : "retires", VIEW_FMT(name),
		is_done ? "done" : why.text);
	sim_crash_dead(n->sim);
	return is_done;
}

/* The administrator means to erase what the node has. */
static void purge(struct reuse *r, struct sim_node *n, unsigned user)
{
	struct op *op = op_create(OP_PURGE);
	char name[24];

	(void)snprintf(name, sizeof(name), "%016llx", (unsigned long long)rng_u64(&n->rng.rng));
	op->name = arena_copy(&op->arena, view_str(name));
	sim_say(r->sim, "%s purges %s", n->name, sim_users[user]);
	r->is_purged[user] |= sim_do(r->sim, n->index, user, op).class == FAIL_NONE;
	for (struct letter *l = r->sim->letters; l; l = l->hh.next)
		l->may_go |= l->user == user && node_set_has(&l->ever, n->index);
}

static void note_bounced(void *reuse, struct view sender)
{
	struct reuse *r = reuse;
	uint64_t i;

	if (!view_decimal(view_cut(&sender, '@'), r->n_mail - 1, &i))
		sim_broken(r->sim, "a bounce goes to an address that has sent nothing");
	r->mail[i].is_bounced = true;
}

static bool work(struct reuse *r, struct sim_node *n, bool may_crash)
{
	bool has_worked = false;

	for (unsigned user = 0; user < r->sim->o.users; user++)
		has_worked |= purged_work(n, user, (struct bounce_listener){ note_bounced, r }, may_crash);
	return has_worked;
}

/* Runs `user remove --with-mail` and `user add`.  Each person has had mail by then. */
static void pass_address_on(struct reuse *r, struct sim_node *n)
{
	struct stamp person;
	unsigned user;

	if (r->n_attempts < RETIRED_MAX && deliver(r, n) && find_user(n, &user, &person) &&
	    stamp_equal(person, r->mail[r->n_mail - 1].person)) {
		r->n_attempts++;
		if (change_user(n, DIRECTORY_USER_RETIRE, view_str(sim_users[user]))) {
			r->retired[r->n_retired++] = person;
			if (n->up)
				purge(r, n, user);
		}
	}
	if (n->up && !find_user(n, &user, &person) && change_user(n, DIRECTORY_USER_ADD, ADDRESS))
		(void)find_user(n, &user, &person);
}

static bool is_retired(const struct reuse *r, struct stamp person)
{
	for (unsigned i = 0; i < r->n_retired; i++)
		if (stamp_equal(r->retired[i], person))
			return true;
	return false;
}

/* (R1) */
static void check_message(void *reuse, const struct message *m)
{
	const struct reuse *r = reuse;

	for (unsigned i = 0; i < r->n_mail; i++)
		if (oid_equal(&r->mail[i].blob, &m->blob) && is_retired(r, r->mail[i].person))
			sim_broken(r->sim, "R1: the new user has the message \"private %u\" of a former user", i);
}

/* (R2) */
static void check_laptop(const struct reuse *r, const struct sim_node *n)
{
	for (unsigned i = 0; i < r->n_mail; i++)
		if (!stamp_equal(r->mail[i].person, r->first) && objstore_has(n->store, &r->mail[i].blob))
			sim_broken(r->sim, "R2: the first user's laptop has the message \"private %u\" of a successor",
				   i);
}

static bool is_removed(const struct reuse *r, unsigned user)
{
	return user_is_retired(r->sim->nodes[0].directory, view_str(sim_users[user]));
}

/* The administrator repeats each command that has failed. */
static void finish_purges(struct reuse *r)
{
	struct sim *sim = r->sim;

	for (unsigned round = 0, quiet = 0; quiet < 3; round++) {
		bool is_busy = false;

		if (round == ROUNDS_MAX)
			sim_broken(sim, "R4: the purges do not end");
		sim_run(sim, ROUND_MS);
		for (unsigned user = 0; user < sim->o.users; user++)
			if (is_removed(r, user) && !r->is_purged[user])
				purge(r, &sim->nodes[0], user);
		for (struct sim_node *n = sim->nodes; n < sim->nodes + sim->n_nodes; n++)
			is_busy |= work(r, n, false) || !sim_is_linked(sim, n); /* it may have mail to bounce */
		quiet = is_busy ? 0 : quiet + 1;
	}
}

/* (R3) Nothing else of a removed user is to stay. */
static void check_bounces(const struct reuse *r)
{
	for (unsigned i = 0; i < r->n_mail; i++) {
		const struct private_mail *m = &r->mail[i];
		const struct letter *l = shown_letter(r->sim, &m->guid, m->user);

		if (m->is_bounced && !is_removed(r, m->user))
			sim_broken(r->sim, "R3: the message \"private %u\" of a present user is bounced", i);
		if (is_removed(r, m->user) && l->acked && !m->is_bounced && !l->may_go && !l->moved &&
		    !(l->wanted & FLAG_SEEN))
			sim_broken(r->sim, "R3: the message \"private %u\" is neither delivered nor bounced", i);
	}
	for (struct letter *l = r->sim->letters; l; l = l->hh.next)
		l->may_go |= is_removed(r, l->user);
}

static void report_left(void *node, const struct message *m)
{
	const struct sim_node *n = node;

	sim_broken(n->sim, "R4: the account of a removed user has the message %.8s on %s", oid_hex(&m->blob).s,
		   n->name);
}

/* (R4) */
static void check_erased(const struct reuse *r, struct sim_node *n)
{
	for (unsigned user = 0; user < r->sim->o.users; user++)
		if (is_removed(r, user))
			bodies_each(n, user, report_left, n);
	for (unsigned i = 0; i < r->n_mail; i++)
		if (is_removed(r, r->mail[i].user) && objstore_has(n->store, &r->mail[i].blob))
			sim_broken(r->sim, "R4: the store of %s has the message \"private %u\" of a removed user",
				   n->name, i);
}

static void check_end(struct reuse *r)
{
	for (struct sim_node *n = r->sim->nodes; n < r->sim->nodes + r->sim->n_nodes; n++) {
		struct stamp person;
		unsigned user;

		check_erased(r, n);
		if (n->grants)
			check_laptop(r, n);
		else if (find_user(n, &user, &person))
			bodies_each(n, user, check_message, r);
	}
}

void reuse_live(struct sim *sim)
{
	struct reuse r = { .sim = sim };
	unsigned user;

	if (!find_user(&sim->nodes[0], &user, &r.first))
		sim_broken(sim, "the address has no first user");
	for (unsigned step = 0; step < STEPS; step++) {
		struct sim_node *n = &sim->nodes[sim_below(sim, sim->n_nodes)];
		const unsigned dice = sim_below(sim, 16);

		if (dice < 1 && !n->grants)
			pass_address_on(&r, n);
		else if (dice < 4)
			seeds_trouble(sim);
		else if (dice < 8)
			(void)deliver(&r, n);
		else if (dice < 12)
			(void)work(&r, n, true);
		else
			sim_something(sim);
		sim_run(sim, sim_below(sim, PAUSE_MS));
	}
	sim_heal(sim);
	finish_purges(&r);
	check_bounces(&r);
	sim_settle(sim);
	check_end(&r);
	sim->counts.reused += r.n_retired;
}
