/* mailbox/users/gradual_migration.h - a domain whose users move here one by one from an old server
 * (docs/gradual-migration.md).
 *
 * The lines of the domain's record and of a user's (directory.h):
 *
 *     unknown-via old 7.0                    the route to the old server (queue/route.h), or "none"
 *     old-imap old.example.org:993 7.0       or "none"; likewise old-pop3
 *     old-tls implicit 7.0                   auto, implicit, starttls or off
 *     old-certificate valid 7.0              or "any"
 *
 *     migration waiting 9.0                  waiting, switching or done
 *
 * (G1) The old server has every address that no user or alias has here, except postmaster, and every user who is
 *      waiting.  A catch-all gets only what the old server does not know.
 * (G2) While a user is switching, neither server gets the user's mail or logins.  The last import thus comes before the
 *      first delivery here, which would take a UID that clients know from the old server.
 * (G3) Without `unknown-via`, the `migration` lines of the domain's users mean nothing.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_GRADUAL_MIGRATION_H
#define MAILBOX_USERS_GRADUAL_MIGRATION_H

#include "mailbox/directory.h"

/* Also an argument of DIRECTORY_DOMAIN_SET, where an empty route ends the migration. */
struct old_server {
	struct view route;
	struct view imap, pop3; /* HOST:PORT; empty: such logins are not passed on */
	struct view tls;        /* "auto", or as `import imap --tls` */
	bool any_certificate;
};

enum migration_state { MIGRATION_DONE, MIGRATION_WAITING, MIGRATION_SWITCHING };

/* The argument of DIRECTORY_USER_MIGRATE, which fails with FAIL_EXISTS unless the user is in state `from`.  The op
 * names the user by address, and one who does not exist counts as waiting. */
struct migration_step {
	enum migration_state from, to;
};

/* Lends the record of a domain, given in lower case and in either of its forms; or NULL. */
const struct record *migration_find_domain(const struct directory *d, struct view name);
/* Reads the old server from a domain's record, which may be NULL.  False: it has none. */
bool old_server_read(const struct record *domain, struct old_server *out);
/* The same for the domain of an address in the directory's own form. */
bool old_server_of(const struct directory *d, struct view address, struct old_server *out);
/* Returns a domain whose old server is reached by `route`, or NULL. */
const struct record *old_server_find_route(const struct directory *d, struct view route);
/* True if any domain passes logins to an old server. */
bool old_server_takes_logins(const struct directory *d);

enum migration_state migration_state_of(const struct directory *d, const struct record *user);
/* The same by key; MIGRATION_DONE if there is no such user. */
enum migration_state migration_state(const struct directory *d, struct view user);
const char *migration_state_name(enum migration_state state);
/* True if the user has ever been on an old server. */
bool migration_has_begun(const struct record *user);

/* Finds the address that a login name means in a domain with an old server: a user's, or one that could be added.
 * *user lives as long as `d` and `arena`.  False: there is no such domain, or the name is an alias or invalid. */
bool migration_find_user(const struct directory *d, struct view name, struct arena *arena, struct view *user,
			 struct old_server *server);
/* Returns the key of the target's user, whichever server has the mailbox; or empty. */
static inline struct view migration_target_user(const struct directory_target *t)
{
	return t->user.len > 0 ? t->user : t->waiting_user;
}

/* True if the address leads to the old server and nowhere else; *out is that target. */
bool migration_find_target(const struct directory *d, struct view address, struct arena *arena,
			   struct directory_target *out);
/* As directory_resolve, for an address that the old server does not know (resolve.c). */
enum fail directory_resolve_catch_all(const struct directory *d, struct view address, struct arena *arena,
				      struct directory_targets *out, struct failure *why);

#endif
