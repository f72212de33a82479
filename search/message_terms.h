/* search/message_terms.h - collects the terms (terms.h) of all that a search examines in a message. */
#ifndef SEARCH_MESSAGE_TERMS_H
#define SEARCH_MESSAGE_TERMS_H

#include <stdatomic.h>

#include "lib/base/buf.h"

#define MESSAGE_TERMS_LEN_MAX (2u << 20) /* bytes of a list; ours: 200,000 different words */

/* A message with the output of summary_build. */
struct parsed_message {
	struct view bytes;
	struct buf summary, texts;
};
void parsed_message_init(struct parsed_message *m, struct view bytes);
void parsed_message_finish(struct parsed_message *m);

/* Appends the list of the message's terms; TERMS_UNINDEXED if it would be too long, or once *stop is set. */
void message_terms_put(const struct parsed_message *m, const atomic_bool *stop, struct buf *out);

#endif
