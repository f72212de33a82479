/* bench/op.c - bench-op FOLDER [MESSAGES]: what a change takes of the processor, from the op to the disk, in a mailbox of so many
 * messages (100,000): a flag of a random one, the delivery of one of 8 KiB, the expunge of one and of a tenth; what is expunged
 * is gone, or kept as deleted mail.
 *
 * One thread does what a worker does, without a client: it applies ops, each to the state that the one before made, and hands the
 * changes to the store, of which up to UNDER_WAY are on their way to the disk at a time. */
#include <stdio.h>
#include <stdlib.h>

#include "bench/spent.h"
#include "mailbox/op.h"

#include "lib/base/banned.h"

#define UNDER_WAY   50u
#define CHANGES     50000u
#define EXPUNGES    2000u
#define FILL_STEP   1000u /* messages of one op */
#define MESSAGE_LEN 8192u

struct bench {
	struct objstore *store;
	struct source source;
	struct runq landed;
	unsigned under_way;
	struct home *home;
	uint64_t ops;
	uint32_t messages;
};

static _Noreturn void give_up(const struct failure *why)
{
	fprintf(stderr, "bench-op: %s\n", why->text);
	exit(1);
}

static void landed(struct task *t)
{
	struct change *c = (struct change *)(void *)((char *)t - offsetof(struct change, task));
	struct bench *b = c->owner;

	if (c->result != FAIL_NONE)
		give_up(&c->why);
	b->under_way--;
	change_destroy(&c);
}

/* Takes the op over. */
static void apply(struct bench *b, struct op *op)
{
	struct change *c = change_create();
	struct op_result result;
	struct failure why = { 0 };
	struct home *next;

	op->time = 1732287160;
	op->author = VIEW("bench@example.org");
	op->node = VIEW("bench");
	op->name = VIEW("INBOX");
	memcpy(op->seed.at, &b->ops, sizeof(b->ops));
	b->ops++;
	if (home_apply(b->home, &b->source, op, &next, c, &result, &why) != FAIL_NONE)
		give_up(&why);
	op->mailbox = result.target;
	change_move_ref(c, "refs/mail/bench@example.org", home_commit(b->home), home_commit(next));
	c->home = &b->landed;
	c->owner = b;
	c->task.run = landed;
	b->under_way++;
	objstore_submit(b->store, c);
	home_unref(&b->home);
	b->home = next;
	arena_finish(&result.arena);
	op_unref(&op);
	while (b->under_way > UNDER_WAY)
		runq_wait(&b->landed);
}

static struct op *make_delivery(struct bench *b, unsigned messages, size_t len)
{
	struct op *op = op_create(OP_DELIVER);
	uint8_t octets[MESSAGE_LEN] = { 0 };

	for (unsigned i = 0; i < messages; i++) {
		b->messages++;
		memcpy(octets, &b->messages, sizeof(b->messages));
		op_add_message(op, blob_create(view_of(octets, len)), 1732287160, 0, NULL, 0);
	}
	return op;
}

static struct op *make_flagging(struct bench *b, const struct guid *inbox)
{
	static uint32_t random = 1;
	struct op *op = op_create(OP_FLAGS);

	random = random * 1664525 + 1013904223;
	op->mailbox = *inbox;
	op->uids = arena_alloc(&op->arena, sizeof(*op->uids));
	op->uids[0].first = op->uids[0].last = 1 + (random >> 8) % b->messages;
	op->n_uids = 1;
	op->flag_mode = random >> 31 ? FLAGS_ADD : FLAGS_REMOVE;
	op->flags = FLAG_FLAGGED;
	return op;
}

static void run(struct bench *b, enum op_kind kind)
{
	double committer = spent_by("committer"), worker = spent_here();
	struct mailbox *inbox;
	struct failure why;

	if (home_find(b->home, &b->source, VIEW("INBOX"), &inbox, &why) != FAIL_NONE)
		give_up(&why);
	for (unsigned i = 0; i < CHANGES; i++) {
		struct guid id = mailbox_info(inbox)->id;

		apply(b, kind == OP_FLAGS ? make_flagging(b, &id) : make_delivery(b, 1, MESSAGE_LEN));
		if (home_find(b->home, &b->source, VIEW("INBOX"), &inbox, &why) != FAIL_NONE)
			give_up(&why);
	}
	while (b->under_way)
		runq_wait(&b->landed);
	worker = (spent_here() - worker) / CHANGES * 1e6;
	committer = (spent_by("committer") - committer) / CHANGES * 1e6;
	printf("%-13s %5.1f us of processor each: %.1f to make it, %.1f to commit it\n",
	       kind == OP_FLAGS ? "flag changes" : "deliveries", worker + committer, worker, committer);
}

static struct op *make_selecting(enum op_kind kind, uint32_t first, uint32_t n)
{
	struct op *op = op_create(kind);

	op->uids = arena_alloc(&op->arena, sizeof(*op->uids));
	*op->uids = (struct uid_range){ first, first + n - 1 };
	op->n_uids = 1;
	op->flags = FLAG_DELETED;
	return op;
}

static void expunge(struct bench *b, uint32_t first, uint32_t n, bool keeps)
{
	struct op *op = make_selecting(OP_EXPUNGE, first, n);

	op->on = keeps;
	apply(b, op);
}

/* Single ones from all over the messages behind `first`, then a tenth of all of them in one go. */
static void run_expunges(struct bench *b, uint32_t first, uint32_t messages, bool keeps)
{
	double worker = spent_here(), single;
	uint32_t step = messages / 5 / EXPUNGES;

	for (unsigned i = 0; i < EXPUNGES; i++)
		expunge(b, first + i * 7 % EXPUNGES * step, 1, keeps);
	single = (spent_here() - worker) / EXPUNGES * 1e6;
	worker = spent_here();
	expunge(b, first + messages / 5, messages / 10, keeps);
	printf("expunges      %5.1f us of processor to make each, %.1f ms to make one of %u messages, %s\n", single,
	       (spent_here() - worker) * 1e3, messages / 10, keeps ? "which are kept" : "which are gone");
	while (b->under_way)
		runq_wait(&b->landed);
}

int main(int argc, char **argv)
{
	struct objstore_options o = { .rng = rng_system() };
	struct bench b = { .home = home_empty() };
	uint64_t messages = 100000;
	struct failure why;
	enum fail f;

	if (argc < 2 || argc > 3 || (argc > 2 && !view_decimal(view_str(argv[2]), 10000000, &messages))) {
		fprintf(stderr, "usage: bench-op FOLDER [MESSAGES]\n");
		return 2;
	}
	if (disk_open_folder(argv[1], &o.disk, &why) != FAIL_NONE)
		give_up(&why);
	f = objstore_init(o.disk, &why);
	if (f != FAIL_NONE || objstore_open(&o, &b.store, &why) != FAIL_NONE)
		give_up(&why);
	source_blocking(&b.source, b.store);
	runq_init(&b.landed, NULL, NULL);
	while (b.messages < messages)
		apply(&b, make_delivery(&b, FILL_STEP, 64));
	run(&b, OP_FLAGS);
	run(&b, OP_DELIVER);
	apply(&b, make_selecting(OP_FLAGS, 1, (uint32_t)messages));
	run_expunges(&b, 1, (uint32_t)messages, false);
	run_expunges(&b, (uint32_t)messages / 2, (uint32_t)messages, true);
	home_unref(&b.home);
	objstore_close(&b.store);
	runq_finish(&b.landed);
	return 0;
}
