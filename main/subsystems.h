/* main/subsystems.h - the one table of the subsystems that a running node consists of.
 *
 * Every subsystem exists on every node, so that a setting can switch it on.  Until then it has no thread, since jobs
 * and loops get theirs when they have work (lib/base/periodic.h, jobs.h, fiber.h). */
#ifndef MAIN_SUBSYSTEMS_H
#define MAIN_SUBSYSTEMS_H

struct node;

enum subsystem_step {
	/* In the order of the table: */
	SUBSYSTEM_CREATE,      /* the store is open; neither the workers nor periodic jobs run yet */
	SUBSYSTEM_START,       /* the workers run, and jobs begin */
	SUBSYSTEM_RECONFIGURE, /* another configuration is in force; any thread; must not block */
	SUBSYSTEM_RELOAD,      /* after that, if the file was read again; likewise */
	SUBSYSTEM_DRAIN,       /* the shutdown begins; must not block */
	/* In reverse order: */
	SUBSYSTEM_STOP,    /* ends its work, while the workers still accept changes */
	SUBSYSTEM_CLOSE,   /* the workers have ended; ends its remaining threads and connections */
	SUBSYSTEM_DESTROY, /* frees the rest, which no thread uses any more */
	SUBSYSTEM_STEPS,
};

/* Takes all subsystems through the step. */
void subsystems_run(struct node *n, enum subsystem_step step);

#endif
