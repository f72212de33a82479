/* msgtrace/entry.c - the names of outcomes, and what an entry takes from a header. */
#include "msgtrace/entry.h"

#include <assert.h>
#include <xxhash.h>

#include "mime/address.h"
#include "mime/field.h"
#include "mime/isolation.h"
#include "mime/mime.h"
#include "mime/words.h"
#include "msgtrace/copy.h"

#include "lib/base/banned.h"

#define FIELD_MAX 2000u /* bytes of a From or Message-ID field that are read */

static const char *const outcome_names[MSGTRACE_OUTCOMES] = {
	[MSGTRACE_DELIVERED] = "delivered",   [MSGTRACE_JUNKED] = "junked",     [MSGTRACE_FILED] = "filed",
	[MSGTRACE_DISCARDED] = "discarded",   [MSGTRACE_REJECTED] = "rejected", [MSGTRACE_DUPLICATE] = "duplicate",
	[MSGTRACE_FORWARDED] = "forwarded",   [MSGTRACE_QUEUED] = "queued",     [MSGTRACE_SENT] = "sent",
	[MSGTRACE_DEFERRED] = "deferred",     [MSGTRACE_BOUNCED] = "bounced",   [MSGTRACE_DROPPED] = "dropped",
	[MSGTRACE_GREYLISTED] = "greylisted", [MSGTRACE_REFUSED] = "refused",
};

const char *msgtrace_outcome_name(enum msgtrace_outcome outcome)
{
	assert(outcome < MSGTRACE_OUTCOMES);
	return outcome_names[outcome];
}

bool msgtrace_outcome_parse(struct view name, enum msgtrace_outcome *out)
{
	for (enum msgtrace_outcome o = 0; o < MSGTRACE_OUTCOMES; o++) {
		if (view_equal_nocase(view_trim(name), view_str(outcome_names[o]))) {
			*out = o;
			return true;
		}
	}
	return false;
}

/* Headers. --------------------------------------------------------------------------------------------------------- */

static void put_address(void *out, struct view mailbox, struct view host)
{
	if (mailbox.len > 0 && host.len > 0)
		buf_printf(out, "%.*s@%.*s", VIEW_FMT(mailbox), VIEW_FMT(host));
}

static struct view display_name(struct view from, struct arena *arena)
{
	struct first_address first;
	struct buf decoded;
	struct view name;

	first_address_init(&first);
	buf_init(&decoded, 4 * FIELD_MAX);
	if (address_first(from, &first) && first.name.len > 0)
		words_decode(buf_view(&first.name), &decoded);
	name = arena_copy(arena, buf_view(&decoded));
	buf_finish(&decoded);
	first_address_finish(&first);
	return name;
}

/* Returns what is between < and >, if there are any: a comment may follow. */
static struct view bare_id(struct view value)
{
	size_t open = view_find(value, 0, '<');

	if (open < value.len)
		value = view_from(value, open + 1);
	return view_trim(view_sub(value, 0, view_find(value, 0, '>')));
}

void msgtrace_decode_header(struct view message, struct arena *arena, struct msgtrace_entry *entry)
{
	struct view header = view_sub(message, 0, MSGTRACE_HEADER_MAX);
	struct field f;
	struct buf text;
	size_t at = 0;

	entry->from = entry->from_name = entry->message_id = entry->subject = VIEW_NONE;
	buf_init(&text, 2 * FIELD_MAX);
	while (!(entry->from.len && entry->message_id.len && entry->subject.len) && field_next(header, &at, &f)) {
		buf_clear(&text);
		if (entry->from.len == 0 && view_equal_nocase(f.name, VIEW("From"))) {
			address_each(view_sub(f.value, 0, FIELD_MAX), 1, put_address, &text);
			entry->from = arena_copy(arena, buf_view(&text));
			entry->from_name = display_name(view_sub(f.value, 0, FIELD_MAX), arena);
		} else if (entry->message_id.len == 0 && view_equal_nocase(f.name, VIEW("Message-ID"))) {
			field_unfold(view_sub(f.value, 0, FIELD_MAX), &text);
			entry->message_id = msgtrace_clean(bare_id(buf_view(&text)), MSGTRACE_NAME_MAX, arena);
		} else if (entry->subject.len == 0 && view_equal_nocase(f.name, VIEW("Subject"))) {
			mime_subject(f.whole, MSGTRACE_SUBJECT_MAX, &text);
			entry->subject = arena_copy(arena, buf_view(&text));
		}
	}
	buf_finish(&text);
}

/* Appends the first field of that name that has a value, as far as it is read. */
static void put_field(struct view header, struct view name, struct buf *out)
{
	struct field f;

	for (size_t at = 0; field_next(header, &at, &f);)
		if (view_equal_nocase(f.name, name) && view_trim(f.value).len > 0) {
			buf_printf(out, "%.*s:", VIEW_FMT(name));
			field_unfold(view_sub(f.value, 0, FIELD_MAX), out);
			buf_puts(out, "\r\n");
			return;
		}
}

void msgtrace_read_header(struct view message, struct arena *arena, struct msgtrace_entry *entry)
{
	struct parse_scope scope;
	struct buf fields;

	buf_init(&fields, SIZE_MAX);
	parse_scope_enter_deferred(&scope, NULL);
	msgtrace_decode_header(message, arena, entry);
	if (parse_check(NULL) != FAIL_NONE) {
		put_field(view_sub(message, 0, MSGTRACE_HEADER_MAX), VIEW("From"), &fields);
		put_field(view_sub(message, 0, MSGTRACE_HEADER_MAX), VIEW("Subject"), &fields);
	}
	parse_scope_leave(&scope);
	entry->undecoded = fields.len > 0 ? arena_copy(arena, buf_view(&fields)) : VIEW_NONE;
	buf_finish(&fields);
}

/* The hash need not be cryptographic: a collision only makes a purge remove one more of the same user's entries. */
struct oid msgtrace_fingerprint(struct view message_id)
{
	struct oid fingerprint = { 0 };
	XXH128_canonical_t sum;

	if (message_id.len > 0) {
		XXH128_canonicalFromHash(&sum, XXH3_128bits(message_id.at, message_id.len));
		memcpy(fingerprint.at, sum.digest, sizeof(sum.digest));
	}
	return fingerprint;
}
