/* mime/charset.h - charsets by the names that mail has for them, to UTF-8.
 *
 * iconv(3) converts.  It is handed names of our own table and no others: glibc may keep each name that it was ever
 * asked for (iconv/gconv_db.c, add_derivation), and strangers make names up.  Programs spell names in many ways
 * (koi8_r, win-1251, x-gbk, cp_1252), so they are looked for by their letters and digits. */
#ifndef MIME_CHARSET_H
#define MIME_CHARSET_H

#include "lib/base/view.h"

/* No charset is ASCII: RFC 2045 5.2. */
enum charset_kind { CHARSET_ASCII, CHARSET_UTF8, CHARSET_OTHER };

enum charset_kind charset_kind(struct view charset);

#define CHARSET_NAME_MAX 32u /* bytes */

struct charset_names {
	char iconv[CHARSET_NAME_MAX];    /* of the registered charset; empty: the label is unknown */
	char bare[CHARSET_NAME_MAX + 1]; /* the label's letters and digits, in lower case */
};
struct charset_names charset_names_of(struct view charset);

/* Does a text in this charset, all of whose octets are below 0x80, say the same in ASCII? */
bool charset_is_ascii_based(struct view charset);

/* The charsets that people write in without saying so, besides UTF-8 and Windows-1252: the `i`th; VIEW_NONE: there are no
 * more.  What is written in one of them makes no sense in the others, so a search may look at each of these readings. */
struct view charset_unsaid(unsigned i);

/* An iconv_t that makes it UTF-8; NULL: it is not known.  Closing takes NULL. */
void *charset_open(struct view charset);
void charset_close(void *conversion);

/* The rest is for a process with one thread that loses its access to files, from which iconv loads its modules. */
#define CHARSET_MODULES 112u

/* Returns the number of a known charset's module, which is below CHARSET_MODULES. */
unsigned charset_module(struct view charset);
/* Loads the module for good. */
void charset_preload(unsigned module);
/* From now on, charset_open calls `missing`, which must not return, for a module that was not preloaded. */
void charset_require_preload(void (*missing)(unsigned module));

#endif
