/* import/sources/imap_protocol.h - sends IMAP commands and reads responses (RFC 9051, RFC 3501).  Internal to
 * import/sources/imap*.c. */
#ifndef IMPORT_SOURCES_IMAP_PROTOCOL_H
#define IMPORT_SOURCES_IMAP_PROTOCOL_H

#include "import/sources/imap.h"
#include "import/sources/imap_reply.h"
#include "lib/base/mem.h"

#define IMAP_COMMAND_LEN (16u << 10) /* bytes of a command that we send */

struct imap_protocol_stream {
	struct import_transport *wire;
	struct buf in;           /* received data */
	size_t at;               /* bytes of `in` that were consumed */
	struct buf response;     /* the last complete response */
	unsigned tag;            /* of the last command */
	struct imap_reply reply; /* to the last command, so far */
};

void imap_protocol_init(struct imap_protocol_stream *t, struct import_transport *w);
void imap_protocol_finish(struct imap_protocol_stream *t);
/* Discards unread input, before TLS starts or for a new connection. */
void imap_protocol_discard_input(struct imap_protocol_stream *t);

/* Reads the next response with its literals, without the final line end; it is valid until the next call.  FAIL_LATER:
 * the connection is lost, or the server sent BYE. */
enum fail imap_protocol_read(struct imap_protocol_stream *t, struct view *response, struct failure *why);
/* Sends a command, prefixed with a new tag. */
enum fail imap_protocol_send(struct imap_protocol_stream *t, struct view command, struct failure *why);
/* True if the response completes the last command.  *f is then FAIL_NONE, or FAIL_REFUSED with the server's text. */
bool imap_protocol_is_completion(const struct imap_protocol_stream *t, struct view response, enum fail *f,
				 struct failure *why);
/* Sends a command and reads all responses up to its completion.  `each` may be NULL. */
enum fail imap_protocol_command(struct imap_protocol_stream *t, struct view command,
				void (*each)(void *ctx, struct view response), void *ctx, struct failure *why);

/* True for the untagged response `name`, as in "* LIST …" or "* 12 FETCH …".  *rest is what follows the name. */
bool imap_is_response(struct view response, const char *name, struct view *rest);
/* Returns the 12 of "* 12 FETCH …"; 0 if the response has no number. */
uint32_t imap_response_number(struct view response);

enum imap_token_kind { IMAP_TOKEN_END, IMAP_TOKEN_ATOM, IMAP_TOKEN_STRING, IMAP_TOKEN_OPEN, IMAP_TOKEN_CLOSE };

struct imap_token {
	enum imap_token_kind kind;
	struct view text; /* of a string without its quotes */
};

/* Consumes and returns the next token.  `arena` holds strings that needed unescaping. */
struct imap_token imap_token_next(struct view *rest, struct arena *arena);
/* Skips the rest of a list whose '(' was consumed. */
void imap_token_skip_list(struct view *rest, struct arena *arena);
/* Appends `text` as a quoted string.  False: it has bytes that cannot be quoted. */
bool imap_put_quoted(struct buf *b, struct view text);

#endif
