#include "mailbox/users/sent_policy.h"

#include "mailbox/directory_state.h"
#include "mailbox/nodes.h"
#include "mailbox/users/room_policy.h"

#include "lib/base/banned.h"

#define POP3_SETTING   VIEW("pop3-login")
#define POP3_RENEWED_S (7 * 86400)
#define POP3_VALID_S   (37 * 86400) /* so at least 30 days after the last login */

enum sent_policy sent_policy_of(const struct directory *d, struct view user)
{
	const struct record *r = directory_find(d, DIRECTORY_USERS, user);
	const struct view value = r ? record_value(r, SENT_POLICY_KEY) : VIEW_NONE;

	if (value.len == 0)
		return SENT_POLICY_DEFAULT;
	return view_equal(value, VIEW("off")) ? SENT_POLICY_OFF : SENT_POLICY_ON;
}

/* A time far in the future comes from a wrong clock, and does not count. */
static bool has_pop3_login(const struct home *h, int64_t now_s, int within_s)
{
	uint64_t at_s;

	return view_decimal(home_setting(h, POP3_SETTING), INT64_MAX, &at_s) && (int64_t)at_s > now_s - within_s &&
	       (int64_t)at_s < now_s + within_s;
}

const char *sent_policy_objection(const struct directory *d, struct view user, struct home *h, struct source *s,
				  uint64_t size, int64_t now_s)
{
	struct quota_usage usage;

	if (room_usage_read(d, user, h, s, &usage, NULL) != FAIL_NONE || !quota_is_set(&usage.limit))
		return NULL; /* delivery does not refuse mail then either */
	if (has_pop3_login(h, now_s, POP3_VALID_S))
		return "the user has a quota, and reads mail by POP3";
	usage.used.octets += size;
	usage.used.messages++;
	return quota_is_used(&usage.limit, &usage.used, QUOTA_WARN_PERCENT) ? "the account would be almost full" : NULL;
}

struct op *sent_policy_note_pop3(const struct directory *d, struct view user, const struct home *h, int64_t now_s)
{
	const struct quota limit = directory_quota(d, user);
	struct buf value;
	struct op *op;

	if (!quota_is_set(&limit) || has_pop3_login(h, now_s, POP3_RENEWED_S))
		return NULL;
	buf_init(&value, SIZE_MAX);
	buf_decimal(&value, (uint64_t)now_s);
	op = op_create(OP_SETTING);
	op->name = POP3_SETTING;
	op->value = arena_copy(&op->arena, buf_view(&value));
	buf_finish(&value);
	return op;
}
