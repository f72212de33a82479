/* helper/process.h - the life of a helper process: it confines itself, and answers one request after another. */
#ifndef HELPER_PROCESS_H
#define HELPER_PROCESS_H

#include "helper/spawner.h"
#include "lib/base/packet.h"

#define HELPER_MEMORY_MAX (1u << 30) /* bytes of address space; ours: ample for a message of MESSAGE_LEN_MAX */

/* Loads what the parsers would read from files on first use, but only the commonest charset.  For the spawner. */
void helper_process_preload(void);
/* Serves the node on `fd` until that is closed.  Returns the exit code. */
int helper_process_run(enum helper_role role, int fd);
/* True if a helper with that status from waitpid(2) has ended for want of a charset's module.  The spawner then loads
 * that for all later helpers.  Loading all modules would double the cost of each fork. */
bool helper_process_lacked_charset(int status, unsigned *module);

/* The helper's side of each task (pool.h).  False: the arguments are malformed. */
bool helper_serve_verify(struct packet_reader *arguments, struct view message, struct buf *answer);
bool helper_serve_tokenize(struct packet_reader *arguments, struct view message, struct buf *answer);
bool helper_serve_extract(struct packet_reader *arguments, struct view message, struct buf *answer);
bool helper_serve_report(struct packet_reader *arguments, struct view message, struct buf *answer);
bool helper_serve_parse(struct packet_reader *arguments, struct view message, struct buf *answer);
bool helper_serve_parse_many(struct packet_reader *arguments, struct view message, struct buf *answer);

#endif
