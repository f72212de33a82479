/* cluster/joining.c - how a machine becomes a member (joining.h): the inviter's end, and what both ends share. */
#include "replicate/cluster/joining.h"

#include "lib/base/log.h"
#include "replicate/cluster/invitations.h"
#include "replicate/cluster/joining_request.h"
#include "replicate/cluster/joining_wire.h"
#include "replicate/cluster/tls_peer.h"
#include "mailbox/projection.h"
#include "objstore/oid_set.h"
#include "replicate/membership.h"
#include "replicate/projections.h"

#include "lib/base/banned.h"

#define REQUEST_MAX       (16u << 10) /* octets of the JSON */
#define REQUEST_PATIENCE  30000       /* ms until all of it has come */
#define EXCHANGE_PATIENCE 900000      /* ms for the rest, which only who has the secret sees */
#define TREE_DEPTH_MAX    8u          /* a root, a table, five levels of shards, a record */
#define TRIES             5u

/* The request. ----------------------------------------------------------------------------------------------------- */

static enum fail receive_request(struct joining_wire *w, struct joining_request *r, struct failure *why)
{
	struct buf content;
	uint8_t type;
	enum fail f;

	buf_init(&content, REQUEST_MAX);
	f = joining_receive(w, &type, &content, why);
	if (f == FAIL_NONE)
		f = joining_request_read(type == 'q' ? buf_view(&content) : VIEW_NONE, r, why);
	if (content.at)
		explicit_bzero(content.at, content.len);
	buf_finish(&content);
	return f;
}

/* The directory, sent. --------------------------------------------------------------------------------------------- */

struct sending {
	struct joining_wire *wire;
	struct objstore *store;
	struct projections *projections; /* NULL: the objects come from the store */
	struct node_id reader;
	struct oid_set sent;
};

static const uint8_t frame_types[] = { [OBJECT_COMMIT] = 'c', [OBJECT_TREE] = 't', [OBJECT_BLOB] = 'b' };

static enum fail read_object(struct sending *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	if (!s->projections)
		return objstore_read(s->store, id, type, out, why);
	return projections_read(s->projections, &s->reader, id, type, out)
		       ? FAIL_NONE
		       : fail_with(why, FAIL_CORRUPT, "object %s of a projection is missing", oid_hex(id).s);
}

static enum fail send_object(struct sending *s, const struct oid *id, unsigned depth, struct failure *why);

static enum fail send_entries(struct sending *s, struct view tree, unsigned depth, struct failure *why)
{
	struct tree_entry e;
	enum fail f = FAIL_NONE;
	bool bad = false;

	while (f == FAIL_NONE && tree_next(&tree, &e, &bad))
		f = send_object(s, &e.id, depth + 1, why);
	return f == FAIL_NONE && bad ? fail_with(why, FAIL_CORRUPT, "a tree of %s is malformed", DIRECTORY_REF) : f;
}

static enum fail send_read(struct sending *s, enum object_type type, struct view octets, unsigned depth,
			   struct failure *why)
{
	struct commit commit;
	enum fail f = FAIL_NONE;

	if (type == OBJECT_TREE)
		f = send_entries(s, octets, depth, why);
	if (type == OBJECT_COMMIT)
		f = commit_parse(octets, &commit, why);
	if (type == OBJECT_COMMIT && f == FAIL_NONE)
		f = send_object(s, &commit.tree, depth + 1, why);
	return f == FAIL_NONE ? joining_send(s->wire, frame_types[type], octets, why) : f;
}

/* Children first; each once. */
static enum fail send_object(struct sending *s, const struct oid *id, unsigned depth, struct failure *why)
{
	enum object_type type;
	struct buf octets;
	bool added;
	enum fail f;

	if (depth > TREE_DEPTH_MAX)
		return fail_with(why, FAIL_CORRUPT, "%s is too deep", DIRECTORY_REF);
	(void)oid_set_add(&s->sent, id, &added);
	if (!added)
		return FAIL_NONE;
	buf_init(&octets, JOINING_FRAME_MAX);
	f = read_object(s, id, &type, &octets, why);
	if (f == FAIL_NONE)
		f = send_read(s, type, buf_view(&octets), depth, why);
	buf_finish(&octets);
	return f;
}

static enum fail send_stored(struct sending *s, const struct oid *commit, struct failure *why)
{
	enum fail f;

	objstore_pin(s->store, commit, PIN_REQUEST);
	f = send_object(s, commit, 0, why);
	objstore_unpin(s->store, commit, PIN_REQUEST);
	return f;
}

/* The projection is made anew, so that changes of the directory cannot take it away on a slow link. */
static enum fail send_projection(struct sending *s, const struct node_id *me, struct directory *d, struct failure *why)
{
	struct oid commit = { { 0 } };
	enum fail f;

	s->projections = projections_create(me);
	projections_update(s->projections, d);
	(void)projections_commit(s->projections, &s->reader, &commit);
	f = send_object(s, &commit, 0, why);
	projections_destroy(&s->projections);
	return f;
}

enum fail joining_send_directory(struct joining_wire *w, struct node_host *h, const struct node_key *key,
				 struct failure *why)
{
	struct sending s = { .wire = w, .store = h->store, .reader = node_id_of_key(key) };
	struct directory *d = h->directory(h);
	enum fail f;

	oid_set_init(&s.sent, rng_u64(h->rng));
	if (directory_is_limited(d, &s.reader))
		f = send_projection(&s, identity_id(h->identity), d, why);
	else
		f = send_stored(&s, directory_commit(d), why);
	oid_set_finish(&s.sent);
	directory_unref(&d);
	return f;
}

