/* mailbox/directory.h - what the cluster shares: its domains, users, aliases and nodes, kept under refs/cluster.
 *
 *     refs/cluster            commit: subject = what was done ("user add a@example.org"), trailers Stamp and Seen (merge.md)
 *       domains/              one blob a name (escape.h), each a record (record.h):
 *         example.org         created, quota-storage, quota-messages (quota.h)
 *       users/
 *         a@example.org       created, password (argon2id, PHC string), scram-sha-256 (RFC 5803 form), shared,
 *                             each-app-password (apps.h), each-device (devices.h),
 *                             each-sender (senders.h), each-delegate (delegates.h), each-passkey (passkeys.h),
 *                             quota-storage, quota-messages (quota.h),
 *                             holders, move-to, each-guest (placement.h), each-name (user_names.h),
 *                             admin, logged-out, login-link, second-factor (browsers.h)
 *       aliases/
 *         info@example.org    created, target …          each mail goes to every target; `*@domain` keeps the local part
 *         @example.org        created, target …          what nobody else takes in that domain
 *         postmaster          created, target …          mail for a bare postmaster
 *       nodes/                the members of the cluster, once there are any (nodes.h)
 *
 * A long table is divided into shards (fanout.h).  Other entries of the tree are kept as they are.
 *
 * A directory is an immutable value in memory, atomically counted: any thread may read it.  Whoever keeps the newest
 * one swaps it when a change is durable.  Names compare without ASCII case, and a domain is found by each of its forms
 * (address.h): that of its record, which is in ASCII for one that was added since forms are known, is that of all
 * addresses in it.  Nodes exchange states, not ops, so names are read where people and mail give them, and nowhere
 * else.  Views that the directory hands out live as long as it.  Only directory_load blocks.
 *
 * Who gets the mail for local@domain, in this order:
 *  1. the user, or else the alias, of that very name;
 *  2. the user or alias before a delimiter (subaddress.h); the detail goes along, to each target without its own;
 *     in an alias domain (domain_alias.h), then the same two steps in its primary domain;
 *  3. a pattern (alias_rule.h); then the domain's catch-all, or else that of its primary domain;
 *  4. for postmaster, which must always be there (RFC 5321 4.5.1): the oldest user of the domain, or of all domains.
 * During a migration, the domain's old server comes before the catch-all (gradual_migration.h).
 * A bare local part is one of the only domain, not counting alias domains; a bare postmaster is first looked up as it is. */
#ifndef MAILBOX_DIRECTORY_H
#define MAILBOX_DIRECTORY_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"
#include "mailbox/address.h"
#include "mailbox/users/app_passwords.h"
#include "mailbox/users/web_login.h"
#include "mailbox/nodes.h"
#include "mailbox/record.h"
#include "objstore/objstore.h"

#define DIRECTORY_REF "refs/cluster"
#define DIRECTORY_JOINING_REF "refs/joining/cluster" /* that of a peer, until it has been joined */

struct directory;

/* No domains, users or aliases. */
struct directory *directory_empty(void);
/* The newest state of refs/cluster; an empty one if there is no such ref.  Blocks.  FAIL_CORRUPT: not of this form. */
FAIL_CHECK enum fail directory_load(struct objstore *s, struct directory **out, struct failure *why);
/* The state of a commit, which need not be the ref's.  Records that `known` has too are not read again; it may be NULL.  Blocks.
 * Also FAIL_NOTFOUND: an object is lacking. */
FAIL_CHECK enum fail directory_load_commit(struct objstore *s, const struct oid *commit, const struct directory *known,
					   struct directory **out, struct failure *why);
struct directory *directory_ref(struct directory *d);
void directory_unref(struct directory **d);
const struct oid *directory_commit(const struct directory *d); /* zeros for an empty one */

/* True if a limited node can adopt `theirs` without a merge.  Either it has all changes of `ours` but the node's own, which
 * concern a lane that it records.  Or all servers offer it, so they have lost the other changes in a rollback, and will never
 * get them from a limited node; it must then keep the node's format and users.  `servers` is the number of those that offer
 * it, or 0 if that is unknown. */
bool directory_replaces(const struct directory *theirs, const struct directory *ours, const struct node_id *me,
			unsigned servers);

/* Looking up. -------------------------------------------------------------------------------------------------------
 */

