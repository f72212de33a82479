/* mailbox/users/devices.c - devices that may relay without a login (devices.h), and the ops that add and remove them.
 */
#include "mailbox/users/devices.h"

#include "lib/base/network.h"
#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "mailbox/directory_apply.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

#define DEVICE_LINE_MAX 1000u /* bytes */
#define IPV4_BITS_MIN   8u    /* shortest prefix of a device's network; ours */
#define IPV6_BITS_MIN   32u

/* Looking up. ------------------------------------------------------------------------------------------------------ */

bool device_next(const struct record *user, size_t *at, struct device *out)
{
	while (*at < user->n) {
		const struct record_line *line = &user->lines[(*at)++];
		struct view rest = line->value;
		uint64_t seconds;

		if (!view_equal(line->key, VIEW(DEVICE_KEY)) ||
		    !view_decimal(view_cut(&rest, ' '), INT64_MAX, &seconds))
			continue;
		out->created = (int64_t)seconds;
		out->network = view_cut(&rest, ' ');
		out->from = view_cut(&rest, ' ');
		out->name = rest;
		return true;
	}
	return false;
}

/* Finds the first user that the address resolves to. */
static bool find_user(const struct directory *d, struct view address, struct arena *arena, struct view *user)
{
	struct directory_targets targets;
	unsigned i = 0;

	if (directory_resolve(d, address, arena, &targets, NULL) != FAIL_NONE)
		return false;
	while (i < targets.n && migration_target_user(&targets.at[i]).len == 0)
		i++;
	if (i == targets.n)
		return false;
	*user = arena_copy(arena, migration_target_user(&targets.at[i]));
	return true;
}

/* Returns the address in canonical form.  FAIL_REFUSED: it is invalid. */
static enum fail complete(const struct directory *d, struct view address, struct arena *arena, struct view *out,
			  struct failure *why)
{
	struct address a;
	enum fail f = address_read(address, arena, &a, why);

	if (f != FAIL_NONE)
		return f;
	(void)directory_complete(d, arena, &a);
	*out = a.whole;
	return FAIL_NONE;
}

enum fail directory_device(const struct directory *d, struct view client, bool is_shared, struct view as,
			   struct arena *arena, struct view *user, struct view *sends_as, struct failure *why)
{
	struct view whole = as, from = VIEW_NONE;
	struct network at, network;
	const struct record *r;
	struct device device;

	if (!network_read(client, &at))
		return fail_with(why, FAIL_NOTFOUND, "a device needs an IP address");
	if (as.len > 0 && complete(d, as, arena, &whole, NULL) != FAIL_NONE)
		whole = as;
	for (size_t i = 0; (r = directory_next_user_with(d, DEVICE_KEY, &i));) {
		for (size_t line = 0; !user_has_left(r) && device_next(r, &line, &device);) {
			if (!network_read(device.network, &network) || !network_overlaps(&network, &at) ||
			    (is_shared && network.bits < at.bits))
				continue;
			from = device.from;
			if ((as.len > 0 && !view_equal(from, whole)) || !directory_resolves_to(d, from, r->name))
				continue;
			*user = arena_copy(arena, r->name);
			*sends_as = arena_copy(arena, from);
			return FAIL_NONE;
		}
	}
	if (from.len == 0)
		return fail_with(why, FAIL_NOTFOUND, "no device is registered for this address");
	return fail_with(why, FAIL_REFUSED, "you cannot send as %.*s; a device at your address can send as %.*s",
			 VIEW_FMT(view_head(as, DEVICE_NAME_MAX)), VIEW_FMT(view_head(from, DEVICE_NAME_MAX)));
}

/* Ops. ------------------------------------------------------------------------------------------------------------- */

/* Rejects networks that are too wide, and loopback, which would admit every local program. */
static enum fail check_network(struct view text, struct network *out, struct failure *why)
{
	unsigned least;

	if (!network_read(text, out))
		return fail_with(why, FAIL_REFUSED,
				 "'%.*s' is not an IP address; give an address such as 10.0.0.7, or a network such "
				 "as 10.0.0.0/24",
				 VIEW_FMT(text));
	least = network_is_ipv4(out) ? NETWORK_IPV4_BITS + IPV4_BITS_MIN : IPV6_BITS_MIN;
	if (out->bits < least)
		return fail_with(
			why, FAIL_REFUSED,
			"%.*s is too wide: untrusted clients could relay from it; give the address of the device",
			VIEW_FMT(text));
	if (network_has_loopback(out))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s is this node itself, so any local program could relay; use an app password "
				 "instead: %s app-password add",
				 VIEW_FMT(text), called());
	return FAIL_NONE;
}

