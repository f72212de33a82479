/* replicate/readmission.c - takes back a forgotten member (readmission.h). */
#include "replicate/readmission.h"

#include "objstore/run.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

/* A limited node leaves it to a linked full member, whose directory has more than a voucher. */
bool readmission_is_wanted(const struct directory *d, const struct peers *peers, const struct node_id *me,
			   const struct node_id *member)
{
	return !directory_is_limited(d, member) && !(directory_is_limited(d, me) && peers_any_whole(peers));
}

/* The returning node will take this directory, and must still find this node's addresses in it. */
static enum fail found_again(const struct readmission *r, struct failure *why)
{
	struct view addresses[NODE_ADDRESSES_MAX], fields = r->node.voucher.fields;
	struct directory_op op = { .kind = DIRECTORY_NODE_FOUND,
				   .name = r->name,
				   .id = node_id_of_key(&r->key),
				   .key = r->key,
				   .targets = addresses };

	while (op.n_targets < NODE_ADDRESSES_MAX && voucher_next_field(&fields, "founder", &addresses[op.n_targets]))
		op.n_targets++;
	return r->change(r->ctx, &op, why);
}

static enum fail restore_record(const struct readmission *r, const struct directory *d, struct failure *why)
{
	const struct voucher *v = &r->node.voucher;
	struct directory_op op = { .kind = DIRECTORY_NODE_RESTORE,
				   .name = v->name,
				   .id = node_id_of_key(&v->key),
				   .key = v->key,
				   .voucher = v };
	enum fail f = FAIL_NONE;

	if (directory_count(d, DIRECTORY_NODES) == 0)
		f = found_again(r, why);
	if (f == FAIL_NONE || f == FAIL_EXISTS)
		f = r->change(r->ctx, &op, why);
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

enum fail readmission_run(const struct readmission *r, struct failure *why)
{
	const struct voucher *v = &r->node.voucher;
	struct directory *d = r->directory(r->ctx);
	const bool was_alone = directory_members(d) < 2;
	struct voucher_grants grants;
	enum fail f = voucher_find_grants(d, v, &grants, why);

	directory_unref(&d);
	if (r->node.proves_rollback)
		(void)objstore_note_other_run(r->store, 0);
	if (f == FAIL_NONE)
		f = r->share(r->ctx, why); /* (J1) of membership.h: the node can link as soon as it has a record */
	if (f == FAIL_NONE && !v->is_limited)
		f = r->merge(r->ctx, why);
	if (f != FAIL_NONE)
		return f;
	d = r->directory(r->ctx);
	if (!directory_has_member(d, &v->key)) /* without runs, the merge can drop a full node's record too */
		f = restore_record(r, d, why);
	directory_unref(&d);
	return f == FAIL_NONE && was_alone ? r->share(r->ctx, why) : f; /* for users that were added meanwhile */
}
