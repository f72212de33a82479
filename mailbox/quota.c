#include "mailbox/quota.h"

#include "lib/base/units.h"
#include "mailbox/directory_apply.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/placement.h"
#include "mailbox/users/room_policy.h"
#include "mailbox/users/sent_policy.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

#define NONE    "none"
#define DEFAULT "default"

/* Looking up. ------------------------------------------------------------------------------------------------------ */

bool quota_line(const struct record *r, const char *key, uint64_t *out)
{
	struct view value = record_value(r, key);

	if (view_equal(value, VIEW(NONE)))
		*out = QUOTA_NONE;
	else if (!view_decimal(value, QUOTA_NONE - 1, out))
		return false;
	return true;
}

static uint64_t limit_of(const struct record *user, const struct record *domain, const char *key)
{
	uint64_t limit = QUOTA_NONE;

	if (!user || !quota_line(user, key, &limit))
		(void)(domain && quota_line(domain, key, &limit));
	return limit;
}

struct quota directory_quota(const struct directory *d, struct view user)
{
	const struct record *own = directory_find(d, DIRECTORY_USERS, user);
	const struct record *domain = user_domain(d, user);

	return (struct quota){ .octets = limit_of(own, domain, QUOTA_STORAGE_KEY),
			       .messages = limit_of(own, domain, QUOTA_MESSAGES_KEY) };
}

bool quota_is_set(const struct quota *limit)
{
	return limit->octets != QUOTA_NONE || limit->messages != QUOTA_NONE;
}

/* Usage. ----------------------------------------------------------------------------------------------------------- */

/* Continues after FAIL_AGAIN, so that the source can record as many missing objects as possible. */
enum fail home_used(struct home *h, struct source *s, struct quota *out, struct failure *why)
{
	struct quota used = { 0 };
	enum fail worst = FAIL_NONE;

	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS); i++) {
		struct mailbox *m;
		enum fail f = home_mailbox(h, s, i, &m, why);

		if (f == FAIL_NONE) {
			used.octets += mailbox_info(m)->octets;
			used.messages += mailbox_info(m)->messages;
			continue;
		}
		if (f != FAIL_AGAIN || s->n_missing == MISSING_MAX)
			return f;
		worst = f;
	}
	if (worst == FAIL_NONE)
		*out = used;
	return worst;
}

enum fail quota_usage_read(struct quota limit, struct home *h, struct source *s, struct quota_usage *out,
			   struct failure *why)
{
	struct quota used = { 0 };
	enum fail f = quota_is_set(&limit) ? home_used(h, s, &used, why) : FAIL_NONE;

	if (f == FAIL_NONE)
		*out = (struct quota_usage){ limit, used };
	return f;
}

/* Admission. ------------------------------------------------------------------------------------------------------- */

static uint64_t limit_for(uint64_t limit, enum special_use into)
{
	if ((into != SPECIAL_DRAFTS && into != SPECIAL_SENT) || limit > QUOTA_NONE / 2)
		return limit;
	return limit + limit / 100 * QUOTA_GRACE_PERCENT + limit % 100 * QUOTA_GRACE_PERCENT / 100;
}

void quota_release(struct quota_usage *usage, struct quota freed)
{
	usage->used.octets -= freed.octets < usage->used.octets ? freed.octets : usage->used.octets;
	usage->used.messages -= freed.messages < usage->used.messages ? freed.messages : usage->used.messages;
}

/* Saturates: `adds` may be any SIZE that a client announces. */
static uint64_t sum(uint64_t used, uint64_t adds)
{
	return adds > QUOTA_NONE - used ? QUOTA_NONE : used + adds;
}

static enum fail refuse_storage(const struct quota_usage *usage, uint64_t adds, struct failure *why)
{
	return fail_with(why, FAIL_FULL, "over quota: %s of %s used, cannot add %s more",
			 units_size(usage->used.octets).s, units_size(usage->limit.octets).s, units_size(adds).s);
}

enum fail quota_admit(struct quota_usage *usage, const struct quota_change *change, struct failure *why)
{
	const struct quota after = {
		.octets = sum(usage->used.octets, change->adds.octets),
		.messages = sum(usage->used.messages, change->adds.messages),
	};