/* The inviter. ----------------------------------------------------------------------------------------------------- */

/* Adds the node; that it is there already, from an earlier try, is as good. */
static enum fail add_node(struct node_host *h, const struct joining_request *r, const struct node_key *key,
			  const struct invitation *in, struct failure *why)
{
	enum fail f = FAIL_CONFLICT;

	for (unsigned i = 0; f == FAIL_CONFLICT && i < TRIES; i++) {
		struct directory_op op = {
			.kind = DIRECTORY_NODE_ADD,
			.name = r->name,
			.id = node_id_of_key(key),
			.other = *identity_id(h->identity),
			.key = *key,
			.joining = true,
			.signer = identity_signer(h->identity),
			.targets = r->addresses,
			.n_targets = r->n_addresses,
			.grants = in->grants,
			.n_grants = in->n_grants,
		};

		f = h->change(h, &op, why);
	}
	return f == FAIL_EXISTS ? FAIL_NONE : f;
}

static enum fail tell_another(struct node_host *h, struct failure *why)
{
	if (h->tell_directory(h, why) == FAIL_NONE)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER,
			 "%s reaches no other node that holds all users, so no other node would learn of the new "
			 "node.  `posthorn status` there names them: reconnect them, or remove the ones that are "
			 "permanently gone or never finished joining, then try again",
			 h->name);
}

struct admitting {
	struct node_host *host;
	const struct joining_request *request;
	const struct node_key *key;
	struct invitation invitation;
};

static enum fail take_step(struct admitting *a, enum admission step, struct failure *why)
{
	switch (step) {
	case ADMISSION_BEGIN:
		break;
	case ADMISSION_ADD:
		return add_node(a->host, a->request, a->key, &a->invitation, why);
	case ADMISSION_SHARE:
		return a->host->share_homes(a->host, why);
	case ADMISSION_AGREE:
	case ADMISSION_TELL:
		return tell_another(a->host, why);
	case ADMISSION_SEND:
		break;
	}
	return FAIL_NONE;
}

static enum admission next_step(struct node_host *h, enum admission done, const struct node_key *key)
{
	const struct node_id newcomer = node_id_of_key(key);
	struct directory *d = h->directory(h);
	enum admission next = admission_after(done, d, identity_id(h->identity), &newcomer);

	directory_unref(&d);
	return next;
}

/* Of a node that says that it is a member already. */
static enum fail check_member(struct node_host *h, const struct node_key *key, struct failure *why)
{
	struct directory *d = h->directory(h);
	bool member = directory_has_member(d, key), has_record = directory_has_record(d, key);

	directory_unref(&d);
	if (!has_record)
		return fail_with(why, FAIL_REFUSED,
				 "%s does not know this node, which is in a cluster already.  After a rollback, a running "
				 "member returns without a token: keep its data, and see posthorn status",
				 h->name);
	return member ? FAIL_NONE
		      : fail_with(why, FAIL_REFUSED,
				  "%s does not know this node, which was in a cluster before, as a member.  A node "
				  "that was removed must start with an empty data directory",
				  h->name);
}

static enum fail let_in(struct node_host *h, const struct joining_request *r, const struct node_key *key,
			struct failure *why)
{
	struct admitting a = { .host = h, .request = r, .key = key };
	enum fail f = invitations_take(h->data, r->secret, key, clock_unix_s(h->clock), &a.invitation, why);

	if (f != FAIL_NONE)
		return f;
	if (r->again)
		f = check_member(h, key, why);
	for (enum admission step = ADMISSION_BEGIN; f == FAIL_NONE && !r->again && step != ADMISSION_SEND;
	     step = next_step(h, step, key))
		f = take_step(&a, step, why);
	arena_finish(&a.invitation.arena);
	return f;
}

/* Strangers hold no thread of ours but in the hour after an invitation. */
static enum fail check_invited(const struct node_host *h, struct failure *why)
{
	if (invitations_are_open(h->data, clock_unix_s(h->clock)))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "no invitation is open here: invite again");
}

static void log_outcome(const struct node_key *key, const struct joining_request *r, enum fail f,
			const struct failure *why)
{
	const struct node_id id = node_id_of_key(key);
	struct log_line l;

	log_begin(&l, f == FAIL_NONE ? LOG_INFO : LOG_WARN, f == FAIL_NONE ? "node-joined" : "node-not-joined");
	log_text(&l, "node", node_hex(&id).s);
	log_view(&l, "name", r->name);
	if (f != FAIL_NONE)
		log_text(&l, "error", why->text);
	log_end(&l);
}

void joining_serve(struct tls *tls, int fd, struct node_host *h)
{
	struct joining_wire w = { .tls = tls, .fd = fd, .clock = h->clock };
	const struct node_key *key = tls_peer_key(tls);
	struct joining_request r;
	struct failure why;
	enum fail f;

	joining_request_init(&r);
	joining_begin(&w, REQUEST_PATIENCE);
	f = check_invited(h, &why);
	if (f == FAIL_NONE)
		f = receive_request(&w, &r, &why);
	if (f == FAIL_NONE)
		f = let_in(h, &r, key, &why);
	joining_begin(&w,
		      EXCHANGE_PATIENCE); /* from when our part is done; said before, a slow disk would cut it short */
	if (f != FAIL_NONE)
		(void)joining_send(&w, 'e', view_str(why.text), NULL);
	else
		f = joining_send_directory(&w, h, key, &why);
	log_outcome(key, &r, f, &why);
	joining_request_finish(&r);
}
