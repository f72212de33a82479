/* groupware/contacts.c - looks for an address (contacts.h), also by the call `contact`, which asks a holder:
 *
 *     header: {"address": TEXT}
 *     holder: {"is_contact": BOOLEAN} */
#include "groupware/contacts.h"

#include "groupware/index.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/users/released.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

#define CONTACT_SERVICE "contact"
#define CALL_TIMEOUT_MS 3000
#define ANSWER_MAX      256u /* bytes of JSON */

static bool book_includes(struct collection *c, struct view address)
{
	struct resource_index *x;
	struct failure why;
	bool is_found;

	if (index_enter(c, &x, &why) != FAIL_NONE)
		return false;
	is_found = index_has_address(x, address);
	index_leave(c);
	return is_found;
}

static bool account_includes(struct node_host *host, struct view user, struct view address)
{
	struct groupware_access access = { user, user, host->find_keys(host, user) };
	struct groupware_account *a = NULL;
	struct collection *c = NULL;
	struct failure why;
	bool is_found = false;

	if (groupware_open(host, &access, &a, &why) == FAIL_NONE && collection_list(a, &c, &why) == FAIL_NONE)
		for (; c && !is_found; c = c->next)
			is_found = !c->is_calendar && book_includes(c, address);
	groupware_close(&a);
	seal_keys_unref(&access.keys);
	return is_found;
}

static void serve_contact(void *host, struct pass_conn *conn, const struct pass_request *r)
{
	json_t *answer =
		json_pack("{s:b}", "is_contact", account_includes(host, r->user, json_get_text(r->fields, "address")));
	struct failure why;

	if (pass_write_json(conn, answer, &why) != FAIL_NONE)
		pass_close(&conn);
	pass_release(&conn);
	json_decref(answer);
}

void contacts_serve(struct node_host *host)
{
	pass_serve(host->pass, CONTACT_SERVICE, serve_contact, host);
}

static bool ask_holder(struct node_host *host, struct view user, struct view address)
{
	const struct pass_request request = { CONTACT_SERVICE, user,
					      .fields = json_pack("{s:o}", "address", json_make_text(address)) };
	struct pass_conn *conn = NULL;
	json_t *answer = NULL;
	struct failure why;
	bool is_found = false;

	if (pass_open(host->pass, &request, &conn, &why) == FAIL_NONE) {
		pass_set_timeout(conn, CALL_TIMEOUT_MS);
		is_found = pass_read_json(conn, ANSWER_MAX, &answer, &why) == FAIL_NONE &&
			   json_is_true(json_object_get(answer, "is_contact"));
	}
	pass_release(&conn);
	json_decref(answer);
	json_decref(request.fields);
	return is_found;
}

bool contacts_include(struct node_host *host, struct view user, struct view address)
{
	struct directory *d = host->directory(host);
	const bool is_here = account_is_served(host->store, d, identity_id(host->identity), user);

	directory_unref(&d);
	return is_here ? account_includes(host, user, address) : ask_holder(host, user, address);
}
