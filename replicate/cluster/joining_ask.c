/* cluster/joining_ask.c - how a machine becomes a member (joining.h): the newcomer's end. */
#include <jansson.h>
#include <unistd.h>

#include "lib/base/progname.h"
#include "replicate/cluster/joining.h"
#include "replicate/cluster/joining_wire.h"
#include "replicate/cluster/tls_peer.h"
#include "lib/net/dial.h"
#include "replicate/cluster/unreceived.h"
#include "replicate/fetched.h"

#include "lib/base/banned.h"

#define EXCHANGE_PATIENCE 900000       /* ms for all of it */
#define ANSWER_PATIENCE   600000       /* ms of silence while the inviter changes its homes over */
#define DIRECTORY_MAX     (256u << 20) /* octets of all that the inviter sends */

/* An empty node? --------------------------------------------------------------------------------------------------- */

static void count_ref(void *ctx, const char *name, const struct oid *id)
{
	(void)name;
	(void)id;
	++*(unsigned *)ctx;
}

/* One that has invited others, none of which came, is as good as alone. */
static bool is_alone(const struct node_host *h, const struct directory *d)
{
	size_t nodes = directory_count(d, DIRECTORY_NODES);

	return nodes == 0 || (nodes == 1 && directory_has_member(d, identity_key(h->identity)));
}

/* A member that lost sight of the others may join again, with all that it has; *again.  Any other node must be empty. */
static enum fail check(struct node_host *h, const struct directory *d, bool *again, struct failure *why)
{
	unsigned homes = 0;

	*again = !is_alone(h, d);
	if (*again && directory_has_member(d, identity_key(h->identity)))
		return FAIL_NONE;
	objstore_each_ref(h->store, "refs/mail/", count_ref, &homes);
	if (!*again && homes == 0 && directory_count(d, DIRECTORY_DOMAINS) == 0 && directory_count(d, DIRECTORY_ALIASES) == 0)
		return FAIL_NONE;
	return fail_with(
		why, FAIL_REFUSED,
		"this node %s, but a joining node must be empty.  %sstop it, move %s away, run `%s init`, and join "
		"again",
		*again ? "has left its cluster" : "has domains, aliases or mail of its own",
		*again ? "To reset it: " : "A rolled-back node needs no token.  "
						    "If this is the new node, and its data is not needed: ",
		h->data, called());
}

/* What comes. ------------------------------------------------------------------------------------------------------ */

static bool has(const struct fetched *came, const struct oid *id, enum object_type type)
{
	const struct change_object *o = fetched_find(came, id);

	return o && o->type == type;
}

/* (J2) */
static bool names_only_what_came(const struct fetched *came, enum object_type type, struct view octets)
{
	struct tree_entry e;
	struct commit commit;
	bool bad = false;

	if (type == OBJECT_COMMIT)
		return commit_parse(octets, &commit, NULL) == FAIL_NONE && has(came, &commit.tree, OBJECT_TREE);
	while (type == OBJECT_TREE && tree_next(&octets, &e, &bad))
		if (!has(came, &e.id, e.is_tree ? OBJECT_TREE : OBJECT_BLOB))
			return false;
	return !bad;
}

static enum fail take_object(struct fetched *came, enum object_type type, struct view octets, struct failure *why)
{
	if (came->octets + octets.len > DIRECTORY_MAX || (type == OBJECT_COMMIT && octets.len > COMMIT_LEN_MAX) ||
	    (type == OBJECT_BLOB && octets.len > RECORD_LEN_MAX) || !names_only_what_came(came, type, octets))
		return fail_with(why, FAIL_REFUSED, "the inviting node sent an invalid directory");
	came->commit = object_id(type, octets);
	fetched_add(came, type, &came->commit, octets);
	return FAIL_NONE;
}

static bool type_of_frame(uint8_t frame, enum object_type *out)
{
	*out = frame == 'c' ? OBJECT_COMMIT : frame == 't' ? OBJECT_TREE : OBJECT_BLOB;
	return frame == 'c' || frame == 't' || frame == 'b';
}

