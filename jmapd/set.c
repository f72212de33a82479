/* jmapd/set.c - the generic X/set method (RFC 8620 5.3). */
#include "jmapd/method.h"

#include "jmapd/access.h"

#include "lib/base/banned.h"

#define NAMED_MAX 100u /* properties in one error; ours */

json_t *set_error(const char *type, const char *text)
{
	return json_pack("{s:s, s:o*}", "type", type, "description", text ? json_of_text(view_str(text)) : NULL);
}

json_t *invalid_property(const char *property, const char *text)
{
	json_t *error = set_error("invalidProperties", text);

	(void)json_object_set_new(error, "properties", json_pack("[s]", property));
	return error;
}

void add_invalid(json_t **error, const char *property, const char *text)
{
	json_t *properties = json_object_get(*error, "properties");

	if (!*error)
		*error = invalid_property(property, text);
	else if (json_array_size(properties) < NAMED_MAX && !is_wanted(properties, property))
		(void)json_array_append_new(properties, json_string(property));
	if (text && !json_object_get(*error, "description"))
		(void)json_object_set_new(*error, "description", json_of_text(view_str(text)));
}

void call_put_or_null(struct call *c, const char *name, json_t *some)
{
	const bool is_empty = json_object_size(some) + json_array_size(some) == 0;

	(void)json_object_set(c->out, name, is_empty ? json_null() : some);
	json_decref(some);
}

/* The host's own text may name private mailboxes, such as a parent, or give the owner's usage. */
static const char *text_for_guest(enum fail f)
{
	switch (f) {
	case FAIL_NOTFOUND:
		return "there is no such mailbox";
	case FAIL_FULL:
		return "there is not enough storage";
	case FAIL_EXISTS:
		return "a mailbox with this name already exists";
	case FAIL_REFUSED:
		return "a name or a keyword is invalid, or a limit is reached";
	default:
		return "the shared account is unavailable; try again later";
	}
}

json_t *call_change(struct call *c, struct op *op)
{
	json_t *forbidden = call_check_op(c, op);
	struct failure why;
	enum fail f;

	if (forbidden) {
		op_unref(&op);
		return forbidden;
	}
	f = c->host->change(c->host, op, &why);
	if (f == FAIL_NONE)
		f = c->host->mails(c->host, &c->mails, &why);
	if (f != FAIL_NONE && c->host->guest)
		(void)fail_with(&why, f, "%s", text_for_guest(f));
	switch (f) {
	case FAIL_NONE:
		return NULL;
	case FAIL_NOTFOUND:
		return set_error("notFound", why.text);
	case FAIL_FULL:
		return set_error("overQuota", why.text);
	case FAIL_EXISTS:
	case FAIL_REFUSED:
		return set_error("invalidProperties", why.text);
	default:
		return set_error("serverUnavailable", why.text);
	}
}

static json_t *state_of(struct call *c, const struct setting *s)
{
	return s->state ? s->state(c) : id_of_state(c->mails);
}

/* False: the call has failed. */
static bool begin(struct call *c, const struct setting *s)
{
	const struct view expected = text_of_json(call_arg(c, "ifInState", JSON_STRING));
	json_t *state;

	if (c->error || !call_mails(c))
		return false;
	state = state_of(c, s);
	if (state && expected.at && !view_equal(expected, text_of_json(state)))
		call_fail(c, "stateMismatch", "the current state does not match ifInState");
	(void)json_object_set_new(c->out, "oldState", state);
	return !c->error;
}

/* True if `asked` refers by "#id" to an object that is still to be created. */
static bool needs_another(json_t *asked, const json_t *waiting)
{
	const char *name;
	json_t *value;

	json_object_foreach(asked, name, value) {
		if (view_starts(text_of_json(value), VIEW("#")) &&
		    json_object_get(waiting, json_string_value(value) + 1))
			return true;
	}
	return false;
}

/* Returns the key of the first object without pending dependencies; in a cycle, the first key. */
static const char *find_next(json_t *waiting)
{
	const char *key;
	json_t *one;

	json_object_foreach(waiting, key, one)
		if (!needs_another(one, waiting))
			return key;
	return json_object_iter_key(json_object_iter(waiting));
}

