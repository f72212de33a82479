#include "imapd/reading.h"

#include "mime/locked.h"

#include "lib/base/banned.h"

#define KEEP_MAX       262144u /* octets of a buffer that the next message may find */
#define IN_PARTS_LEAST 262144u /* octets of a message that are kept for its next part */
#define AHEAD_MAX      64u     /* messages that are parsed ahead … */
#define AHEAD_BYTES    524288u /* … and their bytes */

void reading_init(struct reading *r, struct imap_session *s)
{
	*r = (struct reading){ .session = s };
	buf_init(&r->octets, OBJECT_LEN_MAX);
	buf_init(&r->built_summary, MIME_SUMMARY_MAX);
	buf_init(&r->built_texts, MIME_SUMMARY_MAX);
	buf_init(&r->built_ordering, ORDERING_LEN_MAX);
	buf_init(&r->scratch, OBJECT_LEN_MAX);
	buf_init(&r->within, OBJECT_LEN_MAX);
	buf_init(&r->excerpt, OBJECT_LEN_MAX);
	buf_init(&r->range, OBJECT_LEN_MAX);
}

static void empty(struct buf *b)
{
	if (b->room > KEEP_MAX)
		buf_release(b);
	else
		buf_clear(b);
}

/* A large message that is read in parts would be read whole for each of them. */
static void put_octets_away(struct reading *r)
{
	if (r->in_parts && r->octets.len >= IN_PARTS_LEAST)
		session_keep(r->session, &r->blob, &r->octets);
	else
		empty(&r->octets);
}

void reading_finish(struct reading *r)
{
	put_octets_away(r);
	buf_finish(&r->octets);
	buf_finish(&r->built_summary);
	buf_finish(&r->built_texts);
	buf_finish(&r->built_ordering);
	buf_finish(&r->scratch);
	buf_finish(&r->within);
	buf_finish(&r->excerpt);
	buf_finish(&r->range);
	thread_table_finish(&r->threads);
}

void reading_begin(struct reading *r, const struct message *m)
{
	r->message = m;
	reading_release(r);
}

void reading_release(struct reading *r)
{
	reading_rest(r);
	put_octets_away(r);
	r->is_locked = false;
	empty(&r->built_summary);
	empty(&r->built_texts);
	empty(&r->built_ordering);
	empty(&r->scratch);
	empty(&r->within);
	empty(&r->excerpt);
	empty(&r->range);
}

void reading_rest(struct reading *r)
{
	r->has_summary = r->has_texts = r->has_ordering = false;
}

static enum fail is_expunged(struct reading *r, bool *out, struct failure *why)
{
	*out = false;
	return r->elsewhere ? FAIL_NONE : session_is_expunged(r->session, r->message->uid, out, why);
}

static enum fail note_lack(struct reading *r, enum fail fail, bool expunged)
{
	r->has_lacked |= fail == FAIL_NOTFOUND && !expunged;
	return fail;
}

static enum fail read_range(struct reading *r, uint64_t at, uint64_t len, struct buf *out, struct failure *why)
{
	bool expunged;
	enum fail fail = is_expunged(r, &expunged, why);

	if (fail != FAIL_NONE)
		return fail;
	fail = session_read_range(r->session, r->message, expunged || r->only_local, at, len, out, why);
	return note_lack(r, fail, expunged);
}

enum fail reading_whole(struct reading *r, struct buf *out, struct failure *why)
{
	return read_range(r, 0, UINT64_MAX, out, why);
}

static enum fail read_blob(struct reading *r, struct failure *why)
{
	if (r->octets.len > 0)
		return FAIL_NONE;
	r->blob = r->message->blob;
	if (!r->elsewhere && read_ahead_take(&r->session->read_ahead, &r->blob, &r->octets))
		return FAIL_NONE;
	return reading_whole(r, &r->octets, why);
}

enum fail reading_check_size(const struct reading *r, size_t size, struct failure *why)
{
	if (size == r->message->size)
		return FAIL_NONE;
	return fail_with(why, FAIL_CORRUPT, "Message %u has size %zu, but its recorded size is %llu", r->message->uid,
			 size, (unsigned long long)r->message->size);
}

