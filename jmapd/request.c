/* jmapd/request.c - runs the method calls of a request in order (RFC 8620 3). */
#include <stdarg.h>
#include <stdio.h>

#include "jmapd/access.h"
#include "jmapd/completion.h"
#include "jmapd/memory.h"
#include "jmapd/preferences.h"
#include "jmapd/principal.h"
#include "jmapd/push_subscription.h"
#include "jmapd/reference.h"
#include "jmapd/snoozed.h"

#include "lib/base/banned.h"

#define CORE       "urn:ietf:params:jmap:core"
#define MAIL       "urn:ietf:params:jmap:mail"
#define SUBMISSION "urn:ietf:params:jmap:submission"
#define VACATION   "urn:ietf:params:jmap:vacationresponse"
#define QUOTA      "urn:ietf:params:jmap:quota"
#define PRINCIPALS "urn:ietf:params:jmap:principals"
#define OWNER      PRINCIPALS ":owner"
#define MAIL_SHARE MAIL ":share"
#define PROBLEM    "urn:ietf:params:jmap:error:"
#define UPLOAD_MAX MESSAGE_LEN_DEFAULT

static const struct method_entry {
	const char *name, *needs;
	method *run;
	bool writes;
} methods[] = {
	{ "Core/echo", CORE, core_echo },
	{ "Blob/copy", CORE, blob_copy, .writes = true },
	{ "PushSubscription/get", CORE, push_subscription_get },
	{ "PushSubscription/set", CORE, push_subscription_set, .writes = true },
	{ "Principal/get", PRINCIPALS, principal_get },
	{ "Principal/changes", PRINCIPALS, principal_changes },
	{ "Principal/query", PRINCIPALS, principal_query },
	{ "Principal/queryChanges", PRINCIPALS, principal_query_changes },
	{ "Principal/set", PRINCIPALS, principal_set },
	{ "ShareNotification/get", PRINCIPALS, share_notification_get },
	{ "ShareNotification/changes", PRINCIPALS, share_notification_changes },
	{ "ShareNotification/query", PRINCIPALS, share_notification_query },
	{ "ShareNotification/queryChanges", PRINCIPALS, share_notification_query_changes },
	{ "ShareNotification/set", PRINCIPALS, share_notification_set },
	{ "Mailbox/get", MAIL, mailbox_get },
	{ "Mailbox/changes", MAIL, mailbox_changes },
	{ "Mailbox/query", MAIL, mailbox_query },
	{ "Mailbox/queryChanges", MAIL, mailbox_query_changes },
	{ "Mailbox/set", MAIL, mailbox_set, .writes = true },
	{ "Mailbox/keywords", CAPABILITY_PREFERENCES, mailbox_keywords },
	{ "Thread/get", MAIL, thread_get },
	{ "Thread/changes", MAIL, thread_changes },
	{ "Email/get", MAIL, email_get },
	{ "Email/changes", MAIL, email_changes },
	{ "Email/query", MAIL, email_query },
	{ "Email/queryChanges", MAIL, email_query_changes },
	{ "Email/copy", MAIL, email_copy, .writes = true },
	{ "Email/parse", MAIL, email_parse },
	{ "Email/set", MAIL, email_set, .writes = true },
	{ "Email/import", MAIL, email_import, .writes = true },
	{ "Email/unsubscribe", MAIL, email_unsubscribe },
	{ "SearchSnippet/get", MAIL, snippet_get },
	{ "Identity/get", SUBMISSION, identity_get },
	{ "Identity/changes", SUBMISSION, identity_changes },
	{ "Identity/set", SUBMISSION, identity_set, .writes = true },
	{ "Colleague/query", SUBMISSION, colleague_query },
	{ "Recipient/query", SUBMISSION, recipient_query },
	{ "EmailSubmission/get", SUBMISSION, submission_get },
	{ "EmailSubmission/changes", SUBMISSION, submission_changes },
	{ "EmailSubmission/query", SUBMISSION, submission_query },
	{ "EmailSubmission/queryChanges", SUBMISSION, submission_query_changes },
	{ "EmailSubmission/set", SUBMISSION, submission_set, .writes = true },
	{ "VacationResponse/get", VACATION, vacation_get },
	{ "VacationResponse/set", VACATION, vacation_set, .writes = true },
	{ "Quota/get", QUOTA, quota_get },
	{ "Quota/changes", QUOTA, quota_changes },
	{ "Quota/query", QUOTA, quota_query },
	{ "Quota/queryChanges", QUOTA, quota_query_changes },
	{ "Preferences/get", CAPABILITY_PREFERENCES, preferences_get },
	{ "Preferences/set", CAPABILITY_PREFERENCES, preferences_set, .writes = true },
};

/* Account capabilities. -------------------------------------------------------------------------------------------- */

