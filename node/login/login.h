/* node/login/login.h - verifies a user's password or access token, for all protocols.
 *
 * A login is queued with the others from its address (lib/auth/logins.h), and delayed if some of them have failed.  The
 * password is then verified in a job (argon2), unless it is cached as correct.  The outcome counts for the address on
 * all nodes (client_policy.h), and `done` is called.  Everything except the jobs runs on the worker's thread. */
#ifndef NODE_LOGIN_LOGIN_H
#define NODE_LOGIN_LOGIN_H

#include "node/worker.h"

/* App passwords with the same first group that one login is hashed against; ours.  `app-password add` avoids such
 * pairs, but older releases and partitioned nodes make them. */
#define LOGIN_APPS_MAX 4u

struct login;

/* The caller and its options. */
struct login_caller {
	struct worker *worker;
	struct view address; /* as in guard.h; borrowed until `done` */
	const char *session; /* session ID for the log */
	uint64_t number;     /* session number: later sessions are verified first */
	bool by_user;        /* the address serves many users, as webmail does: one queue each */
	bool sends;          /* also accept send-only app passwords */
	bool only_apps;      /* accept only app passwords */
	bool is_browser;     /* accept only the user's own password, even with two-factor authentication */
	enum login_proxy { LOGIN_NO_PROXY, LOGIN_PROXY_IMAP, LOGIN_PROXY_POP3 } proxy; /* to an old server */
	void *ctx;

	/* The result is in l->outcome.  FAIL_LATER: it could not be verified now.  FAIL_FULL: too many are queued. */
	void (*done)(struct login *l, enum fail class);
	/* An optional further check after a correct password.  Runs on another thread, and may block. */
	enum login_outcome (*more)(struct login *l);
};

struct login {
	struct job job;
	struct login_caller asker;
	struct arena arena;
	ev_timer delay;
	struct view user;   /* the account to open: as given, then as named in the directory */
	struct view person; /* whose password is checked: the user or a delegate (mailbox/users/delegates.h) */
	struct view password, hash, scram;
	struct view client_key; /* of a SCRAM login that was proven */
	struct view hashes;     /* all hashes that the password is compared with */
	struct app_login {
		struct view person, name, hash;
		struct view key; /* key in the guard's cache */
		int64_t created;
	} app;                  /* the app password that matched, if by_app */
	struct app_login *apps; /* the candidates: same first group as `password` */
	unsigned n_apps;
	struct view letters; /* `password` normalized as an app password */
	struct login_place place;
	struct old_login *old;        /* the domain's old server verifies the password (old_login.h); or NULL */
	struct view ldap_dn, ldap_id; /* of `person`, if LDAP verifies the password (mailbox/users/ldap_link.h) */
	bool has_token;               /* `password` is a token for the identity provider */
	enum fail asked;              /* the result of the token check */
	bool exists;                  /* `person` is in the directory */
	bool needs_app;               /* mail clients need an app password for `person` */
	bool allowed;                 /* `person` may open the account on this node */
	bool is_guest;                /* `person` may open only its shared mailboxes */
	int64_t created;              /* creation time of `person` */
	bool has_password;            /* a password is to be verified; false for SCRAM */
	bool delayed;                 /* waiting for a delay, not in the queue */
	bool put_off;                 /* not verified, because the node is shutting down */
	bool is_passed;               /* verified by another node, not by this one */
	bool stays;                   /* no server has taken it from this laptop */
	bool fits, by_app;
	enum {
		LOGIN_LOCKED,
		LOGIN_UNLOCKING,
		LOGIN_UNLOCKED
	} keys;          /* of a sealed account, for the caller (unlock.h) */
	bool lacks_more; /* the password was correct, but `more` failed */
	enum login_outcome outcome;
};

/* Creates a login and looks up the user.  `password` is empty for SCRAM and tokens, which exclude app passwords. */
struct login *login_create(const struct login_caller *asker, struct view user, struct view password);
/* The same without a user name, for asker->only_apps: the app password identifies the user. */
struct login *login_create_nameless(const struct login_caller *asker, struct view password);
/* Lends the app password, password or SCRAM client key of a verified login. */
struct view login_secret(const struct login *l);
/* Wipes the secrets and frees the login. */
void login_destroy(struct login **l);

/* These start verifying a password, a token or a SCRAM result (l->fits).  `done` is always called asynchronously. */
void login_try_password(struct login *l, struct view password);
void login_try_token(struct login *l, struct view token);
void login_try_scram(struct login *l);
/* At shutdown, ends a queued or delayed login immediately, calling `done` before it returns. */
void login_cancel(struct login *l);

/* Counts a malformed token towards a ban, like a wrong password.  It needs no hash or delay. */
void login_note_malformed(struct node *n, struct view address, struct view token);

/* Records who acts for `user`, since the session's other log lines name only that account. */
void login_log_delegate(const char *session, struct view user, struct view delegate, bool allowed);

/* These return the user's own credentials for mail clients; empty if two-factor authentication is enabled. */
struct view login_own_hash(const struct directory_user *person);
struct view login_own_scram(const struct directory_user *person);

#endif
