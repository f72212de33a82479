/* backup/target.h - backup storage: a local directory, an S3 bucket, an SFTP directory or a git remote.
 *
 * A target stores immutable files in a flat namespace.  Uploads are atomic: a listed file is complete, and an
 * interrupted upload is not listed.
 *
 * Every call blocks, on the network too, so use a dedicated thread.  A call times out after `silence_ms` without
 * progress.  Transient failures are retried with exponential backoff before a call fails with FAIL_LATER.  SIGPIPE must
 * be ignored.  Only one thread at a time may use a target; open another for a second thread.
 *
 * The error classes mean the same in every call.  No error text contains a secret.
 *     FAIL_LATER    the target is unreachable or faulty: retry at the next run
 *     FAIL_FULL     the target is full: remove old backups, or add capacity
 *     FAIL_REFUSED  the administrator must act: permissions, keys, a wrong address, an unmounted disk
 *     FAIL_CORRUPT  the stored data differs from what was uploaded */
#ifndef BACKUP_TARGET_H
#define BACKUP_TARGET_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define BACKUP_NAME_MAX        200u /* bytes; ours: file systems allow 255, and temporary names are longer */
#define BACKUP_MARKER_FILE     "posthorn-backup.txt" /* marker file: identifies a directory as a target */
#define BACKUP_SCRATCH_DEFAULT "/var/tmp"
#define BACKUP_SECRET_MAX      16384u /* bytes; ours: an RSA key of 16384 bits takes 13 KB */
#define BACKUP_IDLE_TIMEOUT_MS 60000  /* ours: allows for disk spin-up, or completing a multipart upload */

enum backup_access {
	BACKUP_FULL_ACCESS,
	BACKUP_APPEND_ONLY, /* nodes remove nothing */
	BACKUP_PRUNING,     /* of an append-only target: files that a node has hidden are listed, and none is hidden */
};

/* A target's configuration.  All fields may be stored; `secret` only with other secrets. */
struct backup_target_config {
	/* Local directory    /srv/backup
	 * S3 bucket          s3://BUCKET/PREFIX
	 * SFTP directory     sftp://USER@HOST[:PORT]/PATH
	 * Git remote         https://HOST/PATH.git, ssh://USER@HOST[:PORT]/PATH.git, /PATH.git */
	const char *address;
	const char *endpoint; /* s3: "https://HOST[:PORT]"; NULL: Amazon's for the region */
	const char *region;   /* s3; NULL: "us-east-1", which most other servers also accept */
	/* s3: "KEY-ID:SECRET-KEY[:SESSION-TOKEN]".  SFTP and ssh: a password, or a private key as ssh-keygen writes it.
	 * https: "USER:TOKEN".  NULL: read from `secret_file`, which must be accessible only to its owner. */
	const char *secret, *secret_file;
	/* SFTP and ssh: the fingerprint, alone or within its line from ssh-keygen -l.  NULL: trust on first use. */
	const char *host_key;
	const char *scratch; /* git only: a directory with space for the largest file; NULL: the default */
	unsigned silence_ms; /* 0: BACKUP_IDLE_TIMEOUT_MS */
	bool is_impatient;   /* s3: a request that has timed out is not retried */
	enum backup_access access;
	/* s3, for reading: only files that were uploaded by then, in their first version, even if they have been
	 * deleted or hidden.  Seconds since 1970; 0: the present state. */
	int64_t as_of;
};

struct backup_target; /* opaque */

/* The data of an upload.  `read` puts up to `len` bytes in `to`; *got is 0 at the end. */
struct backup_source {
	enum fail (*read)(struct backup_source *s, void *to, size_t len, size_t *got, struct failure *why);
};

/* Receives the bytes of a file, in order. */
struct backup_sink {
	enum fail (*write)(struct backup_sink *s, struct view octets, struct failure *why);
};

/* A sink that appends to a buffer, as far as there is room. */
struct backup_buffer {
	struct backup_sink sink;
	struct buf *bytes;
};
struct backup_buffer backup_buffer(struct buf *bytes);

struct backup_file {
	char name[BACKUP_NAME_MAX + 1];
	uint64_t len;     /* bytes */
	int64_t stored_s; /* time of the upload, by the server's clock; 0: unknown, or not from a bucket */
};

struct backup_files {
	struct backup_file *at; /* sorted by name, bytewise */
	size_t n;
};

/* Appends the contents of a secret_file.  A command started as root calls this before it drops privileges. */
enum fail backup_read_secret(const char *path, struct buf *out, struct failure *why);
/* Parses the address and reads the secret.  Does not connect. */
enum fail backup_target_open(const struct backup_target_config *p, struct backup_target **out, struct failure *why);
void backup_target_close(struct backup_target **t);
/* Sets a cancellation callback.  Soon after `ends` returns true, every call fails with FAIL_LATER, even if the target
 * is not responding.  The thread that uses the target polls `ends` a few times per second. */
