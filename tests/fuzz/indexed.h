/* tests/fuzz/indexed.h - checks the search index of one message against a search that reads the message. */
#ifndef TESTS_FUZZ_INDEXED_H
#define TESTS_FUZZ_INDEXED_H

#include <assert.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mime/accents.h"
#include "mime/text_reader.h"
#include "search/index.h"
#include "search/message_terms.h"
#include "search/segment.h"

static inline struct segment *indexed_terms(struct view terms)
{
	const int fd = memfd_create("segment", MFD_CLOEXEC);
	struct segment_draft draft = { 0 };
	const atomic_bool never = false;
	struct segment *s = NULL;
	char path[32];

	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	segment_draft_add(&draft, (struct segment_message){ 1, 0 }, terms);
	assert(segment_write(&draft, path, NULL, &never, NULL) == FAIL_NONE);
	assert(segment_open(path, NULL, &s, NULL) == FAIL_NONE);
	segment_draft_finish(&draft);
	close(fd);
	return s;
}

static inline struct segment *indexed_message(struct view message)
{
	const atomic_bool never = false;
	struct parsed_message parsed;
	struct segment *s;
	struct buf terms;

	buf_init(&terms, SIZE_MAX);
	parsed_message_init(&parsed, message);
	message_terms_put(&parsed, &never, &terms);
	s = indexed_terms(buf_view(&terms));
	parsed_message_finish(&parsed);
	buf_finish(&terms);
	return s;
}

static inline uint8_t indexed_verdict(struct segment *s, struct search_text text)
{
	uint8_t verdict = VERDICT_POSSIBLE;

	assert(!search_text_is_indexable(text.folded) || segment_find(s, &text, &verdict, NULL) == FAIL_NONE);
	return verdict;
}

static inline void indexed_compare(struct segment *s, struct view folded, bool is_loose, bool in_headers, bool in_body)
{
	for (unsigned where = 1; where <= 3; where++) {
		const struct search_text text = { folded, where & 1, where & 2, is_loose };
		const bool is_found = (text.in_headers && in_headers) || (text.in_body && in_body);

		assert(indexed_verdict(s, text) != (is_found ? VERDICT_ABSENT : VERDICT_PROVEN));
	}
}

/* What a search finds, the index proposes; and what the index proves, a search finds. */
static inline void indexed_check(struct segment *s, struct view message, const struct summary *summary,
				 struct view folded)
{
	struct buf loose;

	indexed_compare(s, folded, false, mime_headers_contain(message, summary, folded),
			mime_text_contains(message, summary, folded));
	buf_init(&loose, SIZE_MAX);
	buf_put(&loose, folded);
	(void)accents_strip(&loose);
	folded = buf_view(&loose);
	indexed_compare(s, folded, true, visible_headers_contain(message, summary, folded),
			visible_text_contains(message, summary, folded));
	buf_finish(&loose);
}

#endif
