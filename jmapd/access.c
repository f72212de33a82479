#include "jmapd/access.h"

#include "lib/base/banned.h"

/* (S3) */
static const char guest_methods[] =
	"Blob/copy Mailbox/get Mailbox/changes Mailbox/query Mailbox/queryChanges Mailbox/set Thread/get Thread/changes "
	"Email/get Email/changes Email/query Email/queryChanges Email/copy Email/parse Email/set Email/import "
	"SearchSnippet/get";
static const char further_delegate_methods[] =
	"Email/unsubscribe Identity/get Identity/changes Identity/set EmailSubmission/get EmailSubmission/changes "
	"EmailSubmission/query EmailSubmission/queryChanges EmailSubmission/set VacationResponse/get "
	"VacationResponse/set Quota/get Quota/changes Quota/query Quota/queryChanges Outbox/status Outbox/cancel";

void request_close_account(struct request *r)
{
	if (r->host)
		r->login->close(r->login, r->host);
	r->host = NULL;
}

/* Only the user's own account stays open between calls: access to another may end at any time. */
bool call_open_account(struct call *c, struct view id)
{
	struct request *r = c->request;
	char own[JMAP_ACCOUNT_LEN + 1];
	struct failure why;

	jmap_account_id(r->login->user, own);
	if (!id.at)
		id = view_str(own);
	if (r->account.access != JMAP_OWNER || !view_equal(id, view_str(own)))
		request_close_account(r);
	if (!r->host && r->login->open(r->login, id, &r->account, &r->host, &why) != FAIL_NONE)
		call_fail(c, "accountNotFound", "%s", why.text);
	c->host = r->host;
	return c->host;
}

static bool is_open_to(enum jmap_access access, struct view name)
{
	return access == JMAP_OWNER || is_listed(guest_methods, name) ||
	       (access == JMAP_DELEGATE && is_listed(further_delegate_methods, name));
}

bool call_check_access(struct call *c, bool writes)
{
	const struct jmap_account *account = &c->request->account;

	if (!is_open_to(account->access, view_str(c->name)))
		call_fail(c, "accountNotSupportedByMethod", "%s is not available in this shared account", c->name);
	else if (writes && account->is_read_only)
		call_fail(c, "accountReadOnly", "these mailboxes are shared with you only for reading");
	return !c->error;
}

unsigned call_rights(const struct call *c, const struct home *h, const struct guid *mailbox)
{
	return c->host->guest ? acl_rights(h, mailbox, c->host->guest) : ACL_ALL;
}

json_t *permission_error(void)
{
	return set_error("forbidden", "permission denied; ask the mailbox's owner for the required rights");
}

json_t *call_check_op(struct call *c, const struct op *op)
{
	return c->host->permits(c->host, op) ? NULL : permission_error();
}
