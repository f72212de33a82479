/* jmapd/principal.c - Principal (RFC 9670 2): the users of the directory, with whom mailboxes can be shared.
 *
 * Domains may belong to different organisations, so users of other domains are not listed.  They are found by their
 * whole address, as by IMAP's SETACL. */
#include "jmapd/principal.h"

#include <stdlib.h>

#include "jmapd/session.h"
#include "lib/base/user_input.h"
#include "mailbox/users/colleagues.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 16u /* nesting of filters; ours */
#define TYPE      "individual"

json_t *id_of_principal(struct view user)
{
	struct buf text;
	json_t *id;

	buf_init(&text, SIZE_MAX);
	buf_putc(&text, 'p');
	buf_hex(&text, user);
	id = json_of_text(buf_view(&text));
	buf_finish(&text);
	return id;
}

bool principal_of_id(const struct directory *d, struct view id, struct directory_user *out)
{
	struct buf name;
	json_t *canonical = NULL;
	bool found;

	buf_init(&name, USER_NAME_MAX);
	if (view_starts(id, VIEW("p")) && buf_unhex(&name, view_from(id, 1)) && directory_user(d, buf_view(&name), out))
		canonical = id_of_principal(out->name);
	found = canonical && view_equal(text_of_json(canonical), id);
	json_decref(canonical);
	buf_finish(&name);
	return found;
}

struct view principal_full_name(const struct jmap_login *login, const struct record *user)
{
	return colleague_full_name(&(struct colleague_viewer){ login->user, login->is_restricted }, user);
}

/* The directory, and the accounts that the user can access. */
struct principals {
	const struct jmap_login *login;
	struct directory *directory;
	struct jmap_accounts accounts;
};

static void principals_init(struct principals *p, struct call *c)
{
	p->login = c->request->login;
	p->directory = c->host->directory(c->host);
	c->request->login->list(c->request->login, &p->accounts);
}

static void principals_finish(struct principals *p)
{
	directory_unref(&p->directory);
	jmap_accounts_finish(&p->accounts);
}

struct principal {
	struct view key, address;
	struct view name; /* the full name, or else the address */
};

static struct view domain_of(struct view user)
{
	return view_from(user, view_find(user, 0, '@'));
}

static bool is_colleague(const struct principals *p, struct principal user)
{
	return view_equal(domain_of(user.address), domain_of(p->accounts.at[0].address)) ||
	       jmap_accounts_find(&p->accounts, user.key);
}

/* The names of other organisations' users are not shown. */
static struct principal principal_of(const struct principals *p, const struct record *record)
{
	const struct view full_name = principal_full_name(p->login, record);
	struct principal user = { record->name, directory_record_address(p->directory, record) };

	user.name = full_name.len > 0 && is_colleague(p, user) ? full_name : user.address;
	return user;
}

static struct principal principal_at(const struct principals *p, size_t i)
{
	return principal_of(p, directory_record(p->directory, DIRECTORY_USERS, i));
}

static json_t *principals_state(const struct principals *p)
{
	return json_sprintf("%.16s-%s", oid_hex(directory_commit(p->directory)).s, p->accounts.state);
}

static json_t *current_state(struct call *c)
{
	struct principals p;
	json_t *state;

	principals_init(&p, c);
	state = principals_state(&p);
	principals_finish(&p);
	return state;
}

/* Principal/get, /changes and /set. -------------------------------------------------------------------------------- */

static json_t *describe(const struct call *c, const struct principals *p, struct principal user)
{
	const struct jmap_account *account = jmap_accounts_find(&p->accounts, user.key);
	json_t *accounts =
		account ? json_pack("{s:o}", account->id, describe_account(c->request->login, account)) : json_null();

	return json_pack("{s:o, s:s, s:o, s:o, s:n, s:n, s:{}, s:o}", "id", id_of_principal(user.key), "type", TYPE,
			 "name", json_of_text(user.name), "email", json_of_text(user.address), "description",
			 "timeZone", "capabilities", "accounts", accounts);
}

static json_t *put_one(struct call *c, struct view id, void *ctx)
{
	const struct principals *p = ctx;
	struct directory_user user;

	return principal_of_id(p->directory, id, &user) ? describe(c, p, principal_of(p, user.record)) : NULL;
}

