/* admin/health/directory.c - health checks of aliases and quotas that refuse mail, of conflicting renames, and of
 * unusable password hashes.
 *
 * Commands warn of these, but scripts ignore notes, merges cannot ask, and earlier releases accepted more.  The
 * findings depend only on the directory, so a running node checks all records only when that has changed. */
#include "admin/health/directory.h"

#include <pthread.h>

#include "admin/commands/users/alias_check.h"
#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "admin/health/people.h"
#include "lib/auth/hash_cost.h"
#include "lib/base/units.h"
#include "mailbox/directory_state.h"
#include "mailbox/quota.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/domain_alias.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

struct health_directory_cache {
	pthread_mutex_t lock;
	struct oid commit; /* of the directory; zeros at first, as for an empty one */
	struct faulty_record {
		enum directory_table table;
		size_t index;
	} *faulty;
	size_t n;
};

struct health_directory_cache *health_directory_cache_create(void)
{
	struct health_directory_cache *c = mem_zalloc(sizeof(*c));

	pthread_mutex_init(&c->lock, NULL);
	return c;
}

void health_directory_cache_destroy(struct health_directory_cache **c)
{
	pthread_mutex_destroy(&(*c)->lock);
	mem_free((*c)->faulty);
	mem_free(*c);
	*c = NULL;
}

static void check_alias(struct health *h, const struct record *alias)
{
	const struct record *user = user_with_address(h->directory, alias->name);
	struct buf name;

	if (user && user_lost_address(h->directory, user).len > 0) /* check_rename has the cause and the fix */
		return;
	buf_init(&name, SIZE_MAX);
	alias_put_name(&name, alias);
	if (directory_match(h->directory, alias->name) == DIRECTORY_MATCH_USER)
		health_fix(h,
			   health_report(h, HEALTH_ALIAS, alias->name,
					 "%.*s is both a user and an alias, so the alias's targets get no mail",
					 VIEW_FMT(alias->name)),
			   "remove one of them: %s alias remove %.*s", called(), VIEW_FMT(alias->name));
	else if (!view_starts(alias->name, VIEW("postmaster@")) && alias_is_undeliverable(h->directory, alias))
		health_fix(h,
			   health_report(h, HEALTH_ALIAS, alias->name,
					 "the alias %.*s has no valid target, so its mail is refused",
					 VIEW_FMT(buf_view(&name))),
			   "add the user that it names, give it another target, or remove it: %s alias remove '%.*s'",
			   called(), VIEW_FMT(buf_view(&name)));
	buf_finish(&name);
}

static void check_alias_domain(struct health *h, const struct record *domain)
{
	const struct view name = domain_alias_of(domain);
	const struct record *primary = directory_find(h->directory, DIRECTORY_DOMAINS, name);

	if (name.len > 0 && (!primary || domain_alias_of(primary).len > 0))
		health_fix(h,
			   health_report(h, HEALTH_ALIAS, domain->name,
					 "mail for %.*s may be refused, because %.*s is no longer a primary domain",
					 VIEW_FMT(domain->name), VIEW_FMT(name)),
			   "give it another: %s domain set %.*s --alias-of DOMAIN", called(), VIEW_FMT(domain->name));
}

/* `noun` is the first word of the command that sets the limit. */
static void check_quota(struct health *h, const struct record *r, const char *noun)
{
	const struct view name = directory_record_address(h->directory, r);
	uint64_t limit;

	if (quota_line(r, QUOTA_STORAGE_KEY, &limit) && limit < QUOTA_USABLE_MIN)
		health_fix(h,
			   health_report(h, HEALTH_QUOTA_TINY, name,
					 "the quota of %.*s is %s, so almost all mail is refused", VIEW_FMT(name),
					 units_size(limit).s),
			   "set it with a unit: %s %s set %.*s --quota 5G", called(), noun, VIEW_FMT(name));
}

static void check_absence(struct health *h, const struct record *user)
{
	const struct view name = directory_record_address(h->directory, user);
	struct absence a;

	if (!absence_read(user, &h->arena, &a) || (a.last_s != 0 && a.last_s < clock_unix_s(h->host->clock)) ||
	    !absence_forward_is_dead(h->directory, user, &a))
		return;
	health_fix(
		h,
		absence_forward_has_ended(h->directory, user)
			? health_report(
				  h, HEALTH_ABSENCE, name,
				  "the absence of %.*s no longer forwards to %.*s, because the user who had that address is gone",
				  VIEW_FMT(name), VIEW_FMT(a.forward))
			: health_report(h, HEALTH_ABSENCE, name,
					"the absence of %.*s forwards to %.*s, which nobody reads", VIEW_FMT(name),
					VIEW_FMT(a.forward)),
		"set another forward, or end it: %s absence end %.*s", called(), VIEW_FMT(name));
}

