/* queue/entry.c - the record format of queue entries (entry.h).
 *
 *     created 1795359399 41.0
 *     blob 6f1e0c…                                     the message
 *     each-at-0 waits 1795359699 1 direct 451 later    recipient 0: state, time, tries, route or -, answer or -
 *     each-to 0 bob@example.net                        recipient, address
 *     each-dsn 0 6 rfc822;bob@example.net              recipient, notify, ORCPT
 *     each-recall 0 dropped                            recipient; dropped, or held
 *     recalled 6f1e0c…                                 the message at the time of the recall
 *     each-apart 0 unsure                              recipient; dropped (enum queue_apart), or unsure
 *     each-told 0 late                                 recipient; late, or end
 *     told-held 1795359399                             the time of the last hold that the sender was told of
 *     filed yes                                        or the blob of the Sent copy, if a node filed it
 *     shown yes
 *     until 1795445799
 *     release 1795999000                               the time of a scheduled send
 *     retried 1795359500                               the last `queue retry`
 *     draft 0a5b93…                                    the source Email of a JMAP submission
 *     jmap i7a0c… T51e9…                               the ids of Identity and Thread
 *     flags 8bit utf8 full
 *     from <ada@example.org>
 *     passed-for club@example.org                      struct queue_forward_origin; its other members are flags
 *     passed-from fay@example.com
 *     passed-auth mx.example.org; arc=none; …          removed with the blob
 *     list club@example.org
 *     list-leave q83vEj…
 *     spool {"to":[…                                   the envelope of spooled mail
 *     envid QQ314159
 *     owner 0f3a…
 *     trace 5c1f09…                                    the trace id, unless that is the record's name
 *
 * The stage of a reply is appended to its line as text, "(in reply to RCPT TO)", which older versions show and keep.
 * Before it stands the server that made the connection, if that was not the owner: "(sent through NAME)".
 *
 * Each recipient's state has its own key, so a change can require that the recipient has no lines other than those it
 * has seen.
 *
 * A scheduled message is stored as `held`, with `release` as its time, so older versions do not send it early.
 *
 * A record is limited to RECORD_LEN_MAX, and a message whose state cannot be written would be sent repeatedly.  Answers
 * are therefore truncated further as the number of recipients grows, and ORCPT values are stored only if they fit. */
#include "queue/entry.h"

#include <assert.h>

#include "lib/base/limits.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define STATE_KEY   "each-at-"
#define ANSWERS_MAX (128u << 10) /* bytes of all answers in a record */
#define ORCPTS_MAX  (128u << 10) /* bytes of all ORCPT values */

static const char *const state_names[QUEUE_STATES] = { "waits", "held", "dropped", "dot", "failed", "sent" };

const char *queue_state_name(enum queue_state s)
{
	return state_names[s];
}

struct queue_table queue_table_at(unsigned i)
{
	struct queue_table t = { ".queue-" };

	assert(i < QUEUE_TABLES);
	t.s[strlen(t.s)] = "0123456789abcdef"[i]; /* not printf: every change of an account asks for all the names */
	return t;
}

struct queue_table queue_table_of(struct view id)
{
	uint8_t c = id.len ? id.at[0] : '0';

	return queue_table_at(c >= 'a' ? (c - 'a' + 10u) % QUEUE_TABLES : (c - '0') % QUEUE_TABLES);
}

/* The key's first digit selects the table.  Random digits follow, so that abbreviated ids differ in listings. */
void queue_id_put(struct rng *rng, struct view key, struct buf *out)
{
	uint8_t random[QUEUE_ID_LEN / 2];
	struct buf digits;

	rng->fill(rng, random, sizeof(random));
	buf_init(&digits, QUEUE_ID_LEN);
	buf_hex(&digits, view_of(random, sizeof(random)));
	buf_put(out, view_sub(key, 0, 1));
	buf_put(out, view_sub(buf_view(&digits), 0, QUEUE_ID_LEN - key.len));
	buf_put(out, view_from(key, 1));
	buf_finish(&digits);
}

