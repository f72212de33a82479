/* backup/backend.h - the interface that backends implement for target.h, and their shared helpers. */
#ifndef BACKUP_BACKEND_H
#define BACKUP_BACKEND_H

#include "backup/target.h"

#include <openssl/evp.h>

#define BACKUP_SHA256_LEN   32u /* bytes of a SHA-256 */
#define BACKUP_HOST_KEY_MAX 64u /* bytes of a fingerprint, with the NUL */

/* The first member of each backend's struct.  The calls are those of target.h, which has validated the file names. */
struct backup_target {
	const struct backup_backend_ops *calls;
	char host_key[BACKUP_HOST_KEY_MAX]; /* "SHA256:…"; empty: none seen */
	bool (*ends)(void *ctx);            /* set by backup_target_watch; may be NULL */
	void *ctx;
	int64_t asked_ms;
	bool ended;
	enum backup_access access;
	bool defers_removals; /* backup_target_defer_removals */
	const char *advice;   /* about a setting that looks wrong, but may be right; or NULL */
};

/* Puts the target's advice before the text of a failure, unless it is there already.  Returns `result`. */
enum fail backup_target_advise(const struct backup_target *t, enum fail result, struct failure *why);

struct backup_backend_ops {
	void (*close)(struct backup_target *t);                           /* frees `t` */
	enum fail (*begin)(struct backup_target *t, struct failure *why); /* NULL: nothing to do */
	enum fail (*put)(struct backup_target *t, const char *name, struct backup_source *from, struct failure *why);
	enum fail (*get)(struct backup_target *t, const char *name, struct backup_sink *to, struct failure *why);
	/* Adds files by backup_files_add, in any order. */
	enum fail (*list)(struct backup_target *t, struct backup_files *out, struct failure *why);
	enum fail (*remove)(struct backup_target *t, const char *name, struct failure *why);
	enum fail (*compact)(struct backup_target *t, const char *keep, struct failure *why); /* NULL: nothing to do */
};

/* Each opens an address of its own scheme.  `secret` is p->secret or the contents of p->secret_file; "" if neither is
 * set. */
enum fail backup_open_directory(const struct backup_target_config *p, const char *secret, struct backup_target **out,
				struct failure *why);

enum fail backup_open_s3(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			 struct failure *why);

enum fail backup_open_sftp(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			   struct failure *why);

enum fail backup_open_git(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			  struct failure *why);

/* A directory or git repository of this host, through the broker (proxy.h). */
struct backup_target *backup_open_proxy(const char *address);
/* Has the broker run backup_check_dedicated. */
enum fail backup_proxy_check_dedicated(const char *path, struct failure *why);

/* True for the name of a backup's file (catalog.h), or of a probe. */
bool backup_name_is_ours(const char *name);

/* Adds a file, and returns it.  Returns NULL for an invalid name, which cannot be Posthorn's. */
struct backup_file *backup_files_add(struct backup_files *f, struct view name, uint64_t len);
void backup_files_sort(struct backup_files *f);

/* Reads `len` bytes into `to`; fewer only at the end of the source. */
enum fail backup_source_fill(struct backup_source *s, void *to, size_t len, size_t *got, struct failure *why);

/* A source that reads from a string. */
struct backup_text {
	struct backup_source source;
	struct view rest;
};
struct backup_text backup_text(const char *text);

/* True if the SHA-256 of a host key matches the pinned fingerprint.  Pins it if `pinned` is empty. */
bool backup_host_key_matches(char pinned[BACKUP_HOST_KEY_MAX], const uint8_t sum[BACKUP_SHA256_LEN]);

/* True if the current call has been cancelled.  Cheap. */
bool backup_is_cancelled(struct backup_target *t);

/* True if `v` needs no escaping in URLs, XML or SFTP commands. */
bool backup_is_plain(struct view v);
char *backup_concat(const char *before, struct view v, const char *after);
void backup_free_secret(char *secret); /* accepts NULL */
/* If `secret` is a private key, writes it to an in-memory file private to this process, because the libraries read keys
 * only from files.  Otherwise sets *fd to -1 and `path` to "". */
enum fail backup_key_to_memfd(const char *secret, int *fd, char *path, size_t path_max, struct failure *why);

/* The contents of BACKUP_MARKER_FILE. */
extern const char backup_marker_text[];

EVP_MD_CTX *backup_sha256_begin(void);
void backup_sha256_end(EVP_MD_CTX **sum, uint8_t to[BACKUP_SHA256_LEN]);

#endif
