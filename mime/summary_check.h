/* mime/summary_check.h - validates a summary that another process has built.  Pure. */
#ifndef MIME_SUMMARY_CHECK_H
#define MIME_SUMMARY_CHECK_H

#include "lib/base/view.h"

/* True if `bytes` could be the summary of a message of `message_len` bytes: its parts lie within the message and form a
 * tree within the MIME limits, and ENVELOPE, BODY and BODYSTRUCTURE are each one IMAP list, so they cannot end a
 * response. */
bool summary_is_well_formed(struct view bytes, size_t message_len);

#endif
