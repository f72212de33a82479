/* replicate/verifier.h - reads this node's copy of an account before a peer gives up its own
 * (docs/internals/replication.md, "Releasing a copy").
 *
 * (V1) A node confirms an account to a former holder, a leaving node or a thin node only after it has read and hashed
 *      everything that the account's newest state names, also from the bucket.
 * (V2) What is damaged or missing is fetched from the peers, among them the one that asks.  Reading then goes on.
 * (V3) What was verified is remembered in memory while peers keep asking, so a later state costs only its difference.
 *      A finished reading never counts for another *occasion*: another placement, or another `cluster leave`.  For
 *      thin nodes it counts for twenty times its duration, which bounds their cost.
 * (V4) For a mover, a partial account is read too, while no fetch is bringing its bodies.  The verdict stays
 *      VERDICT_INCOMPLETE, but comes with the list of what is absent.
 *
 * The verifier belongs to the links' thread, and works in jobs that peers_is_idle counts. */
#ifndef REPLICATE_VERIFIER_H
#define REPLICATE_VERIFIER_H

#include "replicate/verify_walk.h"

/* A request is an occasion of OID_LEN bytes, then a sequence of names (account_copy.h).  Its answer has a byte for each
 * name: an enum copy_verdict. */
#define VERIFY_QUERY VIEW("verify")

#define VERIFY_QUERY_BUDGET (8 << 20) /* bytes that are read while a query waits; ours */

struct link;
struct peers;
struct verifier;

struct verifier *verifier_create(struct peers *p);
void verifier_destroy(struct verifier **v);
/* Forgets old results, and continues the reading that is due.  Call it every second. */
void verifier_tick(struct verifier *v);
/* Only continues the reading.  Call it after a query. */
void verifier_run(struct verifier *v);
/* (V3) Forgets the occasions that have ended, so that an account is read again if one recurs.  find_ended() is called
 * for each account that has been read lately, and returns false if nothing has ended for it. */
void verifier_end_occasions(struct verifier *v, bool (*find_ended)(void *ctx, struct view user, struct oid *ended),
			    void *ctx);

/* For the job that answers a query; both block on disk. */

/* Returns the verdict on the account's newest state.  Reads about *budget bytes, and deducts them; verifier_run does
 * the rest.  VERDICT_DAMAGED: no peer has supplied what is lacking.  (V4) applies if `absent` is not NULL: that empty
 * list may then be filled as in struct verify_slice. */
enum copy_verdict verifier_check(struct verifier *v, struct view user, const struct oid *occasion, int64_t *budget,
				 struct oid_list *absent);
/* The query_handler of VERIFY_QUERY. */
enum fail verifier_answer(struct verifier *v, struct view request, struct buf *out, struct failure *why);

/* For thin peers, which may not query. */

/* Notes a HEAD that wants an answer. */
void verifier_note_request(struct verifier *v, struct view user, const struct oid *commit);
/* True if an ACK of `commit` may say that all bodies are here.  Otherwise, if the account was requested, the ACK is
 * repeated once that is so. */
bool verifier_confirms(struct verifier *v, const struct link *l, struct view user, const struct oid *commit);

#endif
