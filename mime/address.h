/* mime/address.h - address lists of a header as ENVELOPE shows them (RFC 5322 3.4 and 4.4, RFC 9051 7.5.2). */
#ifndef MIME_ADDRESS_H
#define MIME_ADDRESS_H

#include "lib/base/buf.h"

/* Appends "(name adl mailbox host)" for each address of the raw value `v` (folds and all) and returns how many, groups'
 * ends counted too; past `max` it stops reading.  Encoded words stay as they are.  Any octets will do: what is missing of
 * an address becomes MISSING_MAILBOX or MISSING_DOMAIN, as other servers say, since NIL there means a group. */
size_t address_list(struct view v, size_t max, struct buf *out);

/* The first address of a list, as ENVELOPE would show it; a group's mailbox is its name, and it has no host. */
struct first_address {
	struct buf name, mailbox, host;
	bool is_group;
};
void first_address_init(struct first_address *a);
void first_address_finish(struct first_address *a);
/* Reads the raw value `v` up to its first address.  False: there is none. */
bool address_first(struct view v, struct first_address *out);

/* Hands out each address of a list, `max` at most: the part before the "@" without quotes, and the one behind it.  One of
 * them may have no octets.  Both last as long as the call. */
typedef void address_taker(void *ctx, struct view mailbox, struct view host);
void address_each(struct view v, size_t max, address_taker *take, void *ctx);

/* Appends what SEARCH looks at, as UTF-8 and folded (text.h): the value as it reads.  If comments, folds or quoted pairs
 * stand within, names and "mailbox@host" follow without them, a line each. */
void address_fold(struct view v, struct buf *out);

/* An IMAP string (RFC 9051 9): quoted if it can be, else a literal; a NUL, which neither may hold, becomes "?". */
void wire_string(struct buf *out, struct view v);

#endif
