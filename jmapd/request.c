/* jmapd/request.c - runs the method calls of a request in order (RFC 8620 3). */
#include "jmapd/access.h"
#include "jmapd/completion.h"
#include "jmapd/memory.h"
#include "jmapd/preferences.h"
#include "jmapd/push_subscription.h"
#include "jmapd/reference.h"
#include "jmapd/session.h"
#include "jmapd/submission.h"
#include "mime/isolation.h"

#include "lib/base/banned.h"

#define PROBLEM "urn:ietf:params:jmap:error:"

static void core_echo(struct call *c)
{
	(void)json_object_update(c->out, c->args);
	call_count_answer(c, c->out);
}

static const struct method_entry {
	const char *name, *needs;
	method *run;
	bool writes;
} methods[] = {
	{ "Core/echo", CAPABILITY_CORE, core_echo },
	{ "Blob/copy", CAPABILITY_CORE, blob_copy, .writes = true },
	{ "PushSubscription/get", CAPABILITY_CORE, push_subscription_get },
	{ "PushSubscription/set", CAPABILITY_CORE, push_subscription_set, .writes = true },
	{ "Principal/get", CAPABILITY_PRINCIPALS, principal_get },
	{ "Principal/changes", CAPABILITY_PRINCIPALS, principal_changes },
	{ "Principal/query", CAPABILITY_PRINCIPALS, principal_query },
	{ "Principal/queryChanges", CAPABILITY_PRINCIPALS, principal_query_changes },
	{ "Principal/set", CAPABILITY_PRINCIPALS, principal_set },
	{ "ShareNotification/get", CAPABILITY_PRINCIPALS, share_notification_get },
	{ "ShareNotification/changes", CAPABILITY_PRINCIPALS, share_notification_changes },
	{ "ShareNotification/query", CAPABILITY_PRINCIPALS, share_notification_query },
	{ "ShareNotification/queryChanges", CAPABILITY_PRINCIPALS, share_notification_query_changes },
	{ "ShareNotification/set", CAPABILITY_PRINCIPALS, share_notification_set },
	{ "Mailbox/get", CAPABILITY_MAIL, mailbox_get },
	{ "Mailbox/changes", CAPABILITY_MAIL, mailbox_changes },
	{ "Mailbox/query", CAPABILITY_MAIL, mailbox_query },
	{ "Mailbox/queryChanges", CAPABILITY_MAIL, mailbox_query_changes },
	{ "Mailbox/set", CAPABILITY_MAIL, mailbox_set, .writes = true },
	{ "Mailbox/keywords", CAPABILITY_PREFERENCES, mailbox_keywords },
	{ "Thread/get", CAPABILITY_MAIL, thread_get },
	{ "Thread/changes", CAPABILITY_MAIL, thread_changes },
	{ "Email/get", CAPABILITY_MAIL, email_get },
	{ "Email/changes", CAPABILITY_MAIL, email_changes },
	{ "Email/query", CAPABILITY_MAIL, email_query },
	{ "Email/queryChanges", CAPABILITY_MAIL, email_query_changes },
	{ "Email/copy", CAPABILITY_MAIL, email_copy, .writes = true },
	{ "Email/parse", CAPABILITY_MAIL, email_parse },
	{ "Email/set", CAPABILITY_MAIL, email_set, .writes = true },
	{ "Email/import", CAPABILITY_MAIL, email_import, .writes = true },
	{ "Email/unsubscribe", CAPABILITY_MAIL, email_unsubscribe },
	{ "SearchSnippet/get", CAPABILITY_MAIL, snippet_get },
	{ "Identity/get", CAPABILITY_SUBMISSION, identity_get },
	{ "Identity/changes", CAPABILITY_SUBMISSION, identity_changes },
	{ "Identity/set", CAPABILITY_SUBMISSION, identity_set, .writes = true },
	{ "Colleague/query", CAPABILITY_SUBMISSION, colleague_query },
	{ "Subaddress/parse", CAPABILITY_SUBMISSION, subaddress_parse },
	{ "Recipient/query", CAPABILITY_SUBMISSION, recipient_query },
	{ "Outbox/status", CAPABILITY_SUBMISSION, submission_outbox_status },
	{ "Outbox/cancel", CAPABILITY_SUBMISSION, submission_outbox_cancel, true },
	{ "EmailSubmission/get", CAPABILITY_SUBMISSION, submission_get },
	{ "EmailSubmission/changes", CAPABILITY_SUBMISSION, submission_changes },
	{ "EmailSubmission/query", CAPABILITY_SUBMISSION, submission_query },
	{ "EmailSubmission/queryChanges", CAPABILITY_SUBMISSION, submission_query_changes },
	{ "EmailSubmission/set", CAPABILITY_SUBMISSION, submission_set, .writes = true },
	{ "VacationResponse/get", CAPABILITY_VACATION, vacation_get },
	{ "VacationResponse/set", CAPABILITY_VACATION, vacation_set, .writes = true },
	{ "Quota/get", CAPABILITY_QUOTA, quota_get },
	{ "Quota/changes", CAPABILITY_QUOTA, quota_changes },
	{ "Quota/query", CAPABILITY_QUOTA, quota_query },
	{ "Quota/queryChanges", CAPABILITY_QUOTA, quota_query_changes },
	{ "Preferences/get", CAPABILITY_PREFERENCES, preferences_get },
	{ "Preferences/set", CAPABILITY_PREFERENCES, preferences_set, .writes = true },
};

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

/* A method that writes reports its failures object by object. */
static void run_method(const struct method_entry *m, struct call *c)
{
	struct parse_scope scope;
	struct failure why;

	parse_scope_enter(&scope, c->host->user);
	if (m->writes)
		c->host->begin_write(c->host);
	m->run(c);
	if (m->writes)
		c->host->end_write(c->host);
	else if (parse_check(&why) != FAIL_NONE)
		call_fail_with(c, FAIL_LATER, &why);
	parse_scope_leave(&scope);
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
	else if (r->login->is_restricted && view_starts(view_str(c.name), VIEW("PushSubscription/")))
		call_fail(&c, "serverUnavailable", "the user's mail is still arriving");
	else if (!references_resolve(c.args, r->answers, &c.error))
		call_fail(&c, c.error, "a result reference cannot be resolved");
	else if (open_account(&c) && call_check_access(&c, m->writes))
		run_method(m, &c);
	/* A blob was treated as missing; the rest may have been done (RFC 8620 3.6.2). */
	if (memory->was_refused && !c.error)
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
		json_t *next = json_pack("[s, o, s]", "Email/set", c.next_set, c.id),
		       *mail = json_pack("[s]", CAPABILITY_MAIL);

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
		if (!session_has_capability(text_of_json(one)))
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
			     .uses_sharing = is_wanted(using, CAPABILITY_MAIL_SHARE) ||
					     is_wanted(using, CAPABILITY_PRINCIPALS) };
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
