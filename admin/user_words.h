/* admin/user_words.h - translates between the addresses that people give to commands and the keys that commands work
 * with (mailbox/users/user_names.h).
 *
 * A command's users are the words that its usage calls USER or WHO, and the values of --user.  They are replaced before
 * the command runs, so it finds them by directory_user and may put them into ops.  It prints their addresses. */
#ifndef ADMIN_USER_WORDS_H
#define ADMIN_USER_WORDS_H

#include "admin/command_table.h"
#include "replicate/cluster/user_address.h"

/* Replaces the addresses of renamed users in `args` by their keys, which live in the arena.  FAIL_NOTFOUND: a word is
 * no user's address, but would be taken for a key. */
enum fail user_words_read(struct command_ctx *ctx, const struct command *c, struct arena *arena,
			  struct command_args *args, struct failure *why);

/* Returns the address for such a word. */
struct user_address user_word_address(struct command_ctx *ctx, const char *word);
/* Replaces the key in this member of each object of the array by its address. */
void user_words_show(struct command_ctx *ctx, json_t *array, const char *member);

#endif
