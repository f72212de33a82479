/* main/offline/personal.h - a laptop that is installed in one user's home, without root (docs/laptop.md).
 *
 * Its files are where the XDG Base Directory Specification puts them.  Nothing here is thread-safe. */
#ifndef MAIN_OFFLINE_PERSONAL_H
#define MAIN_OFFLINE_PERSONAL_H

#include "conf/conf.h"

enum personal_file {
	PERSONAL_PROGRAM,
	PERSONAL_CONF,
	PERSONAL_DATA,
	PERSONAL_SPOOL,
	PERSONAL_UNIT,
	PERSONAL_AUTOSTART,
	PERSONAL_MENU_ENTRY,
	PERSONAL_LOG,
	PERSONAL_OLD_LOG,
	PERSONAL_FILES,
};

const char *personal_path(enum personal_file file);
/* True if this user is neither root nor the owner of the system's node. */
bool personal_is_possible(void);

/* The steps of `setup`.  They print what they have done (setup_tell). */

/* Copies this program into the home, unless a package has installed it.  Stops a node of an earlier release first.
 * FAIL_REFUSED: the installed release is newer. */
FAIL_CHECK enum fail personal_install_program(struct failure *why);
/* Has the node start at each login, and now unless it `runs`.  Adds a menu entry if `webmail_url` is not NULL. */
FAIL_CHECK enum fail personal_start(bool runs, const char *webmail_url, struct failure *why);

/* Stops the node, and removes every file.  Unless `is_forced`, it fails while a change may be only here. */
FAIL_CHECK enum fail personal_uninstall(bool is_forced, struct failure *why);

#endif