	if (change->adds.messages > 0 && after.octets > limit_for(usage->limit.octets, change->into))
		return refuse_storage(usage, change->adds.octets, why);
	if (change->adds.messages > 0 && after.messages > limit_for(usage->limit.messages, change->into))
		return fail_with(why, FAIL_FULL, "over quota: %llu of %llu messages used, cannot add %llu more",
				 (unsigned long long)usage->used.messages, (unsigned long long)usage->limit.messages,
				 (unsigned long long)change->adds.messages);
	usage->used = after;
	return FAIL_NONE;
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

uint64_t quota_share(uint64_t limit, unsigned percent)
{
	return limit - limit / 100 * (100 - percent) - limit % 100 * (100 - percent) / 100;
}

static bool is_used(uint64_t limit, uint64_t used, unsigned percent)
{
	return limit != QUOTA_NONE && used >= quota_share(limit, percent);
}

bool quota_is_used(const struct quota *limit, const struct quota *used, unsigned percent)
{
	return is_used(limit->octets, used->octets, percent) || is_used(limit->messages, used->messages, percent);
}

/* Changing. -------------------------------------------------------------------------------------------------------- */

/* Returns `r` with one limit changed as the op says; consumes the reference.  NULL, also as `r`: the record is full. */
static struct record *with_limit(struct directory_apply *a, struct record *r, const char *key, struct view value)
{
	struct view was = r ? record_value(r, key) : VIEW_NONE;
	struct record *next;

	if (!r || value.len == 0 || (was.len == 0 && view_equal(value, VIEW(DEFAULT))))
		return r;
	next = view_equal(value, VIEW(DEFAULT)) ? record_without(r, key, was) : record_with(r, key, value, a->stamp);
	record_unref(&r);
	buf_printf(&a->subject, " %s %.*s", key, VIEW_FMT(value));
	return next;
}

static enum fail check_limit(struct view value, const char *what, struct failure *why)
{
	uint64_t n;

	if (value.len == 0 || view_equal(value, VIEW(NONE)) || view_equal(value, VIEW(DEFAULT)) ||
	    (view_decimal(value, QUOTA_NONE - 1, &n) && n > 0))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "%.*s is not a valid limit for %s", VIEW_FMT(value), what);
}

static enum fail set_limits(struct directory_apply *a, const struct record *was, struct failure *why)
{
	const struct directory_op *op = a->op;
	enum fail f = check_limit(op->quota_storage, "the size of mail", why);
	struct record *next;

	if (f == FAIL_NONE)
		f = check_limit(op->quota_messages, "the number of messages", why);
	if (f != FAIL_NONE)
		return f;
	next = with_limit(a, record_ref((struct record *)was), QUOTA_STORAGE_KEY, op->quota_storage);
	next = with_limit(a, next, QUOTA_MESSAGES_KEY, op->quota_messages);
	next = with_limit(a, next, ROOM_POLICY_KEY, op->make_room);
	next = with_limit(a, next, SENT_POLICY_KEY, op->sent_copy);
	next = with_limit(a, next, SEAL_DOMAIN_KEY, op->seal);
	next = with_limit(a, next, HOLDERS_KEY, op->holders);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "the record of %.*s is full", VIEW_FMT(a->name.whole));
	directory_put(a->next, a->table, next);
	return directory_set_lines(a, a->name.whole, why);
}

enum fail directory_user_set(struct directory_apply *a, struct failure *why)
{
	struct record *user;
	enum fail f = directory_find_user(a, &user, why);

	if (f != FAIL_NONE)
		return f;
	buf_printf(&a->subject, "user set %.*s", VIEW_FMT(a->name.whole));
	return set_limits(a, user, why);
}

enum fail directory_domain_set(struct directory_apply *a, struct failure *why)
{
	enum fail f = directory_read_domain(a, why);
	const struct record *domain;

	if (f != FAIL_NONE)
		return f;
	domain = directory_find(a->next, DIRECTORY_DOMAINS, a->name.whole);
	if (!domain)
		return fail_with(why, FAIL_NOTFOUND, "%.*s is not a local domain", VIEW_FMT(a->name.whole));
	buf_printf(&a->subject, "domain set %.*s", VIEW_FMT(a->name.whole));
	f = set_limits(a, domain, why);
	if (f == FAIL_NONE && a->op->old_server)
		f = directory_set_old_server(a, why);
	return f == FAIL_NONE ? directory_set_alias_of(a, why) : f;
}
