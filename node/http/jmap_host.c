/* node/http/jmap_host.c - the callbacks of struct jmap_host (jmapd/jmapd.h), on one view of an account.  (D1) to (D5)
 * are in jmap_accounts.h. */
#include "lib/mailauth/auth_record.h"
#include "mailbox/acl_op.h"
#include "mailbox/renumbering.h"
#include "mailbox/seal/seal.h"
#include "mime/outline.h"
#include "node/catch_up.h"
#include "node/delivery/inbound.h"
#include "node/delivery/inject.h"
#include "node/delivery/rspamd_train.h"
#include "node/http/jmap_account_view.h"
#include "node/http/jmap_accounts.h"
#include "node/http/jmap_fetch.h"
#include "node/http/jmap_history.h"
#include "node/http/jmap_post.h"
#include "node/http/jmap_summaries.h"
#include "node/jobs/indexing.h"
#include "node/jobs/thread_settling.h"
#include "node/login/login.h"
#include "node/node_accounts.h"
#include "objstore/borrowed.h"
#include "objstore/cold.h"
#include "objstore/evict.h"
#include "queue/outbound/change.h"
#include "replicate/cluster/host.h"
#include "replicate/hold.h"

#include "lib/base/banned.h"

/* States. ---------------------------------------------------------------------------------------------------------- */

/* A user who never had mail has no state until something changes. */
static enum fail begin_home(struct account_view *v, struct failure *why)
{
	struct op *op = op_create(OP_SUBSCRIBE);
	unsigned came;

	op->name = VIEW("INBOX");
	op->on = true;
	return v->node->host->change_home(v->node->host, v->host.user, op, &came, why);
}

static bool is_at(const struct account_snapshot *s, const struct oid *head)
{
	return s->whole && oid_equal(home_commit(s->whole), head);
}

/* Moves the snapshot to the commit `head`.  Fetches nothing, so no request sees a partial update. */
static enum fail update_snapshot(struct account_view *v, struct account_snapshot *s, const struct oid *head,
				 struct failure *why)
{
	struct home *whole = NULL, *view = NULL;
	struct source trees;
	enum fail f;

	if (is_at(s, head))
		return FAIL_NONE;
	source_blocking(&trees, v->node->store);
	f = home_load_after(&trees, head, s->whole, &whole, why);
	if (f == FAIL_NONE && v->host.guest)
		f = acl_guest_view(whole, &trees, v->host.guest, &view, why);
	if (f == FAIL_NONE)
		f = email_index_update(s->mails, view ? view : home_ref(whole), &trees, why);
	if (f == FAIL_NONE) {
		home_unref(&s->whole);
		s->whole = home_ref(whole);
	}
	home_unref(&whole);
	return f;
}

/* Moves the pin from *head to a state in which a sealed account's replies have their thread ids. */
static void settle_threads(struct account_view *v, const char *ref, struct oid *head)
{
	struct oid newer;

	thread_settling_run(indexing_threads(v->node->indexing), v->host.user);
	if (!objstore_pin_shown_ref(v->node->store, ref, PIN_REQUEST, &newer))
		return;
	objstore_unpin(v->node->store, head, PIN_REQUEST);
	*head = newer;
}

static enum fail host_mails(struct jmap_host *h, struct email_index **out, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;
	struct objstore *store = v->node->store;
	const struct oid was = v->current->pinned;
	char ref[REF_NAME_MAX + 1];
	struct oid head;
	enum fail f = v->current->whole ? FAIL_NONE : node_catch_up(v->node, h->user, false, why);

	if (f != FAIL_NONE)
		return f;
	home_ref_name(h->user, ref);
	if (!objstore_pin_shown_ref(store, ref, PIN_REQUEST, &head)) {
		f = begin_home(v, why);
		if (f == FAIL_NONE && !objstore_pin_shown_ref(store, ref, PIN_REQUEST, &head))
			f = fail_with(why, FAIL_NOTFOUND, "this account has no mail on this node");
		if (f != FAIL_NONE)
			return f;
	}
	if (v->source.keys && !is_at(v->current, &head))
		settle_threads(v, ref, &head);
	f = update_snapshot(v, v->current, &head, why);
	if (f != FAIL_NONE) {
		objstore_unpin(store, &head, PIN_REQUEST);
		return f;
	}
	v->current->pinned = head;
	if (!oid_is_none(&was))
		objstore_unpin(store, &was, PIN_REQUEST);
	account_view_note_keys(v);
	*out = v->current->mails;
	return FAIL_NONE;
}

