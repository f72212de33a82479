#include "node/http/laptop_sessions.h"

#include <glib.h>
#include <unistd.h>

#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "replicate/cluster/datafile.h"

#include "lib/base/banned.h"

#define FILE_NAME  "web-sessions"
#define SECRET_LEN 32u /* bytes */

bool laptop_sessions_read_secret(struct node_host *h, struct view id, struct buf *out)
{
	json_t *file = datafile_read_object(h->data, FILE_NAME);
	const bool is_read = !json_object_getn(json_object_get(file, "ended"), (const char *)id.at, id.len) &&
			     buf_unhex(out, json_get_text(file, "secret")) && out->len == SECRET_LEN;

	json_decref(file);
	return is_read;
}

static json_t *create_file(struct node_host *h)
{
	uint8_t secret[SECRET_LEN];
	struct buf hex;
	json_t *file;

	h->rng->fill(h->rng, secret, sizeof(secret));
	buf_init(&hex, SIZE_MAX);
	buf_hex(&hex, view_of(secret, sizeof(secret)));
	file = json_pack("{s:o, s:{}}", "secret", json_make_text(buf_view(&hex)), "ended");
	buf_finish(&hex);
	return file;
}

static void add_ended(json_t *ended, const struct web_session *s, int64_t now_s)
{
	const json_t *until;
	const char *id;
	void *next;

	json_object_foreach_safe(ended, next, id, until)
		if (json_integer_value(until) < now_s - WEB_SESSION_REMEMBERED_S) /* the clock may be ahead */
			(void)json_object_del(ended, id);
	(void)json_object_setn_new(ended, (const char *)s->id.at, s->id.len, json_integer(s->until_s));
}

/* `ended` may be NULL.  False: the file was not written. */
static bool update(struct node_host *h, const struct web_session *ended)
{
	struct failure why;
	bool is_new, is_done;
	json_t *file;
	int lock;

	if (datafile_lock(h->data, &lock, &why) != FAIL_NONE)
		return false;
	file = datafile_read_object(h->data, FILE_NAME);
	is_new = json_get_text(file, "secret").len != (size_t)2 * SECRET_LEN ||
		 !json_is_object(json_object_get(file, "ended"));
	if (is_new) {
		json_decref(file);
		file = create_file(h);
	}
	if (ended)
		add_ended(json_object_get(file, "ended"), ended, clock_unix_s(h->clock));
	is_done = !(is_new || ended) || datafile_replace_object(h->data, FILE_NAME, file, &why) == FAIL_NONE;
	json_decref(file);
	datafile_unlock(&lock);
	return is_done;
}

void laptop_sessions_ensure_secret(struct node_host *h)
{
	(void)update(h, NULL); /* without one, a session lasts until the node stops */
}

void laptop_sessions_end(struct node_host *h, const struct web_session *s)
{
	g_autofree char *path = g_build_filename(h->data, FILE_NAME, NULL);

	if (!update(h, s))
		(void)unlink(path);
}
