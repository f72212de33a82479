/* conf/conf_catalog.h - the configuration keys and their values, as commands and the store name them.
 *
 * A value is one line of text.  A single value stands as it is: nothing in it is quoted or expanded.  A list is
 * "{a, b}", with double quotes around an item that contains a comma, a brace or a quote.  Nothing here blocks. */
#ifndef CONF_CONF_CATALOG_H
#define CONF_CONF_CATALOG_H

#include "lib/base/fail.h"
#include "lib/base/mem.h"

#define CONF_VALUE_MAX 4096u /* bytes of a stored value; ours */

/* Where a key may be set.  Each scope includes those before it. */
enum conf_scope {
	CONF_IN_FILE,    /* it describes the machine, or is needed before the store is open */
	CONF_BY_COMMAND, /* also in the store; it hands mail, logins or trust to another program */
	CONF_BY_BROWSER, /* also from the console */
};

struct conf_key {
	unsigned index;
	char name[48];        /* "limits.message_max" */
	char record_name[48]; /* "limits-message-max" */
	enum conf_scope scope;
	const char *preset; /* the default; "": none */
	bool is_list;
	bool is_secret; /* a stored value is never shown */
};

unsigned conf_key_count(void);
struct conf_key conf_key_at(unsigned index);
/* Finds a key as typed: in any case, with '.', '_', '-' or a space between its words.  FAIL_NOTFOUND: `why` names the
 * key that was probably meant. */
enum fail conf_key_find(struct view typed, struct conf_key *out, struct failure *why);

/* Turns the words of a command into a valid value.  An item that is masked as conf_value_public masks one of `previous`
 * stands for that item.  FAIL_REFUSED: `why` names the valid values. */
enum fail conf_value_from_words(const struct conf_key *key, const char *const *words, unsigned n, struct view previous,
				struct arena *arena, struct view *out, struct failure *why);
/* FAIL_REFUSED: the key cannot be stored, or the value is invalid. */
enum fail conf_value_check(const struct conf_key *key, struct view value, struct failure *why);
/* Returns the value with "***" in place of secrets: also of a DNS list's access key, and of the login in a URL. */
struct view conf_value_public(const struct conf_key *key, struct view value, struct arena *arena);
/* Returns the items of both lists as one list. */
struct view conf_value_append(const struct conf_key *key, struct view list, struct view more, struct arena *arena);

#endif
