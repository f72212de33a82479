/* main/settings.h - the configuration in force on a serving node: its file and the stored settings together.
 *
 * (S1) The stored settings are in force before the first client is served.
 * (S2) The file is read only at the start and on SIGHUP, because somebody may be editing it.
 * (S3) No stored setting keeps the node from starting or serving.
 * (S4) A node with peers removes no mail by the stored `keep_deleted` or `expire` until it has synchronized with one of
 *      them.  A node that has done so in an earlier run waits for at most a day. */
#ifndef MAIN_SETTINGS_H
#define MAIN_SETTINGS_H

#include "main/serving.h"
#include "msgtrace/msgtrace.h"

/* Puts the file's configuration in force, and takes a reference to it. */
void settings_create(struct serving *s, struct conf *file);
/* Starts the job that follows the store, once all other parts of the node run. */
void settings_start(struct node *n);
/* Call after all threads have ended. */
void settings_destroy(struct serving *s);

/* Reads the file again.  On failure nothing has changed.  Blocks on disk. */
enum fail settings_reload_file(struct serving *s, struct failure *why);
/* Puts the newest stored settings in force: first when the store is open (S1).  Any thread but a worker's; blocks on
 * disk. */
void settings_refresh(struct serving *s);

/* Returns the limits of the message trace by the configuration in force.  Any thread; does not block. */
struct msgtrace_limits settings_trace_limits(struct serving *s);

/* Report an account's new state, and a new directory.  Any thread; they do not block. */
void settings_note(struct serving *s, struct view user, const struct home *h);
void settings_note_members(struct serving *s);

#endif
