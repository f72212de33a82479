#include "jmapd/session.h"

#include "jmapd/preferences.h"
#include "jmapd/principal.h"
#include "jmapd/push_subscription.h"
#include "jmapd/snoozed.h"

#include "lib/base/banned.h"

#define UPLOAD_MAX MESSAGE_LEN_DEFAULT

/* Account capabilities. -------------------------------------------------------------------------------------------- */

static json_t *describe_mail(const struct jmap_login *login, const struct jmap_account *account)
{
	size_t attached = login->message_max / 78 * 57; /* a Base64 line of 78 bytes encodes 57 */

	return json_pack("{s:n, s:i, s:i, s:i, s:[s, s, s, s, s, s, s, s, s, s], s:b}", "maxMailboxesPerEmail",
			 "maxMailboxDepth", (int)MAILBOX_DEPTH_MAX, "maxSizeMailboxName", (int)MAILBOX_NAME_MAX,
			 "maxSizeAttachmentsPerEmail", (int)attached, "emailQuerySortOptions", "receivedAt", "size",
			 "from", "to", "subject", "sentAt", "hasKeyword", "allInThreadHaveKeyword",
			 "someInThreadHaveKeyword", "snoozedUntil", "mayCreateTopLevelMailbox",
			 account->access != JMAP_GUEST);
}

/* Lists the SMTP extensions with their EHLO parameters. */
static json_t *describe_submission(const struct jmap_login *login, const struct jmap_account *account)
{
	(void)account;
	return json_pack("{s:i, s:{s:[o], s:[], s:[o]}}", "maxDelayedSend", (int)SMTP_HOLD_MAX_S,
			 "submissionExtensions", "FUTURERELEASE", json_sprintf("%u", SMTP_HOLD_MAX_S), "DSN", "SIZE",
			 json_sprintf("%zu", login->message_max));
}

static json_t *describe_principals(const struct jmap_login *login, const struct jmap_account *account)
{
	(void)account;
	return json_pack("{s:o}", "currentUserPrincipalId", id_of_principal(login->user));
}

static const struct {
	const char *name;
	/* NULL: an empty object. */
	json_t *(*describe)(const struct jmap_login *login, const struct jmap_account *account);
	enum jmap_access down_to; /* the least access that has the capability */
} capabilities[] = {
	{ CAPABILITY_MAIL, describe_mail, JMAP_GUEST },
	{ CAPABILITY_MAIL_SHARE, NULL, JMAP_GUEST },
	{ CAPABILITY_PRINCIPALS, describe_principals, JMAP_OWNER },
	{ CAPABILITY_SUBMISSION, describe_submission, JMAP_DELEGATE },
	{ CAPABILITY_VACATION, NULL, JMAP_DELEGATE },
	{ CAPABILITY_QUOTA, NULL, JMAP_DELEGATE },
	{ CAPABILITY_PREFERENCES, preferences_describe, JMAP_OWNER },
	{ CAPABILITY_SNOOZE, NULL, JMAP_DELEGATE },
};
#define CAPABILITIES (sizeof(capabilities) / sizeof(capabilities[0]))

bool session_has_capability(struct view name)
{
	for (size_t i = 0; i < CAPABILITIES; i++)
		if (view_equal(name, view_str(capabilities[i].name)))
			return true;
	return view_equal(name, VIEW(CAPABILITY_CORE)) || view_equal(name, VIEW(CAPABILITY_OWNER)) ||
	       view_equal(name, VIEW(CAPABILITY_VAPID));
}

/* The Session object. ---------------------------------------------------------------------------------------------- */

static json_t *describe_core(void)
{
	return json_pack("{s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:[s]}", "maxSizeUpload", (int)UPLOAD_MAX,
			 "maxConcurrentUpload", 4, "maxSizeRequest", (int)JMAP_REQUEST_MAX, "maxConcurrentRequests",
			 (int)JMAP_REQUESTS_MAX, "maxCallsInRequest", (int)CALLS_MAX, "maxObjectsInGet",
			 (int)OBJECTS_MAX, "maxObjectsInSet", (int)OBJECTS_MAX, "collationAlgorithms", COLLATION);
}

json_t *describe_account(const struct jmap_login *login, const struct jmap_account *account)
{
	json_t *has = json_object();
	char own[JMAP_ACCOUNT_LEN + 1];

	for (size_t i = 0; i < CAPABILITIES; i++)
		if (account->access <= capabilities[i].down_to)
			(void)json_object_set_new(has, capabilities[i].name,
						  capabilities[i].describe ? capabilities[i].describe(login, account)
									   : json_object());
	jmap_account_id(login->user, own);
	(void)json_object_set_new(
		has, CAPABILITY_OWNER,
		json_pack("{s:s, s:o}", "accountIdForPrincipal", own, "principalId", id_of_principal(account->owner)));
	return json_pack("{s:o, s:b, s:b, s:o, s:o*}", "name", json_of_text(account->address), "isPersonal",
			 account->access == JMAP_OWNER, "isReadOnly", account->is_read_only, "accountCapabilities", has,
			 "isSharedMailbox", account->is_member ? json_true() : NULL);
}

json_t *session_state(struct jmap_login *login)
{
	struct jmap_accounts all;
	json_t *state;

	login->list(login, &all);
	state = json_string(all.state);
	jmap_accounts_finish(&all);
	return state;
}

json_t *jmap_session(struct jmap_login *login, struct view base)
{
	json_t *known = json_pack("{s:o}", CAPABILITY_CORE, describe_core()), *accounts = json_object(),
	       *primary = json_object();
	struct jmap_accounts all;
	json_t *session, *vapid_key = login->push->vapid_key(login->push);

	if (vapid_key)
		(void)json_object_set_new(known, CAPABILITY_VAPID,
					  json_pack("{s:o}", "applicationServerKey", vapid_key));
	login->list(login, &all);
	for (size_t i = 0; i < CAPABILITIES; i++) {
		(void)json_object_set_new(known, capabilities[i].name, json_object());
		(void)json_object_set_new(primary, capabilities[i].name, json_string(all.at[0].id));
	}
	for (size_t i = 0; i < all.n; i++)
		(void)json_object_set_new(accounts, all.at[i].id, describe_account(login, &all.at[i]));
	session = json_pack(
		"{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s}", "capabilities", known, "accounts", accounts,
		"primaryAccounts", primary, "username", json_of_text(all.at[0].address), "apiUrl",
		json_sprintf("%.*s/jmap/api", VIEW_FMT(base)), "downloadUrl",
		json_sprintf("%.*s/jmap/download/{accountId}/{blobId}/{name}?accept={type}", VIEW_FMT(base)),
		"uploadUrl", json_sprintf("%.*s/jmap/upload/{accountId}/", VIEW_FMT(base)), "eventSourceUrl",
		json_sprintf("%.*s/jmap/events?types={types}&closeafter={closeafter}&ping={ping}", VIEW_FMT(base)),
		"state", all.state);
	jmap_accounts_finish(&all);
	return session;
}
