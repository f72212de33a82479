/* mailbox/users/gradual_migration.c - old servers and the users that they still serve (gradual_migration.h), and the
 * ops on both. */
#include "mailbox/users/gradual_migration.h"

#include "lib/base/progname.h"
#include "mailbox/directory_apply.h"

#include "lib/base/banned.h"

#define ROUTE_KEY       "unknown-via"
#define IMAP_KEY        "old-imap"
#define POP3_KEY        "old-pop3"
#define TLS_KEY         "old-tls"
#define CERTIFICATE_KEY "old-certificate"
#define STATE_KEY       "migration"
#define UNSET           VIEW("none")

/* Old servers. ----------------------------------------------------------------------------------------------------- */

static struct view optional_value(const struct record *r, const char *key)
{
	const struct view value = record_value(r, key);

	return view_equal(value, UNSET) ? VIEW_NONE : value;
}

static struct view domain_of(struct view address)
{
	return view_from(address, view_find(address, 0, '@') + 1);
}

const struct record *migration_find_domain(const struct directory *d, struct view name)
{
	return directory_find_domain(d, name);
}

bool old_server_read(const struct record *domain, struct old_server *out)
{
	const struct view route = domain ? optional_value(domain, ROUTE_KEY) : VIEW_NONE;

	if (route.len == 0)
		return false;
	*out = (struct old_server){ .route = route,
				    .imap = optional_value(domain, IMAP_KEY),
				    .pop3 = optional_value(domain, POP3_KEY),
				    .tls = record_value(domain, TLS_KEY),
				    .any_certificate = record_has(domain, CERTIFICATE_KEY, VIEW("any")) };
	return true;
}

bool old_server_of(const struct directory *d, struct view address, struct old_server *out)
{
	return old_server_read(directory_find(d, DIRECTORY_DOMAINS, domain_of(address)), out);
}

const struct record *old_server_find_route(const struct directory *d, struct view route)
{
	struct old_server server;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++) {
		const struct record *domain = directory_record(d, DIRECTORY_DOMAINS, i);

		if (old_server_read(domain, &server) && view_equal(server.route, route))
			return domain;
	}
	return NULL;
}

bool old_server_takes_logins(const struct directory *d)
{
	struct old_server server;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (old_server_read(directory_record(d, DIRECTORY_DOMAINS, i), &server) &&
		    server.imap.len + server.pop3.len > 0)
			return true;
	return false;
}

/* Users. ----------------------------------------------------------------------------------------------------------- */

const char *migration_state_name(enum migration_state state)
{
	static const char *const names[] = { [MIGRATION_DONE] = "done",
					     [MIGRATION_WAITING] = "waiting",
					     [MIGRATION_SWITCHING] = "switching" };

	return names[state];
}

enum migration_state migration_state_of(const struct directory *d, const struct record *user)
{
	const struct view value = record_value(user, STATE_KEY);
	struct old_server server;

	for (enum migration_state s = MIGRATION_WAITING; value.len > 0 && s <= MIGRATION_SWITCHING; s++)
		if (view_equal(value, view_str(migration_state_name(s))) &&
		    old_server_of(d, directory_record_address(d, user), &server))
			return s; /* (G3) */
	return MIGRATION_DONE;
}

enum migration_state migration_state(const struct directory *d, struct view user)
{
	struct directory_user known;

	return user.len > 0 && directory_user(d, user, &known) ? migration_state_of(d, known.record) : MIGRATION_DONE;
}

bool migration_has_begun(const struct record *user)
{
	return record_value(user, STATE_KEY).len > 0;
}

/* A '*' separates the name of a delegate here, and that of a master user in Dovecot. */
static bool could_be_user(const struct directory *d, const struct address *a)
{
	return address_local_is_valid(a->local) && view_find(a->local, 0, '+') == a->local.len &&
	       view_find(a->local, 0, '*') == a->local.len && directory_match(d, a->whole) != DIRECTORY_MATCH_ALIAS;
}

bool migration_find_user(const struct directory *d, struct view name, struct arena *arena, struct view *user,
			 struct old_server *server)
{
	struct directory_user known;
	struct address a;