/* (D1) */
static enum fail host_catch_up(struct jmap_host *h, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;
	const struct suspended_request s = account_view_suspend(v);
	const enum fail f = node_catch_up(v->node, h->user, true, why);

	account_view_resume(v, &s);
	return f;
}

static enum fail host_past(struct jmap_host *h, uint64_t modseq, struct home **out, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;

	return jmap_history_find(v->node->store, &v->current->pinned, h->guest, modseq, out, why);
}

/* Returns the *n UIDs that an op names.  The caller frees them. */
static uint32_t *list_uids(const struct op *op, unsigned *n)
{
	uint32_t *uids;

	*n = 0;
	for (unsigned i = 0; i < op->n_uids; i++)
		*n += op->uids[i].last - op->uids[i].first + 1;
	uids = mem_array(*n + 1, sizeof(uids[0]));
	*n = 0;
	for (unsigned i = 0; i < op->n_uids; i++)
		for (uint32_t k = 0; k <= op->uids[i].last - op->uids[i].first; k++)
			uids[(*n)++] = op->uids[i].first + k;
	return uids;
}

/* Applies the op, and trains the spam filter from it (rspamd_train.h).  JMAP names only messages that exist. */
static enum fail change_and_learn(struct account_view *v, struct op *op, struct failure *why)
{
	struct lessons *lessons = v->node->lessons;
	struct lesson *lesson = lesson_begin(lessons, v->host.user, v->current->whole, op);
	struct op_result done = { 0 };
	unsigned came;
	enum fail f;

	done.from = list_uids(op, &done.n);
	f = v->node->host->change_home(v->node->host, v->host.user, op, &came, why);
	lesson_end(lessons, lesson, f == FAIL_NONE ? &done : NULL);
	mem_free(done.from);
	return f;
}

static bool host_permits(struct jmap_host *h, const struct op *op)
{
	return !h->guest || acl_permits(((struct account_view *)h)->current->whole, h->source, h->guest, op);
}

static enum fail host_change(struct jmap_host *h, struct op *op, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;
	struct mailbox *viewed;

	if (op->n_uids > 0 && home_find_id(v->current->whole, h->source, &op->mailbox, &viewed, NULL) == FAIL_NONE)
		op->view = op_view_of(viewed);
	acl_op_set_guest(op, h->guest);
	if (host_permits(h, op))
		return change_and_learn(v, op, why);
	op_unref(&op);
	return fail_with(why, FAIL_REFUSED, "permission denied");
}

static struct directory *host_directory(struct jmap_host *h)
{
	return node_directory(((struct account_view *)h)->node);
}

static enum fail host_quota(struct jmap_host *h, struct quota_usage *out, struct failure *why)
{
	struct directory *d = host_directory(h);
	const struct quota limit = directory_quota(d, h->user);

	directory_unref(&d);
	return quota_usage_read(limit, ((struct account_view *)h)->current->whole, h->source, out, why);
}

/* (D1) */
static void host_send(struct jmap_host *h, struct smtp_submission *l)
{
	struct account_view *v = (struct account_view *)h;
	const struct jmap_reservation *r = (struct jmap_reservation *)h->memory;
	const struct suspended_request s = account_view_suspend(v);

	if (!view_equal(s.login->person, h->user))
		login_log_delegate("jmap", h->user, s.login->person, true);
	l->person = s.login->person;
	inject_message(v->node, h->user, s.address, *r->held, l);
	account_view_resume(v, &s);
}

static struct auth_record host_find_auth_record(struct jmap_host *h, struct view header)
{
	return inbound_find_auth_record(((struct account_view *)h)->node, header);
}

/* (D1) */
static enum fail host_post_form(struct jmap_host *h, const char *url, const char *form, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;
	const struct suspended_request s = account_view_suspend(v);
	const enum fail f = jmap_post_form(v->node, h->user, url, form, why);

	account_view_resume(v, &s);
	return f;
}

static enum fail host_take_back(struct jmap_host *h, struct view id, struct failure *why)
{
	return queue_cancel(((struct account_view *)h)->node->host, h->user, id, why);
}

/* Bodies that are elsewhere. --------------------------------------------------------------------------------------- */

/* (D3) */
static bool fetch_body(struct account_view *v, const struct oid *id)
{
	const struct suspended_request s = account_view_suspend(v);
	const bool came = jmap_fetch_body(v->node, id);

	account_view_resume(v, &s);
	return came;
}

