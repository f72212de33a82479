/* node/http/page_files.h - the web interface's static files, which web/embed compiles into the program. */
#ifndef NODE_HTTP_PAGE_FILES_H
#define NODE_HTTP_PAGE_FILES_H

#include "lib/base/view.h"

struct page_representation {
	const char *tag; /* ETag: changes with the content */
	struct view content;
};

struct page_file {
	const char *name, *type;
	bool is_immutable; /* the name changes with the content */
	struct page_representation plain, gzipped;
};

extern const struct page_file page_files[];
extern const unsigned page_n_files;

#endif