	if (directory_user_by_address(d, name, &known))
		*user = known.address;
	else if (directory_read_address(d, name, arena, &a, NULL) == FAIL_NONE && could_be_user(d, &a))
		*user = a.whole;
	else
		return false;
	return old_server_of(d, *user, server);
}

bool migration_find_target(const struct directory *d, struct view address, struct arena *arena,
			   struct directory_target *out)
{
	struct directory_targets targets;

	if (directory_resolve(d, address, arena, &targets, NULL) != FAIL_NONE || targets.n != 1 ||
	    targets.at->old_route.len == 0)
		return false;
	*out = *targets.at;
	return true;
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

struct new_line {
	const char *key;
	struct view value; /* empty: the line stays as it is */
};

static enum fail put_lines(struct directory_apply *a, enum directory_table table, struct record *was,
			   const struct new_line *lines, size_t n, struct failure *why)
{
	struct record *r = record_ref(was);

	for (size_t i = 0; r && i < n; i++) {
		struct record *before = r;

		if (lines[i].value.len == 0)
			continue;
		r = record_may_hold(lines[i].value) ? record_with(before, lines[i].key, lines[i].value, a->stamp)
						    : NULL;
		record_unref(&before);
	}
	if (!r)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(was->name));
	directory_put(a->next, table, r);
	return FAIL_NONE;
}

static struct view or_unset(struct view value)
{
	return value.len > 0 ? value : UNSET;
}

/* All lines are written each time, so that after a partition no host gets the TLS settings of another. */
enum fail directory_set_old_server(struct directory_apply *a, struct failure *why)
{
	const struct old_server *s = a->op->old_server;
	const struct new_line lines[] = {
		{ ROUTE_KEY, or_unset(s->route) },
		{ IMAP_KEY, or_unset(s->imap) },
		{ POP3_KEY, or_unset(s->pop3) },
		{ TLS_KEY, s->tls },
		{ CERTIFICATE_KEY, s->any_certificate ? VIEW("any") : VIEW("valid") },
	};

	return put_lines(a, DIRECTORY_DOMAINS, directory_find(a->next, DIRECTORY_DOMAINS, a->name.whole), lines,
			 sizeof(lines) / sizeof(lines[0]), why);
}

enum fail directory_user_migrate(struct directory_apply *a, struct failure *why)
{
	const struct migration_step *step = a->op->migration;
	const struct new_line lines[] = {
		{ STATE_KEY, view_str(migration_state_name(step->to)) },
		{ "password", a->op->password },
		{ "scram-sha-256", a->op->scram },
	};
	struct directory_user user;
	const bool is_new = !directory_user_by_address(a->next, a->op->name, &user);
	/* A new stamp on the same state could undo a move on the other side of a partition. */
	const size_t kept = !is_new && step->from == step->to;
	const enum fail f = is_new && step->from == step->to ? directory_user_add(a, why) : FAIL_NONE;

	if (f != FAIL_NONE)
		return f;
	if (!directory_user_by_address(a->next, a->op->name, &user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %.*s", VIEW_FMT(a->op->name));
	if (!is_new && migration_state_of(a->next, user.record) != step->from)
		return fail_with(why, FAIL_EXISTS, "another command has changed the migration of %.*s meanwhile",
				 VIEW_FMT(user.address));
	buf_clear(&a->subject);
	buf_printf(&a->subject, "user migrate %.*s: %s", VIEW_FMT(user.address), migration_state_name(step->to));
	return put_lines(a, DIRECTORY_USERS, directory_find(a->next, DIRECTORY_USERS, user.name), lines + kept,
			 sizeof(lines) / sizeof(lines[0]) - kept, why);
}

enum fail directory_check_migrated(const struct directory_apply *a, const struct record *user, struct failure *why)
{
	struct view address;

	if (!user || migration_state_of(a->next, user) == MIGRATION_DONE)
		return FAIL_NONE;
	address = directory_record_address(a->next, user);
	return fail_with(why, FAIL_EXISTS,
			 "user %.*s is still on the old server; to move the user: %s user migrate %.*s",
			 VIEW_FMT(address), called(), VIEW_FMT(address));
}
