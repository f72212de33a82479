#include "jmapd/overview.h"

#include "jmapd/memory.h"
#include "mime/excerpt.h"
#include "mime/locked.h"

#include "lib/base/banned.h"

void overview_init(struct overview *o)
{
	*o = (struct overview){ 0 };
	buf_init(&o->bytes, OBJECT_LEN_MAX);
}

void overview_finish(struct overview *o)
{
	buf_finish(&o->bytes);
}

static bool read_outline(struct jmap_host *h, const struct mail_copy *c, struct overview *o)
{
	buf_clear(&o->bytes);
	o->is_locked = false;
	if (source_has_remote_bodies(h->source))
		h->read_cached(h, c, CACHED_OUTLINE, &o->bytes);
	o->is_outline = outline_open(buf_view(&o->bytes), &o->outline) == FAIL_NONE && o->outline.size == c->size;
	return o->is_outline;
}

static const struct mail_copy *find_copy(const struct call *c, const json_t *id)
{
	struct oid blob;
	size_t n;

	return email_of_id(text_of_json(id), &blob) ? email_index_find(c->mails, &blob, &n) : NULL;
}

void overview_fetch_outlines(struct call *c, const json_t *ids)
{
	struct outline_request request = { .n = 0 };
	struct overview o;

	overview_init(&o);
	for (size_t i = 0; i < json_array_size(ids); i++) {
		const struct mail_copy *copy = find_copy(c, json_array_get(ids, i));

		if (copy && seal_key_id_is_none(&copy->key) && !read_outline(c->host, copy, &o) &&
		    !objstore_has(c->host->source->store, &copy->blob)) {
			request.ids[request.n] = copy->blob;
			request.stored[request.n++] = copy->stored;
		}
		if (request.n == OUTLINE_REQUEST_MAX || (request.n > 0 && i + 1 == json_array_size(ids))) {
			c->host->fetch_outlines(c->host, &request);
			request.n = 0;
		}
	}
	overview_finish(&o);
}

static enum fail read_excerpt(struct jmap_host *h, struct source *s, const struct mail_copy *c, struct overview *o,
			      struct failure *why)
{
	enum fail f = jmap_reserve(h, DECODING_TIMES * c->size, why);

	buf_clear(&o->bytes);
	o->is_outline = false;
	if (f == FAIL_NONE)
		f = excerpt_read(s, &c->stored, &o->bytes, why);
	o->is_locked = f == FAIL_LOCKED;
	if (o->is_locked)
		buf_put(&o->bytes, LOCKED_STAND_IN);
	return o->is_locked ? FAIL_NONE : f;
}

enum fail overview_read(struct jmap_host *h, const struct mail_copy *c, struct overview *o, struct failure *why)
{
	return read_outline(h, c, o) ? FAIL_NONE : read_excerpt(h, h->source, c, o, why);
}

void overview_set_damaged(struct overview *o)
{
	buf_clear(&o->bytes);
	buf_puts(&o->bytes, "Subject: Damaged message\r\n\r\n");
}

enum fail overview_read_local(struct jmap_host *h, const struct mail_copy *c, bool wants_text, struct overview *o,
			      struct failure *why)
{
	struct source local;
	enum fail f;

	if (!wants_text && read_outline(h, c, o))
		return FAIL_NONE;
	source_blocking(&local, h->source->store);
	local.keys = h->source->keys;
	f = read_excerpt(h, &local, c, o, why);
	return f == FAIL_NOTFOUND && read_outline(h, c, o) ? FAIL_NONE : f;
}

void overview_find_threads(struct call *c, const json_t *ids)
{
	enum fail f = FAIL_NONE;
	struct overview o;

	overview_init(&o);
	for (size_t i = 0; i < json_array_size(ids) && f != FAIL_LATER; i++) {
		const struct mail_copy *copy = find_copy(c, json_array_get(ids, i));

		if (!copy || !mail_copy_lacks_thread(copy))
			continue;
		f = source_is_thin(c->host->source) ? overview_read_local(c->host, copy, false, &o, NULL)
						    : overview_read(c->host, copy, &o, NULL);
		if (f == FAIL_NONE && !o.is_locked)
			email_index_learn_thread(c->mails, &copy->blob, overview_message(&o));
	}
	overview_finish(&o);
}

void overview_fail_if_unavailable(struct call *c, const struct mail_copy *copy)
{
	struct failure why;
	struct overview o;

	if (!source_has_bucket(c->host->source) || c->error)
		return;
	overview_init(&o);
	if (overview_read_local(c->host, copy, true, &o, &why) == FAIL_LATER)
		call_fail_with(c, FAIL_LATER, &why);
	overview_finish(&o);
}

struct view overview_message(const struct overview *o)
{
	return o->is_outline ? o->outline.skeleton : buf_view(&o->bytes);
}

void overview_parse(const struct overview *o, struct view blob_id, const json_t *properties, struct body *out)
{
	if (o->is_outline)
		body_init_outline(out, &o->outline, blob_id, properties);
	else
		body_init(out, buf_view(&o->bytes), blob_id, properties);
}