struct directory_user {
	struct view name;     /* the account's permanent key: "a@example.org", as in refs/mail/NAME less escaping */
	struct view address;  /* what people type and see; differs from `name` after a rename (user_names.h) */
	struct view password; /* empty: none set, no login */
	struct view scram;
	int64_t created;     /* seconds since 1970 */
	struct stamp origin; /* of the change that made the user */
	bool shared;         /* made in a cluster of several: lanes give UIDs from the beginning (home_first) */
	unsigned format;     /* of the home when it is made */
	const struct record *record;
};

/* Finds a user by key: by a name that Posthorn has stored or passed on, as in sessions, targets and records.  Commands
 * get their USER as a key too (admin/user_words.h).  False: no such user. */
bool directory_user(const struct directory *d, struct view name, struct directory_user *out);
/* Finds a user by address: by a name from a person, a client, a file or another system, or by a bare local part where
 * there is one domain.  False: no such user, also for the former address of a renamed user. */
bool directory_user_by_address(const struct directory *d, struct view typed, struct directory_user *out);
/* These lend a user's address: to show it, to send mail from or to it, or for its domain.  A key that is no user's is
 * returned as it is. */
struct view directory_address(const struct directory *d, struct view key);
struct view directory_record_address(const struct directory *d, const struct record *user);

struct directory_target {
	struct view user;    /* key of a user of ours; empty: `address` is outside */
	struct view detail;  /* of user+detail@…, as it was written; empty: INBOX */
	struct view address; /* the target as it stands in the alias, or the address that was asked for */
	const struct record *alias; /* on the way here, the first list (groups.h), or else the first marked group; or NULL */
	/* Of an address that a domain's old server serves (gradual_migration.h), which counts as outside: */
	struct view old_route;    /* the route to that server; empty for all other targets */
	struct view waiting_user; /* the user who is to move here, if there is one already */
	bool has_catch_all;       /* which gets the mail if that server does not know the address */
};

struct directory_targets {
	struct directory_target *at; /* in the arena; each user and detail, and each outside address, once */
	unsigned n, n_outside;
	const struct record *closed; /* a closed group on the way that has not admitted the sender (groups.h), or NULL */
};

/* Where mail for `address` (without <>) goes.  Aliases name aliases to any depth, loops are cut, and targets of ours
 * that are gone are left out.  FAIL_NOTFOUND: the domain is ours, and nobody takes it.  FAIL_REFUSED: not ours, or not
 * an address.  If it leads only to actions (alias_rule.h), a refusal is FAIL_NOTFOUND, and a discard has no targets. */
FAIL_CHECK enum fail directory_resolve(const struct directory *d, struct view address, struct arena *arena,
				       struct directory_targets *out, struct failure *why);
/* Does mail for that address of ours go to somebody outside, too? */
bool directory_leads_outside(const struct directory *d, struct view address);
/* True if the address leads to nothing but aliases that name each other: no user that is added later can change that. */
bool directory_is_closed_loop(const struct directory *d, struct view address);
/* True if this target of an alias is `*@domain`, which stands for the recipient's own local part in that domain. */
bool directory_is_wildcard(const struct directory *d, struct view target);

/* As address_read, and gives the address the form that the directory has: with its domain, if there is only one. */
FAIL_CHECK enum fail directory_read_address(const struct directory *d, struct view text, struct arena *arena,
					    struct address *out, struct failure *why);

enum directory_match {
	DIRECTORY_MATCH_NONE, /* ours, and nothing takes it; or not an address */
	DIRECTORY_MATCH_USER,
	DIRECTORY_MATCH_ALIAS,
	DIRECTORY_MATCH_CATCH_ALL,
	DIRECTORY_MATCH_OUTSIDE,
};
/* Returns what takes mail for the address in the first step, without expanding any alias. */
enum directory_match directory_match(const struct directory *d, struct view address);
/* Lists the names that steps 1 and 2 above look up, up to the first that exists, and returns their number. */
#define DIRECTORY_NAMES_TRIED 4
size_t directory_names_tried(const struct directory *d, const struct address *a, struct arena *arena,
			     struct view out[DIRECTORY_NAMES_TRIED]);

/* The tables, in order of name.  There can be no others: an older node would not merge them, and so never agree with a newer one
 * (docs/merge.md).  What is new goes into lines of records. */
