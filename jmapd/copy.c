/* jmapd/copy.c - Blob/copy and Email/copy (RFC 8620 5.4, 6.3; RFC 8621 4.7).
 *
 * A request has only one account open at a time, so that copies in opposite directions cannot deadlock.  Each object is
 * read while the target account is suspended. */
#include "jmapd/email.h"
#include "mime/isolation.h"

#include "lib/base/banned.h"

/* One read from the account fromAccountId. */
struct source_read {
	struct call *call;
	void (*read)(struct call *from, struct source_read *r);
	struct view id; /* of the object */
	struct buf content;
	json_t *properties; /* what else was read */
	json_t *error;      /* a SetError */
};

static struct view source_id(const struct call *c)
{
	return text_of_json(json_object_get(c->args, "fromAccountId"));
}

static bool is_within_account(const struct call *c)
{
	return view_equal(source_id(c), view_str(c->request->account.id));
}

static void read_in(struct jmap_host *h, struct source_read *r)
{
	struct call from = { .request = r->call->request, .host = h };
	struct parse_scope scope;

	parse_scope_enter(&scope, h->user);
	r->read(&from, r);
	parse_scope_leave(&scope);
	if (from.error && !r->error)
		r->error = set_error("serverUnavailable", from.text);
}

static void open_and_read(void *arg)
{
	struct source_read *r = arg;
	struct jmap_login *login = r->call->request->login;
	struct jmap_account account;
	struct jmap_host *h;
	struct failure why;

	if (login->open(login, source_id(r->call), &account, &h, &why) != FAIL_NONE) {
		r->error = set_error("notFound", why.text);
		return;
	}
	read_in(h, r);
	login->close(login, h);
}

static void source_read_init(struct source_read *r, struct call *c, struct view id,
			     void (*read)(struct call *from, struct source_read *r))
{
	*r = (struct source_read){ .call = c, .read = read, .id = id };
	buf_init(&r->content, OBJECT_LEN_MAX);
	if (is_within_account(c))
		read_in(c->host, r);
	else
		c->host->suspend_for(c->host, open_and_read, r);
}

static void source_read_finish(struct source_read *r)
{
	buf_finish(&r->content);
	json_decref(r->properties);
	json_decref(r->error);
}

static void read_state(struct call *from, struct source_read *r)
{
	if (call_mails(from))
		r->properties = json_pack("{s:o}", "state", id_of_state(from->mails));
}

/* Checks that the source exists, and has the state `expected` unless that is NULL.  False: the call has failed. */
static bool check_source(struct call *c, const json_t *expected)
{
	struct source_read r;

	if (!source_id(c).at)
		call_fail(c, "invalidArguments", "fromAccountId is missing");
	if (c->error)
		return false;
	source_read_init(&r, c, VIEW_NONE, read_state);
	if (r.error) {
		const bool is_missing = view_equal(text_of_json(json_object_get(r.error, "type")), VIEW("notFound"));

		call_fail(c, is_missing ? "fromAccountNotFound" : "serverUnavailable", "%s",
			  json_string_value(json_object_get(r.error, "description")));
	} else if (expected && !json_equal(expected, json_object_get(r.properties, "state"))) {
		call_fail(c, "stateMismatch", "the current state does not match ifFromInState");
	}
	source_read_finish(&r);
	(void)json_object_set(c->out, "fromAccountId", json_object_get(c->args, "fromAccountId"));
	return !c->error;
}

/* Email/copy. ------------------------------------------------------------------------------------------------------ */

static void read_email(struct call *from, struct source_read *r)
{
	struct email e;

	if (!call_mails(from))
		return;
	if (!email_find_id(from->mails, r->id, &e)) {
		r->error = set_error("notFound", "there is no such Email");
		return;
	}
	r->properties = json_pack("{s:o?, s:o}", "keywords", email_keywords(from, &e), "receivedAt",
				  json_of_time(email_received_at(&e)));
	(void)email_read(from, &e.copies->blob, &r->content);
}

