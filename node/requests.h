/* node/requests.h - where requests that may have to wait are run, and how many of them a node admits.
 *
 * Such a request is a resumable job (lib/base/resumable.h): it has a thread only while it computes or reads the disk.
 * Each kind has its own limit, so requests that wait for one service cannot displace those that do not need it. */
#ifndef NODE_REQUESTS_H
#define NODE_REQUESTS_H

#include "lib/base/limiter.h"
#include "lib/base/resumable.h"

#define REQUESTS_INBOUND_MAX              2048u /* messages from other servers under check; ours, as are these: */
#define REQUESTS_SUBMISSIONS_MAX          1024u /* submitted messages at the content filters */
#define REQUESTS_SUBMISSIONS_PER_USER_MAX 512u
#define REQUESTS_HOLDER_MAX               1024u /* deliveries and quota checks at other servers */
#define REQUESTS_HOLDER_PER_SET_MAX       128u
#define REQUESTS_CALLOUTS_MAX             512u /* recipients that wait for an old server's answer */
#define REQUESTS_CALLOUTS_PER_CLIENT_MAX  64u
#define REQUESTS_OLD_LOGINS_MAX           256u /* logins at old servers */
#define REQUESTS_OLD_LOGINS_PER_USER_MAX  16u
#define REQUESTS_TOKENS_MAX               512u  /* access tokens at the identity provider */
#define REQUESTS_LDAP_MAX                 512u  /* passwords at the LDAP server */
#define REQUESTS_JMAP_MAX                 2048u /* JMAP_REQUESTS_MAX per user */
#define REQUESTS_DAV_MAX                  2048u
#define REQUESTS_DAV_PER_USER_MAX         32u   /* a client may ask for all of its calendars at once */
#define REQUESTS_PASSED_HTTP_MAX          2048u /* HTTP requests to and from other nodes, with event streams */
#define REQUESTS_PASSED_HTTP_PER_USER_MAX 64u
#define REQUESTS_COMMANDS_MAX             512u /* local commands from web pages; API_COMMANDS_OF_ONE_MAX per user */
#define REQUESTS_SLOW_MAX                 256u /* web commands that wait for other hosts, or take minutes */
#define REQUESTS_SLOW_PER_USER_MAX        64u
#define REQUESTS_SECRETS_MAX              64u  /* web commands that verify a password; one per user */
#define REQUESTS_URLS_MAX                 512u /* URLAUTH commands and BURL */
#define REQUESTS_URLS_PER_USER_MAX        64u
#define REQUESTS_SSO_MAX                  256u /* steps of single sign-on */
#define REQUESTS_SSO_PER_ADDRESS_MAX      32u
#define REQUESTS_TRANSFERS_MAX            16u /* imports and exports by users: each may hold a message in memory */
#define REQUESTS_TRANSFERS_PER_USER_MAX   2u
#define REQUESTS_CONTROL_MAX              256u /* commands from the command line */
#define REQUESTS_CONTROL_PER_COMMAND_MAX  64u  /* the commands that wait for other hosts cannot take all 256 */

/* Descriptors for calls to filters and the identity provider: libcurl takes a socket and a socket pair for each. */
#define REQUESTS_FILES (3 * (REQUESTS_INBOUND_MAX + REQUESTS_SUBMISSIONS_MAX + REQUESTS_TOKENS_MAX))

enum request_kind {
	REQUEST_INBOUND,       /* no key: connections are limited per address */
	REQUEST_SUBMISSION,    /* key: the user */
	REQUEST_HOLDER,        /* key: the user's holders */
	REQUEST_CALLOUT,       /* key: the client's address */
	REQUEST_OLD_LOGIN,     /* key: the user */
	REQUEST_TOKEN,         /* no key: logins are queued per address (lib/auth/logins.h) */
	REQUEST_LDAP,          /* the same */
	REQUEST_JMAP,          /* key: the user */
	REQUEST_DAV,           /* key: the user */
	REQUEST_PASSED_HTTP,   /* key: the user */
	REQUEST_SSO,           /* key: the client's address */
	REQUEST_COMMAND,       /* key: the user */
	REQUEST_SLOW_COMMAND,  /* key: the user */
	REQUEST_SECRET,        /* key: the user */
	REQUEST_URL,           /* key: the user */
	REQUEST_MAIL_TRANSFER, /* key: the user */
	REQUEST_CONTROL,       /* key: the command's name */
};
#define REQUEST_KINDS (REQUEST_CONTROL + 1u)

struct requests {
	struct resumable_pool *checks; /* of messages and tokens: they wait for the DNS, filters and the provider */
	struct resumable_pool *pages;  /* JMAP, DAV, logins and web commands: they wait for commits, peers and memory */
	struct resumable_pool *slow_commands; /* can start a thread for each, so none queues behind a backup or fsck */
	struct limiter *limiters[REQUEST_KINDS];
	struct fiber_loop *check_loop, *page_loop, *command_loop;
};

struct requests *requests_create(struct clock *clock);
/* No request may be in progress. */
void requests_destroy(struct requests **r);

/* Returns the name of a kind that has reached its limit lately (limiter_was_full), or NULL. */
const char *requests_overloaded(struct requests *r);

#endif
