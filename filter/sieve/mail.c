#include "filter/sieve/mail.h"

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/address.h"
#include "mime/field.h"
#include "mime/words.h"

#define FIELDS_MOST 48u /* the initial capacity; few messages have more */

static unsigned chain_of(struct view name)
{
	unsigned hash = (unsigned)name.len;

	for (size_t i = 0; i < name.len && i < 12; i++)
		hash = hash * 31 + ascii_lower(name.at[i]);
	return hash % MAIL_CHAINS;
}

/* Rebuilds the hash chains of header fields by name. */
static void chain(struct mail *m)
{
	m->next = arena_room(m->arena, m->room * sizeof(*m->next));
	for (unsigned i = 0; i < MAIL_CHAINS; i++)
		m->first[i] = NO_FIELD;
	for (size_t i = m->n; i > 0; i--) {
		unsigned c = chain_of(m->fields[i - 1].name);

		m->next[i - 1] = m->first[c];
		m->first[c] = (uint32_t)(i - 1);
	}
}

void *list_grow(struct arena *arena, void *at, size_t n, size_t *room, size_t each)
{
	void *more;

	if (n < *room)
		return at;
	*room = *room ? 2 * *room : 4;
	more = arena_room(arena, *room * each);
	if (n)
		memcpy(more, at, n * each);
	return more;
}

static void make_room(struct mail *m)
{
	m->fields = list_grow(m->arena, m->fields, m->n, &m->room, sizeof(*m->fields));
}

void mail_init(struct mail *m, struct view message, struct arena *arena)
{
	struct view header = view_sub(message, 0, MIME_HEADER_MAX);
	struct field f;
	size_t at = 0;

	*m = (struct mail){ .message = message, .arena = arena };
	buf_init(&m->scratch, (size_t)4 * MIME_HEADER_MAX);
	arena_init(&m->texts);
	m->room = FIELDS_MOST;
	m->fields = arena_room(arena, m->room * sizeof(*m->fields));
	while (m->n < SIEVE_FIELDS_MAX && field_next(header, &at, &f)) {
		make_room(m);
		m->fields[m->n++] = (struct mail_field){ .whole = f.whole, .name = f.name, .raw = f.value };
	}
	m->header_len = at;
	while (field_next(message, &m->header_len, &f)) /* header fields beyond the limits stay unchanged */
		;
	m->has_body = m->header_len < message.len;
	m->header_len = view_find(message, m->header_len, '\n');
	m->header_len += m->header_len < message.len;
	m->rest = view_sub(message, at, m->header_len - at);
	chain(m);
}

void mail_finish(struct mail *m)
{
	for (size_t i = 0; i < m->n_parts; i++)
		if (m->parts[i].fields)
			mail_finish(m->parts[i].fields);
	arena_finish(&m->texts);
	buf_finish(&m->scratch);
}

uint32_t mail_find(const struct mail *m, struct view name, uint32_t at)
{
	at = at == NO_FIELD ? m->first[chain_of(name)] : m->next[at];
	while (at != NO_FIELD && !view_equal_nocase(m->fields[at].name, name))
		at = m->next[at];
	return at;
}

/* Values. ---------------------------------------------------------------------------------------------------------- */

static bool is_plain(struct view v)
{
	return view_is_ascii(v) && view_search(v, 0, VIEW("=?")) == SIZE_MAX;
}

struct value *mail_value(struct mail *m, uint32_t field)
{
	struct mail_field *f = &m->fields[field];
	struct view text = view_trim(f->raw);

	if (f->value.text.at)
		return &f->value;
	if (!is_plain(text) || view_find(text, 0, '\n') < text.len) {
		buf_clear(&m->scratch);
		field_unfold(f->raw, &m->scratch);
		text = arena_copy(m->arena, buf_view(&m->scratch));
		if (!is_plain(text)) {
			buf_clear(&m->scratch);
			words_decode(text, &m->scratch);
			text = arena_copy(m->arena, view_trim(buf_view(&m->scratch)));
		}
	}
	f->value.text = text.at ? text : VIEW("");
	return &f->value;
}

struct view mail_text(struct mail *m, struct view name)
{
	uint32_t at = mail_find(m, name, NO_FIELD);

	return at == NO_FIELD ? VIEW_NONE : mail_value(m, at)->text;
}

bool mail_is_automatic(struct mail *m)
{
	struct view said = mail_text(m, VIEW("auto-submitted"));
	struct view before_comment = view_sub(said, 0, view_find(said, 0, '('));

	return said.len > 0 && !view_equal_nocase(view_trim(view_cut(&before_comment, ';')), VIEW("no"));
}

