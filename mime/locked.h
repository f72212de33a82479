/* mime/locked.h - how a sealed message is listed while its key is not available (FAIL_LOCKED).
 *
 * Clients list many messages with one command, which one locked message must not fail.  So its header, structure and
 * preview are those of a stand-in.  The stand-in is never cached, and never served as the whole message or as a body.
 */
#ifndef MIME_LOCKED_H
#define MIME_LOCKED_H

#include "lib/base/view.h"

#define LOCKED_STAND_IN VIEW("Subject: Locked message (the recovery key opens it)\r\n\r\n")

#endif