static json_t *describe_mail(const struct jmap_login *login, const struct jmap_account *account)
{
	size_t attached = login->message_max / 78 * 57; /* a Base64 line of 78 bytes encodes 57 */

	return json_pack("{s:n, s:n, s:i, s:i, s:[s, s, s, s, s, s, s, s, s, s], s:b}", "maxMailboxesPerEmail",
			 "maxMailboxDepth", "maxSizeMailboxName", (int)MAILBOX_NAME_MAX, "maxSizeAttachmentsPerEmail",
			 (int)attached, "emailQuerySortOptions", "receivedAt", "size", "from", "to", "subject",
			 "sentAt", "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword", "snoozedUntil",
			 "mayCreateTopLevelMailbox", account->access != JMAP_GUEST);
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
	{ MAIL, describe_mail, JMAP_GUEST },
	{ MAIL_SHARE, NULL, JMAP_GUEST },
	{ PRINCIPALS, describe_principals, JMAP_OWNER },
	{ SUBMISSION, describe_submission, JMAP_DELEGATE },
	{ VACATION, NULL, JMAP_DELEGATE },
	{ QUOTA, NULL, JMAP_DELEGATE },
	{ CAPABILITY_PREFERENCES, preferences_describe, JMAP_OWNER },
	{ CAPABILITY_SNOOZE, NULL, JMAP_DELEGATE },
};
#define CAPABILITIES (sizeof(capabilities) / sizeof(capabilities[0]))

void core_echo(struct call *c)
{
	(void)json_object_update(c->out, c->args);
	call_count_answer(c, c->out);
}

/* Calls. ----------------------------------------------------------------------------------------------------------- */

void call_fail(struct call *c, const char *type, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(c->text, sizeof(c->text), fmt, args);
	va_end(args);
	c->error = type;
}

void call_fail_with(struct call *c, enum fail f, const struct failure *why)
{
	const bool is_temporary = f == FAIL_LATER || f == FAIL_FULL || f == FAIL_AGAIN;

	call_fail(c,
		  is_temporary       ? "serverUnavailable"
		  : f == FAIL_LOCKED ? "forbidden"
				     : "serverFail",
		  "%s", why->text);
}

bool call_mails(struct call *c)
{
	struct failure why;
	enum fail f = c->host->mails(c->host, &c->mails, &why);

	if (f != FAIL_NONE)
		call_fail_with(c, f, &why);
	return f == FAIL_NONE;
}

json_t *call_arg(struct call *c, const char *name, json_type type)
{
	json_t *value = json_object_get(c->args, name);

	if (!value || json_is_null(value))
		return NULL;
	if (json_typeof(value) == type || (type == JSON_TRUE && json_is_boolean(value)))
		return value;
	call_fail(c, "invalidArguments", "%s is of the wrong type", name);
	return NULL;
}

uint64_t call_number(struct call *c, const char *name, uint64_t otherwise)
{
	const json_t *value = call_arg(c, name, JSON_INTEGER);

	if (!value)
		return otherwise;
	if (json_integer_value(value) >= 0)
		return (uint64_t)json_integer_value(value);
	call_fail(c, "invalidArguments", "%s must not be negative", name);
	return otherwise;
}

bool call_flag(struct call *c, const char *name, bool otherwise)
{
	const json_t *value = call_arg(c, name, JSON_TRUE);

	return value ? json_is_true(value) : otherwise;
}

struct view call_id(const struct call *c, struct view id)
{
	const json_t *made;

	if (!view_starts(id, VIEW("#")))
		return id;
	made = id.len > 1 ? json_object_getn(c->request->created, (const char *)id.at + 1, id.len - 1) : NULL;
	return text_of_json(made);
}

const struct email_index_mailbox *call_find_mailbox(const struct call *c, struct view id)
{
	struct guid guid;

	return box_of_id(call_id(c, id), &guid) ? email_index_find_mailbox(c->mails, &guid) : NULL;
}

/* A request. ------------------------------------------------------------------------------------------------------- */

static const struct method_entry *find_method(const json_t *using, const char *name)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++)
		if (strcmp(methods[i].name, name) == 0 && is_wanted(using, methods[i].needs))
			return &methods[i];
	return NULL;
}

static bool has_account_id(const char *name)
{
	return strcmp(name, "Core/echo") != 0 && !view_starts(view_str(name), VIEW("PushSubscription/"));
}

static bool open_account(struct call *c)
{
	const struct view account = text_of_json(json_object_get(c->args, "accountId"));

	if (!has_account_id(c->name))
		return call_open_account(c, VIEW_NONE);
	if (!account.at)
		call_fail(c, "invalidArguments", "accountId is missing");
	return account.at && call_open_account(c, account);
}

static void run_method(const struct method_entry *m, struct call *c)
{
	if (m->writes)
		c->host->begin_write(c->host);
	m->run(c);
	if (m->writes)
		c->host->end_write(c->host);
}

