/* lib/net/proxy_protocol.h - the header with which a load balancer names its client: HAProxy's PROXY protocol, versions
 * 1 (text) and 2 (binary).  Section numbers refer to its proxy-protocol.txt.
 *
 * The parser only says what a header claims.  Whether to believe it is the caller's decision.  Nothing here blocks or
 * allocates. */
#ifndef LIB_NET_PROXY_PROTOCOL_H
#define LIB_NET_PROXY_PROTOCOL_H

#include "lib/base/fail.h"
#include "lib/base/network.h"

#define PROXY_HEADER_MAX 2048u /* bytes, with TLVs; ours: 2 says that a header fits into 536 */

struct proxy_header {
	size_t len;    /* bytes; the client's own data follows */
	bool is_local; /* the balancer's own connection, such as a health check; `client` is not set */
	/* A single address.  0.0.0.0 if the header names no TCP client: UNKNOWN, UNSPEC, a Unix socket, UDP. */
	struct network client;
};

/* Parses the header at the start of a connection's input.  TLVs are skipped, except that a checksum is verified.
 * FAIL_AGAIN: all of `input` is the start of a header, and is shorter than PROXY_HEADER_MAX; `why` is not set.
 * FAIL_NOTFOUND: `input` is another protocol.  FAIL_REFUSED: the header is malformed or too long. */
enum fail proxy_header_parse(struct view input, struct proxy_header *out, struct failure *why);

#endif
