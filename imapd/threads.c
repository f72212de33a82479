/* imapd/threads.c - the algorithms of RFC 5256 3, with no step that is quadratic in the size of the mailbox.
 *
 * Each id that a message has or refers to is a *node*; a node without a message is *empty*.  As messages are added,
 * nodes are linked to their parents: REFERENCES (1).  The messages are then sorted by date once, and several passes
 * visit them in that order.  The children and threads that a pass collects are thus already sorted: (4) and (6).
 *
 * (T1) No node is its own ancestor.
 * (T2) After `skip_empty`, the parent of a message is a message, or an empty node without a parent: (3). */
#include "imapd/threads.h"

#include "lib/base/array.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define NONE       0u /* no node, no message */
#define MAPS       256u
#define LOOK_EVERY 512u
#define ABOVE_MAX  1000u /* ancestors examined in a loop check; ours */

struct node {
	uint32_t parent;
	uint32_t message;           /* index, from 1 */
	uint32_t first, last, next; /* first and last child; next sibling */
	uint32_t root;              /* REFS: an ancestor, or the node itself */
	bool has_children;
	uint32_t children;
};

struct message_of_thread {
	int64_t date;
	uint64_t subject;
	uint32_t number, node;
	bool is_reply;
};

/* A map from hashes to numbers.  There are many small maps, because a growing map is copied in one step.  Senders can
 * craft ids with similar hashes, so all hashes are multiplied by a secret random number. */
struct map {
	struct map_entry {
		uint64_t key; /* 0: free */
		uint32_t value;
	} *at;
	uint32_t n, room;
};

struct root { /* a thread, before threads with the same subject are merged: (5) */
	uint32_t node;
	uint64_t subject;
	bool is_reply;
};

struct threads {
	enum thread_kind kind;
	uint64_t odd; /* the secret multiplier */
	struct node *nodes;
	uint32_t n_nodes, room_nodes;
	struct message_of_thread *messages; /* from 1 */
	uint32_t n_messages, room_messages;
	struct map ids[MAPS], subjects[MAPS];
	struct sorting by_date, by_last;
	struct root *roots;
	uint32_t n_roots, room_roots;
	unsigned pass;
	uint32_t at;          /* in the pass */
	uint32_t first, last; /* the list of threads, linked like children */
	bool is_made;
	uint32_t telling; /* the next node to output */
};

/* Maps. ------------------------------------------------------------------------------------------------------------ */

static struct map_entry *find_entry(const struct map *m, uint64_t key)
{
	uint32_t at = (uint32_t)(key >> 32) & (m->room - 1);

	while (m->at[at].key != 0 && m->at[at].key != key)
		at = (at + 1) & (m->room - 1);
	return &m->at[at];
}

static void grow_map(struct map *m)
{
	struct map grown = { .n = m->n, .room = m->room ? 2 * m->room : 16 };

	grown.at = mem_array(grown.room, sizeof(*grown.at));
	for (uint32_t i = 0; i < m->room; i++)
		if (m->at[i].key != 0)
			*find_entry(&grown, m->at[i].key) = m->at[i];
	mem_free(m->at);
	*m = grown;
}

/* Returns the value slot of a non-zero key.  A new slot holds NONE. */
static uint32_t *map_value(struct map maps[MAPS], uint64_t key)
{
	struct map *m = &maps[key >> 56];
	struct map_entry *e;

	if (4 * (m->n + 1) > 3 * m->room)
		grow_map(m);
	e = find_entry(m, key);
	m->n += e->key == 0;
	e->key = key;
	return &e->value;
}

static void finish_maps(struct map maps[MAPS])
{
	for (unsigned i = 0; i < MAPS; i++)
		mem_free(maps[i].at);
}

/* Nodes and links. ------------------------------------------------------------------------------------------------- */

static uint32_t add_node(struct threads *t)
{
	ARRAY_RESERVE(t->nodes, t->n_nodes, t->room_nodes, 64);
	t->nodes[t->n_nodes] = (struct node){ 0 };
	return t->n_nodes++;
}

static uint32_t node_of_id(struct threads *t, uint64_t id)
{
	uint32_t *node = map_value(t->ids, id * t->odd);

	if (*node == NONE)
		*node = add_node(t);
	return *node;
}

