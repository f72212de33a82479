/* mailbox/users/released.c - the refs under refs/left/ (released.h). */
#include "mailbox/users/released.h"

#include "mailbox/account_ref.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

#define LAST_FIELD   "Last: "
#define ORIGIN_FIELD "Origin: "
#define SEEN_FIELD   "Seen: "

static void released_ref_name(struct view user, char out[REF_NAME_MAX + 1])
{
	_Static_assert(sizeof(RELEASED_PREFIX) == sizeof(OBJSTORE_MAIL), "one prefix replaces the other");
	home_ref_name(user, out);
	for (size_t i = 0; i < strlen(RELEASED_PREFIX); i++)
		out[i] = RELEASED_PREFIX[i];
}

bool released_exists(struct objstore *s, struct view user)
{
	char ref[REF_NAME_MAX + 1];
	struct oid commit;

	released_ref_name(user, ref);
	return objstore_ref(s, ref, &commit);
}

bool released_raise_seen(struct released *r, const struct lanes *seen)
{
	struct lanes was = { 0 }, is;
	bool is_raised;

	for (unsigned i = 0; i < r->n_seen; i++)
		lanes_set(&was, r->seen[i].lane, r->seen[i].clock);
	lanes_copy(&is, &was);
	lanes_raise(&is, seen);
	lanes_keep_newest(&is, NULL);
	is_raised = !lanes_equal(&was, &is);
	for (r->n_seen = 0; r->n_seen < is.n; r->n_seen++)
		r->seen[r->n_seen] = (struct stamp){ is.at[r->n_seen].number, is.at[r->n_seen].lane };
	lanes_finish(&is);
	lanes_finish(&was);
	return is_raised;
}

bool released_is_back(const struct released *r, uint32_t lane, const struct lanes *seen)
{
	for (unsigned i = 0; i < r->n_seen; i++)
		if (!stamp_is_seen(seen, r->seen[i]))
			return false;
	return lanes_get(seen, lane) >= released_clock(r, lane);
}

bool account_is_served(struct objstore *s, const struct directory *d, const struct node_id *me, struct view user)
{
	if (placement_role(d, me, user) != PLACEMENT_HOLDER || released_exists(s, user))
		return false;
	return account_is_stored(s, user) || placement_begins_at(d, me, user);
}

bool account_is_elsewhere(struct objstore *s, const struct directory *d, const struct node_id *me, struct view user)
{
	return directory_may_have(d, me, user) && !account_is_served(s, d, me, user);
}

static bool read_field(struct view line, struct view field, struct stamp *out)
{
	return view_starts(line, field) && stamp_of_text(view_from(line, field.len), out);
}

enum fail released_read(struct objstore *s, struct source *source, struct view user, struct released *out,
			struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct released r = { 0 };
	enum object_type type;
	struct commit commit;
	struct buf bytes;
	struct oid id;
	enum fail f;

	released_ref_name(user, ref);
	if (!objstore_ref(s, ref, &id))
		return fail_with(why, FAIL_NOTFOUND, "there is no %s", ref);
	buf_init(&bytes, COMMIT_LEN_MAX);
	f = source->read(source, &id, &type, &bytes, why);
	if (f == FAIL_NOTFOUND)
		f = fail_with(why, FAIL_CORRUPT, "the commit of %s is missing", ref);
	if (f == FAIL_NONE)
		f = commit_parse(buf_view(&bytes), &commit, why);
	while (f == FAIL_NONE && commit.message.len > 0) {
		const struct view line = view_cut(&commit.message, '\n');

		(void)read_field(line, VIEW(LAST_FIELD), &r.last);
		(void)read_field(line, VIEW(ORIGIN_FIELD), &r.origin);
		r.n_seen += r.n_seen < LANES && read_field(line, VIEW(SEEN_FIELD), &r.seen[r.n_seen]);
	}
	buf_finish(&bytes);
	if (f == FAIL_NONE)
		*out = r;
	return f;
}

static void put_field(struct buf *message, const char *field, struct stamp stamp)
{
	if (stamp.clock == 0)
		return;
	buf_puts(message, field);
	put_stamp_text(message, stamp);
	buf_putc(message, '\n');
}

static struct oid add_commit(const struct released *r, struct change *c)
{
	struct commit commit = { .tree = change_add(c, OBJECT_TREE, VIEW("")) };
	struct buf message, bytes;
	struct oid id;

	buf_init(&message, COMMIT_LEN_MAX);
	buf_init(&bytes, COMMIT_LEN_MAX);
	buf_puts(&message, "release\n\n");
	put_field(&message, LAST_FIELD, r->last);
	put_field(&message, ORIGIN_FIELD, r->origin);
	for (unsigned i = 0; i < r->n_seen; i++)
		put_field(&message, SEEN_FIELD, r->seen[i]);
	commit.author = commit.committer = VIEW("posthorn <posthorn@posthorn> 0 +0000");
	commit.message = buf_view(&message);
	commit_put(&bytes, &commit);
	id = change_add(c, OBJECT_COMMIT, buf_view(&bytes));
	buf_finish(&bytes);
	buf_finish(&message);
	return id;
}

void released_put(struct objstore *s, struct view user, const struct released *r, struct change *c)
{
	char ref[REF_NAME_MAX + 1];
	struct oid old = { 0 }, new = { 0 };

	released_ref_name(user, ref);
	(void)objstore_ref(s, ref, &old);
	if (r)
		new = add_commit(r, c);
	change_move_ref(c, ref, &old, &new);
}
