/* davd/davd.h - CalDAV (RFC 4791) and CardDAV (RFC 6352): a request in, a response out.  It knows no socket, and keeps
 * nothing between requests.
 *
 *     /dav/principals/KEY/                 a user, by account key
 *     /dav/calendars/KEY/                  the user's home sets
 *     /dav/contacts/KEY/
 *         NAME/                            an own collection
 *         OWNER,NAME/                      a collection of another account, or an own one with a reserved name
 *     /dav/calendars/KEY/inbox/            always empty: invitations are applied at delivery
 *     /dav/calendars/KEY/outbox/           takes free-busy requests (RFC 6638 5)
 *     /dav/calendars/KEY/birthdays/        those of the user's contacts; generated, and read-only
 *     /dav/contacts/KEY/directory/         the user's colleagues; generated, and read-only
 *
 * Webmail also uses some queries in URLs (docs/reference/webmail.md, "DAV extensions").
 * Rights and privacy are enforced by groupware/. */
#ifndef DAVD_DAVD_H
#define DAVD_DAVD_H

#include "groupware/resource.h"
#include "httpd/exchange.h"

#define DAV_ROOT_PATH "/dav/"
#define DAV_LINK_PATH "/published/" /* then TOKEN.ics */
/* RFC 4918 10.1; Apple's clients use the last three features only if they are named. */
#define DAV_CLASSES                                                                                                    \
	"1, 3, extended-mkcol, calendar-access, calendar-auto-schedule, addressbook, "                                 \
	"calendar-default-alarms, calendarserver-principal-property-search, calendarserver-principal-search"
#define DAV_METHODS                                                                                                    \
	(HTTP_GET | HTTP_PUT | HTTP_DELETE | HTTP_POST | HTTP_MOVE | HTTP_PROPFIND | HTTP_PROPPATCH | HTTP_REPORT |    \
	 HTTP_MKCOL | HTTP_MKCALENDAR)

/* The limits of a request; ours.  See also lib/xml/xml.h and ical/lines.h. */
#define DAV_BODY_MAX       (16u << 20)  /* bytes: a multiget of DAV_HREFS_MAX resources */
#define DAV_RESPONSE_MAX   (256u << 20) /* bytes */
#define DAV_HREFS_MAX      100000u      /* of a multiget */
#define DAV_PROPERTIES_MAX 100u         /* that are asked for, or changed */
#define DAV_FILTER_MAX     100u         /* conditions of a query or a search */
#define DAV_PRINCIPALS_MAX 500u         /* results of a search */
#define DAV_ATTENDEES_MAX  100u         /* of a free-busy request */

#define DAV_BODY_GROWTH 12u /* bytes of memory that a byte of a body takes once parsed, roughly */

/* Who asks, and what the node does for the request. */
struct davd_host {
	struct node_host *node;
	struct view user;       /* by key */
	bool is_delegate;       /* another person has logged in as the user, and does not get the user's delegations */
	bool is_restricted;     /* a laptop speaks for the user, and may only read the user's own account */
	struct seal_keys *keys; /* to that account, if it is sealed */

	/* Calls each() for the accounts that may have a collection for the user, in any order and possibly twice. */
	void (*each_sharer)(struct davd_host *h, void (*each)(void *ctx, struct view owner), void *ctx);
	/* Raises the memory reserved for the response to `total` bytes; may wait.  False: the node is short of memory.
	 */
	bool (*reserve)(struct davd_host *h, size_t total);
};

/* An absent header field is VIEW_NONE. */
struct davd_request {
	enum http_method method;
	struct view target; /* as received: still percent-encoded */
	struct view depth, destination, overwrite, prefer, brief, schedule_reply, user_agent, accept;
	struct view if_match, if_none_match, if_schedule_tag_match;
	struct view body;
	struct view link; /* the verified token of a published calendar, whose owner is then the host's `user` */
};

struct davd_response {
	unsigned status;
	const char *type; /* NULL: there is no body */
	struct buf *body; /* the caller's; initially empty */
	/* Header fields; empty or NULL if they are not sent: */
	char etag[ETAG_LEN + 3], schedule_tag[ETAG_LEN + 3];
	const char *allow, *preference_applied;
};

/* Answers a request of any method in DAV_METHODS.  Blocks, as groupware/ does. */
void davd_run(struct davd_host *host, const struct davd_request *request, struct davd_response *out);
/* Makes the response an error with a DAV:error body that gives the cause.  `condition`, which may be NULL, is the XML
 * for a precondition that has failed (RFC 4918 16).  Does not block. */
void davd_put_error(struct davd_response *out, unsigned status, const char *condition, const char *cause);

#endif
