/* imapd/search.c - SEARCH and its answers (RFC 9051 6.4.4, 7.3.4; RFC 4731, RFC 5182; RFC 7162 3.1.5).  SORT and THREAD are
 * searches whose hits are arranged (imapd/arrange.h).
 *
 * Messages are asked one by one, key by key, and the command rests when its step's time is up: however long a search
 * takes, others of the same loop wait for milliseconds. */
#include "imapd/sort_thread.h"
#include "imapd/commands.h"
#include "imapd/outlines.h"
#include "imapd/page.h"
#include "imapd/search_index.h"
#include "imapd/search_query.h"
#include "imapd/sort_key.h"

#include "lib/base/banned.h"

#define SAVED_RANGES_MAX 65536u /* of a saved result that a session keeps; ours */
#define LOOK_EVERY       64u    /* keys at the clock, but for those that take long */

struct search {
	bool prepared, begun, asked, found; /* `asked`: all messages have been */
	unsigned returns, rounds;
	struct query query; /* one node for each key */
	struct proposal proposal;
	struct uid_range everything; /* that there may be */
	struct walk walk;
	bool has;    /* `message` is being asked: */
	unsigned at; /* the next node */
	bool slow;   /* the last one took long: it read the message, or searched all of it */
	struct message message;
	uint32_t seq;
	struct reading reading;
	uint32_t outlines_asked; /* for outlines_await */
	bool threads_asked;      /* for reading_await_threads */
	bool has_locked;         /* the text of a message could not be searched without its key */
	bool has_unreadable;     /* a message was skipped because it is damaged, or the disk has failed */
	struct ranges hits; /* as the answer counts */
	struct ranges uids; /* for "$" */
	struct arrangement arrangement;
	struct places places; /* SEARCH_PARTIAL … */
	struct ranges page;   /* … and what is told of it, unless it is arranged */
	uint64_t modseq, min_modseq, max_modseq;
	bool headed;           /* the answer's beginning is out */
	unsigned told;         /* ranges that are out … */
	uint32_t told_of_next; /* … and numbers of the next, where each is told */
};

static void finish(void *work)
{
	struct search *w = work;

	reading_finish(&w->reading);
	query_finish(&w->query);
	proposal_finish(&w->proposal);
	ranges_finish(&w->hits);
	ranges_finish(&w->uids);
	ranges_finish(&w->page);
	arrangement_finish(&w->arrangement);
}

/* RFC 9051 6.4.4: an unknown charset is refused also where no text is in it. */
static enum fail check_charset(struct view charset, struct failure *why)
{
	struct buf none;
	enum fail fail;

	buf_init(&none, 0);
	fail = mime_fold(charset, VIEW(""), &none);
	buf_finish(&none);
	return fail == FAIL_NONE ? fail : fail_with(why, FAIL_EXISTS, "The charset is unknown");
}

static enum run refuse(struct imap_session *s, enum fail fail, struct failure *why)
{
	if (parse_check(why) != FAIL_NONE) /* a helper converts the search strings too */
		return session_fail(s, why->class, why);
	if (fail == FAIL_EXISTS)
		return session_no(
			s, "[BADCHARSET (UTF-8 US-ASCII ISO-8859-1)] Unknown charset or invalid search string");
	return session_fail(s, fail, why);
}

/* RUN_DONE: all is ready, or there is an answer already. */
static enum run prepare(struct imap_session *s, struct search *w)
{
	const struct imap_search *c = &s->command.search;
	struct failure why;
	enum fail fail;

	if (w->query.n == 0) {
		if ((fail = check_charset(c->charset, &why)) != FAIL_NONE)
			return refuse(s, fail, &why);
		query_init(&w->query, SEARCH_INDEX_TERMS_MAX);
	}
	while (w->query.n < c->n) {
		if (w->query.n % LOOK_EVERY == LOOK_EVERY - 1 && session_is_late(s))
			return RUN_MORE;
		if ((fail = search_add_key(s, &c->keys[w->query.n], &w->query, &why)) != FAIL_NONE)
			return refuse(s, fail, &why);
	}
	query_link(&w->query);
	return RUN_DONE;
}

