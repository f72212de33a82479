#include "services/system/node_host.h"

#include "lib/base/limits.h"
#include "lib/base/progname.h"
#include "mailbox/system_account.h"
#include "replicate/cluster/user_address.h"

#include "lib/base/banned.h"

struct conf *node_host_conf(struct node_host *host)
{
	struct node_policy policy;

	host->policy(host, &policy);
	return policy.conf;
}

static enum fail read_patiently(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
				struct failure *why)
{
	struct node_host *h = ((struct node_host_source *)s)->host;
	enum fail f = objstore_read(s->store, id, type, out, why);
	struct oid wanted = *id;
	bool came = false;

	if ((f != FAIL_NOTFOUND && f != FAIL_CORRUPT && f != FAIL_LATER) || !h->repair)
		return f;
	h->repair(h, &wanted, &came, 1);
	return came ? objstore_read(s->store, id, type, out, why) : f;
}

struct source *node_host_source(struct node_host_source *s, struct node_host *host)
{
	*s = (struct node_host_source){ { .read = read_patiently, .store = host->store }, host };
	return &s->source;
}

enum fail node_host_check_home(struct node_host *host, struct failure *why)
{
	if (!host->change_home)
		return fail_with(why, FAIL_LATER, "the node must be running for this; start it: %s", called_start());
	return FAIL_NONE;
}

enum fail node_host_change_home(struct node_host *h, struct view user, struct op *op, unsigned *n, struct failure *why)
{
	unsigned unused;

	return (h->change_home ? h->change_home : h->change_home_alone)(h, user, op, n ? n : &unused, why);
}

enum fail node_host_head(struct node_host *host, const char *name, char *ref, struct oid *out, struct failure *why)
{
	struct directory_user user;
	struct directory *d;
	bool is_user;

	if (strlen(name) > USER_NAME_MAX || view_equal(view_str(name), CLUSTER_HOME))
		return fail_with(why, FAIL_REFUSED, "this is not the name of a user");
	d = host->directory(host);
	is_user = directory_user(d, view_str(name), &user);
	home_ref_name(is_user ? user.name : view_str(name), ref);
	directory_unref(&d);
	if (objstore_ref(host->store, ref, out))
		return FAIL_NONE;
	if (is_user || host->damage)
		return fail_with(why, FAIL_NOTFOUND, "%s has no mail here", user_address(host, view_str(name)).s);
	return fail_with(why, FAIL_NOTFOUND, "there is no user %s; to see all: %s user list",
			 user_address(host, view_str(name)).s, called());
}