bool queue_id_has_key(struct view id, struct view key)
{
	return id.len == QUEUE_ID_LEN && key.len == QUEUE_KEY_LEN && id.at[0] == key.at[0] &&
	       view_equal(view_from(id, QUEUE_ID_LEN - QUEUE_KEY_LEN + 1), view_from(key, 1));
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool read_index(struct view text, unsigned *i)
{
	uint64_t n;

	if (!view_decimal(text, SMTP_RECIPIENTS_MAX - 1, &n))
		return false;
	*i = (unsigned)n;
	return true;
}

/* Finds the recipient that the line refers to; *rest is the value without the index.  False if there is none. */
static bool read_whom(const struct record_line *l, unsigned *i, struct view *rest)
{
	*rest = l->value;
	if (view_starts(l->key, VIEW(STATE_KEY)))
		return read_index(view_from(l->key, sizeof(STATE_KEY) - 1), i);
	return view_starts(l->key, VIEW("each-")) && read_index(view_cut(rest, ' '), i);
}

/* An empty value is stored as "-". */
static struct view read_word(struct view word)
{
	return view_equal(word, VIEW("-")) ? VIEW_NONE : word;
}

static bool read_state(struct view word, enum queue_state *out)
{
	for (unsigned s = 0; s < QUEUE_STATES; s++)
		if (view_equal(word, view_str(state_names[s]))) {
			*out = (enum queue_state)s;
			return true;
		}
	return false;
}

static bool read_at(struct view value, struct queue_recipient *out)
{
	uint64_t at, tries;

	if (!read_state(view_cut(&value, ' '), &out->state) || !view_decimal(view_cut(&value, ' '), INT64_MAX, &at) ||
	    !view_decimal(view_cut(&value, ' '), UINT32_MAX, &tries))
		return false;
	out->at = (int64_t)at;
	out->tries = (unsigned)tries;
	out->route = read_word(view_cut(&value, ' '));
	out->answer = read_word(value);
	out->stage = answer_cut_stage(&out->answer);
	out->through = answer_cut_through(&out->answer);
	return true;
}

/* QUEUE_PENDING and QUEUE_HELD have equal rank, so their stamps decide. */
static unsigned rank_of(enum queue_state s)
{
	return s <= QUEUE_HELD ? 0 : (unsigned)s;
}

static void take_at(struct queue_recipient *r, struct stamp *newest, const struct queue_recipient *line,
		    struct stamp stamp)
{
	bool first = newest->clock == 0;

	if (!first && rank_of(line->state) < rank_of(r->state))
		return;
	if (!first && rank_of(line->state) == rank_of(r->state) && !stamp_is_newer(stamp, *newest))
		return;
	*newest = stamp;
	r->state = line->state;
	r->at = line->at;
	r->tries = line->tries;
	r->route = line->route;
	r->answer = line->answer;
	r->stage = line->stage;
	r->through = line->through;
}

static void take_line(struct queue_entry *e, struct stamp *newest, const struct record_line *l)
{
	struct queue_recipient line = { 0 };
	struct view value;
	uint64_t notify;
	unsigned i;

	if (!read_whom(l, &i, &value) || i >= e->n)
		return;
	if (view_equal(l->key, VIEW("each-to")))
		e->to[i].address = value;
	else if (view_starts(l->key, VIEW(STATE_KEY)) && read_at(value, &line))
		take_at(&e->to[i], &newest[i], &line, l->stamp);
	else if (view_equal(l->key, VIEW("each-recall"))) {
		enum queue_recall recall = view_equal(value, VIEW("held")) ? RECALL_HELD : RECALL_DROPPED;

		if (recall > e->to[i].recall)
			e->to[i].recall = recall;
	} else if (view_equal(l->key, VIEW("each-apart"))) {
		enum queue_apart apart = view_equal(value, VIEW("unsure")) ? APART_UNSURE : APART_DROPPED;

		if (apart > e->to[i].apart)
			e->to[i].apart = apart;
	} else if (view_equal(l->key, VIEW("each-told")))
		*(view_equal(value, VIEW("late")) ? &e->to[i].told_late : &e->to[i].told_end) = true;
	else if (view_equal(l->key, VIEW("each-dsn")) && view_decimal(view_cut(&value, ' '), 15, &notify)) {
		e->to[i].notify = (unsigned)notify;
		e->to[i].orcpt = read_word(value);
	}
}

/* Turns a recipient that is stored as held only for its scheduled send back into QUEUE_PENDING. */
static void take_release(const struct queue_entry *e, struct queue_recipient *r)
{
	if (!e->release || r->state != QUEUE_HELD || r->at != e->release)
		return;
	r->state = QUEUE_PENDING;
	r->later = e->release;
	r->answer = VIEW_NONE;
}

static unsigned count_recipients(const struct record *r)
{
	unsigned n = 0;

	for (size_t i = 0; i < r->n; i++) {
		struct view value;
		unsigned at;

		if (view_equal(r->lines[i].key, VIEW("each-to")) && read_whom(&r->lines[i], &at, &value) && at >= n)
			n = at + 1;
	}
	return n;
}

static bool has_word(struct view words, struct view word)
{
	while (words.len)
		if (view_equal(view_cut(&words, ' '), word))
			return true;
	return false;
}

bool queue_entry_read(const struct record *r, struct arena *arena, struct queue_entry *out)
{
	struct view from = record_value(r, "from"), flags = record_value(r, "flags");
	struct table_attachment message = table_attachment_read(record_value(r, "blob"));
	uint64_t until = 0, release = 0, retried = 0, told_held = 0;
	struct stamp *newest;
	bool whole = true;

	*out = (struct queue_entry){ .id = r->name, .created = record_created(r), .n = count_recipients(r) };
	if (from.len < 2 || out->n == 0)
		return false;
	out->blob = message.id;
	out->stored = message.stored;
	out->recalled = table_attachment_read(record_value(r, "recalled")).stored;
	out->from = view_sub(from, 1, from.len - 2);
	out->owner = record_value(r, "owner");
	out->trace_id = record_value(r, "trace").len > 0 ? record_value(r, "trace") : r->name;
	out->envid = record_value(r, "envid");
	out->filed = record_value(r, "filed").len > 0;
	(void)oid_of_hex(record_value(r, "filed"), &out->copy);
	out->shown = record_value(r, "shown").len > 0;
	if (view_decimal(record_value(r, "until"), INT64_MAX, &until))
		out->until = (int64_t)until;
	if (view_decimal(record_value(r, "release"), INT64_MAX, &release))
		out->release = (int64_t)release;
	if (view_decimal(record_value(r, "retried"), INT64_MAX, &retried))
		out->retried = (int64_t)retried;
	if (view_decimal(record_value(r, "told-held"), INT64_MAX, &told_held))
		out->told_held = (int64_t)told_held;
	(void)oid_of_hex(record_value(r, "draft"), &out->draft);
	out->jmap = record_value(r, "jmap");
	out->spool = record_value(r, "spool");
	out->eight_bit = has_word(flags, VIEW("8bit"));
	out->utf8 = has_word(flags, VIEW("utf8"));
	out->proven = has_word(flags, VIEW("proven"));
	out->no_copy = has_word(flags, VIEW("nocopy"));
	out->is_event = has_word(flags, VIEW("event"));
	out->is_for_archive = has_word(flags, VIEW("archive"));
	out->passed = (struct queue_forward_origin){ .address = record_value(r, "passed-for"),
						     .author = record_value(r, "passed-from"),
						     .auth_results = record_value(r, "passed-auth"),
						     .list = record_value(r, "list"),
						     .leave_token = record_value(r, "list-leave"),
						     .for_member = has_word(flags, VIEW("member")),
						     .forged = has_word(flags, VIEW("forged")),
						     .only_copy = has_word(flags, VIEW("only")),
						     .junk = has_word(flags, VIEW("junk")),
						     .by_alias = has_word(flags, VIEW("alias")),
						     .to_old_server = has_word(flags, VIEW("old-server")),
						     .has_catch_all = has_word(flags, VIEW("catch-all")),
						     .is_late = has_word(flags, VIEW("late")),
						     .postmaster_has_it = has_word(flags, VIEW("postmaster")) };
	if (has_word(flags, VIEW("dmarc-report")))
		out->report = QUEUE_DMARC_REPORT;
	if (has_word(flags, VIEW("tls-report")))
		out->report = QUEUE_TLS_REPORT;
	out->ret_full = has_word(flags, VIEW("full"));
	out->ret_headers = has_word(flags, VIEW("headers"));
	out->to = arena_alloc(arena, out->n * sizeof(out->to[0]));
	newest = arena_alloc(arena, out->n * sizeof(newest[0]));
	for (size_t i = 0; i < r->n; i++)
		take_line(out, newest, &r->lines[i]);
	for (unsigned i = 0; i < out->n; i++) {
		whole &= out->to[i].address.len > 0 && newest[i].clock > 0;
		take_release(out, &out->to[i]);
	}
	return whole && (!oid_is_none(&out->blob) || out->until);
}

/* Excerpts. -------------------------------------------------------------------------------------------------------- */

/* The last address stays, because edits depend on the number of recipients. */
struct record *queue_excerpt(const struct record *r, const unsigned *which, unsigned n)
{
	const unsigned last = count_recipients(r) - 1;
	struct record_line *lines = mem_array(r->n, sizeof(lines[0]));
	bool is_kept[SMTP_RECIPIENTS_MAX] = { false };
	struct record *excerpt;
	size_t n_lines = 0;

	for (unsigned k = 0; k < n; k++)
		is_kept[which[k]] = true;
	for (const struct record_line *l = r->lines; l < r->lines + r->n; l++) {
		struct view rest;
		unsigned i;

		if (!read_whom(l, &i, &rest) || is_kept[i] || (i == last && view_equal(l->key, VIEW("each-to"))))
			lines[n_lines++] = *l;
	}
	excerpt = record_of_lines(r->name, lines, n_lines);
	assert(excerpt);
	mem_free(lines);
	return excerpt;
}

void queue_excerpt_read(const struct record *r, struct arena *arena, struct queue_entry *out)
{
	(void)queue_entry_read(r, arena, out);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* Appends the state line of recipient i of n. */
static void put_at(unsigned i, unsigned n, const struct queue_recipient *r, struct buf *edits)
{
	const bool is_later = queue_is_scheduled(r);
	struct view answer = is_later ? VIEW("its sender wants it to go later") : r->answer;
	struct buf value;
	char key[32];

	assert(i < n);
	answer = view_trim(view_head(answer, ANSWERS_MAX / n < QUEUE_ANSWER_MAX ? ANSWERS_MAX / n : QUEUE_ANSWER_MAX));
	(void)snprintf(key, sizeof(key), STATE_KEY "%u", i);
	buf_init(&value, RECORD_LEN_MAX);
	buf_printf(&value, "%s %lld %u %.*s ", state_names[is_later ? QUEUE_HELD : r->state], (long long)r->at,
		   r->tries, VIEW_FMT(r->route.len ? r->route : VIEW("-")));
	answer_put(&value, answer.len ? answer : VIEW("-"), false);
	if (answer.len > 0 && !is_later && answer.len + r->through.len <= ANSWERS_MAX / n)
		answer_put_through(&value, r->through);
	answer_put_stage(&value, answer, r->stage);
	table_put_edit(edits, '+', key, buf_view(&value));
	buf_finish(&value);
}

static void put_recipient(unsigned i, const struct queue_recipient *r, bool orcpt, struct buf *edits)
{
	struct buf value;

	buf_init(&value, RECORD_LEN_MAX);
	buf_printf(&value, "%u %.*s", i, VIEW_FMT(r->address));
	table_put_edit(edits, '+', "each-to", buf_view(&value));
	if (r->notify || (r->orcpt.len && orcpt)) {
		buf_clear(&value);
		buf_printf(&value, "%u %u %.*s", i, r->notify, VIEW_FMT(r->orcpt.len && orcpt ? r->orcpt : VIEW("-")));
		table_put_edit(edits, '+', "each-dsn", buf_view(&value));
	}
	buf_finish(&value);
}

static bool has_room_for_orcpt(const struct queue_entry *e)
{
	size_t len = 0;

	for (unsigned i = 0; i < e->n; i++)
		len += e->to[i].orcpt.len;
	return len <= ORCPTS_MAX;
}

void queue_put_retried(int64_t now, struct buf *edits)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%lld", (long long)now);
	table_put_edit(edits, '+', "retried", view_str(text));
}

void queue_entry_put(const struct queue_entry *e, struct buf *edits)
{
	bool orcpt = has_room_for_orcpt(e);
	struct buf value;

	buf_init(&value, RECORD_LEN_MAX);
	buf_printf(&value, "<%.*s>", VIEW_FMT(e->from));
	table_put_edit(edits, '!', "from", VIEW_NONE);
	table_put_edit(edits, '+', "from", buf_view(&value));
	if (e->retried)
		queue_put_retried(e->retried, edits);
	if (e->owner.len)
		table_put_edit(edits, '+', "owner", e->owner);
	if (e->trace_id.len && !view_equal(e->trace_id, e->id))
		table_put_edit(edits, '+', "trace", e->trace_id);
	if (e->envid.len)
		table_put_edit(edits, '+', "envid", e->envid);
	if (e->filed)
		table_put_edit(edits, '+', "filed", VIEW("yes"));
	buf_clear(&value);
	if (e->until) {
		buf_printf(&value, "%lld", (long long)e->until);
		table_put_edit(edits, '+', "until", buf_view(&value));
		buf_clear(&value);
	}
	if (e->release) {
		buf_printf(&value, "%lld", (long long)e->release);
		table_put_edit(edits, '+', "release", buf_view(&value));
		buf_clear(&value);
	}
	if (!oid_is_none(&e->draft))
		table_put_edit(edits, '+', "draft", view_str(oid_hex(&e->draft).s));
	if (e->jmap.len)
		table_put_edit(edits, '+', "jmap", e->jmap);
	if (e->spool.len)
		table_put_edit(edits, '+', "spool", e->spool);
	if (e->passed.address.len)
		table_put_edit(edits, '+', "passed-for", e->passed.address);
	if (e->passed.author.len)
		table_put_edit(edits, '+', "passed-from", e->passed.author);
	if (record_may_hold(e->passed.auth_results))
		table_put_edit(edits, '+', "passed-auth", e->passed.auth_results);
	if (e->passed.list.len)
		table_put_edit(edits, '+', "list", e->passed.list);
	if (e->passed.leave_token.len)
		table_put_edit(edits, '+', "list-leave", e->passed.leave_token);
	buf_printf(&value, "%s%s", e->passed.for_member ? "member " : "", e->is_for_archive ? "archive " : "");
	buf_printf(&value, "%s%s%s", e->passed.forged ? "forged " : "", e->passed.only_copy ? "only " : "",
		   e->passed.junk ? "junk " : "");
	buf_printf(&value, "%s%s%s%s", e->no_copy ? "nocopy " : "", e->passed.by_alias ? "alias " : "",
		   e->passed.postmaster_has_it ? "postmaster " : "", e->is_event ? "event " : "");
	buf_printf(&value, "%s%s%s", e->passed.to_old_server ? "old-server " : "",
		   e->passed.has_catch_all ? "catch-all " : "", e->passed.is_late ? "late " : "");
	if (e->report != QUEUE_NO_REPORT)
		buf_puts(&value, e->report == QUEUE_TLS_REPORT ? "tls-report " : "dmarc-report ");
	buf_printf(&value, "%s%s%s%s%s", e->eight_bit ? "8bit " : "", e->utf8 ? "utf8 " : "",
		   e->proven ? "proven " : "", e->ret_full ? "full " : "", e->ret_headers ? "headers " : "");
	if (value.len)
		table_put_edit(edits, '+', "flags", view_head(buf_view(&value), value.len - 1));
	buf_finish(&value);
	for (unsigned i = 0; i < e->n; i++) {
		put_recipient(i, &e->to[i], orcpt, edits);
		put_at(i, e->n, &e->to[i], edits);
	}
}

int64_t queue_since(const struct queue_entry *e)
{
	return e->release > e->created ? e->release : e->created;
}

int64_t queue_held_since(const struct queue_entry *e)
{
	int64_t since = 0;

	for (unsigned i = 0; i < e->n; i++)
		if (e->to[i].state == QUEUE_HELD && e->to[i].at > since)
			since = e->to[i].at;
	return since;
}

bool queue_is_canceled(const struct queue_entry *e)
{
	for (unsigned i = 0; i < e->n; i++)
		if (e->to[i].state != QUEUE_DROPPED)
			return false;
	return true;
}

static void expect_owner(const struct record *r, struct buf *edits)
{
	struct view owner = record_value(r, "owner");

	table_put_edit(edits, owner.len ? '?' : '!', "owner", owner);
}

void queue_put_owner(const struct record *r, struct view owner, struct buf *edits)
{
	expect_owner(r, edits);
	if (owner.len)
		table_put_edit(edits, '+', "owner", owner);
	else if (record_value(r, "owner").len)
		table_put_edit(edits, '-', "owner", record_value(r, "owner"));
}

void queue_put_state(const struct record *r, unsigned i, const struct queue_recipient *next, struct buf *edits)
{
	char key[32];

	(void)snprintf(key, sizeof(key), STATE_KEY "%u", i);
	expect_owner(r, edits);
	for (size_t k = 0; k < r->n; k++)
		if (view_equal(r->lines[k].key, view_str(key))) {
			table_put_edit(edits, '?', key, r->lines[k].value);
			table_put_edit(edits, '-', key, r->lines[k].value);
		}
	table_put_edit(edits, '!', key, VIEW_NONE);
	put_at(i, count_recipients(r), next, edits);
}

void queue_put_notified(unsigned i, bool end, struct buf *edits)
{
	char value[32];

	(void)snprintf(value, sizeof(value), "%u %s", i, end ? "end" : "late");
	table_put_edit(edits, '+', "each-told", view_str(value));
}

void queue_put_told_held(const struct queue_entry *e, struct buf *edits)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%lld", (long long)queue_held_since(e));
	queue_put_expect_blob(e, edits);
	table_put_edit(edits, '+', "told-held", view_str(text));
}

