/* mailbox/home_lines.c - ".home": what a user has besides mailboxes (docs/format.md, "Trees of mail").
 *
 * Text, one "key name value stamp" a line, name and value escaped (mailbox/escape.h; "%" where there is none), sorted:
 *
 *     setting vacation on 12.0
 *     subscribe INBOX % 1.0
 *     uidvalidity % 1732287160 3.0
 *
 * If there are many lines, ".home" is a tree of such texts (fanout.h).
 *
 * Clock, seen and the stamp of the newest change are in the commit's trailers: a change of a flag leaves ".home" alone. */
#include <assert.h>

#include "mailbox/escape.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

static int line_order(const void *a, const void *b)
{
	const struct home_line *x = a, *y = b;
	int order = view_compare(x->key, y->key);

	return order ? order : view_compare(x->name, y->name);
}

static void line_ref(void *l)
{
	((struct home_line *)l)->refs++;
}

static void line_unref(void *l)
{
	if (--((struct home_line *)l)->refs == 0)
		mem_free(l);
}

const struct sorted_kind home_lines_by_key = { line_order, line_ref, line_unref };

/* Copies the bytes to *at, and advances that. */
static struct view copy_word(uint8_t **at, struct view word)
{
	const struct view copy = view_of(*at, word.len);

	if (word.len > 0)
		memcpy(*at, word.at, word.len);
	*at += word.len;
	return copy;
}

static void put_copy(struct sorted_set *lines, const struct home_line *line)
{
	struct home_line *l = mem_alloc(sizeof(*l) + line->key.len + line->name.len + line->value.len + 1);
	uint8_t *bytes = (uint8_t *)(l + 1);

	*l = (struct home_line){ .stamp = line->stamp, .refs = 1 };
	l->key = copy_word(&bytes, line->key);
	l->name = copy_word(&bytes, line->name);
	l->value = copy_word(&bytes, line->value);
	sorted_put(lines, l);
	line_unref(l);
}

const struct home_line *home_line(const struct home *h, const char *key, struct view name)
{
	return sorted_find(&h->lines, &(struct home_line){ .key = view_str(key), .name = name });
}

struct line_range home_line_range(const struct home *h, const char *key, struct view prefix)
{
	const struct home_line start = { .key = view_str(key), .name = prefix };
	unsigned first = (unsigned)sorted_rank(&h->lines, &start), low = first, high = home_line_count(h);

	while (low < high) {
		unsigned mid = (low + high) / 2;
		const struct home_line *l = home_line_at(h, mid);

		if (view_equal(l->key, start.key) && view_starts(l->name, prefix))
			low = mid + 1;
		else
			high = mid;
	}
	return (struct line_range){ first, low };
}

void home_put_line(struct home *h, const struct home_line *line)
{
	h->settings = (struct oid){ { 0 } };
	if (!line->value.at) {
		sorted_remove(&h->lines, line);
		return;
	}
	put_copy(&h->lines, line);
}

void home_set_line(struct home *h, const char *key, struct view name, struct view value, struct stamp stamp)
{
	home_put_line(h, &(struct home_line){ .key = view_str(key), .name = name, .value = value, .stamp = stamp });
}

uint32_t home_gone(const struct home *h)
{
	const struct home_line *l = home_line(h, "gone", view_of("", 0));
	uint64_t uidnext = 1;

	if (l)
		(void)view_decimal(l->value, UINT32_MAX, &uidnext);
	return uidnext ? (uint32_t)uidnext : 1;
}

void home_note_gone(struct home *h, uint32_t uidnext, struct stamp stamp)
{
	struct buf b;

	if (uidnext <= home_gone(h))
		return;
	buf_init(&b, 16);
	buf_decimal(&b, uidnext);
	home_set_line(h, "gone", view_of("", 0), buf_view(&b), stamp);
	buf_finish(&b);
}

void home_set_old_seen(struct home *h)
{
	const struct home_line *was = home_line(h, "seen", view_of("", 0));
	struct lanes newest, old = { 0 };
	struct buf b;

	if (h->seen.n <= LANES)
		return;
	lanes_copy(&newest, &h->seen);
	lanes_keep_newest(&newest, &old);
	buf_init(&b, TREE_LEN_MAX);
	for (unsigned i = 0; i < old.n; i++)
		buf_printf(&b, "%s%u=%llu", i ? "," : "", old.at[i].lane, (unsigned long long)old.at[i].number);
	if (!was || !view_equal(was->value, buf_view(&b)))
		home_set_line(h, "seen", view_of("", 0), buf_view(&b), (struct stamp){ 0, 0 });
	buf_finish(&b);
	lanes_finish(&newest);
	lanes_finish(&old);
}

void home_take_runs(struct home *h, struct runs *runs)
{
	struct buf b;

	runs_unref(&h->runs);
	h->runs = runs;
	buf_init(&b, TREE_LEN_MAX);
	runs_put(&b, runs);
	home_set_line(h, "runs", view_of("", 0), runs ? buf_view(&b) : VIEW_NONE, (struct stamp){ 0, 0 });
	buf_finish(&b);
}

static bool read_old_seen(struct home *h, struct view value)
{
	while (value.len) {
		struct view word = view_cut(&value, ','), lane = view_cut(&word, '=');
		uint64_t clock;
		uint32_t l;

		if (!lane_of_text(lane, &l) || !view_decimal(word, CLOCK_MAX, &clock))
			return false;
		if (clock > lanes_get(&h->seen, l))
			lanes_set(&h->seen, l, clock);
	}
	return true;
}

static void put_word(struct buf *b, struct view word)
{
	buf_putc(b, ' ');
	if (word.len)
		escape_name(b, word);
	else
		buf_putc(b, '%');
}

