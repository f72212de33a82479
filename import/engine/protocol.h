/* import/engine/protocol.h - the protocol between the `posthorn import` command and the node.
 *
 * The command reads the source with the permissions of the user who runs it.  The node requests the messages that it
 * does not have.  They exchange frames (admin/control.h), one mailbox at a time:
 *
 *     command  M  JSON: source, name in it, local mailbox, uidvalidity, uidnext, special_use, subscribed, of, place
 *              L  the source's messages, as many as fit (struct import_listed); repeated
 *              E  with one byte if some could not be listed
 *     node     W  list positions of the messages that it wants, 4 bytes each; repeated
 *              E
 *     command  B  4 bytes: the position, 4 bytes: the length; then the content in D frames
 *              N  4 bytes: the position of a message that cannot be read
 *              E
 *     node     R  JSON: the result for this mailbox
 *
 * Integers are big-endian.  After the last mailbox the command sends Q, and the import ends.  With --follow, the
 * command first names all source mailboxes in F frames: the kind of source, a line feed, and the name.  After Q the
 * node then sends another R for each mailbox that has vanished from the source. */
#ifndef IMPORT_ENGINE_PROTOCOL_H
#define IMPORT_ENGINE_PROTOCOL_H

#include "lib/base/buf.h"
#include "mailbox/message.h"

enum import_frame {
	IMPORT_SOURCE_MAILBOX = 'F',
	IMPORT_MAILBOX = 'M',
	IMPORT_LIST = 'L',
	IMPORT_END = 'E',
	IMPORT_WANTED = 'W',
	IMPORT_BEGIN = 'B',
	IMPORT_DATA = 'D',
	IMPORT_UNREADABLE = 'N',
	IMPORT_RESULT = 'R',
	IMPORT_QUIT = 'Q',
};

#define IMPORT_INTERRUPTED   "the import was interrupted; run it again to resume" /* the node's error if no Q comes */
#define IMPORT_OTHER_VERSION "the import command and this node are different versions"

/* Encoding: 8 bytes key, 4 UID, 8 date, 1 flags, 2 length of the keywords, the keywords. */
struct import_listed {
	uint64_t key; /* import_key */
	uint32_t uid;
	int64_t date;
	unsigned flags;
	struct view keywords; /* separated by spaces */
};

#define IMPORT_KEYWORDS_MAX 32768u /* bytes */
#define IMPORT_LISTED_MAX   (23u + IMPORT_KEYWORDS_MAX)

void import_listed_put(struct buf *b, const struct import_listed *m);
/* Decodes and consumes the first entry of `list`.  False: there is no valid entry. */
bool import_listed_next(struct view *list, struct import_listed *out);
/* Returns the hash of a source's message key, by which the node identifies the message. */
uint64_t import_key(struct view key);

#endif