enum fail reading_excerpt(struct reading *r, struct view *out, struct failure *why)
{
	const bool is_whole = oid_is_none(&r->message->parts);
	enum fail fail = FAIL_NONE;
	bool expunged;

	if (is_whole) {
		fail = read_blob(r, why);
	} else if (r->excerpt.len == 0 && (fail = is_expunged(r, &expunged, why)) == FAIL_NONE) {
		fail = session_read_excerpt(r->session, r->message, expunged || r->only_local, &r->excerpt, why);
		fail = note_lack(r, fail, expunged);
	}
	*out = buf_view(is_whole ? &r->octets : &r->excerpt);
	return fail;
}

enum fail reading_bytes(struct reading *r, uint32_t at, uint32_t len, struct view *out, struct failure *why)
{
	struct outline outline;
	enum fail fail;

	if (session_cached_outline(r->session, r->message, &outline) && (*out = outline_range(&outline, at, len)).at)
		return FAIL_NONE;
	if (oid_is_none(&r->message->parts)) {
		if ((fail = read_blob(r, why)) == FAIL_NONE)
			fail = reading_check_size(r, r->octets.len, why);
		*out = view_sub(buf_view(&r->octets), at, len);
	} else {
		buf_clear(&r->range);
		fail = read_range(r, at, len, &r->range, why);
		if (fail == FAIL_NONE && r->range.len < len)
			fail = fail_with(why, FAIL_CORRUPT, "Message %u is shorter than recorded", r->message->uid);
		*out = buf_view(&r->range);
	}
	if (out->len == 0)
		*out = VIEW("");
	return fail;
}

/* Forgets what was built, if it awaits a helper or has found none. */
static enum fail check_built(struct reading *r, struct failure *why)
{
	const enum fail fail = parse_check(why);

	if (fail != FAIL_NONE) {
		reading_rest(r);
		buf_clear(&r->built_summary);
		buf_clear(&r->built_texts);
		buf_clear(&r->built_ordering);
		r->is_locked = false;
	}
	return fail;
}

enum fail reading_stand_in_if_locked(struct reading *r, enum fail fail, struct failure *why)
{
	if (fail != FAIL_LOCKED)
		return fail;
	if (!r->is_locked) {
		summary_build(LOCKED_STAND_IN, &r->built_summary, &r->built_texts);
		ordering_build(LOCKED_STAND_IN, &r->built_ordering);
	}
	r->is_locked = true;
	return check_built(r, why);
}

/* Makes what the cache lacks: the summary and its texts at once. */
static enum fail build(struct reading *r, struct failure *why)
{
	struct view excerpt;
	enum fail fail;

	if (r->built_summary.len > 0)
		return FAIL_NONE;
	fail = reading_excerpt(r, &excerpt, why);
	if (fail != FAIL_NONE)
		return reading_stand_in_if_locked(r, fail, why);
	session_build_summary(r->session, r->message, excerpt, &r->built_summary, &r->built_texts);
	return check_built(r, why);
}

enum fail reading_summary(struct reading *r, struct failure *why)
{
	enum fail fail = FAIL_NONE;

	if (!r->has_summary && !session_cached_summary(r->session, r->message, &r->summary) &&
	    (fail = build(r, why)) == FAIL_NONE)
		fail = summary_open(buf_view(&r->built_summary), &r->summary);
	r->has_summary = fail == FAIL_NONE;
	return fail;
}

enum fail reading_texts(struct reading *r, struct failure *why)
{
	enum fail fail = FAIL_NONE;

	if (!r->has_texts && !session_cached_texts(r->session, r->message, &r->texts) &&
	    (fail = build(r, why)) == FAIL_NONE)
		fail = summary_texts_open(buf_view(&r->built_texts), &r->texts);
	r->has_texts = fail == FAIL_NONE;
	return fail;
}

enum fail reading_ordering(struct reading *r, struct failure *why)
{
	enum fail fail = FAIL_NONE;

