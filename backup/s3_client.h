/* backup/s3_client.h - signed S3 requests, retried as AWS's SDKs retry them, with errors that name their cause.
 * URLs are path-style (ENDPOINT/BUCKET/PREFIX/NAME), which all servers accept.  Calls block, and fail as target.h
 * describes. */
#ifndef BACKUP_S3_CLIENT_H
#define BACKUP_S3_CLIENT_H

#include "backup/transfer.h"
#include "lib/xml/xml.h"

#define S3_MD5_LEN  16u
#define S3_ETAG_MAX 80u /* bytes with the NUL; ours: the ETag of a multipart upload has 38 */

struct s3_client {
	struct transfer transfer;
	char *endpoint; /* "https://HOST[:PORT]" */
	char *path;     /* "/BUCKET", after the path of the endpoint if it has one */
	char *prefix;   /* "PREFIX/", or "" */
	char *region;
	char *advice;          /* lent to the target */
	char *key_id, *secret; /* the secret is all that follows the first colon */
	/* A second colon starts the session token, but a self-hosted server allows colons in the secret key, too. */
	char *secret_before_token, *token; /* NULL: there is no second colon */
	bool sends_token, may_try_token;
	bool is_impatient; /* as in struct backup_target_config */
};

struct s3_request {
	const char *method;
	const char *name;  /* of a file; NULL: the bucket itself */
	const char *query; /* in the form that sigv4.h requires; NULL: none */
	struct view body;
	const uint8_t *md5;     /* of the body, for Content-MD5; NULL: not sent */
	const char *root;       /* the root element that a successful response must have; NULL: no document is needed */
	struct backup_sink *to; /* receives the file, of `file_len` bytes; a retry resumes at `received` */
	uint64_t file_len;
	uint64_t range_end; /* unless 0, only the bytes from `received` up to this offset are requested */

	/* Results. */
	long status;
	const struct xml_element *document; /* NULL: absent or malformed */
	char etag[S3_ETAG_MAX];             /* without its quotes */
	uint64_t len;                       /* Content-Length */
	uint64_t received;
	struct view bucket_region; /* x-amz-bucket-region */
	int64_t server_time;       /* Date, in seconds since 1970; 0: unknown */
	struct arena arena;        /* holds the results */
};

/* Parses the address, endpoint and credentials.  Does not connect. */
enum fail s3_client_init(struct s3_client *c, struct backup_target *target, const struct backup_target_config *p,
			 const char *secret, struct failure *why);
void s3_client_finish(struct s3_client *c);

/* Sends the request, and retries transient failures.  FAIL_NOTFOUND: no such file or upload.  FAIL_CONFLICT: a
 * retention rule forbids a DELETE.  Call s3_request_finish afterwards, even after a failure. */
enum fail s3_request_run(struct s3_client *c, struct s3_request *r, struct failure *why);
/* As s3_request_run, without retries; for optional requests. */
enum fail s3_request_try(struct s3_client *c, struct s3_request *r, struct failure *why);
void s3_request_finish(struct s3_request *r);

/* Classifies a complete response, and names the cause of a failure (s3_error.c).  `body` is empty if it was a file. */
enum fail s3_response_check(const struct s3_client *c, const struct s3_request *r, struct view body,
			    struct failure *why);

/* Returns the LastModified of an entry of a listing, in seconds since 1970; 0 if it is missing or invalid. */
int64_t s3_entry_time(const struct xml_element *entry);

#endif
