/* cluster/tls_peer.h - TLS between nodes: 1.3, both sides known by their Ed25519 keys (docs/replication.md, "Link").
 *
 * One context serves both directions.  Of a certificate only the key counts: not its names, not its dates, so a clock
 * that is wrong cuts nobody off.  What a link is for is told by ALPN (RFC 7301):
 *
 *     posthorn/1         between members: each side's key must be a member's
 *     posthorn-join/1    from one that wants to become a member, whose key nobody knows yet
 *     posthorn-return/1  from a member to one that has no record of it (returning.h)
 *     posthorn-pass/1    between members, for sessions and requests that are passed on (pass.h)
 *     posthorn-find/1    from a member to a server that it may not know yet (finding.h)
 *
 * One cipher suite, one group, one signature, no tickets and no middlebox mode: the handshake is under 1,100 octets, both
 * ways together.
 *
 * The connections are `struct tls` (tls.h): tls_read, tls_write and the rest work on them, and the handshake runs
 * inside.  In TLS 1.3 the side that dialled is ready before the other has looked at its key: only when the first octets
 * come back is it welcome. */
#ifndef CLUSTER_TLS_PEER_H
#define CLUSTER_TLS_PEER_H

#include "replicate/cluster/identity.h"
#include "lib/net/tls.h"

enum tls_purpose { TLS_MEMBER, TLS_JOINING, TLS_PASSING, TLS_RETURNING, TLS_FINDING };

#define TLS_PEER_NO_RECORD "the peer has no record of this node: it is joining, is out of date, or was rolled back"

/* `is_member` is called within the handshake, on whatever thread runs it, for links between members, both when we
 * dialled and when we accepted; `ctx` must outlive the context.  Reads nothing from disk. */
struct tls_context *tls_peer_context(const struct identity *me,
				     bool (*is_member)(void *ctx, const struct node_key *key), void *ctx);

/* On a socket that was accepted.  `fd` is non-blocking and stays the caller's. */
struct tls *tls_peer_accept(struct tls_context *ctx, int fd);
/* Makes the refusal of a key say so if `has_record`, which is called like `is_member`, is false.  The other side then does
 * not conclude that it was removed.  Call it before any handshake. */
void tls_peer_set_records(struct tls_context *ctx, bool (*has_record)(void *ctx, const struct node_key *key));
/* On a socket that we connected, or are connecting, to a member: its key must be this one.  NULL: `is_member` alone
 * decides. */
struct tls *tls_peer_dial(struct tls_context *ctx, int fd, const struct node_key *expected);
/* The same for pass.h. */
struct tls *tls_peer_dial_pass(struct tls_context *ctx, int fd, const struct node_key *expected);
/* The same for returning.h. */
struct tls *tls_peer_dial_return(struct tls_context *ctx, int fd, const struct node_key *expected);
/* The same to join, by the hash of the inviter's key. */
struct tls *tls_peer_dial_join(struct tls_context *ctx, int fd, const struct key_hash *expected);
/* For finding.h: any key is accepted, and the caller must check it. */
struct tls *tls_peer_dial_find(struct tls_context *ctx, int fd);

/* Goes on with the handshake.  TLS_MOVED: it is done, and the two below have answers. */
enum tls_result tls_peer_shake(struct tls *tls, struct failure *why);
enum tls_purpose tls_peer_purpose(const struct tls *tls);
const struct node_key *tls_peer_key(const struct tls *tls);
/* Sends close_notify; reading goes on (RFC 8446 6.1).  False: call again when the socket is writable. */
bool tls_peer_end_output(struct tls *tls);
/* The socket goes on without this TLS: tls_destroy sends no close_notify. */
void tls_peer_abandon(struct tls *tls);
/* Behind TLS_BROKEN, dialled: the other side does not take this node for a member. */
bool tls_peer_is_unknown(const struct tls *tls);
/* Likewise: it has no record of this node, not even as a former member. */
bool tls_peer_is_forgotten(const struct tls *tls);
/* Likewise: it is a node, but has another key than the expected one. */
bool tls_peer_is_unexpected(const struct tls *tls);
/* True if this purpose was agreed on, even if the handshake then failed. */
bool tls_peer_is_for(const struct tls *tls, enum tls_purpose purpose);

#endif
