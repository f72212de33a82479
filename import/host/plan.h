/* import/host/plan.h - what an old mail host has, in Posthorn's terms.
 *
 * A reader (cpanel.h, dovecot.h) fills the plan, and main/offline/import_host.h applies it.  Neither stops at a bad
 * entry: each adds an omission and continues.  All strings live as long as the plan. */
#ifndef IMPORT_HOST_PLAN_H
#define IMPORT_HOST_PLAN_H

#include <glib.h>

#include "import/sources/fence.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

struct host_domain {
	const char *name;
	const char *alias_of; /* or NULL */
	bool has_users;
	const char *state; /* "new", "exists" or "failed", once the plan is applied */
};

#define HOST_CALDAV "caldav" /* the format of cPanel's calendars and contacts */

/* One place with mail of a user, or with the calendars and contacts. */
struct host_mail {
	const char *format; /* "maildir", "mbox" or HOST_CALDAV */
	const char *path;
	const char *identity; /* names the source in later runs, where `path` is temporary; else NULL */
	const char *folder;   /* as --folder, or NULL */
	struct fence fence;
	const struct import_role *roles; /* a list (source.h), or NULL */
};

struct host_script {
	const char *name, *text;
};

struct host_user {
	const char *name;
	const char *password;    /* "{SCHEME}…" or a crypt(3) hash; NULL: none */
	const char *full_name;   /* or NULL */
	const char *short_login; /* the login without a domain, or NULL */
	bool is_suspended;
	uint64_t quota_bytes, quota_messages; /* 0: no limit */
	GPtrArray *mail, *scripts;
	struct host_mail collections;      /* its path is NULL if there are none */
	const char *active_script;         /* or NULL */
	const struct host_alias *forwards; /* the forwarder of the same name, which became a script; or NULL */
	const char *state;
	uint64_t messages, imported;        /* in the source, and new here */
	uint64_t entries, entries_imported; /* the same for events, tasks and contacts */
};

struct host_alias {
	const char *name;   /* "*@DOMAIN" for a catch-all; may be a pattern */
	GPtrArray *targets; /* with `name` among them, a user of that name keeps a copy */
	const char *state;
};

/* Something that is not carried over. */
struct host_omission {
	const char *what, *reason;
	bool is_error; /* a user, a password or mail is missing */
};

/* Items in the order of the source, with an index by name. */
struct host_table {
	GPtrArray *items;
	GHashTable *by_name;
};

struct host_plan {
	struct arena arena;
	GPtrArray *lists, *maps; /* all that host_list and host_map have returned */
	struct host_table domains, users, aliases;
	GPtrArray *omissions;
	GHashTable *incomplete;    /* the names of aliases with a target that was omitted */
	GHashTable *spellings;     /* targets that have capitals, by "ALIAS TARGET" */
	const char *delimiters;    /* of subaddresses; NULL: unknown */
	const char *short_logins;  /* what lets users log in without a domain, or NULL */
	struct scratch *scratch;   /* for unpacked archives; the plan owns it */
	struct failure no_scratch; /* why that is NULL */
};

void host_plan_init(struct host_plan *p);
void host_plan_finish(struct host_plan *p);
/* Turns the forwarders of users into scripts, and those of whole domains into alias domains.  A reader calls it last.
 */
void host_plan_settle(struct host_plan *p);
/* Such an alias takes the mail of addresses that do not exist yet, so it comes last in a settled plan. */
bool host_is_wildcard_discard(const struct host_alias *a);

/* Return a string, an empty list and an empty map with string keys, which the plan owns. */
char *host_text(struct host_plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3), returns_nonnull));
GPtrArray *host_list(struct host_plan *p);
GHashTable *host_map(struct host_plan *p);
/* Appends a zeroed item of that size. */
void *host_add_item(struct host_plan *p, struct host_table *t, const char *name, size_t size);
/* Returns the text with the paths of unpacked files relative to their archives. */
const char *host_shown(struct host_plan *p, const char *text);

/* Add an omission, and one that is an error. */
void host_omit(struct host_plan *p, const char *what, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void host_error(struct host_plan *p, const char *what, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Returns the text with its ASCII letters in lower case. */
const char *host_lower(struct host_plan *p, const char *text);
/* Return a name in the form in which names compare, or NULL if it is invalid. */
const char *host_domain_name(struct host_plan *p, const char *text);
const char *host_address(struct host_plan *p, const char *text);

/* Finds or adds a domain; `name` is from host_domain_name. */
struct host_domain *host_add_domain(struct host_plan *p, const char *name);
/* Adds a user and the domain.  NULL, with an error: the name is invalid or taken. */
struct host_user *host_add_user(struct host_plan *p, const char *address);
/* Takes the password field of a passwd or shadow file.  A locked hash suspends the user.  `scheme` is the default. */
void host_set_password(struct host_plan *p, struct host_user *u, const char *field, const char *scheme);
void host_add_mail(struct host_plan *p, struct host_user *u, struct host_mail mail);
/* Adds a target to an alias, with the alias and its domain if they are new; `name` is from host_address.  A target
 * that is neither an address nor an action (mailbox/alias_rule.h) becomes an omission. */
void host_add_target(struct host_plan *p, const char *name, const char *target);

#endif