/* True if `above` is `node` or an ancestor of it, or if the chain is too long to check. */
static bool may_be_above(const struct threads *t, uint32_t above, uint32_t node)
{
	for (unsigned looked = 0; node != NONE && node != above && looked < ABOVE_MAX; looked++)
		node = t->nodes[node].parent;
	return node != NONE;
}

/* REFERENCES (1)(A): existing links are kept, and no link may form a loop (T1).  As a result, a thread that belongs
 * below a very deep thread, but arrived before it, stays separate. */
static void link_nodes(struct threads *t, uint32_t parent, uint32_t child)
{
	if (t->nodes[child].parent != NONE || parent == child)
		return;
	if (t->nodes[child].has_children && may_be_above(t, child, parent))
		return;
	t->nodes[child].parent = parent;
	t->nodes[parent].has_children = true;
}

/* A message with a duplicate id is treated as having no id. */
static uint32_t node_of_message(struct threads *t, uint64_t id, uint32_t message)
{
	uint32_t node = id ? node_of_id(t, id) : NONE;

	if (node == NONE || t->nodes[node].message != NONE)
		node = add_node(t);
	t->nodes[node].message = message;
	return node;
}

static void link_message(struct threads *t, uint32_t node, const struct ordering *o)
{
	uint32_t parent = NONE;

	for (uint32_t i = 0; i < o->references; i++) {
		uint32_t next = node_of_id(t, ordering_reference(o, i));

		if (parent != NONE)
			link_nodes(t, parent, next);
		parent = next;
	}
	if (t->nodes[node].parent != parent) /* (1)(B): other messages' References were probably truncated */
		t->nodes[node].parent = NONE;
	if (parent != NONE)
		link_nodes(t, parent, node);
}

struct threads *threads_create(enum thread_kind kind, struct rng *rng)
{
	struct threads *t = mem_zalloc(sizeof(*t));

	t->kind = kind;
	t->odd = rng_u64(rng) | 1;
	add_node(t); /* NONE */
	return t;
}

void threads_destroy(struct threads **at)
{
	struct threads *t = *at;

	*at = NULL;
	if (!t)
		return;
	finish_maps(t->ids);
	finish_maps(t->subjects);
	sorting_finish(&t->by_date);
	sorting_finish(&t->by_last);
	mem_free(t->nodes);
	mem_free(t->messages);
	mem_free(t->roots);
	mem_free(t);
}

static uint64_t key_of_date(int64_t date)
{
	return (uint64_t)date ^ UINT64_C(1) << 63;
}

void threads_add(struct threads *t, uint32_t number, int64_t date, const struct ordering *o)
{
	uint32_t index = ++t->n_messages;
	struct message_of_thread *m;

	ARRAY_RESERVE(t->messages, t->n_messages, t->room_messages, 64);
	m = &t->messages[index];
	*m = (struct message_of_thread){
		.date = date, .subject = o->subject, .number = number, .is_reply = o->is_reply
	};
	m->node = node_of_message(t, t->kind == THREAD_ORDEREDSUBJECT ? 0 : o->id, index);
	if (t->kind != THREAD_ORDEREDSUBJECT)
		link_message(t, m->node, o);
	sorting_add_number(&t->by_date, index, key_of_date(date));
}

/* Passes over the messages in date order. -------------------------------------------------------------------------- */

static struct message_of_thread *message_at(struct threads *t, uint32_t i)
{
	return &t->messages[t->by_date.at[i].number];
}

static bool is_empty(const struct threads *t, uint32_t node)
{
	return node != NONE && t->nodes[node].message == NONE;
}

/* Establishes (T2).  Compresses paths through empty nodes, so that no long path is walked twice. */
static void skip_empty(struct threads *t, uint32_t i)
{
	struct node *node = &t->nodes[message_at(t, i)->node];
	uint32_t parent = node->parent;

	while (is_empty(t, parent) && t->nodes[parent].parent != NONE) {
		uint32_t above = t->nodes[parent].parent;

		if (is_empty(t, above) && t->nodes[above].parent != NONE)
			t->nodes[parent].parent = t->nodes[above].parent;
		parent = t->nodes[parent].parent;
	}
	node->parent = parent;
	t->nodes[parent].children++;
}

