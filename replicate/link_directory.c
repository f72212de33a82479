/* replicate/link_directory.c - tells a peer our directory, fetches the peer's, and tracks how far that is merged. */
#include "replicate/peers_state.h"
#include "replicate/projections.h"

#include "lib/base/banned.h"

#define DIRECTORY_AGAIN_MS 10000 /* if the two directories have differed for so long, each node tells its own again */

const struct oid *link_directory(const struct link *l)
{
	return &l->directory;
}

/* A directory is in the store a moment before it is joined, and for longer where that fails. */
static bool is_joined(const struct link *l, const struct oid *directory)
{
	struct objstore *s = l->peers->o.store;
	struct oid at;

	if (oid_is_none(directory) || (objstore_ref(s, DIRECTORY_REF, &at) && oid_equal(&at, directory)))
		return true;
	return objstore_has(s, directory) &&
	       !(objstore_ref(s, DIRECTORY_JOINING_REF, &at) && oid_equal(&at, directory));
}

bool link_directory_is_joined(struct link *l)
{
	if (is_joined(l, &l->directory))
		l->directories.joined = l->directories.told;
	else if (l->directories.came_number > l->directories.joined && is_joined(l, &l->directories.came))
		l->directories.joined = l->directories.came_number;
	return l->directories.joined >= l->directories.awaited;
}

void link_await_directory(struct link *l)
{
	l->directories.awaited = l->directories.told;
}

void link_directory_came(struct link *l, const struct oid *directory)
{
	(void)link_directory_is_joined(l); /* the one before may be, and is forgotten now */
	l->directories.came = *directory;
	l->directories.came_number = l->directories.asked;
}

static void note_directory(struct link *l, const struct oid *directory)
{
	l->directory = *directory;
	l->directories.told++;
}

struct oid link_offered_directory(const struct link *l)
{
	struct oid commit = { { 0 } };

	if (!projections_commit(l->peers->o.projections, &l->id, &commit))
		(void)objstore_ref(l->peers->o.store, DIRECTORY_REF, &commit);
	return commit;
}

void link_put_directory(struct link *l)
{
	struct wire_message m = { .type = WIRE_HEAD, .commit = link_offered_directory(l) };

	if (oid_is_none(&m.commit))
		return;
	l->directory_told = m.commit;
	link_put(l, &m);
}

static unsigned count_servers_at(const struct peers *p, const struct oid *directory)
{
	unsigned n = 0;

	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		const struct link *l = p->slots[slot];

		n += l && !l->member.limited && !l->member.thin && oid_equal(&l->directory, directory);
	}
	return n;
}

/* One at a time: the newest that was told meanwhile is looked at when that has come (fetch.c). */
static void fetch_directory(struct link *l)
{
	struct oid ours = { { 0 } };
	struct fetched *theirs;

	for (const struct fetch *f = l->fetches; f; f = f->next)
		if (!f->user[0])
			return;
	if (l->over || l->member.limited || oid_is_none(&l->directory))
		return; /* a limited node does not change the directory */
	l->directory_ms = peers_now_ms(l->peers);
	l->directories.asked = l->directories.told;
	(void)objstore_ref(l->peers->o.store, DIRECTORY_REF, &ours);
	theirs = fetched_create(l->peers->o.store, &l->directory, &ours);
	theirs->servers = count_servers_at(l->peers, &l->directory);
	fetch_begin(l, "", theirs);
}

void link_fetch_directory(struct link *l)
{
	l->directory_ms = peers_now_ms(l->peers);
	if (!objstore_has(l->peers->o.store, &l->directory))
		fetch_directory(l); /* else it is behind us, and has been told */
}

/* The directories may stay different because a merge has failed, for example on a disk error. */
void link_check_directory(struct link *l)
{
	struct oid ours;

	if (peers_now_ms(l->peers) - l->directory_ms < DIRECTORY_AGAIN_MS)
		return;
	ours = link_offered_directory(l);
	if (oid_equal(&ours, &l->directory))
		return;
	l->directory_ms = peers_now_ms(l->peers);
	link_put_directory(l);
	fetch_directory(l);
}

void link_take_directory(struct link *l, const struct oid *commit)
{
	if (oid_equal(&l->directory, commit))
		return; /* told again, as the peer's is not ours: link_check_directory sees to it */
	note_directory(l, commit);
	link_fetch_directory(l);
}

void link_begin_directory(struct link *l, const struct oid *theirs)
{
	const struct oid ours = link_offered_directory(l);

	note_directory(l, theirs);
	link_await_directory(l);
	if (!oid_equal(&ours, theirs) || !oid_equal(&ours, &l->directory_told))
		link_put_directory(l); /* it may have moved since our HELLO, to what the peer has */
	if (!is_joined(l, &l->directory))
		fetch_directory(l); /* before any mail, whose lanes it identifies */
}