static json_t *copy_email(struct call *c, const json_t *asked, json_t **out)
{
	json_t *error = NULL, *value;
	struct source_read r;
	const char *name;

	json_object_foreach((json_t *)asked, name, value)
		if (!is_listed("id mailboxIds keywords receivedAt", view_str(name)))
			add_invalid(&error, name, "only mailboxIds, keywords and receivedAt of a copy can be set");
	if (!json_is_string(json_object_get(asked, "id")))
		add_invalid(&error, "id", NULL);
	if (error)
		return error;
	source_read_init(&r, c, call_id(c, text_of_json(json_object_get(asked, "id"))), read_email);
	if (r.error) {
		error = json_incref(r.error);
	} else {
		(void)json_object_update(r.properties, (json_t *)asked);
		error = email_add_copy(c, buf_view(&r.content), r.properties, out);
	}
	source_read_finish(&r);
	return error;
}

/* Returns the Email/set that destroys the originals of the copies, or NULL if there are none. */
static json_t *destroy_originals(struct call *c, json_t *if_in_state)
{
	json_t *created = json_object_get(c->out, "created"), *ids, *copy;
	const char *key;

	if (json_object_size(created) == 0)
		return NULL;
	ids = json_array();
	json_object_foreach(created, key, copy)
		if (!is_wanted(ids, json_string_value(json_object_get(copy, "id"))))
			(void)json_array_append(ids, json_object_get(copy, "id")); /* ids are content hashes */
	return json_pack("{s:O, s:o, s:O?}", "accountId", json_object_get(c->args, "fromAccountId"), "destroy", ids,
			 "ifInState", if_in_state);
}

void email_copy(struct call *c)
{
	const bool moves = call_flag(c, "onSuccessDestroyOriginal", false);
	json_t *destroy_if = call_arg(c, "destroyFromIfInState", JSON_STRING);

	if (is_within_account(c))
		call_fail(c, "invalidArguments", "fromAccountId and accountId are the same: use Email/set");
	if (!check_source(c, call_arg(c, "ifFromInState", JSON_STRING)))
		return;
	call_set(c, &(struct setting){ .create = copy_email });
	if (moves && !c->error)
		c->next_set = destroy_originals(c, destroy_if);
}

/* Blob/copy. ------------------------------------------------------------------------------------------------------- */

static void read_blob(struct call *from, struct source_read *r)
{
	struct failure why;
	const enum fail f = jmap_download(from->host, r->id, &r->content, &why);

	if (f != FAIL_NONE)
		r->error = set_error(f == FAIL_LATER ? "serverUnavailable" : "notFound", why.text);
}

/* The copy is an upload to the target account. */
static void copy_blob(struct call *c, json_t *id, json_t *copied, json_t *refused)
{
	const char *key = json_string_value(id);
	struct source_read r;
	struct failure why;
	struct oid upload;

	source_read_init(&r, c, text_of_json(id), read_blob);
	if (r.error)
		(void)json_object_set(refused, key, r.error);
	else if (is_within_account(c))
		(void)json_object_set(copied, key, id);
	else if (c->host->upload(c->host, buf_view(&r.content), &upload, &why) == FAIL_NONE)
		(void)json_object_set_new(copied, key, id_of_email(&upload));
	else
		(void)json_object_set_new(refused, key, set_error("serverUnavailable", why.text));
	source_read_finish(&r);
}

void blob_copy(struct call *c)
{
	const json_t *ids = call_arg(c, "blobIds", JSON_ARRAY);
	json_t *copied, *refused, *one;
	size_t i;

	if (!check_source(c, NULL))
		return;
	if (!ids || json_array_size(ids) > OBJECTS_MAX) {
		call_fail(c, ids ? "requestTooLarge" : "invalidArguments", "blobIds must be a list of at most %u ids",
			  OBJECTS_MAX);
		return;
	}
	copied = json_object();
	refused = json_object();
	json_array_foreach(ids, i, one) {
		if (json_is_string(one))
			copy_blob(c, one, copied, refused);
		else
			call_fail(c, "invalidArguments", "ids must be strings");
	}
	call_put_or_null(c, "copied", copied);
	call_put_or_null(c, "notCopied", refused);
}