void queue_put_recall(const struct record *r, unsigned i, enum queue_recall recall, struct buf *edits)
{
	struct view blob = record_value(r, "blob");
	char value[32];

	for (size_t k = 0; k < r->n; k++) {
		struct view rest;
		unsigned whose;

		if (view_equal(r->lines[k].key, VIEW("each-recall")) && read_whom(&r->lines[k], &whose, &rest) &&
		    whose == i)
			table_put_edit(edits, '-', "each-recall", r->lines[k].value);
	}
	if (recall == RECALL_NONE)
		return;
	(void)snprintf(value, sizeof(value), "%u %s", i, recall == RECALL_HELD ? "held" : "dropped");
	table_put_edit(edits, '+', "each-recall", view_str(value));
	if (blob.len)
		table_put_edit(edits, '+', "recalled", blob);
}

void queue_put_apart(unsigned i, enum queue_apart apart, struct buf *edits)
{
	char value[32];

	(void)snprintf(value, sizeof(value), "%u %s", i, apart == APART_UNSURE ? "unsure" : "dropped");
	table_put_edit(edits, '+', "each-apart", view_str(value));
}

void queue_put_expect_blob(const struct queue_entry *e, struct buf *edits)
{
	struct table_attachment_text value = table_attachment_text(&e->blob, &e->stored);

	table_put_edit(edits, '?', "blob", view_str(value.s));
}

