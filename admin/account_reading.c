#include "admin/account_reading.h"

#include "admin/user_words.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/released.h"
#include "services/credentials/seal_change.h"
#include "services/system/bulk_quota.h"

#include "lib/base/banned.h"

enum fail command_open_keys(struct command_ctx *ctx, struct view user, struct view secret, struct seal_keys **out,
			    struct failure *why)
{
	struct seal_opened opened;
	struct seal_account a;
	enum fail f = seal_account_init(&a, ctx->host, user, why);

	seal_opened_init(&opened);
	if (f == FAIL_NONE && a.slots.n > 0)
		f = seal_open(&a, secret, &opened, why);
	*out = seal_keys_ref(opened.keys);
	seal_opened_finish(&opened);
	seal_account_finish(&a);
	return f;
}

enum fail command_unlock_account(struct command_ctx *ctx, const struct command_args *args, struct home *h,
				 struct source *s, struct failure *why)
{
	struct age_key key;
	enum fail f;

	if (args->given[OPTION_PASSWORD_STDIN])
		return command_open_keys(ctx, view_str(args->words[0]), ctx->input, &s->keys, why);
	f = seal_current_key(h, s, &key, why);
	if (f == FAIL_NONE)
		return fail_with(
			why, FAIL_LOCKED,
			"the mail of %s is sealed; give the user's password or recovery key with --password-stdin",
			user_word_address(ctx, args->words[0]).s);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

bool command_account_is_unused(struct command_ctx *ctx, const char *user)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user known;
	const bool is_served = directory_user(d, view_str(user), &known) &&
			       account_is_served(ctx->host->store, d, identity_id(ctx->host->identity), known.name);
	char ref[REF_NAME_MAX + 1];
	struct oid head;

	directory_unref(&d);
	return is_served && node_host_head(ctx->host, user, ref, &head, NULL) == FAIL_NOTFOUND;
}

/* A name counts before a title. */

enum fail command_check_quota(struct command_ctx *ctx, struct view user, const struct home *earlier,
			      struct view mailbox, struct quota adds, struct failure *why)
{
	struct failure note;
	const enum fail f = bulk_quota_check(ctx->host, user, earlier, mailbox, adds, &note, why);

	if (note.text[0])
		command_err(ctx, "note: %s\n", note.text);
	return f;
}