/* All frames until the commit. */
enum fail joining_take_directory(struct joining_wire *w, struct fetched *came, struct failure *why)
{
	enum object_type type = OBJECT_BLOB;
	struct buf content;
	enum fail f = FAIL_NONE;
	uint8_t frame;

	buf_init(&content, JOINING_FRAME_MAX);
	while (f == FAIL_NONE && type != OBJECT_COMMIT) {
		f = joining_receive(w, &frame, &content, why);
		w->silence_ms = JOINING_SILENCE_MAX;
		if (f == FAIL_NONE && frame == 'e')
			f = fail_with(why, FAIL_REFUSED, "the inviting node says: %.*s", VIEW_FMT(buf_view(&content)));
		else if (f == FAIL_NONE && !type_of_frame(frame, &type))
			f = fail_with(
				why, FAIL_REFUSED,
				"unexpected response from the inviting node: check that both nodes run the same version");
		if (f == FAIL_NONE)
			f = take_object(came, type, buf_view(&content), why);
	}
	buf_finish(&content);
	return f;
}

/* The exchange. ---------------------------------------------------------------------------------------------------- */

static enum fail send_request(struct joining_wire *w, const struct token *t, const struct joining_self *self, bool again,
			      struct failure *why)
{
	json_t *addresses = json_array(), *request;
	struct buf secret;
	char *text;
	enum fail f;

	for (unsigned i = 0; i < self->n_addresses; i++)
		(void)json_array_append_new(addresses, json_string(self->addresses[i].text));
	buf_init(&secret, (size_t)2 * TOKEN_SECRET_LEN);
	buf_hex(&secret, view_of(t->secret, sizeof(t->secret)));
	request = json_pack("{s:i, s:i, s:s%, s:s, s:o}", "version", again ? JOINING_AGAIN : JOINING_VERSION, "format", (int)FORMAT_MAX, "secret", (const char *)secret.at,
			    secret.len, "name", self->name, "addresses", addresses);
	text = request ? json_dumps(request, JSON_COMPACT) : NULL;
	if (text)
		f = joining_send(w, 'q', view_str(text), why);
	else
		f = fail_with(why, FAIL_REFUSED, "the name of this node is not valid text"); /* a host name: conf.c */
	json_decref(request);
	free(text);
	buf_finish(&secret);
	return f;
}

static enum fail adopt(struct node_host *h, const struct directory *d, struct fetched *came, struct failure *why)
{
	struct directory *now;
	bool member;
	enum fail f;

	change_move_ref(came->objects, DIRECTORY_REF, directory_commit(d), &came->commit);
	f = h->adopt(h, came->objects, why);
	if (f != FAIL_NONE)
		return f;
	unreceived_begin(h);
	now = h->directory(h);
	member = directory_has_member(now, identity_key(h->identity));
	directory_unref(&now);
	return member ? FAIL_NONE
		      : fail_with(why, FAIL_REFUSED,
				  "this node is missing from the inviting node's directory: check that node's log");
}

static struct view tree_of(const struct fetched *came, const struct oid *id)
{
	const struct change_object *o = fetched_find(came, id);

	return o && o->type == OBJECT_TREE ? o->octets : VIEW_NONE;
}

/* Whether another node is, or was, a member by both directories: their records stay for ever. */
static bool is_of_one_cluster(const struct node_host *h, const struct directory *d, const struct fetched *came)
{
	struct commit commit;
	struct view top, nodes = VIEW_NONE;
	struct directory_node n;
	struct tree_entry e;
	struct node_id id;
	bool bad = false;

	if (commit_parse(fetched_find(came, &came->commit)->octets, &commit, NULL) != FAIL_NONE)
		return false;
	top = tree_of(came, &commit.tree);
	while (tree_next(&top, &e, &bad))
		if (view_equal(e.name, VIEW("nodes")))
			nodes = tree_of(came, &e.id);
	while (tree_next(&nodes, &e, &bad))
		if (node_id_of_hex(e.name, &id) && !node_id_equal(&id, identity_id(h->identity)) &&
		    directory_node(d, &id, &n))
			return true;
	return false;
}

