#include "admin/search/names.h"

#include "jmapd/preferences_read.h"
#include "mime/text.h"

#include "lib/base/banned.h"

#define LABEL_PREFIX VIEW("label/") /* of the preference with a label's name */

static bool is_named(const struct typed_condition *c, struct view name)
{
	struct buf folded;
	bool is_equal;

	buf_init(&folded, SIZE_MAX);
	text_fold_utf8(name, &folded);
	is_equal = view_equal(buf_view(&folded), c->folded);
	buf_finish(&folded);
	return is_equal;
}

/* By its path, its last level or its role. */
static bool names_mailbox(const struct typed_condition *c, const struct mailbox_info *info)
{
	const uint8_t *slash = memrchr(info->name.at, '/', info->name.len);

	return is_named(c, info->name) ||
	       (slash && is_named(c, view_from(info->name, (size_t)(slash - info->name.at) + 1))) ||
	       is_named(c, view_from(view_str(special_use_name(info->special_use)), 1)) ||
	       (info->special_use == SPECIAL_JUNK && is_named(c, VIEW("spam"))) ||
	       (info->special_use == SPECIAL_TRASH && is_named(c, VIEW("bin")));
}

static enum fail find_mailboxes(const struct typed_condition *c, struct home *h, struct source *s, bool *out,
				struct failure *why)
{
	bool is_found = false;

	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++) {
		struct mailbox *m;
		const enum fail f = home_mailbox(h, s, i, &m, why);

		if (f != FAIL_NONE)
			return f;
		out[i] = names_mailbox(c, mailbox_info(m));
		is_found |= out[i];
	}
	if (is_found)
		return FAIL_NONE;
	if (!is_named(c, VIEW("anywhere")) && !is_named(c, VIEW("all")))
		return fail_with(why, FAIL_NOTFOUND, "there is no folder %.*s", VIEW_FMT(view_head(c->name, 100)));
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		out[i] = true;
	return FAIL_NONE;
}

static bool names_label(const struct typed_condition *c, const json_t *preference)
{
	json_t *label = json_loads(json_string_value(preference), 0, NULL);
	const char *name = json_string_value(json_object_get(label, "name"));
	const bool is_equal = name && is_named(c, view_str(name));

	json_decref(label);
	return is_equal;
}

/* A name that no label of web mail has is the keyword itself. */
static enum fail find_keyword(const struct typed_condition *c, struct home *h, struct source *s, struct arena *arena,
			      struct view *out, struct failure *why)
{
	json_t *preferences = NULL, *value;
	const enum fail f = preferences_read(h, s, &preferences, why);
	const char *key;

	if (f != FAIL_NONE)
		return f;
	*out = c->name;
	json_object_foreach(preferences, key, value)
		if (view_starts(view_str(key), LABEL_PREFIX) && names_label(c, value))
			*out = arena_copy(arena, view_from(view_str(key), LABEL_PREFIX.len));
	json_decref(preferences);
	return FAIL_NONE;
}

enum fail search_names_resolve(struct typed_query *q, struct home *h, struct source *s, struct search_name **out,
			       struct failure *why)
{
	struct search_name *names = arena_alloc(&q->arena, q->query.n * sizeof(*names));
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < q->query.n && f == FAIL_NONE; i++) {
		const struct typed_condition *c = q->query.nodes[i].arg;

		if (c && c->kind == TYPED_FOLDER) {
			names[i].mailboxes = arena_alloc(&q->arena, home_mailboxes(h, ONLY_MAIL) + 1);
			f = find_mailboxes(c, h, s, names[i].mailboxes, why);
		} else if (c && c->kind == TYPED_LABEL) {
			f = find_keyword(c, h, s, &q->arena, &names[i].keyword, why);
		}
	}
	if (f == FAIL_NONE)
		*out = names;
	return f;
}
