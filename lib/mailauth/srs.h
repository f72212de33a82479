/* lib/mailauth/srs.h - SRS: rewrites the sender of forwarded mail, so that SPF passes and bounces can be returned.
 *
 * A node forwards a message from a local address that encodes the original sender, and passes bounces to that address
 * on to the sender. Later forwarders recognize and shorten the format, so it is that of libsrs2 and postsrsd:
 *
 *     ada@example.com, forwarded by our.example      SRS0=HASH=TT=example.com=ada@our.example
 *     that, forwarded by next.example                SRS1=HASH=our.example==HASH=TT=example.com=ada@next.example
 *     that, forwarded by third.example               SRS1=HASH=our.example==HASH=TT=example.com=ada@third.example
 *
 * TT is the day, and is valid for 21 days. HASH prevents third parties from relaying through us: 5 letters and digits,
 * the first 25 bits of HMAC-SHA-256 over the rest in lower case. Only we verify our hashes, so they need not be the
 * usual SHA-1 in base64, whose '/' and '+' some servers reject. Case is ignored everywhere, because some servers change
 * it.
 *
 * `secret` is the same on all nodes: at least 16 random bytes. Everything here is pure, and safe from any thread. */
#ifndef LIB_MAILAUTH_SRS_H
#define LIB_MAILAUTH_SRS_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define SRS_DAYS_MAX 21 /* validity of an address; as in libsrs2 and postsrsd */

/* Appends the rewritten form of `sender`. Both are LOCAL@DOMAIN without <>, with the local part quoted where necessary
 * (RFC 5321 4.1.2). The null sender stays empty, and an address at `our_domain` is unchanged.
 *
 * The local part holds a whole address, so it may exceed the 64 octets of RFC 5321 4.5.3.1.1. Most servers accept that;
 * some answer MAIL with 5yz. This node must accept such a recipient too, or it would reject the bounces.
 *
 * FAIL_REFUSED: not an address, or the result would exceed SMTP_PATH_MAX. */
enum fail srs_forward(struct view secret, struct view sender, struct view our_domain, int64_t unix_s, struct buf *out,
		      struct failure *why);

/* The same, but the local part of a non-ASCII sender is encoded, if that fits: SRS0=HASH=TTU=example.com=BASE32. With
 * both domains in ASCII, the result needs no SMTPUTF8. */
enum fail srs_forward_ascii(struct view secret, struct view sender, struct view our_domain, int64_t unix_s,
			    struct buf *out, struct failure *why);

/* Appends the address to which a bounce for `local_part` is returned.
 * FAIL_NOTFOUND: not an SRS address. FAIL_REFUSED: it is forged or expired. */
enum fail srs_reverse(struct view secret, struct view local_part, int64_t unix_s, struct buf *out, struct failure *why);

#endif
