#include "services/credentials/password_policy.h"

#include "conf/conf.h"
#include "lib/auth/password.h"
#include "lib/base/user_input.h"
#include "services/system/node_host.h"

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

enum fail password_policy_check(struct node_host *host, bool is_browser, struct view password, struct failure *why)
{
	struct conf *conf = node_host_conf(host);
	unsigned least = conf->password_min;

	conf_unref(&conf);
	if (least == 0 && is_browser)
		least = PASSWORD_MIN_DEFAULT;
	if (count_characters(password) < least)
		return fail_with(why, FAIL_REFUSED, "the password must have at least %u characters", least);
	return FAIL_NONE;
}

bool password_policy_is_weak(struct view password)
{
	return count_characters(password) < PASSWORD_MIN_DEFAULT;
}
