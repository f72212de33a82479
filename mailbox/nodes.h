/* mailbox/nodes.h - the members of a cluster, as its directory has them: the table `nodes` of refs/cluster.
 *
 *     nodes/0f3a…               one record a node, by the 16 hexadecimal digits of its id (record.h):
 *         created               and when, by whose stamp
 *         address HOST:PORT     where others dial it; a set: none for one that only dials out
 *         client-host NAME      where a node that was away looks for the site (replicate/cluster/reach.h)
 *         drain started         or done: its users move to other servers (placement.h)
 *         grant USER            a set: it holds these users alone; none: all of them
 *         joining yes           a full member that has not linked with another yet, and so has none of their mail
 *         key                   64 hexadecimal digits: its Ed25519 key
 *         lan-address HOST:PORT one of its addresses, which is dialled only from that subnet
 *         lane N                a set: the lanes it owns
 *         format N              the cluster's format; read only by release 1.1 and migrate/
 *         left yes              it is no member any more
 *         name                  as in its configuration
 *         speaks N              the node's format; likewise
 *         spool no              while it is drained, no server stores mail for absent holders (placement.h)
 *         thin yes              it may lack the bodies of messages; written by a server
 *         used N                a set: the lanes it worked with before
 *         voucher …             a member's signed statement that it belongs to the cluster (voucher.h)
 *         works N               the lane it works with: of the stamps and UIDs that it gives
 *
 * The record stays for ever, so that no lane that gave UIDs is given to anybody again.
 *
 *  (N1) A node works with one lane, which no other node has ever worked with, nor with a part of it.
 *  (N2) A lane passes from hand to hand, whole or in part: a node gives away its own alone, so two that are cut off from
 *       each other never give away the same.  Those of a member that goes pass to the oldest one, whoever says so.  A node
 *       gives away the end of what it got last, and takes for itself the beginning of what it has had for longest: so what
 *       it would take if it were set back to an old copy is nobody else's by then.
 *  (N3) Where two records hold a part of a lane, it is the one's who works or worked with it, else the one's whose line is
 *       newer.  So who gives a part away just writes it into the other's record.
 *
 * Views live as long as the directory.  Nothing here blocks. */
#ifndef MAILBOX_NODES_H
#define MAILBOX_NODES_H

#include "lib/base/view.h"
#include "mailbox/message.h"
#include "objstore/format.h"

struct directory;
struct directory_op;
struct record;

#define NODE_ID_LEN        8u
#define NODE_KEY_LEN       32u
#define NODE_ADDRESSES_MAX 8u   /* of one node; ours */
#define NODE_GRANTS_MAX    256u /* users of one node that does not hold all; ours */
#define NODE_LANES_MAX     2048u /* owned by one node, and as many that it worked with before; ours */
#define NODES_MAX          1024u /* that ever were members; ours */

struct node_id { /* the first octets of the SHA-256 of its key */
	uint8_t at[NODE_ID_LEN];
};

struct node_key { /* Ed25519, RFC 8032 5.1.5 */
	uint8_t at[NODE_KEY_LEN];
};

struct node_hex {
	char s[2 * NODE_ID_LEN + 1];
};

static inline bool node_id_equal(const struct node_id *a, const struct node_id *b)
{
	return memcmp(a->at, b->at, NODE_ID_LEN) == 0;
}

struct node_hex node_hex(const struct node_id *id);
bool node_id_of_hex(struct view hex, struct node_id *out); /* lower case */
struct node_id node_id_of_key(const struct node_key *key);

struct directory_node {
	struct node_id id;
	struct node_key key;
	struct view name;
	int64_t created;
	uint32_t lane; /* works with */
	bool left;
	bool thin;
	bool joining;
	struct view addresses[NODE_ADDRESSES_MAX];
	unsigned n_addresses;
	unsigned n_grants;           /* 0: it holds every user */
	const struct record *record; /* lent; its `grant` lines name the users */
};

/* False: no such node.  Those that have left are there too. */
bool directory_node(const struct directory *d, const struct node_id *id, struct directory_node *out);
/* The i-th of directory_count(d, DIRECTORY_NODES), in order of id.  False: the record is damaged. */
bool directory_node_at(const struct directory *d, size_t i, struct directory_node *out);
/* Who works with the lane, or did. */
bool directory_node_of_lane(const struct directory *d, uint32_t lane, struct directory_node *out);
/* By name ("south" does for south.example.org) or by the first digits of the id, of members.  FAIL_NOTFOUND,
 * FAIL_REFUSED (it fits several): in words. */
