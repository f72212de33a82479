/* tests/sim/reuse.c - one address passes from person to person while nodes and links fail (R1 and R2 of sim.h).
 *
 * The users of such a history are the accounts that the address has had.  A person is known by the origin of the user's
 * record, not by the account's key, since the choice of that key is being tested.  No mail is erased here, so nothing
 * else keeps the persons apart. */
#include "bodies.h"
#include "histories.h"

#include "lib/base/banned.h"

#define STEPS       60u
#define RETIRED_MAX 3u /* sim.c has the keys of so many successors */
#define PAUSE_MS    400u
#define ADDRESS     VIEW("a@example.org")

struct reuse {
	struct sim *sim;
	struct stamp first, retired[RETIRED_MAX];
	unsigned n_retired, n_attempts;
	struct private_mail {
		struct oid blob;
		struct stamp person;
	} mail[STEPS];
	unsigned n_mail;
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
	buf_printf(&text, "Subject: private %u\r\n\r\n", r->n_mail);
	op_add_message(op, blob_create(buf_view(&text)), 1732287159, 0, NULL, 0);
	buf_finish(&text);
	r->mail[r->n_mail++] = (struct private_mail){ op->messages[0].blob->id, person };
	sim_say(r->sim, "%s delivers private mail to %s", n->name, sim_users[user]);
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

/* Runs `user remove --with-mail` and `user add`.  Each person has had mail by then. */
static void pass_address_on(struct reuse *r, struct sim_node *n)
{
	struct stamp person;
	unsigned user;

	if (r->n_attempts < RETIRED_MAX && deliver(r, n) && find_user(n, &user, &person) &&
	    stamp_equal(person, r->mail[r->n_mail - 1].person)) {
		r->n_attempts++;
		if (change_user(n, DIRECTORY_USER_RETIRE, view_str(sim_users[user])))
			r->retired[r->n_retired++] = person;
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

static void check_end(struct reuse *r)
{
	for (struct sim_node *n = r->sim->nodes; n < r->sim->nodes + r->sim->n_nodes; n++) {
		struct stamp person;
		unsigned user;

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
		const unsigned dice = sim_below(sim, 12);

		if (dice < 1 && !n->grants)
			pass_address_on(&r, n);
		else if (dice < 4)
			seeds_trouble(sim);
		else if (dice < 8)
			(void)deliver(&r, n);
		else
			sim_something(sim);
		sim_run(sim, sim_below(sim, PAUSE_MS));
	}
	sim_heal(sim);
	sim_settle(sim);
	check_end(&r);
	sim->counts.reused += r.n_retired;
}
