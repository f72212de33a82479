/* msgtrace/query.c - searches the trace (query.h). */
#include "msgtrace/query.h"

#include "lib/base/user_input.h"
#include "mailbox/users/full_name.h"
#include "mime/accents.h"
#include "mime/mime.h"
#include "msgtrace/state.h"

#include "lib/base/banned.h"

/* An address or a domain that is searched for. */
struct wanted_address {
	bool is_set;
	struct folded_address folded;
	uint16_t hash;
};

struct trace_search {
	struct wanted_address from, to, user;
	struct view user_name, message_id, id;
	uint16_t message_id_hash, id_hash;
	uint32_t outcomes;
	const struct directory *directory;
	struct buf words, text; /* folded: what is searched for, and the current entry */
	struct trace_match {
		struct msgtrace_copy *copy;
		size_t order; /* in which it was found */
	} *found;
	size_t n;
};

/* The filter. ------------------------------------------------------------------------------------------------------ */

static struct view without_brackets(struct view text)
{
	text = view_trim(text);
	if (view_starts(text, VIEW("<")))
		text = view_from(text, 1);
	if (text.len > 0 && text.at[text.len - 1] == '>')
		text.len--;
	return view_trim(text);
}

static void want_address(struct view text, struct wanted_address *out)
{
	out->is_set = view_trim(text).len > 0;
	msgtrace_fold(without_brackets(text), &out->folded);
	out->hash = msgtrace_hash_text(out->folded.whole);
}

/* Appends the text as searches compare it, and a space. */
static void put_folded(struct buf *out, struct view text)
{
	struct arena arena;

	arena_init(&arena);
	if (text.len > 0 && view_is_utf8(text) && mime_fold(VIEW("utf-8"), typed_name(text, &arena), out) == FAIL_NONE)
		buf_putc(out, ' ');
	arena_finish(&arena);
}

static void read_filter(const struct msgtrace_filter *filter, struct arena *arena, struct trace_search *s)
{
	struct view id = view_trim(filter->id);
	uint8_t *lower = arena_alloc(arena, id.len + 1);
	struct oid fingerprint;

	want_address(filter->from, &s->from);
	want_address(filter->to, &s->to);
	want_address(filter->user, &s->user);
	s->user_name = filter->user;
	for (size_t i = 0; i < id.len; i++)
		lower[i] = ascii_lower(id.at[i]);
	s->id = view_of(lower, id.len);
	s->id_hash = msgtrace_hash_text(s->id);
	s->message_id = msgtrace_clean(without_brackets(filter->message_id), MSGTRACE_NAME_MAX, arena);
	fingerprint = msgtrace_fingerprint(s->message_id);
	s->message_id_hash = msgtrace_hash_oid(&fingerprint);
	s->outcomes = filter->outcomes ? filter->outcomes : UINT32_MAX;
	s->directory = filter->directory;
	buf_init(&s->words, SIZE_MAX);
	buf_init(&s->text, SIZE_MAX);
	put_folded(&s->words, filter->search);
	(void)accents_strip(&s->words);
}

/* Matching. -------------------------------------------------------------------------------------------------------- */

static bool may_be(const struct wanted_address *w, struct address_hashes h)
{
	return h.whole == w->hash || h.domain == w->hash;
}

static bool may_match(void *ctx, const struct msgtrace_signature *g)
{
	const struct trace_search *s = ctx;

	if ((s->id.len && g->id != s->id_hash) || (s->message_id.len && g->fingerprint != s->message_id_hash))
		return false;
	if (s->from.is_set && !may_be(&s->from, g->sender) && !may_be(&s->from, g->from))
		return false;
	if (s->to.is_set && !may_be(&s->to, g->recipient) && !may_be(&s->to, g->user) && !may_be(&s->to, g->target))
		return false;
	if (s->user.is_set) /* a sender may be shown another outcome */
		return g->user.whole == s->user.hash || g->account.whole == s->user.hash;
	return g->outcome > MSGTRACE_OUTCOMES || (s->outcomes & 1u << (g->outcome - 1));
}

static bool is_address(const struct wanted_address *w, struct view address)
{
	struct folded_address folded;

	msgtrace_fold(address, &folded);
	return address.len > 0 &&
	       (view_equal(folded.whole, w->folded.whole) || view_equal(folded.domain, w->folded.whole));
}

static bool is_from(const struct wanted_address *w, const struct msgtrace_entry *e)
{
	if (w->folded.whole.len == 0) /* a refused connection has no sender, and no recipient either */
		return e->sender.len == 0 && e->recipient.len > 0;
	return is_address(w, e->sender) || is_address(w, e->from);
}

static bool is_to(const struct wanted_address *w, const struct msgtrace_entry *e)
{
	return is_address(w, e->recipient) || is_address(w, e->user) || is_address(w, e->target);
}

static void put_user_names(struct trace_search *s, struct view user)
{
	if (user.len == 0)
		return;
	put_folded(&s->text, directory_address(s->directory, user));
	put_folded(&s->text, directory_full_name(s->directory, user));
}

static bool has_words(struct trace_search *s, const struct msgtrace_entry *e)
{
	const struct view texts[] = { e->subject, e->from_name, e->from, e->sender, e->recipient, e->target };

	buf_clear(&s->text);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		put_folded(&s->text, texts[i]);
	put_user_names(s, e->user);
	put_user_names(s, e->account);
	(void)accents_strip(&s->text);
	for (struct view rest = buf_view(&s->words); rest.len > 0;) {
		const struct view word = without_brackets(view_cut(&rest, ' '));

		if (word.len > 0 && view_search(buf_view(&s->text), 0, word) == SIZE_MAX)
			return false;
	}
	return true;
}

