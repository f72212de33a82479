/* tests/merge/oracle - the real code on a leash: merge_model.py makes random histories of one mailbox, sends each step
 * here too, and compares the states.  A command a line on stdin, one answer a line on stdout: the state of that node's
 * INBOX.
 *
 *     new NODES FORMAT             the history begins: all nodes have a user's first state
 *     deliver NODE REACHABLE       one message; REACHABLE: mask of lanes
 *     flag NODE UID FLAG ON        FLAG: one of RFTSD, or a keyword of more letters
 *     expunge NODE UID             if it has \Deleted
 *     settle NODE
 *     key NODE KEY                 makes key 1 to 3 current; 0 turns sealing off
 *     store NODE UID FORM          offers a form to that message and all pending ones: a key, 0 (whole) or 4 (in parts)
 *     keep SLOT NODE               holds on to a node's state, as it is, for …
 *     join NODE SLOT
 *     take NODE SLOT               the node gets that state instead of its own
 *     run NODE ID FLOOR            the node begins a run
 *
 * An answer is "modseq seen uidnext uidtop writer highestmodseq key@stamp messages", lists with ',' between their parts,
 * each message guid/uid/origin/modseq/flag=stamp;flag=stamp…/key:tree of pieces, by guid. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "../unit/seal_help.h"
#include "mailbox/op.h"
#include "mailbox/state.h"
#include "memory.h"
#include "merge/merge.h"

#include "../unit/lanes_help.h"

#include "lib/base/banned.h"

#define NODES 8u
#define SLOTS 64u
#define KEYS  3u
#define TEXT  VIEW("a message")

struct oracle {
	struct memory memory;
	struct home *nodes[NODES], *slots[SLOTS];
	struct run_start runs[NODES];
	uint64_t ops; /* seeds follow from it */
	struct rng_seeded rng;
	struct age_key keys[KEYS + 1]; /* public; the first is not used */
};

static _Noreturn void give_up(const char *what, const struct failure *why)
{
	fprintf(stderr, "%s: %s\n", what, why->text);
	exit(1);
}

static void forget(struct oracle *o)
{
	for (unsigned i = 0; i < NODES; i++)
		home_unref(&o->nodes[i]);
	for (unsigned i = 0; i < SLOTS; i++)
		home_unref(&o->slots[i]);
}

static void begin(struct oracle *o, unsigned n, unsigned format)
{
	forget(o);
	memory_finish(&o->memory);
	memory_init(&o->memory);
	o->ops = 0;
	memset(o->runs, 0, sizeof(o->runs));
	rng_seed(&o->rng, n);
	for (unsigned i = 0; i < n; i++) {
		struct change *c = change_create();

		home_first(VIEW("a@example.org"), &(struct home_beginning){ { 1, 0 }, 1732287159, true, format }, &o->nodes[i], c);
		memory_take(&o->memory, c);
		change_destroy(&c);
	}
}

static struct op *made_on(struct oracle *o, unsigned node, struct op *op)
{
	op->time = 1732287159;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = op->writer = (uint8_t)node;
	op->run = o->runs[node];
	o->ops++;
	memcpy(op->seed.at, &o->ops, sizeof(o->ops));
	return op;
}

static struct op *op_on(struct oracle *o, unsigned node, enum op_kind kind)
{
	struct op *op = made_on(o, node, op_create(kind));

	op->name = VIEW("INBOX");
	return op;
}

static void apply(struct oracle *o, unsigned node, struct op *op)
{
	struct change *c = change_create();
	struct op_result result;
	struct home *next = NULL;
	struct failure why = { 0 };

	if (home_apply(o->nodes[node], &o->memory.source, op, &next, c, &result, &why) != FAIL_NONE)
		give_up("apply", &why);
	arena_finish(&result.arena);
	memory_take(&o->memory, c);
	home_unref(&o->nodes[node]);
	o->nodes[node] = next;
	change_destroy(&c);
	op_unref(&op);
}

static void flag(struct oracle *o, unsigned node, uint32_t uid, const char *name, bool on)
{
	static const char letters[] = "RFTSD"; /* by bit */
	struct op *op = op_on(o, node, OP_FLAGS);
	struct uid_range range = { uid, uid };
	struct view word = view_str(name);

	op->uids = &range;
	op->n_uids = 1;
	op->flag_mode = on ? FLAGS_ADD : FLAGS_REMOVE;
	if (word.len == 1) {
		op->flags = 1u << (strchr(letters, name[0]) - letters);
	} else {
		op->keywords = &word;
		op->n_keywords = 1;
	}
	apply(o, node, op);
}