void mailbox_name_set(struct mailbox_name *a, struct view local, struct view domain, struct arena *arena)
{
	uint8_t *to = arena_room(arena, local.len + 1 + domain.len);
	size_t behind = local.len + (domain.len > 0);

	if (local.len)
		memcpy(to, local.at, local.len);
	to[local.len] = '@';
	if (domain.len)
		memcpy(to + behind, domain.at, domain.len);
	*a = (struct mailbox_name){ .all.text = view_of(to, behind + domain.len),
				    .local.text = view_of(to, local.len),
				    .domain.text = view_of(to + behind, domain.len) };
}

struct address_reader {
	struct arena *arena;
	struct mailbox_name *at;
	size_t n, room;
};

static void take_address(void *ctx, struct view local, struct view domain)
{
	struct address_reader *r = ctx;

	r->at = list_grow(r->arena, r->at, r->n, &r->room, sizeof(*r->at));
	mailbox_name_set(&r->at[r->n++], local, domain, r->arena);
}

struct mailbox_name *mail_read_addresses(struct view raw, struct arena *arena, size_t *n)
{
	struct address_reader r = { .arena = arena };

	address_each(raw, MIME_ADDRESSES_MAX, take_address, &r);
	*n = r.n;
	return r.at;
}

struct mailbox_name *mail_addresses(struct mail *m, uint32_t field, size_t *n)
{
	struct mail_field *f = &m->fields[field];

	if (!f->has_addresses)
		f->addresses = mail_read_addresses(f->raw, m->arena, &f->n_addresses);
	f->has_addresses = true;
	*n = f->n_addresses;
	return f->addresses;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

struct view mail_header(struct mail *m)
{
	size_t len = m->rest.len, at = 0;
	uint8_t *to;

	if (!m->is_edited || m->edited.at)
		return m->edited;
	for (size_t i = 0; i < m->n; i++)
		len += m->fields[i].whole.len;
	to = arena_room(m->arena, len + 1);
	for (size_t i = 0; i < m->n; i++) {
		memcpy(to + at, m->fields[i].whole.at, m->fields[i].whole.len);
		at += m->fields[i].whole.len;
	}
	if (m->rest.len)
		memcpy(to + at, m->rest.at, m->rest.len);
	m->edited = view_of(to, len);
	return m->edited;
}

size_t mail_size(struct mail *m)
{
	return m->is_edited ? mail_header(m).len + m->message.len - m->header_len : m->message.len;
}

static void note_change(struct mail *m)
{
	m->is_edited = true;
	m->edited = VIEW_NONE;
	chain(m);
}

/* Adds a line ending, which the last line of a message may lack. */
static void end_line(struct mail *m, struct mail_field *f, struct view end)
{
	uint8_t *to;

	if (f->whole.len && f->whole.at[f->whole.len - 1] == '\n')
		return;
	to = arena_room(m->arena, f->whole.len + end.len);
	memcpy(to, f->whole.at, f->whole.len);
	memcpy(to + f->whole.len, end.at, end.len);
	f->whole = view_of(to, f->whole.len + end.len);
}

void mail_add(struct mail *m, struct view name, struct view value, bool last)
{
	struct view end =
		m->message.len && view_search(view_sub(m->message, 0, m->header_len), 0, VIEW("\r\n")) == SIZE_MAX
			? VIEW("\n")
			: VIEW("\r\n");
	size_t len = name.len + 2 + value.len + end.len, at = last ? m->n : 0;
	uint8_t *to = arena_room(m->arena, len);

	make_room(m);
	if (last && m->n > 0 && m->rest.len == 0)
		end_line(m, &m->fields[m->n - 1], end);
	memmove(m->fields + at + 1, m->fields + at, (m->n - at) * sizeof(*m->fields));
	m->n++;
	memcpy(to, name.at, name.len);
	to[name.len] = ':';
	to[name.len + 1] = ' ';
	if (value.len)
		memcpy(to + name.len + 2, value.at, value.len);
	memcpy(to + len - end.len, end.at, end.len);
	m->fields[at] = (struct mail_field){ .whole = view_of(to, len),
					     .name = view_of(to, name.len),
					     .raw = view_of(to + name.len + 1, value.len + 1) };
	note_change(m);
}

void mail_remove(struct mail *m, uint32_t field)
{
	m->n--;
	memmove(m->fields + field, m->fields + field + 1, (m->n - field) * sizeof(*m->fields));
	note_change(m);
}
