#include "replicate/gossip.h"

#include <assert.h>
#include <pthread.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/age/age.h"
#include "replicate/code.h"
#include "replicate/gossip_report.h"

#include "lib/base/banned.h"

#define COUNTERS_MAX 64u  /* nodes whose counters are summed; the most links that a node has */
#define LINK_BEGAN   0    /* no kind has this index of facts_told; it has the first change since the link began */
#define PIECES_MAX   256u /* of a report: the number of a piece is one byte */
#define NAME_MAX_LEN (1 + NODE_ID_LEN + FACT_SUBJECT_MAX)
#define CODE_MAX     (1 + 1 + NODE_ID_LEN + 1 + FACT_SUBJECT_MAX + VARINT_LEN_MAX + 1 + FACT_TEXT_MAX + VARINT_LEN_MAX)

/* A fact's key: kind, node and subject. */
struct name {
	uint8_t at[NAME_MAX_LEN];
	size_t len;
};

struct entry {
	UT_hash_handle hh;
	struct entry *prev, *next; /* list of its kind, most recently changed last */
	uint64_t number;           /* sequence number of its last change */
	struct node_id from;       /* the peer that sent exactly this version; zeros: none */
	uint64_t rank;
	int64_t until_s;
	size_t text_len;
	uint8_t text[FACT_TEXT_MAX];
	struct name name;
};

struct facts {
	pthread_mutex_t lock;
	struct entry *entries;
	struct entry *kinds[FACT_KINDS];
	unsigned n[FACT_KINDS];
	uint64_t changes;
	struct node_id counters[COUNTERS_MAX];
	unsigned n_counters, next_counter;
	void (*news)(void *ctx);
	void *ctx;
	void (*key_arrived)(void *ctx);
	void *key_ctx;
	bool shares_keys; /* (F5) */
};

static const struct node_id nobody;

struct facts *facts_create(void)
{
	struct facts *f = mem_zalloc(sizeof(*f));

	pthread_mutex_init(&f->lock, NULL);
	return f;
}

static enum fact_kind kind_of(const struct entry *e)
{
	return (enum fact_kind)e->name.at[0];
}

static void forget(struct facts *f, struct entry *e)
{
	enum fact_kind kind = kind_of(e);

	assert(f->entries && e->prev); /* it is in the hash table and in the list */
	HASH_DEL(f->entries, e);
	DL_DELETE(f->kinds[kind], e);
	f->n[kind]--;
	mem_free(e);
}

void facts_destroy(struct facts **at)
{
	struct facts *f = *at;

	*at = NULL;
	if (!f)
		return;
	for (unsigned kind = 0; kind < FACT_KINDS; kind++)
		while (f->kinds[kind])
			forget(f, f->kinds[kind]);
	pthread_mutex_destroy(&f->lock);
	mem_free(f);
}

/* Looking up. ------------------------------------------------------------------------------------------------------ */

static struct name name_of(enum fact_kind kind, const struct node_id *by, struct view subject)
{
	struct name name = { .len = 1 + NODE_ID_LEN + subject.len };

	name.at[0] = (uint8_t)kind;
	memcpy(name.at + 1, by->at, NODE_ID_LEN);
	if (subject.len)
		memcpy(name.at + 1 + NODE_ID_LEN, subject.at, subject.len);
	return name;
}

static struct view subject_of(const struct entry *e)
{
	return view_from(view_of(e->name.at, e->name.len), 1 + NODE_ID_LEN);
}

/* Returns the entry, or NULL if there is none or it has expired. */
static struct entry *find(struct facts *f, const struct name *name, int64_t now_s)
{
	struct entry *e;

	HASH_FIND(hh, f->entries, name->at, name->len, e);
	if (!e || e->until_s > now_s)
		return e;
	forget(f, e);
	return NULL;
}

static void copy_out(const struct entry *e, struct known_fact *out)
{
	struct view subject = subject_of(e);

	*out = (struct known_fact){
		.rank = e->rank, .until_s = e->until_s, .subject_len = subject.len, .text_len = e->text_len
	};
	memcpy(out->subject, subject.at, subject.len);
	memcpy(out->text, e->text, e->text_len);
}