/* (3): the only child of an empty node replaces it. */
static void promote_only_child(struct threads *t, uint32_t i)
{
	struct node *node = &t->nodes[message_at(t, i)->node];

	if (is_empty(t, node->parent) && t->nodes[node->parent].children == 1)
		node->parent = NONE;
}

static void add_root(struct threads *t, uint32_t node, const struct message_of_thread *m)
{
	ARRAY_RESERVE(t->roots, t->n_roots, t->room_roots, 64);
	t->roots[t->n_roots++] = (struct root){ node, m->subject, m->is_reply };
}

/* An empty node takes the position and the subject of its first child. */
static void gather_root(struct threads *t, uint32_t i)
{
	const struct message_of_thread *m = message_at(t, i);
	uint32_t parent = t->nodes[m->node].parent;

	if (parent == NONE) {
		add_root(t, m->node, m);
	} else if (is_empty(t, parent) && !t->nodes[parent].root) {
		t->nodes[parent].root = parent;
		add_root(t, parent, m);
	}
}

static void append_child(struct threads *t, uint32_t node, uint32_t *first, uint32_t *last)
{
	if (*last == NONE)
		*first = node;
	else
		t->nodes[*last].next = node;
	*last = node;
}

static void append_root(struct threads *t, uint32_t node)
{
	append_child(t, node, &t->first, &t->last);
}

static void gather_child(struct threads *t, uint32_t i)
{
	uint32_t node = message_at(t, i)->node, parent = t->nodes[node].parent;

	if (parent == NONE) {
		append_root(t, node);
		return;
	}
	if (is_empty(t, parent) && t->nodes[parent].first == NONE)
		append_root(t, parent);
	append_child(t, node, &t->nodes[parent].first, &t->nodes[parent].last);
}

/* Passes over the roots: threads with the same subject are merged, (5). -------------------------------------------- */

/* (5)(B): chooses the root into which others with its subject are merged. */
static void note_subject(struct threads *t, uint32_t i)
{
	const struct root *r = &t->roots[i], *noted;
	uint32_t *at;

	if (r->subject == 0)
		return;
	at = map_value(t->subjects, r->subject * t->odd); /* counted from 1 */
	noted = *at ? &t->roots[*at - 1] : NULL;
	if (!noted || (!is_empty(t, noted->node) && (is_empty(t, r->node) || (noted->is_reply && !r->is_reply))))
		*at = i + 1;
}

/* (5)(C).  An empty node below another vanishes when `skip_empty` is run again. */
static void join_subject(struct threads *t, uint32_t i)
{
	struct root r = t->roots[i], *noted;
	uint32_t at = r.subject ? *map_value(t->subjects, r.subject * t->odd) : 0;

	if (at == 0 || at == i + 1)
		return;
	noted = &t->roots[at - 1];
	if (!is_empty(t, noted->node) && (!r.is_reply || noted->is_reply)) {
		uint32_t both = add_node(t);

		t->nodes[noted->node].parent = both;
		noted->node = both;
	}
	t->nodes[r.node].parent = noted->node;
}

/* REFS: threads in the order of their last messages. --------------------------------------------------------------- */

static uint32_t root_of(struct threads *t, uint32_t node)
{
	struct node *nodes = t->nodes;

	for (;;) {
		uint32_t above = nodes[node].root ? nodes[node].root : nodes[node].parent;
		uint32_t further = above == NONE ? NONE : nodes[above].root ? nodes[above].root : nodes[above].parent;

		if (above == NONE || above == node)
			return node;
		nodes[node].root = further ? further : above;
		node = nodes[node].root;
	}
}

/* Iterates backwards, so the last message of each thread is seen first. */
static void gather_by_last(struct threads *t, uint32_t i)
{
	const struct message_of_thread *m = message_at(t, t->n_messages - 1 - i);
	struct node *root = &t->nodes[root_of(t, m->node)];
	uint8_t key[8 + 4];

	if (root->last != NONE)
		return;
	root->last = m->node; /* marks the thread as seen; reset before gather_child */
	put_be64(key, key_of_date(m->date));
	put_be32(key + 8, root->message); /* ties are broken by mailbox order */
	sorting_add(&t->by_last, (uint32_t)(root - t->nodes), view_of(key, sizeof(key)));
}

