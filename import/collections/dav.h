/* import/collections/dav.h - reads the calendars and address books of an account at a CalDAV or CardDAV server
 * (sink.h).  It finds them as clients do (RFC 6764 6), and changes nothing there.  SIGPIPE must be ignored. */
#ifndef IMPORT_COLLECTIONS_DAV_H
#define IMPORT_COLLECTIONS_DAV_H

#include "import/collections/sink.h"

struct dav_login {
	const char *url; /* of the server, of the account, or of one collection; the default scheme is https */
	const char *name, *password;
	bool takes_any_certificate;
	/* Called after each resource, with the counts of its collection. */
	void (*progress)(struct view title, uint64_t done, uint64_t all);
};

enum fail dav_collections_read(struct collection_sink *s, const struct dav_login *login, struct failure *why);

#endif