bool facts_find(struct facts *f, enum fact_kind kind, struct view subject, int64_t now_s, struct known_fact *out)
{
	const struct name name = name_of(kind, &nobody, subject);
	const struct entry *e = NULL;

	pthread_mutex_lock(&f->lock);
	if (f->n[kind] > 0)
		e = find(f, &name, now_s);
	if (e && out)
		copy_out(e, out);
	pthread_mutex_unlock(&f->lock);
	return e != NULL;
}

size_t facts_list(struct facts *f, enum fact_kind kind, int64_t now_s, struct known_fact **out)
{
	struct entry *e, *next;
	size_t n = 0, at;

	pthread_mutex_lock(&f->lock);
	DL_FOREACH_SAFE(f->kinds[kind], e, next) {
		if (e->until_s <= now_s)
			forget(f, e);
	}
	at = n = f->n[kind];
	*out = mem_array(n + 1, sizeof(**out));
	DL_FOREACH(f->kinds[kind], e)
		copy_out(e, &(*out)[--at]);
	pthread_mutex_unlock(&f->lock);
	return n;
}

/* Updating. -------------------------------------------------------------------------------------------------------- */

static void make_room(struct facts *f, enum fact_kind kind, int64_t now_s)
{
	while (f->kinds[kind] && (f->n[kind] >= FACTS_MAX || f->kinds[kind]->until_s <= now_s))
		forget(f, f->kinds[kind]);
}

bool facts_is_full(struct facts *f, enum fact_kind kind, int64_t now_s)
{
	bool full;

	pthread_mutex_lock(&f->lock);
	full = f->n[kind] >= FACTS_MAX && f->kinds[kind]->until_s > now_s;
	pthread_mutex_unlock(&f->lock);
	return full;
}

/* Marks the entry as not yet sent to peers. */
static void changed(struct facts *f, struct entry *e)
{
	e->number = ++f->changes;
	DL_APPEND(f->kinds[kind_of(e)], e);
}

static struct entry *make(struct facts *f, const struct name *name)
{
	struct entry *e = mem_zalloc(sizeof(*e));

	e->name = *name;
	HASH_ADD_KEYPTR(hh, f->entries, e->name.at, e->name.len, e);
	f->n[kind_of(e)]++;
	return e;
}

/* Remembers a node that has counters.  Nodes are few, so a sum looks up each one. */
static void note_counter(struct facts *f, const struct node_id *by)
{
	for (unsigned i = 0; i < f->n_counters; i++)
		if (node_id_equal(&f->counters[i], by))
			return;
	f->counters[f->next_counter] = *by;
	f->next_counter = (f->next_counter + 1) % COUNTERS_MAX;
	if (f->n_counters < COUNTERS_MAX)
		f->n_counters++;
}

static bool is_greater(const struct fact *fact, const struct entry *e)
{
	return fact->rank > e->rank ||
	       (fact->rank == e->rank && view_compare(fact->text, view_of(e->text, e->text_len)) > 0);
}

static bool is_same(const struct fact *fact, const struct entry *e)
{
	return fact->rank == e->rank && fact->until_s == e->until_s &&
	       view_equal(fact->text, view_of(e->text, e->text_len));
}

/* Merges a fact (F1); true if the table has changed.  `from`: the peer that sent it. */
static bool join(struct facts *f, const struct fact *fact, const struct node_id *from, int64_t now_s)
{
	const struct name name = name_of(fact->kind, &fact->by, fact->subject);
	struct entry *e = find(f, &name, now_s);
	bool is_new = e == NULL, greater = is_new || is_greater(fact, e), later;

	if (is_new) {
		make_room(f, fact->kind, now_s);
		e = make(f, &name);
	}
	later = fact->until_s > e->until_s;
	if (!greater && !later)
		return false;
	if (!is_new)
		DL_DELETE(f->kinds[fact->kind], e);
	if (greater) {
		e->rank = fact->rank;
		e->text_len = fact->text.len;
		if (fact->text.len)
			memcpy(e->text, fact->text.at, fact->text.len);
	}
	if (later)
		e->until_s = fact->until_s;
	e->from = is_same(fact, e) ? *from : nobody;
	if (!node_id_equal(&fact->by, &nobody))
		note_counter(f, &fact->by);
	changed(f, e);
	return true;
}

