#include "admin/password_policy.h"

#include "admin/command_table.h"
#include "lib/auth/password.h"
#include "lib/base/user_input.h"
#include "node/conf/conf.h"

#include "lib/base/banned.h"

/* Counts the characters that are hashed: an accent is part of its letter, and invisible characters do not count. */
static size_t count_characters(struct view password)
{
	struct buf prepared;
	size_t n = 0;

	buf_init(&prepared, SIZE_MAX);
	typed_password(password, &prepared);
	for (size_t i = 0; i < prepared.len; i++)
		n += (prepared.at[i] & 0xc0) != 0x80;
	password_wipe(&prepared);
	buf_finish(&prepared);
	return n;
}

enum fail password_policy_check(const struct command_ctx *ctx, struct view password, struct failure *why)
{
	struct conf *conf = command_conf(ctx->host);
	unsigned least = conf->password_min;

	conf_unref(&conf);
	if (least == 0 && ctx->web_user.len > 0)
		least = PASSWORD_MIN_DEFAULT;
	if (count_characters(password) < least)
		return fail_with(why, FAIL_REFUSED, "the password must have at least %u characters", least);
	return FAIL_NONE;
}

void password_policy_warn(struct command_ctx *ctx, struct view password)
{
	if (count_characters(password) < PASSWORD_MIN_DEFAULT)
		command_err(ctx, "warning: a password with fewer than %u characters is easy to guess\n",
			    PASSWORD_MIN_DEFAULT);
}