enum directory_table { DIRECTORY_DOMAINS, DIRECTORY_USERS, DIRECTORY_ALIASES, DIRECTORY_NODES, DIRECTORY_TABLES };

size_t directory_count(const struct directory *d, enum directory_table t);
const struct record *directory_record(const struct directory *d, enum directory_table t, size_t i);

/* Changing. ---------------------------------------------------------------------------------------------------------
 */

enum directory_op_kind {
	DIRECTORY_DOMAIN_ADD,    /* alias_of */
	DIRECTORY_DOMAIN_REMOVE, /* FAIL_REFUSED while it has users, aliases or alias domains */
	DIRECTORY_USER_ADD,      /* password, scram: may be empty */
	DIRECTORY_USER_REMOVE,   /* the mail stays in the store */
	DIRECTORY_USER_RETIRE,   /* removes the user, if there still is one, and retires the key (user_names.h, N6) */
	DIRECTORY_USER_PASSWORD, /* password, scram */
	DIRECTORY_USER_RENAME,   /* from: the new address, which may be an alias of this user alone.  The old one becomes
				    an alias.  FAIL_EXISTS: it is taken.  FAIL_LATER: the cluster's format is too old */
	DIRECTORY_ALIAS_ADD,     /* targets: one at least; those that are there already stay */
	DIRECTORY_ALIAS_REMOVE,  /* targets; none: the whole alias */
	DIRECTORY_ALIAS_SET,     /* lines (groups.h) */
	DIRECTORY_NODE_FOUND,    /* id, key, name, targets (addresses): the first node; owns all lanes, works with 0 */
	DIRECTORY_NODE_ADD,      /* id, key, name, targets, grants; other: the inviter, who gives some of its
				    unused lanes.  FAIL_EXISTS: it is a member already.  FAIL_REFUSED: none to spare */
	DIRECTORY_NODE_JOINED,   /* id: has linked with another full member, so it is `joining` no more */
	DIRECTORY_NODE_LEAVE,    /* id; its unused lanes pass to the oldest of the others that hold all users */
	DIRECTORY_NODE_LANE,     /* id; to, or 0: goes on with that lane, or directory_lane_next.  FAIL_REFUSED: it has none */
	DIRECTORY_NODE_GIVE,     /* id: gets some of the unused lanes of `other`, who makes the change */
	DIRECTORY_NODE_FORMAT,   /* notes the current format in the records of all full members */
	DIRECTORY_NODE_VOUCH,    /* id, signer: gets a new voucher (voucher.h), as in NODE_ADD if that has a signer */
	DIRECTORY_NODE_RESTORE,  /* id, key, name, voucher: a forgotten member.  FAIL_EXISTS: it is a member */
	DIRECTORY_NODE_ADDRESS,  /* id, targets: where it is dialled from now on; name, if given; or only lines (nodes.h) */
	DIRECTORY_NODE_THIN,     /* id, thin.  FAIL_REFUSED: it is the last server */
	DIRECTORY_APP_ADD,       /* app.  FAIL_CONFLICT: another of the user's begins with the same letters */
	DIRECTORY_APP_REMOVE,    /* app: its name */
	DIRECTORY_PASSKEY_ADD,    /* passkey.  FAIL_EXISTS: some user has that credential */
	DIRECTORY_PASSKEY_REMOVE, /* passkey: its id.  Also ends the user's browser sessions */
	DIRECTORY_DEVICE_ADD,    /* network, from */
	DIRECTORY_DEVICE_REMOVE,
	DIRECTORY_SENDER_ADD,    /* from: an address that the user may send as */
	DIRECTORY_SENDER_REMOVE, /* from */
	DIRECTORY_LOCAL_SENDER_ADD,    /* name: a local account; from: an address that it may send as (local_senders.h) */
	DIRECTORY_LOCAL_SENDER_REMOVE, /* name, from */
	DIRECTORY_DELEGATE_ADD,    /* from: a user who may open the mail of `name` (delegates.h) */
	DIRECTORY_DELEGATE_REMOVE, /* from */
	DIRECTORY_USER_MIGRATE,    /* migration (gradual_migration.h); password, scram: may be empty.  Adds an unknown user */
	DIRECTORY_USER_SET,        /* quota_storage, quota_messages */
	DIRECTORY_DOMAIN_SET,      /* the same, for users who have no limit of their own */
	DIRECTORY_USER_SUSPEND,    /* suspension (suspension.h).  FAIL_EXISTS: it is so already */
	DIRECTORY_USER_BROWSER,    /* browser */
	DIRECTORY_LDAP_USER,       /* ldap (ldap_link.h); NULL: the user becomes a local one */
	DIRECTORY_LDAP_ALIAS,      /* ldap; targets: all that it has now, sorted; none: it is removed */
	DIRECTORY_BATCH,           /* batch: all of these ops or none, in one commit; name: its subject */
	DIRECTORY_PLACE,           /* edits (placement.h) */
	DIRECTORY_NODE_DRAIN,      /* id, drain.  FAIL_EXISTS: it is so already.  FAIL_REFUSED: it is the last server */
};

