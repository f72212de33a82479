/* local/init.h - the first step on a machine: `posthorn init`. */
#ifndef LOCAL_INIT_H
#define LOCAL_INIT_H

#include "conf/conf.h"

#define RUNTIME_FOLDER "/run/posthorn" /* for sockets; contrib/posthorn.service has it created */

/* What a new configuration file says. */
struct init_conf {
	const char *name;  /* of the host */
	bool https, http;  /* it listens for browsers */
	const char *acme;  /* `acme` in `tls`; NULL: no authority is asked */
	const char *data;  /* the data directory; NULL: the usual one */
	const char *listeners; /* of a laptop: the lines of `listen`, in place of a server's; or NULL */
	bool holds_all_in_turn; /* a laptop is thin, and its policy wants all mail */
};

/* Writes a small configuration file, unless there is one.  FAIL_EXISTS: there is.  A file outside etc names a data folder
 * beside itself: posthorn-data for posthorn.conf. */
FAIL_CHECK enum fail init_write_conf(const char *path, const struct init_conf *c, struct failure *why);

/* Makes the data folder (mode 0700; started as root, it is conf->user's, who we are from then on), the store in it,
 * the node's key (identity.h), and a self-signed certificate unless there is one.  What is there already stays.
 * FAIL_EXISTS: nothing was left to do. */
FAIL_CHECK enum fail init_data(const struct conf *conf, struct failure *why);

/* Makes what is missing: the configuration for the host `name` (NULL: it must be there), and all that init_data makes.
 * FAIL_EXISTS: all was there.  *conf is set then as well. */
FAIL_CHECK enum fail init_all(const char *conf_path, const char *name, struct conf **conf, struct failure *why);

/* The same in a process of its own, so that this one stays who it is; waits for a command that has the store.  Call it
 * while there is only one thread. */
FAIL_CHECK enum fail init_apart(const char *conf_path, struct failure *why);

/* Runs `work` in a process of its own, which may become another user, and returns its result.  The same condition. */
FAIL_CHECK enum fail init_in_child(enum fail (*work)(void *ctx, struct failure *why), void *ctx, struct failure *why);

/* Creates the directories above `path`, as `mkdir -p` does. */
FAIL_CHECK enum fail init_make_parents(const char *path, struct failure *why);
/* Appends a value for the configuration file, in quotes. */
void init_put_quoted(struct buf *b, struct view text);
/* True if the node serves webmail and the console, if only to a proxy. */
bool init_has_web_pages(const struct conf *conf);

/* True if the directory exists but is unused, such as a newly mounted disk or a home directory created by adduser(8). */
bool init_data_is_empty(const char *path);

#endif
