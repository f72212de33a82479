/* conf/conf_text.h - parses a configuration file into a list of settings with line numbers.
 *
 *     file     = { KEY = value  |  KEY += value  |  SECTION { { KEY = value … } } }
 *     value    = text  |  { text, text … }
 *     text     = "in quotes"  |  'as it is'  |  words to the end of the line, the next KEY, or any of # , { } " '
 *
 * Comments begin with # or //, or are between / * and * /.  ${NAME} is an environment variable, and ${NAME:-text} has a
 * default; neither is expanded in '…'.  In "…", \ escapes the next character.  A file may be in UTF-8 or UTF-16, with
 * or without a byte-order mark, and have any system's line endings.  The keys are defined in conf_keys.c. */
#ifndef CONF_CONF_TEXT_H
#define CONF_CONF_TEXT_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/mem.h"

#define CONF_LIST_MAX 64u /* values of one setting; ours */

struct conf_value {
	const char *text;
	unsigned line;
	bool spaced; /* several unquoted words: 25 MB */
};

struct conf_setting {
	const char *section; /* "": top level */
	const char *key;     /* "": marks the start of a section, which may be empty */
	unsigned line;
	bool adds;   /* += */
	bool listed; /* in { } */
	struct conf_value *values;
	unsigned n;
};

/* Parses decoded text (lib/base/text.h); the settings are allocated in `arena`.  FAIL_REFUSED: `why` has the first
 * error, as "LINE: …". */
enum fail conf_text_read(struct view text, struct arena *arena, struct conf_setting **out, unsigned *n,
			 struct failure *why);
/* True if the value is "off" or "no", with which a node opts out of a stored setting. */
bool conf_text_is_off(const struct conf_setting *s);

#endif