static void begin(struct imap_session *s, struct search *w, struct buf *out)
{
	const struct imap_search *c = &s->command.search;
	const struct query_node *required;

	w->everything = (struct uid_range){ 1, UID_LAST };
	w->walk = (struct walk){ .shown = &s->shown, .ranges = &w->everything, .n = 1 };
	if (proposal_narrow(&w->proposal, s, &w->query)) {
		w->walk.ranges = w->proposal.walk.at;
		w->walk.n = w->proposal.walk.n;
	} else if ((required = query_required_uids(&w->query))) {
		w->walk.ranges = required->uids;
		w->walk.n = required->n_uids;
	}
	w->returns = c->extended ? c->returns : SEARCH_ALL;
	if (c->modseq)
		session_enable_condstore(s, out);
	reading_init(&w->reading, s);
	w->reading.only_local = session_is_thin(s);
	w->begun = true;
}

static void note_hit(struct imap_session *s, struct search *w)
{
	const struct message *m = &w->message;

	if (w->hits.n == 0)
		w->min_modseq = m->modseq;
	w->max_modseq = m->modseq;
	if (m->modseq > w->modseq)
		w->modseq = m->modseq;
	ranges_add(&w->hits, s->command.uid ? m->uid : w->seq);
	if ((w->returns & SEARCH_SAVE) || arranges(&s->command.search))
		ranges_add(&w->uids, m->uid);
}

/* An outage of the bucket or the helpers fails the command, because it would hide most of the mail. */
static void note_unread(struct imap_session *s, struct search *w, enum fail fail, const struct failure *why)
{
	struct log_line line;

	if (fail == FAIL_NOTFOUND || fail == FAIL_LOCKED) /* it was expunged, or the client is told */
		return;
	if (fail == FAIL_LATER && (source_has_bucket(s->host->source(s->host)) || parse_check(NULL) != FAIL_NONE)) {
		(void)session_fail(s, fail, why);
		return;
	}
	w->has_unreadable = true;
	session_log_begin(s, &line, LOG_ERROR, "imap-search-failed");
	log_number(&line, "uid", w->message.uid);
	log_text(&line, "error", why->text);
	log_end(&line);
}

static enum run take_hit(struct imap_session *s, struct search *w)
{
	const struct imap_search *c = &s->command.search;
	struct failure why;
	enum fail fail = FAIL_NONE;

	if (arranges(c) && sort_needs_ordering(c) &&
	    outlines_await(s, &w->message, &w->walk, &w->outlines_asked) == RUN_WAIT) {
		reading_rest(&w->reading);
		return RUN_WAIT;
	}
	if (arranges(c))
		fail = arrangement_take(&w->arrangement, c, &w->reading, &why);
	if (fail == FAIL_AGAIN) {
		reading_rest(&w->reading);
		session_look_ahead_ordering(s, &w->walk);
		return RUN_WARM;
	}
	if (fail == FAIL_NONE)
		note_hit(s, w);
	else
		note_unread(s, w, fail, &why);
	return RUN_DONE;
}

static void try_message(void *search, struct reading *r)
{
	struct search *w = search;
	unsigned at = query_begin(&w->query);
	struct failure why;

	while (at < QUERY_MISMATCH && !session_is_late(r->session) &&
	       search_step(&w->query, &w->proposal.question, r, &at, &why) == FAIL_NONE)
		continue;
	(void)query_begin(&w->query); /* forgets this message's header */
}

/* Asks the message at hand.  A message that cannot be read is no hit. */
static enum run ask_one(struct imap_session *s, struct search *w)
{
	while (w->at < QUERY_MISMATCH) {
		enum query_cost cost = w->query.nodes[w->at].cost;
		size_t octets = w->reading.octets.len + w->reading.excerpt.len;
		struct failure why;
		enum fail fail;

		if ((++w->rounds % LOOK_EVERY == 0 || w->slow) && session_is_late(s)) {
			reading_rest(&w->reading);
			return RUN_MORE;
		}
		if (cost >= QUERY_COST_SUMMARY && !w->query.nodes[w->at].first &&
		    outlines_await(s, &w->message, &w->walk, &w->outlines_asked) == RUN_WAIT) {
			reading_rest(&w->reading);
			return RUN_WAIT;
		}
		fail = search_step(&w->query, &w->proposal.question, &w->reading, &w->at, &why);
		w->slow = cost == QUERY_COST_TEXT || w->reading.octets.len + w->reading.excerpt.len > octets ||
			  w->reading.range.len > 0;
		if (fail == FAIL_AGAIN) {
			reading_rest(&w->reading);
			reading_parse_ahead(&w->reading, &w->walk, try_message, w);
			session_look_ahead(s, &w->walk, w->query.nodes[0].cost > QUERY_COST_SUMMARY);
			return RUN_WARM;
		}
		if (fail != FAIL_NONE) {
			w->has_locked |= fail == FAIL_LOCKED;
			note_unread(s, w, fail, &why);
			return RUN_DONE;
		}
	}
	return w->at == QUERY_MATCH ? take_hit(s, w) : RUN_DONE;
}

