/* import/collections/dav_client.h - requests to another CalDAV or CardDAV server.  Calls block.
 *
 * Every request carries the password.  So none is sent, whether by a redirect or by a link in an answer, unless it has
 * the host of the URL that the administrator gave, and either uses https or has that URL's scheme and port. */
#ifndef IMPORT_COLLECTIONS_DAV_CLIENT_H
#define IMPORT_COLLECTIONS_DAV_CLIENT_H

#include "import/collections/dav.h"
#include "import/collections/multistatus.h"

struct dav_client;

/* Returns the normal form of the login's URL in *url.  FAIL_REFUSED: it is malformed. */
enum fail dav_client_open(const struct dav_login *login, struct arena *arena, struct dav_client **out, const char **url,
			  struct failure *why);
void dav_client_close(struct dav_client **c);

/* Both follow redirects, and fail with FAIL_LOCKED: the login was refused; FAIL_LATER: there is no answer;
 * FAIL_CONFLICT: the request would reach another host; FAIL_REFUSED: any other error.
 *
 * Sends one of the requests of multistatus.h.  All links in the entries are absolute. */
enum fail dav_client_propfind(struct dav_client *c, const char *url, bool with_members, const char *request,
			      struct dav_entry **first, struct failure *why);
/* Returns a resource, which lasts until the next call. */
enum fail dav_client_get(struct dav_client *c, const char *url, struct view *out, struct failure *why);

#endif