/* Running. --------------------------------------------------------------------------------------------------------- */

struct pass {
	void (*each)(struct threads *t, uint32_t i);
	bool roots; /* iterates over roots instead of messages */
};

/* ORDEREDSUBJECT: the first message with a subject is the parent of the others. */
static void join_first(struct threads *t, uint32_t i)
{
	const struct message_of_thread *m = message_at(t, i);
	uint32_t *first = map_value(t->subjects, (m->subject ? m->subject : 1) * t->odd);

	if (*first == NONE)
		*first = m->node;
	else
		t->nodes[m->node].parent = *first;
}

static void forget_met(struct threads *t, uint32_t i)
{
	t->nodes[root_of(t, message_at(t, i)->node)].last = NONE;
}

static const struct pass references[] = {
	{ skip_empty, false },  { promote_only_child, false }, { gather_root, false },  { note_subject, true },
	{ join_subject, true }, { skip_empty, false },         { gather_child, false }, { NULL, false },
};
static const struct pass refs[] = {
	{ skip_empty, false },   { gather_by_last, false }, { forget_met, false },
	{ gather_child, false }, { NULL, false },
};
static const struct pass ordered_subject[] = { { join_first, false }, { gather_child, false }, { NULL, false } };

static bool run_passes(struct threads *t, const struct pass *passes, sorting_should_yield *late, void *ctx)
{
	for (; passes[t->pass].each; t->pass++, t->at = 0)
		while (t->at < (passes[t->pass].roots ? t->n_roots : t->n_messages)) {
			passes[t->pass].each(t, t->at++);
			if (t->at % LOOK_EVERY == 0 && late(ctx))
				return false;
		}
	return true;
}

/* Rebuilds the list of threads in the order of `by_last`. */
static void order_by_last(struct threads *t)
{
	t->first = t->last = NONE;
	for (uint32_t i = 0; i < t->by_last.n; i++) {
		t->nodes[t->by_last.at[i].number].next = NONE;
		append_root(t, t->by_last.at[i].number);
	}
}

bool threads_step(struct threads *t, sorting_should_yield *late, void *ctx)
{
	const struct pass *passes = t->kind == THREAD_REFERENCES ? references
				    : t->kind == THREAD_REFS     ? refs
								 : ordered_subject;

	if (t->is_made)
		return true;
	if (!sorting_step(&t->by_date, late, ctx) || !run_passes(t, passes, late, ctx))
		return false;
	if (t->kind == THREAD_REFS) {
		if (!sorting_step(&t->by_last, late, ctx))
			return false;
		order_by_last(t);
	}
	t->telling = t->first;
	t->is_made = true;
	return true;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

static bool has_several(const struct node *n)
{
	return n->first != n->last;
}

/* Closes the branches that end at this node, and returns the next node, which threads_put opens. */
static uint32_t go_on(const struct threads *t, uint32_t node, struct sort_order *out)
{
	for (;;) {
		const struct node *n = &t->nodes[node];
		bool alone = n->parent != NONE && !has_several(&t->nodes[n->parent]);

		if (!alone)
			sort_order_add(out, ORDER_CLOSE);
		if (n->next != NONE)
			return n->next;
		if (n->parent == NONE)
			return NONE;
		node = n->parent;
	}
}

bool threads_put(struct threads *t, sorting_should_yield *late, void *ctx, struct sort_order *out)
{
	for (unsigned rounds = 1; t->telling != NONE; rounds++) {
		const struct node *n = &t->nodes[t->telling];

		if (n->parent == NONE || has_several(&t->nodes[n->parent]))
			sort_order_add(out, ORDER_OPEN);
		if (n->message != NONE)
			sort_order_add(out, t->messages[n->message].number);
		t->telling = n->first != NONE ? n->first : go_on(t, t->telling, out);
		if (rounds % LOOK_EVERY == 0 && late(ctx))
			return false;
	}
	return true;
}