/* RUN_DONE: all messages have been asked, or there is an answer already. */
static enum run ask_all(struct imap_session *s, struct search *w)
{
	struct source *source = s->host->source(s->host);

	for (;;) {
		enum run run;

		if (!w->has) {
			struct failure why;
			enum fail fail = walk_next(&w->walk, source, &w->message, &w->seq, &why);

			if (fail == FAIL_NOTFOUND)
				return RUN_DONE;
			if (fail != FAIL_NONE)
				return session_fail(s, fail, &why);
			w->has = true;
			w->at = query_begin(&w->query);
			reading_begin(&w->reading, &w->message);
		}
		if ((run = ask_one(s, w)) != RUN_DONE || s->answer.len > 0)
			return run;
		w->has = false;
	}
}

/* MIN and MAX are the first and the last, of SORT in its order (RFC 5267 3.1). */
static uint32_t first_hit(const struct imap_session *s, const struct search *w)
{
	if (!arranges(&s->command.search))
		return w->hits.at[0].first;
	return arrangement_number(s, &w->arrangement, arrangement_first(&w->arrangement));
}

static uint32_t last_hit(const struct imap_session *s, const struct search *w)
{
	if (!arranges(&s->command.search))
		return w->hits.at[w->hits.n - 1].last;
	return arrangement_number(s, &w->arrangement, arrangement_last(&w->arrangement));
}

static enum run find_modseq(struct imap_session *s, uint32_t uid, uint64_t *out)
{
	struct message m;
	struct failure why;
	enum fail fail = shown_message(&s->shown, s->host->source(s->host), uid, &m, &why);

	if (fail != FAIL_NONE)
		return session_fail(s, fail, &why);
	*out = m.modseq;
	return RUN_DONE;
}

/* Puts what SORT or THREAD found in order.  Its first and its last are others than those of the mailbox. */
static enum run settle(struct imap_session *s, struct search *w)
{
	struct arrangement *a = &w->arrangement;
	enum run run = arrangement_settle(s, a, &w->uids);

	if (run != RUN_DONE || !s->command.search.modseq || w->uids.n == 0 || s->command.search.thread != THREAD_NONE)
		return run;
	if ((run = find_modseq(s, arrangement_first(a), &w->min_modseq)) != RUN_DONE || s->answer.len > 0)
		return run;
	return find_modseq(s, arrangement_last(a), &w->max_modseq);
}

/* All messages are hits, and nothing has to be known of them. */
static void take_all(struct imap_session *s, struct search *w)
{
	const struct ranges *all = &w->arrangement.all;

	for (unsigned i = 0; i < all->n; i++) {
		ranges_add_range(&w->uids, all->at[i].first, all->at[i].last);
		if (s->command.uid)
			ranges_add_range(&w->hits, all->at[i].first, all->at[i].last);
	}
	if (!s->command.uid && all->n > 0)
		ranges_add_range(&w->hits, 1, shown_messages(&s->shown));
}

static bool never_late(void *ctx)
{
	(void)ctx;
	return false;
}

/* The UIDs of the page that was asked for, in order of UID. */
static void add_page(const struct search *w, bool arranged, struct sorting *to)
{
	struct ranges page = { 0 };

	if (arranged)
		for (uint64_t i = w->places.from; i < w->places.to; i++)
			sorting_add_number(to, w->arrangement.order->at[i], w->arrangement.order->at[i]);
	else
		ranges_part(&page, w->uids.at, w->uids.n, w->places.from, w->places.to);
	for (unsigned i = 0; i < page.n; i++)
		for (uint32_t uid = page.at[i].first; uid <= page.at[i].last; uid++)
			sorting_add_number(to, uid, uid);
	ranges_finish(&page);
}

/* "$" is of all that was found, or of just MIN, MAX and the page if only these were asked for (RFC 5182 2.4, RFC 9394
 * 3.2). */
