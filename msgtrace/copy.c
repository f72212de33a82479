/* msgtrace/copy.c - entries that own their text (copy.h). */
#include "msgtrace/copy.h"

#include <utlist.h>

#include "mime/isolation.h"

#include "lib/base/banned.h"

#define AT(member) offsetof(struct msgtrace_entry, member)

static const struct {
	size_t offset, max;
} texts[MSGTRACE_TEXTS] = {
	{ AT(id), MSGTRACE_NAME_MAX },         { AT(sender), MSGTRACE_NAME_MAX },
	{ AT(from), MSGTRACE_NAME_MAX },       { AT(recipient), MSGTRACE_NAME_MAX },
	{ AT(user), MSGTRACE_NAME_MAX },       { AT(target), MSGTRACE_NAME_MAX },
	{ AT(account), MSGTRACE_NAME_MAX },    { AT(message_id), MSGTRACE_NAME_MAX },
	{ AT(subject), MSGTRACE_SUBJECT_MAX }, { AT(mailbox), MSGTRACE_NAME_MAX },
	{ AT(client), MSGTRACE_NAME_MAX },     { AT(remote), MSGTRACE_NAME_MAX },
	{ AT(reason), MSGTRACE_REASON_MAX },   { AT(from_name), MSGTRACE_SUBJECT_MAX },
};

struct view msgtrace_text(const struct msgtrace_entry *entry, unsigned i)
{
	return *(const struct view *)((const uint8_t *)entry + texts[i].offset);
}

void msgtrace_set_text(struct msgtrace_entry *entry, unsigned i, struct view text)
{
	*(struct view *)((uint8_t *)entry + texts[i].offset) = text;
}

/* `to` has room for text.len bytes. */
static struct view clean_into(struct view text, uint8_t *to)
{
	size_t len = 0;

	for (size_t at = 0; at < text.len;) {
		size_t n;

		if (text.at[at] >= ' ' && text.at[at] <= '~') {
			to[len++] = text.at[at++];
			continue;
		}
		n = view_char(view_from(text, at));
		if (n == 0 || view_steers(view_from(text, at))) {
			to[len++] = n == 0 ? '?' : ' ';
		} else {
			memcpy(to + len, text.at + at, n);
			len += n;
		}
		at += n > 0 ? n : 1;
	}
	return view_of(to, len);
}

struct view msgtrace_clean(struct view text, size_t max, struct arena *arena)
{
	text = view_head(text, max);
	return clean_into(text, arena_room(arena, text.len + 1));
}

struct msgtrace_copy *msgtrace_copy_create(const struct msgtrace_entry *entry)
{
	struct view cut[MSGTRACE_TEXTS];
	struct msgtrace_copy *c;
	size_t size = sizeof(*c) + entry->undecoded.len, len = 0;

	for (unsigned i = 0; i < MSGTRACE_TEXTS; i++) {
		cut[i] = view_head(msgtrace_text(entry, i), texts[i].max);
		size += cut[i].len;
	}
	c = mem_alloc(size);
	c->prev = c->next = NULL;
	c->size = size;
	c->entry = *entry;
	for (unsigned i = 0; i < MSGTRACE_TEXTS; i++) {
		msgtrace_set_text(&c->entry, i, clean_into(cut[i], c->text + len));
		len += cut[i].len;
	}
	if (entry->undecoded.len > 0)
		c->entry.undecoded.at = memcpy(c->text + len, entry->undecoded.at, entry->undecoded.len);
	return c;
}

static struct msgtrace_copy *create_decoded(const struct msgtrace_copy *c)
{
	struct msgtrace_entry entry = c->entry, header;
	struct msgtrace_copy *decoded;
	struct arena arena;

	arena_init(&arena);
	msgtrace_decode_header(entry.undecoded, &arena, &header);
	entry.from_name = header.from_name;
	entry.subject = header.subject;
	entry.undecoded = VIEW_NONE;
	decoded = msgtrace_copy_create(&entry);
	decoded->size = c->size; /* the backlog has counted that */
	arena_finish(&arena);
	return decoded;
}

void msgtrace_copies_decode(struct msgtrace_copy **list)
{
	struct parse_scope scope;

	parse_scope_enter(&scope, PARSE_INBOUND); /* the entries of sealed users have no such fields */
	for (struct msgtrace_copy *c = *list, *decoded; c; c = c->next) {
		if (c->entry.undecoded.len == 0)
			continue;
		decoded = create_decoded(c);
		DL_REPLACE_ELEM(*list, c, decoded);
		mem_free(c);
		c = decoded;
	}
	parse_scope_leave(&scope);
}