void queue_put_remove_blob(const struct record *r, struct buf *edits)
{
	const struct view auth_results = record_value(r, "passed-auth");

	table_put_edit(edits, '-', "blob", record_value(r, "blob"));
	if (auth_results.len > 0)
		table_put_edit(edits, '-', "passed-auth", auth_results);
}

/* A script's own mail, such as a vacation reply, is proven and has the null sender. */
bool queue_is_forward(const struct queue_entry *e)
{
	return e->passed.address.len > 0 && !e->is_for_archive &&
	       (e->passed.by_alias || !e->proven || e->passed.author.len > 0);
}

bool queue_is_doubtful(const struct queue_recipient *r)
{
	return r->state == QUEUE_DROPPED && r->apart == APART_UNSURE && !r->told_end;
}

bool queue_is_scheduled(const struct queue_recipient *r)
{
	return r->state == QUEUE_PENDING && r->later && r->at == r->later;
}

bool queue_is_open(const struct queue_recipient *r)
{
	return r->state == QUEUE_PENDING || r->state == QUEUE_HELD || r->state == QUEUE_DOT;
}

bool queue_needs_dsn(const struct queue_recipient *r)
{
	return !r->told_end && (r->state == QUEUE_FAILED || (r->state == QUEUE_SENT && r->notify & NOTIFY_SUCCESS));
}

bool queue_entry_is_complete(const struct queue_entry *e)
{
	for (unsigned i = 0; i < e->n && !oid_is_none(&e->blob); i++)
		if (queue_is_open(&e->to[i]) || queue_needs_dsn(&e->to[i]))
			return false;
	return true;
}