/* Leaves what an SMTP reply would have told the sender. */
static void hide_recipient(struct msgtrace_entry *e)
{
	const bool is_local = e->user.len > 0 || e->target.len > 0;

	if (is_local && e->outcome != MSGTRACE_REFUSED && e->outcome != MSGTRACE_REJECTED) {
		e->outcome = MSGTRACE_DELIVERED;
		e->reason = VIEW_NONE;
	} else if (is_local && e->outcome == MSGTRACE_REFUSED) { /* the cause follows, such as a quota's figures */
		e->reason = view_sub(e->reason, 0, view_search(e->reason, 0, VIEW("; ")));
	}
	e->user = e->target = e->mailbox = VIEW_NONE;
}

/* Leaves what the recipient of a submission would find in the message, whose Received field omits the account. */
static void hide_colleague(struct msgtrace_entry *e)
{
	e->account = e->client = VIEW_NONE;
	if (e->outcome == MSGTRACE_REFUSED) /* its author may never send it again */
		e->subject = e->message_id = VIEW_NONE;
}

/* An alias has an entry for each member, but its size is not the sender's business. */
static bool repeats_last(const struct trace_search *s, const struct msgtrace_entry *e)
{
	const struct msgtrace_entry *last = s->n > 0 ? &s->found[s->n - 1].copy->entry : NULL;

	return last && last->outcome == e->outcome && view_equal(last->id, e->id) &&
	       view_equal(last->recipient, e->recipient) && e->outcome != MSGTRACE_DEFERRED;
}

/* Reduces the entry to what the user may see.  False if that is nothing.  Names are compared unfolded: two users can
 * fold to the same text, as with "ß" and "ss". */
static bool show_to_user(const struct trace_search *s, struct msgtrace_entry *e)
{
	const bool is_sender = view_equal(e->account, s->user_name);

	if (view_equal(e->user, s->user_name)) {
		if (e->account.len > 0 && !is_sender)
			hide_colleague(e);
		return true;
	}
	hide_recipient(e);
	return is_sender && !repeats_last(s, e);
}

/* The filter applies to what the user may see, so that it cannot be used to probe the rest. */
static bool collect(void *ctx, const struct msgtrace_entry *entry)
{
	struct trace_search *s = ctx;
	struct msgtrace_entry e = *entry;

	if ((s->user.is_set && !show_to_user(s, &e)) || !(s->outcomes & 1u << e.outcome) ||
	    (s->id.len && !view_equal(e.id, s->id)) ||
	    (s->message_id.len && !view_equal(e.message_id, s->message_id)) ||
	    (s->from.is_set && !is_from(&s->from, &e)) || (s->to.is_set && !is_to(&s->to, &e)) ||
	    (s->words.len && !has_words(s, &e)))
		return false;
	s->found[s->n] = (struct trace_match){ msgtrace_copy_create(&e), s->n };
	s->n++;
	return true;
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

static int newest_first(const void *a, const void *b)
{
	const struct trace_match *x = a, *y = b;

	if (x->copy->entry.time_ms != y->copy->entry.time_ms)
		return x->copy->entry.time_ms > y->copy->entry.time_ms ? -1 : 1;
	return (x->order > y->order) - (x->order < y->order);
}

/* `running` owns the streams, or is NULL.  It is unlocked before the first visit, since a visitor may wait for a
 * client. */
static enum fail search_streams(struct msgtrace *running, struct msgtrace_stream *streams,
				const struct msgtrace_filter *filter, msgtrace_visitor *visit, void *ctx,
				struct failure *why)
{
	const size_t limit =
		filter->limit > 0 && filter->limit < MSGTRACE_LIMIT_MAX ? filter->limit : MSGTRACE_LIMIT_MAX;
	struct trace_search s = { .found = mem_array(MSGTRACE_KINDS * limit, sizeof(s.found[0])) };
	enum fail result = FAIL_NONE;
	struct arena arena;

	arena_init(&arena);
	read_filter(filter, &arena, &s);
	if (running)
		msgtrace_lock_streams(running);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++) {
		struct msgtrace_selector selector = {
			filter->since_ms, filter->until_ms, may_match, collect, &s, limit
		};
		enum fail f = msgtrace_stream_scan(&streams[k], &selector, why);

		result = f != FAIL_NONE ? f : result;
	}
	if (running)
		msgtrace_unlock_streams(running);
	qsort(s.found, s.n, sizeof(s.found[0]), newest_first);
	for (size_t i = 0; i < s.n; i++) {
		if (i < limit)
			visit(ctx, &s.found[i].copy->entry);
		mem_free(s.found[i].copy);
	}
	mem_free(s.found);
	buf_finish(&s.words);
	buf_finish(&s.text);
	arena_finish(&arena);
	return result;
}

enum fail msgtrace_query(struct msgtrace *t, const struct msgtrace_filter *filter, msgtrace_visitor *visit, void *ctx,
			 struct failure *why)
{
	return search_streams(t, t->streams, filter, visit, ctx, why);
}

enum fail msgtrace_query_stopped(const char *data, const struct msgtrace_filter *filter, msgtrace_visitor *visit,
				 void *ctx, struct failure *why)
{
	struct msgtrace_stream streams[MSGTRACE_KINDS];

	msgtrace_streams_init(streams, data, true);
	return search_streams(NULL, streams, filter, visit, ctx, why);
}
