/* imapd/summaries.c - a session's use of the summary cache (session.h). */
#include "imapd/session.h"
#include "mailbox/forms.h"
#include "mime/cache_address.h"
#include "mime/header_digest.h"
#include "mime/listing.h"

#include "lib/base/banned.h"

static bool get_cached(struct imap_session *s, const struct message *m, enum cached_kind kind, struct view *out)
{
	const struct cache_address address = cache_address_of(m, s->host->source(s->host)->keys);

	if (!s->reads_summaries)
		summary_reader_begin(s->host->cache, &s->summaries);
	s->reads_summaries = true;
	return cache_address_get(&address, &s->summaries, kind, out);
}

/* The session may show an older state, in which the message was not sealed yet. */
static void keep_cached(struct imap_session *s, struct message m, struct summary_entry *entry)
{
	struct source *source = s->host->source(s->host);
	struct cache_address address;
	struct arena boxes;

	if (message_follow_form(&m, &s->mailbox, session_home(s), source, NULL) != FAIL_NONE)
		return;
	address = cache_address_of(&m, source->keys);
	arena_init(&boxes);
	if (cache_address_prepare(&address, entry, &boxes))
		s->host->keep_summary(s->host, entry);
	arena_finish(&boxes);
}

bool session_cached_summary(struct imap_session *s, const struct message *m, struct summary *out)
{
	struct view octets;

	return get_cached(s, m, CACHED_SUMMARY, &octets) && summary_open(octets, out) == FAIL_NONE;
}

bool session_cached_texts(struct imap_session *s, const struct message *m, struct summary_texts *out)
{
	struct view octets;

	return get_cached(s, m, CACHED_TEXTS, &octets) && summary_texts_open(octets, out) == FAIL_NONE;
}

bool session_cached_ordering(struct imap_session *s, const struct message *m, struct ordering *out)
{
	struct view octets;

	return get_cached(s, m, CACHED_ORDERING, &octets) && ordering_open(octets, out) == FAIL_NONE;
}

bool session_cached_outline(struct imap_session *s, const struct message *m, struct outline *out)
{
	struct view octets;

	return source_has_remote_bodies(s->host->source(s->host)) && get_cached(s, m, CACHED_OUTLINE, &octets) &&
	       outline_open(octets, out) == FAIL_NONE && out->size == m->size;
}

bool session_cached_preview(struct imap_session *s, const struct message *m, struct view *out)
{
	struct listing listing;
	struct outline outline;
	struct view octets;

	if (get_cached(s, m, CACHED_LISTING, &octets) && listing_open(octets, &listing))
		*out = listing.preview;
	else if (session_cached_outline(s, m, &outline))
		*out = outline.preview;
	else
		return false;
	return true;
}

bool session_cached_fields(struct imap_session *s, const struct message *m, const struct view *names, size_t n,
			   struct view *out)
{
	struct view digest;

	return get_cached(s, m, CACHED_HEADER, &digest) && header_digest_covers(digest, names, n, out);
}

void session_build_ordering(struct imap_session *s, const struct message *m, struct view octets, struct buf *ordering)
{
	const unsigned substitutes = parse_substitutes();
	struct summary_entry entry = { 0 };

	buf_clear(ordering);
	ordering_build(octets, ordering);
	entry.ordering = buf_view(ordering);
	if (parse_substitutes() == substitutes)
		keep_cached(s, *m, &entry);
}

void session_build_summary(struct imap_session *s, const struct message *m, struct view octets, struct buf *summary,
			   struct buf *texts)
{
	const unsigned substitutes = parse_substitutes();
	struct summary_entry entry = { 0 };
	struct buf ordering, header;

	buf_clear(summary);
	buf_clear(texts);
	buf_init(&ordering, ORDERING_LEN_MAX);
	buf_init(&header, HEADER_DIGEST_LEN_MAX);
	summary_build(octets, summary, texts);
	header_digest_build(octets, buf_view(summary), &header);
	ordering_build(octets, &ordering); /* SORT need not read the message again */
	entry.summary = buf_view(summary);
	entry.texts = buf_view(texts);
	entry.ordering = buf_view(&ordering);
	entry.header = buf_view(&header);
	if (parse_substitutes() == substitutes)
		keep_cached(s, *m, &entry);
	buf_finish(&ordering);
	buf_finish(&header);
}
