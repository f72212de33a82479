#include "admin/remote/protocol.h"

#include <stdlib.h>

#include "import/engine/protocol.h"
#include "lib/auth/password.h"
#include "lib/base/resumable.h"
#include "mailbox/account_ref.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/released.h"
#include "services/credentials/key_frame.h"

#include "lib/base/banned.h"

#define DIRECTORY_POLL_MS 10

/* Frames. ---------------------------------------------------------------------------------------------------------- */

enum fail remote_write(struct pass_conn *c, uint8_t type, struct view content, struct failure *why)
{
	struct buf frame;
	enum fail f;

	buf_init(&frame, SIZE_MAX);
	buf_putc(&frame, type);
	buf_put(&frame, content);
	f = pass_write_frame(c, buf_view(&frame), why);
	password_wipe(&frame);
	buf_finish(&frame);
	return f;
}

enum fail remote_write_keys(struct pass_conn *c, const struct seal_keys *keys, struct failure *why)
{
	struct buf content;
	enum fail f;

	buf_init(&content, SIZE_MAX);
	key_frame_put(keys, &content);
	f = remote_write(c, REMOTE_KEYS, buf_view(&content), why);
	password_wipe(&content);
	buf_finish(&content);
	return f;
}

enum fail remote_write_json(struct pass_conn *c, uint8_t type, json_t *json, struct failure *why)
{
	char *text = json_dumps(json, JSON_COMPACT);
	const enum fail f = remote_write(c, type, view_str(text), why);

	free(text);
	json_decref(json);
	return f;
}

enum fail remote_read(struct pass_conn *c, struct buf *frame, uint8_t *type, struct view *content, struct failure *why)
{
	enum fail f;

	buf_clear(frame);
	f = pass_read_frame(c, frame, why);
	if (f != FAIL_NONE)
		return f;
	if (frame->len == 0)
		return fail_with(why, FAIL_REFUSED, "it sent an empty frame");
	*type = frame->at[0];
	*content = view_from(buf_view(frame), 1);
	return FAIL_NONE;
}

bool remote_ends_turn(uint8_t type)
{
	return type == IMPORT_END || type == IMPORT_QUIT;
}

/* The directory. --------------------------------------------------------------------------------------------------- */

bool remote_has_account(struct node_host *h, const struct directory *d, struct view user)
{
	struct directory_user found;

	if (directory_user(d, user, &found))
		return account_is_served(h->store, d, identity_id(h->identity), found.name);
	if (user.len > USER_NAME_MAX)
		return false;
	return account_is_stored(h->store, user); /* while it is being released, this may be the only copy */
}

json_t *remote_awaited(struct node_host *h)
{
	const struct node_id *me = identity_id(h->identity);
	struct directory *d = h->directory(h);
	json_t *users = json_object();

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (placement_role(d, me, user) == PLACEMENT_HOLDER && !account_is_served(h->store, d, me, user))
			(void)json_object_setn_new(users, (const char *)user.at, user.len, json_true());
	}
	directory_unref(&d);
	return users;
}

json_t *remote_seen(struct node_host *h)
{
	struct directory *d = h->directory(h);
	const struct lanes *seen = directory_seen(d);
	json_t *pairs = json_array();

	for (unsigned i = 0; i < seen->n; i++)
		(void)json_array_append_new(
			pairs, json_pack("[I, I]", (json_int_t)seen->at[i].lane, (json_int_t)seen->at[i].number));
	directory_unref(&d);
	return pairs;
}

static bool has_seen(struct node_host *h, const json_t *pairs)
{
	struct directory *d = h->directory(h);
	const json_t *pair;
	bool has_all = true;
	size_t i;

	json_array_foreach(pairs, i, pair) {
		const struct stamp stamp = { .lane = (uint32_t)json_integer_value(json_array_get(pair, 0)),
					     .clock = (uint64_t)json_integer_value(json_array_get(pair, 1)) };

		has_all &= stamp_is_seen(directory_seen(d), stamp);
	}
	directory_unref(&d);
	return has_all;
}

bool remote_await_directory(struct node_host *h, const json_t *seen)
{
	for (int waited_ms = 0; !has_seen(h, seen); waited_ms += DIRECTORY_POLL_MS) {
		if (waited_ms >= REMOTE_DIRECTORY_MS || node_host_is_draining(h))
			return false;
		resumable_sleep(DIRECTORY_POLL_MS);
	}
	return true;
}