	if (r->has_ordering || session_cached_ordering(r->session, r->message, &r->ordering)) {
		r->has_ordering = true;
		return FAIL_NONE;
	}
	if (r->built_ordering.len == 0) {
		struct view excerpt;

		if ((fail = reading_excerpt(r, &excerpt, why)) == FAIL_NONE) {
			session_build_ordering(r->session, r->message, excerpt, &r->built_ordering);
			fail = check_built(r, why);
		}
		if ((fail = reading_stand_in_if_locked(r, fail, why)) != FAIL_NONE)
			return fail;
	}
	fail = ordering_open(buf_view(&r->built_ordering), &r->ordering);
	r->has_ordering = fail == FAIL_NONE;
	return fail;
}

enum fail reading_thread(struct reading *r, uint8_t out[THREAD_ID_LEN], struct failure *why)
{
	struct imap_host *host = r->session->host;
	const uint64_t key = thread_table_key(&r->message->blob);
	enum fail fail = thread_table_read(&r->threads, host->home(host), host->source(host), key, why);

	if (fail != FAIL_NONE || thread_table_find(&r->threads, host->source(host)->keys, key, out))
		return fail;
	fail = reading_ordering(r, why);
	if (fail == FAIL_NONE) /* a locked message is a thread of its own, as in JMAP */
		memcpy(out, r->is_locked ? r->message->blob.at : r->ordering.thread.at, THREAD_ID_LEN);
	return fail;
}

enum run reading_await_threads(struct imap_session *s, bool *asked)
{
	if (*asked || !s->host->settle_threads || !s->host->source(s->host)->keys)
		return RUN_DONE;
	*asked = true;
	s->waiting = 1;
	s->host->settle_threads(s->host, s);
	return RUN_WAIT;
}

enum fail reading_header(struct reading *r, struct view *out, struct failure *why)
{
	enum fail fail = reading_summary(r, why);

	*out = LOCKED_STAND_IN;
	return fail == FAIL_NONE && !r->is_locked ? reading_bytes(r, 0, r->summary.header_len, out, why) : fail;
}

static enum fail open_skeleton(struct reading *r, struct view skeleton, struct summary *out, struct failure *why)
{
	enum fail fail;

	buf_clear(&r->scratch);
	buf_clear(&r->within);
	summary_build(skeleton, &r->scratch, &r->within);
	fail = parse_check(why);
	return fail == FAIL_NONE ? summary_open(buf_view(&r->scratch), out) : fail;
}

enum fail reading_searchable(struct reading *r, struct view *bytes, struct summary *summary, struct failure *why)
{
	enum fail fail = reading_excerpt(r, bytes, why);
	struct outline outline;

	if (fail == FAIL_NOTFOUND && r->only_local && session_cached_outline(r->session, r->message, &outline)) {
		*bytes = outline.skeleton;
		return open_skeleton(r, outline.skeleton, summary, why);
	}
	if (fail != FAIL_NONE || (fail = reading_check_size(r, bytes->len, why)) != FAIL_NONE ||
	    (fail = reading_summary(r, why)) != FAIL_NONE)
		return fail;
	*summary = r->summary;
	return FAIL_NONE;
}

void reading_parse_ahead(const struct reading *r, const struct walk *walk,
			 void (*attempt)(void *ctx, struct reading *r), void *ctx)
{
	struct imap_session *s = r->session;
	struct source *source = s->host->source(s->host);
	struct walk ahead = *walk;
	struct parse_scope scope;
	struct reading next;
	struct message m;
	uint64_t bytes = 0;
	uint32_t seq;

	if (!parse_batch_is_due(&s->parsing))
		return;
	read_ahead_finish(&s->read_ahead);
	reading_init(&next, s);
	next.only_local = true;
	for (unsigned i = 0; i < AHEAD_MAX && source->n_missing == 0 && !session_is_late(s); i++) {
		if (walk_next(&ahead, source, &m, &seq, NULL) != FAIL_NONE || m.size > AHEAD_BYTES - bytes)
			break;
		bytes += m.size;
		reading_begin(&next, &m);
		parse_scope_enter_deferred(&scope, &s->parsing);
		attempt(ctx, &next);
		parse_scope_leave(&scope);
		if (next.octets.len > 0)
			read_ahead_keep(&s->read_ahead, &next.blob, &next.octets);
	}
	reading_finish(&next);
}
