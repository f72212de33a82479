#include "local/machine_name.h"

#include <limits.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/called.h"
#include "base/domain.h"

#include "base/banned.h"

#define TYPED_MAX 512 /* octets of a line */

/* Is that the domain, or below it? */
static bool is_below(struct view name, struct view domain)
{
	struct view end = view_from(name, name.len > domain.len ? name.len - domain.len : 0);

	return domain.len > 0 && view_equal_nocase(end, domain) &&
	       (name.len == domain.len || name.at[name.len - domain.len - 1] == '.');
}

/* Nobody else knows a machine by names below these (RFC 6761, RFC 6762, RFC 8375). */
static bool is_public(struct view name)
{
	static const char *const inside[] = { "localhost", "localdomain", "local", "internal", "lan", "home.arpa" };

	if (view_find(name, 0, '.') == name.len || !domain_is_valid(name) || !view_is_ascii(name))
		return false;
	for (size_t i = 0; i < sizeof(inside) / sizeof(inside[0]); i++)
		if (is_below(name, view_str(inside[i])))
			return false;
	return true;
}

/* As `hostname --fqdn` does: the host name, or what /etc/hosts or the DNS makes of it. NULL: nothing that others know.
 */
static const char *own_name(struct arena *arena)
{
	const struct addrinfo hints = { .ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM };
	struct addrinfo *found = NULL;
	char name[HOST_NAME_MAX + 1] = "";
	const char *out = NULL;

	if (gethostname(name, sizeof(name) - 1) == 0 && is_public(view_str(name)))
		return arena_str(arena, view_str(name));
	if (name[0] && getaddrinfo(name, NULL, &hints, &found) == 0 && found->ai_canonname &&
	    is_public(view_str(found->ai_canonname)))
		out = arena_str(arena, view_str(found->ai_canonname));
	if (found)
		freeaddrinfo(found);
	return out;
}

/* Asks once. An empty line, or the end of the input, is `offer`. */
static enum fail ask(const char *offer, struct arena *arena, const char **out, struct failure *why)
{
	char line[TYPED_MAX];
	struct view typed;

	(void)fprintf(stderr, "Full name of this machine%s%s%s: ", offer ? " [" : ", such as mail.example.org",
		      offer ? offer : "", offer ? "]" : "");
	if (!fgets(line, sizeof(line), stdin)) {
		line[0] = '\0';
		(void)fputc('\n', stderr);
	}
	typed = view_trim(view_of(line, strcspn(line, "\r\n")));
	if (typed.len > 0 && typed.at[typed.len - 1] == '.')
		typed.len--;
	if (typed.len == 0 && offer)
		typed = view_str(offer);
	if (typed.len == 0)
		return fail_with(why, FAIL_REFUSED, "no name was given; add one: --name mail.example.org");
	if (!is_public(typed))
		return fail_with(why, FAIL_REFUSED,
				 "'%.*s' is no name that other machines know; give one such as mail.example.org",
				 VIEW_FMT(typed));
	*out = arena_str(arena, typed);
	return FAIL_NONE;
}

enum fail machine_find_name(const char *domain, struct arena *arena, const char **out, struct failure *why)
{
	const char *own = own_name(arena), *offer = own;
	char usual[TYPED_MAX];

	if (own && domain && is_below(view_str(own), view_str(domain))) {
		*out = own;
		return FAIL_NONE;
	}
	if (domain && (size_t)snprintf(usual, sizeof(usual), "mail.%s", domain) < sizeof(usual))
		offer = usual;
	if (isatty(STDIN_FILENO))
		return ask(offer, arena, out, why);
	if (!own)
		return fail_with(
			why, FAIL_REFUSED,
			"this machine has no full name yet. Choose one, publish an A record for it, and add: --name %s",
			offer ? offer : "mail.example.org");
	*out = own;
	return FAIL_NONE;
}