static void expunge(struct oracle *o, unsigned node, uint32_t uid)
{
	struct op *op = op_on(o, node, OP_EXPUNGE);
	struct uid_range range = { uid, uid };

	op->uids = &range;
	op->n_uids = 1;
	apply(o, node, op);
}

static void join(struct oracle *o, unsigned node, struct home *other)
{
	struct change *c = change_create();
	struct join_report report;
	struct home *out = NULL;
	struct failure why = { 0 };

	if (home_join(o->nodes[node], other, &o->memory.source, &out, c, &report, &why) != FAIL_NONE)
		give_up("join", &why);
	memory_take(&o->memory, c);
	home_unref(&o->nodes[node]);
	o->nodes[node] = out;
	change_destroy(&c);
}

/* Sealing. --------------------------------------------------------------------------------------------------------- */

static unsigned number_of_key(const struct oracle *o, const struct seal_key_id *id)
{
	for (unsigned n = 1; n <= KEYS; n++) {
		const struct seal_key_id known = seal_key_id_of(&o->keys[n]);

		if (seal_key_id_equal(&known, id))
			return n;
	}
	return 0;
}

static struct seal_state seal_state_on(struct oracle *o, unsigned node)
{
	struct seal_state state;
	struct failure why;

	if (seal_read_state(o->nodes[node], &o->memory.source, &state, &why) != FAIL_NONE)
		give_up("key", &why);
	return state;
}

/* `form` is as in the command `store`.  NULL: whole. */
static struct parts *make_form(struct oracle *o, unsigned form)
{
	const struct parts_range cut = { .len = 1 + rng_below(&o->rng.rng, 3) };
	struct parts *plain = form ? parts_create(TEXT, &cut, 1) : NULL, *sealed;

	if (form == 0 || form > KEYS)
		return plain;
	sealed = parts_seal(plain, &o->keys[form], &o->rng.rng);
	parts_unref(&plain);
	return sealed;
}

static void deliver(struct oracle *o, unsigned node, unsigned reachable)
{
	const struct seal_state state = seal_state_on(o, node);
	struct op *op = op_on(o, node, OP_DELIVER);

	op->reachable = lane_set_of_bits(reachable);
	op_add_message(op, blob_create(TEXT), 1000, 0, NULL, 0);
	op->messages[0].parts = make_form(o, number_of_key(o, &state.key));
	apply(o, node, op);
}

static void store(struct oracle *o, unsigned node, uint32_t uid, unsigned form)
{
	const struct oid id = object_id(OBJECT_BLOB, TEXT);
	struct op *op = made_on(o, node, op_create(OP_STORE));
	struct uid_range range = { uid, uid };
	struct failure why;
	struct mailbox *m;

	if (home_find(o->nodes[node], &o->memory.source, VIEW("INBOX"), &m, &why) != FAIL_NONE)
		give_up("store", &why);
	op->mailbox = mailbox_info(m)->id;
	op->uids = &range;
	op->n_uids = 1;
	if (form)
		op_add_form(op, &id, make_form(o, form));
	else
		op_add_whole_form(op, blob_create(TEXT));
	apply(o, node, op);
}

/* Telling. --------------------------------------------------------------------------------------------------------- */

static void tell_flags(const struct message *m)
{
	static const char letters[] = "RFTSD";
	struct flag_keyword keywords[KEYWORDS_MESSAGE_MAX];
	struct flag_set set = { .keywords = keywords, .room = KEYWORDS_MESSAGE_MAX };
	const char *before = "";

	if (!flag_set_read(m, &set))
		exit(1);
	for (unsigned bit = 0; bit < 5; bit++) {
		if (!(set.flags >> bit & 1))
			continue;
		printf("%s%c=%llu.%u", before, letters[bit], (unsigned long long)set.flag_stamps[bit].clock,
		       set.flag_stamps[bit].lane);
		before = ";";
	}
	for (unsigned i = 0; i < set.n_keywords; i++) {
		printf("%s%.*s=%llu.%u", before, (int)keywords[i].name.len, (const char *)keywords[i].name.at,
		       (unsigned long long)keywords[i].stamp.clock, keywords[i].stamp.lane);
		before = ";";
	}
}

static int guid_order(const void *a, const void *b)
{
	const struct message *x = a, *y = b;

	return memcmp(x->guid.at, y->guid.at, GUID_LEN);
}

