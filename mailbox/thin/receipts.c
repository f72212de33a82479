/* mailbox/thin/receipts.c - which deletions a thin node has seen (receipts.h). */
#include "mailbox/thin/receipts.h"

#include "mailbox/state.h"

#include "lib/base/banned.h"

#define DIGEST_LEN    8u   /* bytes */
#define LANE_TEXT_MAX 32u  /* bytes of ",LANE:CLOCK" */
#define YIELD_EVERY   256u /* messages between looks at the clock */

struct receipt_name {
	char s[sizeof(RECEIPT_SETTING) + sizeof(struct node_hex)];
};

static struct receipt_name name_of(const struct node_id *node)
{
	struct receipt_name name;

	(void)snprintf(name.s, sizeof(name.s), RECEIPT_SETTING "%s", node_hex(node).s);
	return name;
}

bool receipt_node(struct view setting, struct node_id *out)
{
	struct view prefix = VIEW(RECEIPT_SETTING);

	return view_starts(setting, prefix) && node_id_of_hex(view_from(setting, prefix.len), out);
}

bool home_has_receipts(const struct home *h)
{
	const struct line_range lines = home_line_range(h, "setting", VIEW(RECEIPT_SETTING));
	struct node_id node;

	return lines.first < lines.end && receipt_node(home_line_at(h, lines.first)->name, &node);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* Appends the ids of all trees that keep deleted mail.  Continues after FAIL_AGAIN, so that the source can record as
 * many missing objects as possible. */
static enum fail put_deleted_trees(struct home *h, struct source *s, struct buf *out, struct failure *why)
{
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		struct mailbox *m;
		enum fail f = home_mailbox(h, s, i, &m, why);

		if (f == FAIL_NONE && m->info.deleted_mail.octets > 0)
			buf_put(out, view_of(m->deleted_tree.at, OID_LEN));
		if (f != FAIL_NONE && (f != FAIL_AGAIN || s->n_missing == MISSING_MAX))
			return f;
		if (f == FAIL_AGAIN)
			worst = f;
	}
	for (unsigned i = 0; i < h->n_tables; i++)
		if (view_equal(h->tables[i].name, DELETED_TABLE))
			buf_put(out, view_of(h->tables[i].tree.at, OID_LEN));
	return worst;
}

/* If not all lanes fit, the deletions of the others count as unseen. */
static struct op *receipt_op(const struct home *h, const struct node_id *node, struct buf *value)
{
	struct op *op = op_create(OP_SETTING);

	for (unsigned i = 0; i < h->seen.n && value->len + LANE_TEXT_MAX <= SETTING_LEN_MAX; i++)
		buf_printf(value, ",%u:%llu", h->seen.at[i].lane, (unsigned long long)h->seen.at[i].number);
	op->name = arena_copy(&op->arena, view_str(name_of(node).s));
	op->value = arena_copy(&op->arena, buf_view(value));
	return op;
}

/* The digest says when a new receipt is due.  The vector cannot: each receipt advances it, so two thin nodes would
 * answer each other forever. */
enum fail receipt_make(struct home *h, struct source *s, const struct node_id *node, struct op **out,
		       struct failure *why)
{
	struct view last = home_setting(h, view_str(name_of(node).s));
	struct buf trees, value;
	enum fail f;

	buf_init(&trees, SIZE_MAX);
	buf_init(&value, SETTING_LEN_MAX);
	f = put_deleted_trees(h, s, &trees, why);
	if (f == FAIL_NONE) {
		struct guid digest = guid_of_text(buf_view(&trees));

		buf_hex(&value, view_of(digest.at, DIGEST_LEN));
		*out = last.len > 0 && (trees.len == 0 || view_starts(last, buf_view(&value)))
			       ? NULL
			       : receipt_op(h, node, &value);
	}
	buf_finish(&value);
	buf_finish(&trees);
	return f;
}

struct op *receipt_make_empty(const struct node_id *node)
{
	struct op *op = op_create(OP_SETTING);

