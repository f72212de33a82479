/* sendmail/input.h - reads messages and addresses as programs give them to `sendmail`. */
#ifndef SENDMAIL_INPUT_H
#define SENDMAIL_INPUT_H

#include <stdio.h>

#include "sendmail/mail.h"

enum input_dots {
	INPUT_DOT_ENDS,    /* a line with only a dot ends the message */
	INPUT_DOT_IS_TEXT, /* -i */
	INPUT_DOT_STUFFED, /* as in SMTP: that line must come, and other lines lose a leading dot */
};

/* Replaces `line` with the next line and its LF; what exceeds line->max is skipped.  False: end of input.  Blocks. */
bool input_read_line(FILE *in, struct buf *line);

/* Reads a message into the empty `out`.  Drops a byte order mark and an mbox "From " line, ends the header at the first
 * line that is no field, and ends the last line.  Blocks.  FAIL_FULL: it is longer than out->max.  FAIL_LATER: the
 * input has failed or was cut off. */
enum fail input_read_message(FILE *in, enum input_dots dots, struct buf *out, struct failure *why);

/* Calls take() for each address in a list such as `root, Ada <ada@example.org>`, and returns its first failure. */
typedef enum fail input_taker(struct drop_mail *m, struct view path, struct failure *why);
enum fail input_each_address(struct view list, input_taker *take, struct drop_mail *m, struct failure *why);

/* Adds the recipients in such a list.  Plain addresses may also be separated by spaces, as in scripts. */
enum fail input_add_recipients(struct drop_mail *m, struct view list, struct failure *why);
/* Adds the recipients in To, Cc and Bcc; in a message with Resent- fields, those in their Resent- forms. */
enum fail input_add_header_recipients(struct drop_mail *m, struct failure *why);

#endif