FAIL_CHECK enum fail directory_node_named(const struct directory *d, struct view name, struct directory_node *out,
					  struct failure *why);

/* True if the node is a *server*: a full member that has all mail of the users that it holds. */
static inline bool directory_node_is_server(const struct directory_node *n)
{
	return !n->left && n->n_grants == 0 && !n->thin;
}

/* Thin nodes have no complete copy of the mail, so they need a server.  FAIL_REFUSED: the node is the last one. */
FAIL_CHECK enum fail directory_check_may_leave(const struct directory *d, const struct directory_node *n,
					       struct failure *why);
FAIL_CHECK enum fail directory_check_may_be_thin(const struct directory *d, const struct node_id *id,
						 struct failure *why);
/* True if the node's record says that it is thin. */
bool directory_is_thin(const struct directory *d, const struct node_id *id);
/* Finds the next thin member that holds the user, or any user if `user` is empty.  *at is 0 at first.  False: there
 * are no more. */
bool directory_next_thin(const struct directory *d, struct view user, size_t *at, struct directory_node *out);

/* How many are members now. */
unsigned directory_members(const struct directory *d);
/* Whether this key is a member's. */
bool directory_has_member(const struct directory *d, const struct node_key *key);
/* True if the node with this key is a member, or was one. */
bool directory_has_record(const struct directory *d, const struct node_key *key);
/* True if the node is a member that is trusted with the user's mail: a full node, or one to which the user is granted.
 * It may have a copy that it has yet to hand over.  A node that is in no table is alone, and has all. */
bool directory_may_have(const struct directory *d, const struct node_id *id, struct view user);
/* True if the node is also meant to replicate that mail, in any role (placement.h). */
bool directory_holds(const struct directory *d, const struct node_id *id, struct view user);
/* True if the node holds, or held, only some users. */
bool directory_is_limited(const struct directory *d, const struct node_id *id);
/* Whether `me` and its peer tell each other of the user's mail. */
bool directory_shares(const struct directory *d, const struct node_id *me, const struct node_id *peer, struct view user);
/* Whether the node may make changes at all: it is in the table, or nobody is.  FAIL_REFUSED: the data folder is another
 * node's, whose lanes are not ours; in words. */
FAIL_CHECK enum fail directory_check_own(const struct directory *d, const struct node_id *id, struct failure *why);
/* Whether others take over what the node is about to change in the directory, or it concerns nobody else, as when it leaves.
 * FAIL_REFUSED: they do not, for it holds some users alone, or has left; in words. */
FAIL_CHECK enum fail directory_check_heard(const struct directory *d, const struct node_id *id,
					   const struct directory_op *op, struct failure *why);
/* The lane of the node's stamps and UIDs; 0 where there is no such node, as in a cluster of one. */
uint32_t directory_lane(const struct directory *d, const struct node_id *id);
/* Each of these returns how many there are.  The lanes that the node owns, as far as they are its own (N3), and those it
 * worked with before, ascending. */
unsigned directory_own_lanes(const struct directory *d, const struct directory_node *n, uint32_t out[NODE_LANES_MAX]);
unsigned directory_used_lanes(const struct directory_node *n, uint32_t out[NODE_LANES_MAX]);
/* Its own that nobody has worked with, in the order in which it takes them itself (N2): those it has had for longest, of
 * these the lowest. */
unsigned directory_spare_lanes(const struct directory *d, const struct directory_node *n, uint32_t out[NODE_LANES_MAX]);
/* Whether the node has many times the spare lanes of another, to whom it then gives some: so nobody runs out. */
bool directory_has_poor(const struct directory *d, const struct node_id *id, struct node_id *out);
/* Of which of its spare lanes, at least one, a node would work next: the first that is not much narrower than the others. */
unsigned lane_next_of(const uint32_t *spare, unsigned n);
/* Makes one of two halves, and so on, of lanes that do not overlap.  Returns how many are left. */
unsigned lanes_unite(uint32_t *lanes, unsigned n);
/* With which part of a spare lane a node begins to work. */
uint32_t lane_to_work_with(bool limited, uint32_t spare);
/* Whether the lane, or one that it is part of, is a spare one of the node. */
bool directory_may_work_with(const struct directory *d, const struct directory_node *n, uint32_t lane);
/* True if a node other than `id` works or worked with a part of the lane: a rolled-back node has broken N1. */
bool directory_lane_is_contested(const struct directory *d, const struct node_id *id, uint32_t lane);
/* The lane to which the node would move next.  False: none. */
bool directory_lane_next(const struct directory *d, const struct node_id *id, uint32_t *out);

#endif