	op->name = arena_copy(&op->arena, view_str(name_of(node).s));
	op->value = VIEW("-");
	return op;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Returns the vector of the node's receipt; it is empty if there is none.  Malformed items are skipped. */
static struct lanes read_receipt(const struct home *h, const struct node_id *node)
{
	struct view rest = home_setting(h, view_str(name_of(node).s));
	struct lanes seen = { 0 };

	(void)view_cut(&rest, ',');
	while (rest.len > 0) {
		struct view item = view_cut(&rest, ',');
		uint64_t clock;
		uint32_t lane;

		if (lane_of_text(view_cut(&item, ':'), &lane) && view_decimal(item, CLOCK_MAX, &clock))
			lanes_set(&seen, lane, clock);
	}
	return seen;
}

static void lower_lanes(struct lanes *l, const struct lanes *other)
{
	for (unsigned i = l->n; i-- > 0;) {
		uint64_t number = lanes_get(other, l->at[i].lane);

		if (number < l->at[i].number)
			lanes_set(l, l->at[i].lane, number);
	}
}

bool unseen_search_init(struct unseen_search *u, const struct home *h, const struct directory *d, struct view user,
			const struct op *forget)
{
	struct directory_node holder;
	size_t at = 0;

	if (!directory_next_thin(d, user, &at, &holder))
		return false;
	*u = (struct unseen_search){
		.before = forget->before, .since = forget->unseen_before, .seen = read_receipt(h, &holder.id), .uid = 1
	};
	while (directory_next_thin(d, user, &at, &holder)) {
		struct lanes seen = read_receipt(h, &holder.id);

		lower_lanes(&u->seen, &seen);
		lanes_finish(&seen);
	}
	return true;
}

void unseen_search_finish(struct unseen_search *u)
{
	lanes_finish(&u->seen);
}

static void note_deletion(struct unseen_search *u, struct stamp stamp, int64_t time)
{
	if (time >= u->since && time < u->before && !stamp_is_seen(&u->seen, stamp))
		u->before = time;
}

static enum fail search_mailbox(struct unseen_search *u, struct mailbox *m, struct source *s, struct failure *why)
{
	struct mailbox_cursor cursor;
	struct mailbox *deleted;
	struct message msg;
	enum fail f;

	if (m->info.deleted_mail.octets == 0 || m->info.deleted_mail.oldest >= u->before)
		return FAIL_NONE;
	f = mailbox_deleted(m, s, &deleted, why);
	if (f != FAIL_NONE)
		return f;
	mailbox_seek_uid(deleted, u->uid, &cursor);
	for (unsigned n = 1; (f = mailbox_next(&cursor, s, &msg, NULL, why)) == FAIL_NONE; n++) {
		if (msg.size > 0) /* a tombstone keeps nothing */
			note_deletion(u, msg.deleted, msg.deleted_time);
		u->uid = msg.uid + 1;
		if (n % YIELD_EVERY == 0 && source_is_late(s))
			return FAIL_AGAIN;
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail search_deleted_mailboxes(struct unseen_search *u, struct home *h, struct source *s,
					  struct failure *why)
{
	struct deleted_mailboxes *all = NULL;
	enum fail f = home_deleted(h, s, &all, why);

	for (unsigned i = 0; all && i < all->n; i++)
		note_deletion(u, all->at[i].deleted, all->at[i].time);
	deleted_mailboxes_destroy(&all);
	return f;
}

enum fail unseen_search_run(struct unseen_search *u, struct home *h, struct source *s, struct failure *why)
{
	for (; u->mailbox < home_mailboxes(h, WITH_COLLECTIONS); u->mailbox++, u->uid = 1) {
		struct mailbox *m;
		enum fail f = home_mailbox(h, s, u->mailbox, &m, why);

		if (f == FAIL_NONE)
			f = search_mailbox(u, m, s, why);
		if (f != FAIL_NONE)
			return f;
	}
	return search_deleted_mailboxes(u, h, s, why);
}