static void save(struct imap_session *s, struct search *w)
{
	bool arranged = arranges(&s->command.search);
	struct sorting some = { 0 };

	ranges_finish(&s->saved);
	if ((w->returns & (SEARCH_ALL | SEARCH_COUNT)) || w->returns == SEARCH_SAVE || w->uids.n == 0) {
		s->saved = w->uids;
		w->uids = (struct ranges){ 0 };
		return;
	}
	if (w->returns & SEARCH_MIN)
		sorting_add_number(&some, 0, arranged ? arrangement_first(&w->arrangement) : w->uids.at[0].first);
	if (w->returns & SEARCH_MAX)
		sorting_add_number(&some, 0,
				   arranged ? arrangement_last(&w->arrangement) : w->uids.at[w->uids.n - 1].last);
	if (w->returns & SEARCH_PARTIAL)
		add_page(w, arranged, &some);
	(void)sorting_step(&some, never_late, NULL);
	for (uint32_t i = 0; i < some.n; i++)
		if (i == 0 || some.at[i].first != some.at[i - 1].first)
			ranges_add(&s->saved, (uint32_t)some.at[i].first);
	sorting_finish(&some);
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

/* RFC 9051: SEARCH answers with ESEARCH, once its client has enabled that revision. */
static bool is_extended(const struct imap_session *s)
{
	return s->command.search.extended || (s->rev2 && !arranges(&s->command.search));
}

static void put_number(struct buf *out, const char *name, uint64_t number)
{
	buf_puts(out, name);
	buf_decimal(out, number);
}

static void put_head(struct imap_session *s, const struct search *w, struct buf *out)
{
	const struct ranges *hits = &w->hits;

	if (!is_extended(s)) {
		buf_puts(out, "* ");
		buf_put(out, s->command.uid ? view_from(s->command.name, 4) : s->command.name);
		return;
	}
	buf_puts(out, "* ESEARCH (TAG \"");
	buf_put(out, s->command.tag); /* it has no octet that may not stand there */
	buf_puts(out, s->command.uid ? "\") UID" : "\")");
	if ((w->returns & SEARCH_MIN) && hits->n > 0)
		put_number(out, " MIN ", first_hit(s, w));
	if ((w->returns & SEARCH_MAX) && hits->n > 0)
		put_number(out, " MAX ", last_hit(s, w));
	if (w->returns & SEARCH_COUNT)
		put_number(out, " COUNT ", ranges_count(hits->at, hits->n));
	if ((w->returns & SEARCH_ALL) && hits->n > 0)
		buf_puts(out, " ALL ");
	if (w->returns & SEARCH_PARTIAL) {
		buf_puts(out, " PARTIAL (");
		buf_put(out, s->command.search.page.text);
		buf_puts(out, w->places.from < w->places.to ? " " : " NIL");
	}
}

/* RUN_MORE: `out` is full. */
static enum run put_hits(struct imap_session *s, struct search *w, struct buf *out)
{
	const struct ranges *told = w->returns & SEARCH_PARTIAL ? &w->page : &w->hits;
	bool extended = is_extended(s);

	if (!(w->returns & (SEARCH_ALL | SEARCH_PARTIAL)))
		return RUN_DONE;
	if (arranges(&s->command.search))
		return extended ? arrangement_put_set(s, &w->arrangement, (uint32_t)w->places.from,
						      (uint32_t)w->places.to, out)
				: arrangement_put(s, &w->arrangement, out);
	for (; w->told < told->n; w->told++, w->told_of_next = 0) {
		struct uid_range r = told->at[w->told];

		if (session_is_full(out))
			return RUN_MORE;
		if (extended) {
			if (w->told > 0)
				buf_putc(out, ',');
			ranges_put(out, &r, 1);
			continue;
		}
		for (; w->told_of_next <= r.last - r.first; w->told_of_next++) {
			if (session_is_full(out))
				return RUN_MORE;
			put_number(out, " ", r.first + w->told_of_next);
		}
	}
	return RUN_DONE;
}

/* The highest MODSEQ of what is told: RFC 7162 3.1.5, RFC 4731 3.2. */
static uint64_t modseq_told(const struct search *w)
{
	unsigned ends = w->returns & (SEARCH_MIN | SEARCH_MAX);

	if ((w->returns & (SEARCH_ALL | SEARCH_COUNT | SEARCH_PARTIAL)) || ends == 0)
		return w->modseq;
	if (ends == SEARCH_MIN)
		return w->min_modseq;
	if (ends == SEARCH_MAX)
		return w->max_modseq;
	return w->min_modseq > w->max_modseq ? w->min_modseq : w->max_modseq;
}

static void put_tail(struct imap_session *s, const struct search *w, struct buf *out)
{
	if (w->returns & SEARCH_PARTIAL)
		buf_putc(out, ')');
	if (s->command.search.modseq && w->hits.n > 0 && s->command.search.thread == THREAD_NONE) {
		put_number(out, is_extended(s) ? " MODSEQ " : " (MODSEQ ", modseq_told(w));
		if (!is_extended(s))
			buf_putc(out, ')');
	}
	buf_puts(out, "\r\n");
}

static enum run tell(struct imap_session *s, struct search *w, struct buf *out)
{
	enum run run;

	if (w->reading.has_lacked) /* a warning: RFC 9051 7.1.2 */
		buf_puts(out, "* NO [UNAVAILABLE] The result is incomplete: some messages are not stored on this node\r\n");
	if (w->has_locked)
		buf_puts(out, "* NO [NOPERM] The result is incomplete: some messages are sealed with a key that is not open\r\n");
	if (w->has_unreadable)
		buf_puts(out, "* NO [CORRUPTION] The result is incomplete: some messages cannot be read\r\n");
	w->reading.has_lacked = w->has_locked = w->has_unreadable = false;
	if (w->returns == SEARCH_SAVE)
		return RUN_DONE; /* RFC 5182 2.1: nothing but the tagged answer */
	if (!w->headed)
		put_head(s, w, out);
	w->headed = true;
	run = put_hits(s, w, out);
	if (run == RUN_DONE)
		put_tail(s, w, out);
	return run;
}

/* What of it is told. */
static void choose_places(const struct imap_session *s, struct search *w)
{
	uint64_t found = ranges_count(w->hits.at, w->hits.n);

	w->places = (struct places){ 0, found };
	if (!(w->returns & SEARCH_PARTIAL))
		return;
	w->places = page_places(&s->command.search.page, found);
	ranges_part(&w->page, w->hits.at, w->hits.n, w->places.from, w->places.to);
}

/* RUN_DONE: all is found and in order, or there is an answer already. */
static enum run find(struct imap_session *s, struct search *w)
{
	const struct imap_search *c = &s->command.search;
	enum run run;

	if (arranges(c) && ((run = arrangement_begin(s, &w->arrangement)) != RUN_DONE || s->answer.len > 0))
		return run;
	if (!w->asked && arrangement_has_all(c, &w->arrangement))
		take_all(s, w);
	else if (!w->asked && ((run = ask_all(s, w)) != RUN_DONE || s->answer.len > 0))
		return run;
	w->asked = true;
	if (arranges(c) && ((run = settle(s, w)) != RUN_DONE || s->answer.len > 0))
		return run;
	choose_places(s, w);
	w->found = true;
	return RUN_DONE;
}

static bool names_thread(const struct imap_search *c)
{
	for (unsigned i = 0; i < c->n; i++)
		if (c->keys[i].kind == KEY_THREADID)
			return true;
	return false;
}

static enum run search(struct imap_session *s, struct buf *out)
{
	struct search *w = session_work(s, sizeof(*w), finish);
	enum run run;

	if (!w->begun) {
		if (!w->prepared && ((run = prepare(s, w)) != RUN_DONE || s->answer.len > 0))
			return run;
		w->prepared = true;
		if (names_thread(&s->command.search) && reading_await_threads(s, &w->threads_asked) == RUN_WAIT)
			return RUN_WAIT;
		if ((run = proposal_ask(&w->proposal, s, &w->query)) != RUN_DONE || s->answer.len > 0)
			return run;
		begin(s, w, out);
	}
	if (!w->found && ((run = find(s, w)) != RUN_DONE || s->answer.len > 0))
		return run;
	if ((w->returns & SEARCH_SAVE) && w->uids.n > SAVED_RANGES_MAX)
		return session_no(s, "[NOTSAVED] The result is too large to save");
	if ((run = tell(s, w, out)) != RUN_DONE)
		return run;
	if (w->returns & SEARCH_SAVE)
		save(s, w);
	return session_ok(s, "Done");
}

enum run imap_run_search(struct imap_session *s, struct buf *out)
{
	enum run run = search(s, out);

	/* RFC 5182 2.1: once SAVE has got a NO, "$" is empty. */
	if (run == RUN_DONE && s->status == ANSWER_NO && (s->command.search.returns & SEARCH_SAVE))
		ranges_finish(&s->saved);
	return run;
}
