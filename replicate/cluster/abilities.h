/* replicate/cluster/abilities.h - what each server can do on the Internet: accept mail, send mail, serve clients.
 *
 * A server behind a router may have none of these abilities, and needs none.  Each server finds out its own, and writes
 * them into its record of the system account.  Every node keeps a copy of all of them in memory.
 * All calls work on any thread, and none blocks. */
#ifndef REPLICATE_CLUSTER_ABILITIES_H
#define REPLICATE_CLUSTER_ABILITIES_H

#include "mailbox/nodes.h"
#include "mailbox/record.h"

#define DNS_NODES_TABLE VIEW(".dns-nodes") /* a record for each server, by id: its public address and abilities */

struct periodic;
struct table_records;

enum ability { ABILITY_UNKNOWN, ABILITY_YES, ABILITY_NO };

struct abilities {
	enum ability accepts; /* other mail servers reach its port 25 */
	enum ability serves;  /* mail clients reach it from the Internet */
	enum ability sends;   /* it reaches port 25 of other mail servers, from an address that they accept */
};

/* Returns "unknown", "yes" or "no", as in the record. */
const char *ability_name(enum ability a);
/* True if the server is behind a router or a firewall, and so probably has a home address: clients cannot reach it,
 * and no sender is known to. */
bool abilities_are_hidden(struct abilities a);
/* Parses a server's record of the table `.dns-nodes`.  A missing record or line is unknown. */
struct abilities abilities_of_record(const struct record *r);

/* The copy in memory.  A stopped node has none: with NULL, all abilities are unknown. */
struct ability_table;

struct ability_table *ability_table_create(void);
void ability_table_destroy(struct ability_table **t);
struct abilities ability_table_get(struct ability_table *t, const struct node_id *server);
/* Replaces the whole copy with these records of `.dns-nodes`. */
void ability_table_load(struct ability_table *t, const struct table_records *records);

/* True once this node has tested its own abilities with another server since startup, and the copy has the result; or
 * if it has nothing to test.  Until then, "unknown" may change within seconds.  False on a cluster's only server. */
bool ability_table_is_checked(struct ability_table *t);
void ability_table_set_checked(struct ability_table *t);

/* What real mail has shown of this node's own abilities. */
enum ability_evidence {
	EVIDENCE_GREETED,      /* port 25 of another host has greeted this node directly */
	EVIDENCE_PEER_REACHED, /* a peer has reached an MX host that this node had just failed to reach */
	EVIDENCE_CONNECTED,    /* a public address of another network has connected to its SMTP port */
	EVIDENCE_KINDS,
};

/* Has ability_table_note wake the job, at most once a second for each kind.  Call it before any thread notes. */
void ability_table_set_job(struct ability_table *t, struct periodic *job);
void ability_table_note(struct ability_table *t, enum ability_evidence kind, int64_t now_s);
/* Returns when that was last noted since startup, in seconds since 1970; 0: never. */
int64_t ability_table_noted_s(struct ability_table *t, enum ability_evidence kind);

#endif