static void put_all(struct call *c, json_t *list, void *ctx)
{
	const struct principals *p = ctx;

	for (size_t i = 0; i < directory_count(p->directory, DIRECTORY_USERS) && !c->error; i++) {
		const struct principal user = principal_at(p, i);

		if (is_colleague(p, user))
			(void)json_array_append_new(list, describe(c, p, user));
		if (json_array_size(list) > OBJECTS_MAX)
			call_fail(c, "requestTooLarge", "there are over %u Principals; use Principal/query",
				  OBJECTS_MAX);
	}
}

void principal_get(struct call *c)
{
	struct principals p;

	principals_init(&p, c);
	call_get(c, &(struct getting){ .put = put_one,
				       .all = put_all,
				       .ctx = &p,
				       .properties = "type name description email timeZone capabilities accounts" });
	(void)json_object_set_new(c->out, "state", principals_state(&p));
	principals_finish(&p);
}

/* Older directories are not kept, which RFC 9670 2.2 allows for. */
void principal_changes(struct call *c)
{
	json_t *state = current_state(c);

	if (json_is_string(json_object_get(c->args, "sinceState")) &&
	    !json_equal(json_object_get(c->args, "sinceState"), state))
		call_fail(c, "cannotCalculateChanges", "the users have changed; repeat Principal/get");
	call_no_changes(c, state);
}

static json_t *refuse_destroy(struct call *c, struct view id)
{
	(void)c;
	(void)id;
	return set_error("forbidden", "users are managed by an administrator");
}

static json_t *refuse_create(struct call *c, const json_t *asked, json_t **out)
{
	(void)asked;
	(void)out;
	return refuse_destroy(c, VIEW_NONE);
}

static json_t *refuse_update(struct call *c, struct view id, const json_t *patch)
{
	(void)patch;
	return refuse_destroy(c, id);
}

void principal_set(struct call *c)
{
	call_set(c, &(struct setting){ .create = refuse_create,
				       .update = refuse_update,
				       .destroy = refuse_destroy,
				       .state = current_state });
}

/* Filters. --------------------------------------------------------------------------------------------------------- */

static bool is_text_condition(const char *name)
{
	return is_listed("email name text", view_str(name));
}

/* Returns the text in the form of the directory's names. */
static json_t *normalize(struct view text)
{
	struct arena arena;
	struct buf lower;
	json_t *normal;

	arena_init(&arena);
	buf_init(&lower, SIZE_MAX);
	text = typed_name(typed_trim(text), &arena);
	for (size_t i = 0; i < text.len; i++)
		buf_putc(&lower, ascii_lower(text.at[i]));
	normal = json_of_text(buf_view(&lower));
	buf_finish(&lower);
	arena_finish(&arena);
	return normal;
}

/* Returns the value of a condition in the form that `meets` compares; NULL: it is not supported. */
static json_t *prepare_value(const struct principals *p, const char *name, json_t *value)
{
	if (strcmp(name, "accountIds") == 0 && json_is_array(value)) {
		json_t *prepared = json_object(); /* the owners' addresses */

		for (size_t i = 0; i < p->accounts.n; i++) {
			const struct view owner = p->accounts.at[i].address;

			if (is_wanted(value, p->accounts.at[i].id))
				(void)json_object_setn_new(prepared, (const char *)owner.at, owner.len, json_true());
		}
		return prepared;
	}
	if (!json_is_string(value) || !is_listed("email name text type timeZone", view_str(name)))
		return NULL;
	return is_text_condition(name) ? normalize(text_of_json(value)) : json_incref(value);
}

/* Checks a filter, and replaces its values by prepare_value.  False: it is not supported. */
static bool prepare_filter(const struct principals *p, json_t *filter, unsigned depth)
{
	const struct view how = text_of_json(json_object_get(filter, "operator"));
	const char *name;
	json_t *value;
	size_t i;

	if (!json_is_object(filter) || depth > DEPTH_MAX)
		return false;
	if (how.at) {
		json_array_foreach(json_object_get(filter, "conditions"), i, value)
			if (!prepare_filter(p, value, depth + 1))
				return false;
		return is_listed("AND OR NOT", how);
	}
	json_object_foreach(filter, name, value)
		if (json_object_set_new(filter, name, prepare_value(p, name, value)) != 0)
			return false;
	return true;
}

static bool name_contains(struct principal user, struct view text)
{
	json_t *normal = normalize(user.name);
	const bool contains = view_search(text_of_json(normal), 0, text) != SIZE_MAX;

	json_decref(normal);
	return contains;
}

