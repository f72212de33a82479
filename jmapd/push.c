/* jmapd/push.c - StateChange notifications (RFC 8620 7.1). */
#include <xxhash.h>

#include "jmapd/ids.h"
#include "jmapd/jmapd.h"
#include "jmapd/preferences.h"

#include "lib/base/banned.h"

/* All types except the last two use the account's state string. */
static const char *const types[] = { "Mailbox", "Email", "Thread", "EmailSubmission", "Preferences", "EmailDelivery" };

#define N_TYPES     (sizeof(types) / sizeof(types[0]))
#define PREFERENCES (1u << (N_TYPES - 2))
#define DELIVERY    (1u << (N_TYPES - 1))
#define SESSION     (1u << N_TYPES)

#define SESSION_TYPE     "ShareNotification" /* share_notification.c */
#define COLLECTIONS_TYPE "Collections"

unsigned jmap_push_types(struct view names)
{
	unsigned mask = 0;

	while (names.len > 0) {
		const struct view name = view_trim(view_cut(&names, ','));

		for (unsigned i = 0; i < N_TYPES; i++)
			if (view_equal(name, view_str(types[i])) || view_equal(name, VIEW("*")))
				mask |= 1u << i;
		if (view_equal(name, VIEW(SESSION_TYPE)) || view_equal(name, VIEW("*")))
			mask |= SESSION;
		if (view_equal(name, VIEW(COLLECTIONS_TYPE)))
			mask |= JMAP_PUSH_COLLECTIONS;
	}
	return mask;
}

unsigned jmap_push_types_for(enum jmap_access access)
{
	const unsigned mail = jmap_push_types(VIEW("Mailbox,Email,Thread,EmailDelivery"));

	if (access == JMAP_OWNER)
		return jmap_push_types(VIEW("*"));
	return access == JMAP_DELEGATE ? mail | jmap_push_types(VIEW("EmailSubmission")) : mail;
}

json_t *jmap_session_change(const struct jmap_accounts *accounts, unsigned mask)
{
	if (!(mask & SESSION))
		return NULL;
	return json_pack("{s:s, s:{s:{s:s}}}", "@type", "StateChange", "changed", accounts->at[0].id, SESSION_TYPE,
			 accounts->state);
}

enum fail jmap_state_read(struct home *h, struct source *s, struct jmap_state *out, struct failure *why)
{
	struct jmap_state state = { .modseq = home_modseq(h), .preferences = preferences_version(h) };

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *m;
		enum fail f = home_mailbox(h, s, i, &m, why);

		if (f != FAIL_NONE)
			return f;
		state.came = XXH3_64bits_withSeed(&mailbox_info(m)->id, sizeof(mailbox_info(m)->id),
						  state.came + mailbox_info(m)->uidnext);
	}
	*out = state;
	return FAIL_NONE;
}

json_t *jmap_state_change(struct view user, unsigned mask, const struct jmap_state *was, const struct jmap_state *is)
{
	char account[JMAP_ACCOUNT_LEN + 1];
	json_t *changed = json_object();

	if (mask & JMAP_PUSH_COLLECTIONS && was->collections != is->collections)
		(void)json_object_set_new(changed, COLLECTIONS_TYPE,
					  json_sprintf("%llu", (unsigned long long)is->collections));
	if (was->modseq == is->modseq)
		mask &= DELIVERY;
	if (was->came == is->came)
		mask &= ~DELIVERY;
	if (was->modseq != 0 && was->preferences == is->preferences)
		mask &= ~PREFERENCES;
	for (unsigned i = 0; i < N_TYPES; i++) {
		const uint64_t state = 1u << i == DELIVERY      ? is->came
				       : 1u << i == PREFERENCES ? is->preferences
								: is->modseq;

		if (mask & 1u << i)
			(void)json_object_set_new(changed, types[i], json_sprintf("%llu", (unsigned long long)state));
	}
	if (json_object_size(changed) == 0) {
		json_decref(changed);
		return NULL;
	}
	jmap_account_id(user, account);
	return json_pack("{s:s, s:{s:o}}", "@type", "StateChange", "changed", account, changed);
}
