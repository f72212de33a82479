/* mailbox/projection.c - the directory as a limited node gets it (projection.h). */
#include "mailbox/projection.h"

#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/directory_index.h"
#include "mailbox/directory_state.h"
#include "mailbox/subaddress.h"

#include "lib/base/banned.h"

#define SUBJECT "directory of a limited node\n"

bool projection_needs_server(const struct directory *d, const struct node_id *me, struct view address)
{
	struct directory_targets targets;
	struct arena arena;
	bool may_refuse;

	if (!directory_is_limited(d, me))
		return false;
	arena_init(&arena);
	may_refuse = directory_resolve(d, address, &arena, &targets, NULL) == FAIL_NONE &&
		     (targets.n == 0 || targets.closed);
	arena_finish(&arena);
	return may_refuse || subaddress_is_possible(d, address);
}

/* Records. --------------------------------------------------------------------------------------------------------- */

/* An allowlist, so that a credential which a later release adds is withheld too.  Part of the protocol. */
static bool is_public(struct view key)
{
	static const char *const keys[] = { "created", "each-delegate", "each-name",      "each-sender",   "format",
					    "holders", "move-to",       "quota-messages", "quota-storage", "shared" };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		if (view_equal(key, view_str(keys[i])))
			return true;
	return false;
}

static struct record *redact_user(const struct record *r)
{
	struct record_line *lines = mem_array(r->n, sizeof(lines[0]));
	struct record *redacted;
	size_t n = 0;

	for (size_t i = 0; i < r->n; i++)
		if (is_public(r->lines[i].key))
			lines[n++] = r->lines[i];
	redacted = record_of_lines(r->name, lines, n);
	assert(redacted);
	mem_free(lines);
	return redacted;
}

bool directory_exceeds_projection(const struct directory *d, const struct directory_node *node)
{
	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct record *r = directory_record(d, DIRECTORY_USERS, i);
		bool is_redacted = true;

		for (size_t k = 0; k < r->n && is_redacted; k++)
			is_redacted = is_public(r->lines[k].key);
		if (!is_redacted && !record_has(node->record, "grant", r->name))
			return true;
	}
	return false;
}

/* Directories. ----------------------------------------------------------------------------------------------------- */

static void write_trees(struct directory *d, const struct directory *was, struct change *c)
{
	enum fail f = directory_write(d, was, c, &d->tree, NULL);

	assert(f == FAIL_NONE); /* it has the names of a directory that was written */
}

struct directory *directory_redact(const struct directory *d, const struct directory *was,
				   const struct directory *redacted, struct change *c)
{
	struct directory *next = directory_copy(redacted);

	for (unsigned t = 0; t < DIRECTORY_TABLES; t++) {
		struct sorted_diff diff = { .of = { &was->tables[t].records, &d->tables[t].records } };

		for (void *pair[2]; sorted_diff_next(&diff, pair);) {
			struct record *old = pair[0], *r = pair[1];

			if (!r)
				directory_remove(next, t, old->name);
			else if (!old || !oid_equal(&old->blob, &r->blob))
				directory_put(next, t, t == DIRECTORY_USERS ? redact_user(r) : record_ref(r));
		}
	}
	write_trees(next, redacted, c);
	return next;
}

/* The original's subject and parents are omitted: they lead to other users' records. */
static void write_commit(struct directory *d, struct change *c)
{
	struct commit commit = { .tree = d->tree };
	struct buf who, message, bytes;

	buf_init(&who, COMMIT_LEN_MAX);
	buf_init(&message, COMMIT_LEN_MAX);
	buf_init(&bytes, COMMIT_LEN_MAX);
	buf_printf(&who, "posthorn <posthorn@posthorn> %lld +0000", (long long)d->time);
	buf_printf(&message, SUBJECT "\nJoin: %llu", (unsigned long long)d->clock);
	directory_put_seen(d, &message);
	commit.author = commit.committer = buf_view(&who);
	commit.message = buf_view(&message);
	commit_put(&bytes, &commit);
	assert(buf_fits(&bytes));
	d->commit = change_add(c, OBJECT_COMMIT, buf_view(&bytes));
	buf_finish(&bytes);
	buf_finish(&message);
	buf_finish(&who);
}

struct directory *directory_project(const struct directory *d, const struct directory *redacted,
				    const struct directory_node *node, struct change *c)
{
	struct directory *projection = directory_copy(redacted);

	for (size_t i = 0; i < node->record->n; i++) {
		const struct record_line *line = &node->record->lines[i];
		struct record *user =
			view_equal(line->key, VIEW("grant")) ? directory_find(d, DIRECTORY_USERS, line->value) : NULL;

		if (user)
			directory_put(projection, DIRECTORY_USERS, record_ref(user));
	}
	projection->time = d->time;
	projection->clock = d->clock;
	lanes_raise(&projection->seen, &d->seen);
	runs_unref(&projection->runs);
	projection->runs = runs_ref(d->runs);
	write_trees(projection, redacted, c);
	write_commit(projection, c);
	return projection;
}