/* Returns the sender address in canonical form, and the user that it resolves to. */
static enum fail check_from(struct directory_apply *a, struct view *from, struct view *user, struct failure *why)
{
	enum fail f = complete(a->next, a->op->from, &a->arena, from, why);

	if (f != FAIL_NONE)
		return f;
	if (!record_may_hold(*from) || view_find(*from, 0, ' ') < from->len ||
	    !find_user(a->next, *from, &a->arena, user))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s does not resolve to a local user who would receive replies; to add an alias: "
				 "%s alias add %.*s USER",
				 VIEW_FMT(*from), called(), VIEW_FMT(*from));
	return FAIL_NONE;
}

static void say(struct directory_apply *a, const char *what, struct view name)
{
	buf_puts(&a->subject, what);
	buf_put(&a->subject, name);
}

/* Removes all of the user's devices with this name: two nodes may each have added one. */
static bool remove_from(struct directory_apply *a, const struct record *user, struct view name)
{
	struct record *next = NULL;
	struct device device;

	for (size_t at = 0; device_next(user, &at, &device);) {
		struct record *before = next;

		if (!view_equal(device.name, name))
			continue;
		next = record_without(before ? before : user, DEVICE_KEY, user->lines[at - 1].value);
		record_unref(&before);
	}
	if (next)
		directory_put(a->next, DIRECTORY_USERS, next);
	return next != NULL;
}

static bool is_taken(const struct directory *d, struct view name)
{
	const struct record *user;
	struct device device;

	for (size_t i = 0; (user = directory_next_user_with(d, DEVICE_KEY, &i));)
		for (size_t at = 0; device_next(user, &at, &device);)
			if (view_equal(device.name, name))
				return true;
	return false;
}

static enum fail refuse_same_name(struct view name, struct failure *why)
{
	struct buf quoted;
	enum fail f;

	buf_init(&quoted, SIZE_MAX);
	called_put_quoted(&quoted, name);
	f = fail_with(why, FAIL_EXISTS, "device '%.*s' already exists; to remove it: %s device remove %.*s",
		      VIEW_FMT(name), called(), VIEW_FMT(buf_view(&quoted)));
	buf_finish(&quoted);
	return f;
}

static enum fail check_name(const struct directory_apply *a, struct view name, struct failure *why)
{
	if (name.len > DEVICE_NAME_MAX || !record_may_hold(name))
		return fail_with(why, FAIL_REFUSED, "the name of a device must be 1 to %u bytes of UTF-8",
				 DEVICE_NAME_MAX);
	if (is_taken(a->next, name))
		return refuse_same_name(name, why);
	return FAIL_NONE;
}

/* Returns `user` with the device added; NULL: the record is full. */
static struct record *with_device(const struct directory_apply *a, const struct record *user,
				  const struct network *network, struct view from, struct view name)
{
	struct record *next;
	struct buf value;

	buf_init(&value, DEVICE_LINE_MAX);
	buf_decimal(&value, (uint64_t)a->op->time);
	buf_putc(&value, ' ');
	network_put(&value, network);
	buf_putc(&value, ' ');
	buf_put(&value, from);
	buf_putc(&value, ' ');
	buf_put(&value, name);
	next = record_with(user, DEVICE_KEY, buf_view(&value), a->stamp);
	buf_finish(&value);
	return next;
}

enum fail directory_device_add(struct directory_apply *a, struct failure *why)
{
	struct view name = typed_trim(a->op->name), from = VIEW_NONE, user = VIEW_NONE;
	struct network network;
	struct record *next;
	enum fail f = check_name(a, name, why);

	if (f == FAIL_NONE)
		f = check_network(a->op->network, &network, why);
	if (f == FAIL_NONE)
		f = check_from(a, &from, &user, why);
	if (f != FAIL_NONE)
		return f;
	next = with_device(a, directory_find(a->next, DIRECTORY_USERS, user), &network, from, name);
	if (!next)
		return fail_with(why, FAIL_REFUSED, "cannot add another device of %.*s: the user's record is full",
				 VIEW_FMT(user));
	directory_put(a->next, DIRECTORY_USERS, next);
	say(a, "device add ", name);
	return FAIL_NONE;
}

enum fail directory_device_remove(struct directory_apply *a, struct failure *why)
{
	struct view name = typed_trim(a->op->name);
	struct directory *before = directory_copy(a->next); /* a removal changes the index */
	const struct record *user;
	bool found = false;

	for (size_t i = 0; (user = directory_next_user_with(before, DEVICE_KEY, &i));)
		found |= remove_from(a, user, name);
	directory_unref(&before);
	if (!found)
		return fail_with(why, FAIL_NOTFOUND, "there is no device '%.*s'; to list devices: %s device list",
				 VIEW_FMT(name), called());
	say(a, "device remove ", name);
	return FAIL_NONE;
}