static bool meets(const char *name, const json_t *value, struct principal user)
{
	const struct view text = text_of_json(value);

	if (json_is_object(value))
		return json_object_getn(value, (const char *)user.address.at, user.address.len);
	if (is_text_condition(name))
		return text.len == 0 || view_search(user.address, 0, text) != SIZE_MAX ||
		       (strcmp(name, "email") != 0 && name_contains(user, text));
	return strcmp(name, "type") == 0 && view_equal(text, VIEW(TYPE));
}

static bool matches(json_t *filter, struct principal user)
{
	const struct view how = text_of_json(json_object_get(filter, "operator"));
	const bool any = view_equal(how, VIEW("OR")), none = view_equal(how, VIEW("NOT"));
	const char *name;
	json_t *value;
	size_t i;

	if (how.at) {
		json_array_foreach(json_object_get(filter, "conditions"), i, value)
			if (matches(value, user) == (any || none))
				return any;
		return !any;
	}
	json_object_foreach(filter, name, value)
		if (!meets(name, value, user))
			return false;
	return true;
}

/* Principal/query. ------------------------------------------------------------------------------------------------- */

struct results {
	struct principal *users;
	size_t n;
	bool is_descending;
};

static json_t *put_result(const void *ctx, size_t i)
{
	const struct results *r = ctx;

	return id_of_principal(r->users[r->is_descending ? r->n - 1 - i : i].key);
}

static size_t find_result(const void *ctx, struct view id)
{
	const struct results *r = ctx;
	bool found = false;
	size_t i;

	for (i = 0; i < r->n && !found; i += !found) {
		json_t *one = put_result(r, i);

		found = view_equal(text_of_json(one), id);
		json_decref(one);
	}
	return i;
}

/* Returns the text that a simple filter searches for; empty if there is none. */
static struct view searched_text(json_t *filter)
{
	const char *name;
	json_t *value;

	json_object_foreach(filter, name, value)
		if (is_text_condition(name) && json_is_string(value))
			return text_of_json(value);
	return VIEW("");
}

static int by_address(const void *a, const void *b)
{
	return view_compare(((const struct principal *)a)->address, ((const struct principal *)b)->address);
}

static int by_name(const void *a, const void *b)
{
	const int order = view_compare(((const struct principal *)a)->name, ((const struct principal *)b)->name);

	return order != 0 ? order : by_address(a, b);
}

/* Lists the matching users.  Without a property to sort by, those whose address starts with the text come first, for
 * completion. */
static void find_users(const struct principals *p, json_t *filter, struct view sort, struct results *out)
{
	const size_t n = directory_count(p->directory, DIRECTORY_USERS);
	const struct view text = searched_text(filter);

	out->users = mem_array(n + 1, sizeof(out->users[0]));
	for (int pass = 0; pass < 2; pass++) {
		const size_t first = out->n;

		for (size_t i = 0; i < n; i++) {
			const struct principal user = principal_at(p, i);

			if ((sort.len > 0 || view_starts(user.address, text)) == (pass == 0) && matches(filter, user) &&
			    (is_colleague(p, user) || view_equal(user.address, text)))
				out->users[out->n++] = user;
		}
		qsort(out->users + first, out->n - first, sizeof(out->users[0]),
		      view_equal(sort, VIEW("name")) ? by_name : by_address);
	}
}

void principal_query(struct call *c)
{
	const json_t *comparator = json_array_get(call_arg(c, "sort", JSON_ARRAY), 0);
	const struct view sort = text_of_json(json_object_get(comparator, "property"));
	json_t *filter = json_deep_copy(call_arg(c, "filter", JSON_OBJECT));
	struct results r = { .is_descending = json_is_false(json_object_get(comparator, "isAscending")) };
	struct principals p;

	principals_init(&p, c);
	if (comparator && !is_listed("name email", sort))
		call_fail(c, "unsupportedSort", "Principals can only be sorted by name or email");
	if (filter && !prepare_filter(&p, filter, 0))
		call_fail(c, "unsupportedFilter",
			  "the conditions are accountIds, email, name, text, type and timeZone");
	if (!c->error && call_mails(c)) {
		find_users(&p, filter, sort, &r);
		call_query_many(c, &(struct querying){ .n = r.n, .put = put_result, .find = find_result, .ctx = &r });
		(void)json_object_set_new(c->out, "queryState", principals_state(&p));
	}
	mem_free(r.users);
	json_decref(filter);
	principals_finish(&p);
}

void principal_query_changes(struct call *c)
{
	call_fail(c, "cannotCalculateChanges", "query changes are not tracked for Principals; repeat Principal/query");
}