static bool is_good(const struct fact *fact, int64_t now_s)
{
	if (fact->kind == FACT_LABEL_KEY) /* (F4) */
		return fact->subject.len == AGE_KEY_LEN && fact->text.len == 0 && fact->until_s == FACT_NO_EXPIRY &&
		       node_id_equal(&fact->by, &nobody);
	return fact->kind > 0 && fact->kind < FACT_KINDS && fact->subject.len <= FACT_SUBJECT_MAX &&
	       fact->text.len <= FACT_TEXT_MAX && fact->until_s > now_s && fact->until_s - now_s <= FACT_LIFE_MAX_S;
}

/* Called under the lock, so that a callback never runs after facts_watch has replaced it. */
static void tell_news(const struct facts *f)
{
	if (f->news)
		f->news(f->ctx);
}

bool facts_note(struct facts *f, const struct fact *fact, int64_t now_s)
{
	bool is_news;

	pthread_mutex_lock(&f->lock);
	is_news = is_good(fact, now_s) && join(f, fact, &nobody, now_s);
	if (is_news)
		tell_news(f);
	pthread_mutex_unlock(&f->lock);
	return is_news;
}

void facts_forget(struct facts *f, enum fact_kind kind, struct view subject)
{
	const struct name name = name_of(kind, &nobody, subject);
	struct entry *e;

	pthread_mutex_lock(&f->lock);
	e = find(f, &name, 0);
	if (e)
		forget(f, e);
	pthread_mutex_unlock(&f->lock);
}

void facts_cap_rank(struct facts *f, enum fact_kind kind, uint64_t max)
{
	pthread_mutex_lock(&f->lock);
	for (struct entry *e = f->kinds[kind]; e; e = e->next)
		if (e->rank > max)
			e->rank = max;
	pthread_mutex_unlock(&f->lock);
}

uint64_t facts_count(struct facts *f, const struct node_id *by, struct view subject, uint64_t n, int64_t until_s,
		     int64_t now_s)
{
	struct name name = name_of(FACT_COUNT, by, subject);
	struct fact fact = { .kind = FACT_COUNT, .by = *by, .subject = subject, .until_s = until_s };
	const struct entry *e;
	uint64_t sum = 0;

	pthread_mutex_lock(&f->lock);
	if (n > 0 && is_good(&fact, now_s)) {
		e = find(f, &name, now_s);
		fact.rank = (e ? e->rank : 0) + n;
		(void)join(f, &fact, &nobody, now_s);
		tell_news(f);
	}
	for (unsigned i = 0; i < f->n_counters; i++) {
		name = name_of(FACT_COUNT, &f->counters[i], subject);
		e = find(f, &name, now_s);
		sum += e ? e->rank : 0;
	}
	pthread_mutex_unlock(&f->lock);
	return sum;
}

/* Between nodes. --------------------------------------------------------------------------------------------------- */

void facts_watch(struct facts *f, void (*news)(void *ctx), void *ctx)
{
	pthread_mutex_lock(&f->lock);
	f->news = news;
	f->ctx = ctx;
	pthread_mutex_unlock(&f->lock);
}

void facts_share_label_keys(struct facts *f)
{
	pthread_mutex_lock(&f->lock);
	if (!f->shares_keys) {
		f->shares_keys = true;
		tell_news(f);
	}
	pthread_mutex_unlock(&f->lock);
}

void facts_watch_label_keys(struct facts *f, void (*arrived)(void *ctx), void *ctx)
{
	pthread_mutex_lock(&f->lock);
	f->key_arrived = arrived;
	f->key_ctx = ctx;
	pthread_mutex_unlock(&f->lock);
}

