#include "admin/typos.h"

#include "lib/base/domain.h"
#include "lib/base/network.h"
#include "lib/base/suggest.h"
#include "lib/base/user_input.h"
#include "mailbox/alias_rule.h"

#include "lib/base/banned.h"

#define SHOWN_MAX 100u /* bytes of an argument in an error */

static bool contains(struct view text, const char *part)
{
	return view_search(text, 0, view_str(part)) != SIZE_MAX;
}

/* Returns the fix for a common mistake in `text`, or NULL if there is none. */
static const char *find_fix(struct view text)
{
	if (view_starts(text, VIEW("\"")) && !contains(text, "<")) /* a quoted local part may contain anything */
		return NULL;
	if (contains(text, "<") || contains(text, ">"))
		return "give the address alone, without a name and without < >";
	if (contains(text, ",") || contains(text, ";"))
		return "leave out commas and semicolons; each argument is one address or domain";
	if (view_starts_nocase(text, VIEW("mailto:")) || contains(text, "://"))
		return "leave out the scheme, such as mailto: or https://";
	if (contains(text, " "))
		return "leave out the spaces; each argument is one address or domain";
	if (text.len > 1 && text.at[text.len - 1] == '.')
		return "leave out the final dot";
	return NULL;
}

enum fail typos_check_form(struct view typed, struct failure *why)
{
	const struct view text = typed_trim(typed);
	const char *fix = find_fix(text);

	if (!fix)
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "'%.*s' is not a mail address or the name of a domain: %s",
			 VIEW_FMT(view_head(text, SHOWN_MAX)), fix);
}

enum fail typos_check_host(struct view host, struct failure *why)
{
	struct network ip;

	if (view_equal(host, VIEW("0.0.0.0")) || view_equal(host, VIEW("::")))
		return fail_with(
			why, FAIL_REFUSED,
			"%.*s is an address to listen on, not to connect to; give the host's name or its own address",
			VIEW_FMT(host));
	if (domain_is_numeric(host) && !network_read(host, &ip))
		return fail_with(why, FAIL_REFUSED,
				 "%.*s is not a host name or IP address; give HOST:PORT, such as mail.example.net:587",
				 VIEW_FMT(view_head(host, SHOWN_MAX)));
	return FAIL_NONE;
}

static const char *compose(struct view local, struct view domain, struct arena *arena)
{
	const char *address;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%.*s@%.*s", VIEW_FMT(local), VIEW_FMT(domain));
	address = arena_str(arena, buf_view(&b));
	buf_finish(&b);
	return address;
}

static void look_at_names(struct near *near, const struct directory *d, enum directory_table t, struct view domain,
			  struct arena *arena)
{
	for (size_t i = 0; i < directory_count(d, t); i++) {
		struct view rest = directory_record_address(d, directory_record(d, t, i));
		const struct view local = view_cut(&rest, '@');

		if (local.len > 0 && view_equal(rest, domain))
			near_look(near, arena_str(arena, local));
	}
}

const char *typos_similar_name(const struct directory *d, struct view address, struct arena *arena)
{
	struct near near = { 0 };
	struct address a;

	if (directory_read_address(d, address, arena, &a, NULL) != FAIL_NONE)
		return NULL;
	near.typed = address_base(a.local);
	look_at_names(&near, d, DIRECTORY_USERS, a.domain, arena);
	look_at_names(&near, d, DIRECTORY_ALIASES, a.domain, arena);
	return near.is_near && near.distance > 0 ? compose(view_str(near.word), a.domain, arena) : NULL;
}

/* Returns the same address in a local domain that is one keystroke away from its own, or NULL. */
static const char *typos_in_our_domain(const struct directory *d, struct view address, struct arena *arena)
{
	struct near near = { 0 };
	struct address a;

	if (directory_read_address(d, address, arena, &a, NULL) != FAIL_NONE)
		return NULL;
	near.typed = a.domain;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		near_look(&near, arena_str(arena, directory_record(d, DIRECTORY_DOMAINS, i)->name));
	return near.word && near.distance == 1 ? compose(a.local, view_str(near.word), arena) : NULL;
}

enum fail typos_check_outside(const struct directory *d, struct view address, struct arena *arena, struct failure *why)
{
	const char *meant = typos_in_our_domain(d, address, arena);
	const enum directory_match match = meant ? directory_match(d, view_str(meant)) : DIRECTORY_MATCH_NONE;

	if (directory_match(d, address) != DIRECTORY_MATCH_OUTSIDE ||
	    (match != DIRECTORY_MATCH_USER && match != DIRECTORY_MATCH_ALIAS))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "%.*s is not in a local domain, so mail would be forwarded; did you mean %s?",
			 VIEW_FMT(address), meant);
}

static void suggest(const struct directory *d, const struct directory_op *op, struct failure *why)
{
	const bool is_new = op->kind == DIRECTORY_USER_ADD || op->kind == DIRECTORY_ALIAS_ADD;
	const enum directory_match match = directory_match(d, op->name);
	const char *meant = NULL;
	struct arena arena;

	arena_init(&arena);
	if (match == DIRECTORY_MATCH_OUTSIDE)
		meant = typos_in_our_domain(d, op->name, &arena);
	else if (!is_new && (match == DIRECTORY_MATCH_NONE || match == DIRECTORY_MATCH_CATCH_ALL))
		meant = typos_similar_name(d, op->name, &arena);
	if (meant) {
		const struct failure first = *why;

		(void)fail_with(why, first.class, "%s; did you mean %s?", first.text, meant);
	}
	arena_finish(&arena);
}

void typos_explain(const struct directory *d, const struct directory_op *op, struct failure *why)
{
	const bool is_device = op->kind == DIRECTORY_DEVICE_ADD || op->kind == DIRECTORY_DEVICE_REMOVE;
	const bool is_node = op->kind >= DIRECTORY_NODE_FOUND && op->kind <= DIRECTORY_NODE_ADDRESS;
	enum fail f = FAIL_NONE;

	if (is_node || op->kind == DIRECTORY_BATCH || (why->class != FAIL_REFUSED && why->class != FAIL_NOTFOUND))
		return;
	if (!is_device)
		f = typos_check_form(op->name, why);
	if (f == FAIL_NONE)
		f = typos_check_form(op->from, why);
	for (unsigned i = 0; f == FAIL_NONE && i < op->n_targets; i++)
		if (alias_action_of(op->targets[i]) == ALIAS_DELIVERS)
			f = typos_check_form(op->targets[i], why);
	if (f == FAIL_NONE && !is_device && why->class == FAIL_NOTFOUND)
		suggest(d, op, why);
}
