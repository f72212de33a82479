/* bench/index.c - bench-index MAIL FOLDER [MESSAGES]: measures the cost of the search index.  Indexes the files under
 * the directory MAIL, one message each, repeatedly until MESSAGES (default 100,000) are indexed.  Writes the index to
 * FOLDER.
 *
 * Reports messages indexed per second, the index size relative to the mail, and the time to find the candidate messages
 * for each word on standard input (one per line). */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "lib/base/mem.h"
#include "mime/mime.h"
#include "search/index.h"
#include "search/message_terms.h"
#include "search/segment.h"

#include "lib/base/banned.h"

#define PARTS_MAX 1024u

static struct buf *mails;
static size_t n_mails;
static uint64_t octets;

static _Noreturn void give_up(const char *what)
{
	fprintf(stderr, "bench-index: %s\n", what);
	exit(1);
}

static int take_file(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	struct buf *b;
	FILE *f;

	(void)ftw;
	if (kind != FTW_F || st->st_size == 0)
		return 0;
	f = fopen(path, "re");
	if (!f)
		give_up(path);
	mails = mem_grow(mails, n_mails + 1, sizeof(*mails));
	b = &mails[n_mails++];
	buf_init(b, SIZE_MAX);
	b->len = fread(buf_reserve(b, (size_t)st->st_size), 1, (size_t)st->st_size, f);
	fclose(f);
	return 0;
}

/* Returns CPU time, which other load on the machine does not affect. */
static double now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static uint64_t length(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* Writes as many messages as fit in one draft, starting at *next. */
static void write_part(uint32_t *next, uint32_t n, const char *path)
{
	struct segment_draft draft = { 0 };
	atomic_bool stop = false;
	struct failure why;

	for (; *next < n && !segment_draft_is_full(&draft); ++*next) {
		const struct buf *mail = &mails[*next % n_mails];
		struct buf terms;
		struct parsed_message parsed;

		parsed_message_init(&parsed, buf_view(mail));
		buf_init(&terms, SIZE_MAX);
		message_terms_put(&parsed, &stop, &terms);
		segment_draft_add(&draft, (struct segment_message){ *next + 1, 0 }, buf_view(&terms));
		buf_finish(&terms);
		parsed_message_finish(&parsed);
		octets += mail->len;
	}
	if (segment_write(&draft, path, NULL, &stop, &why) != FAIL_NONE)
		give_up(why.text);
	segment_draft_finish(&draft);
}

static void merge(struct segment_part *parts, size_t n, const char *path)
{
	atomic_bool stop = false;
	struct failure why;

	if (segment_merge(parts, n, path, NULL, &stop, &why) != FAIL_NONE)
		give_up(why.text);
}

static void look_for(const char *path, struct view word)
{
	size_t counts[VERDICT_PROVEN + 1] = { 0 };
	struct segment *s = NULL;
	uint8_t *verdicts;
	struct failure why;
	struct buf folded;
	double began = now_s();

	buf_init(&folded, SIZE_MAX);
	if (mime_fold(VIEW("utf-8"), word, &folded) != FAIL_NONE)
		give_up("a word is not in UTF-8");
	if (!search_text_is_indexable(buf_view(&folded)))
		give_up("a word is blank");
	if (segment_open(path, NULL, &s, &why) != FAIL_NONE)
		give_up(why.text);
	verdicts = mem_alloc(segment_count(s));
	if (segment_find(s, &(struct search_text){ buf_view(&folded), .in_body = true }, verdicts, &why) != FAIL_NONE)
		give_up(why.text);
	for (uint32_t i = 0; i < segment_count(s); i++)
		counts[verdicts[i]]++;
	printf("%-20.*s %zu matches, %zu candidates, %.2f ms\n", VIEW_FMT(word), counts[VERDICT_PROVEN],
	       counts[VERDICT_POSSIBLE], (now_s() - began) * 1000);
	segment_close(&s);
	mem_free(verdicts);
	buf_finish(&folded);
}

int main(int argc, char **argv)
{
	uint32_t n = argc > 3 ? (uint32_t)strtoul(argv[3], NULL, 10) : 100000, next = 0;
	struct segment_part parts[PARTS_MAX] = { 0 };
	char path[4096], line[256];
	size_t n_parts = 0;
	struct failure why;
	double began, written;

	if (argc < 3)
		give_up("usage: bench-index MAIL FOLDER [MESSAGES]");
	mime_init();
	if (nftw(argv[1], take_file, 64, FTW_PHYS) != 0 || n_mails == 0)
		give_up("there is no mail");
	began = now_s();
	while (next < n && n_parts < PARTS_MAX) {
		(void)snprintf(path, sizeof(path), "%s/part-%zu", argv[2], n_parts);
		write_part(&next, n, path);
		if (segment_open(path, NULL, &parts[n_parts++].segment, &why) != FAIL_NONE)
			give_up(why.text);
	}
	written = now_s();
	(void)snprintf(path, sizeof(path), "%s/whole", argv[2]);
	merge(parts, n_parts, path);
	printf("%u messages, %.0f octets each: %.0f a second; merging %zu parts took %.1f s; index %.1f %% of the mail\n",
	       next, (double)octets / next, next / (now_s() - began), n_parts, now_s() - written,
	       100.0 * (double)length(path) / (double)octets);
	while (fgets(line, sizeof(line), stdin))
		look_for(path, view_sub(view_str(line), 0, strcspn(line, "\n")));
	return 0;
}