/* (D3) */
static enum fail read_stored(struct account_view *v, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	enum fail f = objstore_read_local(v->node->store, id, type, out, why);

	if (f == FAIL_LATER) {
		const struct suspended_request s = account_view_suspend(v);

		f = objstore_read(v->node->store, id, type, out, why);
		account_view_resume(v, &s);
	}
	return f;
}

/* A sealed upload is read by the id of its plaintext, like any other. */
static enum fail read_object(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	struct account_view *v = (struct account_view *)((uint8_t *)s - offsetof(struct account_view, source));
	enum fail f = read_stored(v, id, type, out, why);
	const struct jmap_upload *upload =
		f == FAIL_NOTFOUND ? jmap_uploads_find(&v->uploads, v->host.clock, id) : NULL;

	if (upload && !oid_is_none(&upload->sealed)) {
		const struct oid stored = upload->sealed;

		if (type)
			*type = OBJECT_BLOB;
		return content_read(s, &stored, out, why);
	}
	objstore_note_read(s->store, id);
	if (f != FAIL_LATER && (f != FAIL_NOTFOUND || !(source_is_thin(s) || account_view_is_incomplete(v))))
		return f;
	if (!objstore_is_borrowed(s->store, id) && fetch_body(v, id))
		f = objstore_read(s->store, id, type, out, why);
	else if (objstore_read_borrowed(s->store, id, type, out))
		return FAIL_NONE;
	if (f != FAIL_NOTFOUND)
		return f;
	return source_is_thin(s)
		       ? hold_fail_absent(why)
		       : fail_with(why, FAIL_LATER, "a message has not been replicated from another node yet");
}

/* (D3) */
static void host_fetch_outlines(struct jmap_host *h, struct outline_request *r)
{
	struct account_view *v = (struct account_view *)h;
	const struct suspended_request s = account_view_suspend(v);

	jmap_fetch_outlines(v->node, h->user, r);
	account_view_resume(v, &s);
}

/* Summaries. ------------------------------------------------------------------------------------------------------- */

static void host_read_cached(struct jmap_host *h, const struct mail_copy *c, enum cached_kind kind, struct buf *out)
{
	(void)jmap_summaries_read(((struct account_view *)h)->node, h->source->keys, c, kind, out);
}

static void host_ask_index(struct jmap_host *h, struct search_question *q)
{
	q->keys = h->source->keys;
	indexing_ask(((struct account_view *)h)->node->indexing, q);
}

/* Uploads. --------------------------------------------------------------------------------------------------------- */

static bool host_has_uploaded(struct jmap_host *h, const struct oid *blob, uint64_t *size)
{
	const struct jmap_upload *upload = jmap_uploads_find(&((struct account_view *)h)->uploads, h->clock, blob);

	if (upload)
		*size = upload->size;
	return upload != NULL;
}

static enum fail host_upload(struct jmap_host *h, struct view octets, struct oid *id, struct failure *why)
{
	struct account_view *v = (struct account_view *)h;

	return jmap_uploads_add(&v->uploads, v->node, h->user, octets, id, why);
}

/* The host. -------------------------------------------------------------------------------------------------------- */

/* (D5) */
static void host_suspend_for(struct jmap_host *h, void (*work)(void *arg), void *arg)
{
	struct account_view *v = (struct account_view *)h;
	const struct suspended_request s = account_view_suspend(v);

	work(arg);
	account_view_resume(v, &s);
}

void jmap_host_init(struct account_view *v, bool is_guest)
{
	v->source = (struct source){ .read = read_object, .store = v->node->store };
	v->host = (struct jmap_host){ .user = view_str(v->user),
				      .guest = is_guest ? &v->guest : NULL,
				      .source = &v->source,
				      .clock = v->node->clock,
				      .rng = v->node->rng,
				      .mails = host_mails,
				      .catch_up = host_catch_up,
				      .past = host_past,
				      .begin_write = account_view_begin_write,
				      .end_write = account_view_end_write,
				      .suspend_for = host_suspend_for,
				      .quota = host_quota,
				      .permits = host_permits,
				      .change = host_change,
				      .directory = host_directory,
				      .ask_index = host_ask_index,
				      .read_cached = host_read_cached,
				      .fetch_outlines = host_fetch_outlines,
				      .send = host_send,
				      .find_auth_record = host_find_auth_record,
				      .post_form = host_post_form,
				      .take_back = host_take_back,
				      .upload = host_upload,
				      .has_uploaded = host_has_uploaded };
}
