/* jmapd/thread.c - Thread/get and /changes (RFC 8621 3). */
#include "jmapd/method.h"

#include "jmapd/email_changes.h"

#include "lib/base/banned.h"

static json_t *put_thread(struct call *c, struct view id, void *ctx)
{
	const struct mail_copy *const *copies = NULL;
	uint8_t thread[THREAD_ID_LEN];
	json_t *emails;
	size_t n = 0;

	(void)ctx;
	if (thread_of_id(id, thread))
		copies = email_index_find_thread(c->mails, view_of(thread, sizeof(thread)), &n);
	if (!copies)
		return NULL;
	emails = json_array();
	for (size_t i = 0; i < n; i++)
		if (copies[i]->is_first)
			(void)json_array_append_new(emails, id_of_email(&copies[i]->blob));
	return json_pack("{s:o, s:o}", "id", id_of_thread(view_of(thread, sizeof(thread))), "emailIds", emails);
}

void thread_get(struct call *c)
{
	call_get(c, &(struct getting){ .put = put_thread, .properties = "emailIds" });
}

/* Returns the net change in each thread's number of Emails: {id: number}. */
static json_t *count_changes(const struct mail_changes *changes)
{
	json_t *counts = json_object();

	for (size_t i = 0; i < changes->n; i++) {
		const struct mail_change *one = &changes->at[i];
		json_t *id;
		json_int_t n;

		if (one->was == one->is)
			continue;
		id = id_of_thread(view_of(one->thread, THREAD_ID_LEN));
		n = json_integer_value(json_object_get(counts, json_string_value(id)));
		(void)json_object_set_new(counts, json_string_value(id), json_integer(n + (one->is ? 1 : -1)));
		json_decref(id);
	}
	return counts;
}

static size_t count_emails(struct email_index *m, const char *id)
{
	const struct mail_copy *const *copies = NULL;
	uint8_t thread[THREAD_ID_LEN];
	size_t n = 0, emails = 0;

	if (thread_of_id(view_str(id), thread))
		copies = email_index_find_thread(m, view_of(thread, sizeof(thread)), &n);
	for (size_t i = 0; copies && i < n; i++)
		emails += copies[i]->is_first;
	return emails;
}

/* A thread changes when it gains or loses Emails, and exists while it has any. */
static void answer(struct call *c, const struct mail_changes *changes)
{
	json_t *counts = count_changes(changes), *lists[] = { json_array(), json_array(), json_array() };
	const char *id;
	json_t *more;

	json_object_foreach(counts, id, more) {
		const json_int_t now = (json_int_t)count_emails(c->mails, id), before = now - json_integer_value(more);

		if (now > 0 || before > 0)
			(void)json_array_append_new(lists[before <= 0 ? 0 : now > 0 ? 1 : 2], json_string(id));
	}
	json_decref(counts);
	call_changes(c, lists[0], lists[1], lists[2]);
}

void thread_changes(struct call *c)
{
	struct home *was = call_since(c);
	struct mail_changes changes;
	struct failure why;
	enum fail f;

	if (!was)
		return;
	f = email_index_changes(c->mails, was, c->host->source, &changes, &why);
	if (f == FAIL_NONE)
		answer(c, &changes);
	else
		call_fail_with(c, f, &why);
	mail_changes_finish(&changes);
	home_unref(&was);
}
