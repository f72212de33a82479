#include "jmapd/overview.h"

#include "jmapd/memory.h"
#include "mailbox/mime/excerpt.h"
#include "mailbox/mime/locked.h"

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
		h->read_outline(h, c, &o->bytes);
	o->is_outline = outline_open(buf_view(&o->bytes), &o->outline) == FAIL_NONE && o->outline.size == c->size;
	return o->is_outline;
}

void overview_fetch_outlines(struct call *c, const json_t *ids)
{
	struct outline_request request = { .n = 0 };
	struct overview o;

	overview_init(&o);
	for (size_t i = 0; i < json_array_size(ids); i++) {
		const struct mail_copy *copy = NULL;
		struct oid blob;
		size_t n;

		if (email_of_id(text_of_json(json_array_get(ids, i)), &blob))
			copy = email_index_find(c->mails, &blob, &n);
		if (copy && seal_key_id_is_none(&copy->key) && !read_outline(c->host, copy, &o) &&
		    !objstore_has(c->host->source->store, &blob)) {
			request.ids[request.n] = blob;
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
