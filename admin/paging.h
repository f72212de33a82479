/* admin/paging.h - searches, sorts and pages the output of a list command.
 *
 *     --search TEXT   only entries that contain TEXT, ignoring case and accents
 *     --sort KEY      ascending by KEY; -KEY is descending.  Equal entries keep the command's own order
 *     --offset N      skips N entries.  The JSON is then {"total": matches, "offset": N, "rows": […]}, not an array
 *     -n N            at most N entries
 *
 * A short list is built as JSON and handed to paging_print.  A long list is cheaper in steps, which format only the
 * entries that are shown: paging_init, paging_matches and paging_add for each entry, paging_select, paging_json.
 * Nothing here blocks, except for output. */
#ifndef ADMIN_PAGING_H
#define ADMIN_PAGING_H

#include "admin/command_table.h"

/* For a command's row: TAKES(OPTION_JSON, PAGING_OPTIONS). */
#define PAGING_OPTIONS OPTION_SEARCH, OPTION_SORT, OPTION_OFFSET, OPTION_COUNT

#define PAGING_UNSORTED (-1)

/* Prints an array of objects, as JSON or through put_text(); consumes the reference.  Searches all strings in an
 * object.  `keys` ends with NULL, and names the members to sort by.  Returns the exit code. */
int paging_print(struct command_ctx *ctx, const struct command_args *args, const char *const *keys, json_t *rows,
		 void (*put_text)(struct buf *b, const json_t *row));

struct paging_row {
	const void *item; /* the caller's */
	int64_t number;   /* the sort key: first the number, then the text; leave the unused one zero */
	struct view text; /* must live until paging_select */
	size_t position;  /* set by paging_add */
};

struct paging {
	int key; /* the index of --sort in `keys`, or PAGING_UNSORTED */
	bool is_descending, has_offset;
	uint64_t offset, limit;
	struct view search;
	struct paging_row *rows;
	size_t total, room;
	struct arena arena; /* callers may allocate items here */
};

/* `keys` ends with NULL.  FAIL_REFUSED: an unknown key or a bad offset; there is then nothing to finish. */
enum fail paging_init(struct paging *p, const struct command_args *args, const char *const *keys, struct failure *why);
void paging_finish(struct paging *p);
/* True if the text contains the value of --search, or if there is none. */
bool paging_matches(const struct paging *p, struct view text);
void paging_add(struct paging *p, struct paging_row row);
/* Sorts, points *page to the rows to show, and returns their number. */
size_t paging_select(struct paging *p, const struct paging_row **page);
/* Returns the JSON output for the array of the rows shown; consumes the reference. */
json_t *paging_json(const struct paging *p, json_t *rows);

#endif