/* A setting in a record, for a key that stands once.  An empty value removes the line. */
struct directory_line {
	const char *key;
	struct view value;
};

/* Ops name users by key.  Only USER_ADD takes an address, and directory_user_by_address then finds the key. */
struct directory_op {
	enum directory_op_kind kind;
	struct view name; /* of the domain, user, alias or device; any case, but of a device; `*@domain` is `@domain` */
	struct view password, scram;
	const struct view *targets;
	unsigned n_targets;
	const struct app *app;
	const struct passkey *passkey;
	const struct old_server *old_server;    /* of a domain (gradual_migration.h); NULL: as it was */
	const struct migration_step *migration;
	struct view network;       /* of a device: its IP address or network */
	struct view from;          /* the address that a device or a user may send as; or a delegate */
	struct node_id id, other;  /* of NODE ops */
	uint32_t to;               /* a lane */
	struct node_key key;
	struct evp_pkey_st *signer;    /* the private key of the node that makes the change */
	const struct voucher *voucher; /* verified */
	bool thin;
	bool joining;              /* the new node gets the directory from its inviter, which may still fail */
	const struct view *grants; /* names of users */
	unsigned n_grants;
	struct view quota_storage, quota_messages; /* octets, a number; or "none", "default"; no octets: as it was */
	struct view seal;          /* of a domain: "on" or "off", for its new users; no bytes: as it was */
	struct view holders;       /* of a domain: a number or "all", for its new users; no bytes: as it was */
	const struct placement_edit *edits;
	unsigned n_edits;
	const struct ldap_link *ldap;
	const struct directory_op *batch;
	unsigned n_batch;
	unsigned drain;            /* enum placement_drain */
	const struct browser_line *browser;
	const struct suspension *suspension;
	struct view alias_of;      /* of a domain: its primary domain (domain_alias.h) or "none"; no bytes: as it was */
	struct view make_room;     /* of a user or domain: a policy (room_policy.h) or "default"; no bytes: as it was */
	struct view sent_copy;     /* of a user: "on", "off" or "default" (sent_policy.h); no bytes: as it was */
	const struct directory_line *lines; /* of USER_ADD, USER_SET, ALIAS_SET, DOMAIN_SET and NODE_ADDRESS */
	unsigned n_lines;
	int64_t time;              /* seconds since 1970 */
	struct view node;          /* the committer's name in the commit */
	uint32_t lane;              /* of the node that makes the change: directory_lane, or where NODE_LANE leads */
	uint64_t run;               /* of that node; set by directory_change */
};

/* Applies `op` to `d`.  On FAIL_NONE *next is the new state (a reference), and `c` has its objects, its commit and the
 * move of refs/cluster from directory_commit(d). FAIL_EXISTS, FAIL_NOTFOUND, FAIL_REFUSED (a bad name, a bound, a
 * domain that is not there): `why` is for the person who asked, and names the command that helps. */
FAIL_CHECK enum fail directory_apply(const struct directory *d, const struct directory_op *op, struct directory **next,
				     struct change *c, struct failure *why);

/* Applies the op to `d`, the newest directory, and commits it.  Blocks on disk.  As directory_apply, and
 * objstore_commit: FAIL_CONFLICT: `d` was not the newest. */
FAIL_CHECK enum fail directory_change(const struct directory *d, struct objstore *s, const struct directory_op *op,
				      struct directory **next, struct failure *why);

#endif