static void check_archive(struct health *h, const struct record *domain)
{
	const struct view archive = domain_archive(h->directory, domain);

	if (record_value(domain, ARCHIVE_KEY).len > 0 && archive_check_stored(h->directory, archive, NULL) != FAIL_NONE)
		health_fix(
			h,
			health_report(
				h, HEALTH_COPY_TO, domain->name,
				"the copies of the mail of %.*s are held, because their archive %.*s was removed or has left",
				VIEW_FMT(domain->name), VIEW_FMT(archive)),
			"choose the archive again: %s domain set %.*s --copy-to ADDRESS", called(),
			VIEW_FMT(domain->name));
}

static void check_rename(struct health *h, const struct record *user)
{
	const struct view lost = user_lost_address(h->directory, user);
	const struct view address = directory_record_address(h->directory, user);

	if (lost.len == 0)
		return;
	health_fix(
		h,
		user_with_address(h->directory, lost)
			? health_report(
				  h, HEALTH_RENAME_CONFLICT, address,
				  "two users were given the address %.*s during a partition, so one of them is %.*s instead",
				  VIEW_FMT(lost), VIEW_FMT(address))
			: health_report(
				  h, HEALTH_RENAME_CONFLICT, address,
				  "a user was renamed to both %.*s and %.*s during a partition, and logs in as the latter",
				  VIEW_FMT(lost), VIEW_FMT(address)),
		"choose the address, which may be the present one: %s user rename %.*s NEW", called(),
		VIEW_FMT(address));
}

static void check_password(struct health *h, const struct record *user)
{
	struct view address;

	if (hash_cost_check(record_value(user, "password"), NULL) == FAIL_NONE)
		return;
	address = directory_record_address(h->directory, user);
	health_fix(h,
		   health_report(h, HEALTH_PASSWORD_HASH_REFUSED, address,
				 "the imported password hash of %.*s is too costly to verify, so no password works",
				 VIEW_FMT(address)),
		   "set a new password: %s passwd %.*s", called(), VIEW_FMT(address));
}

/* True if it reported a finding. */
static bool check_record(struct health *h, enum directory_table t, size_t index)
{
	const struct record *r = directory_record(h->directory, t, index);
	const size_t before = h->n;

	if (t == DIRECTORY_DOMAINS) {
		check_alias_domain(h, r);
		check_archive(h, r);
	}
	if (t != DIRECTORY_DOMAINS)
		health_check_people(h, t, r);
	if (t != DIRECTORY_ALIASES)
		check_quota(h, r, t == DIRECTORY_DOMAINS ? "domain" : "user");
	else if (h->n == before)
		check_alias(h, r);
	if (t == DIRECTORY_USERS) {
		check_rename(h, r);
		check_absence(h, r);
		check_password(h, r);
	}
	return h->n > before;
}

static void check_all(struct health *h, struct health_directory_cache *out)
{
	static const enum directory_table tables[] = { DIRECTORY_ALIASES, DIRECTORY_DOMAINS, DIRECTORY_USERS };

	out->commit = *directory_commit(h->directory);
	out->n = 0;
	for (size_t t = 0; t < sizeof(tables) / sizeof(tables[0]); t++)
		for (size_t i = 0; i < directory_count(h->directory, tables[t]); i++) {
			if (!check_record(h, tables[t], i))
				continue;
			out->faulty = mem_grow(out->faulty, out->n + 1, sizeof(out->faulty[0]));
			out->faulty[out->n++] = (struct faulty_record){ tables[t], i };
		}
}

void health_check_directory(struct health *h)
{
	struct health_monitor *monitor = h->host->health;
	struct health_directory_cache *c =
		monitor ? health_monitor_directory(monitor) : health_directory_cache_create();

	pthread_mutex_lock(&c->lock);
	if (oid_equal(&c->commit, directory_commit(h->directory)))
		for (size_t i = 0; i < c->n; i++)
			(void)check_record(h, c->faulty[i].table, c->faulty[i].index);
	else
		check_all(h, c);
	pthread_mutex_unlock(&c->lock);
	if (!monitor)
		health_directory_cache_destroy(&c);
}