/* Moves what create_many makes from `waiting` to `created`.  False: it made nothing. */
static bool create_ready(struct call *c, const struct setting *s, json_t *waiting, json_t *created)
{
	json_t *ready = json_object(), *made = json_object(), *one;
	const char *key;
	bool any;

	json_object_foreach(waiting, key, one)
		if (!needs_another(one, waiting))
			(void)json_object_set(ready, key, one);
	s->create_many(c, ready, made);
	json_object_foreach(made, key, one) {
		(void)json_object_set(c->request->created, key, json_object_get(one, "id"));
		(void)json_object_set(created, key, one);
		(void)json_object_del(waiting, key);
	}
	any = json_object_size(made) > 0;
	json_decref(made);
	json_decref(ready);
	return any;
}

/* Creates the objects, and records each under its creation id. */
static void create_all(struct call *c, const struct setting *s, const json_t *all)
{
	json_t *created = json_object(), *refused = json_object(), *waiting = json_copy((json_t *)all);

	while (s->create_many && create_ready(c, s, waiting, created))
		;
	while (json_object_size(waiting) > 0) {
		const char *key = find_next(waiting);
		json_t *made = NULL, *error = s->create(c, json_object_get(waiting, key), &made);

		if (error) {
			(void)json_object_set_new(refused, key, error);
		} else {
			(void)json_object_set(c->request->created, key, json_object_get(made, "id"));
			(void)json_object_set_new(created, key, made);
		}
		(void)json_object_del(waiting, key);
	}
	json_decref(waiting);
	call_put_or_null(c, "created", created);
	call_put_or_null(c, "notCreated", refused);
}

static void update_all(struct call *c, const struct setting *s, const json_t *all)
{
	json_t *updated = json_object(), *refused = json_object(), *one;
	const char *key;

	if (s->update_many)
		s->update_many(c, all, refused);
	json_object_foreach((json_t *)all, key, one) {
		json_t *error = s->update ? s->update(c, call_id(c, view_str(key)), one) : NULL;

		if (error)
			(void)json_object_set_new(refused, key, error);
		if (!json_object_get(refused, key))
			(void)json_object_set_new(updated, key, json_null());
	}
	call_put_or_null(c, "updated", updated);
	call_put_or_null(c, "notUpdated", refused);
}

static void destroy_all(struct call *c, const struct setting *s, const json_t *all)
{
	json_t *destroyed = json_array(), *refused = json_object();
	const json_t *one;
	size_t i;

	if (s->destroy_many)
		s->destroy_many(c, all, refused);
	json_array_foreach(all, i, one) {
		json_t *error = s->destroy ? s->destroy(c, call_id(c, text_of_json(one))) : NULL;

		if (error)
			(void)json_object_set_new(refused, json_string_value(one), error);
		if (!json_object_get(refused, json_string_value(one)))
			(void)json_array_append(destroyed, (json_t *)one);
	}
	call_put_or_null(c, "destroyed", destroyed);
	call_put_or_null(c, "notDestroyed", refused);
}

static bool are_strings(const json_t *all)
{
	const json_t *one;
	size_t i;

	json_array_foreach(all, i, one)
		if (!json_is_string(one))
			return false;
	return true;
}

static bool are_objects(const json_t *all)
{
	const char *key;
	json_t *one;

	json_object_foreach((json_t *)all, key, one)
		if (!json_is_object(one))
			return false;
	return true;
}

void call_set(struct call *c, const struct setting *s)
{
	const json_t *create = call_arg(c, "create", JSON_OBJECT), *update = call_arg(c, "update", JSON_OBJECT),
		     *destroy = call_arg(c, "destroy", JSON_ARRAY);

	if (json_object_size(create) + json_object_size(update) + json_array_size(destroy) > OBJECTS_MAX)
		call_fail(c, "requestTooLarge", "too many objects; the limit is %u", OBJECTS_MAX);
	if (!are_strings(destroy) || !are_objects(create) || !are_objects(update))
		call_fail(c, "invalidArguments", "ids must be strings, and create and update values must be objects");
	if (c->error || !begin(c, s))
		return;
	create_all(c, s, create);
	if (s->update || s->update_many)
		update_all(c, s, update);
	if (s->destroy || s->destroy_many)
		destroy_all(c, s, destroy);
	(void)json_object_set_new(c->out, "newState", state_of(c, s));
}
