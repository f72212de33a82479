/* msgtrace/signature.c - the index of the trace (signature.h). */
#include "msgtrace/signature.h"

#include <xxhash.h>

#include "mailbox/address.h"
#include "mime/text.h"

#include "lib/base/banned.h"

_Static_assert(sizeof(struct msgtrace_signature) == 32, "signatures are stored as they are");

static size_t append_lower(struct folded_address *out, size_t len, struct view text)
{
	for (size_t i = 0; i < text.len && len < sizeof(out->text); i++)
		out->text[len++] = ascii_lower(text.at[i]);
	return len;
}

static size_t append_unicode(struct folded_address *out, struct view local, struct view domain, size_t *domain_at)
{
	struct view ascii, utf8;
	struct arena arena;
	struct buf folded;
	size_t len;

	arena_init(&arena);
	buf_init(&folded, SIZE_MAX);
	text_fold_utf8(local, &folded);
	*domain_at = append_lower(out, 0, buf_view(&folded));
	len = append_lower(out, *domain_at, address_domain_forms(domain, &arena, &ascii, &utf8) ? ascii : domain);
	buf_finish(&folded);
	arena_finish(&arena);
	return len;
}

void msgtrace_fold(struct view address, struct folded_address *out)
{
	size_t at, len;

	if (address.len > 0 && address.at[address.len - 1] == '.')
		address.len--;
	if (view_starts(address, VIEW("@")))
		address = view_from(address, 1);
	address = view_head(address, MSGTRACE_NAME_MAX);
	for (at = address.len; at > 0 && address.at[at - 1] != '@';)
		at--;
	if (view_is_ascii(address))
		len = append_lower(out, 0, address);
	else
		len = append_unicode(out, view_sub(address, 0, at), view_from(address, at), &at);
	out->whole = view_of(out->text, len);
	out->domain = view_from(out->whole, at);
}

static uint16_t nonzero(uint16_t hash)
{
	return hash ? hash : 1;
}

uint16_t msgtrace_hash_text(struct view text)
{
	return text.len > 0 ? nonzero((uint16_t)XXH3_64bits(text.at, text.len)) : 0;
}

uint16_t msgtrace_hash_oid(const struct oid *id)
{
	return oid_is_none(id) ? 0 : nonzero((uint16_t)(id->at[0] << 8 | id->at[1]));
}

static struct address_hashes hash_address(struct view address)
{
	struct folded_address folded;

	if (address.len == 0)
		return (struct address_hashes){ 0 };
	msgtrace_fold(address, &folded);
	return (struct address_hashes){ msgtrace_hash_text(folded.whole), msgtrace_hash_text(folded.domain) };
}

struct msgtrace_signature msgtrace_sign(const struct msgtrace_entry *entry)
{
	const struct oid fingerprint = msgtrace_fingerprint(entry->message_id);

	return (struct msgtrace_signature){ .outcome = (uint16_t)(entry->outcome + 1),
					    .id = msgtrace_hash_text(entry->id),
					    .blob = msgtrace_hash_oid(&entry->blob),
					    .fingerprint = msgtrace_hash_oid(&fingerprint),
					    .sender = hash_address(entry->sender),
					    .from = hash_address(entry->from),
					    .recipient = hash_address(entry->recipient),
					    .user = hash_address(entry->user),
					    .target = hash_address(entry->target),
					    .account = hash_address(entry->account) };
}

bool msgtrace_offer(struct msgtrace_selector *s, const struct msgtrace_entry *entry)
{
	if (s->room == 0 || (s->since_ms && entry->time_ms < s->since_ms) ||
	    (s->until_ms && entry->time_ms >= s->until_ms) || !s->matches(s->ctx, entry))
		return false;
	s->room--;
	return true;
}
