/* replicate/cluster/last_sync.c - compares a laptop with its servers, and keeps DATA/last-sync (last_sync.h). */
#include "replicate/cluster/last_sync.h"

#include <stdlib.h>

#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define LAST_SYNC_FILE "last-sync"
#define REWRITE_S      60 /* between writes that would change only the time; ours */

struct sync_record {
	int64_t at_s, clock;
};

static int64_t newest_own_clock(const struct directory *d, const struct node_id *id, const struct lanes *seen)
{
	uint64_t clock = lanes_get(seen, directory_lane(d, id));
	uint32_t used[NODE_LANES_MAX];
	struct directory_node me;

	for (unsigned n = directory_node(d, id, &me) ? directory_used_lanes(&me, used) : 0; n > 0; n--)
		if (lanes_get(seen, used[n - 1]) > clock)
			clock = lanes_get(seen, used[n - 1]);
	return (int64_t)clock;
}

/* Sets *clock to that of this node's newest change of the account; 0 if it has made none. */
static enum fail read_own_clock(struct node_host *h, const struct directory *d, struct view user, int64_t *clock,
				struct failure *why)
{
	char ref[REF_NAME_MAX + 1];
	struct home *account = NULL;
	struct source source;
	struct oid commit;
	enum fail f;

	*clock = 0;
	home_ref_name(user, ref);
	if (!objstore_pin_ref(h->store, ref, PIN_REQUEST, &commit))
		return FAIL_NONE;
	source_blocking(&source, h->store);
	f = home_load(&source, &commit, &account, why);
	if (f == FAIL_NONE)
		*clock = newest_own_clock(d, identity_id(h->identity), home_seen(account));
	home_unref(&account);
	objstore_unpin(h->store, &commit, PIN_REQUEST);
	return f;
}

/* True if the peer has this node's folders and flags, and the reverse.  Bodies may still be fetched ahead. */
static bool has_same_state(const struct peer_status *p)
{
	const bool has_ours = p->behind_changes == 0 && p->differing_users == 0 && !p->postponed[0];

	return p->connected && !p->is_comparing && has_ours && p->incoming_users == 0;
}

static enum sync_state state_with(const struct peer_status *p)
{
	if (p->connected)
		return has_same_state(p) && p->incoming_messages == 0 ? SYNC_SYNCHRONIZED : SYNC_SYNCHRONIZING;
	if (p->release != PEER_IS_COMPATIBLE)
		return p->release == PEER_IS_TOO_NEW ? SYNC_UPGRADE_NEEDED : SYNC_SERVER_OUTDATED;
	return p->refuses ? SYNC_REFUSED : SYNC_OFFLINE;
}

/* Sets the state, and at_s if a server has the same state now. */
static struct last_sync look_at_links(struct node_host *h, const struct directory *d, struct view user)
{
	const unsigned room = (unsigned)directory_count(d, DIRECTORY_NODES) + 1;
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	const unsigned n = h->peers ? h->peers(h, peers, room) : 0;
	struct last_sync sync = {};

	for (unsigned i = 0; i < n; i++) {
		const struct peer_status *p = &peers[i];

		if (directory_is_limited(d, &p->id) || !directory_holds(d, &p->id, user))
			continue;
		if (state_with(p) == SYNC_UPGRADE_NEEDED) {
			sync.needs_upgrade = true;
			sync.newer = p->id;
		}
		if (state_with(p) > sync.state)
			sync.state = state_with(p);
		if (has_same_state(p) && p->heard > sync.at_s)
			sync.at_s = p->heard;
	}
	mem_free(peers);
	return sync;
}

static struct sync_record read_record(const char *data, const char *user)
{
	json_t *all = datafile_read_object(data, LAST_SYNC_FILE);
	const json_t *entry = json_object_get(all, user);
	const struct sync_record record = { json_get_number(entry, "at"), json_get_number(entry, "clock") };

	json_decref(all);
	return record;
}

static void write_record(const char *data, const char *user, struct sync_record record)
{
	struct failure why;
	int lock = -1;
	enum fail f = datafile_lock(data, &lock, &why);

	if (f == FAIL_NONE) {
		json_t *all = datafile_read_object(data, LAST_SYNC_FILE);

		(void)json_object_set_new(
			all, user,
			json_pack("{s:I, s:I}", "at", (json_int_t)record.at_s, "clock", (json_int_t)record.clock));
		f = datafile_replace_object(data, LAST_SYNC_FILE, all, &why);
		json_decref(all);
		datafile_unlock(&lock);
	}
	if (f != FAIL_NONE)
		log_say(LOG_WARN, "last-sync-not-saved", "error", why.text, NULL);
}

static void compare_with_record(const char *data, const char *user, int64_t clock, struct last_sync *sync)
{
	const struct sync_record saved = read_record(data, user);

	if (sync->at_s == 0) {
		sync->at_s = saved.at_s;
		sync->has_unsent = clock > saved.clock;
	} else if (clock != saved.clock || llabs(sync->at_s - saved.at_s) >= REWRITE_S) {
		write_record(data, user, (struct sync_record){ sync->at_s, clock });
	}
}

/* The account is read before the links, so that a change between the two does not count as sent. */
enum fail last_sync_update(struct node_host *h, struct view user, struct last_sync *out, struct failure *why)
{
	struct directory *d = h->directory(h);
	char *key = mem_str(user);
	int64_t clock;
	const enum fail f = read_own_clock(h, d, user, &clock, why);

	if (f == FAIL_NONE) {
		*out = look_at_links(h, d, user);
		compare_with_record(h->data, key, clock, out);
	}
	mem_free(key);
	directory_unref(&d);
	return f;
}