static enum fail join_again(struct node_host *h, const struct directory *d, struct fetched *came, struct failure *why)
{
	if (is_of_one_cluster(h, d, came))
		return h->join_directory(h, came, why);
	return fail_with(why, FAIL_REFUSED, "the token is for a different cluster than this node's");
}

/* The inviter sends no HELLO.  But unless a record of its directory has our format, no link with it would follow. */
static enum fail check_inviter_release(const struct fetched *came, struct failure *why)
{
	bool is_compatible = false;

	for (size_t i = 0; i < came->objects->n_objects && !is_compatible; i++) {
		const struct change_object *o = &came->objects->objects[i];
		struct record *r = o->type == OBJECT_BLOB ? record_read(VIEW("record"), o->octets) : NULL;
		uint64_t format;

		is_compatible = r && view_decimal(record_value(r, "format"), UINT32_MAX, &format) && format >= FORMAT_MAX;
		record_unref(&r);
	}
	if (is_compatible)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "the inviting node runs an older release: upgrade it and its cluster to this node's release, then "
			 "join again.  It lists this node as a member already; to undo that, run there: posthorn cluster remove");
}

static enum fail exchange(struct joining_wire *w, const struct token *t, const struct joining_self *self,
			  struct node_host *h, struct failure *why)
{
	static const struct oid none;
	struct directory *d = h->directory(h);
	struct fetched *came = fetched_create(h->store, &none, &none);
	bool again;
	enum fail f;

	joining_begin(w, EXCHANGE_PATIENCE);
	f = check(h, d, &again, why);
	if (f == FAIL_NONE)
		f = send_request(w, t, self, again, why);
	w->silence_ms = ANSWER_PATIENCE;
	if (f == FAIL_NONE)
		f = joining_take_directory(w, came, why);
	if (f == FAIL_NONE)
		f = check_inviter_release(came, why);
	if (f == FAIL_NONE)
		f = again ? join_again(h, d, came, why) : adopt(h, d, came, why);
	fetched_destroy(&came);
	directory_unref(&d);
	return f;
}

/* There is nobody to be taken for a member: a newcomer knows none. */
static bool knows_nobody(void *ctx, const struct node_key *key)
{
	(void)ctx;
	(void)key;
	return false;
}

enum fail joining_exchange(int fd, const struct token *t, const struct joining_self *self, struct node_host *h,
			   struct failure *why)
{
	struct tls_context *ctx = tls_peer_context(h->identity, knows_nobody, NULL);
	struct joining_wire w = { .tls = tls_peer_dial_join(ctx, fd, &t->key), .fd = fd, .clock = h->clock };
	enum fail f = exchange(&w, t, self, h, why);

	tls_destroy(&w.tls);
	tls_context_unref(&ctx);
	return f;
}

static enum fail ask_one(const struct token *t, unsigned i, const struct joining_self *self, struct node_host *h,
			 struct failure *why)
{
	int fd = -1;
	enum fail f = dial_and_wait(&t->addresses[i], 0, &fd, why);

	if (f != FAIL_NONE)
		return f;
	f = joining_exchange(fd, t, self, h, why);
	if (f == FAIL_LATER)
		fail_prefix(why, "%s", t->addresses[i].text);
	(void)close(fd);
	return f;
}

enum fail joining_ask(const struct token *t, const struct joining_self *self, struct node_host *h,
		      struct failure *why)
{
	struct key_hash own = key_hash_of(identity_key(h->identity));
	struct directory *d = h->directory(h);
	bool again;
	enum fail f = memcmp(&own, &t->key, sizeof(own)) == 0
			      ? fail_with(why, FAIL_REFUSED, "this token was created on this node: use it on the new node")
			      : check(h, d, &again, why);

	directory_unref(&d);
	if (f != FAIL_NONE)
		return f;
	f = FAIL_LATER;
	for (unsigned i = 0; f == FAIL_LATER && i < t->n_addresses; i++)
		f = ask_one(t, i, self, h, why);
	return f;
}