static void tell_messages(struct oracle *o, struct mailbox *m, const struct pending *p)
{
	struct message *all = mem_array(mailbox_info(m)->messages + p->n + 1, sizeof(*all));
	struct mailbox_cursor c;
	size_t n = 0;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &o->memory.source, &all[n], NULL, NULL) == FAIL_NONE)
		n++;
	assert(n == mailbox_info(m)->messages);
	for (size_t i = 0; i < p->n; i++)
		pending_message(&p->at[i], &all[n++]);
	qsort(all, n, sizeof(*all), guid_order);
	for (size_t i = 0; i < n; i++) {
		printf("%s", i ? "," : " ");
		for (unsigned k = 0; k < GUID_LEN; k++)
			printf("%02x", all[i].guid.at[k]);
		printf("/%u/%llu.%u/%llu/", all[i].uid, (unsigned long long)all[i].origin.clock, all[i].origin.lane,
		       (unsigned long long)all[i].modseq);
		tell_flags(&all[i]);
		printf("/%u:%s", number_of_key(o, &all[i].key), oid_is_none(&all[i].parts) ? "" : oid_hex(&all[i].parts).s);
	}
	mem_free(all);
}

static void print_lanes(const struct lanes *l)
{
	for (unsigned i = 0; i < l->n; i++)
		printf("%u:%llu,", l->at[i].lane, (unsigned long long)l->at[i].number);
}

static void tell(struct oracle *o, unsigned node)
{
	const struct seal_state state = seal_state_on(o, node);
	struct home *h = o->nodes[node];
	struct mailbox *m = NULL;
	const struct pending *p = NULL;
	struct failure why = { 0 };

	if (home_find(h, &o->memory.source, VIEW("INBOX"), &m, &why) != FAIL_NONE ||
	    mailbox_pending(m, &o->memory.source, &p, &why) != FAIL_NONE)
		give_up("tell", &why);
	printf("%llu ", (unsigned long long)h->modseq);
	print_lanes(&h->seen);
	printf(" %u -", mailbox_info(m)->uidnext);
	print_lanes(&m->uidtop);
	printf(" %llu.%u %llu", (unsigned long long)m->writer.clock, m->writer.lane,
	       (unsigned long long)mailbox_info(m)->highestmodseq);
	printf(" %u@%llu.%u", number_of_key(o, &state.key), (unsigned long long)state.stamp.clock, state.stamp.lane);
	tell_messages(o, m, p);
	printf("\n");
	fflush(stdout);
}

static unsigned number(struct view *line, unsigned max)
{
	uint64_t n = 0;

	if (!view_decimal(view_cut(line, ' '), max, &n))
		exit(2);
	return (unsigned)n;
}

static void run(struct oracle *o, struct view line)
{
	struct view command = view_cut(&line, ' ');
	unsigned slot = view_equal(command, VIEW("keep")) ? number(&line, SLOTS - 1) : 0;
	unsigned node = number(&line, NODES), uid;
	char *word;

	if (view_equal(command, VIEW("new"))) {
		begin(o, node, number(&line, FORMAT_MAX));
		node = 0;
	} else if (view_equal(command, VIEW("deliver"))) {
		deliver(o, node, number(&line, UINT16_MAX));
	} else if (view_equal(command, VIEW("flag"))) {
		uid = number(&line, UINT32_MAX);
		word = mem_str(view_cut(&line, ' '));
		flag(o, node, uid, word, number(&line, 1));
		mem_free(word);
	} else if (view_equal(command, VIEW("expunge"))) {
		expunge(o, node, number(&line, UINT32_MAX));
	} else if (view_equal(command, VIEW("settle"))) {
		apply(o, node, op_on(o, node, OP_SETTLE));
	} else if (view_equal(command, VIEW("key"))) {
		apply(o, node, made_on(o, node, op_set_key((uint8_t)number(&line, KEYS))));
	} else if (view_equal(command, VIEW("store"))) {
		uid = number(&line, UINT32_MAX);
		store(o, node, uid, number(&line, KEYS + 1));
	} else if (view_equal(command, VIEW("run"))) {
		o->runs[node].id = number(&line, UINT32_MAX);
		o->runs[node].floor = number(&line, RUN_FLOOR_MAX);
	} else if (view_equal(command, VIEW("take"))) {
		home_unref(&o->nodes[node]);
		o->nodes[node] = home_ref(o->slots[number(&line, SLOTS - 1)]);
	} else if (view_equal(command, VIEW("keep"))) {
		home_unref(&o->slots[slot]);
		o->slots[slot] = home_ref(o->nodes[node]);
	} else if (view_equal(command, VIEW("join"))) {
		join(o, node, o->slots[number(&line, SLOTS - 1)]);
	} else {
		exit(2);
	}
	tell(o, node);
}

int main(void)
{
	static struct oracle o;
	char line[200];

	for (uint8_t n = 1; n <= KEYS; n++)
		o.keys[n] = test_public(n);
	memory_init(&o.memory);
	while (fgets(line, sizeof(line), stdin))
		run(&o, view_of(line, strcspn(line, "\n")));
	forget(&o);
	memory_finish(&o.memory);
	return 0;
}