static void put(struct buf *out, const struct entry *e)
{
	struct view by = view_of(e->name.at + 1, NODE_ID_LEN);

	buf_putc(out, e->name.at[0]);
	code_put_text(out, view_equal(by, view_of(nobody.at, NODE_ID_LEN)) ? VIEW_NONE : by, NODE_ID_LEN);
	code_put_text(out, subject_of(e), FACT_SUBJECT_MAX);
	code_put_varint(out, e->rank);
	code_put_text(out, view_of(e->text, e->text_len), FACT_TEXT_MAX);
	code_put_varint(out, (uint64_t)e->until_s);
}

/* Returns the first entry changed after change `number`, or NULL. */
static struct entry *first_after(struct entry *first, uint64_t number)
{
	struct entry *e = first ? first->prev : NULL, *found = NULL;

	while (e && e->number > number) {
		found = e;
		e = e == first ? NULL : e->prev;
	}
	return found;
}

/* True if the peer has sent this version over this link.  What it sent earlier it may have lost in a restart;
 * but it then writes a new report about itself. */
static bool is_echo(const struct entry *e, const struct node_id *peer, const struct facts_told *told)
{
	const bool is_own_report =
		e->name.at[0] == FACT_REPORT && view_starts(subject_of(e), view_of(peer->at, NODE_ID_LEN));

	return node_id_equal(&e->from, peer) && (is_own_report || e->number >= told->upto[LINK_BEGAN]);
}

/* (F3) True if the fact shows what a user does, or when one gets mail.  A hash hides no name that can be guessed. */
static bool is_about_user(const struct entry *e)
{
	const struct view subject = subject_of(e);

	if (kind_of(e) == FACT_COUNT)
		return subject.len > 0 && subject.at[0] > COUNT_OF_NETWORK_MAX;
	return kind_of(e) == FACT_SEEN || kind_of(e) == FACT_SPENT || kind_of(e) == FACT_PUSHED;
}

/* Returns the name of another piece of the same report. */
static struct name name_of_piece(const struct entry *e, unsigned number)
{
	struct name name = e->name;

	name.at[name.len - 1] = (uint8_t)number;
	return name;
}

/* Appends the text of the report that `e` is part of.  False: it is incomplete, or another piece changed later. */
static bool collect_report(const struct facts *f, const struct entry *e, struct buf *text)
{
	bool is_part = false;

	for (unsigned i = 0; i < PIECES_MAX && subject_of(e).len == NODE_ID_LEN + 1; i++) {
		const struct name name = name_of_piece(e, i);
		const struct entry *piece;

		HASH_FIND(hh, f->entries, name.at, name.len, piece);
		if (!piece || piece->rank != e->rank || piece->number > e->number)
			return false;
		is_part |= piece == e;
		buf_put(text, view_of(piece->text, piece->text_len));
		if (piece->text_len < FACT_TEXT_MAX)
			return is_part;
	}
	return false;
}

/* The rank is one more than that of the whole report.  All servers must agree, as a limited node hears several. */
static void put_report(struct buf *out, const struct entry *e, struct view text)
{
	struct entry piece = { .rank = e->rank + 1, .until_s = e->until_s, .text_len = FACT_TEXT_MAX };

	for (unsigned i = 0; piece.text_len == FACT_TEXT_MAX; i++) {
		piece.name = name_of_piece(e, i);
		piece.text_len = text.len < FACT_TEXT_MAX ? text.len : FACT_TEXT_MAX;
		if (piece.text_len > 0)
			memcpy(piece.text, text.at, piece.text_len);
		text = view_from(text, piece.text_len);
		put(out, &piece);
	}
}

/* (F3) Appends what a limited node gets for a piece of a report: for the last to change, all of the restricted report.
 * False: that takes more than `room` bytes.  It always fits into an empty frame. */
static bool put_restricted(const struct facts *f, const struct entry *e, const struct node_id *peer, size_t room,
			   struct buf *out)
{
	struct buf whole, restricted, pieces;
	bool fits;

