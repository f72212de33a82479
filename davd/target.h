/* davd/target.h - what a URL names (davd.h has the layout), and the collection behind it. */
#ifndef DAVD_TARGET_H
#define DAVD_TARGET_H

#include "davd/call.h"

enum dav_kind {
	DAV_PLAIN = 1, /* the root, and the folders above principals and home sets */
	DAV_PRINCIPAL = 2,
	DAV_HOME = 4,
	DAV_CALENDAR = 8,
	DAV_ADDRESS_BOOK = 16,
	DAV_INBOX = 32,
	DAV_OUTBOX = 64,
	DAV_DIRECTORY = 128,
	/* Only an item (properties.h) has these two kinds: */
	DAV_CALENDAR_OBJECT = 256,
	DAV_CARD = 512,

	DAV_STORED = DAV_CALENDAR | DAV_ADDRESS_BOOK,
	DAV_WITH_EVENTS = DAV_CALENDAR | DAV_INBOX,
	DAV_WITH_CARDS = DAV_ADDRESS_BOOK | DAV_DIRECTORY,
	DAV_WITH_MEMBERS = DAV_WITH_EVENTS | DAV_WITH_CARDS,
	DAV_MEMBER = DAV_CALENDAR_OBJECT | DAV_CARD,
	DAV_ANY = 1023,
};

/* A collection, in WebDAV's sense, and possibly one of its members. */
struct dav_target {
	enum dav_kind kind;
	struct view path;   /* of the collection: encoded, and with a final slash */
	struct view member; /* a resource's name; empty: the collection itself */
	bool is_calendar;   /* it is under /dav/calendars/ */
	bool is_foreign;    /* it is in another user's home set */
	struct view owner;  /* the key of the account, or of the principal */
	struct view name;   /* of a stored collection: "/calendars/work" */

	struct collection *collection; /* once it is open */
	struct collection_properties properties;
	bool has_properties;
};

/* Parses a path or an absolute URL.  False: it names nothing that could exist. */
bool dav_target_parse(const struct dav_call *call, struct view url, struct arena *arena, struct dav_target *out);
/* Returns the target for a name in a home set: "inbox". */
struct dav_target dav_target_in_home(const struct dav_target *home, struct view segment, struct arena *arena);
/* Returns the target, already open, for a collection that is listed in a home set. */
struct dav_target dav_target_of_collection(const struct dav_target *home, struct collection *c, struct arena *arena);
/* Returns the target for a user. */
struct dav_target dav_target_of_principal(struct view key, struct arena *arena);
/* True if both are, or are in, the same collection. */
bool dav_target_same_collection(const struct dav_target *a, const struct dav_target *b);

/* Appends <d:href>, for a member of the target's collection; for the collection if `member` is empty. */
void dav_put_href(struct buf *out, const struct dav_target *t, struct view member);
/* Appends <d:href> for /dav/FOLDER/KEY/REST. */
void dav_put_user_href(struct buf *out, const char *folder, struct view key, const char *rest);

/* Opens an account as call->account, in place of the one that was open.  Fails as groupware_open does. */
enum fail dav_open_account(struct dav_call *call, struct view owner, bool is_writing);
/* Opens the account and the collection, if it is a stored one.  FAIL_NOTFOUND. */
enum fail dav_target_open(struct dav_call *call, struct dav_target *t, bool is_writing);
/* The same for PROPFIND and PROPPATCH.  It also opens a home set, which has stored properties but no resources. */
enum fail dav_target_open_properties(struct dav_call *call, struct dav_target *t, bool is_writing);
/* Fills in t->properties, which are empty unless a collection was opened. */
enum fail dav_target_read_properties(struct dav_call *call, struct dav_target *t);

#endif
