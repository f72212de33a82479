#include "services/system/bulk_quota.h"

#include "lib/base/progname.h"
#include "mailbox/users/room_policy.h"
#include "replicate/cluster/user_address.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define SHOWN_MAX 60u /* bytes of a mailbox name in an error */

/* An account that has no state on this node yet is empty. */
static enum fail read_usage(struct node_host *host, struct view user, const struct home *earlier, struct view name,
			    struct quota_usage *usage, enum special_use *into, struct failure *why)
{
	struct node_host_source source;
	struct home *home = NULL;
	struct mailbox *mailbox;
	char *user_name = mem_str(user);
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = node_host_head(host, user_name, ref, &head, why);

	if (f == FAIL_NONE)
		f = home_load_after(node_host_source(&source, host), &head, earlier, &home, why);
	if (f == FAIL_NONE)
		f = quota_usage_read(usage->limit, home, &source.source, usage, why);
	if (f == FAIL_NONE)
		f = home_find(home, &source.source, name, &mailbox, why);
	if (f == FAIL_NONE)
		*into = mailbox_info(mailbox)->special_use;
	home_unref(&home);
	mem_free(user_name);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

enum fail bulk_quota_check(struct node_host *host, struct view user, const struct home *earlier, struct view mailbox,
			   struct quota adds, struct failure *note, struct failure *why)
{
	struct directory *d = host->directory(host);
	struct quota_usage usage = { .limit = directory_quota(d, user) };
	const bool makes_room = directory_room_policy(d, user).is_on;
	struct quota_change change = { .adds = adds };
	const struct user_address address = user_address(host, user);
	struct failure over;
	enum fail f;

	directory_unref(&d);
	*note = (struct failure){};
	if (!quota_is_set(&usage.limit))
		return FAIL_NONE;
	f = read_usage(host, user, earlier, mailbox, &usage, &change.into, why);
	if (f != FAIL_NONE)
		return f;
	if (quota_admit(&usage, &change, &over) == FAIL_NONE) {
		if (makes_room && adds.messages > 0 && quota_is_used(&usage.limit, &usage.used, QUOTA_WARN_PERCENT))
			(void)fail_with(
				note, FAIL_NONE,
				"the account is near its quota, so this or older mail may be deleted to make room; "
				"to stop that: %s make-room off %s",
				called(), address.s);
		return FAIL_NONE;
	}
	return fail_with(why, FAIL_FULL,
			 "%s in %.*s; delete mail or raise the limit (%s user set %.*s), then try again", over.text,
			 VIEW_FMT(view_head(mailbox, SHOWN_MAX)), called(), VIEW_FMT(view_str(address.s)));
}
