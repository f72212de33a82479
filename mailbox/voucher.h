/* mailbox/voucher.h - a full member's signed statement that a node belongs to the cluster.  With it, the node returns
 * to a server that has no record of it (docs/internals/replication.md, "Forgotten members"), and a new server proves
 * itself to a node that was away ("Finding the site").
 *
 * A voucher is the value of the line `voucher` in the node's record (docs/internals/format.md, "refs/cluster"):
 *
 *     SIGNATURE SIGNER FOUNDER KEY ROLE NAME LANE [NAME=VALUE …]
 *
 * Its *terms* begin at FOUNDER.  A *chain* has a voucher on each line: a node's, then its signer's, and so on.
 *
 * (V1) A voucher counts only where the node has no record, so a removed node stays out.
 * (V2) The first signer of the chain that is known must be a full member, and those before it were vouched for as such.
 * (V3) A grant names one user, by key and origin, and never a later user with that key.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_VOUCHER_H
#define MAILBOX_VOUCHER_H

#include <openssl/types.h>

#include "mailbox/directory.h"

#define VOUCHER_KEY           "voucher"
#define VOUCHER_SIGNATURE_LEN 64u         /* bytes; RFC 8032 5.1.6 */
#define VOUCHER_LEN_MAX       (20u << 10) /* bytes; ours: room for NODE_GRANTS_MAX grants and 300 lanes */
#define VOUCHER_CHAIN_MAX     16u         /* vouchers; ours */
#define VOUCHER_CHAIN_LEN_MAX (32u << 10) /* bytes; ours: only the first voucher can be long */

/* The views are borrowed from the text. */
struct voucher {
	struct view text, terms;
	uint8_t signature[VOUCHER_SIGNATURE_LEN];
	struct node_key signer, key;
	struct node_id founder; /* identifies the cluster */
	bool is_limited;
	uint32_t lane;
	struct view name;
	struct view fields; /* for voucher_next_field */
};

/* Parses a voucher, without verifying it.  False: it is malformed. */
bool voucher_read(struct view text, struct voucher *out);
/* Finds the next value with this name, and advances `fields`.  False: there are no more. */
bool voucher_next_field(struct view *fields, const char *name, struct view *value);

/* Appends a voucher for the node.  False: its record does not fit one. */
bool voucher_sign(const struct directory *d, const struct directory_node *n, EVP_PKEY *signer, struct buf *out);
/* True if the full member `me` should sign one: the node has none, or is limited and its terms have changed. */
bool voucher_is_due(const struct directory *d, const struct directory_node *me, const struct directory_node *n);
/* Appends the node's chain, which is empty if it has no voucher. */
void voucher_put_chain(const struct directory *d, const struct node_id *id, struct buf *out);

struct vouched_node {
	struct voucher voucher;
	bool proves_rollback; /* the checking node itself has vouched for a node of which it has no record */
};

/* Checks the chain that the owner of `key` presents to the node `me`.  FAIL_EXISTS: it is a member already.
 * FAIL_REFUSED: `why` is for the presenting node. */
enum fail voucher_check_chain(const struct directory *d, const struct node_key *me, const struct node_key *key,
			      struct view chain, struct vouched_node *out, struct failure *why);
/* Checks that the owner of `key` is a full member, by its record or else by its chain, so that the node `me` may take
 * its directory.  `me` may be limited.  FAIL_REFUSED: it is not. */
enum fail voucher_check_server(const struct directory *d, const struct node_key *me, const struct node_key *key,
			       struct view chain, struct failure *why);

struct voucher_grants {
	struct view users[NODE_GRANTS_MAX]; /* keys, borrowed from the directory */
	unsigned n;
};

/* Finds the granted users, less those that were removed.  FAIL_REFUSED: a limited node is left with none; or `d` has
 * never had one of them, whose mail would become unreadable on the node if it took this directory. */
enum fail voucher_find_grants(const struct directory *d, const struct voucher *v, struct voucher_grants *out,
			      struct failure *why);

#endif
