/* davd/call.h - the state of one request, and the methods.  Internal to davd/.
 *
 * Functions that take a call put the cause of a failure into call->why.  The status follows from its class, unless
 * dav_refuse has chosen one. */
#ifndef DAVD_CALL_H
#define DAVD_CALL_H

#include "davd/davd.h"
#include "groupware/birthdays.h"
#include "lib/xml/xml.h"
#include "mailbox/users/colleagues.h"

/* Names of elements that are read. */
#define DAV(name)     "{DAV:}" name
#define CALDAV(name)  "{urn:ietf:params:xml:ns:caldav}" name
#define CARDDAV(name) "{urn:ietf:params:xml:ns:carddav}" name
#define CALSERV(name) "{http://calendarserver.org/ns/}" name

/* Responses write these four namespaces with the prefixes d, c, a and s. */
#define DAV_XML_START(root)                                                                                            \
	"<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<" root " xmlns:d=\"DAV:\" "                                      \
	"xmlns:c=\"urn:ietf:params:xml:ns:caldav\" xmlns:a=\"urn:ietf:params:xml:ns:carddav\" "                        \
	"xmlns:s=\"http://calendarserver.org/ns/\">\n"

#define TYPE_XML      "application/xml; charset=utf-8"
#define TYPE_CALENDAR "text/calendar; charset=utf-8"
#define TYPE_VCARD    "text/vcard; charset=utf-8"

struct dav_call {
	struct davd_host *host;
	const struct davd_request *request;
	struct davd_response *response;
	struct buf *out; /* its body */
	struct directory *directory;
	struct colleague_viewer viewer;
	const struct xml_element *document; /* the request's body; NULL: it has none, or that is no XML */
	struct groupware_account *account;  /* one is open at a time; or NULL */
	struct dav_cards *cards;            /* of the directory address book, once it has been read */
	struct birthdays birthdays;         /* likewise; they live as long as `account` */
	struct arena arena;
	struct arena scratch; /* for one resource at a time */
	size_t listed_bytes, reserved_bytes;
	const char *condition; /* of a refusal */
	struct failure why;
};

struct dav_target;

/* Refuses the request, as davd_put_error does.  Returns FAIL_REFUSED. */
enum fail dav_refuse(struct dav_call *call, unsigned status, const char *condition, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Refuses it for want of a right. */
enum fail dav_deny(struct dav_call *call, const char *cause);
/* Refuses a method that the target does not have. */
enum fail dav_refuse_method(struct dav_call *call, const struct dav_target *t);
/* Accounts for the response so far.  Fails if it is too long, or if the node is short of memory. */
enum fail dav_check_memory(struct dav_call *call);
/* True if the request has this preference (RFC 7240): "return=minimal". */
bool dav_prefers(const struct dav_call *call, const char *preference);
/* True if that is what follows the "?" in the request's URL. */
bool dav_has_query(const struct dav_call *call, const char *query);
/* Returns the concatenation of two views, in the arena. */
struct view dav_join(struct view first, struct view second, struct arena *arena);

/* The methods. */
enum fail dav_run_get(struct dav_call *call, struct dav_target *t);
enum fail dav_run_put(struct dav_call *call, struct dav_target *t);
enum fail dav_run_delete(struct dav_call *call, struct dav_target *t);
enum fail dav_run_move(struct dav_call *call, struct dav_target *t);
enum fail dav_run_propfind(struct dav_call *call, struct dav_target *t);
enum fail dav_run_proppatch(struct dav_call *call, struct dav_target *t);
enum fail dav_run_mkcol(struct dav_call *call, struct dav_target *t);
enum fail dav_run_report(struct dav_call *call, struct dav_target *t);
enum fail dav_run_post(struct dav_call *call, struct dav_target *t);

/* The parts of GET and POST that have files of their own. */
enum fail dav_run_outbox(struct dav_call *call);
enum fail dav_run_export(struct dav_call *call, struct dav_target *t);
enum fail dav_run_published(struct dav_call *call);

#endif