	buf_init(&whole, SIZE_MAX);
	buf_init(&restricted, PIECES_MAX * FACT_TEXT_MAX - 1);
	buf_init(&pieces, SIZE_MAX);
	if (collect_report(f, e, &whole) && gossip_report_restrict(buf_view(&whole), peer, &restricted))
		put_report(&pieces, e, buf_view(&restricted));
	fits = pieces.len <= room;
	if (fits)
		buf_put(out, buf_view(&pieces));
	buf_finish(&pieces);
	buf_finish(&restricted);
	buf_finish(&whole);
	return fits;
}

/* Appends what the peer gets of the fact.  False: that may take more than `room` bytes. */
static bool put_for(const struct facts *f, const struct entry *e, struct facts_peer peer, size_t room, struct buf *out)
{
	if (peer.is_limited && kind_of(e) == FACT_REPORT)
		return put_restricted(f, e, &peer.id, room, out);
	if (CODE_MAX > room)
		return false;
	if (!peer.is_limited || !is_about_user(e))
		put(out, e);
	return true;
}

bool facts_tell(struct facts *f, struct facts_peer peer, struct facts_told *told, int64_t now_s, struct buf *out)
{
	size_t before = out->len;

	pthread_mutex_lock(&f->lock);
	if (told->upto[LINK_BEGAN] == 0)
		told->upto[LINK_BEGAN] = f->changes + 1;
	for (unsigned kind = FACT_KINDS - 1; kind > 0; kind--) { /* label keys first: they must precede their mail */
		if (kind == FACT_LABEL_KEY && (peer.is_limited || !f->shares_keys)) /* (F3), (F5) */
			continue;
		for (struct entry *e = first_after(f->kinds[kind], told->upto[kind]); e; e = e->next) {
			if (e->until_s > now_s && !is_echo(e, &peer.id, told) &&
			    !put_for(f, e, peer, FACTS_FRAME_MAX - (out->len - before), out))
				break;
			told->upto[kind] = e->number;
		}
	}
	pthread_mutex_unlock(&f->lock);
	return out->len > before;
}

/* (F3) A limited node may not say who is let in elsewhere. */
static bool accepts_from_limited(const struct facts *f, const struct node_id *peer, enum fact_kind kind)
{
	unsigned n = 0;

	if (kind != FACT_LABEL_KEY || f->n[kind] >= FACTS_MAX / 2)
		return false;
	for (const struct entry *e = f->kinds[kind]; e; e = e->next)
		n += node_id_equal(&e->from, peer);
	return n < FACTS_OF_LIMITED_MAX;
}

/* Decodes and merges one fact.  Skips it if it has expired here or is of an unknown kind. */
static void take(struct facts *f, struct facts_peer peer, struct reader *r, int64_t now_s)
{
	struct fact fact = { .kind = (enum fact_kind)code_take_octet(r, UINT8_MAX) };
	struct view by = code_take_text(r, NODE_ID_LEN);

	if (by.len == NODE_ID_LEN)
		memcpy(fact.by.at, by.at, NODE_ID_LEN);
	else if (by.len)
		reader_refuse(r, "a node has another name");
	fact.subject = code_take_text(r, FACT_SUBJECT_MAX);
	fact.rank = code_take_varint(r, UINT64_MAX);
	fact.text = code_take_text(r, FACT_TEXT_MAX);
	fact.until_s = (int64_t)code_take_varint(r, INT64_MAX);
	if (r->bad || !is_good(&fact, now_s) || (peer.is_limited && !accepts_from_limited(f, &peer.id, fact.kind)))
		return;
	f->shares_keys |= fact.kind == FACT_LABEL_KEY;
	if (join(f, &fact, &peer.id, now_s) && fact.kind == FACT_LABEL_KEY && f->key_arrived)
		f->key_arrived(f->key_ctx);
}

bool facts_take(struct facts *f, struct facts_peer peer, struct view octets, int64_t now_s)
{
	struct reader r = { .rest = octets };

	pthread_mutex_lock(&f->lock);
	while (r.rest.len && !r.bad)
		take(f, peer, &r, now_s);
	pthread_mutex_unlock(&f->lock);
	return !r.bad;
}