void backup_target_watch(struct backup_target *t, bool (*ends)(void *ctx), void *ctx);

/* Initializes the target, once, for `posthorn backup init`, and tests it as backup_target_probe does.
 * Existing files are kept.  A local directory must already exist.  Afterwards, an unmounted disk is detected by the
 * absence of `posthorn-backup.txt`. */
enum fail backup_target_begin(struct backup_target *t, struct failure *why);
/* Tests that a file can be written, read and listed, and tries to remove it.  If that is refused, the target becomes
 * append-only. */
enum fail backup_target_probe(struct backup_target *t, struct failure *why);
bool backup_target_is_append_only(const struct backup_target *t);

/* FAIL_REFUSED: p->host_key is set but is no fingerprint, or that kind of target has no host key.  Does not connect;
 * backup_target_open makes the same check. */
enum fail backup_check_host_key(const struct backup_target_config *p, struct failure *why);
/* Returns the host key's fingerprint ("SHA256:…"), to be stored and passed in struct backup_target_config; NULL if none
 * was seen yet or the backend has no host keys.  A different key fails every call with FAIL_REFUSED. */
const char *backup_target_host_key(const struct backup_target *t);

/* Uploads all data of `from` as `name` (backup_name_is_valid).  On FAIL_NONE the upload has been verified: by length,
 * and by checksum where the protocol has one.  FAIL_EXISTS: the file exists, and is left unchanged.  Errors of `from`
 * are passed on.  Needs up to 64 MiB of memory with S3. */
enum fail backup_target_put(struct backup_target *t, const char *name, struct backup_source *from, struct failure *why);

/* Streams a file to `to`.  The data is valid only if the call returns FAIL_NONE.  FAIL_NOTFOUND: no such file. */
enum fail backup_target_get(struct backup_target *t, const char *name, struct backup_sink *to, struct failure *why);

/* For a bucket only: appends `len` bytes from offset `at` of a file that has `file_len`; fewer if it is truncated. */
enum fail backup_s3_get_range(struct backup_target *t, const char *name, uint64_t file_len, uint64_t at, uint64_t len,
			      struct buf *out, struct failure *why);

enum bucket_versioning { VERSIONING_OFF, VERSIONING_ON, VERSIONING_UNKNOWN /* the server refuses to tell */ };
/* For a bucket only: asks whether it keeps deleted files as old versions.  If so, removing a file deletes all its
 * versions from now on, and succeeds if there is none. */
enum fail backup_s3_prepare_erasing(struct backup_target *t, enum bucket_versioning *out, struct failure *why);
/* For a bucket only: adds to `out`, which must be finished in any case, the deleted files of which it keeps a version.
 */
enum fail backup_s3_list_deleted(struct backup_target *t, struct backup_files *out, struct failure *why);

/* FAIL_REFUSED: the local directory has other contents than backups.  Blocks. */
enum fail backup_check_dedicated(const char *path, struct failure *why);

/* Lists all files, except those whose names cannot be Posthorn's. */
enum fail backup_target_list(struct backup_target *t, struct backup_files *out, struct failure *why);
void backup_files_finish(struct backup_files *f);
/* Returns the file of that name in a list that is sorted, as those of backup_target_list are; or NULL. */
const struct backup_file *backup_files_find(const struct backup_files *f, const char *name);

/* FAIL_NOTFOUND: no such file.  FAIL_CONFLICT, with BACKUP_PRUNING: it is under retention. */
enum fail backup_target_remove(struct backup_target *t, const char *name, struct failure *why);

/* Allows the target to postpone removals until backup_target_compact, which then makes them in one step. */
void backup_target_defer_removals(struct backup_target *t);
/* Performs the maintenance that is due after a run; listings do not change.  A git remote merges branches, and leaves
 * the file `keep` where earlier versions of Posthorn see it.  A bucket deletes removed files whose retention has ended.
 * FAIL_CONFLICT: another node won the race. */
enum fail backup_target_compact(struct backup_target *t, const char *keep, struct failure *why);

/* True if every backend accepts the name: 1 to BACKUP_NAME_MAX of a-z, 0-9, '.', '_' and '-', starting with a letter or
 * digit, without "..", and not ending in ".lock" or a dot. */
bool backup_name_is_valid(const char *name);
/* True for the name of a file with which backup_target_begin tests the target. */
bool backup_name_is_probe(const char *name);

#endif