static void run_call(struct request *r, const json_t *using, const json_t *asked)
{
	struct call c = { .request = r,
			  .name = json_string_value(json_array_get(asked, 0)),
			  .id = json_string_value(json_array_get(asked, 2)),
			  .args = json_copy(json_array_get(asked, 1)),
			  .out = json_object() };
	const struct method_entry *m = find_method(using, c.name);
	struct jmap_memory *memory = r->login->memory;
	const size_t answer_bytes = memory->answer_bytes;

	memory->was_refused = false;
	if (!m)
		call_fail(&c, "unknownMethod", "unknown method %s, or its capability is not in \"using\"", c.name);
	else if (!references_resolve(c.args, r->answers, &c.error))
		call_fail(&c, c.error, "a result reference cannot be resolved");
	else if (open_account(&c) && call_check_access(&c, m->writes))
		run_method(m, &c);
	if (memory->was_refused &&
	    !c.error) /* a blob was treated as missing; the rest may have been done (RFC 8620 3.6.2) */
		call_fail(&c, "serverPartialFail", "the server is low on memory; try again later");
	if (c.error) {
		memory->answer_bytes = answer_bytes;
		json_decref(c.out);
		c.out = json_pack("{s:s, s:o}", "type", c.error, "description", json_of_text(view_str(c.text)));
	} else if (has_account_id(c.name)) {
		(void)json_object_set_new(c.out, "accountId", json_string(r->account.id));
	}
	(void)json_array_append_new(r->answers, json_pack("[s, o, s]", c.error ? "error" : c.name, c.out, c.id));
	json_decref(c.args);
	email_index_destroy(&c.older_mails);
	if (c.next_set) {
		json_t *next = json_pack("[s, o, s]", "Email/set", c.next_set, c.id), *mail = json_pack("[s]", MAIL);

		run_call(r, mail, next);
		json_decref(next);
		json_decref(mail);
	}
}

static json_t *problem(const char *type, const char *text, unsigned *status)
{
	*status = 400;
	return json_pack("{s:s+, s:i, s:s}", "type", PROBLEM, type, "status", 400, "detail", text);
}

static bool is_known_capability(const json_t *one)
{
	for (size_t i = 0; i < CAPABILITIES; i++)
		if (view_equal(text_of_json(one), view_str(capabilities[i].name)))
			return true;
	return view_equal(text_of_json(one), VIEW(CORE)) || view_equal(text_of_json(one), VIEW(OWNER)) ||
	       view_equal(text_of_json(one), VIEW(CAPABILITY_VAPID));
}

static bool is_call(const json_t *one)
{
	return json_array_size(one) == 3 && json_is_string(json_array_get(one, 0)) &&
	       json_is_object(json_array_get(one, 1)) && json_is_string(json_array_get(one, 2));
}

/* Returns a request-level error, or NULL if the request is well-formed. */
static json_t *find_problem(const json_t *request, unsigned *status)
{
	const json_t *using = json_object_get(request, "using"), *calls = json_object_get(request, "methodCalls"), *one;
	size_t i;

	if (!json_is_array(using) || !json_is_array(calls))
		return problem("notRequest", "a request must have \"using\" and \"methodCalls\"", status);
	json_array_foreach(using, i, one)
		if (!is_known_capability(one))
			return problem("unknownCapability", "\"using\" lists an unsupported capability", status);
	json_array_foreach(calls, i, one)
		if (!is_call(one))
			return problem("notRequest", "a method call must be [name, arguments, id]", status);
	return json_array_size(calls) > CALLS_MAX ? problem("limit", "maxCallsInRequest", status) : NULL;
}

json_t *jmap_run_request(struct jmap_login *login, const json_t *request, unsigned *status)
{
	const json_t *using = json_object_get(request, "using");
	struct request r = { .login = login,
			     .uses_sharing = is_wanted(using, MAIL_SHARE) || is_wanted(using, PRINCIPALS) };
	json_t *answer = find_problem(request, status), *one, *created = json_object_get(request, "createdIds");
	size_t i;

	if (answer)
		return answer;
	*status = 200;
	r.answers = json_array();
	r.created = json_is_object(created) ? json_copy(created) : json_object();
	json_array_foreach(json_object_get(request, "methodCalls"), i, one)
		run_call(&r, using, one);
	request_close_account(&r);
	answer = json_pack("{s:o, s:o}", "methodResponses", r.answers, "sessionState", session_state(login));
	if (created)
		(void)json_object_set(answer, "createdIds", r.created);
	json_decref(r.created);
	return answer;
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
		has, OWNER,
		json_pack("{s:s, s:o}", "accountIdForPrincipal", own, "principalId", id_of_principal(account->owner)));
	return json_pack("{s:o, s:b, s:b, s:o}", "name", json_of_text(account->address), "isPersonal",
			 account->access == JMAP_OWNER, "isReadOnly", account->is_read_only, "accountCapabilities",
			 has);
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
	json_t *known = json_pack("{s:o}", CORE, describe_core()), *accounts = json_object(), *primary = json_object();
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
