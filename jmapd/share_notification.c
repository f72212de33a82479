/* jmapd/share_notification.c - ShareNotification (RFC 9670 3).
 *
 * There never is one: a server may destroy a notification once the user subscribes to its object, and shared mailboxes
 * are always subscribed.  The type's state is that of the session, so a push tells clients to fetch the session. */
#include "jmapd/method.h"

#include "jmapd/session.h"

#include "lib/base/banned.h"

static json_t *current_state(struct call *c)
{
	return session_state(c->request->login);
}

static json_t *put_none(struct call *c, struct view id, void *ctx)
{
	(void)c;
	(void)id;
	(void)ctx;
	return NULL;
}

static void list_none(struct call *c, json_t *list, void *ctx)
{
	(void)c;
	(void)list;
	(void)ctx;
}

void share_notification_get(struct call *c)
{
	call_get(c, &(struct getting){
			    .put = put_none,
			    .all = list_none,
			    .properties =
				    "created changedBy objectType objectAccountId objectId name oldRights newRights" });
	(void)json_object_set_new(c->out, "state", current_state(c));
}

void share_notification_changes(struct call *c)
{
	call_no_changes(c, current_state(c));
}

void share_notification_query(struct call *c)
{
	if (call_mails(c))
		call_query(c, json_array());
	(void)json_object_set_new(c->out, "queryState", current_state(c));
}

void share_notification_query_changes(struct call *c)
{
	call_fail(c, "cannotCalculateChanges", "query changes are not tracked; repeat ShareNotification/query");
}

static json_t *create(struct call *c, const json_t *asked, json_t **out)
{
	(void)c;
	(void)asked;
	(void)out;
	return set_error("forbidden", "only the server creates ShareNotifications");
}

static json_t *update(struct call *c, struct view id, const json_t *patch)
{
	(void)c;
	(void)id;
	(void)patch;
	return set_error("forbidden", "a ShareNotification cannot be changed");
}

static json_t *destroy(struct call *c, struct view id)
{
	(void)c;
	(void)id;
	return set_error("notFound", "there is no such ShareNotification");
}

void share_notification_set(struct call *c)
{
	call_set(c,
		 &(struct setting){ .create = create, .update = update, .destroy = destroy, .state = current_state });
}
