/* replicate/erasure/seal_convert.c - reads messages, and exchanges their stored forms in batches (seal_convert.h).
 *
 * (V1) A new round of erasures begins before the pass's first message is sealed.  So no state has the sealed form
 *      without telling each node to erase the plain one, whatever crashes.
 * (V2) A message is converted only if its bytes give its id.  That of a sealed message may be a limited node's claim.
 * (V3) Both forms take space until a sweep.  On a nearly full disk the pass fails, and leaves that space to deliveries.
 */
#include "replicate/erasure/seal_convert.h"

#include "mailbox/seal/seal_progress.h"
#include "mime/isolation.h"
#include "mime/pieces.h"
#include "replicate/erasure/form_batch.h"

#include "lib/base/banned.h"

#define PASS_MS 20000 /* other accounts wait that long, and the pinned state keeps the old forms */

struct converting {
	const struct seal_pass *pass;
	struct seal_pass_result *result;
	struct source source;
	struct buf bytes; /* of the current message */
	struct form_batch batch;
	int64_t end_ms; /* monotonic */
};

/* (V1) */
static enum fail begin_round(const struct converting *c, struct failure *why)
{
	struct node_host *host = c->pass->host;
	unsigned unused;

	return host->change_home(host, c->pass->user, seal_erasure_begin_round(identity_id(host->identity), host->rng),
				 &unused, why);
}

static enum fail add_form(struct converting *c, const struct guid *mailbox, const struct message *m,
			  struct failure *why)
{
	const struct view bytes = buf_view(&c->bytes);
	const struct age_key *label_key = m->date >= c->pass->label_since_s ? c->pass->label_key : NULL;
	struct parts *parts;
	struct parse_scope scope;

	parse_scope_enter(&scope, c->pass->user);
	parts = c->pass->public ? pieces_seal_labelled(bytes, c->pass->public, label_key, c->pass->host->rng)
				: pieces_cut(bytes);
	parse_scope_leave(&scope);
	return form_batch_add(&c->batch, mailbox, m, parts, parts ? NULL : blob_create(bytes), why);
}

/* (V2) */
static bool read_message(struct converting *c, const struct message *m)
{
	struct oid id;

	buf_clear(&c->bytes);
	if (content_read(&c->source, message_stored(m), &c->bytes, NULL) != FAIL_NONE)
		return false;
	id = object_id(OBJECT_BLOB, buf_view(&c->bytes));
	return oid_equal(&id, &m->blob) && c->bytes.len == m->size;
}

static bool must_end(const struct converting *c)
{
	struct node_host *host = c->pass->host;

	return c->pass->only_looks || node_host_is_draining(host) ||
	       (c->result->read > 0 && host->clock->steady_ms(host->clock) >= c->end_ms);
}

static enum fail convert_message(void *ctx, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct converting *c = ctx;
	enum fail f = FAIL_NONE;

	if (message_is_sealed(m) == (c->pass->public != NULL))
		return FAIL_NONE;
	if (message_is_sealed(m) && !seal_keys_find(c->pass->keys, &m->key)) {
		c->result->locked++;
		return FAIL_NONE;
	}
	c->result->has_more = must_end(c);
	if (c->result->has_more)
		return FAIL_AGAIN;
	if (objstore_is_short(c->pass->host->store)) /* (V3) */
		return fail_with(why, FAIL_LATER,
				 "the disk is nearly full, so old mail is not converted; free some space");
	if (!read_message(c, m)) {
		c->result->unreadable++;
		return FAIL_NONE;
	}
	if (c->result->read++ == 0 && c->pass->public)
		f = begin_round(c, why);
	return f == FAIL_NONE ? add_form(c, mailbox, m, why) : f;
}

enum fail seal_convert(const struct seal_pass *pass, struct seal_pass_result *out, struct failure *why)
{
	struct clock *clock = pass->host->clock;
	struct converting c = { .pass = pass,
				.result = out,
				.batch = { pass->host, pass->user },
				.end_ms = clock->steady_ms(clock) + PASS_MS };
	enum fail f;

	*out = (struct seal_pass_result){ 0 };
	source_blocking(&c.source, pass->host->store);
	c.source.keys = pass->keys;
	buf_init(&c.bytes, OBJECT_LEN_MAX);
	f = seal_each_message(pass->state, pass->since, &c.source, convert_message, &c, why);
	if (f == FAIL_NONE || out->has_more)
		f = form_batch_flush(&c.batch, why);
	out->converted = c.batch.converted;
	form_batch_finish(&c.batch);
	buf_finish(&c.bytes);
	return f;
}
