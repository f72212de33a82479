/* queue/outbound/label_key_file.h - a node's label keys (label_keys.h) in its file `label-keys`.  Internal to
 * queue/outbound/. */
#ifndef QUEUE_OUTBOUND_LABEL_KEY_FILE_H
#define QUEUE_OUTBOUND_LABEL_KEY_FILE_H

#include "lib/age/age.h"

struct label_key {
	struct age_key secret;
	int64_t made_s;
	int64_t held_until_ms; /* monotonic; not stored */
};

/* All zeros: empty. */
struct label_key_list {
	struct label_key *at;
	size_t n;
};

void label_key_list_add(struct label_key_list *l, struct label_key key);
void label_key_list_finish(struct label_key_list *l);

/* Appends the stored keys; a missing file has none.  Blocks. */
enum fail label_key_file_read(const char *data, struct label_key_list *out, struct failure *why);
/* Replaces the stored keys, unless they are the same.  Blocks. */
enum fail label_key_file_write(const char *data, const struct label_key_list *keys, struct failure *why);

#endif