static void put_key_and_name(struct buf *b, const void *line)
{
	const struct home_line *l = line;

	buf_put(b, l->key);
	put_word(b, l->name);
}

static void put_text(struct buf *b, const struct sorted_set *lines)
{
	for (size_t i = 0; i < sorted_count(lines); i++) {
		const struct home_line *l = sorted_at(lines, i);

		put_key_and_name(b, l);
		put_word(b, l->value);
		buf_putc(b, ' ');
		put_stamp_text(b, l->stamp);
		buf_putc(b, '\n');
	}
}

/* A '%' alone stands for no octets: no escaped word is that.  *out may point into `scratch`. */
static bool take_word(struct view *line, struct buf *scratch, struct view *out)
{
	struct view word = view_cut(line, ' ');

	*out = view_equal(word, VIEW("%")) ? view_of("", 0) : word;
	if (out->len == 0 || name_is_plain(word))
		return word.len > 0;
	buf_clear(scratch);
	if (!unescape_name(scratch, word))
		return false;
	*out = buf_view(scratch);
	return true;
}

static enum fail malformed(struct failure *why)
{
	return fail_with(why, FAIL_CORRUPT, ".home is malformed");
}

static enum fail read_text(void *ctx, struct view text, struct sorted_set *out, struct failure *why)
{
	struct buf name, value;
	bool good = true;

	(void)ctx;
	buf_init(&name, text.len);
	buf_init(&value, text.len);
	for (size_t n = 0; good && text.len > 0; n++) {
		struct view rest = view_cut(&text, '\n');
		struct home_line l = { .key = view_cut(&rest, ' ') };

		good = take_word(&rest, &name, &l.name) && take_word(&rest, &value, &l.value) &&
		       stamp_of_text(rest, &l.stamp) && (n == 0 || line_order(sorted_at(out, n - 1), &l) < 0);
		if (good)
			put_copy(out, &l);
	}
	buf_finish(&name);
	buf_finish(&value);
	return good ? FAIL_NONE : malformed(why);
}

static const struct fanout_kind stored_lines = { &home_lines_by_key, OBJECT_BLOB, TREE_LEN_MAX,
						 put_key_and_name,   put_text,    read_text };

bool home_write_lines(struct home *h, struct change *c)
{
	struct buf b;
	bool fits = true;

	h->settings_divided = fanout_applies(&h->lines);
	buf_init(&b, TREE_LEN_MAX);
	if (h->settings_divided) {
		fits = fanout_write(&h->line_shards, &stored_lines, &h->lines, c, &b);
	} else {
		fanout_finish(&h->line_shards);
		put_text(&b, &h->lines);
	}
	fits = fits && buf_fits(&b);
	h->settings = change_add(c, h->settings_divided ? OBJECT_TREE : OBJECT_BLOB, buf_view(&b));
	buf_finish(&b);
	return fits;
}

/* Sets the fields of the home that come from lines.  False: one is malformed. */
static bool interpret_lines(struct home *h)
{
	const struct home_line *seen = home_line(h, "seen", view_of("", 0));
	const struct home_line *uidvalidity = home_line(h, "uidvalidity", view_of("", 0));
	const struct home_line *runs = home_line(h, "runs", view_of("", 0));
	uint64_t last = 0;

	if (runs && !runs_of_text(runs->value, &h->runs))
		return false;
	if (uidvalidity && !view_decimal(uidvalidity->value, UINT32_MAX, &last))
		return false;
	h->uidvalidity = (uint32_t)last;
	return !seen || read_old_seen(h, seen->value);
}

static enum fail read_shards(struct home *h, struct source *s, const struct home *was, struct view tree,
			     struct failure *why)
{
	const struct fanout_reader reader = { &stored_lines, s, NULL, was ? &was->line_shards : NULL };
	enum fail f = fanout_read(&reader, &tree, &h->line_shards, &h->lines, why);

	return f == FAIL_NONE && tree.len > 0 ? malformed(why) : f;
}

enum fail home_read_lines(struct home *h, struct source *s, const struct home *was, struct failure *why)
{
	enum object_type type;
	struct buf content;
	enum fail f;

	if (oid_is_none(&h->settings))
		return FAIL_NONE;
	buf_init(&content, TREE_LEN_MAX);
	f = s->read(s, &h->settings, &type, &content, why);
	if (f == FAIL_NONE)
		f = h->settings_divided ? read_shards(h, s, was, buf_view(&content), why)
					: read_text(NULL, buf_view(&content), &h->lines, why);
	buf_finish(&content);
	return f == FAIL_NONE && !interpret_lines(h) ? malformed(why) : f;
}

static unsigned count_lines(const struct home *h, const char *key)
{
	struct line_range lines = home_line_range(h, key, VIEW(""));

	return lines.end - lines.first;
}

static struct view name_at(const struct home *h, struct view key, unsigned i)
{
	const size_t first = sorted_rank(&h->lines, &(struct home_line){ .key = key, .name = VIEW("") });
	const struct home_line *l = sorted_at(&h->lines, first + i);

	assert(view_equal(l->key, key));
	return l->name;
}

unsigned home_subscriptions(const struct home *h)
{
	return count_lines(h, "subscribe");
}

struct view home_subscription(const struct home *h, unsigned i)
{
	return name_at(h, VIEW("subscribe"), i);
}

bool home_is_subscribed(const struct home *h, struct view name)
{
	return home_line(h, "subscribe", name) != NULL;
}

unsigned home_settings(const struct home *h)
{
	return count_lines(h, "setting");
}

struct view home_setting_name(const struct home *h, unsigned i)
{
	return name_at(h, VIEW("setting"), i);
}

struct view home_setting(const struct home *h, struct view key)
{
	const struct home_line *l = home_line(h, "setting", key);

	return l ? l->value : VIEW_NONE;
}
