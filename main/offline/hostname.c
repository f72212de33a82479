#include "main/offline/hostname.h"

#include <ctype.h>
#include <limits.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/domain.h"
#include "lib/base/progname.h"
#include "replicate/cluster/token.h"

#include "lib/base/banned.h"

#define TYPED_MAX  512 /* bytes in an input line */
#define NUMBER_MAX 9u  /* highest N in a suggested mailN */

/* True if `name` is a valid FQDN outside the private-use domains (RFC 6761, RFC 6762, RFC 8375). */
static bool is_public(struct view name)
{
	static const char *const inside[] = { "localhost", "localdomain", "local", "internal", "lan", "home.arpa" };

	if (view_find(name, 0, '.') == name.len || !domain_is_valid(name) || !view_is_ascii(name))
		return false;
	for (size_t i = 0; i < sizeof(inside) / sizeof(inside[0]); i++)
		if (domain_is_within(name, view_str(inside[i])))
			return false;
	return true;
}

/* Returns the host name, or its canonical name from /etc/hosts or the DNS, as `hostname --fqdn` does.  NULL: neither is
 * public. */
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

/* Prompts once.  An empty line or end of input accepts `offer`; without an offer, the prompt shows `example`. */
static enum fail ask(const char *offer, const char *example, struct arena *arena, const char **out, struct failure *why)
{
	char line[TYPED_MAX];
	struct view typed;

	if (offer)
		(void)fprintf(stderr, "Fully qualified host name of this node [%s]: ", offer);
	else
		(void)fprintf(stderr, "Fully qualified host name of this node, such as %s: ", example);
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
		return fail_with(why, FAIL_REFUSED, "no name was given; add one, such as: --name %s", example);
	if (!is_public(typed))
		return fail_with(why, FAIL_REFUSED, "'%.*s' is not a public host name; give a name such as %s",
				 VIEW_FMT(typed), offer ? offer : example);
	*out = arena_str(arena, typed);
	return FAIL_NONE;
}

/* Prompts on a terminal; without a terminal uses `own`, this host's public name, and fails if that is NULL. */
static enum fail choose(const char *own, const char *offer, const char *example, struct arena *arena, const char **out,
			struct failure *why)
{
	if (isatty(STDIN_FILENO))
		return ask(offer, example, arena, out, why);
	if (!own)
		return fail_with(
			why, FAIL_REFUSED,
			"this node has no fully qualified host name. Choose a name, publish an A record for it, and "
			"add: --name %s",
			offer ? offer : example);
	*out = own;
	return FAIL_NONE;
}

enum fail hostname_choose(const char *domain, struct arena *arena, const char **out, struct failure *why)
{
	const char *own = own_name(arena), *offer = own;
	char usual[TYPED_MAX];

	if (own && domain_is_within(view_str(own), view_str(domain))) {
		*out = own;
		return FAIL_NONE;
	}
	if ((size_t)snprintf(usual, sizeof(usual), "mail.%s", domain) < sizeof(usual))
		offer = usual;
	return choose(own, offer, "mail.example.org", arena, out, why);
}

/* A node that joins a cluster. ------------------------------------------------------------------------------------- */

/* Returns the inviter's public host name from the token.  NULL: it has none, or the token is invalid, which the join
 * reports later. */
static const char *find_inviter(const char *text, struct arena *arena)
{
	char host[HOST_PORT_MAX + 1], port[6];
	struct token token;

	if (token_read(view_str(text), &token, NULL) != FAIL_NONE)
		return NULL;
	host_port_split(&token.addresses[0], host, port);
	if (!is_public(view_str(host)) || isdigit((unsigned char)host[strlen(host) - 1]))
		return NULL;
	return arena_str(arena, view_str(host));
}

static bool has_address(const char *name)
{
	struct addrinfo *found;

	if (getaddrinfo(name, NULL, NULL, &found) != 0)
		return false;
	freeaddrinfo(found);
	return true;
}

/* Returns the first of mail2, mail3 … in `domain` that is not the inviter and does not resolve, or NULL. */
static const char *find_unused(const char *inviter, const char *domain, struct arena *arena)
{
	char name[TYPED_MAX];

	for (unsigned n = 2; n <= NUMBER_MAX; n++) {
		(void)snprintf(name, sizeof(name), "mail%u.%s", n, domain);
		if (strcasecmp(name, inviter) != 0 && !has_address(name))
			return arena_str(arena, view_str(name));
	}
	return NULL;
}

/* Returns `own` if it is in the inviter's domain, else an unused name in that domain, or NULL. */
static const char *offer_beside(const char *inviter, const char *own, struct arena *arena)
{
	const char *above = strchr(inviter, '.') + 1, *domain = strchr(above, '.') ? above : inviter;

	if (own && domain_is_within(view_str(own), view_str(domain)) && strcasecmp(own, inviter) != 0)
		return own;
	return find_unused(inviter, domain, arena);
}

enum fail hostname_choose_for_join(const char *token, struct arena *arena, const char **name, struct failure *why)
{
	const char *inviter = find_inviter(token, arena), *chosen = *name;
	enum fail f = FAIL_NONE;

	if (!chosen) {
		const char *own = own_name(arena);

		f = choose(own, inviter ? offer_beside(inviter, own, arena) : own, "mail2.example.org", arena, &chosen,
			   why);
	}
	if (chosen && inviter && strcasecmp(chosen, inviter) == 0)
		return fail_with(
			why, FAIL_REFUSED,
			"%s is the node that created the token, and each node needs its own name; run this command "
			"again with another name",
			inviter);
	if (f == FAIL_NONE)
		*name = chosen;
	return f;
}
