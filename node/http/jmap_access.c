#include "node/http/jmap_access.h"

#include "mailbox/directory_index.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/shared_mailbox.h"
#include "node/http/jmap_accounts.h"
#include "node/login/unlock.h"
#include "node/requests.h"
#include "node/sharing.h"

#include "lib/base/banned.h"

#define READING_RIGHTS (ACL_LOOKUP | ACL_READ | ACL_POST) /* these change nothing */

/* Listing. --------------------------------------------------------------------------------------------------------- */

struct listing {
	struct node *node;
	const struct directory *directory;
	struct view user;
	bool has_delegations;
	struct jmap_accounts *accounts;
};

static bool is_here(const struct listing *l, struct view owner)
{
	struct directory_user known;

	return directory_user(l->directory, owner, &known) && directory_holds(l->directory, &l->node->id, owner);
}

static bool is_delegated(const struct listing *l, struct view owner)
{
	return l->has_delegations && directory_may_open(l->directory, owner, l->user);
}

static void add_sharer(void *ctx, struct view owner, unsigned rights)
{
	struct listing *l = ctx;

	if (is_here(l, owner) && !is_delegated(l, owner))
		jmap_accounts_add(l->accounts, owner, JMAP_GUEST, !(rights & ~(unsigned)READING_RIGHTS));
}

/* Delegation is not transitive: a delegate who logs in as USER*WHO does not get USER's delegations. */
static void list_accounts(struct node *n, struct view user, struct view person, bool is_restricted,
			  struct jmap_accounts *out)
{
	struct directory *d = node_directory(n);
	struct listing l = { n, d, user, view_equal(user, person) && !is_restricted, out };
	struct directory_user known;
	const struct record *owner;

	jmap_accounts_init(out, user);
	for (size_t at = 0; (owner = directory_next_user_with_delegate(d, user, &at));)
		if (is_here(&l, owner->name) && is_delegated(&l, owner->name))
			jmap_accounts_add(out, owner->name, JMAP_DELEGATE, false);
	if (!is_restricted && directory_user(d, user, &known))
		sharing_each_owner(n->sharing, &(struct acl_person){ known.name, known.created }, add_sharer, &l);
	for (struct jmap_account *a = out->at; a < out->at + out->n; a++) {
		a->address = arena_copy(&out->arena, directory_address(d, a->owner));
		a->is_member = a->access == JMAP_DELEGATE && directory_is_shared_mailbox(d, a->owner);
	}
	jmap_accounts_complete(out);
	directory_unref(&d);
}

void jmap_access_list(struct node *n, struct view user, struct view person, struct jmap_accounts *out)
{
	list_accounts(n, user, person, false, out);
}

static void login_list(struct jmap_login *login, struct jmap_accounts *out)
{
	list_accounts(((struct jmap_node_login *)login)->node, login->user, login->person, login->is_restricted, out);
}

/* Opening. --------------------------------------------------------------------------------------------------------- */

static const struct jmap_account *find_id(const struct jmap_accounts *all, struct view id)
{
	for (size_t i = 0; i < all->n; i++)
		if (view_equal(view_str(all->at[i].id), id))
			return &all->at[i];
	return NULL;
}

static struct jmap_host *take(struct jmap_node_login *l, const struct jmap_account *account,
			      const struct directory_user *user)
{
	const struct acl_person guest = { user->name, user->created };
	struct jmap_host *h =
		jmap_desk_take(l->node->jmap, account->owner, account->access == JMAP_GUEST ? &guest : NULL,
			       account->access == JMAP_OWNER ? l->keys : NULL);

	h->login = &l->login;
	h->address = l->address;
	h->memory = l->login.memory;
	return h;
}

static enum fail no_such_account(const struct node *n, const struct directory *d, struct failure *why)
{
	if (directory_is_limited(d, &n->id))
		return fail_with(why, FAIL_NOTFOUND,
				 "this node holds only some users' mail; open shared mailboxes on a server");
	return fail_with(why, FAIL_NOTFOUND, "there is no such account, or it is no longer shared with you");
}

/* The user's own account does not wait for the index of shares. */
static enum fail login_open(struct jmap_login *login, struct view id, struct jmap_account *account,
			    struct jmap_host **out, struct failure *why)
{
	struct jmap_node_login *l = (struct jmap_node_login *)login;
	struct directory *d = node_directory(l->node);
	const struct jmap_account *found;
	struct directory_user user;
	struct jmap_accounts all;
	enum fail f = FAIL_NONE;

	jmap_accounts_init(&all, login->user);
	if (!find_id(&all, id)) {
		jmap_accounts_finish(&all);
		sharing_wait(l->node->sharing);
		login_list(login, &all);
	}
	found = find_id(&all, id);
	if (found && found->access != JMAP_OWNER && unlock_is_needed(l->node, found->owner)) {
		f = fail_with(why, FAIL_NOTFOUND, "this account is sealed: only its owner can read it");
	} else if (found && directory_user(d, login->user, &user)) {
		*out = take(l, found, &user);
		*account = *found;
		account->owner = (*out)->user;
		account->address = VIEW_NONE;
	} else {
		f = no_such_account(l->node, d, why);
	}
	jmap_accounts_finish(&all);
	directory_unref(&d);
	return f;
}

static void login_close(struct jmap_login *login, struct jmap_host *h)
{
	h->login = NULL;
	h->memory = NULL;
	jmap_desk_give_back(((struct jmap_node_login *)login)->node->jmap, h);
}

enum fail jmap_access_begin(struct jmap_node_login *l, struct failure *why)
{
	struct conf *conf = node_conf(l->node);

	l->login.message_max = conf->message_max;
	conf_unref(&conf);
	l->login.list = login_list;
	l->login.open = login_open;
	l->login.close = login_close;
	return limiter_acquire(l->node->requests->limiters[REQUEST_JMAP], l->login.user, why);
}

void jmap_access_end(struct jmap_node_login *l)
{
	limiter_release(l->node->requests->limiters[REQUEST_JMAP], l->login.user);
}
