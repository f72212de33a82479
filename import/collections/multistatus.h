/* import/collections/multistatus.h - reads another server's answer to PROPFIND (RFC 4918 13).  Does not block.
 * A listing can have a million entries, too many for a tree (lib/xml/xml.h), so it is read as a stream. */
#ifndef IMPORT_COLLECTIONS_MULTISTATUS_H
#define IMPORT_COLLECTIONS_MULTISTATUS_H

#include "import/collections/sink.h"
#include "lib/base/mem.h"

/* The requests that are answered so: for all that an entry can have, and for just the members of a collection. */
extern const char multistatus_ask_all[], multistatus_ask_members[];

struct dav_href {
	const char *text;
	struct dav_href *next;
};

struct dav_entry {
	const char *href;
	enum { DAV_IS_FILE, DAV_IS_FOLDER, DAV_IS_COLLECTION, DAV_IS_SUBSCRIPTION } type;
	bool is_truncated;                   /* the server has left out some of its members (507) */
	struct source_collection collection; /* without a name */
	struct dav_href *principals, *homes; /* RFC 5397 3; RFC 4791 6.2.1, RFC 6352 7.1.1 */
	struct dav_entry *next;
};

/* FAIL_REFUSED: it is not a well-formed multistatus, or has a DOCTYPE. */
enum fail multistatus_parse(struct view xml, struct arena *arena, struct dav_entry **first, struct failure *why);

#endif
