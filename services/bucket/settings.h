/* services/bucket/settings.h - the file "bucket" in the data directory (docs/internals/format.md, "Cold packs").
 *
 * It is this node's alone, and needed whenever the store is open, so it is not in the replicated settings. */
#ifndef SERVICES_BUCKET_SETTINGS_H
#define SERVICES_BUCKET_SETTINGS_H

#include <jansson.h>

#include "lib/age/age.h"

struct bucket_settings {
	const char *address;           /* s3://BUCKET/PREFIX/NODE; NULL: there is no bucket */
	const char *endpoint, *region; /* may be NULL */
	const char *credentials;
	const char *key;   /* "AGE-SECRET-KEY-1…" */
	const char *owner; /* from place_describe: the data directory that may change the bucket */
	uint64_t cache;    /* bytes */
	bool recalls;
	json_t *json; /* holds the strings of settings that were read or copied */
};

/* FAIL_NOTFOUND: there is no bucket.  FAIL_CORRUPT: the file is damaged.  These two block on disk. */
enum fail bucket_settings_read(const char *data, struct bucket_settings *out, struct failure *why);
/* Replaces the file, or removes it if there is no address. */
enum fail bucket_settings_write(const char *data, const struct bucket_settings *s, struct failure *why);
/* The strings must be UTF-8. */
struct bucket_settings bucket_settings_copy(const struct bucket_settings *s);
void bucket_settings_finish(struct bucket_settings *s);

#endif
